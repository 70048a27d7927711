//! An outcome agrees with the measures of its run, and with the way in which the run goes on.

use netsplit::internal::experiment::Trial;
use netsplit_scenario::internal::runner::{Finished, Observe};
use std::collections::BTreeSet;

const SEEDS: u64 = 60;

fn run(model: &str, milliseconds: u64, more: &str, seed: u64) -> Finished {
    super::runner(model, milliseconds, more).run(&Trial::of(seed), &Observe::STORY).expect("a run")
}

fn fault(milliseconds: u64, what: &str) -> String {
    format!("\n[[faults]]\nat = '{milliseconds}ms'\n{what}\n")
}

fn line<'f>(finished: &'f Finished, phrase: &str) -> Option<&'f String> {
    finished.outcome.iter().find(|line| line.contains(phrase))
}

fn numbers(line: &str) -> Vec<u64> {
    line.split(' ').filter_map(|word| word.parse().ok()).collect()
}

/// Takes a node out for good, in one of four ways.
fn removal(node: &str, seed: u64) -> String {
    match seed % 4 {
        0 => format!("crash = '{node}'"),
        1 => format!("pause = '{node}'"),
        2 => format!("isolate = '{node}'"),
        _ => format!("loss = {{ node = '{node}', probability = 1.0 }}"),
    }
}

#[test]
fn a_proposer_is_stuck_only_if_it_never_decides() {
    let mut seen = BTreeSet::new();
    for seed in 0..SEEDS {
        let second =
            if seed % 3 == 0 { "crash = 'acceptor-1'\nfor = '20ms'" } else { "crash = 'acceptor-1'" };
        let more =
            format!("proposers = 1{}{}", fault(1, &removal("acceptor-0", seed)), fault(1 + seed / 2, second));
        let [now, later] = [100, 2_000].map(|duration| run("paxos", duration, &more, seed));
        let [has_decided, will_decide] = [&now, &later].map(|it| it.metrics.overall().ok == 1);

        let said = ["learned", "not done yet", "stuck"].map(|phrase| line(&now, phrase).is_some());
        assert_eq!(
            said,
            [has_decided, will_decide && !has_decided, !will_decide],
            "{seed}: {:?}",
            now.outcome
        );
        assert!(!has_decided || now.outcome[0].starts_with("A was chosen"));
        seen.insert(said);
    }
    assert_eq!(seen.len(), 3);
}

#[test]
fn participants_are_blocked_only_if_they_stay_in_doubt() {
    let mut seen = BTreeSet::new();
    for seed in 0..SEEDS {
        let one =
            "clients = 1\noperations = 1\nthink_time = '1ms'\nrefusal_percent = 0\nstart_at = 'coordinator'";
        let restart = fault(60, "crash = 'participant-0'\nfor = '10ms'");
        let more = format!("{one}{}{restart}", fault(5 + seed / 2, &removal("coordinator", seed)));
        let [now, later] = [100, 3_000].map(|duration| run("two-phase-commit", duration, &more, seed));

        let last_second =
            netsplit::simulation::time::Time::ZERO + netsplit::simulation::time::seconds(2)..later.end;
        let stays_in_doubt = later.metrics.totals()["in doubt"].over(last_second).maximum > 0;
        assert_eq!(line(&now, "blocked").is_some(), stays_in_doubt, "{seed}: {:?}", now.outcome);
        seen.insert((seed % 4, stays_in_doubt));
    }
    assert_eq!(seen.len(), 8);
}

#[test]
fn each_message_of_a_queue_has_one_fate() {
    let queues = [
        ("guarantee = 'at_most_once'", true),
        ("durability = 'volatile'", true),
        ("guarantee = 'at_least_once'", false),
        ("guarantee = 'exactly_once'", false),
    ];
    let mut seen = String::new();
    for (seed, (queue, may_lose)) in (0..2 * SEEDS).zip(queues.into_iter().cycle()) {
        let repair = if seed < 90 { "for = '300ms'" } else { "" };
        let faults = fault(200, "crash = 'consumer-0'\nfor = '100ms'")
            + &fault(300 + 10 * seed, &format!("crash = 'broker'\n{repair}"));
        let more = format!(
            "{queue}\nconsumers = 2\ncapacity = 8\nvisibility_timeout = '200ms'\n\
            [network]\nloss_probability = 0.05\n[storage]\nsync_latency = '0ms'{faults}"
        );
        let [audited, plain] =
            [true, false].map(|audit| run("queue", 1_500, &format!("audit = {audit}\n{more}"), seed));
        let outcome = &audited.outcome;
        assert_eq!(*outcome, plain.outcome, "{seed}");

        let summary = numbers(&outcome[0]);
        let others: u64 = outcome[1..].iter().flat_map(|line| numbers(line)).sum();
        assert_eq!(
            [summary[0] + others, summary[1]],
            [audited.metrics.operations().len() as u64; 2],
            "{seed}: {outcome:?}"
        );

        let lost = line(&audited, "got lost").map_or(0, |line| numbers(line)[0]);
        let said = [("lost", lost), ("processed twice", summary.get(2).copied().unwrap_or(0))];
        assert!(audited.counts.iter().all(|count| said.contains(count)), "{seed}: {outcome:?}");
        assert!(may_lose || lost == 0, "{seed}: {outcome:?}");
        seen += &outcome.concat();
    }

    for fate in ["more than once", "lost", "full", "gave up", "neither", "disk", "waiting", "handed out"] {
        assert!(seen.contains(fate), "{fate}");
    }
}

#[test]
fn a_replicated_log_names_its_leaders() {
    for (seed, model) in (0..10).zip(["multi-paxos", "raft"].into_iter().cycle()) {
        let runner =
            super::runner(model, 4_000, &format!("replicas = 3{}", fault(1_500, "isolate = '@leader'")));
        let finished = runner.run(&Trial::of(seed), &Observe::OVERVIEW).expect("a run");

        let said = Vec::from_iter(finished.outcome.iter().filter(|line| line.contains(" leads in ")));
        let named = said.iter().map(|line| format!("leader {}", line.split(' ').next().expect("a name")));
        let in_office = finished.recording.leaders().into_iter().rev().filter(|band| band.to.is_none());
        assert!(named.eq(in_office.map(|band| band.label)), "{seed}: {said:?}");
        assert!(said[0].ends_with("reaches 1 of 2 other replicas"), "{seed}: {said:?}");
    }
}

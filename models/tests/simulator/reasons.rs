//! The simulator checks the reasons that pages give: without the fault that a reason blames, the operation must fare better.

use netsplit::check::shrink::Case;
use netsplit::internal::experiment::Trial;
use netsplit::internal::viewer;
use netsplit::internal::viewer::{Explanation, Symptom};
use netsplit::observe::metrics::Operation;
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::simulation::time::Time;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::runner::{Finished, Observe, Runner};
use netsplit_tests::{root, sized};

const OPEN_LOOP: &str = r#"client.arrivals={ open = { exponential = "40ms" } }"#;

fn runner(text: &str, settings: &[&str]) -> Runner {
    let settings = Setting::all(&Vec::from_iter(settings.iter().map(|it| it.to_string())));
    let scenario = Scenario::parse(
        "a.toml".to_string(),
        "a".to_string(),
        text.to_string(),
        &settings,
        |_| unreachable!(),
    );
    Runner::new(&netsplit_models::all(), scenario.expect("a scenario")).expect("a valid scenario")
}

fn model(name: &str, settings: &[&str]) -> Runner {
    runner(
        &format!("model = '{name}'\nduration = '1.5s'\n[network]\ndelay = {{ uniform = ['2ms', '8ms'] }}"),
        settings,
    )
}

fn run(runner: &Runner, seed: u64, line: &str) -> Finished {
    let case: Case = format!("seed {seed}\n{line}").parse().expect("a case");
    runner.run(&Trial::case(&case), &Observe::OVERVIEW).expect("a run")
}

fn answered(operation: &Operation) -> Option<Time> {
    operation.responded.filter(|(_, outcome)| *outcome != Outcome::Unknown).map(|(at, _)| at)
}

fn explain(run: &Finished, operation: &Operation) -> Option<Explanation> {
    let symptom = if answered(operation).is_some() { Symptom::Slow } else { Symptom::Unanswered };
    let end = operation.responded.map_or(run.end, |(at, _)| at);
    viewer::explain(&run.recording, operation.client, operation.invoked..end, Some(symptom))
}

fn reason(run: &Finished, operation: &Operation) -> Option<String> {
    explain(run, operation)?.reason
}

fn reasons(run: &Finished) -> Vec<String> {
    run.metrics.requests().filter_map(|request| reason(run, &request)).collect()
}

/// Other reasons are about queues and quorums, which also exist without faults.
fn blames_fault(reason: &str) -> bool {
    reason.contains("(at ") || reason.contains("the network drops")
}

/// Returns each fault of each node, and the loss of some messages on each link.
fn single_faults(nodes: usize, during: &str) -> Vec<String> {
    let mut lines = Vec::new();
    for node in 0..nodes {
        let others =
            Vec::from_iter((0..nodes).filter(|other| *other != node).map(|other| format!("n{other}")));
        let links = format!("{{n{node}}} | {{{}}}", others.join(" "));
        let faults = [
            format!("crash n{node}"),
            format!("pause n{node}"),
            format!("disk n{node} slow +150ms"),
            format!("partition {links}"),
            format!("slow {links} +80ms"),
        ];
        lines.extend(faults.map(|fault| format!("{fault} {during}")));
        lines.extend(
            others.iter().flat_map(|other| [1, 20].map(|number| format!("drop n{node}>{other}#{number}"))),
        );
    }
    lines
}

/// Returns the number of reasons that blame a fault, and those whose operation fares no better without it.
fn refute(runner: &Runner, seed: u64, during: &str) -> (usize, Vec<String>) {
    let calm = run(runner, seed, "");
    let mut blamed = 0;
    let mut refuted = Vec::new();
    for line in single_faults(runner.names.iter().count(), during) {
        let faulty = run(runner, seed, &line);
        for operation in faulty.metrics.requests() {
            let is_same = |it: &Operation| (it.client, it.invoked) == (operation.client, operation.invoked);
            let Some(without) = calm.metrics.requests().find(is_same) else { continue };
            let Some(reason) = reason(&faulty, &operation).filter(|it| blames_fault(it)) else { continue };

            blamed += 1;
            let is_sooner =
                answered(&without).unwrap_or(Time::MAX) < answered(&operation).unwrap_or(Time::MAX);
            let succeeds_instead = without.latency().is_some() && operation.latency().is_none();
            if !is_sooner && !succeeds_instead {
                refuted.push(format!(
                    "seed {seed}, {line}: {reason}; {operation:?}, and without it {:?}",
                    without.responded
                ));
            }
        }
    }
    (blamed, refuted)
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn without_the_blamed_fault_an_operation_fares_better() {
    let mut all = Vec::new();
    for (name, settings) in [
        ("queue", &[][..]),
        ("two-phase-commit", &[]),
        ("paxos", &["proposers=1"]),
        ("abd", &[OPEN_LOOP]),
        ("dynamo", &[OPEN_LOOP]),
        ("multi-paxos", &[OPEN_LOOP]),
        ("raft", &[]),
        ("saga", &[]),
        // A service samples its work in the order of arrival, so a delay would change more than itself.
        ("calls", &["work=20ms"]),
        ("raft", &[OPEN_LOOP, "client.attempts=3"]),
    ] {
        // Paxos has decided long before the others have a leader.
        let during = if name == "paxos" { "at 1ms until 1s" } else { "at 0.6s until 1.1s" };
        let runner = model(name, settings);
        let results = Vec::from_iter((0..sized(1, 10)).map(|seed| refute(&runner, seed, during)));
        let blamed: usize = results.iter().map(|(blamed, _)| blamed).sum();
        println!("{name}: {blamed} reasons");
        assert!(blamed > 0, "{name}");
        all.extend(results.into_iter().flat_map(|(_, refuted)| refuted).map(|it| format!("{name}, {it}")));
    }
    assert!(all.is_empty(), "{} are refuted:\n{}", all.len(), all.join("\n"));
}

#[test]
fn a_replica_that_is_not_needed_is_no_reason_even_if_the_timeout_is_too_short() {
    for settings in [&["replicas=5"][..], &["replicas=5", "client.timeout=7ms"]] {
        let run = run(&model("abd", settings), 1, "partition {n4} | {n0} at 0s");
        assert!(run.metrics.operations().len() > 50);
        assert_eq!(reasons(&run).into_iter().find(|reason| blames_fault(reason)), None);
    }
}

#[test]
fn of_two_faults_the_harmless_one_is_not_blamed() {
    let disks = Vec::from_iter((0..3).map(|node| format!("disk n{node} slow +250ms at 1s"))).join("\n");
    for (name, settings, faults, blamed, harmless) in [
        ("multi-paxos", &["clients=1"][..], format!("crash n2 at 0.5s\n{disks}"), "the disk of", "crashes"),
        (
            "abd",
            &["network.loss_probability=0.1"],
            "loss 0.01% on {n0 n1} | {n3 n4} at 0s".into(),
            "drops",
            "0.01",
        ),
    ] {
        let run = run(&model(name, settings), 1, &faults);
        // Later on, the client also tries the replica that is down.
        let reasons = Vec::from_iter(reasons(&run).into_iter().filter(|it| !it.contains("misses Request")));
        assert!(reasons.concat().contains(blamed) && !reasons.concat().contains(harmless), "{reasons:#?}");
    }
}

#[test]
fn a_lost_ack_of_the_transport_is_no_reason() {
    let run = run(&model("calls", &["duration=4s"]), 0, "loss 20% on {n0} | {n1 n2 n3} at 2s until 3s");
    let reasons = reasons(&run).concat();
    assert!(reasons.contains("drops") && !reasons.contains("Ack"), "{reasons}");
}

#[test]
fn a_wait_that_outlasts_the_operation_has_its_whole_length() {
    let run = run(&model("abd", &["clients=1"]), 1, "pause n0 at 0s until 1.2s");
    assert!(reasons(&run)[0].contains("where it waits 1.1"), "{:#?}", reasons(&run));
}

#[test]
fn a_reason_names_the_queue_in_which_the_time_went() {
    let run = run(&model("mm1", &["utilization=0.9"]), 1, "");
    let ended = || run.metrics.operations().iter().filter(|it| answered(it).is_some_and(|at| at < run.end));
    let slowest = reason(&run, ended().max_by_key(|it| it.latency()).expect("a job"));
    assert!(slowest.as_ref().is_some_and(|it| it.starts_with("it joins a queue at ")), "{slowest:?}");
    assert_eq!(reason(&run, ended().next().expect("a job")), None);
}

#[test]
fn at_a_paused_node_a_reason_names_only_the_request_of_its_own_job() {
    for settings in
        [&["utilization=0.3"][..], &["order=last_come"], &["servers=3"], &["order=processor_sharing"]]
    {
        let run = run(&model("mm1", settings), 1, "pause n0 at 0.3s until 0.9s");
        let mut named = 0;
        for (number, operation) in (1..).zip(run.metrics.operations()) {
            let Some(reason) = reason(&run, operation).filter(|it| it.contains("(job ")) else { continue };
            assert!(reason.contains(&format!("(job {number})")), "{settings:?}, job {number}: {reason}");
            named += 1;
        }
        assert!(named > 5, "{settings:?}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn an_explanation_has_the_nodes_of_its_reason() {
    for name in ["abd", "raft", "multi-paxos", "two-phase-commit", "queue"] {
        let runner = model(name, &[]);
        let names = Vec::from_iter(runner.names.iter());
        let mut mentions = 0;
        for line in single_faults(3, "at 0.6s until 1.1s").iter().filter(|line| !line.starts_with("drop")) {
            let run = run(&runner, 0, line);
            for operation in run.metrics.requests() {
                let Some(Explanation { reason: Some(reason), nodes, .. }) = explain(&run, &operation) else {
                    continue;
                };
                let words = Vec::from_iter(reason.split([' ', ',', ';', '[', ']', '(', ')']));
                for (node, _) in names.iter().enumerate().filter(|(_, name)| words.contains(name)) {
                    assert!(nodes.contains(&node), "{name}, {line}: {reason}; {nodes:?}");
                    mentions += 1;
                }
            }
        }
        assert!(mentions > 10, "{name}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn nine_of_ten_failures_on_the_minority_side_name_the_partition() {
    let text = std::fs::read_to_string(root().join("models/storage/scenarios/store_partition.toml"))
        .expect("a scenario");
    for model in ["model=abd", "model=multi-paxos"] {
        let runner = runner(&text, &[model]);
        let names = Vec::from_iter(runner.names.iter());
        let is_minority = |client: NodeId| ["client-0", "client-1"].contains(&names[client.index()]);

        let mut named = Vec::new();
        for seed in 0..sized(1, 20) {
            let run = runner.run(&Trial::of(seed), &Observe::OVERVIEW).expect("a run");
            let failures =
                run.metrics.operations().iter().filter(|it| is_minority(it.client) && answered(it).is_none());
            named.extend(
                failures.map(|it| reason(&run, it).is_some_and(|reason| reason.contains("a partition"))),
            );
        }
        let count = named.iter().filter(|is_named| **is_named).count();
        println!("{model}: {count} of {}", named.len());
        assert!(count > 100 && 10 * count >= 9 * named.len(), "{model}: {count} of {}", named.len());
    }
}

//! Readers send requests, fire timers and let runs go on.

use super::{run, runner, shipped, with_section};
use netsplit::check::shrink::Case;
use netsplit::internal::experiment::Trial;
use netsplit::internal::viewer;
use netsplit::process::Outcome;
use netsplit::simulation::time::Time;
use netsplit_scenario::internal::runner::{Finished, Observe};
use serde_json::{Value as Json, json};

/// Runs a lesson for a second, with these lines added to its case.
fn with_lines(name: &str, settings: &[&str], lines: &str) -> (Case, Finished) {
    let settings = Vec::from_iter(["duration=1s"].iter().chain(settings).map(|setting| setting.to_string()));
    let runner = runner(&shipped(name), &settings).expect("a valid scenario");
    let seed = runner.scenario.content.seed;
    let own = runner.run(&Trial::of(seed), &Observe::METRICS).expect("a run").case(seed);

    let case: Case = format!("{own}\n{lines}").parse().expect("a case");
    assert_eq!(case.to_string().parse().as_ref(), Ok(&case));
    let finished = runner.run(&Trial::case(&case), &Observe::OVERVIEW).expect("a run");
    (case, finished)
}

fn offers(name: &str, case: &Case, node: usize, microseconds: u64) -> Json {
    let offers = json!({"node": node, "at": microseconds * 1_000});
    run(&shipped(name), &json!({"settings": ["duration=1s"], "case": case.to_string(), "offers": offers}))
}

fn events(finished: &Finished) -> Vec<String> {
    viewer::events(&finished.recording).collect()
}

/// Returns the lines of a case for all that a node offers.
fn lines_of(offers: &Json, node: usize) -> Vec<String> {
    let all = |key: &str| offers[key].as_array().expect("a list").iter();
    let line = |word, name: &Json| format!("{word} n{node} ({})", name.as_str().expect("a name"));
    let requests = all("requests").map(|request| line("request", request));
    requests.chain(all("timers").map(|timer| line("fire", &timer["name"]))).collect()
}

#[test]
#[ignore = "takes seconds; `.ci/run reports` runs it"]
fn every_offer_of_a_lesson_takes_effect_and_keeps_the_past_and_the_guarantees() {
    for name in with_section("steps").iter().map(|scenario| &scenario.name) {
        let (case, before) = with_lines(name, &[], "");
        let mut requests = 0;
        for (node, at) in
            (0..before.recording.names().len()).flat_map(|node| [(node, 10_100), (node, 120_100)])
        {
            for line in lines_of(&offers(name, &case, node, at), node) {
                let (_, after) = with_lines(name, &[], &format!("{line} at {at}us"));
                assert!(after.all_hold(), "{name}, {line}: {:?}", after.violated());

                let (old, mut new) = (events(&before), events(&after));
                let place = new.iter().position(|event| event.starts_with(&line)).expect(&line);
                new.remove(place);
                assert_eq!(new[..place], old[..place], "{name}, {line}");
                assert_ne!(new, old, "{name}, {line}");
                requests += usize::from(line.starts_with("request"));
            }
        }
        assert!(requests > 0, "{name} offers no request");
    }
}

#[test]
fn a_request_is_one_more_operation_and_the_others_keep_their_times() {
    for (name, settings, request) in [
        ("paxos_ballot", &[][..], "n3 (propose in a new ballot) at 45ms"),
        ("queue_message", &["messages=3"], "n2 (publish a message) at 45ms"),
        ("store_write", &["client.operations=3"], "n3 (write key 0) at 45ms"),
        ("two_phase_commit_transaction", &["operations=3"], "n3 (send a request) at 45ms"),
    ] {
        let times = |lines: &str| {
            let metrics = with_lines(name, settings, lines).1.metrics;
            assert_eq!(metrics.count(Outcome::Ok), metrics.operations().len(), "{name}");
            Vec::from_iter(metrics.operations().iter().map(|operation| operation.invoked))
        };
        let mut expected = times("");
        expected.push(Time::from_nanoseconds(45_000_000));
        expected.sort();
        assert_eq!(times(&format!("request {request}")), expected, "{name}");
    }
}

#[test]
fn a_manual_read_is_stale_only_beyond_the_partition() {
    let stale = |lines| with_lines("store_stale_read", &[], lines).1.metrics.measures().stale_reads.part;
    assert_eq!(stale("request n2 (read key 0) at 300ms"), stale(""));
    assert_eq!(stale("request n3 (read key 0) at 300ms"), stale("") + 1);
}

#[test]
fn a_timer_is_offered_while_it_runs_and_fires_only_once() {
    let (case, _) = with_lines("paxos_ballot", &[], "");
    let timers = |at| offers("paxos_ballot", &case, 3, at)["timers"].take();
    assert_eq!(timers(40_000), json!([{"name": "TimeOut", "due": 200_000_000}]));
    assert_eq!(timers(40_001), json!([]), "the decision cancels it");

    let (_, finished) = with_lines("queue_message", &[], "fire n2 (Next) at 5ms");
    let fired = Vec::from_iter(events(&finished).into_iter().filter(|event| event.contains("fires Next")));
    assert_eq!(fired, ["producer-0 fires Next at 0.005s"]);
}

#[test]
fn an_action_that_is_not_offered_changes_nothing() {
    for (name, request) in [("store_write", "write key 0"), ("queue_message", "publish a message")] {
        for fault in ["crash n2 at 1ms", "crash n2 at 1ms until 2ms", "pause n2 at 1ms until 9ms"] {
            let (case, before) = with_lines(name, &[], fault);
            assert_eq!(lines_of(&offers(name, &case, 2, 5_000), 2), [""; 0], "{name}, {fault}");

            let actions =
                format!("request n2 ({request}) at 5ms\nfire n2 (Next) at 5ms\nrequest n2 (sing) at 20ms");
            assert_eq!(with_lines(name, &[], &format!("{fault}\n{actions}")).1.digest, before.digest);
        }
    }
}

#[test]
fn offers_need_a_case_and_one_of_its_nodes() {
    for (change, expected) in [
        (json!({"seed": "1", "offers": {"node": 0, "at": 1}}), "offers: expected a case"),
        (json!({"case": "seed 1", "offers": {"node": 4, "at": 1}}), "there is no n4 among 4 nodes"),
    ] {
        let answer = shipped("paxos_ballot").run(&netsplit_models::all(), &change.to_string());
        assert_eq!(answer.expect_err(expected).to_string(), expected);
    }
}

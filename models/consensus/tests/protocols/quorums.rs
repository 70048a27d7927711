//! Separate quorums for the two phases of Paxos and Multi-Paxos.

use crate::runner;
use netsplit::internal::experiment::Trial;
use netsplit_scenario::internal::runner::Observe;
use netsplit_tests::sample;

/// Returns whether any of the first seeds violates a check.
fn fails(scenario: &str, seeds: u64) -> bool {
    let runner = runner(scenario).expect("a valid scenario");
    (0..seeds)
        .any(|seed| runner.run(&Trial::of(seed), &Observe::METRICS).expect("a run").violated().is_some())
}

/// Howard, Malkhi and Spiegelman: Paxos is safe if and only if the quorums of the two phases intersect.
#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn checks_fail_exactly_if_the_quorums_do_not_intersect() {
    let sizes = || (1..=4).flat_map(|phase_1| (1..=4).map(move |phase_2| (phase_1, phase_2)));
    let models =
        [("paxos", "acceptors = 4, proposers = 3, stagger = '100ms'"), ("multi-paxos", "replicas = 4")];

    for (model, group) in models {
        for (phase_1, phase_2) in sample(4, sizes()) {
            let scenario = format!(
                "model = '{model}'
                duration = '3s'
                network.delay.exponential = '5ms'
                nemesis = {{ kinds = ['partitions', 'crashes'], every = '300ms' }}
                parameters = {{ {group}, phase_1_quorum = {phase_1}, phase_2_quorum = {phase_2} }}"
            );
            let intersect = phase_1 + phase_2 > 4;
            assert_eq!(fails(&scenario, if intersect { 20 } else { 2000 }), !intersect, "{scenario}");
        }
    }
}

#[test]
fn one_quorum_makes_the_other_the_smallest_that_intersects_it() {
    let outcome = |quorum: &str, down: usize| {
        let scenario = format!(
            "model = 'paxos'
            duration = '2s'
            faults = [{{ at = '0s', crash = 'acceptor:{down}' }}]
            parameters = {{ acceptors = 5, proposers = 1, {quorum} }}"
        );
        let finished = runner(&scenario).expect("a valid scenario").run(&Trial::of(1), &Observe::METRICS);
        finished.expect("a run").metrics.count(netsplit::process::Outcome::Ok)
    };

    for quorum in ["phase_1_quorum = 2", "phase_2_quorum = 2"] {
        assert_eq!([outcome(quorum, 1), outcome(quorum, 2)], [1, 0], "{quorum}");
    }
}

#[test]
fn a_quorum_cannot_exceed_the_group() {
    let error = runner("model = 'multi-paxos'\nduration = '1s'\nparameters.phase_2_quorum = 4")
        .err()
        .expect("an error");
    assert!(error.contains("phase_2_quorum is 4: expected at most 3"), "{error}");
}

//! Independent failures, in Rust and in scenario files.

use crate::support::{Output, empty_directory, netsplit, netsplit_line};
use netsplit::fault::Failures;
use netsplit::prelude::*;
use std::fs;

#[derive(Clone, Debug, Hash)]
struct Idle;

impl Process for Idle {
    type Message = ();
    type Timer = ();

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}
}

/// Asserts that a binomial count is within four standard deviations of its mean.
#[track_caller]
fn assert_binomial(count: u64, trials: u64, probability: f64) {
    let mean = trials as f64 * probability;
    assert!((count as f64 - mean).powi(2) <= 16.0 * mean * (1.0 - probability), "{count}, expected {mean}");
}

#[test]
fn nodes_and_links_are_stationary_independent_markov_chains() {
    const SEEDS: u64 = 4_000;
    // For each seed and time, a bit for each of three nodes and two links that is down.
    let states = |seed| {
        let mut sim = Simulation::new(seed);
        let nodes @ [a, b, c] = ["a", "b", "c"].map(|name| NodeId::from(sim.add(name, Idle)));
        let failures = Failures::new(seconds(30), seconds(10)).crash(nodes).links(nodes, nodes);
        sim.schedule_failures(&failures, seconds(100));
        [0, 95, 5, 1_000].map(|span| {
            sim.run_for(seconds(span));
            let world = sim.world();
            assert_eq!(world.connected(a, b), world.connected(b, a));
            let up = [
                world.connected(a, b),
                world.connected(a, c),
                world.is_up(a),
                world.is_up(b),
                world.is_up(c),
            ];
            up.iter().fold(0, |bits, up| 2 * bits + u32::from(!up))
        })
    };
    let runs: Vec<[u32; 4]> = (0..SEEDS).map(states).collect();
    let count = |holds: &dyn Fn(&[u32; 4]) -> bool| runs.iter().filter(|run| holds(run)).count() as u64;

    for time in 0..3 {
        for set in 1..32u32 {
            assert_binomial(
                count(&|run| run[time] & set == set),
                SEEDS,
                0.25f64.powi(set.count_ones() as i32),
            );
        }
    }
    // Down again after t = 5 s with probability p + (1 - p) exp(-t / mttf - t / mttr).
    assert_binomial(count(&|run| run[1] & run[2] & 1 == 1), SEEDS, 0.25 * (0.25 + 0.75 * 0.5134));
    assert_eq!(count(&|run| run[3] == 0), SEEDS, "repairs after the end stay scheduled");
}

const QUORUM: &str = r#"model = "dynamo"
duration = "200s"
checks = []
[parameters]
replicas = 3
read_quorum = 2
coordinators = 1
clients = 1
client = { arrivals = { open = { exponential = "2s" } }, timeout = "50ms" }
workload = { read_share = 1.0 }
[[failures]]
"#;

const CRASHES: &str = "crash = 'replica'\nmttf = '4s'\nmttr = '1s'\n";

fn with_scenario(name: &str, scenario: &str, arguments: &str) -> Output {
    let folder = empty_directory(name);
    fs::write(folder.join("s.toml"), scenario).expect("a file");
    netsplit_line(&folder, arguments)
}

#[test]
fn two_of_three_replicas_are_as_available_as_theory_says() {
    let sweep = "sweep s.toml --seeds 0..40 --search-states 0 --json --set client.attempts=1 \
 --vary failures.0.down_probability=0,0.2,0.5,1";
    let output = with_scenario("quorum", &format!("{QUORUM}{CRASHES}"), sweep);
    output.assert_code(0);
    let json = output.json();
    for (row, q) in [1.0, 0.8, 0.5, 0.0].into_iter().enumerate() {
        let count = |key: &str| json["rows"][row]["metrics"]["operations"][key].as_f64().expect(key);
        let measured = count("ok") / (count("ok") + count("failed") + count("unknown"));
        assert!((measured - q * q * (3.0 - 2.0 * q)).abs() < 0.03, "{q}: {measured}");
    }
}

#[test]
fn a_sweep_without_any_failure_says_so() {
    let sweep = |more: &str| {
        let arguments =
            format!("sweep s.toml --seeds 0..3 --search-states 0 --set failures.0.mttf=80000h{more}");
        with_scenario("rare", &format!("{QUORUM}{CRASHES}"), &arguments)
    };
    assert!(sweep("").text().contains("failures.0 had no effect under any seed"));
    assert!(sweep(" --set failures.0.inert=allowed").status.success());
    assert!(sweep(" --set no_faults=true").status.success());
}

#[test]
fn a_repair_does_not_end_a_scheduled_crash() {
    let scenario = format!("{QUORUM}{CRASHES}[[faults]]\nat = '0s'\ncrash = 'replica-0'");
    let output = with_scenario("scheduled", &scenario, "run s.toml").text();
    assert!(output.contains("crash replica-0, 0s to the end"), "{output}");
}

#[test]
fn eventual_checks_raise_no_false_alarm() {
    let scenario =
        "model = 'raft'\nduration = '2s'\n[[failures]]\ncrash = 'replica'\nmttf = '50ms'\nmttr = '1ms'";
    let output = with_scenario("eventual", scenario, "sweep s.toml --seeds 0..10 --search-states 0");
    output.assert_code(0).assert_contains("holds     eventually: clients are served");
}

#[test]
fn a_violation_is_shrunk_and_replayed() {
    let folder = empty_directory("replayed");
    let scenario =
        format!("model = 'abd'\nduration = '10s'\nstorage.ignore_syncs = true\n[[failures]]\n{CRASHES}");
    fs::write(folder.join("s.toml"), scenario).expect("a file");
    let output = netsplit(&folder, &["sweep", "s.toml", "--seeds", "0..20", "--fail-fast"]).text();
    let file = output.split_whitespace().find(|word| word.ends_with(".json")).expect(&output);
    let replayed = netsplit(&folder, &["replay", file]).text();
    assert!(replayed.contains("reproduced") && replayed.contains("crash"), "{replayed}");
}

#[test]
fn bad_entries_are_refused_with_their_line() {
    for (old, new, expected) in [
        ("'4s'\nmttr = '1s'", "'1ns'\nmttr = '1ns'", "11: about 300000000000 failures in 200s"),
        ("'1s'", "'0s'", "14: mttr: expected a duration above 0s"),
        ("mttf = '4s'", "", "11: expected `mttf` or `down_probability`"),
        ("mttf = '4s'", "down_probability = 20", "13: failures.0.down_probability: 20 is not a probability"),
        ("mttf", "down_probability = 0.1\nmttf", "13: expected `mttf` or `down_probability`, not both"),
        ("mttf", "kill = 'replica'\nmttf", "11: expected exactly one of"),
        ("'replica'", "'@leader'", "12: independent failures cannot follow a target"),
        ("crash = 'replica'", "links = ['replica-0', 'replica-0']", "11: no node or link"),
        ("'1s'", &format!("'1s'\n[[failures]]\n{CRASHES}"), "15: replica-0 fails in an earlier entry"),
    ] {
        let output =
            with_scenario("bad", &format!("{QUORUM}{}", CRASHES.replace(old, new)), "run s.toml").text();
        assert!(output.contains(&format!("s.toml:{expected}")), "{output}");
    }
}

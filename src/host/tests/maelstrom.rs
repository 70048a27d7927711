//! Nodes that speak Maelstrom's protocol, in four languages: the programs of `examples/maelstrom`, and the example `store`.
//!
//! They need Python 3.10 and Node.js. Where these are missing, their tests are skipped, but not in CI.
#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]

use netsplit::checker::transactions::Isolation;
use netsplit::prelude::*;
use netsplit_host::maelstrom::{Test, Topology, Workload};
use netsplit_host::{Host, Packet};
use netsplit_tests::{is_full, root, sample, sized, skip};

/// Returns a program of `examples/maelstrom`, or the example `store`, which Cargo builds with the tests.
fn program(name: &str, arguments: &[&str]) -> Host {
    let directory = root().join("examples/maelstrom");
    let path = match name {
        "store" => netsplit_tests::example(name),
        script => directory.canonicalize().expect("the directory of the examples").join(script),
    };
    Host::program(path.display().to_string()).args(arguments.iter().copied())
}

macro_rules! need {
    ($program:expr) => {
        if skip::lacks_namespaces() {
            return;
        }
        if let Err(error) = Host::program($program).check() {
            return skip::announce_outside_ci(&error.to_string());
        }
    };
}

fn test(workload: Workload) -> Test {
    let (interval, time_limit) = (milliseconds(50), seconds(6));
    Test { workload, nodes: 3, clients: 6, interval, time_limit, time_out: seconds(1), ..Test::default() }
}

fn cluster(test: &Test, host: &Host, seed: u64) -> Simulation<Packet> {
    let mut sim = Simulation::new(seed);
    sim.set_delay(netsplit::distribution::uniform(milliseconds(1)..=milliseconds(50)));
    test.add_to(&mut sim, host);
    sim
}

/// Returns what is wrong, or an empty text.
fn run(test: &Test, host: &Host) -> String {
    let check = netsplit::check(|seed| cluster(test, host, seed))
        .seeds(1..sized(2, 3))
        .duration(test.duration())
        .shrink_runs(0)
        .allow_inert_faults()
        .search_states(0)
        .faults(netsplit::nemesis::partitions().every(seconds(2)).until(test.time_limit))
        .promises(test.promises());
    let found = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| check.run()));
    found.err().map(|panic| *panic.downcast::<String>().expect("a message")).unwrap_or_default()
}

#[track_caller]
fn holds(test: &Test, host: &Host) {
    assert_eq!(run(test, host), "");
}

#[track_caller]
fn fails(test: &Test, host: &Host, how: &str) {
    let found = run(test, host);
    assert!(found.contains(how), "expected {how:?}: {found}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_message_reaches_all_nodes_if_it_is_sent_again() {
    need!("python3");
    holds(&test(Workload::Broadcast), &program("broadcast.py", &[]));
    fails(&test(Workload::Broadcast), &program("broadcast.py", &["once"]), "lacks");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_run_ends_although_messages_multiply() {
    need!("python3");
    let test =
        Test { nodes: 4, topology: Topology::Total, max_message_rate: 300, ..test(Workload::Broadcast) };
    let host = program("broadcast.py", &["again"]);
    let check = netsplit::check(|seed| cluster(&test, &host, seed)).seeds(1..2).properties(test.properties());
    let violation = check.report().violation.expect("a flood");
    assert!(violation.how.contains("more than 300 messages in one second"), "{}", violation.how);
    let mut sim = cluster(&test, &host, 1);
    let metrics = sim.observe(netsplit::observe::metrics::Metrics::default());
    sim.run_for(test.duration());
    let sent = sim.observer(metrics).sent();
    assert!(sent < 10_000, "{sent}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn identifiers_of_different_nodes_differ_by_their_names() {
    need!("sh");
    holds(&test(Workload::UniqueIds), &program("unique_ids.sh", &[]));
    fails(&test(Workload::UniqueIds), &program("unique_ids.sh", &["same"]), "makes the id");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn sets_and_counters_merge() {
    need!("node");
    if is_full() {
        holds(&test(Workload::GSet), &program("merge.js", &["set"]));
    }
    for workload in sample(1, [Workload::GCounter, Workload::PnCounter]) {
        holds(&test(workload), &program("merge.js", &[]));
        fails(&test(workload), &program("merge.js", &["add"]), "but the accepted additions make");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn logs_with_one_leader_lose_and_repeat_nothing() {
    need!("python3");
    holds(&test(Workload::Kafka), &program("logs.py", &[]));
    fails(&test(Workload::Kafka), &program("logs.py", &["copies"]), "the poll of log");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_store_is_as_strong_as_its_service() {
    need!("sh");
    let registers = test(Workload::LinKv);
    holds(&registers, &program("store", &["lin-kv"]));
    fails(&registers, &program("store", &["seq-kv"]), "the store is linearizable");
    fails(&registers, &program("store", &["lww-kv"]), "the store is linearizable");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn transactions_are_as_isolated_as_their_service_allows() {
    need!("sh");
    for workload in sample(1, [Workload::TxnListAppend, Workload::TxnRwRegister]) {
        let strict = test(workload);
        holds(&strict, &program("store", &["lin-kv"]));
        fails(&strict, &program("store", &["lww-kv"]), "transactions are strict-serializable");
        let weaker = Test { consistency: Isolation::Serializable, ..strict };
        holds(&weaker, &program("store", &["seq-kv"]));
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_seed_is_one_run() {
    need!("python3");
    let (test, host) = (test(Workload::Broadcast), program("broadcast.py", &[]));
    let digest = |seed| {
        let mut sim = cluster(&test, &host, seed);
        let digest = sim.observe_digest();
        sim.run_for(seconds(3));
        sim.observer(digest).value()
    };
    let first = digest(1);
    assert!((0..sized(1, 5)).all(|_| digest(1) == first));
    assert_ne!(digest(2), first);
}

/// A node of the workload `broadcast` that knows no message. It asks a service before it answers `init`, and prints an empty list as Go does.
const ASKS_FIRST: &str = r#"
import json, sys
def send(to, **body):
    print(json.dumps({"src": "n0", "dest": to, "body": body}))
for message in map(json.loads, sys.stdin):
    sender, body = message["src"], message["body"]
    if body["type"] == "init":
        send("seq-kv", type="write", key="n0", value=0, msg_id=1)
        assert json.loads(next(sys.stdin))["src"] == "seq-kv"
    send(sender, type=body["type"] + "_ok", in_reply_to=body["msg_id"], messages=None)
"#;

#[test]
fn a_node_may_ask_a_service_during_init_and_print_null_for_an_empty_list() {
    need!("python3");
    let test = Test {
        nodes: 1,
        interval: milliseconds(5),
        time_limit: milliseconds(200),
        ..test(Workload::Broadcast)
    };
    let host = Host::program("python3").args(["-c", ASKS_FIRST]);
    let check = netsplit::check(|seed| cluster(&test, &host, seed));
    check.seeds(1..2).duration(test.duration()).properties(test.properties()).run();
}

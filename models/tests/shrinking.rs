//! Tests of shrinking: how small failures become, that the result is always the same, and that saved failures
//! are run again or reported as stale.

use netsplit::check::Property;
use netsplit::check::shrink::{Base, Case};
use netsplit::internal::experiment::{End, Experiment, Trial};
use netsplit::observe::record::{Observer, Record, What};
use netsplit::prelude::*;
use netsplit::simulation::time::Time;
use netsplit::{check::Sweep, nemesis};
use netsplit_models::queue;
use netsplit_models::store::{Abd, AbdParameters, Message, Replica};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

fn cluster(seed: u64) -> Simulation<Message> {
    let parameters = AbdParameters { write_back: false, ..AbdParameters::default() };
    let setup = netsplit_scenario::model::Setup::default();
    netsplit_scenario::model::Model::simulation(&Abd, &parameters, &setup, seed).expect("valid parameters")
}

/// Holds unless a node that has stored something is crashed. So a violation needs a write and then a crash.
fn no_writer_crashes(world: &World) -> bool {
    let down = world.ids().filter(|&node| !world.is_client(node) && !world.is_up(node));
    down.into_iter()
        .all(|node| world.storage(node).log::<(u64, netsplit_models::store::Numbered)>().count() < 3)
}

fn sweep() -> Sweep<'static> {
    let faults = nemesis::partitions().and(nemesis::crashes()).and(nemesis::pauses()).until(seconds(3));
    netsplit::check(cluster)
        .seeds(0..20)
        .search_states(0)
        .faults(faults)
        .always("a node that crashes has stored little", no_writer_crashes)
}

#[test]
fn a_failure_is_left_with_one_fault_and_the_same_for_any_number_of_threads() {
    let violation = sweep().report().violation.expect("it fails");
    let small = sweep().threads(1).shrink(violation.seed).expect("it fails");
    let Case { faults, edits, base, .. } = &small.shrunk.case;
    assert_eq!((faults.len(), edits.len()), (1, 0), "{}", small.shrunk.case);
    assert!(matches!(base, Base::Constant(_)) && small.shrunk.is_minimal, "{:?}", small.shrunk);
    assert!(small.shrunk.after.operations <= 6, "{}", small.shrunk.case);
    assert!(small.shrunk.before.operations > 6, "{:?}", small.shrunk.before);
    for threads in [2, 3] {
        assert_eq!(sweep().threads(threads).shrink(violation.seed), Some(small.clone()), "{threads} threads");
    }
    assert!(small.scene.to_string().lines().count() <= 60, "{}", small.scene);
    assert!(small.scene.story.contains(" crashes"), "{}", small.scene.story);
}

#[test]
fn a_client_that_a_case_has_silenced_stays_silent_when_it_shrinks_again() {
    let experiment = Experiment {
        scenario: Box::new(|seed| cluster(seed).into()),
        faults: Default::default(),
        properties: vec![Property::always("a node that crashes has stored little", no_writer_crashes)],
        promises: Vec::new(),
        end: End::At(Time::ZERO + seconds(1)),
    };
    let case: Case =
        "seed 1\ncrash n0 at 0.5s\noperations of n4:\noperations of n5:".parse().expect("a case");
    let run = experiment.run(&Trial::case(&case), &mut |_| {}).expect("the case fits");

    let violated = run.violated().expect("it fails");
    let shrunk = experiment.shrink(&case, violated, Default::default(), &|_| {}, &|| false);
    let small = shrunk.expect("it fails again").case;
    for client in [4, 5].map(NodeId::new) {
        let is_silent = small.operations.get(&client).is_some_and(Vec::is_empty);
        assert!(is_silent || small.absent.contains(&client), "{small}");
    }
}

#[test]
fn what_does_not_fail_is_not_shrunk() {
    let sweep = netsplit::check(cluster).always("two and two are four", |_| true);
    assert_eq!(sweep.shrink(0), None);
}

#[test]
fn a_case_for_other_nodes_is_refused_and_changes_nothing() {
    for line in ["crash n9 at 1s", "drop n0>n9#1", "without n9", "operations of n9: 1 at 1s"] {
        let case: Case = format!("seed 1\n{line}").parse().expect("a case");
        let mut sim = cluster(1);
        let error = case.apply(&mut sim).expect_err(line);
        assert!(error.contains("there is no n9 among 6 nodes"), "{error}");
    }
}

/// Records the client, number, time and value of each operation.
struct Invoked(Vec<(NodeId, u64, Time, String)>);

impl Observer for Invoked {
    fn observe(&mut self, record: Record<'_>) {
        if let What::Invoked { client, operation, value } = record.what {
            self.0.push((client, operation, record.time, format!("{value:?}")));
        }
    }
}

#[test]
fn operations_that_are_written_down_are_all_that_is_invoked_and_ask_for_what_they_did() {
    let requests = |written: Option<&[(u64, std::time::Duration)]>| {
        let mut sim = cluster(3);
        let client = sim.world().role("client").next().expect("a client");
        if let Some(written) = written {
            sim.only_operations(client, written);
        }
        let invoked = sim.observe(Invoked(Vec::new()));
        sim.run_for(seconds(1));
        let all = sim.observer(invoked).0.clone();
        all.into_iter().filter(|(other, ..)| *other == client).collect::<Vec<_>>()
    };
    let all = requests(None);
    let (third, seventh) = (all[2].clone(), all[6].clone());
    let span = |time: netsplit::simulation::time::Time| time.since(netsplit::simulation::time::Time::ZERO);
    let some = requests(Some(&[(3, span(third.2)), (7, span(seventh.2))]));
    assert_eq!(some, [third, seventh]);
    assert_eq!(requests(Some(&[])), []);
}

#[test]
fn a_producer_publishes_what_is_written_down_and_nothing_else() {
    let published = |written: Option<&[(u64, std::time::Duration)]>| {
        let setup = netsplit_scenario::model::Setup::default();
        let parameters = queue::Parameters { producers: 1, messages: 10, ..Default::default() };
        let mut sim = netsplit_scenario::model::Model::simulation(&queue::Queue, &parameters, &setup, 3)
            .expect("valid parameters");
        let producer = sim.world().role("producer").next().expect("a producer");
        if let Some(written) = written {
            sim.only_operations(producer, written);
        }
        let invoked = sim.observe(Invoked(Vec::new()));
        sim.run_for(seconds(60));
        assert!(sim.world().each::<queue::Producer>().all(queue::Producer::is_done));
        sim.observer(invoked).0.iter().map(|(_, message, at, _)| (*message, *at)).collect::<Vec<_>>()
    };
    let all = published(None);
    assert_eq!(all.len(), 10);
    let some = [all[2], all[7]];
    let spans = some.map(|(message, at)| (message, at.since(netsplit::simulation::time::Time::ZERO)));
    assert_eq!(published(Some(&spans)), some);
    assert_eq!(published(Some(&[])), []);
}

/// Fails only if the test below runs it in another process.
#[test]
fn kept_failures_are_run_first() {
    let Ok(seeds) = std::env::var("NETSPLIT_TEST_SEEDS") else { return };
    let seeds: u64 = seeds.parse().expect("a number");
    let found = sweep().report().violation.map_or(0, |violation| violation.seed);
    sweep().seeds(found + 1 - seeds..found + 1).run();
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/regressions")
}

fn run_it(variables: &[(&str, &str)]) -> (bool, String) {
    let mut command = Command::new(std::env::current_exe().expect("this test"));
    command.args(["kept_failures_are_run_first", "--exact", "--nocapture"]).env("RUST_BACKTRACE", "0");
    command.env_remove("NETSPLIT_TEST_SEEDS").env_remove("NETSPLIT_KEEP").envs(variables.iter().copied());
    let output = command.output().expect("it can be run");
    let said = [output.stdout, output.stderr].concat();
    (output.status.success(), String::from_utf8_lossy(&said).into_owned())
}

#[test]
fn a_failure_that_is_kept_fails_first_from_then_on() {
    let _ = fs::remove_dir_all(folder());
    let (holds, said) = run_it(&[("NETSPLIT_TEST_SEEDS", "1"), ("NETSPLIT_KEEP", "1")]);
    assert!(!holds && said.contains("kept as") && said.contains(" gets "), "{said}");
    let entries = fs::read_dir(folder()).expect("a folder").map(|entry| entry.expect("a file").path());
    let files: Vec<PathBuf> = entries.collect();
    let [file] = &files[..] else { panic!("{files:?}") };
    let text = fs::read_to_string(file).expect("a text");

    let (holds, said) = run_it(&[("NETSPLIT_TEST_SEEDS", "1")]);
    assert!(!holds && said.contains("fails again"), "{said}");

    // Files of other tests are skipped, and malformed ones are errors.
    let variants = [
        (text.replace("kept_failures_are_run_first", "another_test"), ""),
        (text.replace("\nseed", "\nsea"), "expected a fault"),
        (text[..text.find("\nseed").expect("a seed")].to_string(), "there is no `seed`"),
        (text.replace(&format!("\nengine {}", netsplit::ENGINE), "\nengine 1"), "saved by engine 1"),
        (text.clone() + "crash n99 at 1s\n", "there is no n99 among 6 nodes"),
        (text.replace("property ", "proper "), "expected a fault"),
    ];
    for (changed, expected) in variants {
        fs::write(file, &changed).expect("it can be written");
        let (holds, said) = run_it(&[("NETSPLIT_TEST_SEEDS", "1")]);
        assert!(!holds && said.contains(expected), "{changed}\n{said}");
        assert_eq!(said.contains("fails again"), expected == "saved by engine 1", "{changed}\n{said}");
    }
    fs::remove_dir_all(folder()).expect("it can be removed");
}

#[test]
fn replicas_store_what_they_say() {
    // The sweep above uses a store that works.
    let mut sim = cluster(1);
    sim.run_for(seconds(1));
    assert!(sim.world().each::<Replica>().all(|replica| !replica.all_stored().is_empty()));
}

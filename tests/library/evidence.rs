//! A sweep in Rust passes only with evidence, names nondeterminism, and replays each finding directly.

use netsplit::check::{Promise, Property, Sweep};
use netsplit::checker::history::History;
use netsplit::checker::{Progress, Spent, Verdict};
use netsplit::fault::Fault;
use netsplit::internal::driver::{Driver, FailFast};
use netsplit::internal::experiment::{End, Experiment, Reporting, Trial};
use netsplit::internal::tally::Tally;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::service::{Async, Request};
use netsplit::simulation::time::Time;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

#[derive(Clone, Debug, Hash)]
struct Get;

impl Request for Get {
    type Response = ();
}

#[derive(Clone, Debug, Hash)]
struct Put;

impl Request for Put {
    type Response = ();
}

/// The server counts each `Put`, but only if it `spawns` its first service.
fn store(seed: u64, spawns: bool) -> Simulation {
    let mut sim: Simulation = Simulation::new(seed);
    let server = Async::with_state(0_u64, async move |node| {
        let gets = node.server(async |Get| ());
        if spawns {
            _ = node.spawn(gets)
        } else {
            gets.await
        }
        node.server(async move |Put| node.state(|puts| *puts += 1)).await;
    });
    let server = sim.add("server", server).id();

    let client = Async::new(async move |node| {
        _ = node.call(server, Get).timeout(milliseconds(100)).await;
        _ = node.call(server, Put).timeout(milliseconds(100)).attempts(2).await;
    });
    sim.add_client_running("client", client);
    sim
}

#[track_caller]
fn failure(sweep: Sweep<'_>) -> String {
    *catch_unwind(AssertUnwindSafe(|| sweep.run())).expect_err("it fails").downcast().expect("a message")
}

#[test]
fn a_kind_of_request_that_is_never_served_fails_unless_it_is_allowed() {
    let sweep = |spawns| netsplit::check(move |seed| store(seed, spawns)).seeds(0..3);
    assert_eq!(
        failure(sweep(false)),
        "netsplit: undecided: `client` gets no answer to `Put` under any seed. If this is intended, call allow_unanswered()"
    );
    assert_eq!(sweep(false).report().unreached.len(), 1);
    sweep(false).allow_unanswered().run();
    sweep(true).run();
}

#[test]
fn the_faults_of_a_printed_test_may_cost_all_answers() {
    let paused = |seed| {
        let mut sim = store(seed, true);
        sim.schedule(seconds(0), Fault::Pause(NodeId::new(0)));
        sim
    };
    netsplit::check(paused).seeds(5..6).run();
    assert!(failure(netsplit::check(paused).seeds(0..3)).contains("no answer"));
}

#[test]
fn a_property_needs_a_server_that_is_up_for_some_time() {
    let exercised = |crash| {
        let scenario = move |seed| {
            let mut sim = store(seed, true);
            sim.schedule(crash, Fault::Crash(NodeId::new(0)));
            sim
        };
        let scenario = Box::new(move |seed| scenario(seed).into());
        let properties = vec![Property::always("nothing is wrong", |_| true)];
        let end = End::At(Time::ZERO + seconds(1));
        let experiment =
            Experiment { scenario, faults: Default::default(), properties, promises: Vec::new(), end };
        Tally::of_trial(&experiment, &Trial::of(0), &mut |_| {}).unwrap().1.checks[0].exercised
    };
    assert_eq!([exercised(seconds(0)), exercised(milliseconds(1))], [0, 1]);
}

#[test]
fn a_property_needs_its_precondition_under_some_seed() {
    let sweep = |puts: u64| {
        let has_puts = move |world: &World| match world.each::<Async<u64>>().any(|server| **server >= puts) {
            true => Ok(()),
            false => Err("too few puts".to_string()),
        };
        let property = Property::always("p", |_| true).exercised_if(has_puts);
        netsplit::check(|seed| store(seed, true)).seeds(0..3).properties([property])
    };
    sweep(1).run();
    assert!(
        failure(sweep(2))
            .contains("checks `p`: too few puts. If this is intended, call allow_inconclusive()")
    );
    sweep(2).allow_inconclusive().run();
}

#[test]
fn a_checker_that_gives_up_under_one_seed_is_neither_a_violation_nor_a_pass() {
    let sweep = || {
        let judge = |history: &History<Put, ()>, _| match history.operations()[0].response {
            Some(_) => Verdict::Holds,
            None => Verdict::Unknown(Progress { explained: 0, responses: 1, spent: Spent::Steps }),
        };
        netsplit::check(|seed| store(seed, seed != 1)).seeds(0..3).promises([Promise::of("p", judge)])
    };
    assert!(failure(sweep()).contains("undecided: `p` has no verdict under seed 1: the checker gave up"));
    sweep().allow_inconclusive().run();
}

#[test]
fn no_seed_starts_after_a_failure() {
    let highest = AtomicU64::new(0);
    let scenario = |seed| {
        highest.fetch_max(seed, Relaxed);
        store(seed, seed == 5)
    };
    let sweep =
        netsplit::check(scenario).threads(1).always_of_each("no put", |puts: &Async<u64>| **puts == 0);
    assert_eq!(sweep.report().violation.map(|violation| violation.seed), Some(5));
    assert_eq!(highest.load(Relaxed), 5);
}

#[test]
fn a_cancelled_sweep_keeps_a_violation_behind_an_unfinished_seed() {
    let is_cancelled = AtomicBool::new(false);
    let scenario = |seed| {
        // One thread waits in seed 0, while the other runs the seeds 1 and 2.
        is_cancelled.fetch_or(seed == 2, Relaxed);
        while seed == 0 && !is_cancelled.load(Relaxed) {
            std::thread::yield_now();
        }
        store(seed, seed == 1).into()
    };
    let experiment = Experiment {
        scenario: Box::new(scenario),
        faults: Default::default(),
        properties: vec![Property::always_of_each("no put", |puts: &Async<u64>| **puts == 0)],
        promises: Vec::new(),
        end: End::At(Time::ZERO + seconds(1)),
    };

    let is_cancelled = || is_cancelled.load(Relaxed);
    let outcome =
        Driver { fail_fast: FailFast::None, ..Driver::new(2, &is_cancelled) }.find_in(&experiment, 0..9);
    assert_eq!((outcome.tally.seeds, outcome.found.map(|found| found.case.seed)), (0, Some(1)));
}

/// Counts milliseconds forever.
fn counter(seed: u64) -> Simulation {
    let mut sim: Simulation = Simulation::new(seed);
    let counter = Async::with_state(0_u64, async |node| {
        loop {
            node.sleep(milliseconds(1)).await;
            node.state(|count| *count += 1);
        }
    });
    sim.add("counter", counter);
    sim
}

fn counting(property: Property<'_>) -> Experiment<'_> {
    Experiment {
        scenario: Box::new(|seed| counter(seed).into()),
        faults: Default::default(),
        properties: vec![property],
        promises: Vec::new(),
        end: End::At(Time::ZERO + seconds(1)),
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_time_limit_cuts_off_a_long_run_and_names_its_seed() {
    let sweep = netsplit::check(counter).seeds(7..9).threads(1).duration(seconds(100_000_000));
    let message = failure(sweep.always("true", |_| true).time(seconds(0)));
    assert!(message.contains("undecided: seed 7 did not end"), "{message}");
}

#[test]
fn a_cancelled_sweep_keeps_the_violation_of_the_run_in_progress() {
    let is_cancelled = AtomicBool::new(false);
    let experiment = counting(Property::always("it goes on", |_| !is_cancelled.swap(true, Relaxed)));

    let outcome = Driver::new(1, &|| is_cancelled.load(Relaxed)).find_in(&experiment, 0..9);
    assert_eq!((outcome.tally.seeds, outcome.found.map(|found| found.case.seed)), (0, Some(0)));
}

#[test]
fn only_a_wanted_violation_is_worded_with_names() {
    let experiment = counting(Property::always("it skips 3", |world| {
        match world.each::<Async<u64>>().all(|count| **count != 3) {
            true => Ok(()),
            false => Err(format!("{} has 3", world.ids().next().expect("a node"))),
        }
    }));

    let reasons = [true, false].map(|is_wanted| {
        let reporting = Reporting { is_wanted: &|_| is_wanted, ..Reporting::AT_END };
        let (mut run, _) =
            Tally::of_trial_reporting(&experiment, &Trial::of(0), reporting, &mut |_| {}).expect("a run");
        run.checks.remove(0).breach.expect("it is violated").how
    });
    assert_eq!(reasons, ["counter has 3, at 0.003s", "n0 has 3, at 0.003s"]);
}

/// Two runs mostly agree, as with the order of a small `HashMap`.
#[test]
fn a_shrunk_case_that_differs_in_one_of_ten_runs_is_named_as_nondeterminism() {
    static RUNS: AtomicU64 = AtomicU64::new(0);
    let scenario = |seed| {
        let mut sim: Simulation = Simulation::new(seed);
        let node = Async::with_state(0_u64, async |node| {
            node.note(RUNS.fetch_add(1, Relaxed) % 10 == 9);
            node.state(|state| *state = 1);
        });
        sim.add("node", node);
        sim
    };
    let sweep = netsplit::check(scenario).threads(1).search_states(0);

    let report = failure(sweep.always_of_each("zero", |state: &Async<u64>| **state == 0));
    assert!(report.contains("nondeterminism") && report.contains("in 10 of 10 repetitions"), "{report}");
    assert!(report.contains("HashMap") && report.contains("select!"), "{report}");
}

/// Fails for the next test. Its second sweep needs a walk.
#[test]
#[ignore = "another test runs it"]
fn retrying_subject() {
    let sweep = || {
        let states = if std::env::var_os("NETSPLIT_CASE").is_some() { 0 } else { 1 };
        let sweep = netsplit::check(|seed| store(seed, true)).seeds(1..3).search_states(states);
        sweep.always_of_each("one put", |puts: &Async<u64>| **puts <= 1)
    };
    sweep().run();
    println!("the first sweep has passed");
    sweep().faults(nemesis::pauses().and(nemesis::slow_links())).run();
}

#[test]
fn the_finding_of_a_search_replays_without_the_search() {
    let run = |case: Option<&str>| {
        let mut test = Command::new(std::env::current_exe().unwrap());
        test.args(["--exact", "evidence::retrying_subject", "--ignored"])
            .envs(case.map(|case| ("NETSPLIT_CASE", case)));
        String::from_utf8(test.output().unwrap().stdout).unwrap()
    };

    let found = run(None);
    let cases =
        Vec::from_iter(found.split("NETSPLIT_CASE='").skip(1).filter_map(|rest| rest.split('\'').next()));
    assert_eq!(cases.len(), 1, "{found}");
    for case in cases {
        let again = run(Some(case));
        assert!(
            again.contains("the first sweep has passed") && again.contains("`one put` is violated"),
            "{again}"
        );
    }
}

//! No check looks away: in a large system, in the set-up, or in a history with nothing to compare.

use netsplit::check::{Promise, Property, Sweep};
use netsplit::checker::convergence::Convergence;
use netsplit::checker::sessions::Guarantee;
use netsplit::checker::specifications::Store;
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::fault::{Edit, Fault};
use netsplit::internal::testing;
use netsplit::process::Outcome;
use netsplit::{nemesis, prelude::*};
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
struct Tick;

/// Only the first node ticks.
#[derive(Clone, Debug, Default, Hash)]
struct Ticker(u64);

impl Process for Ticker {
    type Message = ();
    type Timer = Tick;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        if ctx.id().index() == 0 {
            ctx.set_timer(Tick, seconds(1));
        }
    }

    fn on_timer(&mut self, _: Tick, ctx: &mut Context<Self>) {
        self.0 += 1;
        self.on_start(ctx);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}
}

fn tickers(seed: u64, count: usize) -> Simulation<()> {
    let mut sim = Simulation::new(seed);
    sim.add_group("ticker", count, |_, _| Ticker::default());
    sim
}

fn large() -> Sweep<'static> {
    netsplit::check(|seed| tickers(seed, 2_100)).seeds(0..1).search_states(0)
}

fn ticks(world: &World) -> u64 {
    world.get::<Ticker>(NodeId::new(0)).map_or(0, |ticker| ticker.0)
}

#[test]
fn a_violation_of_one_event_is_found_among_thousands_of_nodes_unless_the_user_samples() {
    let found = |sweep: fn() -> Sweep<'static>, property: fn(u64) -> Property<'static>| {
        (1..=6).map(|tick| testing::tally(&sweep().properties([property(tick)])).failing).sum::<u64>()
    };
    let of_world = |tick| Property::always("p", move |world| ticks(world) != tick);
    let of_each = |tick| Property::always_of_each("p", move |ticker: &Ticker| ticker.0 != tick);

    assert_eq!([found(large, of_world), found(large, of_each)], [6, 6]);
    let sampled = || large().sample_checks(3);
    assert_eq!([found(sampled, of_world), found(sampled, of_each)], [2, 6]);
}

fn warmed_up(seed: u64) -> Simulation<()> {
    let mut sim = tickers(seed, 3);
    sim.run_for(seconds(2));
    sim
}

#[test]
fn a_set_up_that_takes_time_has_its_last_state_checked_and_faults_after_it() {
    let report = netsplit::check(warmed_up).always("p", |world| ticks(world) != 2).report();
    assert_eq!(report.violation.expect("the state is seen").time.as_seconds(), 2.0);

    let sweep = netsplit::check(warmed_up).faults(nemesis::all()).always("p", |world| ticks(world) >= 2);
    let small = (0..20).find_map(|seed| sweep.shrink(seed)).expect("some seed crashes the first node");
    assert!(small.shrunk.case.absent.is_empty() && small.shrunk.case.faults.len() == 1, "{small}");
}

#[test]
#[should_panic(expected = "undecided: `p` has no verdict under seed 0: the set-up runs the simulation")]
fn a_check_that_misses_the_events_of_the_set_up_is_undecided() {
    netsplit::check(warmed_up).seeds(0..3).search_states(0).always("p", |world| ticks(world) != 1).run();
}

#[test]
fn a_set_up_may_run_if_no_check_needs_its_events() {
    let sweep = netsplit::check(warmed_up).seeds(0..3).search_states(0);
    sweep.reachable("it ticks on", |world| ticks(world) > 2).run();
}

/// A correct store in its only client. Each second it writes (`w`) or reads (`r`).
#[derive(Clone, Debug, Hash)]
struct Local {
    script: &'static str,
    number: u64,
    value: Option<RequestId>,
}

impl Process for Local {
    type Message = ();
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), seconds(1));
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        let Some(letter) = self.script.chars().nth(self.number as usize) else { return };
        self.number += 1;
        if letter == 'w' {
            let value = *self.value.insert(RequestId { client: ctx.id(), operation: self.number });
            ctx.invoke(self.number, KeyValueOperation::Write { key: 0, value });
            ctx.respond(self.number, Outcome::Ok, KeyValueResponse::Written);
        } else {
            ctx.invoke(self.number, KeyValueOperation::Read { key: 0 });
            ctx.respond(self.number, Outcome::Ok, KeyValueResponse::Read(self.value));
        }
        self.on_start(ctx);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}
}

fn verdict(script: &'static str, set_up: Option<u64>, promise: Promise<'static>) -> &'static str {
    let scenario = move |seed| {
        let mut sim = Simulation::new(seed);
        sim.add_client_running("client", Local { script, number: 0, value: None });
        if let Some(duration) = set_up {
            sim.run_for(milliseconds(duration));
        }
        sim
    };
    testing::tally(&netsplit::check(scenario).seeds(0..1).promises([promise])).checks[0].verdict().word()
}

#[test]
fn a_history_without_the_operations_of_the_set_up_has_no_verdict() {
    assert_eq!(verdict("wrr", Some(500), Promise::linearizable(Store)), "holds");
    assert_eq!(verdict("wrr", Some(1_500), Promise::linearizable(Store)), "inconclusive");
    assert_eq!(verdict("wrwr", Some(2_500), Promise::linearizable(Store)), "inconclusive");
}

#[test]
fn a_history_with_nothing_to_compare_is_inconclusive() {
    let check = |lacking, enough, promise: fn() -> Promise<'static>| {
        let verdicts = [lacking, enough].map(|script| verdict(script, None, promise()));
        assert_eq!(verdicts, ["inconclusive", "holds"], "{}", promise().name());
    };
    check("www", "wwr", || Promise::linearizable(Store));
    check("www", "wwr", || Promise::sequentially_consistent(Store));
    check("rrw", "rwr", || Promise::keeps(Guarantee::ReadYourWrites));
    check("wwr", "wrr", || Promise::keeps(Guarantee::MonotonicReads));
    check("wrrwrr", "wrrr", || Promise::converges(Convergence { within: seconds(2), reads: 0 }));
}

fn subject(name: &str) -> Command {
    let mut test = Command::new(std::env::current_exe().expect("the path of this test"));
    test.args(["--exact", &format!("every_event::{name}"), "--ignored", "--nocapture"]);
    test
}

#[test]
#[ignore = "another test runs it"]
fn subject_that_looks_away() {
    netsplit::check(warmed_up).seeds(0..3).search_states(0).always("p", |_| true).allow_inconclusive().run();
    large().sample_checks(7).always("p", |_| true).run();

    let mut sim = tickers(0, 2);
    sim.schedule_at_event("ticker fires Tick", None, Fault::Pause(NodeId::new(1)));
    sim.schedule_at_event("ticker fires Tock", None, Fault::Crash(NodeId::new(0)));
    sim.edit(Edit::drop("n0>n1#1"));
    sim.schedule_when(None, |_| None);
    sim.run_for(seconds(3));
}

#[test]
fn a_test_says_which_events_were_not_checked_or_never_came() {
    let output = subject("subject_that_looks_away").output().expect("it runs");
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{stderr}");
    assert_eq!(stderr.matches(concat!("warning: ", file!(), ":")).count(), 3, "{stderr}");
    for text in [
        "`p` is inconclusive (the set-up runs the simulation, and no check sees those events",
        "`drop n0>n1#1` has no effect",
        "sampled only 1 of 7 events",
        "\"ticker fires Tock\" has not happened: the event never occurs, only with `Tick`",
        "`schedule_when` has not happened",
    ] {
        assert!(stderr.contains(text), "{text}\n{stderr}");
    }
}

#[test]
#[ignore = "another test runs it"]
fn subject_that_reads_all_nodes() {
    let sweep = large().duration(seconds(1_000_000)).always_of_each("each", |_: &Ticker| true);
    sweep.always("all", |world| world.each::<Ticker>().all(|ticker| ticker.0 < u64::MAX)).run();
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_check_that_slows_a_large_run_gets_a_hint() {
    let mut child =
        subject("subject_that_reads_all_nodes").stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let line = BufReader::new(child.stderr.take().unwrap()).lines().next().unwrap().unwrap();
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(line.starts_with("netsplit: hint: checking `all` on 2100 nodes"), "{line}");
}

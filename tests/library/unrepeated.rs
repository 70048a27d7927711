//! The search strategies keep each violation that they see, and take neither an interruption nor their own limits for one.

use netsplit::check::{Property, Way};
use netsplit::explorer::Verdict;
use netsplit::internal::driver::Driver;
use netsplit::internal::experiment::{End, Experiment};
use netsplit::internal::faults::FaultSchedule;
use netsplit::internal::search::Found;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::service::{Async, Request};
use netsplit::simulation::time::{Duration, Time};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

/// Tells the other node of each tick. Panics at the first if it has a message for that.
#[derive(Clone, Debug, Default, Hash)]
struct Ticker {
    ticks: u64,
    panic: Option<&'static str>,
}

impl Process for Ticker {
    type Message = ();
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), milliseconds(10));
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        if let Some(message) = self.panic {
            panic!("{message}");
        }
        self.ticks += 1;
        ctx.send(NodeId::new(1 - ctx.id().index()), ());
        self.on_start(ctx);
    }
}

fn tickers(seed: u64, panic: Option<&'static str>) -> Simulation<()> {
    let mut sim = Simulation::new(seed);
    sim.add_group("ticker", 2, |_, _| Ticker { ticks: 0, panic });
    sim
}

fn ticks(world: &World) -> u64 {
    world.each::<Ticker>().map(|ticker| ticker.ticks).sum()
}

fn experiment<'a>(length: Duration, holds: impl Fn(&World) -> bool + Send + Sync + 'a) -> Experiment<'a> {
    Experiment {
        scenario: Box::new(|seed| tickers(seed, None).into()),
        faults: FaultSchedule { nemesis: Some(nemesis::slow_links().until(length)), ..Default::default() },
        properties: vec![Property::always("it holds", holds)],
        promises: Vec::new(),
        end: End::At(Time::ZERO + length),
    }
}

fn search(experiment: &Experiment<'_>, goes_on: &(dyn Fn() -> bool + Sync)) -> (Option<Found>, Vec<String>) {
    let is_cancelled = || !goes_on();
    let driver = Driver { turns: Driver::NO_TURNS, search_states: 100, ..Driver::new(1, &is_cancelled) };
    let outcome = driver.find_in(experiment, 0..3);
    (outcome.found, outcome.remarks.iter().map(ToString::to_string).collect())
}

#[test]
fn a_violation_that_happens_once_is_found_wherever_it_happens() {
    let mut ways = Vec::new();
    for bad in (0..).step_by(3) {
        let calls = AtomicU64::new(0);
        let holds = |world: &World| ticks(world) == 0 || calls.fetch_add(1, Relaxed) != bad;
        let (found, remarks) = search(&experiment(milliseconds(100), holds), &|| true);

        assert_eq!(found.is_some(), calls.load(Relaxed) > bad, "call {bad}: {remarks:?}");
        let Some(found) = found else { break };
        assert_eq!(found.violated.name, "it holds");
        ways.push(found.way);
    }

    ways.dedup();
    assert_eq!(ways, [Way::Walk, Way::Seed, Way::Search, Way::Walk, Way::Spread]);
}

#[test]
fn a_sweep_fails_if_a_static_counter_has_violated_its_property() {
    static NEXT: AtomicU64 = AtomicU64::new(0);

    #[derive(Clone, Debug, Hash)]
    struct Ask;
    impl Request for Ask {
        type Response = ();
    }

    let pair = |seed| {
        let mut sim: Simulation = Simulation::new(seed);
        let server = Async::with_state(0, |node| {
            node.server(async move |Ask| node.state(|id| *id = NEXT.fetch_add(1, Relaxed)))
        });
        let server = sim.add("server", server).id();
        let client = Async::new(async move |node| {
            for _ in 0..40 {
                node.sleep(milliseconds(200)).await;
                _ = node.call(server, Ask).await;
            }
        });
        sim.add_client_running("client", client);
        sim
    };
    for bad in (1..=15).map(|step| step * 100) {
        NEXT.store(0, Relaxed);
        let is_seen = AtomicBool::new(false);
        let holds = |id: &Async<u64>| {
            is_seen.fetch_or(**id == bad, Relaxed);
            **id != bad
        };
        let sweep = netsplit::check(pair)
            .seeds(0..10)
            .threads(1)
            .search_states(100)
            .faults(nemesis::all())
            .always_of_each("the id is good", holds);

        let report = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| sweep.report()));
        assert_ne!(report.is_ok_and(|report| report.violation.is_none()), is_seen.load(Relaxed), "{bad}");
    }
}

#[test]
fn an_interruption_ends_a_run_and_is_no_violation() {
    for last in (0..30_000).step_by(1_700) {
        let calls = AtomicU64::new(0);
        let experiment = experiment(seconds(10), |_| calls.fetch_add(1, Relaxed) < u64::MAX);
        let (found, remarks) = search(&experiment, &|| calls.load(Relaxed) < last);

        assert!(found.is_none() && remarks.is_empty(), "{remarks:?}");
        assert!((last..last + 300).contains(&calls.load(Relaxed)), "{calls:?} calls for {last}");
    }
}

#[test]
fn a_violation_that_is_due_to_the_cut_of_a_walk_is_a_remark() {
    // The end of a phase asks once more about the same state.
    let is_new = |last: &mut (Time, u32), world: &World| {
        *last = (world.now(), if last.0 == world.now() { last.1 + 1 } else { 0 });
        last.1 < 2 || !(4..100).contains(&ticks(world))
    };
    let mut experiment = experiment(seconds(1), |_| true);
    experiment.faults.nemesis = Some(nemesis::crashes().among("none", &[], &[]).until(seconds(1)));
    experiment.end = End::Settled { heal: Time::ZERO + seconds(1), within: seconds(1) };
    experiment.properties = vec![Property::always_remembering("it is new", (Time::ZERO, 0), is_new)];

    let (found, remarks) = search(&experiment, &|| true);
    assert!(found.is_none());
    assert!(remarks.iter().any(|it| it.contains("cut short violates `it is new`")), "{remarks:?}");
}

#[test]
fn a_scenario_that_cannot_be_searched_gets_a_remark() {
    let mut experiment = experiment(seconds(1), |_| true);
    experiment.scenario = Box::new(|seed| {
        let mut sim = tickers(seed, None);
        sim.pause(NodeId::new(0));
        sim.into()
    });

    let (_, remarks) = search(&experiment, &|| true);
    assert!(matches!(&remarks[..], [why] if why.contains("paused")), "{remarks:?}");
}

#[test]
fn a_panic_in_the_words_of_netsplit_is_a_violation() {
    for message in [
        "world.now() under exhaustive search, which has no time",
        "random outcomes under exhaustive search, which tries all of them",
        "the simulator failed: or so it seems",
    ] {
        let verdict = netsplit::explore(|_| tickers(0, Some(message))).timers(1).run().verdict;
        assert!(matches!(verdict, Verdict::Violated(path) if !path.needs_time()), "{message}");

        let found = experiment(seconds(1), |_| panic!("{message}")).opening(100, 1);
        assert_eq!(found.expect(message).1.name, "it holds (which panics)");
    }
}

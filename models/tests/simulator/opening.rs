//! The search strategies beside the seeds.

use netsplit::check::{Property, Sweep};
use netsplit::distribution::{exponential, uniform};
use netsplit::internal::driver::Driver;
use netsplit::internal::experiment::{End, Experiment};
use netsplit::internal::faults::FaultSchedule;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::simulation::time::{Duration, Time};
use netsplit_models::paxos::{Mistake, Parameters, Paxos};
use netsplit_scenario::internal::models::{BugScenario, Registry};
use netsplit_scenario::internal::runner::Runner;
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sized;

/// Two proposers and a single acceptor, so that few states are enough.
fn paxos(mistake: Mistake) -> impl Fn(u64) -> Simulation<netsplit_models::paxos::Message> + Sync {
    let parameters = Parameters { acceptors: 1, mistake, ..Parameters::default() };
    move |seed| {
        let mut sim =
            Paxos.simulation(&parameters, &Setup::default(), seed).expect("parameters that are valid");
        sim.set_delay(exponential(milliseconds(50)));
        sim
    }
}

/// Returns the report of a failing check, or `None` if it passes.
fn report(check: Sweep<'_>) -> Option<String> {
    let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| check.run())).err()?;
    Some(panic.downcast_ref::<String>().expect("a message").clone())
}

#[test]
fn a_lost_promise_is_found_before_the_first_seed() {
    let check = |mistake| {
        let check = netsplit::check(paxos(mistake)).seeds(0..3).faults(nemesis::crashes().until(seconds(1)));
        check.allow_inert_faults().properties(Paxos.properties().into_iter().take(1))
    };
    let found = report(check(Mistake::ForgetsPromise)).expect("a violation");
    assert!(found.contains("`at most one value is chosen` is violated"), "{found}");
    assert!(found.contains("found   by exhaustive search"), "{found}");
    assert!(found.contains("crash n"), "{found}");
    assert_eq!(report(check(Mistake::ForgetsPromise).search_states(0)), None, "three seeds do not find it");
    assert_eq!(report(check(Mistake::None)), None);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn late_messages_find_what_seeds_miss() {
    let check = |mistake| {
        let parameters = Parameters { proposers: 3, mistake, ..Parameters::default() };
        let cluster = move |seed| {
            let mut sim = Paxos.simulation(&parameters, &Setup::default(), seed).expect("valid parameters");
            sim.set_delay(uniform(milliseconds(1)..=milliseconds(10)));
            sim
        };
        let check = netsplit::check(cluster).seeds(0..2_000).faults(nemesis::slow_links().until(seconds(2)));
        check.search_states(1).properties(Paxos.properties().into_iter().take(1))
    };
    let found = report(check(Mistake::KeepsOneBallot)).expect("a violation");
    assert!(found.contains("found   by a random walk") && found.contains("delay n"), "{found}");
    assert_eq!(report(check(Mistake::KeepsOneBallot).search_states(0)), None, "the seeds do not find it");
    assert_eq!(report(check(Mistake::None).seeds(0..sized(200, 2_000))), None);
}

#[test]
fn delay_perturbation_alone_finds_a_bug_and_not_its_absence() {
    let models = netsplit_models::all();
    let bug = models.zoo().iter().find(|bug| bug.name == "hotstuff_commits_across_views").expect("a bug");
    let finds = |settings: &[String]| {
        let runner = Runner::new(&models, bug.parse(settings).expect("a scenario")).expect("a runner");
        runner.experiment.spread(0).expect("slow links").search(0..300, 1, &|| true).is_some()
    };
    assert!(finds(&[]) && !finds(&[bug.correct.to_string()]));
}

/// Expects its messages in the order in which they were sent.
#[derive(Clone, Debug, Default, Hash)]
struct Ordered {
    last: u32,
    is_confused: bool,
}

impl Process for Ordered {
    type Message = u32;
    type Timer = ();
    fn on_message(&mut self, _: NodeId, number: u32, _: &mut Context<Self>) {
        self.is_confused |= number < self.last;
        self.last = number;
    }
}

/// Sends 1, and 2 after ten milliseconds.
#[derive(Clone, Debug, Hash)]
struct Counting {
    to: NodeId,
}

impl Process for Counting {
    type Message = u32;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.send(self.to, 1);
        ctx.set_timer((), milliseconds(10));
    }
    fn on_message(&mut self, _: NodeId, _: u32, _: &mut Context<Self>) {}
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        ctx.send(self.to, 2);
    }
}

#[test]
fn an_order_that_the_delays_rule_out_is_not_reported() {
    let check = |longest| {
        netsplit::check(move |seed| {
            let mut sim = Simulation::new(seed);
            sim.set_delay(uniform(milliseconds(1)..=longest));
            let to = sim.add("ordered", Ordered::default()).id();
            sim.add("counting", Counting { to });
            sim
        })
        .seeds(0..1)
        .always("the order is kept", |world| world.each::<Ordered>().all(|node| !node.is_confused))
    };
    assert_eq!(report(check(milliseconds(9))), None);
    let found = report(check(milliseconds(50))).expect("2 can overtake 1");
    assert!(found.contains("by exhaustive search"), "{found}");
}

#[test]
fn an_order_that_the_delays_rule_out_is_described() {
    let experiment = Experiment {
        scenario: Box::new(|seed| {
            let mut sim = Simulation::new(seed);
            sim.set_delay(milliseconds(5));
            let to = sim.add("ordered", Ordered::default()).id();
            sim.add("counting", Counting { to });
            sim.into()
        }),
        faults: Default::default(),
        properties: vec![Property::always_of_each("the order is kept", |node: &Ordered| !node.is_confused)],
        promises: Vec::new(),
        end: End::At(Time::ZERO + seconds(1)),
    };
    let driver = Driver { turns: Driver::NO_TURNS, search_states: 100, ..Driver::new(1, &|| false) };
    let outcome = driver.find_in(&experiment, 0..1);
    assert!(outcome.found.is_none());
    let said = String::from_iter(outcome.remarks.iter().map(ToString::to_string));
    assert!(said.starts_with("these steps would break `the order is kept`"), "{said}");
    assert!(said.contains("they need other delays") && said.contains("\n    2  "), "{said}");
}

/// Tells the other node the time every two seconds, and notes the age of what it is told.
#[derive(Clone, Debug, Default, Hash)]
struct Timekeeper {
    oldest: Duration,
    /// The same without the first message.
    oldest_later: Duration,
}

impl Process for Timekeeper {
    type Message = Time;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.send(NodeId::new(1 - ctx.id().index()), ctx.now());
        ctx.set_timer((), seconds(2));
    }
    fn on_message(&mut self, _: NodeId, sent: Time, ctx: &mut Context<Self>) {
        self.oldest = self.oldest.max(ctx.now().since(sent));
        if sent > Time::ZERO {
            self.oldest_later = self.oldest_later.max(ctx.now().since(sent));
        }
    }
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.on_start(ctx);
    }
}

fn timekeepers(seed: u64) -> Simulation<Time> {
    let mut sim = Simulation::new(seed);
    sim.add("first", Timekeeper::default());
    sim.add("second", Timekeeper::default());
    sim
}

/// Returns the first run with perturbed delays that violates `holds`, with slow links until `until`.
fn perturbed(until: Duration, holds: impl Fn(&Timekeeper) -> bool + Send + Sync) -> Option<String> {
    let experiment = Experiment {
        scenario: Box::new(|seed| timekeepers(seed).into()),
        faults: FaultSchedule { nemesis: Some(nemesis::slow_links().until(until)), ..Default::default() },
        properties: vec![Property::always_of_each("news is fresh", holds)],
        promises: Vec::new(),
        end: End::At(Time::ZERO + seconds(10)),
    };
    let found = experiment.spread(0).expect("links are slow").search(0..200, 1, &|| true);
    found.map(|(case, _)| case.to_string())
}

#[test]
fn delays_are_spread_for_processes_that_read_their_clock_but_only_as_far_as_the_nemesis_goes() {
    assert!(perturbed(seconds(10), |node| node.oldest < milliseconds(200)).is_some());
    // A link can have a spread delay and one of the nemesis at once.
    assert_eq!(perturbed(seconds(10), |node| node.oldest < milliseconds(1_100)), None);
}

#[test]
fn a_message_may_be_late_but_not_after_the_nemesis_has_ended() {
    // Only the first messages are sent before two seconds.
    let is_fresh = |node: &Timekeeper| node.oldest_later < milliseconds(20);
    let found = perturbed(seconds(10), is_fresh).expect("a violation");
    assert!(found.contains("delay n"), "{found}");
    assert_eq!(perturbed(seconds(1), is_fresh), None);
}

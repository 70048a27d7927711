//! Tests of explanations on systems whose one weakness is known.

use netsplit::check::Sweep;
use netsplit::check::explain::{Explained, Explanation, SingleFault, Suspect};
use netsplit::check::shrink::{Case, Failure};
use netsplit::internal::experiment::{End, Experiment};
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::simulation::time::Time;

/// Draws a number from ten at one second. If it is 3, it breaks a second later.
#[derive(Clone, Debug, Default, Hash)]
struct Roulette {
    drawn: Option<u32>,
    is_broken: bool,
}

impl Process for Roulette {
    type Message = u32;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), seconds(1));
    }

    fn on_message(&mut self, _: NodeId, _: u32, _: &mut Context<Self>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        match self.drawn {
            None => {
                self.drawn = Some(ctx.choose(10));
                ctx.set_timer((), seconds(1));
            }
            Some(drawn) => self.is_broken = drawn == 3,
        }
    }
}

/// Sends a random number to itself again and again, which concerns nobody.
#[derive(Clone, Debug, Hash)]
struct Noise;

impl Process for Noise {
    type Message = u32;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.on_message(ctx.id(), 0, ctx);
    }

    fn on_message(&mut self, _: NodeId, _: u32, ctx: &mut Context<Self>) {
        let number = ctx.choose(1_000);
        ctx.send(ctx.id(), number);
    }
}

fn roulette(seed: u64) -> Simulation<u32> {
    let mut sim = Simulation::new(seed);
    sim.set_delay(netsplit::distribution::uniform(milliseconds(50)..=milliseconds(150)));
    sim.add("roulette", Roulette::default());
    sim.add("noise", Noise);
    sim
}

fn is_whole(world: &World) -> bool {
    world.each::<Roulette>().all(|roulette| !roulette.is_broken)
}

fn explained(check: &Sweep<'_>) -> Explained {
    let seed = check.report().violation.expect("some seed draws a 3").seed;
    match check.explain(seed) {
        Explanation::Fails(explained) => *explained,
        Explanation::Passes(faults) => panic!("the seed has just failed: {faults}"),
    }
}

#[test]
fn the_one_choice_that_matters_is_the_only_cause_and_says_when_the_failure_was_decided() {
    // Not shrunk, so that the noise is still there.
    let check = netsplit::check(roulette).shrink_runs(0).always("it is whole", is_whole);
    let Explained { causes, difference, decided, .. } = explained(&check);
    let [cause] = &causes.causes[..] else { panic!("one cause: {causes}") };
    assert_eq!(cause.what, Suspect::Number(NodeId::new(0), 1, Time::ZERO + seconds(1)));
    assert!(
        cause.runs == 20 && (14..=20).contains(&cause.passed),
        "nine of ten numbers are harmless: {causes}"
    );
    assert!(causes.suspects > 20, "messages and choices of the noise are suspects, too: {causes}");

    let difference = difference.expect("there is a run without the cause");
    let changed: Vec<&str> =
        difference.rows.iter().filter_map(|row| Some(row.one.as_ref()?.changed.as_str())).collect();
    assert_eq!(changed, ["drawn: Some(3)", "is_broken: true"], "the noise is the same: {difference}");

    let [before, after] = decided.between().expect("moments");
    assert!(before.at <= Time::ZERO + seconds(1) && after.at > Time::ZERO + seconds(1), "{decided}");
    assert!(before.failed <= 12 && after.failed == after.runs, "{decided}");
    assert!((after.at - before.at) < milliseconds(10), "the moment is narrowed down: {decided}");
}

/// Keeps a number in memory only.
#[derive(Clone, Debug, Default, Hash)]
struct Forgetful {
    number: u32,
}

impl Process for Forgetful {
    type Message = u32;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, number: u32, ctx: &mut Context<Self>) {
        self.number += number;
        ctx.send(from, 0);
    }
}

/// Tells its number once, and does not care for the answer.
#[derive(Clone, Debug, Hash)]
struct Teller {
    to: NodeId,
}

impl Process for Teller {
    type Message = u32;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.send(self.to, 5);
    }

    fn on_message(&mut self, _: NodeId, _: u32, _: &mut Context<Self>) {}
}

fn telling(seed: u64) -> Simulation<u32> {
    let mut sim = Simulation::new(seed);
    let to = sim.add("forgetful", Forgetful::default()).id();
    sim.add_clients("teller", 1, |_, _| Teller { to });
    sim
}

fn knows_five(world: &World) -> bool {
    world.each::<Forgetful>().all(|node| node.number == 5)
}

#[test]
fn every_single_fault_of_a_message_is_tried() {
    let check = netsplit::check(telling).duration(seconds(1)).eventually_after_heal("it knows 5", knows_five);
    let faults = check.single_faults(1, &SingleFault::ALL).expect("the run passes");
    let fatal: Vec<(SingleFault, String)> =
        faults.weaknesses.iter().map(|weak| (weak.fault, weak.message.address.to_string())).collect();
    let tell = || "n1>n0#1".to_string();
    assert_eq!(
        fatal,
        [(SingleFault::Lost, tell()), (SingleFault::Doubled, tell()), (SingleFault::Crash, tell())],
        "{faults}"
    );
    // Losing the answer, or getting it twice, does no harm; and no client crashes.
    assert_eq!(faults.tried.values().sum::<usize>(), 5, "{faults}");
}

#[test]
fn a_run_that_fails_has_no_single_faults() {
    let check = netsplit::check(telling).duration(seconds(1)).always("it knows 5", knows_five);
    let failure = check.single_faults(1, &SingleFault::ALL).expect_err("it knows nothing at first");
    assert!(matches!(failure, Failure { property, .. } if property == "it knows 5"));
}

#[test]
fn of_many_faults_the_one_that_matters_is_the_cause_and_the_difference_begins_with_it() {
    let check = || {
        netsplit::check(telling)
            .faults(nemesis::crashes().and(nemesis::clock_jumps()).until(seconds(1)))
            .eventually_after_heal("it knows 5", knows_five)
    };
    // Each of several crashes would be enough, so that none of them alone makes a difference.
    let Explained { causes, .. } = explained(&check().shrink_runs(0));
    assert!(causes.causes.is_empty(), "{causes}");
    let Explained { causes, difference, .. } = explained(&check());
    let first = &causes.causes[0];
    assert!(
        matches!(&first.what, Suspect::Fault(interval) if interval.fault.to_string() == "crash n0"),
        "{causes}"
    );
    let difference = difference.expect("there is a run without the crash");
    let row = &difference.rows[0];
    assert!(
        row.one.as_ref().is_some_and(|event| event.text == "forgetful is down from the start"),
        "{difference}"
    );
}

#[test]
fn two_versions_are_compared_under_the_same_delays() {
    /// Adds what it hears to its number, or counts how often it hears something.
    #[derive(Clone, Debug, Default, Hash)]
    struct Counter {
        counts: bool,
        number: u32,
    }
    impl Process for Counter {
        type Message = u32;
        type Timer = ();
        fn on_message(&mut self, from: NodeId, number: u32, ctx: &mut Context<Self>) {
            self.number += if self.counts { 1 } else { number };
            if self.number < 10 {
                ctx.send(from, number);
            }
        }
    }
    let version = |counts: bool| Experiment {
        scenario: Box::new(move |seed| {
            let mut sim = Simulation::new(seed);
            let to = sim.add("counter", Counter { counts, number: 0 }).id();
            sim.add("teller", Teller { to });
            sim.add("noise", Noise);
            sim.into()
        }),
        faults: Default::default(),
        properties: Vec::new(),
        promises: Vec::new(),
        end: End::At(Time::ZERO + seconds(1)),
    };
    let case = Case { seed: 1, ..Case::default() };
    let same = version(true).compare(&case, (&version(true), &case)).expect("both can be set up");
    assert!(same.rows.is_empty() && same.same_before > 100, "{same}");
    let compared = version(true).compare(&case, (&version(false), &case)).expect("both can be set up");
    let events: Vec<_> = compared.rows[0].one.iter().chain(&compared.rows[0].other).collect();
    let changed: Vec<&str> = events.iter().map(|event| &*event.changed).collect();
    assert_eq!(changed, ["number: 1", "number: 5"], "{compared}");
    assert!(compared.rows.len() == 1 && compared.same_after > 100, "the noise is the same: {compared}");
}

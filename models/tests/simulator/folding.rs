//! A run that is folded as its operations end has the same sums as its whole list.

use netsplit::client::RequestId;
use netsplit::internal::experiment::Trial;
use netsplit::internal::figures::{Examples, Folded, Folding, Wanted};
use netsplit::observe::metrics::Metrics;
use netsplit::plot::Runs;
use netsplit::prelude::*;
use netsplit::process::{Mark, Outcome};
use netsplit::simulation::Engine;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::runner::{Observe, Runner};
use std::time::Duration;

fn wanted(duration: Duration) -> Wanted {
    Wanted::by(&Runs::new(&[], duration, Some(seconds(5))))
        .with_examples(&Examples::new(duration, seconds(5)), 0)
}

/// Returns the result of a run, and the number of operations that it has kept.
fn fold(sim: &mut Engine, duration: Duration, is_early: bool) -> (Option<Folded>, usize) {
    let metrics =
        Metrics::default().with_warm_up(seconds(1)).with_anomaly_gauges(vec!["queue length", "line"]);
    sim.detach_all();
    let observed = Folding::attach(sim, metrics, is_early.then(|| wanted(duration)), Default::default());
    sim.run_for(duration);
    let mut folding = Folding::drain(sim, observed, &|| false);
    (folding.finish(wanted(duration), Duration::ZERO, &[]), folding.metrics.operations().len())
}

fn runner(model: &str, settings: &str) -> Runner {
    let text = format!("model = '{model}'\n{}", settings.replace(' ', "\n"));
    let text = Scenario::text_with(model, text, &[]).unwrap();
    let scenario = Scenario::of_text(model.as_ref(), model.to_string(), text).unwrap();
    Runner::new(&netsplit_models::all(), scenario).unwrap().without_checks()
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn models_forget_operations_and_lose_nothing() {
    for (model, settings) in [
        (
            "mm1",
            "duration='200s' [parameters] utilization=0.9 order='priority' patience.exponential='1s' clients=2",
        ),
        ("queue", "duration='75s' [parameters] arrivals.exponential='5ms' service='1ms' consumers=20"),
        (
            "dynamo",
            "duration='80s' parameters.client.arrivals.open='15ms' failures=[{crash='replica',mttf='9s',mttr='1s'}]",
        ),
    ] {
        let runner = runner(model, settings);
        let duration = runner.scenario.content.duration;
        let [(early, kept), (late, all)] =
            [true, false].map(|is_early| fold(&mut (runner.experiment.scenario)(0), duration, is_early));
        assert!(early == late, "{model}");
        assert!(2 * kept < all, "{model}: {kept} of {all}");
    }
}

#[test]
fn a_run_is_repeated_if_it_turns_out_to_have_sides() {
    let runner = runner(
        "mm1",
        "duration='120s' parameters.clients=2 failures=[{links=['client-0','client-1'],mttf='20s',mttr='5s'}]",
    );
    let wanted = wanted(runner.scenario.content.duration);
    assert_eq!(runner.progress(), None);
    let run = runner.run(&Trial::of(0), &Observe { fold: Some(wanted), ..Observe::MEASURES }).unwrap();
    let whole = runner.run(&Trial::of(0), &Observe::MEASURES).unwrap().metrics;
    assert!(runner.progress().is_some_and(|reached| reached.starts_with("at 9")));
    assert!(!whole.sides().is_empty() && whole.operations().len() > 5_000);
    assert!(run.folded.runs == wanted.fold(&whole, Duration::ZERO));
}

/// Has an operation in each millisecond, and marks the one that is `age` operations old.
#[derive(Clone, Debug, Hash)]
struct Marker {
    age: u64,
}

impl Process for Marker {
    type Message = ();
    type Timer = u64;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(0, milliseconds(1));
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}

    fn on_timer(&mut self, number: u64, ctx: &mut Context<Self>) {
        ctx.invoke(number, ());
        ctx.respond(number, Outcome::Ok, ());
        if let Some(operation) = number.checked_sub(self.age) {
            ctx.mark(RequestId { client: ctx.id(), operation }, Mark::Conflicting);
        }
        ctx.set_timer(number + 1, milliseconds(1));
    }
}

#[test]
fn a_late_mark_counts_or_spoils_the_fold() {
    let run = |age, is_early| {
        let mut sim = Simulation::<()>::new(0);
        sim.add("marker", Marker { age });
        fold(&mut sim, seconds(10), is_early).0
    };
    assert!(run(500, true) == run(500, false));
    assert!(run(5_000, true).is_none());
}

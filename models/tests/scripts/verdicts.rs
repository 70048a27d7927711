//! The evidence that `check` and `scenario` ask of the same system. Each verdict is that of commit a8c4ee81.

use crate::fails;
use netsplit::check::Sweep;
use netsplit::client::{Client, ClientOptions};
use netsplit::fault::FaultPlan;
use netsplit::nemesis;
use netsplit::service::{Async, Request, Rpc};
use netsplit::simulation::time::Time;
use netsplit_models::prelude::*;

#[derive(Clone, Debug, Default, Hash)]
struct Job;
impl Request for Job {
    type Response = ();
}

/// No node runs it.
#[derive(Clone, Debug, Hash)]
struct Absent;
impl Process for Absent {
    type Message = ();
    type Timer = ();

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}
}

fn add_service(sim: &mut Simulation) {
    let server = sim.add("server", Async::new(async |node| node.server(async |Job| ()).await));
    sim.add_client_running("client", Client::new(Rpc::<Job>::default(), server, ClientOptions::default()));
}

fn of_code(seeds: u64, property: fn() -> Property<'static>) -> Sweep<'static> {
    let service = |seed| {
        let mut sim = Simulation::new(seed);
        add_service(&mut sim);
        sim
    };
    netsplit::check(service).seeds(0..seeds).duration(seconds(1)).properties([property()])
}

fn of_scenario(seeds: u64, property: fn() -> Property<'static>) -> Scenario {
    let service = protocol("service", move |sim, definition| {
        add_service(sim);
        definition.check(property());
    });
    scenario(service).seeds(0..seeds).set("duration", seconds(1))
}

fn holds() -> Property<'static> {
    Property::always("holds", |_| true)
}

#[test]
fn only_check_excuses_a_nemesis_without_effect_in_two_seeds() {
    let jumps = || nemesis::clock_jumps().until(seconds(1));
    of_code(2, holds).faults(jumps()).run();
    fails(&["clock_jumps"], || of_scenario(2, holds).nemesis("clock_jumps").run());

    fails(&["allow_inert_faults()"], || of_code(4, holds).faults(jumps()).run());
    fails(&["set(\"allow\", [\"inert_faults\"])"], || of_scenario(4, holds).nemesis("clock_jumps").run());

    of_code(4, holds).faults(jumps()).allow_inert_faults().run();
    of_scenario(4, holds).nemesis("clock_jumps").set("allow", ["inert_faults"]).run();
}

#[test]
fn only_check_excuses_a_single_run_whose_fault_costs_all_answers() {
    let mut plan = FaultPlan::default();
    plan.add(Time::ZERO, Fault::Pause(NodeId::new(0)));
    let paused = |seeds| of_scenario(seeds, holds).fault("pause server at 0s");

    of_code(1, holds).plan(&plan).run();
    fails(&["set(\"allow\", [\"unanswered\"])"], || paused(1).run());

    fails(&["allow_unanswered()"], || of_code(4, holds).plan(&plan).run());
    fails(&["set(\"allow\", [\"unanswered\"])"], || paused(4).run());

    of_code(4, holds).plan(&plan).allow_unanswered().run();
    paused(4).set("allow", ["unanswered"]).run();
}

#[test]
fn a_script_may_leave_requests_unanswered() {
    let story = |run: &mut Script| {
        run.apply(Fault::Pause(run.node("server")));
        let job = run.request("client", "send a request");
        assert_eq!(run.outcome(job), Outcome::Unknown);
    };
    of_code(4, holds).script(story);
    of_scenario(4, holds).script(story);
}

#[test]
fn a_check_must_be_exercised_unless_it_is_optional() {
    let vacuous = || Property::always_of_each("vacuous", |_: &Absent| true);
    fails(&["checks `vacuous`"], || of_code(1, vacuous).run());
    fails(&["checks `vacuous`"], || of_scenario(1, vacuous).run());

    of_code(1, vacuous).allow_inconclusive().run();
    of_scenario(1, vacuous).set("allow", ["inconclusive"]).run();

    let optional = || Property::always_of_each("vacuous", |_: &Absent| true).allow_absent_types();
    of_code(1, optional).run();
    of_scenario(1, optional).run();
}

#[test]
fn a_reachable_property_must_be_reached() {
    let unreached = || Property::reachable("never", |_| false);
    fails(&["`never`"], || of_code(4, unreached).allow_inconclusive().run());
    fails(&["`never`"], || of_scenario(4, unreached).set("allow", ["inconclusive"]).run());
}

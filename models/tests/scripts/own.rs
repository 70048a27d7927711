//! Scripts and scenarios of the user's own nodes.

use crate::fails;
use netsplit::client::{Client, ClientOptions};
use netsplit::nemesis;
use netsplit::service::{Async, Request, Rpc};
use netsplit_models::prelude::*;
use std::time::Duration;

#[derive(Clone, Debug, Hash)]
struct Add(u64);

#[derive(Clone, Debug, Default, Hash)]
struct Counter(u64);

impl Process for Counter {
    type Message = Add;
    type Timer = ();

    fn on_message(&mut self, _: NodeId, Add(amount): Add, _: &mut Context<Self>) {
        assert!(amount > 0, "nothing to add");
        self.0 += amount;
    }
}

fn counter(seed: u64) -> Simulation<Add> {
    let mut sim = Simulation::new(seed);
    sim.add("counter", Counter::default());
    sim.add_mailbox("user");
    sim
}

fn add_twice(run: &mut Script) {
    run.hold("user sends");
    run.send("user", "counter", Add(1));
    run.duplicate("user sends Add");
    run.wait(minutes(1));
    assert_eq!(run.get::<Counter>("counter").0, 1);
    run.deliver("user sends Add");
    assert_eq!(run.get::<Counter>("counter").0, 2);
}

#[test]
fn checks_see_the_script_and_what_follows() {
    let check = || netsplit::check(counter);
    let is_two = |world: &World| world.each::<Counter>().all(|it| it.0 == 2);
    check().converges_to("two", is_two).script(add_twice);
    fails(&["`once` is violated"], || {
        check().always_of_each("once", |it: &Counter| it.0 < 2).script(add_twice)
    });
    fails(&["`two` is violated", "  shrunk to 1 fault"], || {
        check().faults(nemesis::crashes()).converges_to("two", is_two).script(add_twice)
    });
}

#[test]
fn the_panic_of_a_handler_is_not_that_of_the_script() {
    fails(&["`nothing panics` is violated"], || {
        netsplit::check(counter).script(|run| {
            run.send("user", "counter", Add(0));
        })
    });
}

#[test]
fn a_script_that_never_begins_fails() {
    let never_ready = |seed| {
        let mut sim = counter(seed);
        sim.schedule(seconds(1), Fault::Crash(NodeId::new(0)));
        sim.set_ready_when(|_| false);
        sim
    };
    fails(&["not ready"], || netsplit::check(never_ready).script(add_twice));
}

#[derive(Clone, Debug, Default, Hash)]
struct Job;
impl Request for Job {
    type Response = u32;
}

fn add_service(sim: &mut Simulation, work: Duration) {
    let server =
        sim.add("server", Async::new(async move |node| node.server(async |Job| 7).service_time(work).await));
    sim.add_client_running("client", Client::new(Rpc::<Job>::default(), server, ClientOptions::default()));
}

fn service() -> Protocol {
    protocol("service", |sim, definition| {
        add_service(sim, definition.parameter("work", milliseconds(10)));
        if definition.parameter("is_vacuous", false) {
            definition.check(Property::always_of_each("small", |it: &Counter| it.0 < 2));
        }
    })
}

#[test]
fn a_function_has_parameters_checks_and_requests() {
    fails(&["\"work\""], || scenario(service()).set("wrok", 1).run());
    fails(&["checks `small`"], || scenario(service()).set("is_vacuous", true).seeds(0..2).run());
    scenario(service()).script(|run| {
        let job = run.request("client", "send a request");
        assert_eq!(run.answer::<u32>(job), Some(7));
    });
    scenario(service()).script(|run| {
        run.crash("server");
        let job = run.request("client", "send a request");
        assert_eq!(run.outcome(job), Outcome::Unknown);
    });
}

#[test]
fn a_scenario_and_a_figure_of_the_library_have_the_same_measures() {
    let measured = scenario(service()).set("work", milliseconds(30)).seeds(0..3).measure();
    let sweep =
        netsplit::plot::Sweep::over("work", [milliseconds(30)])
            .run(0..3, seconds(10), |work, sim| add_service(sim, work));
    for measure in [Measure::Mean, Measure::P99, Measure::Throughput, Measure::Availability] {
        assert_eq!(sweep.settings[0].value(&measure).unwrap().value(), measured.value(measure));
    }
}

#[test]
fn the_set_up_of_a_figure_may_replace_its_simulation() {
    let mean = |replaces: bool, wait| {
        let sweep =
            netsplit::plot::Sweep::over("work", [milliseconds(30)]).run(0..1, seconds(2), |work, sim| {
                if replaces {
                    *sim = Simulation::new(sim.seed());
                }
                add_service(sim, work);
                if let Some(wait) = wait {
                    sim.run_for(wait);
                }
            });
        sweep.settings[0].value(&Measure::Mean).unwrap().value()
    };
    assert_eq!(mean(true, None), mean(false, None));
    fails(&["replaces its simulation"], || mean(true, Some(seconds(1))));
}

/// Has two counters, of which the seed makes one the primary. Only that one has a count.
fn replicated() -> Protocol {
    protocol("replicated", |sim: &mut Simulation<Add>, definition| {
        let primary = sim.seed() as usize % 2;
        sim.add_group("counter", 2, |id, _| Counter(u64::from(id.index() == primary)));
        definition.target("primary", |world| {
            world.ids().find(|id| world.get::<Counter>(*id).is_some_and(|it| it.0 > 0))
        });
    })
}

#[test]
fn a_protocol_declares_a_target_for_faults_and_scripts() {
    let spares_backup = |world: &World| world.each::<Counter>().any(|it| it.0 == 0);
    let test = || {
        scenario(replicated())
            .set("allow", ["inert_faults"])
            .seeds(0..4)
            .always("the backup is up", spares_backup)
    };
    test().fault("crash @primary at 1s for 1s").run();
    test().nemesis("crashes@primary").run();
    test().script(|run| {
        let primary = run.find("@primary");
        run.crash("@primary");
        assert!(!run.world().is_up(run.node(&primary)));
    });

    fails(&["`the backup is up` is violated"], || test().fault("crash counter-0 at 1s for 1s").run());
    fails(&["did you mean \"@primary\""], || test().fault("crash @primry at 1s").run());
}

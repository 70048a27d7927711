//! The saga: what happens to money while a bank is down, refuses it, or hears of it twice.

use netsplit::fault::Edit;
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit_models_commit::saga::{Bank, Message, Mistake, Parameters, Saga};
use netsplit_scenario::model::{Model, Setup};

/// Each client makes a few payments, one after the other, and asks until it has an answer.
fn payments(operations: u64) -> Parameters {
    let mut parameters = Parameters { refusal_percent: 0, ..Parameters::default() };
    (parameters.client.timeout, parameters.client.attempts) = (seconds(1), 1000);
    parameters.client.operations = operations;
    parameters
}

fn simulation(parameters: &Parameters) -> Simulation<Message> {
    Saga.simulation(parameters, &Setup::default(), 7).expect("valid parameters")
}

fn balances(sim: &Simulation<Message>) -> Vec<i64> {
    sim.world().each::<Bank>().map(Bank::balance).collect()
}

fn is_conserved(sim: &Simulation<Message>) -> bool {
    Saga.properties()[0].holds(sim.world())
}

#[test]
fn refused_money_comes_back() {
    let mut sim = simulation(&Parameters { refusal_percent: 100, ..payments(5) });
    let metrics = sim.observe(Metrics::default());
    sim.run_for(seconds(10));
    assert_eq!(sim.observer(metrics).count(Outcome::Failed), 15);
    assert_eq!(balances(&sim), [1000; 3]);
}

#[test]
fn while_a_bank_is_down_the_money_for_it_is_under_way_and_the_others_go_on() {
    let mut sim = simulation(&payments(20));
    let metrics = sim.observe(Metrics::default());
    let banks: Vec<_> = sim.world().nodes_of::<Bank>().collect();
    sim.run_for(milliseconds(200));
    sim.crash(banks[2]);
    sim.run_for(seconds(10));
    // A client waits as soon as it pays someone at the bank that is down.
    assert!(balances(&sim).iter().sum::<i64>() < 2000 && sim[banks[0]].under_way().count() > 0);

    sim.restart(banks[2]);
    sim.run_for(seconds(40));
    assert_eq!(sim.observer(metrics).count(Outcome::Ok), 60);
    assert_eq!(balances(&sim).iter().sum::<i64>(), 3000);
    assert!(Saga.properties().iter().all(|property| property.holds(sim.world())));
}

/// The payee's bank is n1. It publishes its step, and then acknowledges the event to the bus.
#[test]
fn an_event_that_comes_twice_is_credited_once() {
    for (mistake, conserved) in [(Mistake::None, true), (Mistake::CreditsTwice, false)] {
        let mut sim = simulation(&Parameters { clients: 1, banks: 2, mistake, ..payments(1) });
        sim.edit(Edit::drop("n1>n2#2").of_kind("Acknowledge"));
        sim.run_for(seconds(2));
        assert_eq!(is_conserved(&sim), conserved, "{mistake:?}");
    }
}

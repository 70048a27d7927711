//! A pause suspends the work of each model's consumers and servers.

use netsplit::fault::Fault;
use netsplit::observe::record::{Observer, Record, What};
use netsplit::prelude::*;
use netsplit::simulation::Engine;
use netsplit::simulation::time::Time;
use netsplit_models::{calls, http, kafka, kafka_transactions, mm1, queue, rabbitmq, redlock, serverless};
use netsplit_scenario::model::{Model, Setup};

/// Follows the first timer with a name that has a duration.
#[derive(Default)]
struct FirstTimer {
    name: &'static str,
    /// Its node, its text, and when it is due without a pause.
    set: Option<(NodeId, String, Time)>,
    fired: Option<Time>,
}

impl Observer for FirstTimer {
    fn observe(&mut self, record: Record<'_>) {
        match (record.what, &self.set) {
            (What::Set { node, timer, after }, None) if !after.is_zero() => {
                let text = format!("{timer:?}");
                if text.starts_with(self.name) {
                    self.set = Some((node, text, record.time + after));
                }
            }
            (What::Fired { node, timer }, Some((worker, text, _)))
                if node == *worker && format!("{timer:?}") == *text =>
            {
                self.fired.get_or_insert(record.time);
            }
            _ => {}
        }
    }

    fn wants_states(&self) -> bool {
        true
    }
}

#[track_caller]
fn assert_suspended(sim: &mut Engine, name: &'static str) {
    let first = sim.observe(FirstTimer { name, ..FirstTimer::default() });
    while sim.observer(first).set.is_none() {
        assert!(sim.step() && sim.now().as_seconds() < 60.0, "no timer `{name}` is set");
    }

    let (node, _, due) = sim.observer(first).set.clone().unwrap();
    sim.pause(node);
    sim.schedule(microseconds(1), Fault::Resume(node));
    sim.run_for(due - sim.now() + microseconds(1));
    assert_eq!(sim.observer(first).fired, Some(due + microseconds(1)), "{name}");
}

#[track_caller]
fn assert_works(model: impl Model, timer: &'static str) {
    let mut sim = model.simulation(&Default::default(), &Setup::default(), 1).expect("the defaults");
    assert_suspended(&mut sim, timer);
}

#[test]
fn consumers_stop_in_a_pause() {
    assert_works(queue::Queue, "Served");
    assert_works(rabbitmq::RabbitMq, "Processed");
    assert_works(kafka::Kafka, "Processed");
    assert_works(kafka_transactions::KafkaTransactions, "Processed");
}

#[test]
fn servers_and_workers_stop_in_a_pause() {
    assert_works(mm1::Mm1, "Done");
    assert_works(calls::Calls, "Worked");
    assert_works(serverless::Serverless, "Started");
    assert_works(serverless::Serverless, "Worked");
    assert_works(http::Http, "Worked");
    assert_works(redlock::Redlock, "Leave");
}

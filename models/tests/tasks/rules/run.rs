//! A changed run of a lesson, as rules see it.

use crate::{runner, shipped};
use netsplit::check::shrink::Case;
use netsplit::fault::Fault;
use netsplit::internal::experiment::Trial;
use netsplit::network::Address;
use netsplit::observe::metrics::Metrics;
use netsplit::observe::record::{Observer, Record, What};
use netsplit::process::AnyValue;
use netsplit::simulation::time::Time;
use netsplit::simulation::{Engine, NodeId, Observed, World};
use netsplit_command::internal::Portable;
use netsplit_scenario::internal::runner::{Observe, Runner};
use std::ops::RangeInclusive;
use std::sync::Arc;

/// A scenario with the settings that a student has chosen.
pub struct Setup {
    pub scenario: Portable,
    pub settings: Vec<String>,
    /// The case before any change.
    pub own: Case,
    /// The end of its run.
    pub end: Time,
    endless: Runner,
}

impl Setup {
    pub fn new(name: &str, setting: Option<&str>) -> Setup {
        let scenario = shipped(name);
        let settings = Vec::from_iter(setting.map(String::from));

        let unchanged = runner(&scenario, &settings).expect("a valid scenario");
        let seed = unchanged.scenario.content.seed;
        let finished = unchanged.run(&Trial::of(seed), &Observe::METRICS).expect("a run");

        let longer = [&settings[..], &["duration=1h".to_string()]].concat();
        let endless = runner(&scenario, &longer).expect("a valid scenario").without_checks();
        Setup { scenario, settings, own: finished.case(seed), end: finished.end, endless }
    }

    pub fn run(&self, case: &Case, limit: Time) -> Run {
        let mut observers = None;
        let mut attach = |sim: &mut Engine| {
            sim.detach_all();
            observers = Some((sim.observe(Log::default()), sim.observe(Metrics::default())));
        };
        let trial = Trial { limit, ..Trial::case(case) };
        let run = self.endless.experiment.run(&trial, &mut attach).expect("the case fits");
        assert!(run.violated().is_none(), "{case}\n{:?}", run.violated());

        let (log, metrics) = observers.expect("observers were attached");
        let scenario = self.scenario.name.clone();
        Run { scenario, case: case.clone(), settings: self.settings.clone(), sim: run.sim, log, metrics }
    }
}

/// The departure or the arrival of a message.
pub struct Event<M> {
    /// Orders all departures and arrivals, also those of one instant.
    pub place: usize,
    pub at: Time,
    pub address: Address,
    pub message: M,
}

impl<M> Event<M> {
    pub fn with<T>(&self, message: T) -> Event<T> {
        Event { place: self.place, at: self.at, address: self.address, message }
    }

    /// Returns whether this message goes back to the sender of another, at the instant of its arrival.
    pub fn answers(&self, arrival: &Event<M>) -> bool {
        self.at == arrival.at
            && (self.address.from, self.address.to) == (arrival.address.to, arrival.address.from)
    }
}

#[derive(Default)]
pub struct Log {
    pub sent: Vec<Event<Arc<dyn AnyValue>>>,
    pub received: Vec<Event<Arc<dyn AnyValue>>>,
    pub lost: Vec<Event<Arc<dyn AnyValue>>>,
    pub fired: Vec<(NodeId, Time)>,
    /// The times at which anything happens.
    pub instants: Vec<Time>,
}

impl Observer for Log {
    fn observe(&mut self, Record { time, what }: Record<'_>) {
        if self.instants.last() != Some(&time) {
            self.instants.push(time);
        }

        let place = self.sent.len() + self.received.len();
        let (events, address, message) = match what {
            What::Sent { address, message } => (&mut self.sent, address, message),
            What::Delivered { address, message, .. } => (&mut self.received, address, message),
            What::Dropped { address, message, .. } => (&mut self.lost, address, message),
            What::Fired { node, .. } => return self.fired.push((node, time)),
            _ => return,
        };
        events.push(Event { place, at: time, address, message: message.to_shared() });
    }
}

pub struct Run {
    pub scenario: String,
    pub case: Case,
    pub settings: Vec<String>,
    pub sim: Engine,
    log: Observed<Log>,
    metrics: Observed<Metrics>,
}

impl Run {
    pub fn log(&self) -> &Log {
        self.sim.observer(self.log)
    }

    pub fn metrics(&self) -> &Metrics {
        self.sim.observer(self.metrics)
    }

    /// Returns the state at the end.
    pub fn world(&self) -> &World {
        self.sim.world()
    }

    pub fn sent<M: AnyValue + Clone>(&self) -> Vec<Event<M>> {
        typed(&self.log().sent)
    }

    pub fn received<M: AnyValue + Clone>(&self) -> Vec<Event<M>> {
        typed(&self.log().received)
    }

    /// Returns whether a node is neither down nor paused at any of these times.
    pub fn is_running(&self, node: NodeId, during: RangeInclusive<Time>) -> bool {
        let stops = [Fault::Crash(node), Fault::Pause(node)];
        let mut stopped = self.case.faults.iter().filter(|interval| stops.contains(&interval.fault));
        stopped.all(|interval| {
            interval.at > *during.end() || interval.until.is_some_and(|end| end <= *during.start())
        })
    }

    /// Returns whether two nodes are running and connected at the end.
    pub fn can_talk(&self, one: NodeId, other: NodeId) -> bool {
        let end = self.sim.now();
        self.is_running(one, end..=end)
            && self.is_running(other, end..=end)
            && self.sim.may_deliver(one, other)
    }
}

fn typed<M: AnyValue + Clone>(events: &[Event<Arc<dyn AnyValue>>]) -> Vec<Event<M>> {
    let mut typed = Vec::with_capacity(events.len());
    for event in events {
        let message = event.message.downcast_ref::<M>().expect("a message of the model").clone();
        typed.push(event.with(message));
    }
    typed
}

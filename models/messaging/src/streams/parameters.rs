//! The model of a stream processor: its parameters, its nodes, its devices, its properties and its injected bugs.

use super::checks::{logged, published};
use super::{
    JobManager, Message, Partition, Published, Record, Sink, Source, Task, Timestamp, Timing, WindowOperator,
    counted_once,
};
use netsplit::check::Property;
use netsplit::client::{Arrivals, Client, ClientOptions, Draws, Protocol, Reply, RequestId, Workload};
use netsplit::distribution::exponential;
use netsplit::prelude::*;
use netsplit::simulation::time::Time;
use netsplit_scenario::model::{Model, Setup, Timer, Tolerance};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

/// When the sink publishes results.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DeliveryGuarantee {
    /// At once. After a restart, it publishes some again.
    AtLeastOnce,
    /// When their checkpoint is complete.
    #[default]
    ExactlyOnce,
}

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A task reads on after a barrier, while it waits for those of its other inputs.
    DoesNotAlign,
}

netsplit_scenario::parameters! {
    /// The parameters of [`Streams`].
    #[derive(Hash)]
    pub struct Parameters {
        /// number of devices; each sends its events to the next partition
        devices: usize = 4,
        /// events of each device; one that is not published within the timeout counts as unknown
        client: ClientOptions = ClientOptions {
            arrivals: Arrivals::Open(exponential(milliseconds(50))),
            timeout: seconds(10),
            ..ClientOptions::default()
        },
        /// number of keys, by which events are counted
        keys: u64 = 4,
        /// number of partitions of the log; each has its own source
        partitions: usize = 2,
        /// number of tasks that count; each has its own keys
        parallelism: usize = 2,
        /// size of a window
        window: Duration = seconds(1),
        /// time by which a watermark stays behind the newest event
        watermark_delay: Duration = milliseconds(100),
        /// time for which a window still takes events after it was counted
        allowed_lateness: Duration = Duration::ZERO,
        /// time between two checkpoints
        checkpoint_interval: Duration = seconds(1),
        /// when results are published: exactly_once or at_least_once
        delivery_guarantee: DeliveryGuarantee = DeliveryGuarantee::ExactlyOnce,
        /// interval at which tasks send the elements in their buffers, and sources ask for records
        buffer_timeout: Duration = milliseconds(20),
        /// max number of records that a source gets at once
        max_poll_records: usize = 20,
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    fn validate(&self) -> Result<(), String> {
        crate::validate_count("devices", self.devices, crate::MOST_NODES)?;
        crate::validate_count("partitions", self.partitions, 100)?;
        crate::validate_count("parallelism", self.parallelism, 100)?;
        crate::validate_count("max_poll_records", self.max_poll_records, 1000)?;
        if self.keys == 0 {
            return Err("keys is 0: expected at least 1".to_string());
        }
        for (name, span) in [
            ("window", self.window),
            ("checkpoint_interval", self.checkpoint_interval),
            ("buffer_timeout", self.buffer_timeout),
        ] {
            crate::validate_span(name, span)?;
        }
        self.client.validate().map_err(|error| format!("client.{error}"))
    }
}

/// A device's operation: something happens, and is to be counted.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub struct Event {
    pub key: u64,
    pub timestamp: Timestamp,
}

/// Events with random keys.
#[derive(Clone, Copy, Debug, Hash)]
struct Events {
    keys: u64,
}

impl Workload for Events {
    type Operation = Event;

    fn next(&mut self, _: RequestId, draws: &mut Draws<'_>) -> Event {
        Event { key: draws.below(self.keys), timestamp: draws.now() - Time::ZERO }
    }
}

/// The protocol between devices and the stream processor: an event succeeds when a published result has counted it, and fails
/// if it is too late for its window.
#[derive(Clone, Debug, Hash)]
pub struct Reports;

impl Protocol for Reports {
    type Message = Message;
    type Operation = Event;
    type Response = Timing;

    fn request(&self, id: RequestId, &Event { key, timestamp }: &Event) -> Message {
        Message::Produce(Record { id, key, timestamp })
    }

    fn reply(message: &Message) -> Option<(RequestId, Reply<Timing>)> {
        match *message {
            Message::Published { id, timing: Timing::InTime } => Some((id, Reply::Done(Timing::InTime))),
            Message::Published { id, timing } => Some((id, Reply::Rejected(timing))),
            _ => None,
        }
    }
}

/// A stream processor; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Streams;

impl Model for Streams {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "streams";
    const TITLE: &'static str = "stream processor";
    const ABOUT: &'static str =
        "a stream processor: windows of event time, watermarks, checkpoints with barriers";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let mut sim = setup.simulation(seed);
        let options = Arc::new(parameters.clone());
        let &Parameters { partitions, parallelism, watermark_delay, delivery_guarantee, .. } = parameters;
        // The numbers of the nodes follow from the order in which they are added.
        let nodes = |first: usize, count: usize| (first..first + count).map(NodeId::new).collect::<Vec<_>>();
        let logs = nodes(0, partitions);
        let sources = nodes(partitions, partitions);
        let windows = nodes(2 * partitions, parallelism);
        let sink = NodeId::new(2 * partitions + parallelism);
        let manager = NodeId::new(sink.index() + 1);

        sim.add_group("partition", partitions, |_, _| Partition::new(parameters.max_poll_records));
        sim.add_group("source", partitions, |id, _| {
            let source = Source::new(logs[id.index() - partitions], watermark_delay);
            Task::new(source, &[], &windows, manager, options.clone())
        });
        sim.add_group("window", parallelism, |_, _| {
            Task::new(WindowOperator::new(&sources, parameters), &sources, &[sink], manager, options.clone())
        });
        sim.add("sink", Task::new(Sink::new(delivery_guarantee), &windows, &[], manager, options.clone()));
        let tasks = [&sources[..], &windows, &[sink]].concat();
        sim.add("job-manager", JobManager::new(tasks, parameters.checkpoint_interval));
        let mut logs = logs.into_iter().cycle();
        sim.add_clients("device", parameters.devices, |_, _| {
            let log = logs.next().expect("there is a partition");
            Client::with_workload(Reports, Events { keys: parameters.keys }, log, parameters.client.clone())
        });
        Ok(sim)
    }

    fn anomaly_gauges(&self) -> Vec<&'static str> {
        vec![super::UNREAD]
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        // An event is answered after its window, with the next checkpoint.
        let wait = parameters.window + parameters.watermark_delay + parameters.checkpoint_interval;
        vec![Timer::new("client.timeout").messages(12).syncs(12).work(1, wait)]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "no event is counted twice, unless at_least_once allows it",
                Published::default(),
                counted_once,
            ),
            Property::leads_to_recorded("every event in the log is counted, or late", logged, published),
        ])
    }

    fn latency(&self, _: &Self::Parameters) -> &'static str {
        "event to result"
    }
}

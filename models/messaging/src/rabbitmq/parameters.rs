//! The RabbitMQ model: its parameters, its nodes, its properties and its injected bugs.

use super::checks::{due_steps, has_endless_load, has_takers, last_positions, taken_steps};
use super::{
    Confirmed, Consumer, ExchangeType, Hands, Node, Publisher, VirtualHost, confirmed_messages_stay,
    consumers_lose_nothing, count_lost, count_repeated,
};
use crate::raft::{self, Message, leader_of};
use netsplit::check::Property;
use netsplit::client::{ClientOptions, RequestId};
use netsplit::distribution::{Distribution, constant};
use netsplit::prelude::*;
use netsplit::simulation::Target;
use netsplit_scenario::model::{Count, DefaultClient, MainMeasures, Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// Ten years, the longest TTL that RabbitMQ accepts.
pub(super) const MAX_TTL: Duration = seconds(3_650 * 86_400);

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// The leader confirms a message before a majority has it.
    ConfirmsEarly,
    /// A consumer that has timed out gets nothing any more, though it asks for messages again.
    KeepsTimedOut,
}

/// What happens to a message that is published to a full queue.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Overflow {
    /// It is enqueued, and the oldest message becomes a dead letter.
    DropHead,
    /// It is refused, and its publisher tries again later.
    RejectPublish,
}

/// The version of RabbitMQ whose rules for consumers apply. Written as `4.2` or `"4.2"`.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Written")]
pub enum Version {
    /// Every message that returns to a quorum queue counts towards its delivery limit. A consumer that does not acknowledge a message
    /// in time loses its channel, and all its messages return.
    #[serde(rename = "4.2")]
    V4_2,
    /// Only failed deliveries count: a lost connection and `basic.reject`, not `basic.nack`. A consumer that does not acknowledge a
    /// message in time is cancelled, and only this message returns. Classic queues wait for ever.
    #[serde(rename = "4.3")]
    V4_3,
}

/// A version in a scenario: a string, or a number if the quotes are missing.
#[derive(Deserialize)]
#[serde(untagged)]
enum Written {
    Number(f64),
    Text(String),
}

impl TryFrom<Written> for Version {
    type Error = String;

    fn try_from(written: Written) -> Result<Self, String> {
        let text = match written {
            Written::Number(number) => number.to_string(),
            Written::Text(text) => text,
        };
        match &*text {
            "4.2" => Ok(Version::V4_2),
            "4.3" => Ok(Version::V4_3),
            _ => Err(format!("unknown version {text}: expected 4.2 or 4.3")),
        }
    }
}

/// Routing keys or binding keys.
pub type Keys = Vec<String>;

/// The binding keys of each queue.
pub type Queues = BTreeMap<String, Keys>;

netsplit_scenario::parameters! {
    /// The parameters of [`RabbitMq`]. Timeouts are those of RabbitMQ 4.3.
    #[derive(Hash)]
    pub struct Parameters {
        /// number of nodes, each with a replica of all queues; 1: classic queues, which are not replicated
        nodes: usize = 3,
        /// version of RabbitMQ: 4.2 or 4.3, which differ in what counts towards the delivery limit, and in the consumer timeout
        version: Version = Version::V4_3,
        /// type of the exchange: direct, fanout, topic or headers
        exchange: ExchangeType = ExchangeType::Topic,
        /// queues, each with its binding keys; those of a headers exchange are such as "format=pdf, type=report, x-match=any"
        queues: Queues = Queues::from([("orders".to_string(), vec!["#".to_string()])]),
        /// number of publishers
        publishers: usize = 2,
        /// routing keys of a publisher's messages, in turn
        routing_keys: Keys = vec!["order.new".to_string()],
        /// whether publishers get messages back that no queue gets
        mandatory: bool = false,
        /// time between two messages of a publisher
        interval: Distribution = constant(milliseconds(100)),
        /// messages per publisher
        #[zero = Unlimited("no limit")]
        messages: u64 = 0,
        /// time after which a publisher publishes an unconfirmed message again, at another node
        confirm_timeout: Duration = milliseconds(500),
        /// how often a publisher publishes a message before it gives up
        attempts: u32 = 100,
        /// number of consumers of each queue
        consumers: usize = 1,
        /// whether only one consumer of each queue gets messages, until it is gone
        single_active_consumer: bool = false,
        /// max number of unacknowledged messages of a consumer, which RabbitMQ does not limit by default
        #[zero = Unlimited("no limit")]
        prefetch: usize = 10,
        /// whether messages are acknowledged automatically, before they are processed, and without a prefetch limit
        auto_ack: bool = false,
        /// number of messages that fit into the memory of a consumer, which restarts if it gets more
        #[zero = Unlimited("no limit")]
        memory: usize = 0,
        /// time that a consumer needs for a message
        processing: Distribution = constant(milliseconds(10)),
        /// percentage of deliveries that consumers refuse, 0 to 100
        nack_percent: u32 = 0,
        /// whether they refuse with basic.reject, which counts as a failed delivery, and not with basic.nack
        reject: bool = false,
        /// whether refused messages return to their queue
        requeue: bool = true,
        /// time after which a message returns to its queue if its consumer has not acknowledged it
        consumer_timeout: Duration = seconds(30 * 60),
        /// heartbeat timeout; the broker closes the connection of a consumer that is silent for two to three times as long
        heartbeat: Duration = seconds(60),
        /// interval at which a consumer asks for messages, in case that its channel is closed
        consume_interval: Duration = milliseconds(200),
        /// time after which a message in a queue expires; 0s: unless it is delivered at once; 3650d, the max: never
        message_ttl: Duration = MAX_TTL,
        /// max number of messages that wait in a queue
        #[zero = Unlimited("no limit")]
        max_length: usize = 0,
        /// what happens when a queue is full: drop_head or reject_publish
        overflow: Overflow = Overflow::DropHead,
        /// how many deliveries of a message may fail; classic queues have no limit
        delivery_limit: u64 = 20,
        /// queue for messages that expire, return too often, or are refused and not requeued; "": they are dropped
        dead_letter_queue: String = String::new(),
        /// interval between heartbeats of the leader
        heartbeat_interval: Duration = milliseconds(50),
        /// shortest silence of the leader before an election, the longest is twice that; if its process ends, the others notice at once
        election_timeout: Duration = seconds(5),
        /// time after which a node gives up a silent connection to another node, and connects again
        net_ticktime: Duration = seconds(60),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    /// Returns the routing key of a message.
    pub fn routing_key(&self, id: RequestId) -> &String {
        &self.routing_keys[(id.operation as usize - 1) % self.routing_keys.len()]
    }

    /// Returns the queues that get the messages with this routing key.
    pub fn route(&self, routing_key: &str) -> Vec<&String> {
        let matches = |key: &String| self.exchange.matches(key, routing_key);
        self.queues.iter().filter(|(_, keys)| keys.iter().any(matches)).map(|(queue, _)| queue).collect()
    }

    /// Returns the dead-letter queue, if there is one.
    pub fn dead_letters_to(&self) -> Option<&String> {
        Some(&self.dead_letter_queue).filter(|name| !name.is_empty())
    }

    /// Returns whether the queues are quorum queues.
    pub(super) fn is_quorum(&self) -> bool {
        self.nodes > 1
    }

    /// Returns how many unacknowledged messages a consumer may have. Without a limit, a quorum queue still has one.
    pub(super) fn most_unacked(&self) -> usize {
        match self.prefetch {
            _ if self.auto_ack => usize::MAX,
            0 if self.is_quorum() => 2000,
            0 => usize::MAX,
            prefetch => prefetch,
        }
    }

    /// Returns whether so many messages are too many for a queue.
    pub(super) fn overflows(&self, messages: usize) -> bool {
        self.max_length > 0 && messages > self.max_length
    }

    /// Returns how long a consumer may have a message. "Starting with RabbitMQ 4.3, delivery acknowledgement timeouts are only supported
    /// by quorum queues."
    pub(super) fn acknowledgement_timeout(&self) -> Option<Duration> {
        (self.is_quorum() || self.version == Version::V4_2).then_some(self.consumer_timeout)
    }

    /// Returns whether messages are dropped that nobody has processed, because they expire, or consumers refuse them or acknowledge them
    /// before.
    pub(super) fn drops_messages(&self) -> bool {
        let counts_refusals = self.is_quorum() && (self.reject || self.version == Version::V4_2);
        let drops_refused = self.nack_percent > 0 && (!self.requeue || counts_refusals);
        self.auto_ack || self.dead_letters_to().is_none() && (self.message_ttl < MAX_TTL || drops_refused)
    }

    fn raft(&self) -> raft::Parameters {
        raft::Parameters {
            heartbeat_interval: self.heartbeat_interval,
            election_timeout: self.election_timeout,
            election_timeout_range: self.election_timeout,
            mistake: match self.mistake {
                Mistake::ConfirmsEarly => raft::Mistake::CommitsAlone,
                _ => raft::Mistake::None,
            },
            ..raft::Parameters::default()
        }
    }

    fn validate(&self) -> Result<(), String> {
        crate::validate_count("nodes", self.nodes, 1000)?;
        crate::validate_count("publishers", self.publishers, crate::MOST_NODES)?;
        if self.queues.is_empty() {
            return Err("queues is empty: expected at least one queue".to_string());
        }
        if self.queues.contains_key(&self.dead_letter_queue) {
            let name = &self.dead_letter_queue;
            return Err(format!("dead_letter_queue is {name:?}: expected a queue without consumers"));
        }
        if self.routing_keys.is_empty() {
            return Err("routing_keys is empty: expected at least one key".to_string());
        }
        if self.interval.mean().is_zero() {
            return Err("interval is zero: expected a positive mean".to_string());
        }
        if self.nack_percent > 100 {
            return Err(format!("nack_percent is {}: expected 0 to 100", self.nack_percent));
        }
        for (name, span) in [
            ("confirm_timeout", self.confirm_timeout),
            ("consumer_timeout", self.consumer_timeout),
            ("heartbeat", self.heartbeat),
            ("consume_interval", self.consume_interval),
            ("heartbeat_interval", self.heartbeat_interval),
            ("net_ticktime", self.net_ticktime),
        ] {
            crate::validate_span(name, span)?;
        }
        if self.election_timeout <= self.heartbeat_interval {
            let (election, heartbeat) = (self.election_timeout, self.heartbeat_interval);
            return Err(format!(
                "election_timeout is {election:?}: expected more than heartbeat_interval, {heartbeat:?}"
            ));
        }
        ClientOptions { attempts: self.attempts, ..ClientOptions::default() }.validate()
    }
}

/// A cluster with publishers and consumers; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct RabbitMq;

impl Model for RabbitMq {
    type Message = Message<VirtualHost>;
    type Parameters = Parameters;
    const NAME: &'static str = "rabbitmq";
    const TITLE: &'static str = "RabbitMQ";
    const ABOUT: &'static str = "a routing broker (AMQP 0-9-1): exchanges, quorum queues, confirms, acknowledgements and dead letters";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message<VirtualHost>>, String> {
        parameters.validate()?;
        let mut sim = setup.simulation(seed);
        let options = Arc::new(parameters.clone());
        let node = |_, all: &[NodeId]| Node::of(VirtualHost::new(options.clone()), all, &parameters.raft());
        let nodes = sim.add_group("rabbit", parameters.nodes, node);
        // Lasting faults serve only the check of progress, which needs endless load.
        if parameters.messages == 0 {
            sim.add_quorum(&nodes, nodes.len() / 2 + 1);
        }
        let mut nodes: Vec<NodeId> = nodes.into_iter().map(NodeId::from).collect();
        let mut queues = parameters.queues.keys().cycle();
        sim.add_group("consumer", parameters.consumers * parameters.queues.len(), |_, _| {
            let queue = queues.next().expect("there is a queue").clone();
            Consumer::new(nodes.clone(), queue, options.clone())
        });
        sim.add_clients("publisher", parameters.publishers, |_, _| {
            let publisher = Publisher::new(nodes.clone(), options.clone());
            nodes.rotate_left(1);
            publisher
        });
        Ok(sim)
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of_publisher(parameters.messages))
    }

    fn warm_up(&self, parameters: &Parameters) -> Option<Duration> {
        // The first election does not wait for `election_timeout`.
        crate::warm_up(parameters.messages)
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![
            ("interval", "time between messages"),
            ("auto_ack", "automatic acknowledgement"),
            ("nack_percent", "refused deliveries (%)"),
            ("message_ttl", "message TTL"),
            ("net_ticktime", "net tick time"),
            ("processing", "processing time"),
        ]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn main_measures(&self, parameters: &Self::Parameters) -> MainMeasures {
        if parameters.consumers > 0 { MainMeasures::Processing } else { MainMeasures::Responses }
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "a confirmed message is in its queue until it is processed",
                Confirmed::default(),
                confirmed_messages_stay,
            ),
            Property::always_remembering(
                "a consumer that fails loses no message",
                Hands::default(),
                consumers_lose_nothing,
            ),
            Property::leads_to_recorded(
                "publishers are served, and the queues move on",
                due_steps,
                taken_steps,
            )
            .exercised_if(has_takers),
            Property::progress("a majority of the nodes confirms messages").exercised_if(has_endless_load),
            Property::leads_to_recorded(
                "every message reaches all nodes",
                |world| (1..=last_positions(world).max().unwrap_or(0)).collect(),
                |world| (1..=last_positions(world).min().unwrap_or(0)).collect(),
            ),
        ])
    }

    fn counts(&self) -> Vec<Count> {
        vec![Count { name: "lost", of: count_lost }, Count { name: "processed twice", of: count_repeated }]
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("leader", leader_of::<VirtualHost>), ("subscriber", |world| world.find("consumer-0"))]
    }

    fn latency(&self, _: &Self::Parameters) -> &'static str {
        "publish to confirmation"
    }
}

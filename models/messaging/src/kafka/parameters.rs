//! The parameters of Kafka, and its injected bugs.

use super::broker::{BrokerOptions, SESSION_TIMEOUT};
use super::consumer::REQUEST_TIMEOUT;
use super::{Acks, Broker, Controller, GroupProtocol};
use netsplit::client::{Arrivals, ClientOptions};
use netsplit::distribution::{Distribution, constant};
use netsplit::prelude::*;
use netsplit::simulation::Engine;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A new follower discards the records above its high watermark, and fetches them again.
    TruncatesToHighWatermark,
    /// A consumer commits the offsets of records that it has fetched, and not yet processed.
    CommitsFetched,
}

/// A partitioned log; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Kafka;

netsplit_models_common::parameters! {
    /// The parameters of [`Kafka`], with Kafka's defaults. Scenarios shorten the timeouts, so that short runs show them.
    pub struct Parameters {
        /// number of brokers; each has a replica of every partition
        brokers: usize = 3,
        /// number of partitions
        partitions: u64 = 1,
        /// replicas that must be in sync to commit a record
        min_insync_replicas: usize = 1,
        /// whether replicas that left the ISR when it became smaller than min_insync_replicas may lead if nobody is in sync
        eligible_leader_replicas: bool = true,
        /// whether a replica that is not in sync may lead if no other is alive
        unclean_leader_election: bool = false,
        /// interval at which partitions get another leader although all is well, as in a rolling upgrade
        #[zero = Unlimited("never")]
        leader_change_interval: Duration = milliseconds(0),
        /// time after which a follower that has not caught up with the leader is out of sync
        replica_lag_time_max: Duration = seconds(30),
        /// time after which a follower that gets no records asks again
        replica_fetch_wait_max: Duration = milliseconds(500),
        /// interval between heartbeats of a broker to the controller
        broker_heartbeat_interval: Duration = seconds(2),
        /// time without a heartbeat after which a broker loses its leadership
        broker_session_timeout: Duration = SESSION_TIMEOUT,
        /// number of producers
        producers: usize = 2,
        /// when a record is acknowledged: none (as it is sent), leader, or all (replicas in sync)
        acks: Acks = Acks::All,
        /// whether leaders recognise records that are sent again; only with acks=all
        enable_idempotence: bool = true,
        /// when a producer sends records
        arrivals: Arrivals = Arrivals::Closed(constant(milliseconds(10))),
        /// records per producer
        #[zero = Unlimited("no limit")]
        records: u64 = 0,
        /// number of keys, which records have in turn
        keys: u64 = 12,
        /// max number of records in a request
        batch_size: usize = 100,
        /// time after which a client or a follower gives up a silent connection, and a producer asks who leads
        request_timeout: Duration = REQUEST_TIMEOUT,
        /// time after which a producer sends a refused request again
        retry_backoff: Duration = milliseconds(100),
        /// time after which a producer gives up a record
        delivery_timeout: Duration = seconds(120),
        /// number of consumers, which form a group
        consumers: usize = 2,
        /// rebalance protocol: classic (all at once, while nobody processes records) or consumer (one by one)
        group_protocol: GroupProtocol = GroupProtocol::Classic,
        /// whether a consumer that restarts within its session keeps its partitions (group.instance.id)
        static_membership: bool = false,
        /// time to process a record
        processing: Distribution = constant(milliseconds(1)),
        /// time after which a consumer that gets no records asks again
        fetch_max_wait: Duration = milliseconds(500),
        /// interval between heartbeats of a consumer, which also commit its offsets (Kafka does that every 5s)
        consumer_heartbeat_interval: Duration = seconds(3),
        /// time without a heartbeat after which a consumer loses its partitions
        consumer_session_timeout: Duration = seconds(45),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    /// Adds the brokers and their controller, and returns the brokers.
    pub(super) fn add_brokers<B: Process>(
        &self,
        sim: &mut Engine,
        role: &str,
        controller_name: &str,
        wrap: fn(Broker) -> B,
    ) -> Vec<NodeId> {
        let first = sim.world().ids().count();
        let brokers: Vec<NodeId> = (first..first + self.brokers).map(NodeId::new).collect();
        let options = BrokerOptions {
            controller: NodeId::new(first + self.brokers),
            min_insync_replicas: self.min_insync_replicas,
            replica_lag_time_max: self.replica_lag_time_max,
            replica_fetch_wait_max: self.replica_fetch_wait_max,
            broker_heartbeat_interval: self.broker_heartbeat_interval,
            truncates_to_high_watermark: self.mistake == Mistake::TruncatesToHighWatermark,
        };
        let &Parameters { partitions, broker_session_timeout, unclean_leader_election, .. } = self;
        let broker =
            Broker::new(partitions, options).with_timeouts(self.request_timeout, broker_session_timeout);
        sim.add_part(|sim| sim.add_group(role, self.brokers, |_, _| wrap(broker.clone())));
        let mut controller =
            Controller::new(&brokers, partitions, broker_session_timeout, unclean_leader_election);
        controller.leader_change_interval = self.leader_change_interval;
        controller.min_insync_replicas = self.eligible_leader_replicas.then_some(self.min_insync_replicas);
        sim.add_part(|sim| sim.add(controller_name, controller));
        brokers
    }

    pub(super) fn validate(&self) -> Result<(), String> {
        crate::validate_count("brokers", self.brokers, crate::MOST_MEMBERS)?;
        crate::validate_count("partitions", self.partitions as usize, crate::MOST_MEMBERS)?;
        crate::validate_count("min_insync_replicas", self.min_insync_replicas, self.brokers)?;
        crate::validate_count("producers", self.producers, crate::MOST_NODES)?;
        crate::validate_count("keys", self.keys as usize, crate::MOST_NODES)?;
        crate::validate_count("batch_size", self.batch_size, crate::MOST_NODES)?;
        let client = ClientOptions { arrivals: self.arrivals.clone(), ..ClientOptions::default() };
        client.validate().map_err(|error| format!("arrivals.{error}"))?;
        for (name, longer, than, shorter) in [
            (
                "replica_lag_time_max",
                self.replica_lag_time_max,
                "replica_fetch_wait_max",
                self.replica_fetch_wait_max,
            ),
            (
                "broker_session_timeout",
                self.broker_session_timeout,
                "broker_heartbeat_interval",
                self.broker_heartbeat_interval,
            ),
            (
                "consumer_session_timeout",
                self.consumer_session_timeout,
                "consumer_heartbeat_interval",
                self.consumer_heartbeat_interval,
            ),
            ("delivery_timeout", self.delivery_timeout, "request_timeout", self.request_timeout),
        ] {
            crate::validate_span(than, shorter)?;
            if longer <= shorter {
                return Err(format!("{name} is {longer:?}: expected more than {than}, {shorter:?}"));
            }
        }
        crate::validate_span("fetch_max_wait", self.fetch_max_wait)
    }
}

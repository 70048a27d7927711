//! Kafka as a model for scenarios: its nodes and its properties.

use super::checks::{
    Acknowledged, Progress, first_leader, has_acks, is_not_overloaded, leaders_have_acknowledged_records,
    no_record_is_skipped, works,
};
use super::consumer::ConsumerOptions;
use super::producer::ProducerOptions;
use super::{Acks, Broker, Consumer, GroupCoordinator, Kafka, Message, Mistake, Parameters, Producer};
use netsplit::check::Property;
use netsplit::prelude::*;
use netsplit::simulation::Target;
use netsplit_models_common::transport::Sockets;
use netsplit_scenario::model::{DefaultClient, MainMeasures, Model, Setup, Tolerance};
use std::time::Duration;

impl Parameters {
    fn consumer(&self, coordinator: NodeId) -> ConsumerOptions {
        ConsumerOptions {
            coordinator,
            heartbeat_interval: self.consumer_heartbeat_interval,
            fetch_max_wait: self.fetch_max_wait,
            processing: self.processing.clone(),
            commits_fetched: self.mistake == Mistake::CommitsFetched,
        }
    }

    fn producer(&self) -> ProducerOptions {
        ProducerOptions {
            partitions: self.partitions,
            acks: self.acks,
            enable_idempotence: self.enable_idempotence,
            batch_size: self.batch_size,
            request_timeout: self.request_timeout,
            retry_backoff: self.retry_backoff,
            delivery_timeout: self.delivery_timeout,
            arrivals: self.arrivals.clone(),
            records: self.records,
            keys: self.keys,
        }
    }
}

impl Model for Kafka {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "kafka";
    const TITLE: &'static str = "Kafka";
    const ABOUT: &'static str =
        "a partitioned log: producers, brokers with in-sync replicas, and a consumer group";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let mut sim = setup.simulation(seed);
        let adapt = if parameters.consumers == 0 { Broker::without_consumers } else { |broker| broker };
        let brokers = parameters.add_brokers(&mut sim, "broker", "controller", adapt);
        let partitions = parameters.partitions;
        if parameters.consumers > 0 {
            let mut coordinator = GroupCoordinator::new(partitions, parameters.consumer_session_timeout);
            coordinator.options.protocol = parameters.group_protocol;
            coordinator.options.static_membership = parameters.static_membership;
            let options = parameters.consumer(sim.add("coordinator", coordinator).id());
            sim.add_group("consumer", parameters.consumers, |_, _| {
                let mut consumer = Consumer::new(&brokers, partitions, options.clone());
                consumer.sockets = Sockets::with_timeout(parameters.request_timeout);
                consumer
            });
        }
        sim.add_clients("producer", parameters.producers, |_, _| {
            Producer::new(&brokers, parameters.producer())
        });
        Ok(sim)
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![
            ("min_insync_replicas", "min in-sync replicas"),
            ("replica_lag_time_max", "max replica lag"),
            ("enable_idempotence", "idempotence"),
            ("processing", "processing time"),
        ]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn default_client(&self, parameters: &Self::Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of_product(parameters.records))
    }

    fn warm_up(&self, parameters: &Self::Parameters) -> Option<Duration> {
        crate::warm_up(parameters.records)
    }

    fn main_measures(&self, parameters: &Self::Parameters) -> MainMeasures {
        if parameters.consumers > 0 { MainMeasures::Processing } else { MainMeasures::Responses }
    }

    /// The first property holds for `acks = "all"` without unclean elections.
    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "no acknowledged record is lost",
                Acknowledged::default(),
                leaders_have_acknowledged_records,
            ),
            Property::always_remembering(
                "no record is skipped by its consumers",
                Progress::default(),
                no_record_is_skipped,
            )
            .allow_absent_types(),
            Property::converges(
                "all replicas are in sync, and all records are acknowledged and processed",
                works,
            )
            .exercised_if(is_not_overloaded),
            Property::progress("producers are served").exercised_if(has_acks),
        ])
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("leader", first_leader)]
    }

    fn latency(&self, parameters: &Self::Parameters) -> &'static str {
        if parameters.acks == Acks::None { "publish to send" } else { "publish to confirmation" }
    }
}

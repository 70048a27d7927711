//! The model of Kafka's transactions: its parameters, its nodes, its properties and its injected bugs.

use super::client::ClientOptions;
use super::processor::ProcessorOptions;
use super::{
    Broker, Client, Cluster, GroupCoordinator, IsolationLevel, Message, ProcessingGuarantee, Processor,
    TransactionCoordinator,
};
use crate::kafka::consumer::REQUEST_TIMEOUT;
use netsplit::check::Property;
use netsplit::client::{Arrivals, RequestId};
use netsplit::distribution::{Distribution, constant};
use netsplit::prelude::*;
use netsplit::simulation::Target;
use netsplit_scenario::model::{DefaultClient, Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A processor commits its offsets after the transaction, not in it.
    OffsetsAfterTransaction,
    /// The group coordinator takes offsets from processors that no longer have the partition.
    NoFencing,
}

/// Kafka's transactions; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct KafkaTransactions;

netsplit_scenario::parameters! {
    /// The parameters of [`KafkaTransactions`]. Times are Kafka's defaults.
    pub struct Parameters {
        /// number of brokers, which lead the partitions in turn
        brokers: usize = 2,
        /// number of partitions of the inputs, and of the results
        partitions: u64 = 2,
        /// number of clients, which write inputs and read the results
        clients: usize = 2,
        /// when a client writes inputs
        arrivals: Arrivals = Arrivals::Closed(constant(milliseconds(10))),
        /// inputs per client
        #[zero = Unlimited("no limit")]
        records: u64 = 0,
        /// whether leaders recognise inputs that a client sends again
        enable_idempotence: bool = true,
        /// which results clients read: read_committed, or all (read_uncommitted, Kafka's default)
        isolation_level: IsolationLevel = IsolationLevel::ReadCommitted,
        /// number of processors, which form a group
        processors: usize = 2,
        /// exactly_once_v2 (with transactions) or at_least_once (without)
        processing_guarantee: ProcessingGuarantee = ProcessingGuarantee::ExactlyOnceV2,
        /// max number of records that are processed together, in one transaction
        max_poll_records: usize = 500,
        /// time to process a record
        processing: Distribution = constant(milliseconds(1)),
        /// time after which the coordinator aborts an open transaction; the default is that of Kafka Streams
        transaction_timeout: Duration = seconds(10),
        /// interval between heartbeats of a processor
        heartbeat_interval: Duration = seconds(3),
        /// time without a heartbeat after which a processor loses its partitions
        session_timeout: Duration = seconds(45),
        /// time after which a request without an answer is sent again
        retry_interval: Duration = milliseconds(200),
        /// time after which a silent connection is given up
        request_timeout: Duration = REQUEST_TIMEOUT,
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    fn validate(&self) -> Result<(), String> {
        crate::validate_count("brokers", self.brokers, crate::MOST_MEMBERS)?;
        crate::validate_count("partitions", self.partitions as usize, crate::MOST_MEMBERS)?;
        crate::validate_count("clients", self.clients, crate::MOST_NODES)?;
        crate::validate_count("processors", self.processors, crate::MOST_NODES)?;
        crate::validate_count("max_poll_records", self.max_poll_records, crate::MOST_NODES)?;
        let client =
            netsplit::client::ClientOptions { arrivals: self.arrivals.clone(), ..Default::default() };
        client.validate().map_err(|error| format!("arrivals.{error}"))?;
        crate::validate_span("transaction_timeout", self.transaction_timeout)?;
        crate::validate_span("heartbeat_interval", self.heartbeat_interval)?;
        crate::validate_span("retry_interval", self.retry_interval)?;
        crate::validate_span("request_timeout", self.request_timeout)?;
        if self.session_timeout <= self.heartbeat_interval {
            let (session, heartbeat) = (self.session_timeout, self.heartbeat_interval);
            return Err(format!(
                "session_timeout is {session:?}: expected more than heartbeat_interval, {heartbeat:?}"
            ));
        }
        Ok(())
    }

    fn processor(&self) -> ProcessorOptions {
        ProcessorOptions {
            partitions: self.partitions,
            processing_guarantee: self.processing_guarantee,
            max_poll_records: self.max_poll_records,
            processing: self.processing.clone(),
            heartbeat_interval: self.heartbeat_interval,
            retry_interval: self.retry_interval,
            request_timeout: self.request_timeout,
            offsets_after_transaction: self.mistake == Mistake::OffsetsAfterTransaction,
        }
    }

    fn client(&self) -> ClientOptions {
        ClientOptions {
            partitions: self.partitions,
            arrivals: self.arrivals.clone(),
            records: self.records,
            enable_idempotence: self.enable_idempotence,
            isolation_level: self.isolation_level,
            retry_interval: self.retry_interval,
            request_timeout: self.request_timeout,
        }
    }
}

/// Returns a processor that writes, or else one that has partitions.
fn busy_processor(world: &World) -> Option<NodeId> {
    let find = |is_busy: fn(&Processor) -> bool| {
        world.role("processor").find(|&id| world.get::<Processor>(id).is_some_and(is_busy))
    };
    find(Processor::is_writing).or_else(|| find(Processor::has_partitions))
}

/// Checks that no client has read the results of an input twice.
pub fn each_input_counts_once(world: &World) -> Result<(), String> {
    for client in world.nodes_of::<Client>() {
        if let Some(input) = world.get(client).and_then(Client::last_again) {
            return Err(format!("{} has read two results of its input {input}", world.name(client)));
        }
    }
    Ok(())
}

/// Returns each input, and whether its client has read a result. A client that has crashed waits for none.
fn inputs(world: &World) -> impl Iterator<Item = (RequestId, bool)> {
    world.nodes_of::<Client>().flat_map(|client| {
        let inputs = world.get(client).into_iter().flat_map(Client::inputs);
        inputs.map(move |(operation, has_result)| (RequestId { client: client.id(), operation }, has_result))
    })
}

impl Model for KafkaTransactions {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "kafka-transactions";
    const TITLE: &'static str = "Kafka transactions";
    const ABOUT: &'static str =
        "exactly once: processors read records and write results in Kafka's transactions";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let mut sim = setup.simulation(seed);
        let cluster = Cluster {
            brokers: (0..parameters.brokers).map(NodeId::new).collect(),
            transactions: NodeId::new(parameters.brokers),
            group: NodeId::new(parameters.brokers + 1),
        };
        let &Parameters { partitions, transaction_timeout, session_timeout, retry_interval, .. } = parameters;
        sim.add_group("broker", parameters.brokers, |_, _| Broker::default());
        sim.add(
            "transaction-coordinator",
            TransactionCoordinator::new(
                cluster.clone(),
                transaction_timeout,
                retry_interval,
                parameters.request_timeout,
            ),
        );
        let fences = parameters.mistake != Mistake::NoFencing;
        sim.add("group-coordinator", GroupCoordinator::new(partitions, session_timeout, fences));
        sim.add_group("processor", parameters.processors, |_, _| {
            Processor::new(cluster.clone(), parameters.processor())
        });
        sim.add_clients("client", parameters.clients, |_, _| {
            Client::new(cluster.clone(), parameters.client())
        });
        Ok(sim)
    }

    /// The first property is the promise of `exactly_once_v2` to readers with `read_committed`.
    fn anomaly_gauges(&self) -> Vec<&'static str> {
        vec![super::client::COUNTED_AGAIN]
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of_product(parameters.records))
    }

    fn warm_up(&self, parameters: &Parameters) -> Option<Duration> {
        crate::warm_up(parameters.records)
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![("enable_idempotence", "idempotence"), ("processing", "processing time")]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always("each input counts once", each_input_counts_once),
            Property::leads_to_recorded(
                "each input has a result",
                |world| inputs(world).map(|(id, _)| id).collect(),
                |world| inputs(world).filter_map(|(id, has_result)| has_result.then_some(id)).collect(),
            ),
        ])
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("processor", busy_processor)]
    }

    fn latency(&self, _: &Self::Parameters) -> &'static str {
        "publish to result"
    }
}

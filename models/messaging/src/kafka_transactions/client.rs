//! A client: writes inputs, and counts the results that it reads.

use super::{Cluster, IsolationLevel, Message, ProducerEpoch, TopicPartition};
use crate::kafka::{Offset, Partition};
use crate::manual::{Manual, WasProcessed};
use netsplit::client::{Arrivals, Burst, RequestId};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeSet, Map};
use netsplit::process::{Mark, Outcome};
use netsplit_models_common::transport::{self, Sockets};
use std::collections::VecDeque;
use std::time::Duration;

/// The options of a client.
#[derive(Clone, Debug, Hash)]
#[allow(missing_docs, reason = "the parameters of the model have them under these names")]
pub struct ClientOptions {
    pub partitions: u64,
    pub arrivals: Arrivals,
    /// The number of inputs; zero for no limit.
    pub records: u64,
    pub enable_idempotence: bool,
    pub isolation_level: IsolationLevel,
    pub retry_interval: Duration,
    pub request_timeout: Duration,
}

/// The timers of a client.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum ClientTimer {
    /// The next input.
    Next,
    /// Sends the inputs of this partition again.
    Produce(Partition),
    /// Asks for the results in this partition again.
    Fetch(Partition),
    /// A timer of its connections.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(ClientTimer);

/// The gauge with the number of results that a client has read twice.
pub const COUNTED_AGAIN: &str = "results counted again";

/// The inputs of a partition that are not written yet.
#[derive(Clone, Debug, Default, Hash)]
struct Inputs {
    records: VecDeque<RequestId>,
    /// The number of records in the open request.
    in_flight: usize,
    /// The sequence number of the last one that was written.
    sequence: u64,
}

/// A client.
#[derive(Clone, Debug, Hash)]
pub struct Client {
    cluster: Cluster,
    options: ClientOptions,
    sockets: Sockets<Message>,
    burst: Burst,
    /// The number of the last input.
    last: u64,
    manual: Manual,
    /// The inputs without a result.
    open: LargeSet<u64>,
    inputs: Map<Partition, Inputs>,
    positions: Map<Partition, Offset>,
    /// How many results came again, and for which input the last one.
    again: u64,
    last_again: Option<u64>,
}

impl Client {
    /// Creates a client.
    pub fn new(cluster: Cluster, options: ClientOptions) -> Self {
        Client {
            cluster,
            sockets: Sockets::with_timeout(options.request_timeout),
            options,
            burst: Burst::default(),
            last: 0,
            manual: Manual::default(),
            open: LargeSet::new(),
            inputs: Map::new(),
            positions: Map::new(),
            again: 0,
            last_again: None,
        }
    }

    /// Returns the number of inputs without a result.
    pub fn open(&self) -> usize {
        self.open.len()
    }

    /// Returns the number of inputs with a result.
    pub fn results(&self) -> u64 {
        self.last - self.open.len() as u64
    }

    /// Returns the number of each input, and whether it has a result.
    pub(super) fn inputs(&self) -> impl Iterator<Item = (u64, bool)> {
        (1..=self.last).map(|input| (input, !self.open.contains(&input)))
    }

    /// Returns the last input that it has counted twice.
    pub fn last_again(&self) -> Option<u64> {
        self.last_again
    }

    fn wait_for_next(&mut self, ctx: &mut Context<Self>) {
        let scheduled = self.last - self.manual.count();
        if self.options.records != 0 && scheduled >= self.options.records {
            return;
        }
        if let Some((next, after)) = self.options.arrivals.next(scheduled, &mut self.burst, ctx) {
            self.last = self.manual.count() + next - 1;
            ctx.set_timer(ClientTimer::Next, after);
        }
    }

    fn write_next(&mut self, ctx: &mut Context<Self>) {
        self.last += 1;
        let (operation, partition) = (self.last, self.last % self.options.partitions);
        self.open.insert(operation);
        ctx.invoke(operation, partition);
        ctx.report_timeout(operation, self.options.request_timeout);
        let inputs = self.inputs.entry(partition).or_default();
        inputs.records.push_back(RequestId { client: ctx.id(), operation });
        if inputs.in_flight == 0 {
            self.produce(partition, ctx);
        }
        if !self.options.arrivals.is_closed(ctx) {
            ctx.mark(RequestId { client: ctx.id(), operation }, Mark::OpenLoop);
            if !self.manual.contains(operation) {
                self.wait_for_next(ctx);
            }
        }
    }

    /// Writes the waiting inputs, or those of the open request again.
    fn produce(&mut self, partition: Partition, ctx: &mut Context<Self>) {
        let inputs = self.inputs.entry(partition).or_default();
        if inputs.in_flight == 0 {
            inputs.in_flight = inputs.records.len();
        }
        if inputs.in_flight > 0 {
            let message = Message::Produce {
                partition: TopicPartition::Input(partition),
                producer: ProducerEpoch { id: ctx.id(), epoch: 0 },
                sequence: inputs.sequence + 1,
                is_idempotent: self.options.enable_idempotence,
                is_transactional: false,
                records: inputs.records.iter().take(inputs.in_flight).copied().collect(),
            };
            self.sockets.request(self.cluster.leader(TopicPartition::Input(partition)), message, ctx);
            ctx.set_timer(ClientTimer::Produce(partition), self.options.retry_interval);
        }
    }

    fn on_written(&mut self, partition: Partition, sequence: u64, ctx: &mut Context<Self>) {
        let inputs = self.inputs.entry(partition).or_default();
        if sequence == inputs.sequence + inputs.in_flight as u64 && inputs.in_flight > 0 {
            inputs.records.drain(..std::mem::take(&mut inputs.in_flight));
            inputs.sequence = sequence;
            ctx.cancel_timer(&ClientTimer::Produce(partition));
            self.produce(partition, ctx);
        }
    }

    fn fetch(&mut self, partition: Partition, ctx: &mut Context<Self>) {
        let message = Message::Fetch {
            partition: TopicPartition::Output(partition),
            offset: self.positions.get(&partition).copied().unwrap_or(0),
            isolation_level: self.options.isolation_level,
        };
        self.sockets.request(self.cluster.leader(TopicPartition::Output(partition)), message, ctx);
        ctx.set_timer(ClientTimer::Fetch(partition), self.options.retry_interval);
    }

    /// Counts a result. Others than its own are not for this client.
    fn count(&mut self, RequestId { client, operation }: RequestId, ctx: &mut Context<Self>) {
        if client != ctx.id() {
            return;
        }

        ctx.report_fact(WasProcessed(RequestId { client, operation }));
        if self.open.remove(&operation) {
            ctx.respond(operation, Outcome::Ok, ());
            if !self.manual.contains(operation) && self.options.arrivals.is_closed(ctx) {
                self.wait_for_next(ctx);
            }
        } else {
            self.again += 1;
            self.last_again = Some(operation);
            ctx.durable_gauge(COUNTED_AGAIN, self.again);
        }
    }

    fn on_response(&mut self, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::ProduceResponse { partition: TopicPartition::Input(partition), sequence, .. } => {
                self.on_written(partition, sequence, ctx);
            }
            Message::FetchResponse {
                partition: TopicPartition::Output(partition),
                offset,
                records,
                next,
                ..
            } if offset == self.positions.get(&partition).copied().unwrap_or(0) => {
                self.positions.insert(partition, next);
                records.into_iter().for_each(|(_, value)| self.count(value, ctx));
                self.fetch(partition, ctx);
            }
            _ => {}
        }
    }
}

impl Process for Client {
    type Message = Message;
    type Timer = ClientTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.wait_for_next(ctx);
        (0..self.options.partitions).for_each(|partition| self.fetch(partition, ctx));
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        for message in self.sockets.responses(from, message, ctx) {
            self.on_response(message, ctx);
        }
    }

    fn on_timer(&mut self, timer: ClientTimer, ctx: &mut Context<Self>) {
        match timer {
            ClientTimer::Next => self.write_next(ctx),
            ClientTimer::Produce(partition) => self.produce(partition, ctx),
            ClientTimer::Fetch(partition) => self.fetch(partition, ctx),
            ClientTimer::Transport(timer) => _ = self.sockets.on_timer(timer, ctx),
        }
    }

    netsplit_models_common::close_on_kill!(sockets);

    /// Stops: it has lost its numbers and counts.
    fn on_restart(&mut self, _: &mut Context<Self>) {
        self.manual.refuse();
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        self.manual.requests()
    }

    fn on_manual_request(&mut self, _: &str, ctx: &mut Context<Self>) {
        self.manual.add(self.last + 1);
        self.write_next(ctx);
    }

    fn load_timer(&self) -> Option<&'static str> {
        Some("Next")
    }
}

//! A producer: sends each record to the leader of its partition, until it is acknowledged.
//!
//! It has one request in flight for each partition. Records that come meanwhile wait, and go together in the next request, so
//! they stay in order and share a sync. Kafka allows five requests in flight, and so needs sequence numbers without gaps.
//!
//! A request without an answer after `request_timeout` closes its connection. All requests on a closed connection are in doubt: the
//! producer asks who leads, and sends their records again.

use super::leaders::Leaders;
use super::{Acks, Message, Partition, Record};
use crate::manual::Manual;
use netsplit::client::{Arrivals, Burst, RequestId};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Map};
use netsplit::process::{Mark, Outcome};
use netsplit_models_common::transport::{self, Event, Sockets};
use std::time::Duration;

/// The options of a producer.
#[derive(Clone, Debug, Hash)]
#[allow(missing_docs, reason = "Kafka's documentation has most of them under these names")]
pub struct ProducerOptions {
    pub partitions: u64,
    pub acks: Acks,
    /// Lets the leader recognise records that are sent again. As in Kafka, only with `acks = "all"`.
    pub enable_idempotence: bool,
    /// The largest number of records in a request.
    pub batch_size: usize,
    pub request_timeout: Duration,
    pub retry_backoff: Duration,
    pub delivery_timeout: Duration,
    /// When the application sends records.
    pub arrivals: Arrivals,
    /// The number of records; zero for no limit.
    pub records: u64,
    /// The number of keys, which records have in turn.
    pub keys: u64,
}

/// The timers of a producer.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum ProducerTimer {
    /// The application sends the next record.
    Next,
    /// The request for a partition has no answer in time, or was refused a while ago.
    Retry(Partition),
    /// Gives up a record.
    Expire(u64),
    /// A timer of its connections.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(ProducerTimer);

/// The operation of the application.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
#[allow(missing_docs, reason = "the name says what it is")]
pub struct Send {
    pub key: u64,
}

/// A record without an outcome.
#[derive(Clone, Copy, Debug, Hash)]
struct Open {
    key: u64,
    partition: Partition,
    /// A request with it was not answered, so it may be in the log.
    in_doubt: bool,
}

/// A request without an answer.
#[derive(Clone, Copy, Debug, Hash)]
struct Request {
    leader: NodeId,
    /// The sequence number of its last record.
    sequence: u64,
}

/// A producer, with the application that uses it.
#[derive(Clone, Debug, Hash)]
pub struct Producer {
    pub(super) options: ProducerOptions,
    leaders: Leaders,
    sockets: Sockets<Message>,
    burst: Burst,
    /// The sequence number of the last record.
    sequence: u64,
    manual: Manual,
    is_over: bool,
    open: LargeMap<u64, Open>,
    in_flight: Map<Partition, Request>,
    last_acknowledged: Map<Partition, u64>,
}

impl Producer {
    /// Creates a producer.
    pub fn new(brokers: &[NodeId], options: ProducerOptions) -> Self {
        Producer {
            leaders: Leaders::new(brokers, options.partitions),
            sockets: Sockets::with_timeout(options.request_timeout),
            options,
            burst: Burst::default(),
            sequence: 0,
            manual: Manual::default(),
            is_over: false,
            open: LargeMap::new(),
            in_flight: Map::new(),
            last_acknowledged: Map::new(),
        }
    }

    /// Returns the sequence number of the record that was acknowledged last, for each partition. With `acks = "none"` there is
    /// none.
    pub fn last_acknowledged(&self) -> &Map<Partition, u64> {
        &self.last_acknowledged
    }

    /// Returns the number of records without an outcome.
    pub fn open(&self) -> usize {
        self.open.len()
    }

    /// Returns whether it has sent all its records, and each has an outcome.
    pub fn is_done(&self) -> bool {
        self.is_over && self.open.is_empty()
    }

    fn wait_for_next(&mut self, ctx: &mut Context<Self>) {
        let scheduled = self.sequence - self.manual.count();
        self.is_over = self.options.records != 0 && scheduled >= self.options.records;
        if self.is_over {
            return;
        }
        match self.options.arrivals.next(scheduled, &mut self.burst, ctx) {
            None => self.is_over = true,
            Some((next, after)) => {
                self.sequence = self.manual.count() + next - 1;
                ctx.set_timer(ProducerTimer::Next, after);
            }
        }
    }

    fn send_next(&mut self, ctx: &mut Context<Self>) {
        let key = self.sequence % self.options.keys;
        let partition = key % self.options.partitions;
        self.sequence += 1;
        self.open.insert(self.sequence, Open { key, partition, in_doubt: false });
        // It reports no timeout: as a deadline, Kafka's default of 30 s for a batch would hide every failover.
        ctx.invoke(self.sequence, Send { key });
        let id = RequestId { client: ctx.id(), operation: self.sequence };
        ctx.mark(id, Mark::Queued);
        ctx.set_timer(ProducerTimer::Expire(self.sequence), self.options.delivery_timeout);
        if !self.in_flight.contains_key(&partition) {
            self.produce(partition, ctx);
        }
        if !self.options.arrivals.is_closed(ctx) {
            ctx.mark(id, Mark::OpenLoop);
            if !self.manual.contains(self.sequence) {
                self.wait_for_next(ctx);
            }
        }
    }

    /// Enabled while no request for the partition is in flight.
    fn produce(&mut self, partition: Partition, ctx: &mut Context<Self>) {
        let open = self.open.iter().filter(|(_, open)| open.partition == partition);
        let record = |(&operation, open): (&u64, &Open)| {
            let id = RequestId { client: ctx.id(), operation };
            Record { id, key: open.key, leader_epoch: 0 }
        };
        let records: Vec<Record> = open.take(self.options.batch_size).map(record).collect();
        let Some(sequence) = records.last().map(|record| record.id.operation) else { return };
        let (leader, acks) = (self.leaders.find(partition, ctx), self.options.acks);
        let is_idempotent = self.options.enable_idempotence && acks == Acks::All;
        self.sockets.request(leader, Message::Produce { partition, acks, is_idempotent, records }, ctx);
        if acks == Acks::None {
            self.close_up_to(partition, sequence, ctx);
        } else {
            self.in_flight.insert(partition, Request { leader, sequence });
            ctx.set_timer(ProducerTimer::Retry(partition), self.options.request_timeout);
        }
    }

    /// Enabled for the open request.
    fn on_acknowledged(&mut self, partition: Partition, sequence: u64, ctx: &mut Context<Self>) {
        if self.in_flight.get(&partition).is_some_and(|request| request.sequence == sequence) {
            self.last_acknowledged.insert(partition, sequence);
            self.in_flight.remove(&partition);
            ctx.cancel_timer(&ProducerTimer::Retry(partition));
            self.close_up_to(partition, sequence, ctx);
            self.produce(partition, ctx);
        }
    }

    /// The request is sent again after a while.
    fn on_refused(&mut self, partition: Partition, ctx: &mut Context<Self>) {
        if self.in_flight.remove(&partition).is_some() {
            ctx.set_timer(ProducerTimer::Retry(partition), self.options.retry_backoff);
        }
    }

    /// A request for the partition was refused a while ago, or has no answer in time.
    fn on_retry(&mut self, partition: Partition, ctx: &mut Context<Self>) {
        let Some(&Request { leader, .. }) = self.in_flight.get(&partition) else {
            return self.produce(partition, ctx);
        };
        self.sockets.close(leader, ctx);
        self.on_closed(leader, ctx);
    }

    /// The connection to a broker is over. The partitions that it leads ask another one.
    fn on_closed(&mut self, broker: NodeId, ctx: &mut Context<Self>) {
        for partition in 0..self.options.partitions {
            let is_asked = self.in_flight.get(&partition).is_some_and(|request| request.leader == broker);
            if is_asked || self.leaders.is(partition, broker) {
                self.leaders.avoid(partition, broker, ctx);
            }
            if is_asked {
                self.doubt(partition);
                self.on_refused(partition, ctx);
            }
        }
    }

    /// Records of the partition may be in the log, though nobody has said so.
    fn doubt(&mut self, partition: Partition) {
        let of_partition = self.open.values_mut().filter(|open| open.partition == partition);
        of_partition.for_each(|open| open.in_doubt = true);
    }

    fn close_up_to(&mut self, partition: Partition, sequence: u64, ctx: &mut Context<Self>) {
        let open = self.open.range(..=sequence).filter(|(_, open)| open.partition == partition);
        let done: Vec<u64> = open.map(|(&sequence, _)| sequence).collect();
        done.into_iter().for_each(|sequence| self.close(sequence, Outcome::Ok, ctx));
    }

    fn close(&mut self, sequence: u64, outcome: Outcome, ctx: &mut Context<Self>) {
        self.open.remove(&sequence);
        ctx.cancel_timer(&ProducerTimer::Expire(sequence));
        ctx.respond(sequence, outcome, ());
        if !self.manual.contains(sequence) && self.options.arrivals.is_closed(ctx) {
            self.wait_for_next(ctx);
        }
    }

    fn on_response(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::ProduceResponse { partition, sequence } => {
                self.leaders.set(partition, Some(from));
                self.on_acknowledged(partition, sequence, ctx);
            }
            Message::NotEnoughReplicas { partition } => self.on_refused(partition, ctx),
            Message::NotLeaderOrFollower { partition, leader } => {
                self.leaders.set(partition, leader);
                self.on_refused(partition, ctx);
            }
            _ => {}
        }
    }
}

impl Process for Producer {
    type Message = Message;
    type Timer = ProducerTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.wait_for_next(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Frame(frame) = message else { return };
        for event in self.sockets.receive(from, *frame, ctx) {
            match event {
                Event::Packet(message) => self.on_response(from, message, ctx),
                Event::Opened | Event::Closed => self.on_closed(from, ctx),
            }
        }
    }

    fn on_timer(&mut self, timer: ProducerTimer, ctx: &mut Context<Self>) {
        match timer {
            ProducerTimer::Next => self.send_next(ctx),
            ProducerTimer::Retry(partition) => self.on_retry(partition, ctx),
            ProducerTimer::Transport(timer) => {
                if let Some(broker) = self.sockets.on_timer(timer, ctx) {
                    self.on_closed(broker, ctx);
                }
            }
            ProducerTimer::Expire(sequence) => {
                let Open { partition, in_doubt, .. } = self.open[&sequence];
                match in_doubt || self.in_flight.contains_key(&partition) {
                    true => self.close(sequence, Outcome::Unknown, ctx),
                    false => self.close(sequence, Outcome::Failed, ctx),
                }
            }
        }
    }

    netsplit_models_common::close_on_kill!(sockets);

    /// Sends no more: it has lost its numbers, and must not use them for other records.
    fn on_restart(&mut self, _: &mut Context<Self>) {
        self.manual.refuse();
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        self.manual.requests()
    }

    fn on_manual_request(&mut self, _: &str, ctx: &mut Context<Self>) {
        self.manual.add(self.sequence + 1);
        self.send_next(ctx);
    }

    fn load_timer(&self) -> Option<&'static str> {
        Some("Next")
    }
}

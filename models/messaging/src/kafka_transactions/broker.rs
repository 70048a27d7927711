//! A broker: leads some partitions of both topics.

use super::log::{Entry, IsolationLevel, Log, ProducerEpoch};
use super::{Message, TopicPartition};
use crate::kafka::Offset;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit_models_common::transport::{self, Sockets};

/// A broker.
#[derive(Clone, Debug, Default, Hash)]
pub struct Broker {
    logs: Map<TopicPartition, Log>,
    /// The last fetch of each reader, if it has no answer yet.
    waiting: Map<(NodeId, TopicPartition), (Offset, IsolationLevel)>,
    sockets: Sockets<Message>,
}

impl Broker {
    /// Returns the logs of its partitions.
    pub fn logs(&self) -> &Map<TopicPartition, Log> {
        &self.logs
    }

    /// Changes a log. Messages that are sent after this wait until the change is durable.
    fn append(&mut self, partition: TopicPartition, entries: Vec<Entry>, ctx: &mut Context<Self>) {
        if !entries.is_empty() {
            ctx.append(&(partition, &entries));
            ctx.sync();
        }
        let log = self.logs.entry(partition).or_default();
        entries.into_iter().for_each(|entry| log.append(entry));
    }

    /// Appends records, without those that an idempotent producer has sent again. Refuses earlier epochs of the producer.
    fn on_produce(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Produce {
            partition,
            producer,
            sequence: first,
            is_idempotent,
            is_transactional,
            records,
        } = message
        else {
            return;
        };
        let (last_epoch, last) = self.logs.entry(partition).or_default().last(producer.id);
        let epoch = producer.epoch;
        if epoch < last_epoch {
            return self.sockets.answer(from, Message::Fenced { epoch }, ctx);
        }
        let has = |sequence| is_idempotent && epoch == last_epoch && sequence <= last;
        let new = (first..).zip(&records).filter(|(sequence, _)| !has(*sequence));
        let entry =
            |(sequence, &value): (u64, &_)| Entry::Record { producer, sequence, is_transactional, value };
        self.append(partition, new.map(entry).collect(), ctx);
        let sequence = first + records.len() as u64 - 1;
        self.sockets.answer(from, Message::ProduceResponse { partition, epoch, sequence }, ctx);
    }

    /// Ends a transaction. From now on, the log refuses requests of its epoch.
    fn on_marker(
        &mut self,
        from: NodeId,
        partition: TopicPartition,
        producer: ProducerEpoch,
        commits: bool,
        ctx: &mut Context<Self>,
    ) {
        if producer.epoch > self.logs.entry(partition).or_default().last(producer.id).0 {
            self.append(partition, vec![Entry::Marker { producer, commits }], ctx);
        }
        self.sockets.answer(from, Message::WriteTxnMarkersResponse { partition, producer }, ctx);
    }

    /// Answers those for whom there is something to read now.
    fn answer_fetches(&mut self, ctx: &mut Context<Self>) {
        let logs = &self.logs;
        self.waiting.retain(|&(reader, partition), &mut (offset, isolation_level)| {
            let read = logs.get(&partition).map(|log| log.read(offset, isolation_level));
            let Some((records, next)) = read.filter(|(_, next)| *next > offset) else { return true };
            self.sockets.answer(reader, Message::FetchResponse { partition, offset, records, next }, ctx);
            false
        });
    }
}

impl Process for Broker {
    type Message = Message;
    type Timer = transport::Timer;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        for message in self.sockets.requests(from, message, ctx) {
            match message {
                Message::Produce { .. } => self.on_produce(from, message, ctx),
                Message::WriteTxnMarkers { partition, producer, commits } => {
                    self.on_marker(from, partition, producer, commits, ctx);
                }
                Message::Fetch { partition, offset, isolation_level } => {
                    self.waiting.insert((from, partition), (offset, isolation_level));
                }
                _ => {}
            }
        }
        self.answer_fetches(ctx);
    }

    fn on_timer(&mut self, timer: transport::Timer, ctx: &mut Context<Self>) {
        self.sockets.on_timer(timer, ctx);
    }

    netsplit_models_common::close_on_kill!(sockets);

    /// Reads its logs. A torn entry was never synced.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.sockets.restart(ctx);
        for (partition, entries) in ctx.log::<(TopicPartition, Vec<Entry>)>().flatten() {
            let log = self.logs.entry(partition).or_default();
            entries.into_iter().for_each(|entry| log.append(entry));
        }
    }
}

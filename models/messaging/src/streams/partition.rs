//! A partition of the log: keeps all events, so that sources can read them again.

use super::{Message, Record};
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::LargeSet;
use netsplit::simulation::time::Time;

/// The gauge with the number of events that the source has not read.
pub const UNREAD: &str = "unread events";

/// A partition of the log.
#[derive(Clone, Debug, Default, Hash)]
pub struct Partition {
    records: Vec<Record>,
    ids: LargeSet<RequestId>,
    /// The offset that was last asked for. After a restart, it is unknown until the next fetch.
    read: Option<u64>,
    /// The largest number of records in an answer.
    max_poll_records: usize,
}

impl Partition {
    /// Creates an empty partition.
    pub fn new(max_poll_records: usize) -> Self {
        Partition { max_poll_records, read: Some(0), ..Partition::default() }
    }

    fn on_produce(&mut self, record: Record, ctx: &mut Context<Self>) {
        if self.ids.insert(record.id) {
            self.records.push(record);
            ctx.append(&record);
            ctx.sync();
        }
    }

    fn on_fetch(&mut self, from: NodeId, offset: u64, ctx: &mut Context<Self>) {
        self.read = Some(offset);
        let records =
            self.records.iter().skip(offset as usize).take(self.max_poll_records).copied().collect();
        ctx.send(from, Message::Fetched { offset, records, at: ctx.now() - Time::ZERO });
    }
}

impl Process for Partition {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Produce(record) => self.on_produce(record, ctx),
            Message::Fetch { offset } => self.on_fetch(from, offset, ctx),
            _ => {}
        }
        if let Some(read) = self.read {
            ctx.durable_gauge(UNREAD, (self.records.len() as u64).saturating_sub(read));
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        // A torn record was never read.
        self.records = ctx.log().flatten().collect();
        self.ids = self.records.iter().map(|record: &Record| record.id).collect();
        self.read = None;
    }
}

//! The trace of a run: its records as rows, linked with each other, and a sentence for each.
//!
//! Reports, replays, explanations, diagrams, exports and the trace viewer select rows and draw them. None of them pairs records.

mod changes;
mod earlier;
mod links;
mod operation;
mod past;
mod reasons;
#[cfg(feature = "plot")]
mod repetitions;
mod texts;
mod words;

pub(crate) use changes::Gap;
pub(crate) use earlier::{Earlier, Kept};
pub(crate) use links::{Deferred, HitByFault, Stopped};
pub use reasons::{Explanation, Symptom};
pub use texts::Label;
pub(crate) use texts::{LONGEST, shortened};
pub(crate) use words::{COPY, TEMPLATES};

use super::record::DropReason;
use crate::base::index::Index;
use crate::base::names::{Listed, Names, Prefixes};
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::base::time::{Duration, Time};
use crate::faults::fault::{Fault, InForce};
use crate::network::Address;
use crate::nodes::client::RequestId;
use std::any::TypeId;
use std::sync::{Arc, OnceLock};

/// An observer that links the records of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Trace {
    pub(crate) nodes: Vec<Node>,
    pub(crate) rows: Vec<Row>,
    pub(crate) texts: texts::Texts,
    /// The row of each event with a number. The first has the number 1.
    pub(crate) events: Vec<usize>,
    /// The faults and repairs, by their rows.
    pub(crate) faults: Map<usize, Fault>,
    /// Unlike the rows, these two go on when the trace is full.
    pub(crate) in_force: InForce<usize>,
    pub(crate) end: Time,
    /// When it reached its bounds.
    pub(crate) full: Option<Time>,
    /// The texts of [minor](super::record::is_minor) messages and timers.
    pub(crate) minor: Set<u32>,
    /// The texts of timers that have a source location.
    pub(crate) located: Set<u32>,
    /// The kinds of the messages whose labels begin with another word, by their texts.
    pub(crate) kinds: Map<u32, String>,
    pub(crate) label: Option<Label>,
    /// Logs may differ between two runs of a seed, so comparisons leave them out.
    pub(crate) ignores_logs: bool,
    pub(crate) detail: Detail,
    /// The length of all whole states so far.
    state_bytes: usize,
    gap: Gap,
    /// The number of the first event in the gap, once that has begun.
    gap_start: Option<u64>,
    /// The rows that sent messages, invoked operations and set timers.
    sent: Index<Address, usize>,
    invoked: Index<RequestId, usize>,
    timers: Index<(NodeId, TypeId, u128), usize>,
    /// The operations that requests and replies name, by the rows that sent them.
    operations: Map<usize, RequestId>,
    /// When the messages arrived that had to wait for their nodes, by the rows that sent them.
    deferred: Index<usize, Time>,
    /// The rows that sent messages which a fault of their link has lost.
    hit: Set<usize>,
    /// The event in which a consumer has processed an operation.
    processed: Index<RequestId, usize>,
    /// The last report on the progress of an operation while it was open, with its node.
    progress: Index<RequestId, (NodeId, String)>,
    /// Servers that begin with timers, as for an election, may ignore requests until this first success.
    ready: Time,
    naming: OnceLock<Names>,
    late: OnceLock<Duration>,
    prefixes: Prefixes,
    /// A buffer for formatting.
    formatted: String,
}

/// How much a trace keeps of states and texts.
#[derive(Clone, Debug, Default)]
pub(crate) enum Detail {
    /// Statuses, but no states.
    Statuses,
    /// Also a row for each field that changes. Long texts are shortened, so that the trace fits into a page.
    #[default]
    Fields,
    /// Whole texts and states with these names, for a report. Old states give way to new ones beyond `max_bytes`.
    Whole { names: Names, max_bytes: usize },
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Node {
    pub(crate) name: String,
    pub(crate) is_client: bool,
    pub(crate) queue_capacity: Option<u64>,
    /// The text of where its tasks wait, if it is an async node.
    pub(crate) tasks: Option<u32>,
    /// The rows of its latest status and sync.
    status: Option<usize>,
    syncing: Option<usize>,
    states: changes::States,
}

/// One record. `viewer/format.md` has the meaning of `of`, `text` and `number` for each kind.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Row {
    pub(crate) time: Time,
    pub(crate) kind: Kind,
    pub(crate) node: NodeId,
    pub(crate) of: Option<usize>,
    pub(crate) text: u32,
    pub(crate) number: u64,
    pub(crate) lost: Option<DropReason>,
    /// The row that ends its message, timer, sync, operation, status or fault. A fault that takes no time ends itself.
    pub(crate) end: Option<usize>,
    /// The row of the event whose effect it is, or else its own.
    pub(crate) event: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Started,
    Sent,
    Duplicated,
    Dropped,
    Delivered,
    Set,
    Fired,
    Syncing,
    Synced,
    Fault,
    Noted,
    Invoked,
    Responded,
    Waits,
    Gauge,
    Field,
    Status,
    Tasks,
}

/// A message or its duplicate, with its fate.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Message<'t> {
    pub(crate) address: Address,
    pub(crate) text: &'t str,
    pub(crate) is_copy: bool,
    /// The rows that sent the original, and that delivered or dropped this one.
    pub(crate) sent: usize,
    pub(crate) end: Option<usize>,
    pub(crate) lost: Option<DropReason>,
}

impl Trace {
    pub(crate) fn new(detail: Detail) -> Trace {
        Trace { detail, ..Trace::default() }
    }

    /// Creates a trace with whole texts and states, and without logs.
    pub(crate) fn whole(names: Names) -> Trace {
        Trace { ignores_logs: true, ..Trace::new(Detail::Whole { names, max_bytes: usize::MAX }) }
    }

    pub(crate) fn with_gap(self, gap: Gap) -> Trace {
        Trace { gap, ..self }
    }

    pub(crate) fn names(&self) -> Vec<&str> {
        self.nodes.iter().map(|node| node.name.as_str()).collect()
    }

    /// Returns the names that texts have in place of ids.
    pub(crate) fn naming(&self) -> Names {
        if let Detail::Whole { names, .. } = &self.detail {
            return names.clone();
        }
        self.naming.get_or_init(|| Names::new(Arc::new(Listed::new(&self.names(), &self.prefixes)))).clone()
    }

    pub(crate) fn is_client(&self, node: NodeId) -> bool {
        self.nodes[node.index()].is_client
    }

    /// Returns the rows of one kind, with their indices.
    pub(crate) fn rows_of(&self, kind: Kind) -> impl Iterator<Item = (usize, &Row)> {
        self.rows.iter().enumerate().filter(move |(_, row)| row.kind == kind)
    }

    /// Returns the number of rows up to a time.
    pub(crate) fn rows_until(&self, time: Time) -> usize {
        self.rows.partition_point(|row| row.time <= time)
    }

    /// Returns the number of a row's event, or else of the last one before it.
    pub(crate) fn number(&self, row: usize) -> u64 {
        self.events.partition_point(|event| *event <= row) as u64
    }

    /// Returns when the subject of a row ends, or else the run.
    pub(crate) fn until(&self, row: &Row) -> Time {
        row.end.map_or(self.end, |end| self.rows[end].time).max(row.time)
    }

    /// Returns the message that a row sends, duplicates, delivers or drops.
    pub(crate) fn message(&self, index: usize) -> Option<Message<'_>> {
        let row = &self.rows[index];
        let (sent, end, is_copy) = match row.kind {
            Kind::Sent => (index, row.end, false),
            Kind::Duplicated => (row.of?, row.end, true),
            Kind::Delivered | Kind::Dropped => (row.of?, Some(index), row.number == 1),
            _ => return None,
        };
        let Row { node, of, number, .. } = self.rows[sent];
        let address = Address { from: node, to: NodeId::new(of?), number };
        let lost = end.and_then(|end| self.rows[end].lost);
        Some(Message { address, text: self.text(sent), is_copy, sent, end, lost })
    }

    /// Returns the message that a row delivers or drops.
    pub(crate) fn fate(&self, row: usize) -> Option<Message<'_>> {
        self.message(row).filter(|message| message.end == Some(row))
    }

    /// Returns the nodes that take part in a row.
    pub(crate) fn nodes_of(&self, row: usize) -> Vec<NodeId> {
        match self.message(row) {
            Some(Message { address, .. }) => vec![address.from, address.to],
            None => self.faults.get(&row).map_or(vec![self.rows[row].node], Fault::nodes),
        }
    }
}

//! A text drawing of a run or of a part of it: a column for each node, time downward, an arrow for each message.

mod decisive;
mod drawing;
mod excerpt;
mod faults;
mod parts;
mod past;
mod round;
mod stall;
mod subject;

pub(crate) use past::Moment;
pub(crate) use subject::{Topic, mentions};

use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::network::Address;
use crate::observe::record::{DropReason, Observer, Record, What, is_minor};
use crate::protocol::process::AnyValue;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// The number of lines that are kept, unless the whole run is.
const LINES: usize = 24;

/// An observer that draws the end of a run.
#[derive(Clone, Debug, Default)]
pub struct Story {
    names: Map<NodeId, String>,
    clients: Set<NodeId>,
    /// The name of the part of each node that is [folded](Self::fold).
    parts: Map<NodeId, String>,
    /// The number of lines when each node began its last sync. Only recorded if the whole run is kept.
    syncing: Map<NodeId, usize>,
    lines: VecDeque<StoryLine>,
    /// Whether all lines are kept, and not only the last ones.
    is_whole: bool,
    /// The number of [events](What::is_event) so far.
    events: u64,
    /// The number of lines that were not kept.
    forgotten: usize,
    /// The number of lines when each message was sent. Only recorded if the whole run is kept.
    sent: BTreeMap<Address, usize>,
    /// The time at which each of these messages was sent.
    sent_at: BTreeMap<Address, Time>,
}

#[derive(Clone, Debug)]
struct StoryLine {
    time: Time,
    /// The number of its event. A note has that of the event before it.
    number: u64,
    event: StoryEvent,
    /// A [minor](is_minor) line is not drawn, but still links causes with their effects.
    is_minor: bool,
}

#[derive(Clone, Debug)]
enum StoryEvent {
    Arrow {
        address: Address,
        copy: bool,
        message: Arc<dyn AnyValue>,
        lost: Option<DropReason>,
    },
    Timer {
        node: NodeId,
        timer: Arc<dyn AnyValue>,
    },
    /// It completes the last event of its node, unless the node has handled others meanwhile. Then it is an event of its own, and
    /// `begun` is the number of lines when the sync began.
    Synced {
        node: NodeId,
        begun: Option<usize>,
    },
    Note {
        node: NodeId,
        text: String,
    },
    /// `lost` describes the writes that the fault lost.
    Fault {
        fault: Fault,
        lost: String,
    },
}

impl Observer for Story {
    fn wants_logs(&self) -> bool {
        true
    }

    fn observe(&mut self, record: Record<'_>) {
        self.events += u64::from(record.what.is_event());
        let event = match record.what {
            What::Added { node, name, client } => {
                self.names.insert(node, name.to_string());
                self.clients.extend(client.then_some(node));
                return;
            }
            What::Sent { address, .. } => {
                if self.is_whole {
                    self.sent.insert(address, self.lines.len());
                    self.sent_at.insert(address, record.time);
                }
                return;
            }
            What::Delivered { address, copy, message } => {
                StoryEvent::Arrow { address, copy, message: message.to_shared(), lost: None }
            }
            What::Dropped { address, copy, message, reason } => {
                StoryEvent::Arrow { address, copy, message: message.to_shared(), lost: Some(reason) }
            }
            What::Fired { node, timer } => StoryEvent::Timer { node, timer: timer.to_shared() },
            What::Syncing { node, .. } if self.is_whole => {
                self.syncing.insert(node, self.lines.len());
                return;
            }
            What::Synced { node } => {
                let is_overtaken =
                    |begun: &usize| self.lines.range(begun..).any(|line| line.handler() == Some(node));
                StoryEvent::Synced { node, begun: self.syncing.get(&node).copied().filter(is_overtaken) }
            }
            What::Noted { node, text } => StoryEvent::Note { node, text: format!("\"{text}\"") },
            What::Fault { fault, lost_writes, .. } => {
                let lost = match lost_writes {
                    0 => String::new(),
                    1 => "1 write".to_string(),
                    more => format!("{more} writes"),
                };
                StoryEvent::Fault { fault: fault.clone(), lost }
            }
            _ => return,
        };
        let is_minor = match record.what {
            What::Delivered { message: value, .. } | What::Fired { timer: value, .. } => is_minor(value),
            _ => false,
        };
        if is_minor && !self.is_whole {
            return;
        }
        if self.lines.len() == LINES && !self.is_whole {
            self.lines.pop_front();
            self.forgotten += 1;
        }
        self.lines.push_back(StoryLine { time: record.time, number: self.events, event, is_minor });
    }
}

impl Story {
    /// Creates a story that keeps the whole run.
    pub fn whole() -> Self {
        Story { is_whole: true, ..Story::default() }
    }

    /// Forgets what has happened after `time`.
    pub(crate) fn end_at(&mut self, time: Time) {
        self.lines.truncate(self.lines_until(time));
        self.sent_at.retain(|_, sent| *sent <= time);
    }

    /// Returns whether a node handles an event in this line.
    pub(crate) fn is_event(&self, line: usize) -> bool {
        self.lines[line].handler().is_some()
    }

    /// Returns the number of lines.
    pub(crate) fn len(&self) -> usize {
        self.lines.len()
    }
}

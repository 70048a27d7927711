//! Records: the events of a run, passed to observers as they happen.
//!
//! Metrics, histories, digests and drawings are made from records and never read the world. Without observers,
//! nothing is recorded.

use crate::base::fingerprint::Fingerprinter;
use crate::base::node::NodeId;
use crate::base::sorted::LargeSet;
use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::network::Address;
use crate::nodes::client::RequestId;
use crate::nodes::process::{AnyValue, DiskEvent, Mark, Outcome, Status};
use crate::nodes::timing::Timing;
use crate::observe::print::print;
use std::any::Any;
use std::fmt::{self, Debug, Write};
use std::hash::Hash;
use std::time::Duration;

/// An event of a run, and its time.
#[derive(Clone, Copy, Debug)]
pub struct Record<'a> {
    /// The time.
    pub time: Time,
    /// The event.
    pub what: What<'a>,
}

/// The kinds of records. `copy` marks the duplicate of a message, which may arrive before the original.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs, reason = "the field names are self-explanatory")]
pub enum What<'a> {
    /// A node was added. An observer that is attached later receives this for all existing nodes.
    Added { node: NodeId, name: &'a str, client: bool },
    /// A node has started.
    Started { node: NodeId },
    /// A message was sent.
    Sent { address: Address, message: &'a dyn AnyValue },
    /// The network duplicated a message.
    Duplicated { address: Address },
    /// A message was dropped.
    Dropped { address: Address, copy: bool, message: &'a dyn AnyValue, reason: DropReason },
    /// A message was delivered.
    Delivered { address: Address, copy: bool, message: &'a dyn AnyValue },
    /// A timer expired.
    Fired { node: NodeId, timer: &'a dyn AnyValue },
    /// A node waits for a sync of this many writes.
    Syncing { node: NodeId, writes: usize },
    /// The sync that a node waited for is complete.
    Synced { node: NodeId },
    /// A fault happened. A crash lost this many writes; `lost_state` says whether it also lost process state,
    /// and is not part of the digest.
    Fault { fault: &'a Fault, lost_writes: usize, lost_state: bool },
    /// A process added a note to the trace.
    Noted { node: NodeId, text: &'a str },
    /// A client invoked an operation.
    Invoked { client: NodeId, operation: u64, value: &'a dyn AnyValue },
    /// An operation of a client has an outcome.
    Responded { client: NodeId, operation: u64, outcome: Outcome, value: &'a dyn AnyValue },
    /// An event waits for a paused node, which may be the end of its work. Not part of the digest.
    Waits { node: NodeId },
    /// A process set a gauge, or a fault reset it. Not part of the digest.
    Gauge { node: NodeId, name: &'static str, value: u64 },
    /// A node read a wall clock that is wrong, or set a timer on a clock that drifts. Not part of the digest.
    Misled { node: NodeId, by_timer: bool },
    /// A slow link delays a message. Not part of the digest.
    Slowed { address: Address },
    /// A process set a timer. Only for [observers of states](Observer::wants_states), and not part of the digest.
    Set { node: NodeId, timer: &'a dyn AnyValue, after: Duration },
    /// The state of a process after it has handled an event. Only for [observers of states](Observer::wants_states), and
    /// not part of the digest.
    State { node: NodeId, state: &'a dyn Debug, status: Option<&'a Status> },
    /// A handler drew random numbers. `count` is how many the node has drawn so far. Not part of the digest.
    Drew { node: NodeId, count: u64 },
}

impl What<'_> {
    /// Returns whether this is an event with a number. Reports, replays and the trace viewer count the same ones, from one.
    pub(crate) fn is_event(&self) -> bool {
        matches!(
            self,
            What::Started { .. }
                | What::Delivered { .. }
                | What::Dropped { .. }
                | What::Fired { .. }
                | What::Synced { .. }
                | What::Fault { .. }
        )
    }

    /// Returns whether this record only explains others and is therefore not part of the digest.
    pub(crate) fn only_explains(&self) -> bool {
        matches!(
            self,
            What::Waits { .. }
                | What::Gauge { .. }
                | What::Misled { .. }
                | What::Slowed { .. }
                | What::Set { .. }
                | What::State { .. }
                | What::Drew { .. }
        )
    }
}

/// Why a message was dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DropReason {
    /// The link lost it.
    Loss,
    /// A partition cut the link when the message was sent or when it arrived.
    Partition,
    /// The receiver was crashed.
    Crash,
    /// An [`Edit`](crate::fault::Edit) dropped it.
    Edit,
}

impl Record<'_> {
    /// Feeds the record to a hasher in the canonical form used for digests.
    pub(crate) fn feed(&self, hasher: &mut Fingerprinter) {
        self.time.hash(hasher);
        std::mem::discriminant(&self.what).hash(hasher);
        match self.what {
            What::Added { node, name, client } => (node, name, client).hash(hasher),
            What::Started { node } | What::Synced { node } | What::Waits { node } => node.hash(hasher),
            What::Sent { address, message } => {
                address.hash(hasher);
                message.feed(hasher);
            }
            What::Duplicated { address } | What::Slowed { address } => address.hash(hasher),
            What::Dropped { address, copy, message, reason } => {
                (address, copy).hash(hasher);
                message.feed(hasher);
                reason.hash(hasher);
            }
            What::Delivered { address, copy, message } => {
                (address, copy).hash(hasher);
                message.feed(hasher);
            }
            What::Fired { node, timer } => (node, timer.fingerprint()).hash(hasher),
            What::Syncing { node, writes } => (node, writes).hash(hasher),
            What::Fault { fault, lost_writes, .. } => (fault, lost_writes).hash(hasher),
            What::Misled { node, by_timer } => (node, by_timer).hash(hasher),
            What::Noted { node, text } => (node, text).hash(hasher),
            What::Invoked { client, operation, value } => {
                (client, operation, value.fingerprint()).hash(hasher);
            }
            What::Responded { client, operation, outcome, value } => {
                (client, operation, outcome, value.fingerprint()).hash(hasher);
            }
            What::Gauge { node, name, value } => (node, name, value).hash(hasher),
            What::Set { .. } | What::State { .. } | What::Drew { .. } => {}
        }
    }
}

/// An observer of a run.
pub trait Observer: Any {
    /// Called for each record, in order.
    fn observe(&mut self, record: Record<'_>);

    /// Called for each event on a disk while any disk has a fault. Not part of the digest.
    #[allow(unused_variables)]
    fn observe_disk(&mut self, node: NodeId, event: DiskEvent) {}

    /// Called for each write, with the name of its record, or `None` for an entry of the log. Not part of the digest.
    #[allow(unused_variables)]
    fn observe_write(&mut self, time: Time, node: NodeId, record: Option<&str>) {}

    /// Called for each [mark](crate::process::Context::mark) on an operation. Not part of the digest.
    #[allow(unused_variables)]
    fn observe_mark(&mut self, time: Time, operation: RequestId, mark: Mark) {}

    /// Called for each [fact](crate::process::Context::report_fact). Not part of the digest.
    #[allow(unused_variables)]
    fn observe_fact(&mut self, time: Time, node: NodeId, fact: &dyn AnyValue) {}

    /// Called for each report about a [named duration](crate::process::Context::start_duration). Not part of the digest.
    #[doc(hidden)]
    #[allow(unused_variables)]
    fn observe_timing(&mut self, time: Time, node: NodeId, timing: Timing) {}

    /// Returns whether the observer wants the events of `tracing` and `log` as [notes](What::Noted), with the feature `tracing`.
    /// They are not part of the digest.
    fn wants_logs(&self) -> bool {
        false
    }

    /// Returns whether the observer wants [`What::State`] and [`What::Set`], which take time to produce.
    fn wants_states(&self) -> bool {
        false
    }
}

/// Assigns operations to clients that have one operation open at a time, like the processes of Jepsen.
///
/// Client numbers start at zero on each node. An operation takes the lowest free number. Its outcome frees the
/// number, unless it is unknown: then the operation may still take effect, and the number is never used again.
///
/// Call [`invoked`](Self::invoked) and [`responded`](Self::responded) in the order of the records.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClientNumbers {
    /// Indexed by node.
    numbers: Vec<Numbers>,
}

#[derive(Clone, Debug, Default)]
struct Numbers {
    /// The lowest number that was never used.
    next: u32,
    free: LargeSet<u32>,
    /// The open operations, each with its number.
    taken: LargeSet<(u64, u32)>,
}

impl ClientNumbers {
    /// Returns the client number of an operation that is invoked now.
    pub(crate) fn invoked(&mut self, node: NodeId, operation: u64) -> u32 {
        self.numbers.resize_with(self.numbers.len().max(node.index() + 1), Numbers::default);
        let Numbers { next, free, taken } = &mut self.numbers[node.index()];
        let lowest = free.first().copied().unwrap_or(*next);
        if !free.remove(&lowest) {
            *next += 1;
        }
        taken.insert((operation, lowest));
        lowest
    }

    /// Ends an operation. Late responses change nothing.
    pub(crate) fn responded(&mut self, node: NodeId, operation: u64, outcome: Outcome) {
        let Some(numbers) = self.numbers.get_mut(node.index()) else { return };
        let Some(&(_, number)) = numbers.taken.range((operation, 0)..=(operation, u32::MAX)).next() else {
            return;
        };
        numbers.taken.remove(&(operation, number));
        if outcome != Outcome::Unknown {
            numbers.free.insert(number);
        }
    }
}

/// Returns the kind of a message: the first word of its `Debug` output. The rest is not formatted.
pub fn kind_of(message: &(impl Debug + ?Sized)) -> String {
    let mut kind = String::new();
    write_kind(message, &mut kind);
    kind
}

/// Returns whether a kind is the name of a type or variant. Other kinds, such as `7` and `true`, are data.
pub(crate) fn is_name(kind: &str) -> bool {
    kind.starts_with(char::is_uppercase)
}

/// Returns whether a message, timer or operation is minor, like an ACK of TCP.
///
/// Drawings fold minor messages and timers away, except for messages that are lost. A minor operation is measured, but neither
/// shrunk nor explained. A value is minor if it prints nothing under `{:-?}`, a flag that derived implementations ignore:
///
/// ```
/// # use std::fmt;
/// struct Ack;
/// impl fmt::Debug for Ack {
///     fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
///         if f.sign_minus() { Ok(()) } else { f.write_str("Ack") }
///     }
/// }
/// assert!(netsplit::observe::record::is_minor(&Ack) && !netsplit::observe::record::is_minor(&"Ack"));
/// ```
pub fn is_minor(value: &(impl Debug + ?Sized)) -> bool {
    struct Nothing;
    impl Write for Nothing {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            if text.is_empty() { Ok(()) } else { Err(fmt::Error) }
        }
    }
    write!(Nothing, "{value:-?}").is_ok()
}

/// Returns the `Debug` output of a value, with an ellipsis if it is longer than `longest` bytes. The time is bounded, too: the rest
/// of a long list or map is not visited.
pub fn text_up_to(value: &dyn Debug, longest: usize) -> String {
    let mut text = String::new();
    if !print(value, &mut text, longest) {
        text.push('…');
    }
    text
}

/// Appends the [kind](kind_of) of a message to `kind`.
pub(crate) fn write_kind(message: &(impl Debug + ?Sized), kind: &mut String) {
    struct FirstWord<'a>(&'a mut String);
    impl Write for FirstWord<'_> {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            // Random walks call this for every event. Nearly all names are ASCII letters, and one of these follows them.
            if matches!(text, "(" | " { ") {
                return Err(fmt::Error);
            }
            let letters = text.bytes().take_while(u8::is_ascii_alphabetic).count();
            if letters == text.len() {
                return self.0.write_str(text);
            }
            let rest = text[letters..].find(|c: char| !c.is_alphanumeric() && c != '_');
            let end = rest.map_or(text.len(), |rest| letters + rest);
            self.0.push_str(&text[..end]);
            if end < text.len() { Err(fmt::Error) } else { Ok(()) }
        }
    }
    // The error only stops the formatter.
    let _ = write!(FirstWord(kind), "{message:?}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kind_of_a_message_is_the_first_word_of_its_debug() {
        #[derive(Debug)]
        #[allow(dead_code)]
        enum Message {
            Prepare { ballot: u8 },
            Accepted(u8),
            Stop,
        }
        let kinds =
            [Message::Prepare { ballot: 1 }, Message::Accepted(1), Message::Stop].map(|m| kind_of(&m));
        assert_eq!(kinds, ["Prepare", "Accepted", "Stop"]);
    }

    #[test]
    fn an_unknown_outcome_retires_its_client_number() {
        let (mut numbers, node) = (ClientNumbers::default(), NodeId::new(4));
        assert_eq!([1, 2, 3].map(|operation| numbers.invoked(node, operation)), [0, 1, 2]);
        numbers.responded(node, 2, Outcome::Unknown);
        numbers.responded(node, 1, Outcome::Ok);
        // A late response to operation 2 changes nothing.
        numbers.responded(node, 2, Outcome::Ok);
        assert_eq!([4, 5].map(|operation| numbers.invoked(node, operation)), [0, 3]);
        assert_eq!(numbers.invoked(NodeId::new(5), 1), 0);
    }
}

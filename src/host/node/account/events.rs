//! The observer that keeps the events from which an account is chosen.

use super::exchanges::Exchanges;
use crate::colors::without_colors;
use crate::node::ip_faults::Unsent;
use crate::notes::{Note, Printed};
use crate::operations::FailedRequest;
use crate::packet::{Packet, Purpose, Segment};
use crate::wire::{Label, Topic};
use netsplit::fault::Fault;
use netsplit::observe::record::{DropReason, Observer, Record, What, is_minor, kind_of, text_up_to};
use netsplit::process::AnyValue;
use netsplit::simulation::NodeId;
use netsplit::simulation::time::Time;
use netsplit_linux::ThreadEvent;

/// Messages and operations are kept up to this length.
pub(super) const LONGEST: usize = 70;

#[derive(Default)]
pub(super) struct Events {
    /// Without those of threads, which show by their events.
    pub(super) faults: Vec<(Time, Fault)>,
    pub(super) threads: Vec<(Time, NodeId, ThreadEvent)>,
    /// The lines that programs have printed.
    pub(super) lines: Vec<Line>,
    /// The events, test commands and failed assertions of a harness.
    pub(super) harness: Vec<(Note, Line)>,
    /// The changes of files that crashes have discarded, each at the restart of its node.
    pub(super) discarded: Vec<Line>,
    /// The lookups and packets that faults have hit inside of hosts.
    pub(super) suffered: Vec<(Fault, Line)>,
    /// The beginnings and ends of the operations that clients have printed.
    pub(super) operations: Vec<Line>,
    /// The reasons for which operations that are derived from traffic have failed.
    pub(super) failures: Vec<Line>,
    pub(super) exchanges: Exchanges,
    pub(super) sent: Vec<Message>,
    pub(super) delivered: Vec<Message>,
    pub(super) dropped: Vec<(DropReason, Message)>,
}

pub(super) struct Line {
    pub(super) at: Time,
    pub(super) node: NodeId,
    pub(super) text: String,
}

pub(super) struct Message {
    pub(super) at: Time,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    /// The first word, such as `GET` or `Close`.
    pub(super) kind: String,
    pub(super) text: String,
    /// Whether it is a new request or response, and not a handshake, a reset or a retransmission.
    pub(super) has_data: bool,
    /// `None` unless it is a TCP segment.
    pub(super) purpose: Option<Purpose>,
    pub(super) is_refusal: bool,
    pub(super) topic: Topic,
}

impl Message {
    /// Returns `None` for a plain ACK.
    fn new(at: Time, from: NodeId, to: NodeId, message: &dyn AnyValue) -> Option<Message> {
        let segment = message.downcast_ref().and_then(Packet::segment);
        Message::of_parts(at, [from, to], message, segment, message.label())
    }

    fn unsent(at: Time, from: NodeId, Unsent { to, packet, label }: &Unsent) -> Option<Message> {
        let shown = label.as_ref().map_or(packet as &dyn AnyValue, |label| label);
        Message::of_parts(at, [from, *to], shown, packet.segment(), label.as_ref())
    }

    fn of_parts(
        at: Time,
        [from, to]: [NodeId; 2],
        message: &dyn AnyValue,
        segment: Option<&Segment>,
        label: Option<&Label>,
    ) -> Option<Message> {
        let purpose = segment.map(Segment::purpose);
        let is_new = label.is_none_or(|label| !label.is_retransmitted);

        (purpose != Some(Purpose::Received)).then(|| Message {
            at,
            from,
            to,
            kind: kind_of(message),
            text: super::cut(&format!("{message:?}"), LONGEST),
            has_data: is_new && !is_minor(message) && !closes(purpose),
            purpose,
            is_refusal: segment.is_some_and(Segment::is_refusal),
            topic: label.map_or(Topic::Message, |label| label.topic.clone()),
        })
    }
}

/// Returns whether a message with this purpose ends its connection.
pub(super) fn closes(purpose: Option<Purpose>) -> bool {
    matches!(purpose, Some(Purpose::Close | Purpose::Reset))
}

impl Observer for Events {
    fn observe(&mut self, Record { time: at, what }: Record<'_>) {
        match what {
            What::Fault { fault: Fault::Threads { .. }, .. } => {}
            What::Fault { fault, .. } => self.faults.push((at, fault.clone())),
            What::Invoked { client, value, .. } if !is_minor(value) => {
                let text = format!("begins {}", text_up_to(value, LONGEST));
                self.operations.push(Line { at, node: client, text });
            }
            What::Responded { client, outcome, value, .. } if !is_minor(value) => {
                let outcome = format!("{outcome:?}").to_lowercase();
                let text = format!("ends {}: {outcome}", text_up_to(value, LONGEST));
                self.operations.push(Line { at, node: client, text });
            }
            What::Sent { address, message }
            | What::Delivered { address, message, .. }
            | What::Dropped { address, message, .. } => {
                let Some(message) = Message::new(at, address.from, address.to, message) else { return };
                match what {
                    What::Dropped { reason, .. } => self.dropped.push((reason, message)),
                    What::Delivered { .. } => self.delivered.push(message),
                    _ => self.sent.push(message),
                }
            }
            _ => {}
        }
    }

    fn observe_fact(&mut self, at: Time, node: NodeId, fact: &dyn AnyValue) {
        let line = |text: String| Line { at, node, text };
        if let Some(Printed(text)) = fact.downcast_ref() {
            self.lines.push(line(without_colors(text).into()));
        }
        if let Some(event) = fact.downcast_ref() {
            self.exchanges.follow(at, node, event);
        }
        self.threads.extend(fact.downcast_ref::<ThreadEvent>().map(|event| (at, node, event.clone())));
        if let Some(unsent) = fact.downcast_ref() {
            self.sent.extend(Message::unsent(at, node, unsent));
        }
        if let Some(FailedRequest { reason }) = fact.downcast_ref() {
            self.failures.push(line(super::cut(reason, LONGEST)));
        }
        match fact.downcast_ref() {
            Some(Note::Suffers(fault, how)) => self.suffered.push((fault.clone(), line(how.clone()))),
            Some(Note::Discarded(loss)) => self.discarded.push(line(loss.clone())),
            Some(note @ (Note::Event(_) | Note::StartsCommand(_) | Note::AssertionFails { .. })) => {
                self.harness.push((note.clone(), line(note.to_string())));
            }
            _ => {}
        }
    }
}

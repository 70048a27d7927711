//! Finds out why an operation went wrong or took long.
//!
//! Most lost messages are harmless, such as those to one of five replicas. So a loss counts only if the operation came to a halt,
//! and a timer ended it or sent its message again. Without such evidence, there is no reason.

use super::operation::Operation;
use super::{Kind, Message, Row, Trace};
use crate::base::node::NodeId;
use crate::base::time::{Time, format_brief};
use crate::faults::fault::FaultKind;
use crate::network::Address;
use std::iter::successors;
use std::ops::Range;

/// The gauges that count the items in a queue.
const QUEUES: [&str; 2] = ["line", "queue length"];
/// A wait is a reason if it takes one of so many parts of the operation's time. A slow link delays both a request and its reply.
const PARTS: u32 = 3;
/// The max length of a message.
const LONGEST: usize = 60;

/// The fact about an operation that needs a reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Symptom {
    /// Its answer or its processing has taken time.
    Slow,
    /// It has no answer.
    Unanswered,
    /// It has read an old value.
    Stale,
}

/// The part of a trace that is about one operation.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Explanation {
    /// Why it has its symptom, if there is evidence.
    pub reason: Option<String>,
    /// The indices of the nodes that the reason names.
    pub nodes: Vec<usize>,
    /// The rows that send its own messages, and the one that ends it.
    pub messages: Vec<usize>,
}

/// A sentence, and the row that it is about.
struct Obstacle {
    row: usize,
    sentence: String,
}

impl Trace {
    /// Explains the operation that a client has waited for `during` some time. Without a symptom, it needs no reason.
    pub(crate) fn explain(
        &self,
        client: NodeId,
        during: Range<Time>,
        symptom: Option<Symptom>,
    ) -> Option<Explanation> {
        let operation = Operation::find(self, client, during)?;
        let has_reply = operation.messages().any(|message| message.address.to == client);
        let progress = self.progress.get(&operation.id);
        let obstacle = || self.naming().scope(|| operation.obstacle());
        let (progress, obstacle) = match symptom {
            None => (None, None),
            Some(Symptom::Stale) => (progress, None),
            // The trace lacks its end.
            Some(Symptom::Slow) if operation.path.is_empty() => (None, None),
            Some(Symptom::Unanswered) if !has_reply => (progress, obstacle()),
            Some(_) => (None, obstacle()),
        };

        let mut sentences = Vec::new();
        let mut nodes = Vec::new();
        if let Some((node, text)) = progress {
            sentences.push(format!("{} {text}", self.naming().show(node)));
            nodes.push(*node);
        }
        if let Some(Obstacle { row, sentence }) = obstacle {
            sentences.push(sentence);
            nodes.extend(self.nodes_of(row));
        }

        let messages = operation.messages().chain(operation.critical().take(1));
        Some(Explanation {
            reason: sentences.into_iter().reduce(|progress, obstacle| format!("{progress}; {obstacle}")),
            nodes: nodes.iter().map(|node| node.index()).collect(),
            messages: messages.map(|message| message.sent).collect(),
        })
    }

    /// Adds the fault to the sentence about a row. The other links of a fault are beside the point.
    fn with_fault(&self, row: usize, sentence: String, fault: Option<usize>) -> Obstacle {
        let Some(fault) = fault else { return Obstacle { row, sentence } };
        let cause = match &self.faults[&fault] {
            fault if fault.links().is_some() => self.describe_fault_on(fault, "on that link"),
            _ => self.sentence(fault, LONGEST),
        };
        Obstacle { row, sentence: format!("{sentence} (at {}, {cause})", self.rows[fault].time.brief()) }
    }
}

impl Operation<'_> {
    /// Tries the strongest evidence first. Nothing stands in for a request or a reply.
    fn obstacle(&self) -> Option<Obstacle> {
        let has_client = |it: &Message<'_>| [it.address.from, it.address.to].contains(&self.id.client);
        let halts = |it: Message<'_>| self.loss(it, self.timeout(it.sent).filter(|at| self.is_halted(*at))?);
        let is_late = |row: usize| self.timeout(row).and_then(|_| self.delay(row));
        let is_stuck = |row: &&usize| self.timeout(**row).is_some_and(|at| self.is_halted(at));
        let needed = || self.critical().filter(|it| self.own.contains_key(&it.sent));

        let repeated = self.critical().find_map(|message| self.lost_original(message));
        repeated
            .or_else(|| self.messages().filter(has_client).find_map(|it| halts(it).or(is_late(it.sent))))
            .or_else(|| needed().find_map(|it| self.delay(it.sent).or(self.sync_before(it))))
            .or_else(|| self.answered_request().and_then(|it| self.delay(it.sent)))
            .or_else(|| self.critical().find_map(|it| self.pause(it)))
            .or_else(|| self.own.keys().find_map(|row| self.queue(*row)))
            .or_else(|| self.direct().filter(is_stuck).find_map(|row| self.sync(*row)))
            .or_else(|| self.messages().find_map(halts))
    }

    /// Returns its first request to the server whose reply ends it. A server with a queue replies in an event of another operation.
    fn answered_request(&self) -> Option<Message<'_>> {
        let Address { from: server, to: client, .. } = self.trace.fate(*self.path.first()?)?.address;
        self.messages().find(|it| (it.address.from, it.address.to) == (client, server) && it.end.is_some())
    }

    /// Describes a long pause of a node, at which a message of the chain to its end has waited. That can be another operation's.
    fn pause(&self, message: Message<'_>) -> Option<Obstacle> {
        let trace = self.trace;
        let node = message.address.to;
        let arrived = *trace.deferred.get(&message.sent)?;
        let handled = message.end?;
        let fault = trace.fault_on([node; 2], &[FaultKind::Pause], trace.rows_until(arrived)..handled)?;

        let wait = self.if_long(arrived.max(self.during.start), Some(trace.rows[handled].time))?;
        Some(trace.with_fault(fault, format!("it waits {wait} for {node}"), Some(fault)))
    }

    fn direct(&self) -> impl Iterator<Item = &usize> {
        self.own.iter().filter(|(_, is_indirect)| !**is_indirect).map(|(row, _)| row)
    }

    /// Describes the loss of an equal message of its own, if the operation has waited long for a timer that led to this repetition.
    fn lost_original(&self, repeated: Message<'_>) -> Option<Obstacle> {
        let content = |it: &Message<'_>| {
            let operation = self.trace.operations.get(&it.sent).copied();
            (it.address.from, it.address.to, self.trace.rows[it.sent].text, operation)
        };
        let mut earlier = (self.rows.start..repeated.sent).filter_map(|row| self.trace.message(row));
        let original = earlier.find(|it| content(it) == content(&repeated));
        let original = original.filter(|it| it.lost.is_some() && self.own.contains_key(&it.sent))?;

        // Labels can still make different messages between servers look equal.
        self.timers().find(|timer| (original.sent..repeated.sent).contains(timer))?;
        self.if_long(self.trace.rows[original.sent].time, Some(self.trace.rows[repeated.sent].time))?;
        self.loss(original, repeated.sent)
    }

    /// Returns the row of a timer that has run out because the message or sync of a row, or an answer to it, did not come.
    fn timeout(&self, begun: usize) -> Option<usize> {
        let trace = self.trace;
        if self.path.is_empty() {
            return Some(self.rows.end);
        }

        // The message, those that have led to it, and the first attempt.
        let earlier = successors(Some(begun), |row| trace.trigger(trace.rows[*row].event));
        let chain = earlier.take_while(|row| self.own.contains_key(row)).filter_map(|row| trace.message(row));
        let chain = Vec::from_iter(chain.chain(self.messages().next()));

        // A heartbeat right after the message could have overtaken it anyway.
        let flights = self.critical().map(|it| trace.until(&trace.rows[it.sent]) - trace.rows[it.sent].time);
        let due = trace.rows[begun].time + flights.min().unwrap_or_default();

        let repeats = |timer: usize, first: &Message<'_>| {
            self.critical().filter(|it| trace.origin(it.sent) == timer).any(|it| {
                let is_alike = first.sent == begun && trace.kind_of(it.sent) == trace.kind_of(begun);
                let is_routed = it.address.to == first.address.to || it.address.from == self.id.client;
                is_routed && (is_alike || it.text == first.text)
            })
        };
        self.timers().filter(|timer| trace.rows[*timer].time > due).find(|&timer| {
            let mut awaited = chain.iter().filter(|it| it.address.from == trace.rows[timer].node);
            awaited.any(|it| !self.has_succeeded || repeats(timer, it))
        })
    }

    /// Returns whether none of its messages and syncs is still making its way at a row. A timeout can simply be too short.
    fn is_halted(&self, at: usize) -> bool {
        let Trace { rows, .. } = self.trace;
        let mut open = self.direct().filter(|row| **row < at && rows[**row].end.is_none_or(|end| end >= at));
        open.all(|&row| match rows[row].kind {
            Kind::Sent => self.delay(row).is_some(),
            Kind::Syncing => {
                self.sync(row).is_some() || self.trace.crash_of(rows[row].node, row..at).is_some()
            }
            _ => true,
        })
    }

    /// Says what has kept a message from its effect until the row `timeout`.
    fn loss(&self, message: Message<'_>, timeout: usize) -> Option<Obstacle> {
        let trace = self.trace;
        let Some(end) = message.end.filter(|end| *end < timeout) else { return self.delay(message.sent) };
        let sentence = trace.sentence(end, LONGEST);
        if message.lost.is_some() {
            let fault = trace.fault_of(end);
            let is_early = trace.is_client(message.address.from) && trace.rows[end].time < trace.ready;
            if is_early && fault.is_none() {
                return None;
            }
            return Some(trace.with_fault(end, sentence, fault));
        }

        let crash = trace.crash_of(message.address.to, end..timeout)?;
        let is_answer =
            |it: Message<'_>| (it.address.to, it.address.from) == (message.address.from, message.address.to);
        if self.messages().filter(|it| (end..crash).contains(&it.sent)).any(is_answer) {
            return None;
        }
        Some(trace.with_fault(end, sentence + ", but goes down before it answers", Some(crash)))
    }

    /// Describes a long wait of a row's message: at a node that is paused or busy, or in the network.
    fn delay(&self, sent: usize) -> Option<Obstacle> {
        let trace = self.trace;
        let Message { address, end, .. } = trace.message(sent)?;
        let handled = end.map(|end| trace.rows[end].time);
        let arrived = trace.deferred.get(&sent).copied().or(handled);
        let sentence = trace.sentence(sent, LONGEST);

        if let Some(wait) = arrived.and_then(|arrived| self.if_long(arrived, handled)) {
            let rows = trace.rows_until(arrived?)..end.unwrap_or(self.rows.end);
            let fault = trace.fault_on([address.to; 2], &[FaultKind::Pause, FaultKind::Disk], rows);
            return Some(trace.with_fault(sent, format!("{sentence}, where it waits {wait}"), fault));
        }

        let flight = self.if_long(trace.rows[sent].time, arrived)?;
        let fault = trace.fault_on([address.from, address.to], &[FaultKind::SlowLinks], sent..sent);
        if fault.is_none() && arrived.unwrap_or(trace.end).since(trace.rows[sent].time) <= trace.late() {
            return None;
        }
        Some(trace.with_fault(sent, format!("{sentence}, and it is in flight for {flight}"), fault))
    }

    fn sync_before(&self, message: Message<'_>) -> Option<Obstacle> {
        self.sync(self.trace.trigger(self.trace.rows[message.sent].event)?)
    }

    /// Describes a long sync that begins in this row.
    fn sync(&self, row: usize) -> Option<Obstacle> {
        let trace = self.trace;
        let Row { kind: Kind::Syncing, node, time, end, .. } = trace.rows[row] else { return None };
        let rows = row..end.unwrap_or(trace.rows.len());
        if trace.crash_of(node, rows.clone()).is_some() {
            return None;
        }

        let wait = self.if_long(time, end.map(|end| trace.rows[end].time))?;
        let fault = trace.fault_on([node; 2], &[FaultKind::Pause, FaultKind::Disk], rows);
        Some(trace.with_fault(row, format!("{node} waits {wait} for a sync"), fault))
    }

    /// Describes a long stay at a node, if the operation joins its queue in this row.
    fn queue(&self, index: usize) -> Option<Obstacle> {
        let trace = self.trace;
        let Row { kind: Kind::Gauge, node, text, number, time, event, .. } = trace.rows[index] else {
            return None;
        };
        let before =
            trace.rows[..index].iter().rfind(|it| (it.kind, it.node, it.text) == (Kind::Gauge, node, text));
        if !QUEUES.contains(&trace.text(index)) || number <= before.map_or(0, |before| before.number) {
            return None;
        }

        let mut onward =
            self.critical().chain(self.messages()).filter(|it| it.address.from == node && it.sent > event);
        let left = onward.next().map_or(self.rows.end, |message| message.sent);
        let stay = self.if_long(time, trace.rows.get(left).map(|row| row.time.min(self.during.end)))?;
        let sentence =
            format!("it joins a queue at {node} as number {number}, and spends {stay} of its time there");
        Some(Obstacle { row: index, sentence })
    }

    /// Returns the length of a wait that takes much of the operation's time. One without an end outlasts the trace.
    fn if_long(&self, from: Time, to: Option<Time>) -> Option<String> {
        let Range { start, end } = self.during;
        let until = to.unwrap_or(self.trace.end);
        if until.min(end).since(from.max(start)) * PARTS <= end - start {
            return None;
        }
        let length = format_brief(until.since(from));
        Some(if to.is_some() { length } else { format!("over {length}") })
    }
}

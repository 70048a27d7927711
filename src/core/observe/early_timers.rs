//! Finds the timers that fire before their answers come, or else one that is too long for its run.
//!
//! A handler that sets a timer and sends a message asks a question. The timer is early if a message that follows from the question
//! arrives after it has fired. Such a message to the same node is the answer.

use super::record::{Observer, Record, What, is_name, kind_of};
use crate::base::names::role_of;
use crate::base::node::NodeId;
use crate::base::time::{Duration, Time, format_span};
use crate::network::Address;
use crate::nodes::client::RequestId;
use crate::nodes::process::{AnyValue, Mark, Outcome};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The max number of handlers between a question and its answer.
const LONGEST_CHAIN: usize = 32;
/// Operations that fail count if they are more than one of so many, and then so do early timers.
const RARE: u64 = 100;

/// The timers of one kind and role that have fired before their answers came.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct EarlyTimer {
    /// The role of their nodes.
    pub role: String,
    /// The name of their type or variant, if they have one.
    pub kind: String,
    /// Their median duration.
    pub after: Duration,
    /// The time until the first answer after it had fired, if one came.
    pub answer: Option<Duration>,
    /// Whether it is too long instead: nobody is served before it fires, and the run is over by then.
    pub is_long: bool,
    /// The parameters that set it, if they are known.
    pub keys: Vec<String>,
}

impl EarlyTimer {
    /// Returns one sentence about all of them.
    pub fn describe(timers: &[EarlyTimer]) -> String {
        let list = Vec::from_iter(timers.iter().map(EarlyTimer::to_string)).join("; ");
        if timers.iter().any(|timer| timer.is_long) {
            return format!("without faults, nobody is served until a long timer has fired: {list}");
        }
        format!("without faults, timers fire before their answers come: {list}")
    }
}

impl fmt::Display for EarlyTimer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.kind.is_empty() {
            write!(f, "the timer of {}", self.role)?;
        } else {
            write!(f, "`{}` of {}", self.kind, self.role)?;
        }
        write!(f, " after {}", three_digits(self.after))?;
        if !self.keys.is_empty() {
            write!(f, " ({})", self.keys.join(", "))?;
        }

        match self.answer {
            Some(answer) => write!(f, ", the first answer after {}", three_digits(answer)),
            None if self.is_long => Ok(()),
            None => f.write_str(", with its request still under way"),
        }
    }
}

fn three_digits(time: Duration) -> String {
    let grain = 10u128.pow(time.as_nanos().max(1).ilog10().saturating_sub(2));
    format_span(Duration::from_nanos(((time.as_nanos() + grain / 2) / grain * grain) as u64))
}

/// The fact that the timer which a node has just set is the end of its work.
#[derive(Clone, Debug, Hash)]
pub(crate) struct IsWork;

/// The handling of an event, with what follows its syncs.
#[derive(Clone)]
struct Handler {
    node: NodeId,
    /// The handler that has sent its message, or set its timer.
    parent: Option<usize>,
    /// The timer that it handles.
    fired: Option<usize>,
    timers: Vec<usize>,
    has_sent: bool,
    has_invoked: bool,
    has_responded: bool,
}

#[derive(Clone, Default)]
struct Timer {
    kind: String,
    set_by: usize,
    set_at: Time,
    after: Duration,
    fired_in: Option<usize>,
    /// Whether it only puts off a message: it is the end of work, or its handler has sent nothing.
    is_work: bool,
    /// The last time at which a message or some work that follows from its question ends.
    busy_until: Time,
    is_answered: bool,
    /// The time until the first answer after it has fired.
    late_answer: Option<Duration>,
}

impl Timer {
    fn is_early(&self) -> bool {
        self.fired_in.is_some() && self.busy_until >= self.set_at + self.after
    }

    /// Returns whether it was cancelled or answered before its end.
    fn is_long_enough(&self) -> bool {
        !self.is_early() && (self.fired_in.is_none() || self.is_answered)
    }
}

/// An observer that follows the causes of all messages. Its memory grows with the run.
#[derive(Clone, Default)]
pub(crate) struct EarlyTimers {
    names: BTreeMap<NodeId, String>,
    handlers: Vec<Handler>,
    timers: Vec<Timer>,
    /// The latest handler of each node.
    latest: BTreeMap<NodeId, usize>,
    senders: BTreeMap<Address, usize>,
    /// The timers that were set last, by their node and their hash.
    pending: BTreeMap<(NodeId, u128), usize>,
    open: BTreeSet<(NodeId, u64)>,
    failed: u64,
    /// The number of operations that have succeeded, or that the application has refused by its rules.
    served: u64,
    /// The time of the first of those, and the longest timer that had fired by then.
    first_served: Option<(Time, Option<usize>)>,
    has_faults: bool,
    now: Time,
}

/// A run that serves this many operations in a row is not watched any further.
const HEALTHY_FROM: u64 = 200;

impl EarlyTimers {
    pub(crate) fn is_healthy(&self) -> bool {
        self.failed == 0 && self.served >= HEALTHY_FROM
    }

    /// Returns the early timers, longest first, if the run has no faults and they can explain why it went wrong.
    pub(crate) fn found(&self, is_stuck: bool) -> Vec<EarlyTimer> {
        let is_failing = self.failed * RARE > self.served || self.served == 0 && !self.open.is_empty();
        if self.has_faults || !is_failing && !is_stuck {
            return Vec::new();
        }

        let mut kinds: BTreeMap<(&str, &str), Vec<&Timer>> = BTreeMap::new();
        for timer in self.timers.iter().filter(|timer| self.has_waited(timer)) {
            kinds.entry((self.role_of(timer), &timer.kind)).or_default().push(timer);
        }

        let mut found = Vec::new();
        for timers in kinds.into_values() {
            let mut early = Vec::from_iter(timers.iter().filter(|timer| timer.is_early()));
            let is_usual = early.len() > timers.iter().filter(|timer| timer.is_long_enough()).count();
            let answered = early.iter().filter(|timer| timer.late_answer.is_some()).count();

            // Heartbeats that are more frequent than their answers do not explain a few failures.
            let is_periodic =
                10 * timers.iter().filter(|timer| self.repeats(timer)).count() > 9 * timers.len();
            let explains_failures =
                is_failing && !is_periodic && answered as u64 * RARE > timers.len() as u64;
            let explains_outage = is_usual && (is_stuck || is_failing && self.served == 0);
            if !explains_failures && !explains_outage {
                continue;
            }

            early.retain(|timer| answered == 0 || timer.late_answer.is_some());
            early.sort_by_key(|timer| timer.after);
            found.push(self.report(early[early.len() / 2]));
        }
        found.sort_by_key(|timer| Reverse(timer.after));
        found
    }

    /// Returns the timer that takes most of the wait for the first answer, if that comes after `end` in a run without faults.
    pub(crate) fn too_long(&self, end: Time) -> Option<EarlyTimer> {
        let (served_at, longest) = self.first_served?;
        let timer = &self.timers[longest?];
        if self.has_faults || served_at <= end || 2 * timer.after < served_at - Time::ZERO {
            return None;
        }
        Some(EarlyTimer { is_long: true, answer: None, ..self.report(timer) })
    }

    fn role_of(&self, timer: &Timer) -> &str {
        role_of(&self.names[&self.handlers[timer.set_by].node])
    }

    fn report(&self, timer: &Timer) -> EarlyTimer {
        EarlyTimer {
            role: self.role_of(timer).to_string(),
            kind: timer.kind.clone(),
            after: timer.after,
            answer: timer.late_answer,
            is_long: false,
            keys: Vec::new(),
        }
    }

    /// Returns whether a timer has waited for an answer, and is over.
    fn has_waited(&self, timer: &Timer) -> bool {
        // In an open loop, a timer that is set with a request only begins the next operation.
        let handler = timer.fired_in.map(|handler| &self.handlers[handler]);
        let makes_load = handler.is_some_and(|handler| handler.has_invoked && !handler.has_responded);

        !makes_load && !timer.is_work && !timer.after.is_zero() && timer.set_at + timer.after <= self.now
    }

    /// Returns whether a timer was set when one of its kind fired.
    fn repeats(&self, timer: &Timer) -> bool {
        self.handlers[timer.set_by].fired.is_some_and(|fired| self.timers[fired].kind == timer.kind)
    }

    fn begin(&mut self, node: NodeId, parent: Option<usize>, fired: Option<usize>) {
        self.latest.insert(node, self.handlers.len());
        self.handlers.push(Handler {
            node,
            parent,
            fired,
            timers: Vec::new(),
            has_sent: false,
            has_invoked: false,
            has_responded: false,
        });
    }

    fn fire(&mut self, node: NodeId, timer: &dyn AnyValue) {
        let fired = self.pending.remove(&(node, timer.fingerprint()));
        let Some(fired) = fired else { return self.begin(node, None, None) };

        // A timer without a duration continues its handler, as when a transport flushes its buffers.
        let timer = &mut self.timers[fired];
        let set_by = timer.set_by;
        if timer.after.is_zero() {
            self.latest.insert(node, set_by);
            return;
        }

        timer.fired_in = Some(self.handlers.len());
        timer.is_work |= !self.handlers[set_by].has_sent;
        self.begin(node, Some(set_by), Some(fired));
    }

    /// Tells the timers of the handlers that led to `last` that their question is open until `end`, when `receiver` gets a message.
    fn extend_questions(&mut self, last: Option<usize>, end: Time, receiver: Option<NodeId>) {
        let mut next = last;
        for _ in 0..LONGEST_CHAIN {
            let Some(handler) = next.map(|next| &self.handlers[next]) else { return };
            for timer in &handler.timers {
                let timer = &mut self.timers[*timer];
                timer.busy_until = timer.busy_until.max(end);
                timer.is_answered |= receiver == Some(handler.node);
                if receiver == Some(handler.node) && timer.fired_in.is_some() {
                    timer.late_answer.get_or_insert(end - timer.set_at);
                }
            }

            // An operation or a timeout begins a new question.
            if handler.has_invoked || handler.fired.is_some_and(|timer| !self.timers[timer].is_work) {
                return;
            }
            next = handler.parent;
        }
    }

    /// Counts the first outcome of an operation. A late answer can follow it.
    fn end(&mut self, client: NodeId, operation: u64, is_served: bool) {
        if !self.open.remove(&(client, operation)) {
            return;
        }

        // Earlier operations may have waited for the start, such as a first election.
        if is_served && self.served == 0 {
            self.open.clear();
            self.failed = 0;

            let fired = (0..self.timers.len()).filter(|timer| self.timers[*timer].fired_in.is_some());
            self.first_served = Some((self.now, fired.max_by_key(|timer| self.timers[*timer].after)));
        }
        self.served += u64::from(is_served);
        self.failed += u64::from(!is_served);
    }

    fn handler_of(&mut self, node: NodeId) -> usize {
        if !self.latest.contains_key(&node) {
            self.begin(node, None, None);
        }
        self.latest[&node]
    }
}

impl Observer for EarlyTimers {
    fn observe(&mut self, Record { time, what }: Record<'_>) {
        self.now = time;
        match what {
            What::Added { node, name, .. } => _ = self.names.insert(node, name.to_string()),
            What::Fired { node, timer } => self.fire(node, timer),
            What::Delivered { address, .. } => {
                let sender = self.senders.get(&address).copied();
                self.extend_questions(sender, time, Some(address.to));
                self.begin(address.to, sender, None);
            }
            What::Sent { address, .. } => {
                let handler = self.handler_of(address.from);
                self.handlers[handler].has_sent = true;
                self.senders.insert(address, handler);
            }
            What::Set { node, timer, after } => {
                let set_by = self.handler_of(node);
                self.handlers[set_by].timers.push(self.timers.len());
                self.pending.insert((node, timer.fingerprint()), self.timers.len());
                let kind = Some(kind_of(timer)).filter(|kind| is_name(kind)).unwrap_or_default();
                let timer = Timer { kind, set_by, set_at: time, after, busy_until: time, ..Timer::default() };
                self.timers.push(timer);
            }
            What::Invoked { client, operation, .. } => {
                self.open.insert((client, operation));
                let handler = self.handler_of(client);
                self.handlers[handler].has_invoked = true;
            }
            What::Responded { client, operation, outcome, .. } => {
                let handler = self.handler_of(client);
                self.handlers[handler].has_responded = true;
                self.end(client, operation, outcome == Outcome::Ok);
            }
            What::Fault { .. } => self.has_faults = true,
            _ => {}
        }
    }

    fn observe_mark(&mut self, _: Time, id: RequestId, mark: Mark) {
        if mark == Mark::Refused {
            self.end(id.client, id.operation, true);
        }
    }

    fn observe_fact(&mut self, _: Time, _: NodeId, fact: &dyn AnyValue) {
        if fact.downcast_ref::<IsWork>().is_some()
            && let Some(work) = self.timers.last_mut()
        {
            work.is_work = true;
            let end = work.set_at + work.after;
            let parent = self.handlers[work.set_by].parent;
            self.extend_questions(parent, end, None);
        }
    }

    fn wants_states(&self) -> bool {
        true
    }
}

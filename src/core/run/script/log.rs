//! The log of a script: its steps, and the events of the run so far.

use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::faults::event::Verb;
use crate::faults::fault::Fault;
use crate::network::Address;
use crate::nodes::process::{AnyValue, Outcome, TimerContinues};
use crate::observe::record::{DropReason, Observer, Record, What, kind_of};
use crate::observe::trace::Label;
use crate::simulation::pattern::Pattern;
use crate::simulation::stage::{DroppedBy, Held, ScriptEnded};
use std::panic::Location;
use std::sync::Arc;

/// The events of earlier steps only serve to explain a failure, so at least this many are kept.
const KEPT_EVENTS: usize = 10_000;

#[derive(Clone)]
pub(super) struct Event {
    pub(super) time: Time,
    pub(super) node: NodeId,
    pub(super) action: Action,
}

#[derive(Clone)]
pub(super) enum Action {
    Sends(Address, Arc<dyn AnyValue>),
    Receives(Address, Arc<dyn AnyValue>),
    Loses(Address, Arc<dyn AnyValue>, DropReason),
    Fires(Arc<dyn AnyValue>),
    Writes(String),
    Syncs(String),
    Responds(u64, Outcome, Arc<dyn AnyValue>),
    Fault(Fault),
}

impl Event {
    /// Returns its verb and its other node, if a step can wait for it.
    pub(super) fn verb(&self) -> Option<(Verb, NodeId)> {
        match self.action {
            Action::Sends(address, _) => Some((Verb::Sends, address.to)),
            Action::Receives(address, _) => Some((Verb::Receives, address.from)),
            Action::Fires(_) => Some((Verb::Fires, self.node)),
            Action::Writes(_) => Some((Verb::Writes, self.node)),
            Action::Syncs(_) => Some((Verb::Syncs, self.node)),
            Action::Loses(..) | Action::Responds(..) | Action::Fault(_) => None,
        }
    }

    pub(super) fn address(&self) -> Option<Address> {
        match self.action {
            Action::Sends(address, _) | Action::Receives(address, _) | Action::Loses(address, ..) => {
                Some(address)
            }
            _ => None,
        }
    }

    /// Returns the names by which a pattern can mean it.
    pub(super) fn names(&self, pattern: &Pattern) -> Vec<String> {
        match &self.action {
            Action::Sends(_, message) | Action::Receives(_, message) | Action::Loses(_, message, _) => {
                pattern.names_in_script(&**message)
            }
            Action::Fires(timer) => vec![kind_of(&**timer)],
            Action::Writes(record) | Action::Syncs(record) => vec![record.clone()],
            Action::Responds(..) | Action::Fault(_) => Vec::new(),
        }
    }

    pub(super) fn matches(&self, pattern: &Pattern) -> bool {
        let is_watched = self.verb().is_some_and(|(verb, peer)| pattern.watches(self.node, verb, peer));
        is_watched && pattern.has_name(&self.names(pattern))
    }

    /// Returns whether a handler does it, as opposed to being called for it.
    pub(super) fn is_effect(&self) -> bool {
        matches!(self.action, Action::Sends(..) | Action::Writes(_) | Action::Syncs(_))
    }
}

pub(super) struct Step {
    pub(super) line: &'static Location<'static>,
    /// The call with its arguments.
    pub(super) text: String,
    pub(super) time: Time,
    /// The events that it has waited for or caused.
    pub(super) matched: Vec<Event>,
    /// The event that it still waits for.
    pub(super) awaited: Option<Pattern>,
    pub(super) has_timed_out: bool,
    /// The number of the steps that it consists of so far, if it is a named one.
    inner: Option<usize>,
}

impl Step {
    fn new(line: &'static Location<'static>, text: String, time: Time) -> Step {
        Step { line, text, time, matched: Vec::new(), awaited: None, has_timed_out: false, inner: None }
    }
}

/// An observer that ends with the script.
#[derive(Default)]
pub(super) struct Log {
    pub(super) steps: Vec<Step>,
    pub(super) events: Vec<Event>,
    /// The index of the first event of the current step.
    pub(super) first_of_step: usize,
    pub(super) label: Option<Label>,
    /// Whether a timeout has another part, since the current step began.
    pub(super) timer_continues: bool,
    /// The records that are not durable yet, with their nodes.
    unsynced: Vec<(NodeId, String)>,
    /// The step whose rule drops the next lost message.
    dropping: Option<usize>,
    has_ended: bool,
}

impl Log {
    pub(super) fn begin(&mut self, line: &'static Location<'static>, text: String, time: Time) {
        match self.steps.last_mut() {
            Some(Step { line: own, inner: Some(inner), .. }) if *own == line => *inner += 1,
            _ => self.steps.push(Step::new(line, text, time)),
        }
        self.close_events();
    }

    /// Begins a step that consists of others, unless it is itself the first of such a step.
    pub(super) fn begin_named(&mut self, line: &'static Location<'static>, text: &str, time: Time) {
        let is_inner = self.steps.last().is_some_and(|last| last.line == line && last.inner == Some(0));
        if !is_inner {
            self.steps.push(Step { inner: Some(0), ..Step::new(line, text.to_string(), time) });
        }
    }

    /// Says that no step will match the events so far.
    pub(super) fn close_events(&mut self) {
        if self.events.len() > 2 * KEPT_EVENTS {
            self.events.drain(..self.events.len() - KEPT_EVENTS);
        }
        self.first_of_step = self.events.len();
    }

    pub(super) fn step(&mut self) -> &mut Step {
        self.steps.last_mut().expect("a step has begun")
    }

    pub(super) fn events_of_step(&self) -> &[Event] {
        &self.events[self.first_of_step..]
    }

    /// Lists the sending of a message under the step that holds it. Other steps may hold it again.
    fn add_held(&mut self, Held { step, address }: &Held) {
        let is_it = |event: &&Event| matches!(event.action, Action::Sends(sent, _) if sent == *address);
        let matched = &mut self.steps[*step].matched;
        if matched.iter().rfind(is_it).is_none() {
            matched.extend(self.events.iter().rfind(is_it).cloned());
        }
    }

    fn add(&mut self, time: Time, node: NodeId, action: Action) {
        self.events.push(Event { time, node, action });
    }
}

impl Observer for Log {
    fn observe(&mut self, Record { time, what }: Record<'_>) {
        if self.has_ended {
            return;
        }

        match what {
            What::Sent { address, message } => {
                self.add(time, address.from, Action::Sends(address, message.to_shared()))
            }
            What::Delivered { address, message, .. } => {
                self.add(time, address.to, Action::Receives(address, message.to_shared()));
            }
            What::Dropped { address, message, reason, .. } => {
                self.add(time, address.to, Action::Loses(address, message.to_shared(), reason));
                if let Some(step) = self.dropping.take() {
                    self.steps[step].matched.extend(self.events.last().cloned());
                }
            }
            What::Fired { node, timer } => self.add(time, node, Action::Fires(timer.to_shared())),
            What::Synced { node } => {
                let synced = self.unsynced.extract_if(.., |(writer, _)| *writer == node);
                let actions = synced.map(|(_, record)| Action::Syncs(record));
                self.events.extend(actions.map(|action| Event { time, node, action }));
            }
            What::Responded { client, operation, outcome, value } => {
                self.add(time, client, Action::Responds(operation, outcome, value.to_shared()));
            }
            What::Fault { fault, .. } => {
                if let Fault::Crash(node) | Fault::Wipe(node) = fault {
                    self.unsynced.retain(|(writer, _)| writer != node);
                }
                self.add(time, fault.node().unwrap_or(NodeId::new(0)), Action::Fault(fault.clone()));
            }
            _ => {}
        }
    }

    fn observe_write(&mut self, time: Time, node: NodeId, record: Option<&str>) {
        if !self.has_ended {
            let record = record.unwrap_or("log");
            self.unsynced.push((node, record.to_string()));
            self.add(time, node, Action::Writes(record.to_string()));
        }
    }

    fn observe_fact(&mut self, _: Time, _: NodeId, fact: &dyn AnyValue) {
        if let Some(label) = fact.downcast_ref() {
            self.label = Some(*label);
        }
        if let Some(DroppedBy(step)) = fact.downcast_ref() {
            self.dropping = Some(*step);
        }
        if let Some(held) = fact.downcast_ref() {
            self.add_held(held);
        }
        self.timer_continues |= fact.downcast_ref::<TimerContinues>().is_some();
        self.has_ended |= fact.downcast_ref::<ScriptEnded>().is_some();
    }
}

//! Event-triggered faults and edits. They wait for an event, such as the third `Vote` that a node receives.

use super::Engine;
use super::pattern::{MAX_NAMES, Pattern, names_of};
use crate::base::names::quoted;
use crate::base::node::NodeId;
use crate::base::sorted::Set;
use crate::base::time::{Duration, Time};
use crate::base::warning::warn_once;
use crate::faults::event::{EventText, ONLY_IN_SCRIPTS, Verb};
use crate::faults::fault::{Change, Edit, Fault};
use crate::network::Address;
use crate::nodes::mail::Letter;
use crate::observe::record::{Observer, Record};
use crate::world::World;
use std::panic::Location;
use std::sync::Arc;

type FindFaults = dyn Fn(&World) -> Vec<Fault> + Send + Sync;

/// The consequence of the event of an [`EventTrigger`].
#[derive(Clone)]
pub enum Reaction {
    /// Faults, which are repaired after `lasting`.
    Faults { find: Arc<FindFaults>, lasting: Option<Duration> },
    /// A change of the message that is sent.
    Edit(Change),
}

/// An event with its reaction, and how often it has occurred.
#[derive(Clone)]
pub struct EventTrigger {
    text: String,
    pub(crate) pattern: Pattern,
    ordinal: usize,
    delay: Duration,
    reaction: Reaction,
    /// Its faults happen only from this time on.
    armed_from: Time,
    count: usize,
    /// The names that occurred in the place of the pattern's.
    other_names: Set<String>,
    /// The time of the reaction, once the event has occurred.
    due: Option<Time>,
    /// Why the message of the event could not be changed.
    obstacle: Option<&'static str>,
    /// The line of Rust that has scripted it.
    caller: Option<&'static Location<'static>>,
}

impl EventTrigger {
    /// Reads an event, and finds its nodes in `world`.
    ///
    /// # Errors
    /// If the text is malformed, names an unknown node, or does not fit the reaction.
    pub fn new(text: &str, reaction: Reaction, world: &World) -> Result<EventTrigger, String> {
        if EventText::parse(text)?.verb == Verb::Syncs {
            return Err(ONLY_IN_SCRIPTS.to_string());
        }
        EventTrigger::of_any_verb(text, reaction, world)
    }

    /// Creates a trigger without a consequence, to which a script passes the events itself.
    pub(crate) fn of_script(text: &str, world: &World) -> Result<EventTrigger, String> {
        let reaction = Reaction::Faults { find: Arc::new(|_| Vec::new()), lasting: None };
        EventTrigger::of_any_verb(text, reaction, world)
    }

    fn of_any_verb(text: &str, reaction: Reaction, world: &World) -> Result<EventTrigger, String> {
        let event @ EventText { verb, ordinal, offset, .. } = EventText::parse(text)?;
        let delay = u64::try_from(offset).map_err(|_| "a fault cannot come earlier than its event")?;
        let is_edit = matches!(reaction, Reaction::Edit(_));
        if is_edit && (verb, delay) != (Verb::Sends, 0) {
            return Err("a message is altered when it is sent: expected `sends`, without `later`".to_string());
        }
        if !matches!(verb, Verb::Sends | Verb::Receives) && !super::programs::has_local_events(world) {
            return Err(
                "the writes and timers of programs are no events: expected `sends` or `receives`".to_string()
            );
        }

        Ok(EventTrigger {
            text: text.trim().to_string(),
            pattern: Pattern::new(&event, world)?,
            ordinal,
            // Not at the same instant: replayed from a plan, a fault would come before its event.
            delay: Duration::from_nanos(if is_edit { 0 } else { delay.max(1) }),
            reaction,
            armed_from: Time::ZERO,
            count: 0,
            other_names: Set::new(),
            due: None,
            obstacle: None,
            caller: None,
        })
    }

    /// Returns the time of the reaction.
    ///
    /// # Errors
    /// Returns what has occurred instead of the event.
    pub fn due(&self) -> Result<Time, String> {
        if let Some(obstacle) = self.obstacle {
            return Err(obstacle.to_string());
        }
        let names = self.other_names.iter().take(MAX_NAMES).map(String::as_str);
        self.due.ok_or_else(|| match self.count {
            0 if self.other_names.is_empty() => "the event never occurs".to_string(),
            0 => format!("the event never occurs, only with {}", quoted(names)),
            1 => "the event occurs only once".to_string(),
            count => format!("the event occurs only {count} times"),
        })
    }

    fn has_armed_faults(&self) -> bool {
        matches!(self.reaction, Reaction::Faults { .. }) && self.armed_from == Time::ZERO
    }

    /// Counts an event that is known by these names. Returns whether it is the awaited one.
    pub(crate) fn count(&mut self, names: &[String], now: Time) -> bool {
        if self.pattern.has_name(names) {
            self.count += 1;
        } else if self.other_names.len() < MAX_NAMES {
            self.other_names.extend(names.iter().filter(|name| !name.is_empty()).cloned());
        }

        if self.count == self.ordinal {
            self.due = Some(now + self.delay);
        }
        self.due.is_some()
    }
}

#[derive(Clone, Default)]
pub(super) struct EventTriggers {
    all: Vec<EventTrigger>,
    /// The number of those that still wait for their event.
    waiting: usize,
    /// The time of the last fault or repair of event triggers and adaptive faults so far.
    last: Option<Time>,
    /// See [`Engine::silence_missed_events`].
    is_silent: bool,
}

impl EventTriggers {
    #[inline(always)]
    pub(super) fn are_waiting(&self) -> bool {
        self.waiting > 0
    }

    /// Notes that a fault or a repair has been scheduled.
    pub(super) fn expect_fault(&mut self, at: Time) {
        self.last = self.last.max(Some(at));
    }

    pub(super) fn have_faults(&self) -> bool {
        self.all.iter().any(EventTrigger::has_armed_faults)
    }

    pub(super) fn cancel_faults(&mut self) {
        let cancelled =
            self.all.extract_if(.., |trigger| trigger.has_armed_faults() && trigger.due.is_none()).count();
        self.waiting = self.waiting.saturating_sub(cancelled);
    }

    /// Ignores all later events.
    pub(super) fn close(&mut self) {
        self.waiting = 0;
    }

    /// Returns the event of each trigger, and whether it has occurred.
    pub(super) fn targets(&self) -> impl Iterator<Item = (String, bool)> {
        self.all.iter().map(|trigger| (describe(&trigger.text), trigger.due().is_ok()))
    }
}

fn describe(event: &str) -> String {
    format!("the event \"{event}\"")
}

/// Triggers get events only while there is an observer, so that other runs pay nothing for them.
struct Placeholder;

impl Observer for Placeholder {
    fn observe(&mut self, _: Record<'_>) {}
}

impl Engine {
    /// Schedules a fault for right after an [event](crate::guide::faults#at-an-event). It is repaired after `lasting`, if that
    /// is given.
    ///
    /// If the time is known in advance, use [`schedule`](Self::schedule).
    ///
    /// `sim.schedule_at_event("coordinator receives Vote #3", Some(seconds(2)), Fault::Crash(coordinator))`
    ///
    /// # Panics
    /// Panics if the event is malformed, or if it or the fault names a node that does not exist.
    #[track_caller]
    pub fn schedule_at_event(&mut self, event: &str, lasting: Option<Duration>, fault: Fault) {
        self.check_fault(&fault);
        self.react_to(event, Reaction::Faults { find: Arc::new(move |_| vec![fault.clone()]), lasting });
    }

    /// Drops, delays or duplicates the message of an [event](crate::guide::faults#at-an-event).
    ///
    /// `sim.edit_at_event("proposer sends Accept #2", Change::Drop)`
    ///
    /// # Panics
    /// Panics if the event is malformed, names a node that does not exist, or is not the sending of a message.
    #[track_caller]
    pub fn edit_at_event(&mut self, event: &str, change: Change) {
        self.react_to(event, Reaction::Edit(change));
    }

    #[track_caller]
    fn react_to(&mut self, event: &str, reaction: Reaction) {
        match EventTrigger::new(event, reaction, &self.world) {
            Ok(trigger) => {
                self.add_event_trigger(EventTrigger { caller: Some(Location::caller()), ..trigger })
            }
            Err(problem) => panic!("\"{event}\": {problem}"),
        }
    }

    fn add_event_trigger(&mut self, trigger: EventTrigger) {
        self.event_triggers.all.push(trigger);
        self.event_triggers.waiting += 1;
        self.keep_triggers_informed();
    }

    /// Lets the faults of declared event triggers happen from this time on.
    pub(crate) fn arm_event_triggers(&mut self, from: Time) {
        for trigger in &mut self.event_triggers.all {
            trigger.armed_from = trigger.armed_from.min(from);
        }
    }

    /// Returns what has occurred instead of a [target](Self::targets) that is an event.
    pub(crate) fn why_missed(&self, target: &str) -> Option<String> {
        self.event_triggers.all.iter().find(|trigger| describe(&trigger.text) == target)?.due().err()
    }

    /// Returns whether an event trigger or an adaptive fault waits for an event.
    pub(super) fn awaits_events(&self) -> bool {
        self.event_triggers.are_waiting() || self.programs.adaptive_faults.are_waiting()
    }

    /// Turns off the warnings about scripted events that never come, for a caller that reports these itself.
    pub(crate) fn silence_missed_events(&mut self) {
        self.event_triggers.is_silent = true;
    }

    pub(super) fn warn_of_missed_events(&self) {
        if self.event_triggers.is_silent {
            return;
        }
        for trigger in &self.event_triggers.all {
            if let (Some(caller), Err(why)) = (trigger.caller, trigger.due()) {
                warn_once(caller, &format!("the fault at \"{}\" has not happened: {why}", trigger.text));
            }
        }
        for edit in self.inert_edits() {
            if let Some(caller) = self.edits.callers.get(&edit.address) {
                let why = "no such message is sent, or it is lost anyway";
                warn_once(caller, &format!("`{edit}` has no effect: {why}"));
            }
        }
        for trigger in &self.faults.triggers {
            let text = "the fault of `schedule_when` has not happened: its condition never holds";
            warn_once(trigger.caller, text);
        }
    }

    /// Returns the time of the last fault or repair of the event triggers whose events have occurred.
    #[inline]
    pub(crate) fn last_triggered(&self) -> Option<Time> {
        self.event_triggers.last
    }

    pub(super) fn keep_triggers_informed(&mut self) {
        if self.awaits_events() && self.observers.is_empty() {
            self.observers.push(Box::new(Placeholder));
        }
    }

    /// Tells the event triggers that a message is sent or received.
    #[cold]
    pub(super) fn trigger_on_message(&mut self, verb: Verb, address: Address, letter: Letter) {
        let Address { from, to, .. } = address;
        let (node, peer) = if verb == Verb::Sends { (from, to) } else { (to, from) };
        let kinds = names_of(self.mail.message(letter));

        if let Some(change) = self.trigger_on(node, verb, peer, &kinds) {
            let replaced = self.edits.waiting.insert(address, Edit { address, kind: None, change });
            self.edits.inert.extend(replaced);
        }
    }

    /// Tells the event triggers that a timer fires or a record is written.
    #[cold]
    pub(super) fn trigger_on_local(&mut self, verb: Verb, node: NodeId, name: String) {
        self.trigger_on(node, verb, node, &[name]);
    }

    /// Counts an event, and schedules the faults that wait for it. Returns the change that waits for it.
    fn trigger_on(&mut self, node: NodeId, verb: Verb, peer: NodeId, names: &[String]) -> Option<Change> {
        let mut change = None;
        for index in 0..self.event_triggers.all.len() {
            let trigger = &mut self.event_triggers.all[index];
            // The faults of a scenario file begin where a script ends.
            let is_waiting = trigger.due.is_none() && (trigger.caller.is_some() || self.stage.is_none());
            if !is_waiting || !trigger.pattern.watches(node, verb, peer) || !trigger.count(names, self.now) {
                continue;
            }

            let due = self.now + trigger.delay;
            self.event_triggers.waiting -= 1;
            match trigger.reaction.clone() {
                Reaction::Edit(_) if change.is_some() => {
                    trigger.obstacle = Some("the same message is changed already")
                }
                Reaction::Edit(_) if !self.world.connected(node, peer) => {
                    trigger.obstacle = Some("a partition drops the message anyway")
                }
                Reaction::Edit(own) => change = Some(own),
                Reaction::Faults { find, lasting } if due >= trigger.armed_from => {
                    let target = describe(&trigger.text);
                    let delay = trigger.delay;
                    self.aim(target, delay, lasting, Box::new(move |world| find(world)));
                    self.event_triggers.expect_fault(due + lasting.unwrap_or_default());
                }
                Reaction::Faults { .. } => {}
            }
        }
        change
    }
}

/// Adds a trigger whose faults happen only in the runs of seeds. A plan or a case has them already, so they
/// shrink like others.
pub fn declare_event_trigger(sim: &mut Engine, trigger: &EventTrigger) {
    sim.add_event_trigger(EventTrigger { armed_from: Time::MAX, ..trigger.clone() });
}

/// Returns the event triggers, in the order in which they were added.
pub fn event_triggers(sim: &Engine) -> &[EventTrigger] {
    &sim.event_triggers.all
}

/// Describes the event triggers and edits that act in every run, and so are in no case.
pub fn describe_event_triggers(sim: &Engine) -> Vec<String> {
    let describe = |EventTrigger { text, reaction, armed_from, .. }: &EventTrigger| match reaction {
        Reaction::Edit(change) => Some(format!("when {text}, the message {}", change.describe())),
        Reaction::Faults { find, .. } if *armed_from == Time::ZERO => {
            Some(format!("{} when {text}", find(&sim.world).first()?))
        }
        Reaction::Faults { .. } => None,
    };
    let event_triggers = sim.event_triggers.all.iter().filter_map(describe);
    let edits = sim.edits.waiting.values().map(Edit::describe);
    event_triggers.chain(edits).map(|text| format!("in every run: {text}")).collect()
}

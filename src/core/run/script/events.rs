//! Waits for events. A step also sees the sends and writes that the event of the previous step has caused.

use super::log::{Action, Event};
use super::{Script, or_fail};
use crate::base::sorted::Set;
use crate::base::time::Duration;
use crate::network::Address;
use crate::simulation::event_triggers::EventTrigger;
use crate::simulation::pattern::Pattern;

/// The fact that a step is about a message, which its diagram must then show.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Matched(pub(crate) Address);

impl Script<'_> {
    /// Runs until an [event](crate::guide::stories#steps) has happened: `run.until("coordinator receives Prepared #2")`.
    ///
    /// It counts from the event of the previous step, so it sees what that handler has sent and written. Afterwards, the target `@node`
    /// is the node of the event, and `@sender` and `@receiver` are those of its message.
    #[track_caller]
    pub fn until(&mut self, event: &str) {
        self.begin_step(format!("until({event:?})"), true);
        self.await_event(event);
    }

    #[track_caller]
    pub(super) fn await_event(&mut self, text: &str) {
        let resolved = self.resolve_targets(text);
        let mut trigger = or_fail(text, EventTrigger::of_script(&resolved, self.world()));
        self.log_mut().step().awaited = Some(trigger.pattern.clone());

        let mut unseen = std::mem::take(&mut self.effects);
        let mut next = self.log().events.len();
        let end = self.now() + self.timeout;
        let found = loop {
            let found = unseen.iter().position(|event| is_due(&mut trigger, event));
            if found.is_some() || !self.step(end) {
                break found;
            }
            unseen = self.log().events[next..].to_vec();
            next += unseen.len();
        };

        self.log_mut().step().has_timed_out = found.is_none();
        let explain = |why| format!("{}, {why}{}", self.within(), self.earlier_match(&trigger.pattern));
        let due = or_fail(text, trigger.due().map_err(explain));
        let mut later = unseen.split_off(found.expect("the trigger is due"));
        let event = later.remove(0);

        // The other messages of its broadcast are no second occurrence.
        later.retain(|it| it.is_effect() && !(it.node == event.node && it.matches(&trigger.pattern)));
        self.effects = later;

        // A trigger is due a nanosecond after its event, unless it says `later`.
        let has_delay = due - event.time > Duration::from_nanos(1);
        self.add_matched(vec![event]);
        if has_delay {
            self.pass_time(due.max(self.now()));
        }
    }

    /// Says when an event has last occurred, if that was before the step.
    fn earlier_match(&self, pattern: &Pattern) -> String {
        let log = self.log();
        let earlier = log.events[..log.first_of_step].iter().rfind(|event| event.matches(pattern));
        let Some(event) = earlier else { return String::new() };
        format!("; it has occurred before this step, last at {}", event.time.brief())
    }

    /// Ends a step whose events are those for which `is_cause` holds. The next step sees what their handlers have done.
    pub(super) fn conclude(&mut self, is_cause: &dyn Fn(&Event) -> bool) {
        let mut causes = Vec::new();
        let mut effects = Vec::new();
        let mut handling = Set::new();
        for event in self.log().events_of_step() {
            if is_cause(event) {
                handling.insert(event.node);
                causes.push(event.clone());
            } else if matches!(event.action, Action::Receives(..) | Action::Fires(_)) {
                handling.remove(&event.node);
            } else if event.is_effect() && handling.contains(&event.node) {
                effects.push(event.clone());
            }
        }

        self.effects = effects;
        self.add_matched(causes);
    }

    fn add_matched(&mut self, events: Vec<Event>) {
        for event in &events {
            if let Some(address) = event.address() {
                self.sim().record_fact(event.node, &Matched(address));
            }
        }
        if let Some(first) = events.iter().find(|event| event.verb().is_some() || event.address().is_some()) {
            self.last_event = Some(first.clone());
        }

        let step = self.log_mut().step();
        step.awaited = None;
        step.matched.extend(events);
    }
}

/// Counts an event. Returns whether it is the one that the trigger waits for.
fn is_due(trigger: &mut EventTrigger, event: &Event) -> bool {
    let is_watched = event.verb().is_some_and(|(verb, peer)| trigger.pattern.watches(event.node, verb, peer));
    is_watched && trigger.count(&event.names(&trigger.pattern), event.time)
}

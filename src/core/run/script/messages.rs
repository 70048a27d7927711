//! The steps of a script that decide the fate of messages.

use super::log::Action;
use super::nodes::list;
use super::{Script, or_fail};
use crate::base::caught::panic_at;
use crate::base::sort::ColdSort;
use crate::base::sorted::Set;
use crate::faults::event::{EventText, Verb};
use crate::network::Address;
use crate::nodes::process::Value;
use crate::observe::record::DropReason;
use crate::simulation::pattern::{MAX_NAMES, Pattern};
use crate::simulation::pending::Message;
use crate::simulation::stage::{Fate, Hold};
use std::panic::Location;

impl Script<'_> {
    /// Sends a message in the name of a node.
    #[track_caller]
    pub fn send<M: Value>(&mut self, from: &str, to: &str, message: M) {
        self.begin_step(format!("send({from:?}, {to:?}, ..)"), true);
        let from = self.await_turn(from);
        let to = self.node(to);
        self.sim().send_value(from, to, message);

        let sent = self.answers().last_sent;
        self.sent.extend(sent);
        self.conclude(&|event| matches!(event.action, Action::Sends(address, _) if Some(address) == sent));
    }

    /// Keeps matching messages in the network from now on, also those in flight: `run.hold("proposer sends Accept")`.
    /// They arrive on [`deliver`](Self::deliver), on [`release`](Self::release), or after the script.
    #[track_caller]
    pub fn hold(&mut self, messages: &str) {
        self.begin_step(format!("hold({messages:?})"), false);
        self.add_rule(messages, Fate::HeldBy(self.log().steps.len() - 1));
    }

    /// Loses all matching messages from now on, also those that are in flight or held, until [`release`](Self::release) or the end of
    /// the script. A later [`hold`](Self::hold) or [`deliver`](Self::deliver) makes an exception.
    #[track_caller]
    pub fn drop_all(&mut self, messages: &str) {
        self.begin_step(format!("drop_all({messages:?})"), true);
        self.add_rule(messages, Fate::DroppedBy(self.log().steps.len() - 1));
        for message in std::mem::take(&mut self.sim().stage().held) {
            self.sim().try_hold(message);
        }
    }

    #[track_caller]
    fn add_rule(&mut self, messages: &str, fate: Fate) {
        assert!(!messages.contains('#'), "\"{messages}\": this step is about all matches, and takes no `#`,");
        let (hold, _) = self.rule(messages);
        self.sim().stage().holds.push(Hold { fate, ..hold });
    }

    /// Ends the [`hold`](Self::hold) or [`drop_all`](Self::drop_all) with this text, and delivers the messages that no other one holds.
    #[track_caller]
    pub fn release(&mut self, messages: &str) {
        self.begin_step(format!("release({messages:?})"), true);
        let holds = &mut self.sim().stage().holds;
        let Some(index) = holds.iter().position(|hold| hold.text == messages && hold.only.is_none()) else {
            let in_force = holds.iter().filter(|hold| hold.only.is_none()).map(|hold| &*hold.text);
            panic!("\"{messages}\" is not held or dropped; {},", list("texts in force", in_force));
        };
        let hold = holds.remove(index);
        self.lift(hold);

        let mut released = std::mem::take(&mut self.sim().stage().held);
        released.retain(|message| !self.sim().try_hold(*message));
        self.hand_over(&released);
    }

    /// Waits for a matching message. Then delivers it and all other matches that have been sent, ordered by sender and receiver, and
    /// waits until they are handled. With `#2`, it delivers only the second match, counting held ones first.
    #[track_caller]
    pub fn deliver(&mut self, messages: &str) {
        self.begin_step(format!("deliver({messages:?})"), true);
        let taken = self.take_deliverable(messages);
        self.hand_over(&taken);
    }

    /// Loses the messages that [`deliver`](Self::deliver) would deliver.
    #[track_caller]
    pub fn drop(&mut self, messages: &str) {
        self.begin_step(format!("drop({messages:?})"), true);
        let taken = self.take(messages);

        self.log_mut().close_events();
        for message in taken {
            self.sim().drop_message(message, DropReason::Edit);
        }
        self.conclude(&|event| matches!(event.action, Action::Loses(..)));
    }

    /// Like [`deliver`](Self::deliver), and a copy of each message follows. A [`hold`](Self::hold) keeps the copy for later.
    #[track_caller]
    pub fn duplicate(&mut self, messages: &str) {
        self.begin_step(format!("duplicate({messages:?})"), true);
        let mut taken = self.take_deliverable(messages);
        assert!(taken.iter().all(|it| !it.is_copy), "\"{messages}\": a copy cannot be duplicated again,");
        for message in taken.clone() {
            let copy = self.sim().duplicate(message);
            if !self.sim().try_hold(copy) {
                taken.push(copy);
            }
        }
        self.hand_over(&taken);
    }

    pub(super) fn end_messages(&mut self) {
        // The run may end with the script, and no check would see what its last messages do.
        for address in std::mem::take(&mut self.sent) {
            let is_in_flight = |it: &Message| it.address == address && !it.has_arrived;
            self.try_wait(&mut |sim| !sim.pending_messages().any(is_in_flight) && !sim.is_unhandled(address));
        }
        for hold in std::mem::take(&mut self.sim().stage().holds) {
            self.lift(hold);
        }

        let doomed =
            Set::from_iter(self.sim().stage().holds.iter().flat_map(|it| it.only.iter().flatten()).copied());
        self.try_wait(&mut |sim| {
            sim.pending_messages().all(|it| it.has_arrived || !doomed.contains(&it.address))
        });
    }

    /// Ends a rule, which must have matched. One that drops stays for the messages that were sent under it, and have yet to arrive.
    fn lift(&mut self, hold: Hold) {
        let sim = self.sim();
        let in_flight = sim.pending_messages().filter(|it| !it.has_arrived && sim.matches(&hold.pattern, it));
        let in_flight = Set::from_iter(in_flight.map(|it| it.address));
        if in_flight.is_empty() {
            assert_matched(&hold);
        } else if matches!(hold.fate, Fate::DroppedBy(_)) {
            let only = hold.only.clone().or(Some(in_flight));
            sim.stage().holds.insert(0, Hold { only, has_matched: true, ..hold });
        }
    }

    /// Returns the rule that holds these messages, and their `#N` if they have one.
    #[track_caller]
    fn rule(&self, messages: &str) -> (Hold, Option<usize>) {
        let resolved = self.resolve_targets(messages);
        let event = or_fail(messages, EventText::parse(&resolved));
        assert!(
            matches!(event.verb, Verb::Sends | Verb::Receives),
            "\"{messages}\": expected messages such as \"a sends Accept to b\","
        );
        assert!(event.offset == 0, "\"{messages}\": only `until` takes `later`,");
        let hold = Hold {
            pattern: or_fail(messages, Pattern::new(&event, self.world())),
            text: messages.to_string(),
            caller: Location::caller(),
            fate: Fate::Taken,
            only: None,
            has_matched: false,
            other_names: Set::new(),
        };
        (hold, messages.contains('#').then_some(event.ordinal))
    }

    #[track_caller]
    fn take_deliverable(&mut self, messages: &str) -> Vec<Message> {
        let taken = self.take(messages);
        let world = self.world();
        let arrives =
            |it: &Message| world.is_up(it.address.to) && world.connected(it.address.from, it.address.to);
        assert!(taken.iter().any(arrives), "\"{messages}\": each receiver is down or cut off,");
        taken
    }

    /// Waits for the messages that a step means, and takes them out of the network.
    #[track_caller]
    fn take(&mut self, messages: &str) -> Vec<Message> {
        let (rule, ordinal) = self.rule(messages);
        self.log_mut().step().awaited = Some(rule.pattern.clone());
        let mut taken = self.take_arrived(&rule, &Set::new());
        let Some(ordinal) = ordinal else {
            // The other messages of a broadcast have other delays.
            let sim = self.sim();
            let matches =
                sim.pending_messages().filter(|it| !it.has_arrived && sim.matches(&rule.pattern, it));
            let in_flight = Set::from_iter(matches.map(|it| it.address));
            if !in_flight.is_empty() {
                taken.extend(self.take_arrived(&rule, &in_flight));
            }
            taken.cold_sort_by_key(|message| message.address);
            return taken;
        };

        let mut skipped = Vec::new();
        for _ in 1..ordinal {
            let message = taken.remove(0);
            let held = self.sim().stage().held.len();
            if self.sim().try_hold(message) {
                skipped.extend(self.sim().stage().held.drain(held..));
            } else {
                self.sim().hand_over(message);
            }
            if taken.is_empty() {
                taken = self.take_arrived(&rule, &Set::new());
            }
        }
        skipped.extend(taken.drain(1..));
        self.sim().stage().held.extend(skipped);
        taken
    }

    /// Waits until one match has arrived, and also the messages `in_flight`. Removes all matches from the held messages.
    fn take_arrived(&mut self, rule: &Hold, in_flight: &Set<Address>) -> Vec<Message> {
        let sim = self.sim();
        sim.stage().holds.push(rule.clone());
        for message in std::mem::take(&mut sim.stage().held) {
            sim.try_hold(message);
        }
        self.try_wait(&mut |sim| {
            let has_matched = sim.stage().holds.last().is_some_and(|rule| rule.has_matched);
            has_matched && sim.pending_messages().all(|it| it.has_arrived || !in_flight.contains(&it.address))
        });

        let sim = self.sim();
        assert_matched(&sim.stage().holds.pop().expect("the rule is the last"));
        let mut held = std::mem::take(&mut sim.stage().held);
        let taken = held.extract_if(.., |it| sim.matches(&rule.pattern, it)).collect();
        sim.stage().held = held;
        taken
    }

    /// Delivers the messages of a step, and ends it.
    fn hand_over(&mut self, messages: &[Message]) {
        self.log_mut().close_events();
        for message in messages {
            self.sim().hand_over(*message);
        }
        for message in messages {
            self.try_wait(&mut |sim| !sim.is_unhandled(message.address));
        }
        self.conclude(&|event| match event.action {
            Action::Receives(address, _) | Action::Loses(address, ..) => {
                messages.iter().any(|it| it.address == address)
            }
            _ => false,
        });
    }
}

fn assert_matched(Hold { text, caller, has_matched, other_names, .. }: &Hold) {
    if !has_matched {
        let others =
            list("other messages on these links", other_names.iter().take(MAX_NAMES).map(String::as_str));
        panic_at(caller, format_args!("\"{text}\" matches no message that has yet to arrive; {others},"));
    }
}

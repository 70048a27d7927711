//! The states and statuses of nodes, and how each event has changed them.

use super::{Detail, Kind, Trace, shortened};
use crate::base::node::NodeId;
use crate::base::sorted::abridged::Abridged;
use crate::base::sorted::{Map, Set};
use crate::nodes::process::Status;
use crate::observe::fields::{Fields, visit_changed, visit_fields};
use crate::observe::print::print;
use crate::observe::state::{self, Trend};
use crate::observe::tree::Tree;
use std::collections::VecDeque;
use std::fmt::Debug;
use std::ops::RangeInclusive;

/// Pages describe states up to this length. It bounds the time that an event takes to record.
const LONGEST_STATE: usize = 4_096;
/// They shorten longer fields. The viewer draws the end of a log only if its text is whole.
const LONGEST_FIELD: usize = 360;

/// The states of one node.
#[derive(Clone, Debug, Default)]
pub(super) struct States {
    /// With [`Detail::Whole`], each distinct state and the number of rows before it. A node that is down has no state.
    whole: VecDeque<(usize, Option<String>)>,
    /// The number of rows before the first state that has been left out since the last of these.
    left_out_since: Option<usize>,
    /// With [`Detail::Fields`], the latest state, and the texts of the names and values of its fields.
    latest: String,
    fields: Map<u32, u32>,
    /// The lengths of the top-level fields in `latest`, unless that is cut off.
    lengths: Vec<usize>,
}

/// The events in the middle of a run whose whole states are left out. They seem to change nothing.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Gap {
    /// It begins when the states so far are longer than this.
    pub(crate) after_bytes: usize,
    /// The number of the first event after it.
    pub(crate) end: u64,
}

impl Trace {
    /// Returns the state of a node before a row. Like the other queries of this file, it needs [`Detail::Whole`].
    pub(crate) fn state_before(&self, node: NodeId, row: usize) -> Option<&str> {
        let states = &self.nodes[node.index()].states.whole;
        states.get(states.partition_point(|(rows, _)| *rows <= row).saturating_sub(1))?.1.as_deref()
    }

    pub(crate) fn state_after(&self, node: NodeId, event: usize) -> Option<&str> {
        self.state_before(node, self.effects(event).end)
    }

    /// Returns whether an event has changed its node.
    pub(crate) fn has_changed(&self, event: usize) -> bool {
        let node = self.rows[event].node;
        let is_event = self.rows[event].event == event;
        is_event && self.state_before(node, event) != self.state_after(node, event) && !self.is_in_gap(event)
    }

    /// Returns the states of a node before and after some events, if they differ.
    fn states_around(&self, node: NodeId, events: RangeInclusive<usize>) -> Option<[Fields<'_>; 2]> {
        let before = self.state_before(node, *events.start())?;
        let after = self.state_after(node, *events.end())?;
        if before == after || self.is_in_gap(*events.start()) || self.is_in_gap(*events.end()) {
            return None;
        }
        Some([before, after].map(Fields::parse))
    }

    /// Describes how some events have changed a node.
    pub(crate) fn changes(&self, node: NodeId, events: RangeInclusive<usize>) -> Vec<String> {
        let Some([before, after]) = self.states_around(node, events) else { return Vec::new() };
        state::changes(&before, &after).map(|change| change.describe()).collect()
    }

    /// Returns the fields that an event has changed, with their directions. This is much faster than [`changes`](Self::changes).
    pub(crate) fn trends(&self, node: NodeId, event: usize) -> Vec<(String, Trend)> {
        let Some([before, after]) = self.states_around(node, event..=event) else { return Vec::new() };
        state::changes(&before, &after).map(|change| (change.name.to_string(), change.trend())).collect()
    }

    /// Lists the fields that an event has changed, with their new values.
    pub(crate) fn new_values(&self, event: usize) -> String {
        if !self.has_changed(event) {
            return String::new();
        }
        let node = self.rows[event].node;
        let Some([before, after]) = self.states_around(node, event..=event) else { return String::new() };
        let values = after.not_in(&before).map(|field| state::labelled(&field.name, field.value.text));
        Vec::from_iter(values).join(", ")
    }

    /// Says what a node has lost that restarts in this event, and which values it has recovered beyond those that it had.
    pub(crate) fn describe_loss(&self, event: usize) -> Vec<String> {
        let Some([before, after]) = self.states_around_restart(event) else { return Vec::new() };
        let gains = state::changes(&before, &after).filter(|change| change.is_gain());
        let losses = state::losses(&before, &after).into_iter().map(|loss| format!("lost {loss}"));
        gains.map(|gain| gain.describe()).chain(losses).collect()
    }

    fn states_around_restart(&self, event: usize) -> Option<[Fields<'_>; 2]> {
        if self.is_in_gap(event) {
            return None;
        }
        let node = self.faults.get(&event)?.node()?;
        let states = &self.nodes[node.index()].states.whole;
        let mut earlier = states.iter().rev().skip_while(|(rows, _)| *rows > event);
        let ((_, None), (_, Some(before))) = (earlier.next()?, earlier.next()?) else { return None };
        Some([before, self.state_after(node, event)?].map(Fields::parse))
    }

    /// Returns whether the states around a row are those that its nodes had.
    pub(crate) fn has_states_at(&self, row: usize) -> bool {
        !self.forgets_states() && !self.is_in_gap(row)
    }

    fn is_in_gap(&self, row: usize) -> bool {
        self.gap_start.is_some_and(|start| (start..self.gap.end).contains(&self.number(row)))
    }

    /// Returns whether the oldest states have given way to later ones.
    pub(crate) fn forgets_states(&self) -> bool {
        matches!(self.detail, Detail::Whole { max_bytes, .. } if self.state_bytes > max_bytes)
    }

    pub(super) fn set_state(&mut self, node: NodeId, state: Option<&dyn Debug>, status: Option<&Status>) {
        let event = self.events.len() as u64;
        let is_left_out = self.state_bytes > self.gap.after_bytes && (1..self.gap.end).contains(&event);
        match (&self.detail, state) {
            (Detail::Whole { .. }, _) if is_left_out => {
                self.gap_start.get_or_insert(event);
                self.nodes[node.index()].states.left_out_since.get_or_insert(self.rows.len());
            }
            (Detail::Whole { names, .. }, _) => {
                self.add_whole(node, state.map(|state| names.scope(|| format!("{state:?}"))));
            }
            (Detail::Fields, Some(state)) => self.add_abridged(node, state),
            _ => {}
        }

        let before = self.nodes[node.index()].status;
        let (text, key) = status.map_or(("", 0), |status| (&status.text, status.key));
        if before.map_or(("", 0), |row| (self.text(row), self.rows[row].number)) != (text, key) {
            let text = self.texts.number(text);
            let row = Some(self.add(Kind::Status, node, None, text, key));
            self.nodes[node.index()].status = row;
            if let Some(before) = before {
                self.rows[before].end = row;
            }
        }
    }

    fn add_whole(&mut self, node: NodeId, state: Option<String>) {
        self.state_bytes += state.as_ref().map_or(0, String::len);
        let forgets = self.forgets_states();
        let States { whole: states, left_out_since, .. } = &mut self.nodes[node.index()].states;

        // The first state after the gap stands for all of it, so that its event does not get the changes of the others.
        let rows = left_out_since.take().unwrap_or(self.rows.len());
        if states.back().is_some_and(|(_, before)| *before == state) {
            return;
        }

        // A restart is compared with the last state but one.
        if forgets && states.len() > 2 {
            states.drain(..(states.len() - 2).min(2));
        }
        states.push_back((rows, state));
    }

    fn add_abridged(&mut self, node: NodeId, state: &dyn Debug) {
        let mut text = std::mem::take(&mut self.formatted);
        let is_whole = self.naming().scope(|| print(&Abridged(state), &mut text, LONGEST_STATE));
        if !is_whole {
            // The last field is cut off, and those behind it are missing.
            text.push_str("… }");
        }
        if text != self.nodes[node.index()].states.latest {
            self.add_fields(node, &text, is_whole);
            std::mem::swap(&mut self.nodes[node.index()].states.latest, &mut text);
        }
        self.formatted = text;
    }

    fn add_fields(&mut self, node: NodeId, state: &str, is_whole: bool) {
        let States { fields, lengths, latest, .. } = &mut self.nodes[node.index()].states;
        let texts = &mut self.texts;
        let mut changed = Vec::new();
        let mut shown = Set::new();
        let mut visit = |name: &str, value: Tree<'_>| {
            // The name of the last field can be cut off, too.
            if !is_whole && name.is_empty() && !shown.is_empty() {
                return;
            }
            let name = texts.number(name);
            let before = fields.get(&name).copied();
            let value = texts.number_near(before, &shortened(value.text, LONGEST_FIELD));
            if before != Some(value) {
                changed.push((name, value));
            }
            if !is_whole {
                shown.insert(name);
            }
        };

        if is_whole {
            visit_changed(state, latest, lengths, &mut visit);
        } else {
            visit_fields(state, &mut visit);
            lengths.clear();
            let unknown = texts.number("…");
            let hidden = fields.iter().filter(|(name, value)| **value != unknown && !shown.contains(name));
            changed.extend(hidden.map(|(name, _)| (*name, unknown)));
        }
        fields.extend(changed.iter().copied());
        for (name, value) in changed {
            self.add(Kind::Field, node, Some(name as usize), value, 0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::names::Names;
    use crate::prelude::*;

    #[derive(Clone, Debug, Hash)]
    struct Counter {
        count: u64,
    }

    impl Process for Counter {
        type Message = ();
        type Timer = ();

        fn on_message(&mut self, _: NodeId, (): (), ctx: &mut Context<Self>) {
            self.count += 1;
            if self.count < 10 {
                ctx.send(ctx.id(), ());
            }
        }
    }

    #[test]
    fn events_on_both_sides_of_a_gap_have_only_their_own_changes() {
        let mut sim = Simulation::<()>::new(0);
        let node = sim.add("counter", Counter { count: 0 }).id();
        let gap = Gap { after_bytes: 80, end: 8 };
        let trace = sim.observe(Trace::whole(Names::default()).with_gap(gap));
        sim.send(node, node, ());
        sim.run_for(seconds(1));

        let trace = sim.observer(trace);
        let changes = trace.events.iter().flat_map(|event| trace.changes(node, *event..=*event));
        let expected = [0, 1, 2, 3, 7, 8, 9].map(|count| format!("count: {count} -> {}", count + 1));
        assert_eq!(Vec::from_iter(changes), expected);
    }
}

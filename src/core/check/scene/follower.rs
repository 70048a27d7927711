//! Follows a run for its report: the events, and the state of each node after each of them.

use crate::base::node::{Names, NodeId};
use crate::base::sorted::Map;
use crate::base::time::{Time, nanoseconds};
use crate::check::experiment::Experiment;
use crate::check::run::observe_promises;
use crate::judging::involved::Seen;
use crate::observe::record::{Observer, Record, What};
use crate::observe::state::{self, Change};
use crate::observe::story::Story;
use crate::simulation::{Engine, Observed};
use std::ops::RangeInclusive;

/// Stands for the line of a node's start, which no line shows.
const START: usize = usize::MAX;

/// Observes which nodes handle events, and draws them.
pub(super) struct Events {
    pub(super) story: Story,
    /// The nodes that may have changed, each with the number of the line that shows the event.
    pub(super) handled: Vec<(NodeId, usize)>,
    /// The [moments](crate::judging::judge::Breach::moments) that operations have if they get no response.
    pub(super) pending: Vec<(NodeId, Time)>,
}

impl Observer for Events {
    fn wants_logs(&self) -> bool {
        true
    }

    fn observe(&mut self, record: Record<'_>) {
        // If the story draws this record, it does so in this line.
        let line = self.story.len();
        self.story.observe(record);

        match record.what {
            What::Delivered { address, .. } => self.handled.push((address.to, line)),
            What::Fired { node, .. } => self.handled.push((node, line)),
            What::Synced { node } if self.story.is_event(line) => self.handled.push((node, line)),
            // Otherwise, the end of a sync completes the event that began it.
            What::Synced { node } => {
                let began = self.handled.iter().rev().find(|(other, _)| *other == node);
                self.handled.extend(began.copied());
            }
            What::Invoked { client, .. } => self.pending.push((client, record.time + nanoseconds(1))),
            What::Started { node } => self.handled.push((node, START)),
            What::Fault { fault, .. } => {
                self.handled.extend(fault.nodes().into_iter().map(|node| (node, line)));
            }
            _ => {}
        }
    }
}

/// The state of a node after the event in this line, or `None` while it is down.
type StateAt = (usize, Option<String>);

/// Compares the states of nodes before and after each event.
pub(in crate::check) struct Follower {
    pub(in crate::check) names: Names,
    pub(super) events: Observed<Events>,
    /// The observers of the promises, if the scenario has parts.
    pub(super) promises: Vec<usize>,
    /// How many more bytes of states it keeps.
    room: usize,
    /// How many entries of [`Events::handled`] are known.
    known: usize,
    /// The distinct states of each node, in order.
    states: Map<NodeId, Vec<StateAt>>,
}

impl Follower {
    /// Begins to follow a simulation that has not run yet. After `max_bytes` of states, it only follows the events.
    pub(in crate::check) fn attach(experiment: &Experiment<'_>, sim: &mut Engine, max_bytes: usize) -> Self {
        let names = Names::of(sim.world());
        let first = |node| (node, vec![(0, names.scope(|| sim.world().state(node)))]);
        let states = sim.world().ids().map(first).collect();

        let events = sim.observe(Events { story: Story::whole(), handled: Vec::new(), pending: Vec::new() });
        let has_parts = sim.parts().next().is_some();
        let promises = if has_parts { observe_promises(experiment, sim) } else { Vec::new() };
        Follower { names, events, promises, room: max_bytes, known: 0, states }
    }

    /// Returns whether it has given up on states.
    pub(in crate::check) fn is_full(&self) -> bool {
        self.room == 0
    }

    /// Notes the states after an event.
    pub(in crate::check) fn follow(&mut self, sim: &Engine) {
        if self.is_full() {
            return;
        }
        let handled = &sim.observer(self.events).handled[self.known..];
        self.known += handled.len();
        for &(node, line) in handled {
            let now = self.names.scope(|| sim.world().state(node));
            self.room = self.room.saturating_sub(now.as_ref().map_or(0, String::len));
            let states = self.states.entry(node).or_default();
            if line == START {
                // The first event that a line shows finds the node in this state.
                *states = vec![(0, now)];
            } else if states.last().is_none_or(|(_, before)| *before != now) {
                states.push((line, now));
            }
        }
    }

    /// Returns the lines whose event changed a node, each with what was lost if the node restarted in it.
    pub(super) fn changed(&self) -> Map<usize, String> {
        let mut changed = Map::new();
        for states in self.states.values() {
            for (place, (line, after)) in states.iter().enumerate().skip(1) {
                let lost: &mut String = changed.entry(*line).or_default();
                // A node that crashes in its first state has nothing to lose.
                let crash = place.checked_sub(2).filter(|crash| *crash > 0);
                if let (None, Some(after), Some(crash)) = (&states[place - 1].1, after, crash)
                    && let Some(before) = &states[crash].1
                {
                    lost.push_str(&state::lost(before, after));
                }
            }
        }
        changed
    }

    /// Returns how the events in `lines` changed a node.
    pub(super) fn changes(&self, node: NodeId, lines: RangeInclusive<usize>) -> Vec<Change> {
        match (self.seen(node, *lines.start()).before, self.seen(node, *lines.end()).after) {
            (Some(before), Some(after)) if before != after => state::changes(before, after),
            _ => Vec::new(),
        }
    }

    /// Returns the state of a node before and after the event in `line`.
    pub(super) fn seen(&self, node: NodeId, line: usize) -> Seen<'_> {
        let states = &self.states[&node];
        let known = states.partition_point(|(at, _)| *at <= line).max(1);
        let (at, after) = &states[known - 1];
        let before = if *at == line && known > 1 { &states[known - 2].1 } else { after };
        Seen { node, before: before.as_deref(), after: after.as_deref() }
    }
}

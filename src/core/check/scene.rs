//! The scene of a violation: the state of the nodes involved, and what led to it.
//!
//! The failing run is repeated up to the violation, and the state of every node that handles an event is compared with
//! its state before. So the drawing can leave out what changed nothing, such as most heartbeats.

use super::experiment::{Experiment, Trial};
use super::report::Cause;
use crate::base::caught::caught;
use crate::base::node::{Names, NodeId};
use crate::base::sorted::{Map, Set};
use crate::base::time::{Time, nanoseconds};
use crate::judging::involved::{Seen, describe_nodes, named, needed};
use crate::judging::judge::{Breach, Checked, Judge};
use crate::judging::property::{Memory, Property, When};
use crate::observe::record::{Observer, Record, What};
use crate::observe::state;
use crate::observe::story::{Moment, Story};
use crate::simulation::{Engine, Observed};
use std::fmt;

/// The lines of the states and the rows of the drawing together. With the violation and three headings, they fill a screen of 25.
const LINES: usize = 21;
/// The drawing may have this many rows, however long the states are.
const ROWS: usize = 14;

/// The state of the nodes involved in a violation, and what led to it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scene {
    /// A line or more for each node, with the fields that differ from its initial state. Those that the last event
    /// changed have the old and the new value.
    pub state: String,
    /// A drawing of the events that led to the violation.
    pub story: String,
}

impl fmt::Display for Scene {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Scene { state, story } = self;
        if !state.is_empty() {
            writeln!(f, "  state of the nodes involved, with what the last event changed:\n{state}")?;
        }
        if story.is_empty() { Ok(()) } else { write!(f, "  what led to it:\n{story}") }
    }
}

#[doc(hidden)]
impl From<&Cause> for Scene {
    fn from(cause: &Cause) -> Scene {
        Scene { state: cause.state.clone(), story: cause.events().render(None) }
    }
}

/// Stands for the line of a node's start, which no line shows.
const START: usize = usize::MAX;

/// Observes which nodes handle events, and draws them.
struct Events {
    story: Story,
    /// The nodes that may have changed, each with the number of the line that shows the event.
    handled: Vec<(NodeId, usize)>,
    /// The [moments](Breach::moments) that operations have if they get no response.
    pending: Vec<(NodeId, Time)>,
}

impl Observer for Events {
    fn observe(&mut self, record: Record<'_>) {
        // If the story draws this record, it does so in this line.
        let line = self.story.len();
        match record.what {
            What::Delivered { address, .. } => self.handled.push((address.to, line)),
            What::Fired { node, .. } => self.handled.push((node, line)),
            // The end of a sync completes the event that began it.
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
        self.story.observe(record);
    }
}

/// The state of a node after the event in this line, or `None` while it is down.
type StateAt = (usize, Option<String>);

/// Compares the states of nodes before and after each event.
struct Follower {
    events: Observed<Events>,
    /// How many entries of [`Events::handled`] are known.
    known: usize,
    /// The distinct states of each node, in order.
    states: Map<NodeId, Vec<StateAt>>,
}

impl Follower {
    fn new(sim: &mut Engine) -> Self {
        let states = sim.world().ids().map(|node| (node, vec![(0, sim.world().state(node))])).collect();
        let events = sim.observe(Events { story: Story::whole(), handled: Vec::new(), pending: Vec::new() });
        Follower { events, known: 0, states }
    }

    fn follow(&mut self, sim: &Engine) {
        let handled = &sim.observer(self.events).handled[self.known..];
        self.known += handled.len();
        for &(node, line) in handled {
            let now = sim.world().state(node);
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
    fn changed(&self) -> Map<usize, String> {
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

    /// Returns the state of a node before and after the event in `line`.
    fn seen(&self, node: NodeId, line: usize) -> Seen<'_> {
        let states = &self.states[&node];
        let known = states.partition_point(|(at, _)| *at <= line).max(1);
        let (at, after) = &states[known - 1];
        let before = if *at == line && known > 1 { &states[known - 2].1 } else { after };
        Seen { node, before: before.as_deref(), after: after.as_deref() }
    }
}

impl Experiment<'_> {
    /// Repeats a run that violates `violated`, and describes the moment.
    pub fn scene(&self, trial: &Trial<'_>, violated: &Checked) -> Scene {
        Scene::from(&self.cause(trial, violated))
    }

    /// Runs a simulation that violates `violated`, and describes the moment. Everything is repaired at `healed`.
    pub fn scene_of(&self, sim: Engine, healed: Time, violated: &Checked) -> Scene {
        Scene::from(&self.cause_of(sim, healed, violated))
    }

    /// Repeats a run that violates `violated`, and returns what led to the violation.
    pub fn cause(&self, trial: &Trial<'_>, violated: &Checked) -> Cause {
        let started = self.start(trial, &mut Engine::detach_all);
        started.map(|(sim, _, _, healed)| self.cause_of(sim, healed, violated)).unwrap_or_default()
    }

    /// Runs a simulation that violates `violated`, and describes the moment. Everything is repaired at `healed`.
    pub fn cause_of(&self, mut sim: Engine, healed: Time, violated: &Checked) -> Cause {
        let names = Names::of(sim.world());
        let Breach { how, at, moments, .. } = violated.breach.clone().unwrap_or_default();
        let property = self.properties.iter().find(|property| property.name == violated.name);
        let always = property.filter(|property| property.when == When::Always);
        let (mut memory, mut before) = (property.map(Property::start).unwrap_or_default(), Memory::default());
        let mut judge = Judge::new(&self.properties, healed);
        let mut follower = names.scope(|| Follower::new(&mut sim));
        let mut watch = |sim: &Engine, judge: &mut Judge<'_>| {
            judge.ask(sim.world(), sim.now());
            names.scope(|| follower.follow(sim));
            always.is_some_and(|property| {
                // A copy for each event would take long: the memory may grow.
                if sim.now() >= at {
                    before = memory.clone();
                }
                property.ask(&mut memory, sim.world()).is_err()
            })
        };
        if caught(|| names.in_notes(|| self.drive(&mut sim, at, healed, &mut judge, &mut watch))).is_err() {
            // The event that panicked has not been followed.
            let _ = caught(|| names.scope(|| follower.follow(&sim)));
        }
        let (events, world) = (sim.observer(follower.events), sim.world());
        let last = events.handled.last().map_or(0, |(_, line)| *line);
        // The nodes whose state is shown, each with the line up to which it is followed.
        let mut shown: Map<NodeId, usize> = Map::new();
        let (mut moment, mut ends) = (Set::new(), Map::new());
        let moments: Vec<_> = moments.iter().copied().filter(|it| !events.pending.contains(it)).collect();
        if moments.is_empty() {
            let needed = property.map(|property| needed(property, &before, world)).unwrap_or_default();
            shown.extend(named(&how, world).into_iter().chain(needed).map(|node| (node, usize::MAX)));
            let is_always = violated.must_hold(When::Always);
            let changed = events.handled.iter().rev().take_while(|(_, line)| *line == last).copied();
            let changed: Vec<_> = changed.filter(|(node, _)| is_always || shown.contains_key(node)).collect();
            shown.extend(changed);
            if is_always {
                moment.insert(last);
                ends.extend(shown.keys().map(|node| (*node, events.story.len())));
            } else {
                // Something did not happen, and any node may be the reason.
                ends.extend(world.ids().map(|node| (node, events.story.len())));
            }
        }
        for (client, time) in moments {
            let end = events.story.lines_until(time);
            ends.entry(client).and_modify(|known: &mut usize| *known = end.max(*known)).or_insert(end);
            if let Some((line, server, handled)) = events.story.last_received(client, end) {
                moment.insert(line);
                shown.entry(server).and_modify(|known| *known = handled.max(*known)).or_insert(handled);
            }
        }
        let state: Vec<Seen<'_>> = shown.iter().map(|(node, line)| follower.seen(*node, *line)).collect();
        let state = names.scope(|| describe_nodes(world, &state));
        let changes = |node, line| match follower.seen(node, line) {
            Seen { before: Some(before), after: Some(after), .. } if before != after => {
                state::changes(before, after)
            }
            _ => Vec::new(),
        };
        let moment =
            Moment { how: &how, lines: moment, ends, changed: follower.changed(), changes: &changes };
        let rows = LINES.saturating_sub(state.lines().count()).max(ROWS);
        let (diagram, waiting) = names.scope(|| match violated.must_hold(When::EventuallyAfterHeal) {
            true => (
                events.story.draw_stall(&moment, &named(&how, world), healed..sim.now(), rows),
                world.waiting_tasks(),
            ),
            false => (events.story.draw_past(&moment, rows), String::new()),
        });
        Cause { diagram, state, waiting }
    }
}

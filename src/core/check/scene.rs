//! The scene of a violation: the state of the nodes involved, and what led to it.
//!
//! The failing run is repeated up to the violation, and the state of every node that handles an event is compared with
//! its state before. So the drawing can leave out what changed nothing, such as most heartbeats.

use super::experiment::{Experiment, NO_PANIC, Trial};
use super::report::Cause;
use super::run::{Started, observe_promises, run_to_violation};
use crate::base::node::{Names, NodeId};
use crate::base::sorted::{Map, Set};
use crate::base::time::{Time, nanoseconds};
use crate::judging::involved::{Reason, Seen, describe_nodes, needed, summarize_nodes, unnamed};
use crate::judging::judge::{Breach, Checked};
use crate::judging::promise::Ended;
use crate::judging::property::{Property, When};
use crate::observe::record::{Observer, Record, What};
use crate::observe::state::{self, Change};
use crate::observe::story::{Moment, Story, Topic};
use crate::simulation::{Engine, Observed};
use crate::world::World;
use std::fmt;

/// The max number of rows of a diagram. With the check and the headings above them, they fit a screen of 25 lines.
const ROWS: usize = 18;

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
        let story = (!story.is_empty()).then(|| format!("  what led to it:\n{story}"));
        let state = (!state.is_empty())
            .then(|| format!("  state of the nodes involved, with what the last event changed:\n{state}"));
        f.write_str(&story.into_iter().chain(state).collect::<Vec<_>>().join("\n"))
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

/// The part of a run that a violation is about.
#[derive(Default)]
struct Focus {
    /// The nodes whose state is shown, each with the line up to which it is followed.
    shown: Map<NodeId, usize>,
    /// See [`Moment::lines`].
    lines: Set<usize>,
    /// See [`Moment::ends`].
    ends: Map<NodeId, usize>,
}

impl Events {
    /// Focuses on the responses that clients got at these moments, and on their senders outside of `parts`.
    /// Returns `None` if there are none.
    fn at_responses(&self, moments: &[(NodeId, Time)], parts: &Map<NodeId, String>) -> Option<Focus> {
        let mut focus = Focus::default();
        for &(client, time) in moments.iter().filter(|moment| !self.pending.contains(moment)) {
            let end = self.story.lines_until(time);
            focus.ends.entry(client).and_modify(|known| *known = end.max(*known)).or_insert(end);
            if let Some((line, server, handled)) = self.story.last_received(client, end) {
                focus.lines.insert(line);
                focus.shown.entry(server).and_modify(|known| *known = handled.max(*known)).or_insert(handled);
            }
        }
        focus.shown.retain(|node, _| !parts.contains_key(node));
        Some(focus).filter(|focus| !focus.ends.is_empty())
    }

    /// Focuses on these nodes at the end of the run, and on the last event if that violated the check.
    fn at_end(&self, involved: &Set<NodeId>, is_by_event: bool, world: &World) -> Focus {
        let last = self.handled.last().map_or(0, |(_, line)| *line);
        let changed = self.handled.iter().rev().take_while(|(_, line)| *line == last).copied();
        let mut shown: Map<NodeId, usize> = involved.iter().map(|node| (*node, usize::MAX)).collect();
        shown.extend(changed.filter(|(node, _)| is_by_event || involved.contains(node)));

        // If something did not happen, any node may be the reason.
        let ends = world.ids().filter(|node| !is_by_event || shown.contains_key(node));
        let ends = ends.map(|node| (node, self.story.len())).collect();
        Focus { shown, lines: is_by_event.then_some(last).into_iter().collect(), ends }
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

    /// Returns how the event in `line` changed a node.
    fn changes(&self, node: NodeId, line: usize) -> Vec<Change> {
        match self.seen(node, line) {
            Seen { before: Some(before), after: Some(after), .. } if before != after => {
                state::changes(before, after)
            }
            _ => Vec::new(),
        }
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

impl Cause {
    /// Repeats a run that violates `violated`, and returns what led to the violation.
    pub(super) fn of_trial(experiment: &Experiment<'_>, trial: &Trial<'_>, violated: &Checked) -> Cause {
        let started = Started::new(experiment, trial, &mut Engine::detach_all);
        started.map(|it| Cause::of_run(experiment, it.sim, it.healed, violated)).unwrap_or_default()
    }

    /// Runs a simulation that violates `violated`, and describes the moment. Everything is repaired at `healed`.
    pub(super) fn of_run(
        experiment: &Experiment<'_>,
        mut sim: Engine,
        healed: Time,
        violated: &Checked,
    ) -> Cause {
        let names = Names::of(sim.world());
        let mut follower = names.scope(|| Follower::new(&mut sim));
        let seen =
            if sim.parts().next().is_some() { observe_promises(experiment, &mut sim) } else { Vec::new() };
        let mut follow = |sim: &Engine| {
            names.scope(|| follower.follow(sim));
            false
        };
        let memory = names.in_notes(|| run_to_violation(experiment, &mut sim, healed, violated, &mut follow));
        let (events, world) = (sim.observer(follower.events), sim.world());

        let Breach { how, moments, .. } = violated.breach.clone().unwrap_or_default();
        let property = experiment.properties.iter().find(|property| property.name == violated.name);
        let reason = property.and_then(|property| Reason::of(property, &memory, world));
        // A panic cannot be asked again, so its message has ids.
        let ids = if reason.is_none() && moments.is_empty() { unnamed(&how, world) } else { Set::new() };
        let (error, named) = reason.map_or((how, ids.clone()), |reason| (reason.with_names, reason.nodes));

        let parts =
            folded(experiment, &sim, &seen, healed, violated, events.handled.last().map(|(node, _)| *node));
        let Focus { shown, lines, ends } = events.at_responses(&moments, &parts).unwrap_or_else(|| {
            let mut involved = property.map(|property| needed(property, &memory, world)).unwrap_or_default();
            involved.extend(named.iter().copied());
            events.at_end(&involved, violated.must_hold(When::Always), world)
        });
        let topic = Topic::new(&violated.name, &error, &names);
        let mut story = events.story.clone();
        story.fold(parts.clone(), &lines);

        // A property of the user may read the state of a part.
        let is_opaque =
            |node| world.is_workload(node) || parts.contains_key(&node) && !shown.contains_key(&node);
        let services = world.ids().filter(|node| world.is_async(*node)).collect();
        let changes = |node, line| if is_opaque(node) { Vec::new() } else { follower.changes(node, line) };
        let moment =
            Moment { topic: &topic, lines, ends, changed: follower.changed(), services, changes: &changes };

        let ids = ids.into_iter().map(|node| (node.to_string(), world.name(node).to_string())).collect();
        let states: Vec<Seen<'_>> = shown.iter().map(|(node, line)| follower.seen(*node, *line)).collect();
        let is_blocked = !world.is_whole() && property.is_some_and(Property::is_progress);
        names.scope(|| {
            let (diagram, waiting) = match violated.must_hold(When::EventuallyAfterHeal) {
                true => (
                    story.draw_stall(&moment, &named, healed..sim.now(), is_blocked, ROWS),
                    world.waiting_tasks(),
                ),
                false => (story.draw_past(&moment, ROWS), None),
            };
            Cause {
                ids,
                diagram,
                parts: parts.clone(),
                waiting,
                fields: summarize_nodes(world, &states, &topic),
                state: describe_nodes(world, &states),
            }
        })
    }
}

/// Returns the nodes of parts with the name of their part, except for a part that has violated its own check or has panicked.
/// `seen` are the observers of the promises, and `last` has handled the last event.
fn folded(
    experiment: &Experiment<'_>,
    sim: &Engine,
    seen: &[usize],
    healed: Time,
    violated: &Checked,
    last: Option<NodeId>,
) -> Map<NodeId, String> {
    let properties = experiment.properties.iter().filter(|it| it.name == violated.name);
    // The user's guarantee often has the same name as that of a store.
    let ended = Ended { world: sim.world(), now: sim.now(), healed };
    let promises = experiment.promises.iter().zip(seen).filter(|(promise, seen)| {
        promise.name() == violated.name
            && matches!(promise.judge(sim.observer_at(**seen), &ended), Ok(Some(_)))
    });
    let failed: Vec<&String> =
        properties.flat_map(|it| &it.part).chain(promises.flat_map(|(it, _)| &it.part)).collect();
    let panicked = last.filter(|_| violated.name == NO_PANIC);

    sim.parts()
        .filter(|(name, nodes)| {
            failed.iter().all(|it| it != name) && panicked.is_none_or(|it| !nodes.contains(&it))
        })
        .flat_map(|(name, nodes)| nodes.iter().map(move |node| (*node, name.to_string())))
        .collect()
}

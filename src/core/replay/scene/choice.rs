//! Chooses the events, nodes and fields that explain a violation. Every view of a failure draws this choice.

use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::{Map, Set};
use crate::base::time::{Time, nanoseconds};
use crate::faults::fault::Fault;
use crate::observe::cause::{CausalHistory, Lines, Moment, Topic, mentions};
use crate::observe::trace::{Kind, Trace};
use crate::properties::involved::{Reason, Seen, describe_nodes, needed, summarize_nodes, unnamed};
use crate::properties::judge::{Breach, Checked};
use crate::properties::promise::Ended;
use crate::properties::property::{Memory, Property, When};
use crate::run::case::Case;
use crate::run::experiment::{Experiment, NO_PANIC, SCRIPT_PASSES};
use crate::run::observe_promises;
use crate::run::script::Listing;
use crate::simulation::Engine;

/// With more nodes, the list of states is cut, so those of the violation come first.
const MANY_NODES: usize = 18;
/// All faults and edits of a case are drawn, if it has at most this many.
const MAX_ITEMS: usize = 30;

/// A run at its violation.
pub(crate) struct Ending<'e> {
    pub(crate) experiment: &'e Experiment<'e>,
    pub(crate) sim: &'e Engine,
    pub(crate) trace: &'e Trace,
    /// See [`observe_parts`].
    pub(crate) promises: &'e [usize],
    /// When everything is repaired.
    pub(crate) healed: Time,
    pub(crate) violated: &'e Checked,
    /// The memory with which the property is violated.
    pub(crate) memory: &'e Memory,
    /// The case of the run, unless it is that of a seed.
    pub(crate) case: Option<&'e Case>,
}

/// Attaches the observers of the promises, if a report has to find the part that breaks one.
pub(crate) fn observe_parts(experiment: &Experiment<'_>, sim: &mut Engine) -> Vec<usize> {
    if sim.parts().next().is_some() { observe_promises(experiment, sim) } else { Vec::new() }
}

impl Ending<'_> {
    pub(crate) fn cause(&self) -> CausalHistory {
        let Ending { experiment, sim, trace, violated, memory, .. } = *self;
        let names = &trace.naming();
        let world = sim.world();
        let is_eventual = violated.must_hold(When::EventuallyAfterHeal);
        let is_told = violated.name == SCRIPT_PASSES;
        let case = self.case.filter(|case| case.items() <= MAX_ITEMS);

        // The words and the nodes of the violation. A panic cannot be asked again, so its message has ids.
        let Breach { how, at, moments, .. } = *violated.breach.clone().unwrap_or_default();
        let property = experiment.properties.iter().find(|property| property.name == violated.name);
        let reason = property.and_then(|property| Reason::of(property, memory, world));
        let ids = if reason.is_none() && moments.is_empty() { unnamed(&how, world) } else { Set::new() };
        let (error, blamed) = reason.map_or((how.clone(), ids.clone()), |it| (it.with_names, it.nodes));
        // The numbers in a lack of progress are counts, and name nothing.
        let error = if property.is_some_and(Property::is_progress) { "" } else { &error };
        let topic = Topic::new(&violated.name, error, names);
        let mut named = blamed.clone();
        named.extend(world.ids().filter(|node| mentions(&how, world.name(*node))));

        // The part of the run that it is about. A replay learns of a wrong history only at its end.
        let len = if moments.is_empty() { trace.rows.len() } else { trace.rows_until(at) };
        let parts = self.folded();
        let mut involved = property.map(|property| needed(property, memory, world)).unwrap_or_default();
        involved.extend(blamed.iter().copied());
        let breaking = involved.clone();
        if is_told {
            // An assertion may have read any node.
            involved.extend(world.ids().filter(|node| !world.is_workload(*node)));
        }
        let Focus { shown, lines, ends } = Focus::at_responses(trace, len, &moments, &parts)
            .unwrap_or_else(|| Focus::at_end(trace, len, &involved, violated.must_hold(When::Always)));
        let run = Lines { trace, len, parts: parts.clone(), kept: lines.clone() };

        // The events. A property of the user may read the state of a part.
        let is_opaque =
            |node| world.is_workload(node) || parts.contains_key(&node) && !shown.contains_key(&node);
        let moment = Moment {
            topic: &topic,
            named,
            plan: case.map(Case::plan).unwrap_or_default(),
            edits: case.map_or(&[], |case| &case.edits),
            lines,
            ends,
            is_told,
            is_opaque: &is_opaque,
        };
        let mut diagram = names.scope(|| run.draw_past(&moment));
        let steps = Listing::of(sim);
        if steps.has_timed_out && is_told {
            diagram = Default::default();
        }

        // The states. If something did not happen, any node may be the reason.
        let others = world.ids().filter(|node| is_eventual && !shown.contains_key(node) && !is_opaque(*node));
        let lines =
            shown.iter().map(|(node, line)| (*node, *line)).chain(others.map(|node| (node, usize::MAX)));
        let seen = |(node, line)| Seen {
            node,
            before: trace.state_before(node, line),
            after: trace.state_after(node, line),
        };
        let mut states = Vec::from_iter(lines.filter(|(_, line)| trace.has_states_at(*line)).map(seen));
        states.cold_sort_by_key(|Seen { node, .. }| {
            (world.count() > MANY_NODES && !shown.contains_key(node), *node)
        });

        let with_name = |node: &NodeId| (format!("n{}", node.index()), world.name(*node).to_string());
        names.scope(|| CausalHistory {
            headline: how.lines().next().unwrap_or_default().to_string(),
            check: violated.name.clone(),
            ids: ids.iter().map(with_name).collect(),
            steps: steps.text,
            diagram,
            waiting: is_eventual.then(|| world.waiting_tasks()).flatten(),
            moment: if is_eventual { "final states" } else { "state at the violation" },
            fields: summarize_nodes(world, &states, &topic, is_eventual || is_told, &breaking),
            state: describe_nodes(world, &states),
            case: case.map(|case| case.describe(names)).unwrap_or_default(),
        })
    }

    /// Returns the nodes of parts with the name of their part, except for a part that has violated its own check or has panicked.
    fn folded(&self) -> Map<NodeId, String> {
        let Ending { experiment, sim, trace, healed, violated, .. } = *self;
        let last = last_event(trace, trace.rows.len()).map(|line| trace.rows[line].node);
        let properties = experiment.properties.iter().filter(|it| it.name == violated.name);
        // The user's guarantee often has the same name as that of a store.
        let ended = Ended { world: sim.world(), now: sim.now(), healed, skips_minimizing: true };
        let promises = experiment.promises.iter().zip(self.promises).filter(|(promise, seen)| {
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

impl Focus {
    /// Focuses on the responses that clients got at these moments, and on their senders outside of `parts`.
    /// Returns `None` if there are none.
    fn at_responses(
        trace: &Trace,
        len: usize,
        moments: &[(NodeId, Time)],
        parts: &Map<NodeId, String>,
    ) -> Option<Focus> {
        // These are the moments of operations without a response.
        let pending =
            Vec::from_iter(trace.rows_of(Kind::Invoked).map(|(_, it)| (it.node, it.time + nanoseconds(1))));

        let mut focus = Focus::default();
        for &(client, time) in moments.iter().filter(|moment| !pending.contains(moment)) {
            let end = trace.rows_until(time).min(len);
            focus.ends.entry(client).and_modify(|known| *known = end.max(*known)).or_insert(end);

            let received =
                trace.rows[..end].iter().rposition(|it| (it.kind, it.node) == (Kind::Delivered, client));
            if let Some(line) = received
                && let Some(handled) = trace.cause(line)
            {
                focus.lines.insert(line);
                let known = focus.shown.entry(trace.rows[handled].node).or_default();
                *known = handled.max(*known);
            }
        }
        focus.shown.retain(|node, _| !parts.contains_key(node));
        Some(focus).filter(|focus| !focus.ends.is_empty())
    }

    /// Focuses on these nodes at the end of the run, and on the last event if that violated the check.
    fn at_end(trace: &Trace, len: usize, involved: &Set<NodeId>, is_by_event: bool) -> Focus {
        let mut focus =
            Focus { shown: involved.iter().map(|node| (*node, usize::MAX)).collect(), ..Focus::default() };
        if is_by_event && let Some(last) = last_event(trace, len) {
            let nodes = trace.faults.get(&last).map_or(vec![trace.rows[last].node], Fault::nodes);
            focus.shown.extend(nodes.into_iter().map(|node| (node, last)));
            focus.lines.insert(trace.origin(last));
        }

        // If something did not happen, any node may be the reason.
        let nodes = (0..trace.nodes.len()).map(NodeId::new);
        let nodes = nodes.filter(|node| !is_by_event || focus.shown.contains_key(node));
        focus.ends = nodes.map(|node| (node, len)).collect();
        focus
    }
}

/// Returns the last event before the line `end` that may have changed a node.
fn last_event(trace: &Trace, end: usize) -> Option<usize> {
    let mut events = trace.events.iter().copied().filter(|line| *line < end);
    events.rfind(|line| trace.rows[*line].kind != Kind::Dropped && !trace.nodes_of(*line).is_empty())
}

//! The nodes that are involved in a violation, and their states.

use super::property::{Memory, Property};
use crate::base::caught::caught;
use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::sorted::Set;
use crate::observe::cause::Topic;
use crate::observe::state;
use crate::world::World;

/// The error of a violated property.
#[derive(Default)]
pub(crate) struct Reason {
    /// As the verdict has it.
    pub(crate) with_ids: String,
    pub(crate) with_names: String,
    /// The nodes whose ids it prints.
    pub(crate) nodes: Set<NodeId>,
}

impl Reason {
    /// Evaluates a property again, on copies of its memory. Returns `None` if it holds or panics.
    pub(crate) fn of(property: &Property<'_>, memory: &Memory, world: &World) -> Option<Reason> {
        let ask = || caught(|| property.ask(&mut memory.clone(), world)).ok()?.err();
        let with_ids = ask()?;
        let (with_names, nodes) = Names::of(world).mentions(ask);
        Some(Reason {
            with_ids,
            with_names: with_names?,
            nodes: nodes.into_iter().map(NodeId::new).collect(),
        })
    }
}

/// Returns the nodes whose ids a user's text seems to have in place of their names, as the message of a panic does.
pub(crate) fn unnamed(text: &str, world: &World) -> Set<NodeId> {
    let node = |word: &str| {
        word.parse().ok().filter(|node: &NodeId| node.index() < world.count() && world.name(*node) != word)
    };
    text.split(|c: char| !c.is_ascii_alphanumeric()).filter_map(node).collect()
}

/// Returns a minimal set of nodes whose state violates a property, by removing nodes as long as it stays violated.
pub(crate) fn needed(property: &Property<'_>, memory: &Memory, world: &World) -> Set<NodeId> {
    let is_violated = |world: &World| {
        let answer = caught(|| property.ask(&mut memory.clone(), world));
        answer.is_ok_and(|answer| answer.is_err())
    };
    let mut smallest = world.clone();
    let mut needed = Set::new();
    if !is_violated(&smallest) {
        return needed;
    }
    for node in world.ids() {
        let without = smallest.without(node);
        match is_violated(&without) {
            true => smallest = without,
            false => needed.extend([node]),
        }
    }
    needed
}

/// The state of a node before and after an event. A node that is down has no state.
pub(crate) struct Seen<'s> {
    pub(crate) node: NodeId,
    pub(crate) before: Option<&'s str>,
    pub(crate) after: Option<&'s str>,
}

/// Returns the name of each node that has fields about the topic, with these fields. A topic does not say why a run
/// is stuck or an assertion fails, so if it `is_vague`, all short fields follow. The `involved` nodes, whose states break the property, have all their fields.
pub(crate) fn summarize_nodes(
    world: &World,
    nodes: &[Seen<'_>],
    topic: &Topic<'_>,
    is_vague: bool,
    involved: &Set<NodeId>,
) -> Vec<(String, Vec<String>)> {
    let all: Vec<&str> = nodes.iter().filter_map(|seen| seen.after).collect();
    let matters = |name: &str, value: &str| name.is_empty() || topic.has_field(name) || topic.is_in(value);
    let summary = |seen: &Seen<'_>| {
        let Some(after) = seen.after else { return vec!["is down".to_string()] };
        let initial = world.initial_state(seen.node);
        if !involved.contains(&seen.node) {
            return state::summary(&initial, after, &all, matters, is_vague);
        }

        let fields = state::summary(&initial, after, &all, |_, _| true, true);
        if fields.is_empty() { vec![state::UNCHANGED.to_string()] } else { fields }
    };

    let nodes = nodes.iter().filter(|seen| !world.is_workload(seen.node));
    nodes
        .map(|seen| (world.name(seen.node).to_string(), summary(seen)))
        .filter(|(_, fields)| !fields.is_empty())
        .collect()
}

/// Describes the states of nodes after an event, with what the event changed.
pub(crate) fn describe_nodes(world: &World, nodes: &[Seen<'_>]) -> String {
    let initial: Vec<String> = nodes.iter().map(|seen| world.initial_state(seen.node)).collect();
    let describe = |seen: &Seen<'_>| {
        let others = nodes.iter().zip(&initial).filter(|(other, _)| other.node != seen.node);
        let others = others.filter_map(|(other, initial)| Some([&**initial, other.after?]));
        describe_node(world, seen, &others.collect::<Vec<_>>())
    };
    nodes.iter().map(describe).collect::<Vec<_>>().join("\n")
}

fn describe_node(world: &World, seen: &Seen<'_>, others: &[[&str; 2]]) -> String {
    let node = seen.node;
    let initial = world.initial_state(node);
    let lines = match (seen.before, seen.after) {
        (_, None) => vec!["is down".to_string()],
        (Some(before), Some(after)) => state::describe(&initial, before, after, others),
        (None, Some(after)) => {
            let mut lines = state::describe(&initial, after, after, others);
            lines[0].insert_str(0, "has restarted; ");
            lines
        }
    };
    let name = format!("    {}  ", world.name(node));
    format!("{name}{}", lines.join(&format!("\n{}", " ".repeat(name.len()))))
}

//! The nodes that are involved in a violation, and their states.

use super::property::{Memory, Property};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::sorted::Set;
use crate::observe::state;
use crate::world::World;

/// Returns the nodes that a text names. `n4/1` is an operation, and names no node.
pub(crate) fn named(text: &str, world: &World) -> Set<NodeId> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '/');
    let nodes = words.filter_map(|word| word.parse::<NodeId>().ok());
    nodes.filter(|node| node.index() < world.count()).collect()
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

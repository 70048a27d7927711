//! Phrases for the outcomes of runs.

use netsplit::prelude::*;

/// Longer lists of nodes end in a count.
const MAX_NAMES: usize = 4;

/// Returns `no message`, `1 message` or `2 messages`.
pub fn counted(count: usize, noun: &str) -> String {
    match count {
        0 => format!("no {noun}"),
        1 => format!("1 {noun}"),
        _ => format!("{count} {noun}s"),
    }
}

/// Returns `a is down` or `a, b and c are down`, or `None` without nodes.
pub fn nodes_are(world: &World, nodes: impl IntoIterator<Item = NodeId>, state: &str) -> Option<String> {
    let names = Vec::from_iter(nodes.into_iter().map(|node| world.name(node)));
    let subject = match &names[..] {
        [] => return None,
        [only] => format!("{only} is"),
        [first @ .., last] if names.len() <= MAX_NAMES => format!("{} and {last} are", first.join(", ")),
        [first, others @ ..] => format!("{first} and {} other nodes are", others.len()),
    };
    Some(format!("{subject} {state}"))
}

/// Names the nodes that are down, if there are any.
pub fn down(world: &World) -> Option<String> {
    nodes_are(world, world.ids().filter(|node| !world.is_up(*node)), "down")
}

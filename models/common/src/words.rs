//! Phrases for the statuses of nodes and the outcomes of runs.

pub mod store;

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

/// Returns `no message is`, `1 message is` or `2 messages are`.
pub fn counted_are(count: usize, noun: &str) -> String {
    format!("{} {}", counted(count, noun), if count > 1 { "are" } else { "is" })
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

/// Names the nodes that are down, and those that are paused.
pub fn halted(world: &World) -> impl Iterator<Item = String> {
    let down = world.ids().filter(|node| !world.is_up(*node));
    let paused = world.ids().filter(|node| world.is_up(*node) && world.is_paused(*node));
    nodes_are(world, down, "down").into_iter().chain(nodes_are(world, paused, "paused"))
}

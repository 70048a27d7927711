//! The nodes that are involved in a violation, and their states.

use super::property::{Memory, Property};
use crate::base::caught::caught;
use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::sorted::Set;
use crate::observe::cause::Topic;
use crate::observe::fields::{Field, Fields};
use crate::observe::state::{self, Evolution};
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
        let nodes = nodes.into_iter().map(NodeId::new).collect();
        Some(Reason { with_ids, with_names: with_names?, nodes })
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
        if is_violated(&without) {
            smallest = without;
        } else {
            needed.insert(node);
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
/// is stuck or an assertion fails, so if it `is_vague`, all short fields follow. The `involved` nodes, whose states
/// break the property, have all their fields.
pub(crate) fn summarize_nodes(
    world: &World,
    nodes: &[Seen<'_>],
    topic: &Topic<'_>,
    is_vague: bool,
    involved: &Set<NodeId>,
) -> Vec<(String, Vec<String>)> {
    let initial = Vec::from_iter(nodes.iter().map(|seen| world.initial_state(seen.node)));
    let states = parse_states(nodes, &initial);
    let all = Vec::from_iter(states.iter().flatten());

    let mut summaries = Vec::new();
    for (seen, state) in nodes.iter().zip(&states).filter(|(seen, _)| !world.is_workload(seen.node)) {
        let is_involved = involved.contains(&seen.node);
        let mut fields = match state {
            None => vec!["is down".to_string()],
            Some(state) => state.summarize(&all, |field| {
                is_involved || is_about(field, topic) || (is_vague && state::is_short(field))
            }),
        };
        if is_involved && fields.is_empty() {
            fields.push(state::UNCHANGED.to_string());
        }
        if !fields.is_empty() {
            summaries.push((world.name(seen.node).to_string(), fields));
        }
    }
    summaries
}

fn is_about(field: &Field<'_>, topic: &Topic<'_>) -> bool {
    field.name.is_empty() || topic.has_field(&field.name) || topic.is_in(field.value.text)
}

/// Describes the states of nodes after an event, with what the event changed.
pub(crate) fn describe_nodes(world: &World, nodes: &[Seen<'_>]) -> String {
    let initial = Vec::from_iter(nodes.iter().map(|seen| world.initial_state(seen.node)));
    let states = parse_states(nodes, &initial);

    let mut descriptions = Vec::new();
    for (index, seen) in nodes.iter().enumerate() {
        let others = Vec::from_iter(states[..index].iter().chain(&states[index + 1..]).flatten());
        let lines = match (seen.before, &states[index]) {
            (_, None) => vec!["is down".to_string()],
            (Some(before), Some(state)) => state.describe(&Fields::parse(before), &others),
            (None, Some(state)) => {
                let mut lines = state.describe(&state.current, &others);
                lines[0].insert_str(0, "has restarted; ");
                lines
            }
        };

        let name = format!("    {}  ", world.name(seen.node));
        let separator = format!("\n{}", " ".repeat(name.len()));
        descriptions.push(name + &lines.join(&separator));
    }
    descriptions.join("\n")
}

/// Parses the `initial` and the last state of each node that is up.
fn parse_states<'s>(nodes: &[Seen<'s>], initial: &'s [String]) -> Vec<Option<Evolution<'s>>> {
    nodes.iter().zip(initial).map(|(seen, initial)| Some(Evolution::parse(initial, seen.after?))).collect()
}

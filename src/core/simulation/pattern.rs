//! Patterns of events, such as `coordinator receives Vote`, with their nodes resolved.

use crate::base::names::quoted;
use crate::base::node::NodeId;
use crate::base::sorted::Set;
use crate::faults::event::{EventText, Verb};
use crate::network::Address;
use crate::nodes::process::AnyValue;
use crate::observe::record::{is_name, kind_of};
use crate::world::World;

/// The max number of names in an error.
pub(crate) const MAX_NAMES: usize = 12;

#[derive(Clone)]
pub(crate) struct Pattern {
    nodes: Set<NodeId>,
    verb: Verb,
    name: Option<String>,
    peers: Option<Set<NodeId>>,
}

impl Pattern {
    pub(crate) fn new(event: &EventText<'_>, world: &World) -> Result<Pattern, String> {
        Ok(Pattern {
            nodes: find_nodes(world, event.node)?,
            verb: event.verb,
            name: event.name.map(str::to_string),
            peers: event.peer.map(|peer| find_nodes(world, peer)).transpose()?,
        })
    }

    /// Returns whether an event matches, apart from its name.
    pub(crate) fn watches(&self, node: NodeId, verb: Verb, peer: NodeId) -> bool {
        self.verb == verb
            && self.nodes.contains(&node)
            && self.peers.as_ref().is_none_or(|peers| peers.contains(&peer))
    }

    pub(crate) fn watches_link(&self, Address { from, to, .. }: Address) -> bool {
        self.watches(from, Verb::Sends, to) || self.watches(to, Verb::Receives, from)
    }

    pub(crate) fn has_name(&self, names: &[String]) -> bool {
        self.name.as_ref().is_none_or(|name| names.contains(name))
    }

    /// Returns the [names](names_of) of a message in a script. If the pattern has a form such as `Decided(Abort)`, they include one of
    /// this form for each variant in the message.
    pub(crate) fn names_in_script(&self, message: &dyn AnyValue) -> Vec<String> {
        let mut names = Vec::from(names_of(message));
        if self.name.as_ref().is_some_and(|name| name.ends_with(')')) {
            let kind = kind_of(message);
            let text = format!("{message:?}");
            let words = text.split(|letter: char| !letter.is_alphanumeric()).skip(1);
            let variants = words.filter(|word| is_name(word) && word.chars().all(char::is_alphabetic));
            names.extend(variants.map(|variant| format!("{kind}({variant})")));
        }
        names
    }

    /// Returns the number of words in which an event differs from it.
    pub(crate) fn distance(&self, node: NodeId, verb: Verb, peer: NodeId, names: &[String]) -> usize {
        let has_peer = self.peers.as_ref().is_none_or(|peers| peers.contains(&peer));
        let words = [self.nodes.contains(&node), self.verb == verb, self.has_name(names), has_peer];
        words.into_iter().filter(|is_equal| !is_equal).count()
    }
}

/// Returns the names by which a pattern can mean a message.
pub(crate) fn names_of(message: &dyn AnyValue) -> [String; 2] {
    [kind_of(message), kind_of(message.unlabelled())]
}

/// Returns the nodes of a role, or the node with this name.
pub(crate) fn find_nodes(world: &World, name: &str) -> Result<Set<NodeId>, String> {
    let nodes: Set<NodeId> = world.role(name).chain(world.find(name)).collect();
    if !nodes.is_empty() {
        return Ok(nodes);
    }

    let roles: Set<&str> = world.ids().map(|node| world.role_of(node)).collect();
    let describe = |role: &str| match Vec::from_iter(world.role(role))[..] {
        [first, .., last] => format!("`{role}` ({} to {})", world.name(first), world.name(last)),
        _ => quoted([role]),
    };
    let roles = Vec::from_iter(roles.into_iter().take(MAX_NAMES).map(describe));
    Err(format!("no node or role is named `{name}`; the roles are {}", roles.join(", ")))
}

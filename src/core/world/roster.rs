//! The names, roles and initial processes of all nodes. It only grows, and copies of a world share it.

use super::process::{AnyProcess, TypedProcess};
use crate::base::names::{Directory, Place, Prefixes, Writes};
use crate::base::node::{NodeId, NodeKey, RoleKey};
use crate::nodes::effect::Names;
use crate::nodes::mail::{AnyMail, Letter};
use crate::nodes::process::{AnyMessage, Process, Style};
use std::any::TypeId;
use std::fmt::{Debug, Write};
use std::ops::Range;
use std::sync::{Arc, OnceLock};

/// The initial processes of a group of nodes.
pub(crate) trait InitialProcesses: Debug + Send + Sync {
    fn count(&self) -> usize;
    /// Returns the type of the processes.
    fn runs(&self) -> TypeId;
    fn type_name(&self) -> &'static str;
    fn style(&self) -> Style;
    fn may_keep_memory(&self) -> bool;
    fn process(&self, index: usize) -> Box<dyn AnyProcess>;
    /// Returns the answer to a message for a killed process of this type.
    fn refuse(&self, letter: Letter, mail: &mut dyn AnyMail) -> Option<Letter>;
}

impl<P: Process> InitialProcesses for Vec<P> {
    fn count(&self) -> usize {
        self.len()
    }

    fn runs(&self) -> TypeId {
        TypeId::of::<P>()
    }

    fn type_name(&self) -> &'static str {
        std::any::type_name::<P>()
    }

    fn style(&self) -> Style {
        P::style()
    }

    fn may_keep_memory(&self) -> bool {
        self.iter().any(P::may_keep_memory)
    }

    fn process(&self, index: usize) -> Box<dyn AnyProcess> {
        Box::new(TypedProcess::new(self[index].clone()))
    }

    fn refuse(&self, letter: Letter, mail: &mut dyn AnyMail) -> Option<Letter> {
        let message = mail.message(letter).downcast_ref().or_else(|| mail.stored(letter).downcast_ref())?;
        P::refuse(message).map(|answer| mail.put_any(AnyMessage::new(answer)))
    }
}

/// Nodes of one role that were added together. Their ids are consecutive.
#[derive(Debug)]
struct Group {
    role: String,
    /// The number of nodes of this role that were added before.
    index: usize,
    client: bool,
    /// Whether the name of the first node is the role without an index.
    is_single: bool,
    key: RoleKey,
    initial_processes: Box<dyn InitialProcesses>,
    /// Built on demand.
    names: OnceLock<NodeNames>,
}

/// The concatenated names, and the end of each.
#[derive(Debug)]
struct NodeNames {
    text: String,
    ends: Vec<usize>,
}

impl Group {
    /// Returns the indices of the nodes in their role.
    fn indices(&self) -> Range<usize> {
        self.index..self.index + self.initial_processes.count()
    }

    fn names(&self) -> &NodeNames {
        self.names.get_or_init(|| {
            let (mut text, mut ends) = (String::new(), Vec::new());
            for index in self.indices() {
                text.push_str(&self.role);
                if index > 0 || !self.is_single {
                    let _ = write!(text, "-{index}");
                }
                ends.push(text.len());
            }
            NodeNames { text, ends }
        })
    }
}

/// Keys are cached for this many nodes. Beyond, recomputing a key is cheaper than a cache miss.
const FEW: usize = 4_096;

/// A group. `nodes` and `runs` are outside the `Arc`, because properties read them after every event.
#[derive(Clone, Debug)]
struct Placed {
    nodes: Range<usize>,
    runs: TypeId,
    group: Arc<Group>,
}

/// The nodes that run one type of process. With `flat_map`, each property would compile to several times as much code.
pub(super) struct Running<'r> {
    groups: std::slice::Iter<'r, Placed>,
    runs: TypeId,
    /// The rest of the current group.
    nodes: Range<usize>,
}

impl Iterator for Running<'_> {
    type Item = usize;

    #[inline]
    fn next(&mut self) -> Option<usize> {
        while self.nodes.is_empty() {
            self.nodes = self.groups.find(|placed| placed.runs == self.runs)?.nodes.clone();
        }
        self.nodes.next()
    }
}

impl Directory for Roster {
    fn name_at(&self, index: usize) -> Option<&str> {
        (index < self.count).then(|| self.name(index))
    }

    fn place_at(&self, index: usize) -> Option<Place> {
        let (group, at) = (index < self.count).then(|| self.group(index))?;
        let prefix = self.prefixes.0.get(&group.role).copied();
        Some(Place { index: (group.index + at) as u64, count: self.count(&group.role) as u64, prefix })
    }

    fn writes(&self) -> Option<&Writes> {
        self.prefixes.1.as_ref()
    }
}

impl Names for Arc<Roster> {
    fn name(&self, node: NodeId) -> String {
        Roster::name(self, node.index()).to_string()
    }
    fn share(&self) -> Arc<dyn Names> {
        Arc::new(self.clone())
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Roster {
    groups: Vec<Placed>,
    count: usize,
    /// The keys of the first [`FEW`] nodes.
    keys: Vec<NodeKey>,
    pub(super) prefixes: Prefixes,
}

impl Roster {
    /// Adds a node for each process, named after its role and its index in it. If `is_single`, the name of the first node
    /// has no index.
    pub(super) fn add(
        &mut self,
        role: &str,
        client: bool,
        is_single: bool,
        processes: Box<dyn InitialProcesses>,
    ) -> Range<usize> {
        let group = Group {
            role: role.to_string(),
            index: self.count(role),
            client,
            is_single,
            key: RoleKey::new(role),
            initial_processes: processes,
            names: OnceLock::new(),
        };
        let nodes = self.count..self.count + group.initial_processes.count();
        self.count = nodes.end;
        let runs = group.initial_processes.runs();
        self.groups.push(Placed { nodes: nodes.clone(), runs, group: Arc::new(group) });
        while self.keys.len() < self.count.min(FEW) {
            self.keys.push(self.find_key(self.keys.len()));
        }
        nodes
    }

    pub(super) fn name(&self, node: usize) -> &str {
        let (group, at) = self.group(node);
        let NodeNames { text, ends } = group.names();
        let begin = at.checked_sub(1).map_or(0, |before| ends[before]);
        &text[begin..ends[at]]
    }

    /// Returns the number of nodes of a role.
    pub(super) fn count(&self, role: &str) -> usize {
        self.of_role(role).next_back().map_or(0, |last| last.group.indices().end)
    }

    pub(super) fn role(&self, role: &str) -> impl Iterator<Item = NodeId> {
        self.of_role(role).flat_map(|placed| placed.nodes.clone().map(NodeId::new))
    }

    pub(super) fn is_client(&self, node: usize) -> bool {
        self.group(node).0.client
    }

    #[inline(always)]
    pub(super) fn key(&self, node: usize) -> NodeKey {
        self.keys.get(node).copied().unwrap_or_else(|| self.find_key(node))
    }

    #[inline(never)]
    fn find_key(&self, node: usize) -> NodeKey {
        let (group, at) = self.group(node);
        group.key.of(group.index + at)
    }

    /// Returns the indices of the groups of servers that [may keep memory](Process::may_keep_memory).
    pub(super) fn groups_with_memory(&self) -> Vec<usize> {
        let has_memory = |group: &Group| !group.client && group.initial_processes.may_keep_memory();
        (0..self.groups.len()).filter(|index| has_memory(&self.groups[*index].group)).collect()
    }

    /// Replaces a group by that of `twin`, and returns its nodes.
    pub(super) fn adopt(&mut self, group: usize, twin: &Roster) -> Range<usize> {
        self.groups[group] = twin.groups[group].clone();
        self.groups[group].nodes.clone()
    }

    /// Returns the initial process of `node`, without timers.
    pub(super) fn process(&self, node: usize) -> Box<dyn AnyProcess> {
        let (group, at) = self.group(node);
        group.initial_processes.process(at)
    }

    /// Returns the answer of a node's operating system to a message for a killed process.
    pub(super) fn refuse(&self, node: usize, letter: Letter, mail: &mut dyn AnyMail) -> Option<Letter> {
        self.group(node).0.initial_processes.refuse(letter, mail)
    }

    /// Returns the nodes that run processes of type `P`. Compares types once per group, not per node.
    pub(super) fn running<P: Process>(&self) -> Running<'_> {
        Running { groups: self.groups.iter(), runs: TypeId::of::<P>(), nodes: 0..0 }
    }

    pub(super) fn type_of(&self, node: usize) -> &'static str {
        self.group(node).0.initial_processes.type_name()
    }

    pub(super) fn types(&self) -> impl Iterator<Item = &'static str> {
        let groups = self.groups.iter().filter(|placed| !placed.nodes.is_empty());
        groups.map(|placed| placed.group.initial_processes.type_name())
    }

    pub(super) fn styles(&self) -> impl Iterator<Item = Style> {
        let groups = self.groups.iter().filter(|placed| !placed.nodes.is_empty());
        groups.map(|placed| placed.group.initial_processes.style())
    }

    pub(super) fn style_of(&self, node: usize) -> Style {
        self.placed(node).group.initial_processes.style()
    }

    pub(super) fn role_of(&self, node: usize) -> &str {
        &self.placed(node).group.role
    }

    /// Returns whether the node runs a process of type `P`.
    #[inline]
    pub(super) fn runs<P: Process>(&self, node: usize) -> bool {
        self.placed(node).runs == TypeId::of::<P>()
    }

    fn of_role(&self, role: &str) -> impl DoubleEndedIterator<Item = &Placed> {
        self.groups.iter().filter(move |placed| placed.group.role == role)
    }

    /// Returns the group of a node, and its index there.
    fn group(&self, node: usize) -> (&Group, usize) {
        let Placed { nodes, group, .. } = self.placed(node);
        (group, node - nodes.start)
    }

    #[inline]
    fn placed(&self, node: usize) -> &Placed {
        let after = self.groups.partition_point(|placed| placed.nodes.start <= node);
        &self.groups[after - 1]
    }
}

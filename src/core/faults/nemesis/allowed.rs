//! The rule for which faults and edits a sweep may have: their kinds, and the nodes and links that they hit.
//!
//! A protocol need not tolerate any others, so a violation that needs one is a false alarm.

use super::kind::{DRIFTS, Kind, SLOWEST};
use super::{Action, Nemesis, Victims};
use crate::base::node::NodeId;
use crate::base::time::{Duration, milliseconds, nanoseconds_of};
use crate::faults::fault::{Change, DiskFault, DnsFault, Fault, FaultPlan};
use crate::network::links::Links;

/// The faults and edits that a nemesis and a plan allow at any moment. A fault at a target is not among them, since its node
/// depends on the state.
#[derive(Clone)]
pub(crate) struct AllowedFaults {
    /// The nodes that are not clients, in ascending order.
    servers: Vec<NodeId>,
    actions: Vec<Action>,
    /// The end of the nemesis, in nanoseconds.
    until: u64,
    planned: Vec<Fault>,
}

impl AllowedFaults {
    pub(crate) fn new(nemesis: Option<&Nemesis>, servers: Vec<NodeId>) -> Self {
        let actions = nemesis.iter().flat_map(|nemesis| &nemesis.actions);
        AllowedFaults {
            servers,
            actions: actions.filter(|action| action.target.is_none()).cloned().collect(),
            until: nemesis.map_or(0, |nemesis| nanoseconds_of(nemesis.until)),
            planned: Vec::new(),
        }
    }

    /// Also allows the faults of `plan`, at any time.
    pub(crate) fn with_plan(mut self, plan: &FaultPlan) -> Self {
        self.planned.extend(plan.iter().map(|planned| planned.fault.normalized()));
        self
    }

    /// Also allows the aimed faults of `nemesis`, at the nodes that their kinds hit in the `plan` of a run. A plan names no targets.
    pub(crate) fn with_targets_of(mut self, nemesis: Option<&Nemesis>, plan: &FaultPlan) -> Self {
        let aimed = || nemesis.iter().flat_map(|it| &it.actions).filter(|action| action.target.is_some());
        for action in aimed() {
            let is_hit =
                |fault: &&Fault| aimed().any(|it| it.target == action.target && it.has_kind_of(fault));
            let hits = plan.iter().map(|planned| &planned.fault).filter(is_hit);
            let nodes = hits.filter_map(|fault| fault.nodes().first().copied()).collect();

            let victims = Victims { name: String::new(), nodes, all: self.servers.clone() };
            self.actions.push(Action { victims: Some(victims), ..action.clone() });
        }
        self
    }

    pub(crate) fn permits(&self, fault: &Fault) -> bool {
        self.actions.iter().any(|action| action.permits(fault, &self.servers))
            || self.planned.contains(&fault.normalized())
    }

    /// Returns whether a fault of the link could do this to a single message. The length of a delay does not matter.
    pub(crate) fn permits_edit(&self, from: NodeId, to: NodeId, change: Change) -> bool {
        let slows =
            |fault: &Fault| matches!(fault, Fault::SlowLinks { links, .. } if links.contains(from, to));
        self.actions.iter().any(|action| action.permits_edit(from, to, &change, self.until, &self.servers))
            || matches!(change, Change::Delay(_)) && self.planned.iter().any(slows)
    }

    /// Returns whether a pause could hold back any message to `node`.
    #[cfg(feature = "explorer")]
    pub(crate) fn permits_waiting(&self, node: NodeId) -> bool {
        self.of(Kind::Pauses).any(|action| action.victims.is_none()) || self.permits(&Fault::Pause(node))
    }

    /// Returns whether messages only get the delays of one slow link. A protocol that reads clocks may rely on that bound, unless it
    /// claims to tolerate [`all`](super::all) faults.
    pub(crate) fn bounds_delays(&self, reads_clock: bool) -> bool {
        reads_clock && !self.of(Kind::SlowLinks).any(Action::may_be_long)
    }

    /// Returns by how many nanoseconds a single message may be late.
    pub(super) fn max_delay(&self, from: NodeId, to: NodeId, reads_clock: bool) -> u64 {
        if !self.bounds_delays(reads_clock) && self.permits_edit(from, to, Change::Delay(Duration::MAX)) {
            return u64::MAX;
        }
        let is_slow = self.of(Kind::SlowLinks).any(|action| action.reaches(&[from], &[to], &self.servers));
        if is_slow && from != to { SLOWEST } else { 0 }
    }

    pub(super) fn is_server(&self, node: NodeId) -> bool {
        self.servers.binary_search(&node).is_ok()
    }

    /// Returns whether the nemesis may delay single messages of some link.
    pub(crate) fn has_delays(&self) -> bool {
        self.of(Kind::SlowLinks).next().is_some()
    }

    fn of(&self, kind: Kind) -> impl Iterator<Item = &Action> {
        self.actions.iter().filter(move |action| action.kind == kind)
    }
}

impl Action {
    /// Returns the nodes that it may hit, unless it has a target.
    pub(super) fn nodes<'n>(&'n self, servers: &'n [NodeId]) -> &'n [NodeId] {
        self.victims.as_ref().map_or(servers, |victims| &victims.nodes)
    }

    pub(super) fn permits(&self, fault: &Fault, servers: &[NodeId]) -> bool {
        self.has_kind_of(fault)
            && match fault.links() {
                Some(Links { from, to, .. }) => self.reaches(from, to, servers),
                None => fault.node().is_some_and(|node| self.nodes(servers).contains(&node)),
            }
    }

    /// Returns whether one of its faults could do this to a single message, in a plan of `whole` nanoseconds.
    pub(super) fn permits_edit(
        &self,
        from: NodeId,
        to: NodeId,
        change: &Change,
        whole: u64,
        servers: &[NodeId],
    ) -> bool {
        let reaches = || self.reaches(&[from], &[to], servers);
        match (change, self.kind) {
            (Change::Drop, Kind::Losses) | (Change::Duplicate(_), Kind::Duplicates) => {
                from != to && reaches()
            }
            // A partition can lose a single message if it is short.
            (Change::Drop, Kind::Partitions) => {
                from != to && self.spans(whole).0 <= nanoseconds_of(milliseconds(1)) && reaches()
            }
            // Without a limit, `slow_links` says that the protocol relies on no bound of delays, not even for clients.
            (Change::Delay(_), Kind::SlowLinks) => self.victims.is_none() || reaches(),
            _ => false,
        }
    }

    pub(super) fn has_kind_of(&self, fault: &Fault) -> bool {
        match fault {
            Fault::JumpClock { .. } => self.kind == Kind::ClockJumps,
            Fault::DriftClock { parts_per_million, .. } => {
                // Only `max_drift` says that the protocol relies on a bound.
                let is_within =
                    self.drifts == DRIFTS || u64::from(parts_per_million.unsigned_abs()) <= self.drifts.1;
                self.kind == Kind::ClockDrifts && is_within
            }
            Fault::Disk { fault: DiskFault::Slow(_), .. } => self.kind == Kind::SlowDisks,
            Fault::Disk { fault: DiskFault::WriteErrors, .. } => self.kind == Kind::WriteErrors,
            Fault::Disk { fault: DiskFault::SyncErrors, .. } => self.kind == Kind::SyncErrors,
            Fault::Disk { fault: DiskFault::Full, .. } => self.kind == Kind::FullDisks,
            Fault::Dns { fault: DnsFault::Missing, .. } => self.kind == Kind::MissingNames,
            Fault::Dns { fault: DnsFault::Slow(_), .. } => self.kind == Kind::SlowLookups,
            Fault::Dns { fault: DnsFault::Unanswered, .. } => self.kind == Kind::UnansweredLookups,
            _ => fault.kind() == Some(self.kind.fault()),
        }
    }

    /// Returns whether it may hit all links between two groups at once; see [`Nemesis::among`].
    fn reaches(&self, one: &[NodeId], other: &[NodeId], servers: &[NodeId]) -> bool {
        let mut ends = one.iter().chain(other);
        match &self.victims {
            None => ends.all(|node| servers.binary_search(node).is_ok()),
            Some(Victims { nodes, .. }) if self.splits_victims() => ends.all(|node| nodes.contains(node)),
            Some(Victims { nodes, all, .. }) => {
                let is_victim = |side: &[NodeId]| matches!(side, [node] if nodes.contains(node));
                (is_victim(one) || is_victim(other))
                    && ends.all(|node| all.contains(node) || nodes.contains(node))
            }
        }
    }

    /// Returns whether it cuts links among its victims, instead of hitting one of them.
    pub(super) fn splits_victims(&self) -> bool {
        !self.kind.hits_one_node() && self.victims.as_ref().is_some_and(|victims| victims.nodes.len() > 1)
    }
}

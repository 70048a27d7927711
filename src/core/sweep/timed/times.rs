//! Finds times for the steps of a path: a system of difference constraints, solved by longest paths (Bellman and Ford).

use super::Obstacle;
use crate::base::node::NodeId;
use crate::base::sorted::Set;
use crate::base::time::nanoseconds_of;
use std::time::Duration;

/// Which steps have to keep their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StepOrder {
    /// All steps.
    Total,
    /// The steps of each node, and partitions and heals relative to all others.
    Causal,
    /// Like `Causal`, but nodes may take further steps after their last one on the path.
    Open,
    /// Like `Open`, but timers that are not on the path may fire between its steps, too.
    Loose,
}

/// The time until something is due at a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Wait {
    /// Measured by the node's clock.
    Timer(Duration),
    Sync(Duration),
}

/// The factor by which a slow clock is slower.
pub(super) const SLOWER: i64 = 100;

/// The constraints on the times of steps. Steps are given by number; step 0 is the start of all nodes.
#[derive(Clone)]
pub(super) struct Constraints {
    /// The node that takes each step, or none if the step concerns the network.
    nodes: Vec<Option<NodeId>>,
    /// The second step happens exactly this long after the first.
    pub(super) exact: Vec<(usize, usize, Wait)>,
    /// The second step happens less than this long after the first, because it cancels what would be due then.
    pub(super) cancelled: Vec<(usize, usize, Wait)>,
    /// The path ends less than this long after the step, because what is due then at the node is not on the path.
    pub(super) pending: Vec<(usize, NodeId, Wait)>,
    /// The second step delivers a message sent in the first.
    pub(super) deliveries: Vec<(usize, usize)>,
}

impl Constraints {
    pub(super) fn new() -> Self {
        let (exact, cancelled, pending, deliveries) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
        Constraints { nodes: vec![None], exact, cancelled, pending, deliveries }
    }

    /// Adds a step after the others of its node, and returns its number.
    pub(super) fn add(&mut self, node: Option<NodeId>) -> usize {
        self.nodes.push(node);
        self.nodes.len() - 1
    }

    /// Returns the nodes with pending timers or syncs, for which a slow clock may help.
    pub(super) fn waiting(&self) -> Set<NodeId> {
        self.pending.iter().map(|(_, node, _)| *node).collect()
    }

    /// Returns why no run with these steps has shown their violation.
    pub(super) fn obstacle(&self) -> Obstacle {
        if self.is_solvable() {
            return Obstacle::Otherwise;
        }

        let mut of_timers = self.clone();
        of_timers.exact.retain(|(.., wait)| matches!(wait, Wait::Timer(_)));
        of_timers.cancelled.retain(|(.., wait)| matches!(wait, Wait::Timer(_)));
        of_timers.pending.retain(|(.., wait)| matches!(wait, Wait::Timer(_)));
        if of_timers.is_solvable() { Obstacle::Syncs } else { Obstacle::Timers }
    }

    /// Returns whether any delays give the steps of each node their order, with correct clocks.
    fn is_solvable(&self) -> bool {
        self.solve((StepOrder::Causal, None), 1, 0, std::iter::empty()).is_some()
    }

    /// Returns the earliest times in nanoseconds, with at least `gap` between consecutive steps. One node may have a
    /// slow clock. The `duplicated` messages, given by the steps that send and deliver them, take exactly `delay`.
    pub(super) fn solve(
        &self,
        (order, slow): (StepOrder, Option<NodeId>),
        gap: i64,
        delay: i64,
        duplicated: impl Iterator<Item = (usize, usize)>,
    ) -> Option<Vec<i64>> {
        let last = self.nodes.len() - 1;
        // The second step happens at least this long after the first.
        let mut least: Vec<(usize, usize, i64)> = Vec::new();
        for step in 1..=last {
            let node = self.nodes[step];
            let is_ordered = |other: &usize| {
                order == StepOrder::Total || node.is_none() || [None, node].contains(&self.nodes[*other])
            };
            least.extend((0..step).filter(is_ordered).map(|other| (other, step, gap)));
            least.push((step, last, 0));
        }
        least.extend(self.deliveries.iter().map(|&(from, to)| (from, to, gap)));
        let end_of = |node: NodeId| match order {
            StepOrder::Open => self.nodes.iter().rposition(|other| *other == Some(node)).unwrap_or(0),
            StepOrder::Loose => 0,
            _ => last,
        };
        let length = |node: Option<NodeId>, wait: Wait| match wait {
            Wait::Timer(span) if slow.is_some() && node == slow => signed(span) * SLOWER,
            Wait::Timer(span) | Wait::Sync(span) => signed(span),
        };
        let between = |&(from, to, wait): &(usize, usize, Wait)| (from, to, length(self.nodes[to], wait));
        let pending = self.pending.iter();
        let pending = pending.map(|&(from, node, wait)| (from, end_of(node), length(Some(node), wait)));
        let cancelled = self.cancelled.iter().filter(|_| order != StepOrder::Loose).map(between);
        let most = cancelled.chain(pending).filter(|(from, to, _)| from < to);
        least.extend(most.map(|(from, to, span)| (to, from, gap - span)));
        let exact = self.exact.iter().map(between).chain(duplicated.map(|(from, to)| (from, to, delay)));
        least.extend(exact.flat_map(|(from, to, span)| [(from, to, span), (to, from, -span)]));

        let mut times = vec![0i64; last + 1];
        for _ in 0..=last + 1 {
            let mut has_changed = false;
            for &(from, to, span) in &least {
                let earliest = times[from].saturating_add(span);
                if earliest > times[to] {
                    times[to] = earliest;
                    has_changed = true;
                }
            }
            if !has_changed {
                return (times[0] == 0).then_some(times);
            }
        }
        None
    }
}

fn signed(span: Duration) -> i64 {
    i64::try_from(nanoseconds_of(span)).unwrap_or(i64::MAX).min(i64::MAX / SLOWER / 4)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::milliseconds;

    const GAP: i64 = 1_000_000;

    fn solve(steps: &Constraints, order: StepOrder, slow: Option<NodeId>) -> Option<Vec<i64>> {
        steps.solve((order, slow), GAP, GAP, std::iter::empty())
    }

    fn timer(span: u64) -> Wait {
        Wait::Timer(milliseconds(span))
    }

    fn node(number: usize) -> Option<NodeId> {
        Some(NodeId::new(number))
    }

    #[test]
    fn a_timer_fires_when_its_span_is_over_and_messages_wait_for_it() {
        let mut steps = Constraints::new();
        let fires = steps.add(node(0));
        steps.exact.push((0, fires, timer(10)));
        let arrives = steps.add(node(1));
        steps.deliveries.push((0, arrives));
        assert_eq!(solve(&steps, StepOrder::Total, None), Some(vec![0, 10 * GAP, 11 * GAP]));
        steps.cancelled.push((0, arrives, timer(11)));
        assert_eq!(solve(&steps, StepOrder::Total, None), None);
    }

    #[test]
    fn a_pending_timer_fires_after_the_path_or_after_the_last_step_of_its_node() {
        let mut steps = Constraints::new();
        steps.add(node(0));
        let other = steps.add(node(1));
        steps.pending.push((0, NodeId::new(0), timer(10)));
        steps.exact.push((0, other, timer(20)));
        assert_eq!(solve(&steps, StepOrder::Causal, None), None);
        assert_eq!(solve(&steps, StepOrder::Open, None), Some(vec![0, GAP, 20 * GAP]));
        let slow = steps.waiting().first().copied();
        assert_eq!(solve(&steps, StepOrder::Causal, slow), Some(vec![0, GAP, 20 * GAP]));
    }

    #[test]
    fn a_timer_that_is_not_on_the_path_may_fire_before_a_step_of_its_node() {
        let mut steps = Constraints::new();
        let (other, own) = (steps.add(node(1)), steps.add(node(0)));
        steps.pending.push((0, NodeId::new(0), timer(10)));
        steps.exact.push((0, other, timer(20)));
        steps.deliveries.push((other, own));
        assert_eq!(solve(&steps, StepOrder::Open, None), None);
        assert_eq!(solve(&steps, StepOrder::Loose, None), Some(vec![0, 20 * GAP, 21 * GAP]));
    }

    #[test]
    fn timers_of_two_nodes_fire_in_their_own_order_unless_one_depends_on_the_other() {
        let mut steps = Constraints::new();
        let late = steps.add(node(0));
        steps.exact.push((0, late, timer(20)));
        let early = steps.add(node(1));
        steps.exact.push((0, early, timer(10)));
        let last = steps.add(node(1));
        assert_eq!(solve(&steps, StepOrder::Total, None), None);
        assert_eq!(solve(&steps, StepOrder::Causal, None), Some(vec![0, 20 * GAP, 10 * GAP, 20 * GAP]));
        steps.deliveries.push((late, early));
        assert_eq!((solve(&steps, StepOrder::Causal, None), last), (None, 3));
    }
}

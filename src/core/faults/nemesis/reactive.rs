//! A nemesis that draws its faults during a run, right after events, instead of before it.
//!
//! It keeps the bounds of the nemesis: its kinds, their nodes and durations, its end, and one fault of each kind at a time. So a seed could
//! draw the same faults, but hardly ever does: they are dense, last about as long as a timeout, and hit the node that has just
//! acted.

use super::kind::AnyKind;
use super::{Action, Kind, Nemesis, SHORTEST, magnitude};
use crate::base::node::NodeId;
use crate::base::random::Stream;
use crate::base::time::{Time, nanoseconds_of};
use crate::faults::fault::Fault;

/// Rates are counted in faults for so many timeouts.
const TIMEOUTS: u64 = 16;
/// The lowest and the highest rate of a kind.
const RATES: (u64, u64) = (4, 255);

/// A kind of fault in one run.
struct Active<'n> {
    action: &'n Action,
    /// The number of faults in [`TIMEOUTS`] timeouts.
    rate: u64,
    /// The end of its last fault.
    free: u64,
}

/// The state of a nemesis in one run. Times are nanoseconds.
pub(crate) struct Reactive<'n> {
    active: Vec<Active<'n>>,
    /// The nodes that are not clients.
    nodes: &'n [NodeId],
    timeout: u64,
    until: u64,
}

/// An event that a fault can follow.
#[derive(Clone, Copy)]
pub(crate) struct Occasion {
    pub(crate) node: NodeId,
    /// The sender of the message, or the node itself.
    pub(crate) peer: NodeId,
    /// The number of events of its kind so far, times the number of kinds. Each kind of event gets the same share of the faults,
    /// so that a vote gets as many as all heartbeats.
    pub(crate) frequency: u64,
}

impl<'n> Reactive<'n> {
    /// Draws which kinds a run has, and how often.
    pub(crate) fn new(
        nemesis: &'n Nemesis,
        nodes: &'n [NodeId],
        timeout: u64,
        stream: &mut Stream<'_>,
    ) -> Self {
        let (until, count) = (nanoseconds_of(nemesis.until), nemesis.actions.len() as u64);
        let mut active = Vec::new();
        while active.is_empty() && until >= SHORTEST && !nodes.is_empty() {
            for action in &nemesis.actions {
                // Most runs have partitions and crashes, and one or two other kinds. With more, a protocol makes no progress.
                let is_main = matches!(action.kind, AnyKind::Listed(Kind::Partitions | Kind::Crashes));
                if stream.below(if is_main { 4 } else { (2 * count).max(4) }) < 3 {
                    active.push(Active { action, rate: magnitude(stream, RATES.0, RATES.1), free: 0 });
                }
            }
        }
        active.retain(|it| !it.action.nodes(nodes).is_empty());
        Reactive { active, nodes, timeout, until }
    }

    /// Draws the faults that follow an event at `now`, and passes each to `add` with its beginning and end. `find` returns the node
    /// of a target.
    pub(crate) fn react(
        &mut self,
        now: Time,
        Occasion { node, peer, frequency }: Occasion,
        stream: &mut Stream<'_>,
        find: &dyn Fn(&str) -> Option<NodeId>,
        add: &mut dyn FnMut(Time, Time, Fault),
    ) {
        // The next whole microsecond.
        let at = (now.as_nanoseconds() / 1_000 + 1) * 1_000;
        let timeouts = at / self.timeout + 1;
        for Active { action, rate, free } in &mut self.active {
            if at <= *free || at >= self.until || stream.below(frequency * TIMEOUTS) >= *rate * timeouts {
                continue;
            }
            let target = match &action.target {
                Some(target) => find(target),
                // One fault in four stays at the node that it is drawn for.
                None => [node, node, peer].get(stream.below(4) as usize).copied(),
            };
            if action.target.is_some() && target.is_none() {
                continue;
            }
            let (shortest, longest) = action.spans(self.until);
            let (low, high) = match stream.below(3) {
                0 => (shortest, self.timeout / 4),
                _ => (self.timeout / 4, 2 * self.timeout),
            };
            let low = low.clamp(shortest, longest);
            let span = magnitude(stream, low, high.clamp(low, longest));
            *free = at.saturating_add(span).min(self.until);
            let faults = action.faults(stream, self.nodes);
            let target =
                target.filter(|target| action.target.is_some() || action.nodes(self.nodes).contains(target));
            let swap = faults.first().map(|fault| fault.nodes()[0]).zip(target);
            for (from, to) in action.kind.phases(stream, at, *free) {
                for fault in &faults {
                    let fault = swap.map_or(fault.clone(), |(drawn, target)| fault.swapped(drawn, target));
                    debug_assert!(action.target.is_some() || action.permits(&fault, self.nodes));
                    add(Time::from_nanoseconds(from), Time::from_nanoseconds(to), fault.normalized());
                }
            }
        }
    }
}

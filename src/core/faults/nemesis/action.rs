//! One kind of fault in a nemesis: its settings, and when and where its faults happen.

use super::Drawn;
use super::kind::{DRIFTS, Kind, MILLISECOND, SLOWEST, magnitude, one_of};
use super::programs::lookups::Companion;
use crate::base::node::NodeId;
use crate::base::random::Stream;
use crate::base::time::{Duration, Time, nanoseconds_of, seconds};
use crate::faults::fault::{Fault, FaultKind};
use std::collections::BTreeMap;
use std::fmt;

/// Plans that are shorter than this many nanoseconds have no faults.
pub(super) const SHORTEST: u64 = 1_000;
/// The max number of faults of one kind in a plan, on average.
const MAX_FAULTS: u64 = 100_000;

/// A kind of fault with its settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Action {
    pub(super) kind: Kind,
    /// The name of its target, if it has one.
    pub(super) target: Option<String>,
    /// The shortest and the longest duration of a fault. `None` depends on the length of the plan.
    pub(super) lasting: Option<(Duration, Duration)>,
    /// The average time between two faults. `None` depends on the length of the plan.
    pub(super) every: Option<Duration>,
    /// The smallest and the largest drift of a clock, in parts per million.
    pub(super) drifts: (u64, u64),
    pub(super) group: Group,
    /// The longest timeout of the nodes, if its faults are fitted to that, or else zero.
    pub(super) timeout: Duration,
    /// Whether it is in a [long](super::long) run.
    pub(super) is_long: bool,
    /// The nodes that it hits, if they are not those other than clients.
    pub(super) victims: Option<Victims>,
    /// The grace periods of the nodes that do not have [`Fault::GRACE`].
    pub(super) graces: BTreeMap<NodeId, Duration>,
    /// Its faults get no repair.
    pub(super) stays: bool,
    /// The fault of DNS that comes with its kills or crashes in the current seed.
    pub(super) companion: Option<Companion>,
}

/// How a kind of fault has come into a nemesis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Group {
    /// The user has named it.
    Named,
    /// It is a part of [`all`](super::all).
    All,
    /// It is a part of [`programs`](super::programs), which chooses among its kinds by their weights.
    Programs { weight: u64 },
}

/// The nodes to which a kind of fault is limited.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Victims {
    /// Empty for those of [`for_programs`](super::for_programs).
    pub(super) name: String,
    pub(super) nodes: Vec<NodeId>,
    /// The nodes from which a victim can be cut off, and the victims.
    pub(super) all: Vec<NodeId>,
}

impl Victims {
    pub(super) fn unnamed(nodes: &[NodeId]) -> Victims {
        Victims { name: String::new(), nodes: nodes.to_vec(), all: nodes.to_vec() }
    }
}

/// The name in a scenario: `crashes`, `crashes@leader`.
impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.target, &self.victims) {
            (Some(target), _) => write!(f, "{}@{target}", self.kind),
            (None, Some(Victims { name, .. })) if !name.is_empty() => write!(f, "{}@{name}", self.kind),
            (None, _) => self.kind.fmt(f),
        }
    }
}

impl Action {
    pub(super) fn new(kind: Kind, group: Group) -> Action {
        Action {
            kind,
            target: None,
            lasting: None,
            every: None,
            drifts: DRIFTS,
            group,
            timeout: Duration::ZERO,
            is_long: false,
            victims: None,
            graces: BTreeMap::new(),
            stays: false,
            companion: None,
        }
    }

    /// Returns whether removing this action from a nemesis removes `other`, too.
    pub(super) fn covers(&self, other: &Action) -> bool {
        if self.kind == Kind::Partitions {
            let is_loss_of_all = other.kind == Kind::Losses && other.group == Group::All;
            return other.kind.fault() == FaultKind::Partition || is_loss_of_all;
        }
        other.kind == self.kind && (self.target.is_none() || other.target == self.target)
    }

    /// Adds faults to `drawn`, one after another, until `whole` nanoseconds have passed.
    pub(super) fn repeat(&self, stream: &mut Stream<'_>, nodes: &[NodeId], whole: u64, drawn: &mut Drawn) {
        if whole < SHORTEST || self.nodes(nodes).is_empty() {
            return;
        }

        let (shortest, longest) = self.spans(whole);
        let mut time = 0;
        loop {
            time += self.pause(stream, whole);
            let end = (time + magnitude(stream, shortest, longest)).min(whole);
            if time >= end {
                return;
            }

            let faults = self.faults(stream, nodes);
            if faults.is_empty() {
                return;
            }
            for (from, to) in self.kind.phases(stream, time, end) {
                for fault in &faults {
                    drawn.add(Time::from_nanoseconds(from), Time::from_nanoseconds(to), fault, self);
                }
            }
            time = end;
        }
    }

    pub(super) fn slows_links(&self) -> bool {
        self.kind == Kind::SlowLinks
    }

    pub(super) fn hits_clients(&self, has_server_traffic: bool, splits_clients: bool) -> bool {
        let is_of_all = self.group == Group::All;
        match self.kind.fault() {
            FaultKind::Loss | FaultKind::Duplication => true,
            FaultKind::SlowLinks => !has_server_traffic || is_of_all,
            FaultKind::Partition => !has_server_traffic || (is_of_all && splits_clients),
            FaultKind::Throttle => !has_server_traffic,
            _ => false,
        }
    }

    /// Returns its weight, if it is a part of [`programs`](super::programs).
    pub(super) fn weight(&self) -> Option<u64> {
        if let Group::Programs { weight } = self.group { Some(weight) } else { None }
    }

    /// Draws the time to the next fault.
    pub(super) fn pause(&self, stream: &mut Stream<'_>, whole: u64) -> u64 {
        match self.every {
            Some(every) => stream.between(1, 2 * nanoseconds_of(every).clamp(whole / MAX_FAULTS + 1, whole)),
            // Long faults of all kinds at once would leave nothing of the system.
            None if self.is_long => stream.between(1, whole / 4 * 3),
            None => magnitude(stream, whole / 200, whole / 7),
        }
    }

    /// Returns the shortest pause of a random walk. Without one, faults in succession would outlast the user's limit.
    pub(super) fn min_pause(&self, whole: u64) -> u64 {
        if self.lasting.is_none() {
            return 0;
        }
        self.every.map_or(whole, nanoseconds_of).min(whole / 200)
    }

    /// Returns how long a fault lasts at least and at most.
    pub(super) fn spans(&self, whole: u64) -> (u64, u64) {
        match self.lasting {
            Some((shortest, longest)) => (nanoseconds_of(shortest), nanoseconds_of(longest)),
            None if self.is_long => self.long_spans(whole),
            None => {
                // A shorter termination would be a kill.
                let shortest = match self.kind {
                    Kind::Terminations => nanoseconds_of(seconds(1)).min(whole / 7),
                    _ => MILLISECOND.min(whole / 50),
                };
                (shortest, self.beyond_timeout().clamp(whole / 7, whole / 2))
            }
        }
    }

    /// Returns a duration in which every timeout expires, or zero if it is not known.
    pub(super) fn beyond_timeout(&self) -> u64 {
        3 * nanoseconds_of(self.timeout)
    }

    /// Draws faults that happen at the same time.
    pub(super) fn faults(&self, stream: &mut Stream<'_>, nodes: &[NodeId]) -> Vec<Fault> {
        let mut faults = match &self.victims {
            None => self.kind.draw(stream, nodes, self.drifts),
            Some(Victims { nodes, .. }) if self.splits_victims() || self.kind == Kind::PowerFailures => {
                self.kind.draw(stream, nodes, self.drifts)
            }
            Some(Victims { nodes, all, .. }) => {
                let kind = if self.kind.hits_one_node() { self.kind } else { Kind::Isolations };
                let victim = one_of(nodes, stream);
                let faults = kind.draw(stream, all, self.drifts);
                faults.iter().map(|fault| fault.swapped(fault.nodes()[0], victim)).collect()
            }
        };
        if let [Fault::Terminate { node, grace }] = &mut faults[..] {
            *grace = self.graces.get(node).copied().unwrap_or(*grace);
        }
        if let [Fault::SlowLinks { by, .. }] = &mut faults[..]
            && self.beyond_timeout() > SLOWEST
        {
            *by = Duration::from_nanos(magnitude(stream, MILLISECOND, self.beyond_timeout()));
        }

        debug_assert!(faults.iter().all(|fault| self.permits(fault, nodes)), "{self} drew {faults:?}");
        faults
    }
}

//! Independent failures and repairs of nodes and links, for measuring.

use super::{Fault, FaultPlan, PlannedFault};
use crate::base::distribution::exponential;
use crate::base::node::{NodeId, NodeKey, Nodes};
use crate::base::random::{Domain, Random, Stream};
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::base::time::{Duration, LONGEST, Time, format_span, nanoseconds_of};
use crate::network::Probability;
use crate::network::links::Links;

/// The max expected number of failures in a run. All are sampled before it begins.
const MAX_FAILURES: f64 = 100_000.0;

/// Nodes and links that fail and are repaired independently of each other, after exponentially distributed times.
///
/// At any time, including the start, each is down with probability `mttr / (mttf + mttr)`. Unlike a
/// [nemesis](crate::nemesis), which looks for bugs, this treats all seeds alike, so measurements can be compared with theory.
/// See [`Engine::schedule_failures`](crate::simulation::Engine::schedule_failures).
#[derive(Clone, Debug)]
#[must_use]
pub struct Failures {
    mttf: Duration,
    mttr: Duration,
    down: Probability,
    /// The fault of each link by its ends, the lower one first. A node is both ends of its own entry.
    faults: Map<[NodeId; 2], Fault>,
}

impl Failures {
    /// Creates failures with a mean time to failure and a mean time to repair, so far of no nodes or links.
    ///
    /// # Panics
    /// Panics if `mttr` is zero.
    #[track_caller]
    pub fn new(mttf: Duration, mttr: Duration) -> Failures {
        Failures { mttf, ..Failures::with_down_probability(mttr.div_duration_f64(mttf + mttr), mttr) }
    }

    /// Like [`new`](Self::new), given the probability of being down. With 0 nothing fails, and with 1 nothing is repaired.
    ///
    /// # Panics
    /// Panics if `probability` is not from 0 to 1, or `mttr` is zero.
    #[track_caller]
    pub fn with_down_probability(probability: f64, mttr: Duration) -> Failures {
        assert!(!mttr.is_zero(), "the mean time to repair must be above 0s");
        let down = match Probability::try_from(probability) {
            Ok(down) => down,
            Err(error) => panic!("{error}"),
        };
        // Basic arithmetic rounds alike on all platforms, and the cast saturates.
        let mttf = (nanoseconds_of(mttr) as f64 * (1.0 - probability) / probability).round() as u64;
        Failures { mttf: Duration::from_nanos(mttf), mttr, down, faults: Map::new() }
    }

    /// Makes each of `nodes` fail by a [crash](Fault::Crash).
    pub fn crash(self, nodes: impl Nodes) -> Failures {
        self.of_nodes(nodes.ids(), Fault::Crash)
    }

    /// Makes each of `nodes` fail by a [kill](Fault::Kill).
    pub fn kill(self, nodes: impl Nodes) -> Failures {
        self.of_nodes(nodes.ids(), Fault::Kill)
    }

    /// Makes each of `nodes` fail by a [pause](Fault::Pause).
    pub fn pause(self, nodes: impl Nodes) -> Failures {
        self.of_nodes(nodes.ids(), Fault::Pause)
    }

    /// Makes each link between a node in `a` and another one in `b` fail, in both directions at once. The sets may overlap.
    pub fn links(mut self, a: impl Nodes, b: impl Nodes) -> Failures {
        for one in a.ids() {
            for other in b.ids().into_iter().filter(|other| *other != one) {
                let (low, high) = (one.min(other), one.max(other));
                self.faults.insert([low, high], Fault::Partition(Links::between(vec![low], vec![high])));
            }
        }
        self
    }

    fn of_nodes(mut self, nodes: Vec<NodeId>, fault: fn(NodeId) -> Fault) -> Failures {
        self.faults.extend(nodes.into_iter().map(|node| ([node; 2], fault(node))));
        self
    }

    /// Returns the fault of each node and link.
    pub fn faults(&self) -> impl Iterator<Item = &Fault> {
        self.faults.values()
    }

    pub(crate) fn can_occur(&self) -> bool {
        self.down.may_hold()
    }

    /// Samples the failures that begin from `start` to `end`, and their repairs, which may be later.
    pub(crate) fn sample(
        &self,
        random: &Random,
        key: &dyn Fn(NodeId) -> NodeKey,
        start: Time,
        end: Time,
    ) -> FaultPlan {
        let mut faults = Vec::new();
        for (&[a, b], fault) in self.faults.iter().filter(|_| self.can_occur()) {
            // The address does not depend on the mean times, so the rows of a sweep have common random numbers.
            let [_, place] = random.at(Domain::Nemesis, key(a).link(key(b)), start.as_nanoseconds());
            let kind = fault.kind().map_or(0, |kind| kind as u64);
            let mut numbers = Stream::new(random, Domain::Nemesis, place ^ kind);

            // Exponential times are memoryless, so sampling the first state makes the process stationary.
            let starts_down = self.down.holds_for(numbers.next());
            let mut after = |time: Time, mean| {
                let span = exponential(mean).nanoseconds(numbers.next()).max(1);
                Time::from_nanoseconds(time.as_nanoseconds().saturating_add(span))
            };
            let mut at = if starts_down { start } else { after(start, self.mttf) };
            while at < end {
                faults.push(PlannedFault { at, fault: fault.clone() });
                at = after(at, self.mttr);
                // A saved plan cannot have times beyond `LONGEST`.
                if self.mttf.is_zero() || at > end && at.as_nanoseconds() > LONGEST {
                    break;
                }
                faults.extend(fault.repair().map(|fault| PlannedFault { at, fault }));
                at = after(at, self.mttf);
            }
        }
        faults.cold_sort_by_key(|planned| planned.at);
        FaultPlan { faults }
    }
}

/// Returns why the failures cannot go on for `duration`, or `None` if they can.
pub fn flaw_of_failures(failures: &Failures, duration: Duration) -> Option<String> {
    if failures.faults.is_empty() {
        return Some("no node or link is selected to fail".to_string());
    }
    let expected = failures.faults.len() as f64 * duration.div_duration_f64(failures.mttf + failures.mttr);
    (expected > MAX_FAILURES).then(|| {
        format!(
            "about {expected:.0} failures in {}: expected at most {MAX_FAILURES}; raise the mean times or shorten the run",
            format_span(duration)
        )
    })
}

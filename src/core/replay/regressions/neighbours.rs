//! The neighbours of a kept failure: a fixed sequence of similar cases.
//!
//! A neighbour must not fail a correct protocol, so it has no harsher faults than the case or the sweep. It has the same faults,
//! extra delays and clock errors. Times, ordinals and the sides of partitions change, within [`Bounds`].

use super::anchors::{Anchor, Occurrence, Timeline};
use super::{Kept, SAMPLES};
use crate::base::node::NodeId;
use crate::base::random::{Domain, Random, Stream};
use crate::base::sort::ColdSort;
use crate::base::sorted::{Map, Set};
use crate::base::time::Time;
use crate::faults::fault::{Edit, Fault, FaultKind};
use crate::faults::nemesis::AllowedFaults;
use crate::network::Address;
use crate::network::links::Links;
use crate::run::Started;
use crate::run::case::{Base, Case, FaultInterval};
use crate::run::experiment::{Experiment, Trial};
use crate::world::World;
use std::ops::RangeInclusive;
use std::time::Duration;

/// The limits on the faults of neighbours.
pub(in crate::replay) struct Bounds {
    /// The beginning of the earliest fault. Only shrinking keeps to it.
    pub(super) start: Time,
    /// No fault or repair is later.
    end: Time,
    /// The longest duration of each kind of fault.
    longest: Map<Option<FaultKind>, Duration>,
    /// The nodes that are on a side of some partition.
    partitioned: Set<NodeId>,
    allowed: AllowedFaults,
}

impl Bounds {
    /// Returns the smallest bounds that contain a case and the faults of some seeds.
    pub(in crate::replay) fn of(experiment: &Experiment<'_>, case: &Case, world: &World) -> Bounds {
        let mut intervals = case.faults.clone();
        let mut end = Time::ZERO;
        for seed in 0..SAMPLES {
            let Ok(started) = Started::new(experiment, &Trial::of(seed), &mut |_| {}) else { break };
            intervals.extend(intervals_of(&started));
            end = end.max(started.healed);
        }

        let start = intervals.iter().map(|interval| interval.at).min().unwrap_or(Time::ZERO);
        let mut longest = Map::new();
        let mut partitioned = Set::new();
        for FaultInterval { at, until, fault } in intervals {
            let until = until.unwrap_or(at);
            end = end.max(until);
            let known: &mut Duration = longest.entry(fault.kind()).or_default();
            *known = (until - at).max(*known);
            if let Fault::Partition(_) = fault {
                partitioned.extend(fault.nodes());
            }
        }
        Bounds { start, end, longest, partitioned, allowed: experiment.faults.allowed(world) }
    }

    /// Returns whether a fault is neither too early, too late nor too long. One without a repair counts as an
    /// instant.
    pub(in crate::replay) fn contain(&self, FaultInterval { at, until, fault }: &FaultInterval) -> bool {
        let until = until.unwrap_or(*at);
        let longest = self.longest.get(&fault.kind());
        self.start <= *at && until <= self.end && longest.is_some_and(|longest| until - *at <= *longest)
    }

    /// Shortens a fault to fit. Returns `None` if it begins too late, or if its kind is unknown.
    fn clip(&self, mut interval: FaultInterval) -> Option<FaultInterval> {
        if interval.at > self.end {
            return None;
        }
        let latest = self.end.min(interval.at + *self.longest.get(&interval.fault.kind())?);
        interval.until = interval.until.map(|until| until.min(latest));
        Some(interval)
    }

    /// Adds `node` to a side of a partition, to the first if `prefers_first`. An allowed partition stays allowed.
    fn widen(&self, links: &mut Links, node: NodeId, prefers_first: bool) {
        let permits = |links: &Links| self.allowed.permits(&Fault::Partition(links.clone()));
        for is_first in [prefers_first, !prefers_first] {
            let mut wider = links.clone();
            let side = if is_first { &mut wider.from } else { &mut wider.to };
            side.push(node);
            if permits(&wider) || !permits(links) {
                *links = wider;
                return;
            }
        }
    }
}

/// Returns the faults of a seed. Those with a target hit the first server.
fn intervals_of(started: &Started) -> Vec<FaultInterval> {
    let mut intervals = FaultInterval::of(&started.plan);
    let world = started.sim.world();
    let Some(server) = world.ids().find(|node| !world.is_client(*node)) else { return intervals };
    for aimed in &started.drawn.aimed {
        let fault = aimed.hitting(server);
        intervals.push(FaultInterval { at: aimed.at, until: Some(aimed.until), fault });
    }
    intervals
}

/// How a neighbour finds the occurrence that a fault or edit is anchored to.
#[derive(Clone, Copy)]
struct Aim {
    /// Whether it starts from the recorded ordinal, or from the occurrence that is nearest in time.
    by_ordinal: bool,
    /// Added to the ordinal.
    shift: isize,
    /// The offset from the occurrence, in percent of the recorded one.
    percent: u64,
}

impl Aim {
    /// Returns the occurrence, if the run has it. `distance` measures how far one is from the recorded place.
    fn find(
        self,
        anchor: &Anchor,
        timeline: &Timeline,
        distance: impl Fn(&Occurrence) -> u64,
    ) -> Option<Occurrence> {
        let all = timeline.of(&anchor.event);
        let nearest = || (0..all.len()).min_by_key(|index| distance(&all[*index]));
        let index = if self.by_ordinal { anchor.ordinal - 1 } else { nearest()? };
        all.get(index.saturating_add_signed(self.shift)).copied()
    }

    /// Moves a fault to its event. Returns `None` if the run lacks that.
    fn fault(self, interval: &FaultInterval, anchor: &Anchor, timeline: &Timeline) -> Option<FaultInterval> {
        // The remainder is not scaled, so that a fault a nanosecond after its event stays after it.
        let offset = anchor.offset / 100 * self.percent as i64 + anchor.offset % 100;
        let after = |occurrence: &Occurrence| occurrence.time.as_nanoseconds().saturating_add_signed(offset);
        let found =
            self.find(anchor, timeline, |other| after(other).abs_diff(interval.at.as_nanoseconds()))?;
        Some(moved(interval, Time::from_nanoseconds(after(&found))))
    }

    /// Moves an edit to its message. Returns `None` if the run lacks that.
    fn edit(self, edit: &Edit, anchor: &Anchor, timeline: &Timeline) -> Option<Edit> {
        let found = self.find(anchor, timeline, |other| other.number.abs_diff(edit.address.number))?;
        let kind = Some(anchor.event.kind().to_string()).filter(|name| !name.is_empty());
        Some(Edit { address: Address { number: found.number, ..edit.address }, kind, ..edit.clone() })
    }
}

/// A variation of a kept failure.
pub(super) struct Neighbour<'k> {
    kept: &'k Kept,
    bounds: &'k Bounds,
    number: u64,
    /// The case with other times, before its faults and edits follow their anchors.
    case: Case,
    /// The aim of each fault, and then of each edit.
    aims: Vec<Aim>,
}

/// The first neighbours follow the anchors and change nothing else: one by ordinals, and one by times.
const PLAIN: u64 = 2;

impl<'k> Neighbour<'k> {
    /// Returns the neighbour with this number. It depends on nothing else than the arguments.
    pub(super) fn new(kept: &'k Kept, bounds: &'k Bounds, number: u64) -> Self {
        let plain = Aim { by_ordinal: number == 0, shift: 0, percent: 100 };
        let aims = vec![plain; kept.case.items()];
        let mut neighbour = Neighbour { kept, bounds, number, case: kept.case.clone(), aims };
        if number >= PLAIN {
            neighbour.vary(&mut Stream::new(&Random::new(kept.case.seed), Domain::Nemesis, number));
        }
        neighbour
    }

    /// Returns the neighbour that only moves each fault and edit to the nearest occurrence of its event.
    pub(super) fn nearest(kept: &'k Kept, bounds: &'k Bounds) -> Self {
        Neighbour::new(kept, bounds, 1)
    }

    /// Changes each aspect with a probability of its own, so that most neighbours differ in only a few.
    fn vary(&mut self, random: &mut Stream<'_>) {
        let case = &mut self.case;
        let tempo = percent(random, 2, 60..=150);
        let by_ordinal = random.below(2) == 0;
        for aim in &mut self.aims {
            let shift = if random.below(3) == 0 { random.between(0, 6) as isize - 3 } else { 0 };
            *aim = Aim { by_ordinal, shift, percent: percent(random, 3, 1..=200) };
        }

        for FaultInterval { at, until, .. } in &mut case.faults {
            let lasting = until.map(|until| scaled(until - *at, tempo * percent(random, 2, 50..=200) / 100));
            *at = Time::ZERO + scaled(*at - Time::ZERO, tempo);
            *until = lasting.map(|lasting| *at + lasting);
        }
        for operations in case.operations.values_mut() {
            let mut previous = Time::ZERO;
            let mut now = Time::ZERO;
            for (_, at) in operations {
                now = now + scaled(*at - previous, tempo * percent(random, 4, 50..=150) / 100);
                previous = *at;
                *at = now.min(self.bounds.end.max(*at));
            }
        }

        // Shrinking has removed all slack. These give it back: the nodes, operations and delays of the scenario.
        if random.below(4) == 0 {
            case.absent = Set::new();
            case.operations = Map::new();
        }
        if random.below(4) == 0 && case.base != Base::Drawn {
            case.base = Base::Lossless;
        }
        // A node that was added later would bridge a partition.
        if random.below(4) == 0 {
            for FaultInterval { fault, .. } in &mut case.faults {
                let named = fault.nodes();
                let Fault::Partition(links) = fault else { continue };
                for node in self.bounds.partitioned.iter().filter(|node| !named.contains(node)) {
                    self.bounds.widen(links, *node, random.below(2) == 0);
                }
            }
        }
        if random.below(2) == 0 {
            case.seed = random.next();
        }
    }

    /// Returns when a run of `case` has gone on long enough to violate a property that must always hold.
    pub(super) fn limit(&self, case: &Case) -> Option<Time> {
        if self.number < PLAIN {
            return None;
        }
        let time = self.kept.time?;
        let last = case.faults.iter().map(|interval| interval.at).fold(time, Time::max);
        Some(last + time.since(Time::ZERO))
    }

    /// Returns the case without regard to its anchors.
    pub(super) fn unanchored(&self) -> Case {
        let faults = self.case.faults.iter().cloned().map(Some).collect();
        Case { faults: self.bounded(faults), ..self.case.clone() }
    }

    /// Returns the case with its faults and edits at the events of a similar run. A fault whose event did not occur is left
    /// out: it may have prevented that event, by being too early.
    pub(super) fn anchored(&self, timeline: &Timeline) -> Case {
        let (of_faults, of_edits) = self.aims.split_at(self.case.faults.len());

        let mut faults = Vec::new();
        for ((interval, anchor), aim) in self.case.faults.iter().zip(&self.kept.faults).zip(of_faults) {
            faults.push(match anchor {
                Some(anchor) => aim.fault(interval, anchor, timeline),
                None => Some(interval.clone()),
            });
        }

        let mut edits = Vec::new();
        for ((edit, anchor), aim) in self.case.edits.iter().zip(&self.kept.edits).zip(of_edits) {
            edits.extend(match anchor {
                Some(anchor) => aim.edit(edit, anchor, timeline),
                None => Some(edit.clone()),
            });
        }

        // Two edits can move to the same message, which takes only one.
        let mut taken = Set::new();
        edits.retain(|edit| taken.insert(edit.address));
        Case { faults: self.bounded(faults), edits, ..self.case.clone() }
    }

    /// Brings the faults within the bounds. A fault that began after the repair of another one still does: a protocol may
    /// tolerate only one at a time.
    fn bounded(&self, mut faults: Vec<Option<FaultInterval>>) -> Vec<FaultInterval> {
        let recorded = &self.kept.case.faults;
        let mut order = Vec::from_iter(0..faults.len());
        order.cold_sort_by_key(|index| recorded[*index].at);

        for (place, &index) in order.iter().enumerate() {
            let Some(interval) = faults[index].take() else { continue };
            let mut at = interval.at;
            for &other in &order[..place] {
                if recorded[other].until.is_some_and(|until| until <= recorded[index].at)
                    && let Some(FaultInterval { until: Some(repair), .. }) = faults[other]
                {
                    at = at.max(repair);
                }
            }
            faults[index] = self.bounds.clip(moved(&interval, at));
        }
        faults.into_iter().flatten().collect()
    }
}

/// Samples a percentage from `range` in one of `one_in` cases. Returns 100 in the others.
fn percent(random: &mut Stream<'_>, one_in: u64, range: RangeInclusive<u64>) -> u64 {
    if random.below(one_in) == 0 { random.between(*range.start(), *range.end()) } else { 100 }
}

fn scaled(span: Duration, percent: u64) -> Duration {
    span * percent as u32 / 100
}

/// Returns a fault of the same duration that begins `at`.
pub(super) fn moved(interval: &FaultInterval, at: Time) -> FaultInterval {
    let until = interval.until.map(|until| at + (until - interval.at));
    FaultInterval { at, until, fault: interval.fault.clone() }
}

//! Finds the earliest operation of each kind in a run. Only that one can be an [example](super::super::examples).

use super::Frame;
use crate::base::index::Index;
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::measure::counts::coarse;
use crate::measure::examples::{Ending, Event, Examples, Facts, Sample, Slot, Subject};
use crate::measure::grouping::{Grouping, MAX_GROUPS, SIDES, STAGES};
use crate::observe::metrics::{Answer, Cover, Metrics, Probe};
use std::collections::BTreeMap;

/// A run that follows `n` others offers this number of its plain successes, divided by `n`. It offers all other operations.
const PLAIN_SUCCESSES: u64 = 10_000;

/// A client, the number of a type of operation, and the rest of the facts.
type Kind = (NodeId, u32, Facts);

pub(super) struct Candidates {
    /// In nanoseconds.
    period: u64,
    plain_successes_left: u64,
    /// The invocation and the end.
    earliest: Index<(Kind, Slot), (Time, Time)>,
}

impl Candidates {
    pub(super) fn new(period: u64, earlier_runs: u64) -> Candidates {
        let plain_successes_left = PLAIN_SUCCESSES.checked_div(earlier_runs).unwrap_or(u64::MAX);
        Candidates { period, plain_successes_left, earliest: Index::default() }
    }

    #[inline]
    fn wants(&self, probe: &Probe) -> bool {
        self.plain_successes_left > 0
            || ending(probe) != Some(Ending::Ok)
            || probe.details.is_stale == Some(true)
    }

    #[inline]
    pub(super) fn add(&mut self, probe: &Probe, frame: &Frame) {
        if self.wants(probe) {
            self.plain_successes_left = self.plain_successes_left.saturating_sub(1);
            self.offer(probe, probe.invoked, frame);
        }
    }

    /// Carries an operation into the later periods for which it stands.
    #[inline]
    pub(super) fn carry(&mut self, (probe, until): &Cover, frame: &Frame) {
        if !self.wants(probe) {
            return;
        }
        let mut at = Time::from_nanoseconds((probe.invoked.as_nanoseconds() / self.period + 1) * self.period);
        while at < frame.last.min(*until) {
            self.offer(probe, at, frame);
            at = at.after(self.period);
        }
    }

    fn offer(&mut self, probe: &Probe, at: Time, frame: &Frame) {
        let Some(ending) = ending(probe) else { return };
        let facts = Facts {
            ending,
            is_stale: probe.details.is_stale,
            is_carried: at > probe.invoked,
            is_drained: probe.ended > frame.last,
            is_measured: at >= frame.measured.start,
            is_in_partition: frame.partition.contains(&at),
        };
        let slot =
            (at.as_nanoseconds() / self.period, if facts.has_latency() { coarse(probe.waited()) } else { 0 });

        let times = (probe.invoked, probe.ended);
        let best = self.earliest.entry(((probe.client, probe.details.kind, facts), slot)).or_insert(times);
        *best = times.min(*best);
    }

    pub(super) fn add_to(self, examples: &mut Examples, stage: &str, frame: &Frame, metrics: &Metrics) {
        let mut kinds: BTreeMap<Kind, Vec<(Slot, Sample)>> = BTreeMap::new();
        for ((kind @ (client, _, facts), slot), (invoked, ended)) in self.earliest {
            let missed = match facts.is_stale {
                Some(true) => metrics.staleness.missed_by(client, invoked..ended),
                _ => None,
            };
            let sample = (frame.seed, event((client, invoked..ended)), missed.map(event));
            kinds.entry(kind).or_default().push((slot, sample));
        }

        let types = metrics.type_names();
        for ((client, kind, facts), samples) in kinds {
            let groups = Grouping::ALL.map(|grouping| match grouping {
                Grouping::Region => frame.region_of(client),
                Grouping::Side => frame.side_of(client).map_or("", |side| SIDES[side]),
                Grouping::Operation if types.len() > MAX_GROUPS || !STAGES.contains(&stage) => "",
                Grouping::Operation => types.get(kind as usize).copied().unwrap_or_default(),
                Grouping::Stage => stage,
            });
            examples.keep(Subject::Operation(facts, groups.map(str::to_string)), samples);
        }
    }
}

fn event((client, during): (NodeId, std::ops::Range<Time>)) -> Event {
    (during.start, client.index(), during.end.nanoseconds_since(during.start))
}

/// Returns `None` for an operation that no measure counts yet.
fn ending(probe: &Probe) -> Option<Ending> {
    Some(match probe.answer {
        Answer::Ok if probe.details.is_unfinished => Ending::Late,
        Answer::Ok => Ending::Ok,
        Answer::Refused => Ending::Refused,
        Answer::Error => Ending::Error,
        Answer::Late if probe.latency().is_some() => Ending::Late,
        Answer::Pending => return None,
        Answer::Late | Answer::Missing => Ending::Unanswered,
    })
}

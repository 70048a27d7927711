//! The accumulator that turns a run into the sums of a sweep. It takes each operation once, in the order of invocation, and keeps
//! little more than its latency.
//!
//! [`Folding`] feeds it during a run, and [`Wanted::fold`] from the list of a finished one. Both give the same result.

mod backlog;
mod candidates;
mod frame;
mod group;
mod observer;
mod recovery;
mod thirds;

pub use frame::Wanted;
pub use observer::Folding;

use super::counts::billionths;
use super::examples::Examples;
use super::levels::Levels;
use super::pool::Pool;
use super::pooled::Pooled;
use super::runs::Runs;
use super::trend::Trend;
use crate::base::sorted::Map;
use crate::base::time::{Duration, Time};
use crate::measure::grouping::{Grouping, Groups, SIDES};
use crate::nodes::effect::DEFAULT_DEADLINE;
use crate::nodes::process::Outcome;
use crate::observe::metrics::{Deadlines, Metrics, Outcomes, Probe, settled_lapses};
use backlog::Backlog;
use candidates::Candidates;
use frame::Frame;
use group::{Division, Group};
use std::collections::BTreeMap;

/// One run, ready to be merged into a sweep.
#[derive(Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Folded {
    /// Its sums.
    pub runs: Runs,
    /// Empty unless they are [wanted](Wanted::with_examples).
    pub examples: Examples,
    /// The outcomes after the warm-up, whatever the deadline.
    pub outcomes: Outcomes,
    /// The number of its records, which stands for its cost. Only [`Folding`] counts them.
    pub events: u64,
}

impl Wanted {
    /// Returns the sums of a finished run, whose duration counts from the end of its start-up.
    pub fn fold(self, metrics: &Metrics, start_up: Duration) -> Runs {
        let frame = Frame::new(Wanted { examples: None, ..self }, 0, metrics, start_up);
        Fold::new(frame, metrics).finish(metrics, &[]).runs
    }
}

impl Runs {
    /// Adds a run. `stale_share` is needed only for reads that [`Metrics::staleness`] does not know.
    pub fn add(&mut self, metrics: &Metrics, stale_share: Option<f64>) {
        self.add_longer(metrics, stale_share, Duration::ZERO);
    }

    /// Like [`add`](Self::add), for a run whose duration counts from the end of a [start-up](crate::simulation::Engine::set_ready_when).
    pub(crate) fn add_longer(&mut self, metrics: &Metrics, stale_share: Option<f64>, start_up: Duration) {
        let mut run = Wanted::by(self).fold(metrics, start_up);
        if let (Some(share), None) = (stale_share, run.stale()) {
            run.pooled.all.set_stale(billionths(share));
            run.stale.add(billionths(share));
        }
        self.merge(&run);
    }
}

struct Fold {
    frame: Frame,
    all: Stage,
    /// The [other stage](Metrics::stages) of a queue.
    other: Option<Stage>,
    durations: Map<&'static str, Stage>,
    regions: Division,
    types: Division,
    sides: Vec<Group>,
    levels: Levels,
    deadlines: Option<Deadlines>,
    is_estimated: bool,
    /// The measured operations that were served after the default deadline.
    slow: u64,
    /// See [`Pooled::given_up_after`].
    given_up_after: Option<Duration>,
    outcomes: Outcomes,
    /// See [`Metrics::overall`].
    overall: Outcomes,
}

impl Fold {
    fn new(frame: Frame, metrics: &Metrics) -> Fold {
        Fold {
            all: Stage::new(&frame),
            other: None,
            durations: Map::new(),
            regions: Division::Empty,
            types: Division::Empty,
            sides: frame.sides.iter().map(|_| frame.side()).collect(),
            levels: frame.levels(metrics),
            deadlines: None,
            is_estimated: false,
            slow: 0,
            given_up_after: None,
            outcomes: Outcomes::default(),
            overall: Outcomes::default(),
            frame,
        }
    }

    /// Adds the first `count` operations, and the durations and gauges before `now`. At the end of the run, that is `Time::MAX`.
    fn add(&mut self, metrics: &Metrics, count: usize, now: Time) {
        let types = metrics.type_names();
        for probe in metrics.probes().take(count) {
            self.count(&probe, metrics);
            self.add_to_groups(&probe, &types, metrics);
        }
        let measured =
            metrics.detailed().take(count).filter(|(operation, _)| operation.invoked >= metrics.start());
        self.overall = metrics.added_to(self.overall, measured);

        for (name, lapses) in metrics.lapses() {
            let stage = self.durations.entry(name).or_insert_with(|| Stage::new(&self.frame));
            let lapses = if now < Time::MAX { settled_lapses(lapses, now) } else { lapses };
            for probe in metrics.probes_of(lapses, self.frame.measured.end) {
                stage.add_duration(&probe, &self.frame, metrics);
            }
        }
        self.levels.add(metrics, now);
    }

    fn count(&mut self, probe: &Probe, metrics: &Metrics) {
        let deadline = Deadlines::only(metrics.deadline_of(&probe.details));
        self.deadlines = Some(self.deadlines.unwrap_or(deadline).join(deadline));
        self.is_estimated |= probe.details.is_estimated;
        if probe.invoked < metrics.start() {
            return;
        }

        if probe.outcome == Some(Outcome::Unknown) && probe.ended - probe.invoked < deadline.shortest {
            self.given_up_after = self.given_up_after.max(Some(probe.ended - probe.invoked));
        }
        self.slow += u64::from(probe.is_served() && probe.ended > probe.invoked + DEFAULT_DEADLINE);
        *match probe.outcome {
            Some(Outcome::Ok) => &mut self.outcomes.ok,
            Some(Outcome::Failed) => &mut self.outcomes.failed,
            Some(Outcome::Unknown) => &mut self.outcomes.unknown,
            None => &mut self.outcomes.open,
        } += 1;
    }

    fn add_to_groups(&mut self, probe: &Probe, types: &[&str], metrics: &Metrics) {
        let frame = &self.frame;
        if frame.wanted.has_groups {
            let empty = || frame.group();
            self.types.add(types[probe.details.kind as usize], probe, metrics, &self.all.group, &empty);
            if !frame.regions.is_empty() {
                self.regions.add(frame.region_of(probe.client), probe, metrics, &self.all.group, &empty);
            }
        }
        if let Some(side) = frame.side_of(probe.client) {
            self.sides[side].add(probe, metrics);
        }

        // This follows the divisions, which begin with a copy of the earlier operations.
        self.all.add(probe, frame, metrics);
        if let Some(queued) = metrics.of_other_stage(probe) {
            self.other.get_or_insert_with(|| Stage::new(frame)).add(&queued, frame, metrics);
        }
    }

    /// Adds the rest of a run. `counts` are those of its model at the end.
    fn finish(mut self, metrics: &Metrics, counts: &[(&str, u64)]) -> Folded {
        self.add(metrics, metrics.operations().len(), Time::MAX);
        let Fold { frame, mut all, mut other, levels, .. } = self;

        let mut examples = Examples::default();
        if let Some((period, _)) = frame.wanted.examples {
            let recoveries = all.group.recoveries.of_faults(metrics.bands(), &frame.measured);
            examples = Examples::of_run(frame.seed, period, &recoveries);
            examples.add_levels(frame.seed, &levels.totals, counts);
        }

        // A log without consumers has no backlog.
        let consumed = other.as_mut().filter(|stage| stage.backlog.has_success);
        let trends = [Some(&mut all), consumed]
            .map(|stage| stage.map(|it| it.trend(&levels, metrics)).unwrap_or_default());
        all.group.sort_latencies();
        let percentiles = [0.5, 0.9, 0.99].map(|rank| all.group.percentile(rank));

        let [main_name, other_name] = metrics.stages();
        let mut stages = BTreeMap::new();
        for (name, stage) in other.map(|stage| (other_name, stage)).into_iter().chain(self.durations) {
            stages.insert(name.to_string(), stage.finish(name, &mut examples, &frame, metrics));
        }
        let sides = SIDES.iter().zip(self.sides).map(|(name, side)| (name.to_string(), side.finish(metrics)));

        let mut pooled = Pooled {
            trends,
            tolerated: if metrics.has_extended_deadlines() { self.slow } else { 0 },
            is_estimated: self.is_estimated,
            given_up_after: self.given_up_after,
            has_single_operations: !all.group.timeline.has_repeats,
            ..Pooled::of_run(all.finish(main_name, &mut examples, &frame, metrics), metrics)
        };
        pooled.groups[Grouping::Region as usize] = self.regions.finish(metrics);
        pooled.groups[Grouping::Operation as usize] = self.types.finish(metrics);
        pooled.groups[Grouping::Side as usize] = Groups::Named(sides.collect());
        pooled.groups[Grouping::Stage as usize] = Groups::Named(stages);

        let mut runs = Runs::new(&[], frame.wanted.duration, frame.wanted.window);
        runs.set_run(pooled, frame.measured.end, self.deadlines, metrics.bands());
        runs.add_to_medians(percentiles, self.overall, &frame.sides);
        levels.totals.iter().for_each(|(name, total)| runs.add_gauge(name, total));
        Folded { runs, examples, outcomes: self.outcomes, events: 0 }
    }
}

/// All operations, their other stage in a queue, or the durations of one name.
struct Stage {
    group: Group,
    /// Empty for durations.
    backlog: Backlog,
    candidates: Option<Candidates>,
}

impl Stage {
    fn new(frame: &Frame) -> Stage {
        let backlog = Backlog::new(frame.measured.end);
        Stage { group: frame.group(), backlog, candidates: frame.candidates() }
    }

    fn add(&mut self, probe: &Probe, frame: &Frame, metrics: &Metrics) {
        self.backlog.add(probe);
        let previous = self.group.add(probe, metrics);

        let Some(candidates) = &mut self.candidates else { return };
        if let Some(previous) = &previous {
            candidates.carry(previous, frame);
        }
        candidates.add(probe, frame);
    }

    fn add_duration(&mut self, probe: &Probe, frame: &Frame, metrics: &Metrics) {
        self.group.add_duration(probe, metrics);
        if let Some(candidates) = &mut self.candidates {
            candidates.add(probe, frame);
        }
    }

    fn trend(&mut self, levels: &Levels, metrics: &Metrics) -> Trend {
        std::mem::take(&mut self.backlog).finish(levels, self.group.drift(metrics))
    }

    fn finish(self, name: &str, examples: &mut Examples, frame: &Frame, metrics: &Metrics) -> Pool {
        if let Some(mut candidates) = self.candidates {
            self.group.timeline.last(metrics).for_each(|last| candidates.carry(&last, frame));
            candidates.add_to(examples, name, frame, metrics);
        }
        self.group.finish(metrics)
    }
}

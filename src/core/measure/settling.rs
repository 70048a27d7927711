//! Chooses the warm-up, the duration and the seeds of a setting: longer runs until each agrees with itself, and then more seeds.
//!
//! It decides only between rounds, and counts events instead of time. So the result is the same on any machine.

use super::runs::Runs;
use super::trend::Unsettled;
use crate::base::time::{Duration, seconds};

/// The events that a setting may take at the default precision, which is some seconds of CPU time.
const BUDGET: f64 = 32e6;
/// Fewer events can miss what is rare, and are too cheap to save.
const FLOOR: f64 = BUDGET / 100.0;
/// An overload ends after this many events, so that a large buffer has time to fill.
const OVERLOAD: f64 = BUDGET / 10.0;
/// Starting and folding a run cost as much as this many events.
const EVENTS_PER_RUN: u64 = 2_000;

/// The longest duration that a scenario can state.
const LONGEST: Duration = seconds(3_650 * 86_400);
/// If outages pile up work, a run lasts this many mean repairs. Its warm-up then has three.
const REPAIRS_PER_RUN: u32 = 12;
/// Runs with fewer operations are too short if some of them outlast the cool-down.
const FEW_OPERATIONS: u64 = 30;

/// The seeds of the first round, which only looks for an expensive overload, and those with which each length begins.
const PILOT_SEEDS: u64 = 2;
const FIRST_SEEDS: u64 = 10;
/// Runs without operations only have gauges and totals, which need the same seeds in all settings.
const SEEDS_WITHOUT_OPERATIONS: u64 = 20;

/// The choices that the user has left open.
#[derive(Clone, Copy, Debug)]
pub struct Rule {
    /// The number of seeds, if it is set.
    pub seeds: Option<u64>,
    pub chooses_duration: bool,
    pub chooses_warm_up: bool,
    /// The half-width of a band as a fraction of its value.
    pub precision: f64,
    /// The longest mean time to repair of the independent failures, or zero.
    pub repair: Duration,
}

impl Rule {
    pub const DEFAULT_PRECISION: f64 = 0.1;

    /// Scales a number of `events` from the default precision to this one. Half the band needs four times as many.
    fn scaled(&self, events: f64) -> u64 {
        let ratio = Rule::DEFAULT_PRECISION / self.precision;
        (events * ratio * ratio) as u64
    }
}

/// The progress of a setting. Saved sweeps have it, so its keys are part of their format.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Settling {
    /// The times that have replaced those of the scenario.
    pub duration: Option<Duration>,
    pub warm_up: Option<Duration>,
    /// The number of runs with these times at the end of this round.
    pub seeds: u64,
    pub is_done: bool,
    /// The events of the runs with these times, and of all earlier ones.
    events: u64,
    earlier_events: u64,
    /// Whether the runs with the previous times looked like an overload.
    was_steep: bool,
}

/// The step after a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Done,
    MoreSeeds,
    /// The runs so far are dropped, and the seeds begin again with other times.
    OtherTimes,
}

impl Settling {
    /// Plans the first round.
    pub fn new(rule: &Rule) -> Settling {
        Settling { seeds: rule.seeds.unwrap_or(PILOT_SEEDS), ..Settling::default() }
    }

    /// Counts a run and its `events`.
    pub fn add(&mut self, events: u64) {
        self.events += events + EVENTS_PER_RUN;
    }

    /// Plans the next round, given all `runs` with its times. `is_precise` says whether their bands are narrow enough.
    pub fn advance(&mut self, rule: &Rule, runs: &Runs, is_precise: &dyn Fn() -> bool) -> Step {
        // The scenario states the times that were chosen earlier, but the user has not set them.
        let rule = &Rule {
            chooses_duration: rule.chooses_duration || self.duration.is_some(),
            chooses_warm_up: rule.chooses_warm_up || self.warm_up.is_some(),
            ..*rule
        };
        let first_seeds = match rule.seeds {
            Some(seeds) => seeds,
            None if runs.operations() == 0 => SEEDS_WITHOUT_OPERATIONS,
            None => FIRST_SEEDS,
        };
        let trend = &runs.pooled.trends[0];
        let unsettled = runs.unsettled(trend);
        let is_overloaded = unsettled == Some(Unsettled::Overloaded);
        let has_waited = self.spent() >= rule.scaled(OVERLOAD);

        if self.seeds < first_seeds {
            return if is_overloaded && has_waited { self.finish() } else { self.add_seeds(first_seeds) };
        }

        let drift = trend.drift.unwrap_or_default();
        let is_steep = is_overloaded || unsettled.is_some() && drift.is_steep();
        if is_steep && self.was_steep && has_waited {
            return self.finish();
        }

        let each = self.events / self.seeds;
        let affordable = rule.scaled(BUDGET).saturating_sub(self.spent()) / each;

        // It takes many seeds to notice that outages pile up work, so doubling would spend the budget on runs that are still too short.
        let for_repairs = REPAIRS_PER_RUN * rule.repair;
        let misses_backlog = runs.duration < for_repairs && trend.may_pile_up();
        if misses_backlog && rule.chooses_duration && affordable > 0 {
            let longer = for_repairs.max(2 * runs.duration);
            let events = (first_seeds * each) as f64 * longer.div_duration_f64(runs.duration);
            if events <= rule.scaled(BUDGET) as f64 && longer <= LONGEST {
                self.duration = Some(longer);
                self.lengthen_warm_up(rule, runs);
                return self.begin_again(first_seeds, is_steep);
            }
        }

        // Later rounds need more evidence, since each is another chance of a false alarm.
        let is_suspicious = self.seeds == first_seeds && drift.is_suspicious(runs.has_random_outages());
        let is_cut_short = runs.is_lower_bound() && runs.operations() < FEW_OPERATIONS * self.seeds;
        let can_double =
            rule.chooses_duration && affordable >= 2 * first_seeds && 2 * runs.duration <= LONGEST;
        if can_double && !misses_backlog && (unsettled.is_some() || is_suspicious || is_cut_short) {
            self.duration = Some(2 * runs.duration);
            self.lengthen_warm_up(rule, runs);
            return self.begin_again(first_seeds, is_steep);
        }
        if unsettled.is_some() {
            if !is_steep && affordable >= first_seeds && self.lengthen_warm_up(rule, runs) {
                return self.begin_again(first_seeds, is_steep);
            }
            return self.finish();
        }

        let has_fixed_seeds = rule.seeds.is_some() || runs.operations() == 0;
        if has_fixed_seeds || affordable == 0 || self.spent() >= rule.scaled(FLOOR) && is_precise() {
            return self.finish();
        }
        self.add_seeds(self.seeds + self.seeds.div_ceil(2).min(affordable))
    }

    /// Plans no further round.
    pub fn finish(&mut self) -> Step {
        self.is_done = true;
        Step::Done
    }

    fn spent(&self) -> u64 {
        self.events + self.earlier_events
    }

    fn add_seeds(&mut self, all: u64) -> Step {
        self.seeds = all;
        Step::MoreSeeds
    }

    /// Raises the warm-up to a quarter of the duration, and returns whether that changes it.
    fn lengthen_warm_up(&mut self, rule: &Rule, runs: &Runs) -> bool {
        let quarter = self.duration.unwrap_or(runs.duration) / 4;
        let changes = rule.chooses_warm_up && quarter > runs.pooled.method.warm_up;
        if rule.chooses_warm_up && (changes || self.duration.is_some()) {
            // A default would follow the new duration.
            self.warm_up = Some(quarter.max(runs.pooled.method.warm_up));
        }
        changes
    }

    fn begin_again(&mut self, seeds: u64, was_steep: bool) -> Step {
        *self = Settling { seeds, events: 0, earlier_events: self.spent(), was_steep, ..*self };
        Step::OtherTimes
    }
}

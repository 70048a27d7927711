//! The measures of a scenario, for assertions.

use super::{Scenario, or_panic};
use crate::file::overrides::Setting;
use crate::runner::{Finished, Observe, Runner};
use crate::settling;
use anyhow::Result;
use netsplit::internal::driver::{Driver, Job};
use netsplit::internal::experiment::Trial;
use netsplit::internal::figures::{Settling, Step, Wanted};
use netsplit::internal::tally::{Extent, Status, Tally};
use netsplit::internal::testing;
use netsplit::plot::{Measure, Runs};
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

/// The measures for whose precision seeds are added. A test asks for its own only afterwards.
const MAIN_MEASURES: [Measure; 4] = [Measure::Mean, Measure::P50, Measure::P99, Measure::Availability];

/// The [measures](netsplit::guide::measures) of all seeds together, as `netsplit plot` reports them.
#[derive(Clone, Debug)]
pub struct Measured {
    runs: Runs,
    /// The totals of the model's counts.
    counts: BTreeMap<String, u64>,
}

impl Scenario {
    /// Runs and checks the seeds, without a further search, and returns their measures. Like `netsplit plot`, it chooses the
    /// seeds, the duration and the warm-up that the test does not set.
    ///
    /// # Panics
    /// Panics like [`run`](Self::run).
    #[track_caller]
    pub fn measure(mut self) -> Measured {
        assert!(self.case.is_none(), "netsplit: `measure` runs seeds, and takes no case");
        assert!(self.time_limit.is_none(), "netsplit: `measure` runs all its seeds, and takes no `time`");
        assert!(
            self.search_states.unwrap_or(0) == 0,
            "netsplit: `measure` runs the seeds alone, and takes no `search_states`"
        );
        let (runner, mut measured, tally) = self.settle();
        let first_seed = self.seeds.as_ref().map_or(0, |seeds| seeds.start);
        let seeds = first_seed..first_seed + tally.seeds;
        measured.runs = measured.runs.with_counted(measured.counts.clone().into_iter().collect());
        for warning in measured.runs.warnings() {
            eprintln!("warning: {warning}");
        }

        // If there is more to say than measures, a sweep says it.
        let passes = runner.verdicts(&tally, Extent::Whole).status == Status::Passed;
        let is_plain = passes && self.expected.is_none() && tally.keys.values().all(Option::is_none);
        let sweep = self.seeds(seeds).sweep(runner).search_states(0);
        if is_plain {
            testing::run_without_seeds(sweep);
        } else {
            sweep.run();
        }
        measured
    }

    /// Runs rounds of seeds until the measures have settled, or a run fails. Returns the results with the last times.
    #[track_caller]
    fn settle(&mut self) -> (Runner, Measured, Tally) {
        let mut runner = self.take_runner();
        let first_seed = self.seeds.as_ref().map_or(0, |seeds| seeds.start);
        let rule =
            settling::rule(&runner, self.seeds.as_ref().map(|seeds| seeds.end.saturating_sub(seeds.start)));
        let own_settings = self.settings.len();

        let mut settling = Settling::new(&rule);
        let mut measured = Measured::new(&runner);
        let mut tally = runner.tally();
        loop {
            let seeds = first_seed + tally.seeds..first_seed + settling.seeds;
            or_panic(measured.add(&runner, seeds, &mut tally, &mut settling));
            if tally.failing > 0 || tally.seeds == 0 {
                return (runner, measured, tally);
            }

            let is_precise = || measured.runs.is_precise(&MAIN_MEASURES, rule.precision);
            match settling.advance(&rule, &measured.runs, &is_precise) {
                Step::Done => return (runner, measured, tally),
                Step::MoreSeeds => {}
                Step::OtherTimes => {
                    self.settings.truncate(own_settings);
                    self.settings
                        .extend(settling::settings(&settling).iter().map(|it| Setting::new("set", it)));
                    self.properties = runner.take_added_properties();
                    runner = or_panic(self.try_runner());
                    measured = Measured::new(&runner);
                    tally = runner.tally();
                }
            }
        }
    }
}

impl Measured {
    fn new(runner: &Runner) -> Measured {
        Measured { runs: Runs::new(&[], runner.scenario.content.duration, None), counts: BTreeMap::new() }
    }

    fn add(
        &mut self,
        runner: &Runner,
        seeds: Range<u64>,
        tally: &mut Tally,
        settling: &mut Settling,
    ) -> Result<()> {
        let observe = Observe { fold: Some(Wanted::by(&self.runs)), ..Observe::MEASURES };
        let run = |_, trial: &Trial<'_>| runner.run(trial, &observe);
        let mut add = |_, finished: Finished| {
            self.runs.merge(&finished.folded.runs);
            tally.merge(&finished.tally);
            settling.add(finished.folded.events);
            for (name, count) in finished.counts {
                *self.counts.entry(name.to_string()).or_default() += count;
            }
        };
        Driver::run_all(&[Job::new(&runner.experiment, seeds)], &run, &mut add)
    }

    /// Returns a fraction from 0 to 1, a rate per second, a count, or a duration in seconds: `value(Measure::Availability)`.
    /// A percentile among the requests that timed out is infinite. A value that has not settled is the end towards which it
    /// moves: zero, or else infinity, and 1 for a fraction.
    ///
    /// # Panics
    /// Panics if the runs have no such measure.
    #[track_caller]
    pub fn value(&self, measure: Measure) -> f64 {
        if let Some(value) = self.runs.value(&measure) {
            return match measure.quantity() {
                _ if value.is_under() => 0.0,
                "fraction" if value.is_over() => 1.0,
                _ if value.is_over() => f64::INFINITY,
                _ => value.value(),
            };
        }
        let why = match measure {
            Measure::Count(_) => format!("the counts are {:?}", Vec::from_iter(self.counts.keys())),
            Measure::Gauge(_) => {
                format!("the gauges are {:?}", Vec::from_iter(self.runs.gauges().map(|it| it.0)))
            }
            _ => format!("they have {} operations, and none that it describes", self.runs.operations()),
        };
        panic!("the runs have no `{measure}`: {why}")
    }

    /// Returns a latency or a downtime: `duration(Measure::P99)`. One that timed out is `Duration::MAX`.
    ///
    /// # Panics
    /// Panics if the runs have no such measure, or if it is no duration.
    #[track_caller]
    pub fn duration(&self, measure: Measure) -> Duration {
        assert!(
            matches!(measure.quantity(), "latency" | "downtime"),
            "`{measure}` is no duration; use `value`"
        );
        Duration::try_from_secs_f64(self.value(measure)).unwrap_or(Duration::MAX)
    }
}

//! The measures of a scenario, for assertions.

use super::{Scenario, or_panic};
use crate::runner::{Finished, Observe, Runner};
use anyhow::Result;
use netsplit::internal::driver::{Driver, Job};
use netsplit::internal::experiment::Trial;
use netsplit::internal::figures::Wanted;
use netsplit::internal::tally::{Extent, Status, Tally};
use netsplit::internal::testing;
use netsplit::plot::{Measure, Runs};
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

/// The [measures](netsplit::guide::measures) of all seeds together, as `netsplit sweep` reports them.
#[derive(Clone, Debug)]
pub struct Measured {
    runs: Runs,
    /// The names of the model's counts.
    counts: Vec<String>,
}

impl Scenario {
    /// Runs and checks the seeds, without a further search, and returns their measures.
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
        let seeds = self.seeds.clone().unwrap_or(0..20);
        let runner = self.take_runner();
        let (measured, tally) = or_panic(Measured::of(&runner, &seeds));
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
}

impl Measured {
    fn of(runner: &Runner, seeds: &Range<u64>) -> Result<(Measured, Tally)> {
        let mut runs = Runs::new(&[], runner.scenario.content.duration, None);
        let mut counts = BTreeMap::<String, u64>::new();
        let mut tally = runner.tally();

        let observe = Observe { fold: Some(Wanted::by(&runs)), ..Observe::MEASURES };
        let run = |_, trial: &Trial<'_>| runner.run(trial, &observe);
        Driver::run_all(
            &[Job::new(&runner.experiment, seeds.clone())],
            &run,
            &mut |_, finished: Finished| {
                runs.merge(&finished.folded.runs);
                tally.merge(&finished.tally);
                for (name, count) in finished.counts {
                    *counts.entry(name.to_string()).or_default() += count;
                }
            },
        )?;

        let names = counts.keys().cloned().collect();
        Ok((Measured { runs: runs.with_counted(counts.into_iter().collect()), counts: names }, tally))
    }

    /// Returns a fraction from 0 to 1, a rate per second, a count, or a duration in seconds: `value(Measure::Availability)`.
    /// A percentile among the requests that timed out is infinite.
    ///
    /// # Panics
    /// Panics if the runs have no such measure.
    #[track_caller]
    pub fn value(&self, measure: Measure) -> f64 {
        if let Some(value) = self.runs.value(&measure) {
            return if value.is_over() { f64::INFINITY } else { value.value() };
        }
        let why = match measure {
            Measure::Count(_) => format!("the counts are {:?}", self.counts),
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

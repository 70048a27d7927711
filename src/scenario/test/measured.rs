//! The measures of a scenario, for assertions.

use super::Scenario;
use crate::runner::{Observe, Runner};
use netsplit::check::experiment::Trial;
use netsplit::check::seeds::in_parallel;
use netsplit::check::tally::{Extent, Status, Tally};
use netsplit::plot::Measure;
use netsplit::plot::sweep::{Runs, Wanted};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Mutex;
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
    pub fn measure(self) -> Measured {
        assert!(self.case.is_none(), "netsplit: `measure` runs seeds, and takes no case");
        let seeds = self.seeds.clone().unwrap_or(0..20);
        let runner = self.runner();
        let (measured, tally) = Measured::of(&runner, &seeds);
        for warning in measured.runs.warnings() {
            eprintln!("warning: {warning}");
        }

        // If there is more to say than measures, a sweep says it.
        let passes = runner.verdicts(&tally, Extent::Whole).status == Status::Passed;
        let is_plain = passes && self.expected.is_none() && tally.keys.values().all(Option::is_none);
        let runners = [self.runner(), runner];
        let sweep = self.seeds(seeds).sweep(runners).search_states(0);
        if is_plain {
            sweep.run_without_seeds();
        } else {
            sweep.run();
        }
        measured
    }
}

impl Measured {
    fn of(runner: &Runner, seeds: &Range<u64>) -> (Measured, Tally) {
        let runs = Runs::new(&[], runner.scenario.content.duration, None);
        let observe = Observe { fold: Some(Wanted::by(&runs)), ..Observe::MEASURES };
        let sums = Mutex::new((runs, BTreeMap::<String, u64>::new(), runner.tally()));
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        in_parallel(seeds.end.saturating_sub(seeds.start), threads, &|_| true, &|index| {
            let finished = runner.run(&Trial::of(seeds.start + index), &observe);
            let finished = finished.unwrap_or_else(|error| panic!("netsplit: {error:#}"));

            let (runs, counts, tally) = &mut *sums.lock().expect("adding a run does not panic");
            runs.merge(&finished.folded.runs);
            tally.merge(&finished.tally);
            for (name, count) in finished.counts {
                *counts.entry(name.to_string()).or_default() += count;
            }
        });

        let (runs, counts, tally) = sums.into_inner().expect("adding a run does not panic");
        let names = counts.keys().cloned().collect();
        (Measured { runs: runs.with_counted(counts.into_iter().collect()), counts: names }, tally)
    }

    /// Returns a fraction from 0 to 1, a rate per second, a count, or a duration in seconds: `value(Measure::Availability)`.
    ///
    /// # Panics
    /// Panics if the runs have no such measure.
    #[track_caller]
    pub fn value(&self, measure: Measure) -> f64 {
        self.billionths(&measure) as f64 / 1e9
    }

    /// Returns a latency or a downtime: `duration(Measure::P99)`.
    ///
    /// # Panics
    /// Panics if the runs have no such measure, or if it is no duration.
    #[track_caller]
    pub fn duration(&self, measure: Measure) -> Duration {
        assert!(
            matches!(measure.quantity(), "latency" | "downtime"),
            "`{measure}` is no duration; use `value`"
        );
        Duration::from_nanos(self.billionths(&measure))
    }

    #[track_caller]
    fn billionths(&self, measure: &Measure) -> u64 {
        if let Some(value) = self.runs.value(measure) {
            return value.median;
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
}

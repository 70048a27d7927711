//! Says what a scenario leaves to [`Settling`], and writes its choices as settings.

use crate::file::format_long;
use crate::file::time_scale::fixed_times;
use crate::runner::Runner;
use crate::warm_up::has_timeline;
use netsplit::internal::figures::{Rule, Settling};

/// Returns the rule for a scenario whose number of `seeds` may be set.
///
/// Its times stay if anything in it happens at a fixed time, which would weigh less in a longer run.
pub fn rule(runner: &Runner, seeds: Option<u64>) -> Rule {
    let Runner { model, scenario, .. } = runner;
    let content = &scenario.content;
    let has_fixed_times = has_timeline(&**model, scenario) || !fixed_times(content).is_empty();
    let is_steady = !has_fixed_times && !content.overload;

    let scale = &scenario.text.time_scale;
    Rule {
        seeds,
        chooses_duration: is_steady && scale.has_default_duration,
        chooses_warm_up: is_steady && scale.has_default_warm_up,
        precision: content.precision.map_or(Rule::DEFAULT_PRECISION, f64::from),
        repair: scenario.longest_repair(),
    }
}

/// Returns the times that were chosen, as `--set` takes them.
pub fn settings(settling: &Settling) -> Vec<String> {
    let times = [("duration", settling.duration), ("warm_up", settling.warm_up)];
    times.into_iter().filter_map(|(key, time)| Some(format!("{key}={}", format_long(time?)))).collect()
}

//! The default warm-up of a scenario.

use crate::client::DefaultClient;
use crate::file::document::Factor;
use crate::file::time_scale::fixed_times;
use crate::file::{Content, Scenario};
use crate::models::AnyModel;
use anyhow::Result;
use std::time::Duration;

/// The warm-up of all models with the default client, and of any model that needs one before scheduled faults.
pub(crate) const WARM_UP: Duration = Duration::from_secs(1);

pub(crate) fn has_scheduled_faults(content: &Content) -> bool {
    !content.faults.is_empty() && !content.no_faults
}

/// Returns whether a scenario changes after its warm-up: by faults that are not random, by recorded requests, or because its
/// clients end.
pub(crate) fn has_timeline(model: &dyn AnyModel, scenario: &Scenario) -> bool {
    let content = &scenario.content;
    // The runner reports invalid parameters.
    let has_limited_load = matches!(model.warm_up(scenario), Ok(None))
        || matches!(model.default_client(scenario), Ok(Some(client)) if client.is_limited);

    has_limited_load
        || model.runs_programs()
        || scenario.count_recorded_failures() != [0; 3]
        || fixed_times(content).iter().any(|interval| interval.end > content.warm_up)
}

/// Returns how long the start of a run is not typical. It is zero if a warm-up could hide all operations.
pub(crate) fn start_of(
    model: &dyn AnyModel,
    scenario: &Scenario,
    client: Option<&DefaultClient>,
    factor: Factor,
) -> Result<Duration> {
    let Some(start) = model.warm_up(scenario)? else { return Ok(Duration::ZERO) };
    Ok(match client {
        Some(client) if client.is_limited => Duration::ZERO,
        Some(_) => start.max(factor.times(WARM_UP)),
        None => start,
    })
}

/// Returns a warm-up that outlasts the `start` of a run. With scheduled faults, it is the same for all timers.
pub(crate) fn default_warm_up(content: &Content, start: Duration, factor: Factor) -> Duration {
    if !has_scheduled_faults(content) {
        return before_faults(content, start.max(factor.times(content.warm_up)));
    }
    before_faults(content, if start.is_zero() { content.warm_up } else { content.warm_up.max(WARM_UP) })
}

/// Shortens a default warm-up, so that it ends before the first fault, and leaves half of the run to measure.
pub(crate) fn before_faults(content: &Content, mut warm_up: Duration) -> Duration {
    if warm_up != content.warm_up {
        warm_up = warm_up.min(content.duration / 2);
    }
    // Random faults and recorded requests begin at once, which only a warm-up of the file may leave out.
    if content.warm_up.is_zero() || content.nemesis.is_none() && content.requests.is_none() {
        warm_up = fixed_times(content).iter().map(|interval| interval.start).fold(warm_up, Duration::min);
    }
    warm_up
}

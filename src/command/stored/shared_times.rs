//! The durations and warm-ups of sweeps that engine 10 has saved, in which compared rows shared their defaults.

use netsplit::simulation::time::Duration;
use netsplit_scenario::internal::file::{Scenario, format_long};

/// Returns the settings that give the row `own` the longest default duration and warm-up of its `group`.
pub(crate) fn settings(own: &Scenario, group: &[&Scenario]) -> Vec<String> {
    // Different scenario files have their own times.
    if group.iter().any(|it| !it.text.time_scale.has_default_warm_up && it.name != group[0].name) {
        return Vec::new();
    }

    let duration = group.iter().map(|it| it.content.duration).max().unwrap_or_default();
    let mut warm_up = group.iter().map(|it| it.content.warm_up).max().unwrap_or_default();
    if group.iter().any(|it| it.text.time_scale.has_limited_load) {
        warm_up = Duration::ZERO;
    }

    let mut settings = Vec::new();
    if own.text.time_scale.has_default_duration && own.content.duration != duration {
        settings.push(format!("duration={}", format_long(duration)));
    }
    if own.text.time_scale.has_default_warm_up && own.content.warm_up != warm_up {
        settings.push(format!("warm_up={}", format_long(warm_up)));
    }
    settings
}

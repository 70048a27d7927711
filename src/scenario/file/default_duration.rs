//! The duration of a scenario that states none. It is written into the tree, so that failure files state it.
//!
//! It does not follow the times of faults: rows that vary them would then weigh the same outage differently.

use super::overrides::Setting;
use super::time_scale::span_of;
use super::{Document, format_long};
use anyhow::Result;
use netsplit::simulation::time::{Duration, seconds};

pub(crate) const DEFAULT_DURATION: Duration = seconds(10);

/// Gives a scenario of a model its duration, and returns whether it had none.
pub(super) fn apply(text: &mut Document, file: &str) -> Result<bool> {
    if text.get(&["duration"]).is_some() || needs_own(text) {
        return Ok(false);
    }
    let setting = Setting::of_file(format!("{file}:1"), format!("duration={DEFAULT_DURATION:?}"));
    text.set(&setting, &["duration"])?;
    Ok(true)
}

/// Adds the warm-up to a default duration that would end within it.
pub(super) fn make_room_for_warm_up(text: &mut Document, file: &str) -> Result<()> {
    let [duration, warm_up] = ["duration", "warm_up"].map(|key| span_of(&text.get(&[key])?.to_value()));
    let (Some(duration), Some(warm_up)) = (duration, warm_up) else { return Ok(()) };
    if !text.time_scale.has_default_duration || warm_up < duration {
        return Ok(());
    }

    let setting = format!("duration={}", format_long(warm_up + duration));
    text.set(&Setting::of_file(format!("{file}:1"), setting), &["duration"])
}

/// Returns whether the scenario must state its duration: it runs real programs, or replays recorded requests or failures.
fn needs_own(text: &Document) -> bool {
    let has = |key: &str| text.get(&[key]).is_some();
    let failures = text.get(&["failures"]).map(|failures| failures.to_value());
    let mut failures = failures.iter().filter_map(|failures| failures.as_array()).flatten();
    !has("model")
        || has("nodes")
        || has("compose")
        || has("requests")
        || failures.any(|it| it.get("times").is_some())
}

//! Describes the missing evidence of a sweep or a run, in the terms of scenario files.

use crate::system::terminal::{say_aside, say_fitted, warn};
use netsplit::internal::tally::{Gap, Status, Tally};
use netsplit_scenario::internal::runner::Runner;

/// Returns the gap, and the way to allow it.
pub(crate) fn describe(gap: &Gap<'_>) -> String {
    format!("{gap}{}", advice(gap))
}

/// Returns a further sentence with the way to allow it, if there is one.
pub(crate) fn advice(gap: &Gap<'_>) -> String {
    let Some(allowed) = gap.allowed_by() else { return String::new() };

    // The fault may come from a flag, and the scenario from a model.
    if matches!(gap, Gap::InertFault { .. } | Gap::MissedEvent { .. }) {
        return format!(". If this is intended, add --set \"allow=['{}']\"", allowed.name());
    }
    format!(". If this is intended, add allow = [\"{}\"] at the top of the scenario", allowed.name())
}

/// Returns its line among the verdicts.
pub(crate) fn line(gap: &Gap<'_>) -> String {
    format!("  undecided {}", describe(gap))
}

pub(crate) fn print(gaps: &[Gap<'_>]) {
    gaps.iter().filter(|gap| gap.status() == Status::Undecided).for_each(|gap| say_fitted(&line(gap)));
}

/// Prints those that are mistakes in the input, each after the `settings` of its row.
pub(crate) fn print_errors(gaps: &[Gap<'_>], settings: &str) {
    let row = if settings.is_empty() { String::new() } else { format!("with {settings}, ") };
    for gap in gaps.iter().filter(|gap| gap.status() == Status::Invalid) {
        say_aside(&format!("error: {row}{}", describe(gap)));
    }
}

/// Returns the end of the first line of a pass in which no fault was injected, or else nothing.
pub(crate) fn lack_of_faults<'t>(tallies: impl IntoIterator<Item = &'t Tally>) -> &'static str {
    if tallies.into_iter().all(Tally::is_fault_free) { " without faults" } else { "" }
}

/// Returns those that prevent a pass without being a violation, for JSON.
pub(crate) fn undecided(gaps: &[Gap<'_>]) -> Vec<String> {
    gaps.iter().filter(|gap| gap.status() != Status::Failed).map(describe).collect()
}

/// Warns of the keys that have had no effect in any of these runs.
pub(crate) fn warn_of_unused_keys(runs: &[(&Runner, &Tally)]) {
    let mut all = Tally::default();
    for (key, why) in runs.iter().flat_map(|(runner, tally)| runner.settings_in(tally)) {
        all.add_key(key, why.clone());
    }
    for (key, why) in &all.keys {
        why.iter().for_each(|why| warn(&format!("{key} has no effect: {why}")));
    }
}

//! Describes the missing evidence of a sweep or a run, in the terms of scenario files.

use crate::system::terminal::{say_fitted, warn};
use netsplit::check::tally::{Gap, Status, Tally};
use netsplit::plot::sweep::Warning;

/// Returns the gap, and the way to allow it.
pub(crate) fn describe(gap: &Gap<'_>) -> String {
    format!("{gap}{}", advice(gap))
}

/// Returns a further sentence with the way to allow it, if there is one.
pub(crate) fn advice(gap: &Gap<'_>) -> String {
    let Some(allowed) = gap.allowed_by() else { return String::new() };
    format!(". If this is intended, add allow = [\"{}\"] at the top of the scenario", allowed.name())
}

/// Returns the `text` of a warning about measures, and the way to accept it.
pub(crate) fn with_advice(warning: &Warning, text: &str) -> String {
    let advice = if *warning == Warning::Overload { ". If this is intended, set overload=true" } else { "" };
    format!("{text}{advice}")
}

/// Returns its line among the verdicts.
pub(crate) fn line(gap: &Gap<'_>) -> String {
    let verdict = if gap.status() == Status::Undecided { "undecided" } else { "violated  faults:" };
    format!("  {verdict} {}", describe(gap))
}

pub(crate) fn print(gaps: &[Gap<'_>]) {
    gaps.iter().for_each(|gap| say_fitted(&line(gap)));
}

/// Returns those that leave the result undecided, for JSON.
pub(crate) fn undecided(gaps: &[Gap<'_>]) -> Vec<String> {
    gaps.iter().filter(|gap| gap.status() == Status::Undecided).map(describe).collect()
}

/// Warns of the keys that have had no effect in any of these runs.
pub(crate) fn warn_of_unused_keys(tallies: &[&Tally]) {
    let mut all = Tally::default();
    tallies.iter().flat_map(|tally| &tally.keys).for_each(|(key, why)| all.add_key(key, why.clone()));
    for (key, why) in &all.keys {
        why.iter().for_each(|why| warn(&format!("{key} has no effect: {why}")));
    }
}

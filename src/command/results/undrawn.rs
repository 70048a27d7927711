//! Figures without data, which are not written.

use crate::system::terminal::{note, report_lost};
use anyhow::anyhow;
use netsplit::internal::figures;
use netsplit::plot::{Drawing, Measure, Runs};
use netsplit_scenario::internal::runner::Runner;
use std::collections::BTreeSet;

/// The measures that need no name. Availability stands for its variants, and the mean for all percentiles.
const MEASURES: [Measure; 8] = [
    Measure::Mean,
    Measure::Throughput,
    Measure::Availability,
    Measure::LongestOutage,
    Measure::Recovery,
    Measure::StaleReads,
    Measure::Messages,
    Measure::Syncs,
];

/// The reason why a figure is missing.
pub(crate) struct Undrawn {
    text: String,
    /// Whether the user has asked for the figure.
    is_asked: bool,
}

impl Undrawn {
    /// Explains a figure of these settings, unless it has data. The `counts` are the names of what their model counts.
    pub(crate) fn of(
        figure: &Drawing,
        is_asked: bool,
        runner: &Runner,
        settings: &[&Runs],
        counts: &BTreeSet<&String>,
    ) -> Option<Undrawn> {
        let needs = figures::needs(figure)?;
        let mut text = format!("{} is not written: {}; it needs {needs}", figure.name, figure.why_empty?);
        if runner.model.runs_programs() && settings.iter().all(|runs| runs.value(&Measure::Mean).is_none()) {
            text += ". Programs must have `client = true` and send requests over TCP, or print a history";
        }
        if is_asked {
            text += &format!("\n  the runs of {} have {}", runner.model.name(), measures(settings, counts));
        }
        Some(Undrawn { text, is_asked })
    }

    /// Prints it. A figure that was asked for makes the exit status 2, and costs no other result.
    pub(crate) fn report(&self) {
        match self.is_asked {
            true => report_lost(&anyhow!("{}", self.text)),
            false => note(&self.text),
        }
    }
}

/// Lists the measures that have a value, in the notation of `--plot`.
fn measures(settings: &[&Runs], counts: &BTreeSet<&String>) -> String {
    let gauges = BTreeSet::from_iter(settings.iter().flat_map(|runs| runs.gauges()).map(|(name, _)| name));
    let durations = BTreeSet::from_iter(settings.iter().flat_map(|runs| runs.durations()));
    let has_value = |measure: &Measure| {
        settings.iter().any(|runs| runs.operations() > 0 && runs.value(measure).is_some())
    };

    let mut measures = Vec::from_iter(MEASURES.into_iter().filter(has_value));
    measures.extend(gauges.into_iter().map(|name| Measure::Gauge(name.to_string())));
    measures.extend(counts.iter().map(|name| Measure::Count(name.to_string())));

    let mut names = Vec::from_iter(measures.iter().map(|measure| format!("y={measure}")));
    names.extend(durations.into_iter().map(|name| format!("y=mean,of={name}")));
    if names.is_empty() { "no measures".to_string() } else { format!("these measures: {}", names.join("; ")) }
}

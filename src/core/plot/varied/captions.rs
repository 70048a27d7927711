//! The lines below a figure: what it measures, and why it may mislead.

use super::compare::is_hollow;
use super::data::SweepData;
use super::warning::Warning;
use crate::base::units::in_words;
use crate::measure::of_sweep::RunsOfSweep;
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::plot::basis::Basis;
use crate::plot::chart::{Caption, capitalized};
use crate::plot::lines::window_caption;
use crate::plot::presets::Complete;
use crate::plot::values::Kind;

/// With more settings than this, a warning counts them instead of naming them.
const MAX_NAMED: usize = 4;

impl SweepData<'_> {
    /// Returns each warning once, with the settings that have it unless all do.
    pub fn warnings(&self) -> Vec<(Warning, String)> {
        self.describe(&Runs::warnings)
    }

    fn describe(&self, warnings_of: &dyn Fn(&Runs) -> Vec<Warning>) -> Vec<(Warning, String)> {
        let mut all: Vec<(Warning, Vec<String>)> = Vec::new();
        for runs in &self.settings {
            for warning in warnings_of(runs) {
                match all.iter_mut().find(|(known, _)| *known == warning) {
                    Some((_, labels)) => labels.push(self.label(runs, None)),
                    None => all.push((warning, vec![self.label(runs, None)])),
                }
            }
        }
        let line = |(warning, labels): (Warning, Vec<String>)| {
            let text = match labels.len() {
                count if count == self.settings.len() => warning.to_string(),
                ..=MAX_NAMED => format!("{warning} ({})", labels.join("; ")),
                count => format!("{warning} ({}; and {} more settings)", labels[0], count - 1),
            };
            (warning, text)
        };
        all.into_iter().map(line).collect()
    }

    /// Describes how the measures of a figure are taken.
    pub(in crate::plot) fn method(&self, it: &Complete) -> Option<Caption> {
        let measures = || it.y.iter().chain([&it.x]);
        let (first, mut parts) = (&self.settings.first()?.pooled.method, Vec::new());

        let mut latencies = Vec::from_iter(self.settings.iter().filter_map(|runs| runs.latency_label()));
        latencies.sort_unstable();
        latencies.dedup();
        if measures().any(|it| it.quantity() == "latency") && !latencies.is_empty() {
            parts.push(format!("Latency: {}.", latencies.join(", or ")));
        }
        if measures().any(|it| *it == Measure::Recovery) {
            parts.push("Recovery: from a fault to the first success of a later request.".to_string());
        }
        let is_common = self.settings.iter().all(|it| it.pooled.method.warm_up == first.warm_up);
        if !it.is_over_time() && !first.warm_up.is_zero() && is_common {
            parts.push(format!("Warm-up: {}.", in_words(first.warm_up)));
        }
        (!parts.is_empty()).then(|| Caption::Method(parts.join(" ")))
    }

    pub(in crate::plot) fn basis(&self) -> Basis {
        Basis::of(self.settings.iter().copied())
    }

    /// States the meaning of availability and its deadline, as far as the axes do not.
    pub(in crate::plot) fn availability(&self, it: &Complete) -> Option<Caption> {
        let basis = self.basis();
        let measures = || it.y.iter().chain([&it.x]);
        let shown = Vec::from_iter(measures().filter(|it| it.is_availability()).cloned());
        let has_usual_label = it.plot.y_label.is_none() || it.kind == Kind::HeatMap;
        let is_on_axis = has_usual_label && it.y.iter().all(Measure::is_availability);
        let has_hollow_points = !it.is_over_time()
            && !matches!(it.kind, Kind::Cdf | Kind::Points)
            && self.settings.iter().any(|runs| it.y.iter().any(|y| is_hollow(runs, y)));

        let mut parts = Vec::new();
        if let Some(noun) = it.duration() {
            if !measures().any(|it| it.quantity() == "fraction" || *it == Measure::LongestOutage) {
                return None;
            }
            if !is_on_axis {
                parts.push(format!("Served: {}.", basis.with_deadline(noun)));
            }
        } else if !shown.is_empty() {
            if !is_on_axis {
                parts.push(format!("Availability: {}.", basis.label(&shown)));
            }
        } else if has_hollow_points {
            if basis.giving_up().is_none() {
                parts.push(format!("Available: {}.", basis.label(&[Measure::Availability])));
            }
        } else if measures().any(|it| matches!(it, Measure::Unanswered | Measure::LongestOutage)) {
            if basis.giving_up().is_none() {
                parts.push(format!("Served: {}.", basis.with_deadline("answered")));
            }
        } else {
            return None;
        }

        parts.extend(basis.giving_up().map(|limits| capitalized(&limits) + "."));
        if !shown.is_empty() && it.duration().is_none() {
            parts.extend(self.negative_answers());
        }
        if basis.has_closed_loops && basis.has_open_loops && shown.contains(&Measure::Availability) {
            parts.push("Closed loops show time, and open loops requests.".to_string());
        }
        if basis.is_uneven {
            parts.push("The settings differ in their deadline.".to_string());
        }
        if self.settings.iter().any(|runs| runs.has_other_availability()) {
            let why =
                "An earlier version saved these runs, and also counted some waits during faults as outages.";
            parts.push(why.to_string());
        }
        (!parts.is_empty()).then(|| Caption::Definition(parts.join(" ")))
    }

    /// Says how availability counts the replies that are no success, if there are any.
    fn negative_answers(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        for (measure, verdict) in [(Measure::Errors, "do not count"), (Measure::Refused, "count")] {
            if self.has_any(&measure) {
                sentences
                    .push(format!("{} {verdict} as answered.", capitalized(&measure.label_in(self.words()))));
            }
        }
        sentences
    }

    /// Names the settings in which a fault had no recovery.
    pub(super) fn unrecovered(&self) -> Option<Caption> {
        let settings = self.settings.iter().filter(|runs| runs.pooled.all.unrecovered > 0);
        let counts = Vec::from_iter(settings.map(|runs| {
            let all = &runs.pooled.all;
            let faults = all.unrecovered + all.recoveries.mean.whole() as u64;
            self.with_label(format!("{} of {faults} faults", all.unrecovered), runs)
        }));
        (!counts.is_empty()).then(|| {
            Caption::Warning(format!("Times are lower bounds: no recovery from {}.", counts.join(", ")))
        })
    }

    /// Names the settings in which operations or durations that had not ended matter.
    pub(in crate::plot) fn unfinished(&self, it: &Complete) -> Option<Caption> {
        let measures = || it.y.iter().chain([&it.x]);
        let settings =
            self.settings.iter().filter(|runs| measures().any(|it| runs.pooled.all.bounds_below(it)));
        let counts = Vec::from_iter(settings.map(|runs| {
            let all = &runs.pooled.all;
            self.with_label(format!("{} of {}", all.unfinished[0], all.whole.invoked), runs)
        }));
        let counts = match counts.len() {
            0 => return None,
            1..=MAX_NAMED => counts.join(", "),
            all => format!("{}, and some in {} more settings,", counts[0], all - 1),
        };
        Some(Caption::Warning(format!("Times are lower bounds: {counts} had not ended.")))
    }

    /// Appends the words for a setting in parentheses, if it has any.
    fn with_label(&self, text: String, runs: &Runs) -> String {
        let label = self.label(runs, None);
        if label.is_empty() { text } else { format!("{text} ({label})") }
    }

    /// Returns the warnings that concern a figure.
    pub(in crate::plot) fn cautions(&self, it: &Complete) -> impl Iterator<Item = Caption> {
        let warnings = self.describe(&|runs| runs.warnings_for(it));
        warnings.into_iter().map(|(_, text)| Caption::Warning(format!("Warning: {text}.")))
    }

    /// Describes the windows of a figure over time, if any setting has widened them, or all have only one.
    pub(super) fn windows(&self, it: &Complete) -> Option<Caption> {
        // Gauges have windows of their own.
        if !it.is_over_time() || it.y.iter().all(|measure| measure.quantity() == "gauge") {
            return None;
        }
        let has_several = |runs: &Runs| runs.window < Some(runs.length());
        let runs = self.settings.iter().max_by_key(|runs| (runs.is_window_widened, has_several(runs)))?;
        window_caption(runs.window?, runs.is_window_widened, runs.length())
    }
}

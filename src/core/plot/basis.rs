//! The words for what availability means in some settings: which fraction, and under which deadline.

use super::measure::Measure;
use crate::base::time::Duration;
use crate::observe::metrics::{Deadlines, Fraction};

/// The meaning of availability in some settings. Axes, captions and tables take their words from it.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Basis {
    /// Whether any setting has closed loops, so that its availability is a fraction of time.
    pub has_closed_loops: bool,
    /// Whether any setting has none.
    pub has_open_loops: bool,
    /// `None` without operations.
    pub deadlines: Option<Deadlines>,
    /// Whether the settings differ in their deadlines.
    pub is_uneven: bool,
    pub(super) late_answers: Fraction,
    /// Whether over 1 % of the answers of any setting are late.
    pub(super) has_many_late: bool,
    /// The number of answers that are in time only because of a long timeout.
    pub(super) tolerated: u64,
}

impl Basis {
    /// Names the fraction that these measures of availability show, and its deadline: `requests answered within 1 s`.
    pub fn label(&self, measures: &[Measure]) -> String {
        let shows = |fraction: Measure, is_default: bool| {
            let is_either = |it: &Measure| !matches!(it, Measure::TimeServed | Measure::OperationsServed);
            measures.contains(&fraction) || is_default && measures.iter().any(is_either)
        };
        let shows_time = shows(Measure::TimeServed, self.has_closed_loops);
        let shows_requests = shows(Measure::OperationsServed, self.has_open_loops);

        self.with_deadline(match (shows_time, shows_requests) {
            (true, true) => "time or requests with answers",
            (true, false) => "time with answers",
            (false, _) => "requests answered",
        })
    }

    /// Appends the deadline to a phrase.
    pub fn with_deadline(&self, phrase: &str) -> String {
        match self.deadlines {
            None => phrase.to_string(),
            Some(deadlines) if deadlines.shortest == Duration::MAX => format!("{phrase}, {deadlines}"),
            Some(deadlines) => format!("{phrase} {deadlines}"),
        }
    }

    /// Counts the late answers if they are many, and the slow ones that a long timeout lets pass.
    pub fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if self.has_many_late {
            let Fraction { part, whole } = self.late_answers;
            notes.push(format!(
                "{part} of {whole} answers were late, and count as unavailable; `deadline` sets the limit"
            ));
        }
        if self.tolerated > 0 {
            let count = self.tolerated;
            notes.push(format!(
                "{count} of the served requests took over 1 s; a lower `deadline` shows such waits as outages"
            ));
        }
        notes
    }
}

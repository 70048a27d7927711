//! The words for what availability means in some settings: which fraction, and under which deadline.

use crate::base::time::Duration;
use crate::base::units::{in_words, significant};
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::observe::metrics::{Attempts, Deadlines, Fraction};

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
    /// Whether all settings are queues that are measured until a message is processed.
    pub ends_at_processing: bool,
    pub(super) late_answers: Fraction,
    /// Whether over 1 % of the answers of any setting are late.
    pub(super) has_many_late: bool,
    /// The number of answers that are in time only because of a long timeout.
    pub(super) tolerated: u64,
    /// The longest wait that a client has ended before the deadline.
    pub(super) given_up_after: Option<Duration>,
    pub(super) attempts: Option<Attempts>,
}

impl Basis {
    /// Describes these settings.
    pub fn of<'r>(settings: impl IntoIterator<Item = &'r Runs>) -> Basis {
        let mut basis = Basis::default();
        for runs in settings {
            let Some(own) = runs.deadlines() else { continue };
            let is_first = basis.deadlines.is_none();
            basis.ends_at_processing = (is_first || basis.ends_at_processing) && runs.ends_at_processing();
            basis.is_uneven |= basis.deadlines.is_some_and(|others| others != own);
            basis.deadlines = Some(basis.deadlines.unwrap_or(own).join(own));
            basis.has_closed_loops |= runs.has_closed_loops();
            basis.has_open_loops |= !runs.has_closed_loops();

            let [late, answers] = runs.pooled.all.late_answers;
            basis.late_answers.part += late;
            basis.late_answers.whole += answers;
            basis.has_many_late |= 100 * late > answers;
            basis.tolerated += runs.pooled.tolerated;
            basis.given_up_after = basis.given_up_after.max(runs.pooled.given_up_after);
            basis.attempts = Attempts::join(basis.attempts, runs.pooled.attempts);
        }
        basis
    }

    /// Names the fraction that these measures of availability show, and its deadline: `requests answered within 1 s`.
    ///
    /// The deadline would mislead if clients give up before it. Then [`giving_up`](Self::giving_up) states both.
    pub fn label(&self, measures: &[Measure]) -> String {
        let shows = |fraction: Measure, is_default: bool| {
            let is_either = |it: &Measure| !matches!(it, Measure::TimeServed | Measure::OperationsServed);
            measures.contains(&fraction) || is_default && measures.iter().any(is_either)
        };
        let shows_time = shows(Measure::TimeServed, self.has_closed_loops);
        let shows_requests = shows(Measure::OperationsServed, self.has_open_loops);

        let fraction = match (shows_time, shows_requests) {
            (true, true) => "time or requests with answers",
            (true, false) => "time with answers",
            (false, _) if self.ends_at_processing => "messages processed",
            (false, _) => "requests answered",
        };
        if self.given_up_after.is_some() { fraction.to_string() } else { self.with_deadline(fraction) }
    }

    /// Like [`label`](Self::label), for the durations that `noun` names: `waiting time within 1 s`.
    pub(super) fn label_of(&self, noun: &str, measures: &[Measure]) -> String {
        match measures {
            [Measure::TimeServed] => self.with_deadline(&format!("time in which each {noun} is")),
            [Measure::Unanswered] => self.with_deadline(&format!("{noun} not")),
            _ => self.with_deadline(noun),
        }
    }

    /// Says when clients give up, if any has done so before the deadline.
    pub fn giving_up(&self) -> Option<String> {
        let longest = self.given_up_after?;
        let clients = match self.attempts {
            Some(attempts) => format!("clients give up after {attempts}"),
            None => format!("clients gave up after at most {}", in_words(to_three_digits(longest))),
        };
        Some(format!("{}, but {clients}", self.with_deadline("answers count")))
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

fn to_three_digits(duration: Duration) -> Duration {
    Duration::from_secs_f64(significant(duration.as_secs_f64(), 3))
}

//! A value in the table of a sweep, with its confidence interval.

use super::values::billionths;
use netsplit::plot::OverSeeds;
use std::fmt;

/// A formatted value. Its text is empty if there is no value.
#[derive(Default, PartialEq)]
pub(super) struct Cell {
    value: String,
    pub(super) interval: Interval,
}

/// A confidence interval, with its formatted bounds.
#[derive(Default, PartialEq)]
pub(super) enum Interval {
    #[default]
    None,
    Closed(String, String),
    /// The data gives only the lower bound.
    Open(String),
    /// It is open, and only a mark says so.
    Marked,
}

impl Cell {
    /// `format` takes a number in billionths.
    pub(super) fn of_estimate(estimate: OverSeeds, format: impl Fn(u64) -> String) -> Cell {
        let text =
            |value: f64| if value.is_finite() { format(billionths(value)) } else { "open".to_string() };
        if estimate.is_over() || estimate.is_under() {
            let side = if estimate.is_over() { "over" } else { "under" };
            return Cell::from(format!("{side} {}", text(estimate.value())));
        }
        let interval = match estimate.band() {
            None => Interval::None,
            Some([low, high]) if high.is_finite() => Interval::Closed(text(low), text(high)),
            Some([low, _]) => Interval::Open(text(low)),
        };
        Cell { value: text(estimate.value()), interval }
    }

    pub(super) fn without_interval(&self) -> &str {
        &self.value
    }

    pub(super) fn is_empty(&self) -> bool {
        self.value.is_empty()
    }

    pub(super) fn omit_interval(&mut self) {
        self.interval = match self.interval {
            Interval::None | Interval::Closed(..) => Interval::None,
            Interval::Open(_) | Interval::Marked => Interval::Marked,
        };
    }
}

impl From<String> for Cell {
    fn from(value: String) -> Cell {
        Cell { value, interval: Interval::None }
    }
}

impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = &self.value;
        match &self.interval {
            Interval::None => f.write_str(value),
            Interval::Closed(low, high) => write!(f, "{value} [{low}, {high}]"),
            Interval::Open(low) => write!(f, "{value} [{low}, open]"),
            Interval::Marked => write!(f, "{value}*"),
        }
    }
}

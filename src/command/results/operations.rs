//! The number of operations by their outcome, in one run or in many.

use netsplit::internal::units::TimeUnit;
use netsplit::observe::metrics::Metrics;
use netsplit::process::Outcome;
use netsplit::simulation::time::{format_span, nanoseconds_of};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The named duration of a queue's messages from their publication to their processing.
pub(crate) const QUEUED: &str = "processing";
/// The same until their confirmation.
pub(crate) const CONFIRMED: &str = "confirmation";

/// Numbers of operations by outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Operations {
    pub(crate) ok: u64,
    pub(crate) failed: u64,
    pub(crate) unknown: u64,
    /// Unfinished at the end of the run, and of its drain.
    pub(crate) open: u64,
}

impl Operations {
    pub(crate) fn of(metrics: &Metrics) -> Operations {
        let open = metrics.measured_operations().iter().filter(|operation| operation.responded.is_none());
        Operations {
            ok: metrics.count(Outcome::Ok) as u64,
            failed: metrics.count(Outcome::Failed) as u64,
            unknown: metrics.count(Outcome::Unknown) as u64,
            open: open.count() as u64,
        }
    }

    /// Returns whether more than a hundredth of those that have ended did not succeed, or none has.
    pub(crate) fn has_trouble(self) -> bool {
        100 * (self.failed + self.unknown) > self.ok || self.ok == 0 && self.open > 0
    }

    pub(crate) fn add(&mut self, others: Operations) {
        self.ok += others.ok;
        self.failed += others.failed;
        self.unknown += others.unknown;
        self.open += others.open;
    }
}

impl std::fmt::Display for Operations {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Operations { ok, failed, unknown, open } = self;
        write!(f, "{ok} ok, {failed} failed, {unknown} unknown, {open} open at the end")
    }
}

/// Formats a number with at least three digits.
pub(crate) fn three_digits(number: f64) -> String {
    let decimals = match number > 0.0 && number < 0.01 {
        true => std::iter::successors(Some(number), |number| Some(number * 10.0))
            .take_while(|it| *it < 100.0)
            .count(),
        false => [100.0, 10.0, 1.0].into_iter().filter(|bound| number < *bound).count(),
    };
    format!("{number:.decimals$}")
}

/// Formats a rate per second. A slow one gets a longer unit of time.
pub(crate) fn rate(per_second: f64) -> String {
    let unit = TimeUnit::of_rate(per_second);
    format!("{} per {}", three_digits(per_second * unit.seconds), unit.name)
}

/// Formats a fraction as a percentage. Only all is 100.00 %, and only nothing is 0.00 %.
pub(crate) fn percent(fraction: f64) -> String {
    let fraction = if fraction > 0.0 && fraction < 1.0 { fraction.clamp(0.0001, 0.9999) } else { fraction };
    format!("{:.2} %", fraction * 100.0)
}

/// Formats a duration with four significant digits.
pub(crate) fn rounded(span: Duration) -> String {
    let unit = TimeUnit::of_duration(span.as_secs_f64());
    if unit.seconds > 1.0 {
        let count = span.as_secs_f64() / unit.seconds;
        return format!("{}{}", format!("{count:.3e}").parse().unwrap_or(count), unit.symbol);
    }

    let nanoseconds = nanoseconds_of(span);
    let grain = 10u64.pow(nanoseconds.max(1).ilog10().saturating_sub(3));
    format_span(Duration::from_nanos((nanoseconds + grain / 2) / grain * grain))
}

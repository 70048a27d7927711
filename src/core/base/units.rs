//! Chooses the units in which axes, legends and tables show durations and rates.

use super::time::{Duration, format_span};

/// A unit of time.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct TimeUnit {
    /// Such as `min`.
    pub symbol: &'static str,
    /// Such as `minute`.
    pub name: &'static str,
    /// Its length.
    pub seconds: f64,
}

const DAY: TimeUnit = TimeUnit { symbol: "d", name: "day", seconds: 86_400.0 };
const HOUR: TimeUnit = TimeUnit { symbol: "h", name: "hour", seconds: 3_600.0 };
const MINUTE: TimeUnit = TimeUnit { symbol: "min", name: "minute", seconds: 60.0 };
const SECOND: TimeUnit = TimeUnit { symbol: "s", name: "second", seconds: 1.0 };
const MILLISECOND: TimeUnit = TimeUnit { symbol: "ms", name: "millisecond", seconds: 1e-3 };
const MICROSECOND: TimeUnit = TimeUnit { symbol: "us", name: "microsecond", seconds: 1e-6 };

impl TimeUnit {
    /// Returns the unit for durations of up to so many seconds.
    pub fn of_duration(seconds: f64) -> TimeUnit {
        let least = [(3.0, DAY), (3.0, HOUR), (3.0, MINUTE), (10.0, SECOND), (1.0, MILLISECOND)];
        match least.into_iter().find(|(count, unit)| seconds >= count * unit.seconds) {
            Some((_, unit)) => unit,
            None if seconds > 0.0 => MICROSECOND,
            None => MILLISECOND,
        }
    }

    /// Returns the unit for rates of up to so many events per second. A slow one gets the shortest in which it is at least one.
    pub fn of_rate(per_second: f64) -> TimeUnit {
        if per_second == 0.0 || per_second >= 0.1 {
            return SECOND;
        }
        [MINUTE, HOUR].into_iter().find(|unit| per_second * unit.seconds >= 1.0).unwrap_or(DAY)
    }
}

/// Formats a setting exactly, for a sentence: `200 ms`, `80 s`, `1 h 30 min`.
pub fn in_words(span: Duration) -> String {
    let mut parts = Vec::new();
    let mut rest = span;
    for unit in [DAY, HOUR, MINUTE] {
        let count = rest.as_secs() / unit.seconds as u64;
        if count > 0 && span.as_secs() >= 120 {
            parts.push(format!("{count} {}", unit.symbol));
            rest -= Duration::from_secs(count * unit.seconds as u64);
        }
    }

    if parts.is_empty() || !rest.is_zero() {
        let mut text = format_span(rest);
        text.insert(text.trim_end_matches(char::is_alphabetic).len(), ' ');
        parts.push(text);
    }
    parts.join(" ")
}

/// Rounds to a number of significant digits.
#[cfg(feature = "plot")]
pub(crate) fn significant(value: f64, digits: usize) -> f64 {
    format!("{value:.0$e}", digits - 1).parse().unwrap_or(value)
}

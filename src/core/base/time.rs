//! Virtual time: instants in nanoseconds since the start of a run, and durations written with a unit.

use crate::base::InvalidValue;
use std::fmt;
use std::ops::{Add, Sub};
#[doc(no_inline)]
pub use std::time::Duration;

/// An instant of virtual time, in nanoseconds since the start of the run.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Time(u64);

impl Time {
    /// The start of the run.
    pub const ZERO: Time = Time(0);
    /// The latest instant.
    pub const MAX: Time = Time(u64::MAX);

    /// Creates an instant from the number of nanoseconds since the start.
    pub const fn from_nanoseconds(nanoseconds: u64) -> Time {
        Time(nanoseconds)
    }

    /// Returns the number of nanoseconds since the start.
    pub const fn as_nanoseconds(self) -> u64 {
        self.0
    }

    /// Returns the number of seconds since the start, rounded. For plots and statistics.
    pub fn as_seconds(self) -> f64 {
        self.0 as f64 / 1e9
    }

    /// Returns the instant `nanoseconds` later.
    ///
    /// # Panics
    /// Panics if the result is more than 584 years after the start.
    #[inline]
    pub(crate) const fn after(self, nanoseconds: u64) -> Time {
        Time(self.0.checked_add(nanoseconds).expect("virtual time ends 584 years after the start"))
    }

    /// Returns the time `duration` earlier, or zero.
    pub(crate) fn before(self, duration: Duration) -> Time {
        Time(self.0.saturating_sub(nanoseconds_of(duration)))
    }

    /// Like [`since`](Self::since), in nanoseconds.
    #[inline]
    pub(crate) const fn nanoseconds_since(self, earlier: Time) -> u64 {
        self.0.saturating_sub(earlier.0)
    }

    /// Cuts off the digits that a sentence does not need: those after the milliseconds, and after the third significant one.
    pub fn brief(self) -> Time {
        let digits = self.0.max(1).ilog10().saturating_sub(2).min(6);
        Time(self.0 - self.0 % 10u64.pow(digits))
    }

    /// Returns the duration from `earlier` to this instant, or zero if `earlier` is later.
    #[inline]
    pub const fn since(self, earlier: Time) -> Duration {
        Duration::from_nanos(self.nanoseconds_since(earlier))
    }
}

/// Formats a duration with the digits of [`Time::brief`].
pub(crate) fn format_brief(duration: Duration) -> String {
    format_span((Time::ZERO + duration).brief() - Time::ZERO)
}

impl Add<Duration> for Time {
    type Output = Time;
    /// # Panics
    /// Panics if the sum is more than 584 years after the start.
    #[inline]
    fn add(self, span: Duration) -> Time {
        self.after(nanoseconds_of(span))
    }
}

impl Sub for Time {
    type Output = Duration;
    #[inline]
    fn sub(self, earlier: Time) -> Duration {
        self.since(earlier)
    }
}

/// Exact seconds without trailing zeros: `1.204s`.
impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&decimal(self.0, 1_000_000_000, "s"))
    }
}

impl fmt::Debug for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Creates a [`Duration`] of `count` seconds.
pub const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// Returns a duration of `count` minutes.
pub const fn minutes(count: u64) -> Duration {
    Duration::from_mins(count)
}

/// Creates a [`Duration`] of `count` milliseconds.
pub const fn milliseconds(count: u64) -> Duration {
    Duration::from_millis(count)
}

/// Creates a [`Duration`] of `count` microseconds.
pub const fn microseconds(count: u64) -> Duration {
    Duration::from_micros(count)
}

/// Creates a [`Duration`] of `count` nanoseconds.
pub const fn nanoseconds(count: u64) -> Duration {
    Duration::from_nanos(count)
}

/// Returns `span` in nanoseconds.
///
/// # Panics
/// Panics if `span` is longer than 584 years.
#[inline]
pub fn nanoseconds_of(span: Duration) -> u64 {
    let seconds = span.as_secs().checked_mul(1_000_000_000);
    let sum = seconds.and_then(|seconds| seconds.checked_add(u64::from(span.subsec_nanos())));
    sum.expect("a duration must be shorter than 584 years")
}

/// The units of durations, longest first: the symbol, other spellings, and the length in nanoseconds.
const UNITS: [(&str, &[&str], u64); 7] = [
    ("d", &["day", "days"], 86_400_000_000_000),
    ("h", &["hr", "hour", "hours"], 3_600_000_000_000),
    ("min", &["mins", "minute", "minutes"], 60_000_000_000),
    ("s", &["sec", "secs", "second", "seconds"], 1_000_000_000),
    ("ms", &["msec", "millisecond", "milliseconds"], 1_000_000),
    // The micro sign, and the Greek letter.
    ("us", &["µs", "μs", "microsecond", "microseconds"], 1_000),
    ("ns", &["nanosecond", "nanoseconds"], 1),
];

/// The longest duration accepted as input, in nanoseconds: ten years, so that the sum of a few does not overflow
/// [`Time`].
pub(crate) const LONGEST: u64 = 10 * 365 * 24 * 3_600_000_000_000;

/// Returns the number of nanoseconds in a unit such as `ms`.
pub(crate) fn nanoseconds_in(unit: &str) -> Option<u64> {
    let found = UNITS.iter().find(|(symbol, spellings, _)| *symbol == unit || spellings.contains(&unit));
    found.map(|(.., nanoseconds)| *nanoseconds)
}

/// Parses a duration such as `5ms`, `1.5s`, `10m`, `1m30s` or `7d`.
///
/// # Errors
/// Returns an error if the number or the unit is invalid, or if the duration is not a whole number of nanoseconds
/// or is longer than ten years.
pub fn parse_span(text: &str) -> Result<Duration, InvalidValue> {
    let expected = "a number and a unit (ns, us, ms, s, min, h, d), such as \"5ms\", and at most ten years";
    let error = || InvalidValue(format!("`{text}` is not a duration: expected {expected}"));

    let is_numeric = |c: char| c.is_ascii_digit() || "._".contains(c);
    let (mut rest, mut sum, mut last_scale) = (text.trim(), 0u64, u64::MAX);
    loop {
        let (number, after) = rest.split_at(rest.find(|c| !is_numeric(c)).ok_or_else(error)?);
        let (unit, after) = after.split_at(after.find(is_numeric).unwrap_or(after.len()));
        let unit = if unit.trim() == "m" { "min" } else { unit.trim() };
        let scale = nanoseconds_in(unit).filter(|scale| *scale < last_scale).ok_or_else(error)?;

        let total = scaled(number, scale).and_then(|term| sum.checked_add(term));
        sum = total.filter(|total| *total <= LONGEST).ok_or_else(error)?;
        if after.is_empty() {
            return Ok(Duration::from_nanos(sum));
        }
        (rest, last_scale) = (after, scale);
    }
}

/// Multiplies a decimal number by `scale`, if the product is a whole number.
fn scaled(number: &str, scale: u64) -> Option<u64> {
    // As in the numbers of TOML: `1_000ms`.
    let number = number.replace('_', "");
    let (whole, fraction) = number.split_once('.').unwrap_or((&number, ""));
    if fraction.len() > 12 {
        return None;
    }

    let parts = format!("{whole}{fraction}").parse::<u128>().ok()?.checked_mul(scale.into())?;
    let denominator = 10u128.pow(fraction.len() as u32);
    u64::try_from(parts / denominator).ok().filter(|_| parts.is_multiple_of(denominator))
}

/// Formats a duration in the largest of the units s, ms, us and ns in which it is at least one: `1.5s`, `40.5ms`.
pub fn format_span(span: Duration) -> String {
    let nanoseconds = nanoseconds_of(span);
    if nanoseconds == 0 {
        return "0ms".to_string();
    }
    let fits = |(.., scale): &&(&str, &[&str], u64)| *scale <= nanoseconds;
    let (unit, _, scale) = UNITS[3..].iter().find(fits).expect("nonzero, so at least 1ns");
    decimal(nanoseconds, *scale, unit)
}

fn decimal(nanoseconds: u64, scale: u64, unit: &str) -> String {
    let whole = nanoseconds / scale;
    let rest = nanoseconds % scale;
    if rest == 0 {
        return format!("{whole}{unit}");
    }
    let width = scale.ilog10() as usize;
    let fraction = format!("{rest:0width$}");
    format!("{whole}.{}{unit}", fraction.trim_end_matches('0'))
}

/// For `#[serde(with = "netsplit::simulation::time::span")]`: serializes a [`Duration`] as a string with a unit, `"5ms"`.
pub mod span {
    use super::{Duration, format_span, nanoseconds_of, parse_span};
    use serde::de::{Deserialize, Deserializer, Error, Visitor};
    use serde::ser::Serializer;
    use std::fmt;

    /// Serializes a duration as a string in human-readable formats, and as nanoseconds in others.
    ///
    /// # Errors
    /// Returns the errors of the serializer.
    pub fn serialize<S: Serializer>(span: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
        match serializer.is_human_readable() {
            true => serializer.serialize_str(&format_span(*span)),
            false => serializer.serialize_u64(nanoseconds_of(*span)),
        }
    }

    /// Deserializes a duration that was written by [`serialize`].
    ///
    /// # Errors
    /// Returns an error if the value is not a duration.
    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
        match deserializer.is_human_readable() {
            true => deserializer.deserialize_any(SpanVisitor),
            false => u64::deserialize(deserializer).map(Duration::from_nanos),
        }
    }

    struct SpanVisitor;

    impl Visitor<'_> for SpanVisitor {
        type Value = Duration;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a duration with a unit, such as \"5ms\"")
        }

        fn visit_str<E: Error>(self, text: &str) -> Result<Duration, E> {
            parse_span(text).map_err(E::custom)
        }

        fn visit_i64<E: Error>(self, number: i64) -> Result<Duration, E> {
            Err(E::custom(format!(
                "{number} has no unit: expected a duration such as \"{number}ms\" or \"{number}s\""
            )))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_instant_is_written_in_seconds_without_trailing_zeros() {
        assert_eq!((Time::ZERO + milliseconds(1204)).to_string(), "1.204s");
        assert_eq!(Time::ZERO.to_string(), "0s");
        assert_eq!(Time::from_nanoseconds(1).to_string(), "0.000000001s");
    }

    #[test]
    fn durations_are_parsed_and_formatted() {
        for (text, span, back) in [
            ("5ms", milliseconds(5), "5ms"),
            ("1.5s", milliseconds(1500), "1.5s"),
            ("40.5 ms", microseconds(40_500), "40.5ms"),
            ("250us", microseconds(250), "250us"),
            ("250µs", microseconds(250), "250us"),
            ("250μs", microseconds(250), "250us"),
            ("2min", seconds(120), "120s"),
            ("10m", seconds(600), "600s"),
            ("1m30s", seconds(90), "90s"),
            ("1h 1min 0.5s", milliseconds(3_660_500), "3660.5s"),
            ("1_000ms", seconds(1), "1s"),
            (".5s", milliseconds(500), "500ms"),
            ("2d", seconds(172_800), "172800s"),
            ("30 seconds", seconds(30), "30s"),
            ("0s", seconds(0), "0ms"),
        ] {
            assert_eq!(parse_span(text), Ok(span));
            assert_eq!(format_span(span), back);
        }
    }

    #[test]
    fn each_term_of_a_duration_needs_a_smaller_unit() {
        for text in ["1m30", "30s1m", "1s1s", "1s-5ms", "87600h1s"] {
            assert!(parse_span(text).is_err(), "{text}");
        }
    }

    #[test]
    fn invalid_durations_are_refused() {
        for text in ["5", "", "ms", "-5ms", "5 parsecs", "1.2.3s", ".s", "0.1ns", "99999999999999h", "1e3s"] {
            assert!(parse_span(text).is_err(), "{text}");
        }
    }
}

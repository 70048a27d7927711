//! The clocks of a node. The wall clock can be offset, jump and drift; the monotonic clock, which drives timers,
//! can only drift.
//!
//! Readings are computed with integers, rounded down to a nanosecond and clamped to the range of [`Time`].

use crate::base::InvalidValue;
use crate::base::time::{Time, format_span, nanoseconds_of, parse_span};
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

/// A signed duration by which a clock is ahead (`+2s`) or behind (`-500ms`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(try_from = "String", into = "String"))]
pub struct Offset(i64);

impl Offset {
    /// Creates an offset of a clock that is ahead by `span`.
    ///
    /// # Panics
    /// Panics if `span` is 292 years or longer.
    #[track_caller]
    pub fn ahead(span: Duration) -> Offset {
        Offset(i64::try_from(nanoseconds_of(span)).expect("a clock offset must be less than 292 years"))
    }

    /// Creates an offset of a clock that is behind by `span`.
    ///
    /// # Panics
    /// Panics if `span` is 292 years or longer.
    #[track_caller]
    pub fn behind(span: Duration) -> Offset {
        Offset(-Offset::ahead(span).0)
    }

    fn plus(self, nanoseconds: i64) -> Offset {
        Offset(self.0.saturating_add(nanoseconds))
    }

    /// Adds the time from one reading to another, which may be earlier.
    pub(crate) fn plus_between(self, from: Time, to: Time) -> Offset {
        let difference = nanoseconds(to) - nanoseconds(from);
        self.plus(difference.clamp(i64::MIN.into(), i64::MAX.into()) as i64)
    }

    /// Returns the reading of a clock with this offset.
    pub(crate) fn added_to(self, time: Time) -> Time {
        clamped(self.signed_reading(time))
    }

    /// Like [`added_to`](Self::added_to), in nanoseconds and without clamping.
    pub(crate) fn signed_reading(self, time: Time) -> i128 {
        nanoseconds(time) + i128::from(self.0)
    }
}

impl fmt::Display for Offset {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.0 < 0 { '-' } else { '+' };
        write!(f, "{sign}{}", format_span(Duration::from_nanos(self.0.unsigned_abs())))
    }
}

impl FromStr for Offset {
    type Err = InvalidValue;
    fn from_str(text: &str) -> Result<Self, InvalidValue> {
        let signed = text.trim();
        let (behind, digits) = match signed.strip_prefix('-') {
            Some(digits) => (true, digits),
            None => (false, signed.strip_prefix('+').unwrap_or(signed)),
        };
        let expected = "a signed duration of at most ten years, such as \"2s\" or \"-500ms\"";
        let error = |_| InvalidValue(format!("`{text}` is not a clock offset: expected {expected}"));
        let span = parse_span(digits).map_err(error)?;
        Ok(if behind { Offset::behind(span) } else { Offset::ahead(span) })
    }
}

impl TryFrom<String> for Offset {
    type Error = InvalidValue;
    fn try_from(text: String) -> Result<Self, InvalidValue> {
        text.parse()
    }
}

impl From<Offset> for String {
    fn from(offset: Offset) -> String {
        offset.to_string()
    }
}

const MILLION: i128 = 1_000_000;

/// The lowest valid drift in parts per million. At one less, the clock would stand still.
pub(crate) const LOWEST_DRIFT: i32 = -999_999;

/// The errors of a node's clocks relative to true time. The default has none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Clock {
    /// The rate error of both clocks in parts per million; positive if they run fast.
    drift: i32,
    /// When this drift began. The monotonic clock showed the true time then.
    since: Time,
    /// The wall clock minus the monotonic clock.
    offset: Offset,
}

impl Clock {
    /// Returns the reading of the monotonic clock at `now`, which must not be before `self.since`.
    pub(crate) fn monotonic(self, now: Time) -> Time {
        if self.drift == 0 {
            return now;
        }
        let elapsed = i128::from((now - self.since).as_nanos() as u64);
        self.after_since(elapsed * self.rate() / MILLION)
    }

    /// Returns the reading of the wall clock at `now`.
    pub(crate) fn wall(self, now: Time) -> Time {
        self.offset.added_to(self.monotonic(now))
    }

    /// Returns the first instant at which the monotonic clock shows `reading` or more.
    pub(crate) fn instant(self, reading: Time) -> Time {
        if self.drift == 0 {
            return reading;
        }
        let elapsed = i128::from((reading - self.since).as_nanos() as u64);
        self.after_since((elapsed * MILLION + self.rate() - 1) / self.rate())
    }

    pub(crate) fn offset(self) -> Offset {
        self.offset
    }

    pub(crate) fn drifts(self) -> bool {
        self.drift != 0
    }

    pub(crate) fn drift(self) -> i32 {
        self.drift
    }

    /// Returns the clock after its wall clock jumps by `by`.
    #[must_use]
    pub(crate) fn jumped(self, by: Offset) -> Clock {
        Clock { offset: self.offset.plus(by.0), ..self }
    }

    /// Returns the clock with a new drift from `now` on. The wall clock keeps its reading. If the drift changes, the
    /// monotonic clock is reset to the true time; the world keeps the difference for processes.
    #[must_use]
    pub(crate) fn drifting(self, parts_per_million: i32, now: Time) -> Clock {
        if self.drift == parts_per_million {
            return self;
        }
        let offset = self.offset.plus_between(now, self.monotonic(now));
        Clock { drift: parts_per_million, since: now, offset }
    }

    fn rate(self) -> i128 {
        MILLION + i128::from(self.drift)
    }

    fn after_since(self, elapsed: i128) -> Time {
        clamped(nanoseconds(self.since) + elapsed)
    }
}

fn nanoseconds(time: Time) -> i128 {
    i128::from(time.as_nanoseconds())
}

fn clamped(nanoseconds: i128) -> Time {
    Time::from_nanoseconds(nanoseconds.clamp(0, i128::from(u64::MAX)) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::{milliseconds, seconds};
    use proptest::prelude::*;

    fn at(seconds_in: u64) -> Time {
        Time::ZERO + seconds(seconds_in)
    }

    #[test]
    fn an_offset_is_read_with_its_sign_and_written_back() {
        for (text, offset, back) in [
            ("2s", Offset::ahead(seconds(2)), "+2s"),
            ("+1.5s", Offset::ahead(milliseconds(1500)), "+1.5s"),
            ("-500ms", Offset::behind(milliseconds(500)), "-500ms"),
            ("0s", Offset::default(), "+0ms"),
        ] {
            assert_eq!(text.parse(), Ok(offset));
            assert_eq!(offset.to_string(), back);
            assert_eq!(back.parse(), Ok(offset));
        }
        for text in ["2", "--2s", "- 2", "s", "-2 parsecs"] {
            assert!(text.parse::<Offset>().is_err(), "{text}");
        }
    }

    #[test]
    fn readings_are_clamped_to_the_range_of_time() {
        let clock = Clock::default().jumped(Offset::behind(seconds(5)));
        assert_eq!([at(1), at(5), at(7)].map(|now| clock.wall(now)), [at(0), at(0), at(2)]);
        let last = Time::MAX;
        for drift in [LOWEST_DRIFT, -1, 1, i32::MAX] {
            let clock = Clock::default().drifting(drift, at(1)).jumped(Offset(i64::MAX));
            let _ = (clock.wall(last), clock.monotonic(last), clock.instant(last));
            let _ = clock.drifting(LOWEST_DRIFT, last).jumped(Offset(i64::MAX)).wall(last);
        }
    }

    #[test]
    fn the_wall_clock_stays_continuous_when_its_drift_changes() {
        let fast = Clock::default().drifting(500_000, at(2));
        assert_eq!([at(2), at(4)].map(|now| fast.wall(now)), [at(2), at(5)]);
        let steady = fast.drifting(0, at(4));
        assert_eq!([at(4), at(6)].map(|now| steady.wall(now)), [at(5), at(7)]);
        assert_eq!(steady.jumped(Offset::behind(seconds(1))).wall(at(6)), at(6));
        assert_eq!(fast.drifting(500_000, at(3)), fast, "the drift is the same");
    }

    proptest! {
        #[test]
        fn instant_returns_the_first_instant_of_a_reading(
            drift in LOWEST_DRIFT..2_000_000, since in 0u64..1 << 50, ahead in 0u64..1 << 40
        ) {
            let since = Time::from_nanoseconds(since);
            let clock = Clock::default().drifting(drift, since);
            let reading = since + Duration::from_nanos(ahead);
            let instant = clock.instant(reading);
            prop_assert!(clock.monotonic(instant) >= reading);
            if instant > since {
                let before = Time::from_nanoseconds(instant.as_nanoseconds() - 1);
                prop_assert!(clock.monotonic(before) < reading);
            }
        }
    }
}

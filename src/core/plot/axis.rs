//! Axes: their range, ticks, and the pixel of each value.
//!
//! Arithmetic is limited to IEEE basic operations, so that figures have the same bytes on every machine.

use crate::base::time::{Duration, Time, format_span, nanoseconds, nanoseconds_of};
use plotters::coord::ranged1d::{KeyPointHint, NoDefaultFormatting, Ranged, ValueFormatter};
use std::ops::Range;

/// Latencies are shown on a logarithmic axis if the slowest is at least this many times the fastest.
const LOGARITHMIC_FROM: u64 = 20;
const UNITS: [(&str, u64); 4] = [("s", 1_000_000_000), ("ms", 1_000_000), ("us", 1_000), ("ns", 1)];

/// An axis. Times and latencies are in nanoseconds, whatever the unit of the ticks.
#[derive(Clone)]
pub(super) struct Axis {
    /// The quantity and its unit.
    pub title: String,
    /// The range of the data, which may be smaller than that of the axis.
    values: Range<f64>,
    /// The ends of the axis, after the logarithm if it is logarithmic.
    positions: Range<f64>,
    ticks: Vec<(f64, String)>,
    logarithmic: bool,
    /// The smallest distance between ticks: counts have ticks at whole numbers only.
    least_step: u64,
}

impl Axis {
    /// An axis for shares from 0 to 1, with some room at both ends.
    pub fn share(title: &str) -> Axis {
        let ticks = (0..=5).map(|fifth| f64::from(fifth) / 5.0).map(|share| (share, share.to_string()));
        Axis {
            title: title.to_string(),
            values: 0.0..1.0,
            positions: -0.03..1.05,
            ticks: ticks.collect(),
            logarithmic: false,
            least_step: 1,
        }
    }

    /// Time from the start of the run to `end`, in the largest unit that fits at least twice.
    pub fn time(title: &str, end: Time) -> Axis {
        let end = end.as_nanoseconds().max(1);
        let (unit, scale) = unit_of(end);
        Axis::linear(format!("{title} ({unit})"), end, 0.0, linear_ticks(0, end, 12, scale))
    }

    /// The time axis of figures that show operations at their invocation.
    pub fn invocations(end: Time) -> Axis {
        Axis::time("time of invocation", end)
    }

    /// An axis for latencies given in nanoseconds: logarithmic if they are far apart, and from zero otherwise. A
    /// share `room` of the axis is left free at the end.
    pub fn latency(latencies: impl Iterator<Item = u64>, room: f64) -> Axis {
        let range = latencies.fold(None, |range, latency| {
            let (fastest, slowest) = range.unwrap_or((latency, latency));
            Some((latency.min(fastest), latency.max(slowest)))
        });
        let (fastest, slowest) = range.unwrap_or((0, 100_000_000));
        let slowest = slowest.max(1);
        if fastest > 0 && slowest / fastest >= LOGARITHMIC_FROM {
            return Axis::logarithmic("latency (log scale)".to_string(), fastest, slowest, room);
        }
        let (unit, scale) = unit_of(slowest);
        let ticks = linear_ticks(0, (slowest as f64 / (1.0 - room)) as u64, 9, scale);
        Axis::linear(format!("latency ({unit})"), slowest, room, ticks)
    }

    /// An axis for a quantity in billionths of its unit, from `low` to `high` with some room at both ends.
    pub fn quantity(title: &str, low: u64, high: u64) -> Axis {
        let high = high.max(low + 1);
        let room = (high - low) as f64 / 20.0;
        let positions = low as f64 - room..high as f64 + room;
        let axis = Axis {
            title: title.to_string(),
            values: positions.clone(),
            positions,
            ticks: Vec::new(),
            logarithmic: false,
            least_step: 1,
        };
        axis.with_ticks(10)
    }

    /// An axis for counts in billionths. It begins at 0 and ends at the largest of `values`, or at 1 if all are smaller.
    pub fn count(title: &str, values: impl IntoIterator<Item = u64>) -> Axis {
        let axis = Axis::quantity(title, 0, values.into_iter().fold(billionths(1.0), u64::max));
        Axis { least_step: billionths(1.0), ..axis }.with_ticks(10)
    }

    /// Replaces the ticks of an axis for quantities or counts, with at most `count` steps between them.
    pub fn with_ticks(mut self, count: u64) -> Axis {
        // No ticks below zero: shares, rates and counts are never negative.
        let (start, end) = (self.positions.start.max(0.0).ceil() as u64, self.positions.end as u64);
        self.ticks = linear_ticks(start, end, count, 1_000_000_000);
        let is_whole = |tick: &(f64, String)| (tick.0 as u64).is_multiple_of(self.least_step);
        self.ticks.retain(is_whole);
        self
    }

    /// An axis with a slot of length 1 for each label, and the label in its centre.
    pub fn categories(title: &str, labels: &[String]) -> Axis {
        let tick = |(place, label): (usize, &String)| (place as f64 + 0.5, label.clone());
        let ticks = labels.iter().enumerate().map(tick).collect();
        Axis::linear(title.to_string(), labels.len() as u64, 0.0, ticks)
    }

    /// Returns the position of `value` between `low` and `high`, from 0 to 1. The two must differ.
    pub fn share_of(&self, value: f64, (low, high): (f64, f64)) -> f64 {
        (self.position(value) - self.position(low)) / (self.position(high) - self.position(low))
    }

    /// Returns the pixel of `value` if the axis extends from pixel `limits.0` to pixel `limits.1`.
    pub fn pixel(&self, value: f64, limits: (i32, i32)) -> i32 {
        let share =
            (self.position(value) - self.positions.start) / (self.positions.end - self.positions.start);
        limits.0 + (share * f64::from(limits.1 - limits.0)).round() as i32
    }

    /// Returns the largest value of the data.
    pub fn end(&self) -> f64 {
        self.values.end
    }

    fn linear(title: String, end: u64, room: f64, ticks: Vec<(f64, String)>) -> Axis {
        let end = end as f64;
        Axis {
            title,
            values: 0.0..end,
            positions: 0.0..end / (1.0 - room),
            ticks,
            logarithmic: false,
            least_step: 1,
        }
    }

    fn logarithmic(title: String, fastest: u64, slowest: u64, room: f64) -> Axis {
        let (fastest, slowest) = (fastest as f64, slowest as f64);
        let (low, high) = (binary_logarithm(fastest), binary_logarithm(slowest));
        let margin = (high - low) / 40.0;
        let positions = low - margin..low + (high + margin - low) / (1.0 - room);
        let mut ticks = logarithmic_ticks(positions.clone(), &[1, 2, 5]);
        if ticks.len() > 9 {
            ticks = logarithmic_ticks(positions.clone(), &[1]);
        }
        Axis { title, values: fastest..slowest, positions, ticks, logarithmic: true, least_step: 1 }
    }

    fn position(&self, value: f64) -> f64 {
        if self.logarithmic { binary_logarithm(value) } else { value }
    }
}

impl Ranged for Axis {
    type FormatOption = NoDefaultFormatting;
    type ValueType = f64;

    fn map(&self, value: &f64, limits: (i32, i32)) -> i32 {
        self.pixel(*value, limits)
    }

    fn key_points<Hint: KeyPointHint>(&self, _: Hint) -> Vec<f64> {
        self.ticks.iter().map(|(value, _)| *value).collect()
    }

    fn range(&self) -> Range<f64> {
        self.values.clone()
    }
}

impl ValueFormatter<f64> for Axis {
    fn format_ext(&self, value: &f64) -> String {
        let tick = self.ticks.iter().find(|(tick, _)| tick == value);
        tick.map(|(_, label)| label.clone()).unwrap_or_default()
    }
}

/// Returns the largest time unit that fits at least twice into `end`, with its length in nanoseconds.
fn unit_of(end: u64) -> (&'static str, u64) {
    UNITS.into_iter().find(|(_, scale)| end / scale >= 2).unwrap_or(UNITS[3])
}

/// Returns ticks at multiples of 1, 2 or 5 times a power of ten, with at most `count` steps.
fn linear_ticks(start: u64, end: u64, count: u64, scale: u64) -> Vec<(f64, String)> {
    let step = steps(&[1, 2, 5]).find(|step| (end - start) / step <= count).unwrap_or(end);
    let tick = |index| (index * step) as f64;
    let indices = start.div_ceil(step)..=end / step;
    indices.map(|index| (tick(index), (tick(index) / scale as f64).to_string())).collect()
}

/// Returns ticks at `digits` times powers of ten, each labelled with its own unit.
fn logarithmic_ticks(positions: Range<f64>, digits: &'static [u64]) -> Vec<(f64, String)> {
    let shown = steps(digits).filter(|&tick| positions.contains(&binary_logarithm(tick as f64)));
    shown.map(|tick| (tick as f64, format_span(nanoseconds(tick)))).collect()
}

/// Returns `digits` times each power of ten, in ascending order.
fn steps(digits: &'static [u64]) -> impl Iterator<Item = u64> {
    (0..19).flat_map(move |power| digits.iter().filter_map(move |digit| 10u64.pow(power).checked_mul(*digit)))
}

/// Returns the binary logarithm of a value of at least 1, with 24 bits after the point. The logarithm of the standard
/// library differs between platforms.
fn binary_logarithm(value: f64) -> f64 {
    let (mut rest, mut logarithm) = (value.max(1.0), 0.0);
    while rest >= 2.0 {
        rest /= 2.0;
        logarithm += 1.0;
    }
    let mut bit = 1.0;
    for _ in 0..24 {
        rest *= rest;
        bit /= 2.0;
        if rest >= 2.0 {
            rest /= 2.0;
            logarithm += bit;
        }
    }
    logarithm
}

/// Converts a value to the unit of [`Axis::quantity`].
pub(super) fn billionths(value: f64) -> u64 {
    (value * 1e9).round() as u64
}

/// Formats a time span with three significant digits and its unit.
pub(super) fn three_digits(span: Duration) -> String {
    format_span(Duration::from_nanos(rounded(nanoseconds_of(span), 3)))
}

/// Rounds to a number of significant digits.
pub(super) fn rounded(value: u64, digits: u32) -> u64 {
    let unit = 10u64.pow(value.max(1).ilog10().saturating_sub(digits - 1));
    (value + unit / 2) / unit * unit
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::{microseconds, milliseconds, seconds};

    fn latency(fastest: Duration, slowest: Duration) -> Axis {
        Axis::latency([fastest, slowest].map(nanoseconds_of).into_iter(), 0.0)
    }

    fn labels(axis: &Axis) -> Vec<&str> {
        axis.ticks.iter().map(|(_, label)| label.as_str()).collect()
    }

    #[test]
    fn the_unit_of_an_axis_suits_its_range() {
        let axis = latency(microseconds(100), microseconds(700));
        assert_eq!(axis.title, "latency (us)");
        assert_eq!(labels(&axis), ["0", "100", "200", "300", "400", "500", "600", "700"]);
        assert_eq!(latency(milliseconds(80), milliseconds(1200)).title, "latency (ms)");
        assert_eq!(latency(seconds(1), seconds(12)).title, "latency (s)");
        assert_eq!(Axis::time("time", Time::ZERO + seconds(60)).title, "time (s)");
        assert_eq!(Axis::time("time", Time::ZERO + milliseconds(40)).title, "time (ms)");
    }

    #[test]
    fn latencies_that_are_far_apart_are_shown_on_a_logarithmic_axis() {
        let axis = latency(milliseconds(80), seconds(3));
        assert_eq!(labels(&axis), ["100ms", "200ms", "500ms", "1s", "2s"]);
        assert_eq!(latency(Duration::ZERO, seconds(3)).title, "latency (s)");
        let decades = latency(microseconds(5), seconds(20));
        assert_eq!(labels(&decades), ["10us", "100us", "1ms", "10ms", "100ms", "1s", "10s"]);
    }

    #[test]
    fn the_logarithm_agrees_with_libm() {
        for value in [1.0f64, 2.0, 3.0, 1e6, 123_456_789.0, 1.8e19] {
            assert!((binary_logarithm(value) - libm::log2(value)).abs() < 1e-6, "{value}");
        }
    }

    #[test]
    fn numbers_are_rounded_to_significant_digits() {
        let numbers = [123_449_999, 123_450_000, 1_234, 0];
        assert_eq!(numbers.map(|number| rounded(number, 4)), [123_400_000, 123_500_000, 1_234, 0]);
    }

    #[test]
    fn an_axis_of_no_length_has_ticks_and_pixels() {
        assert_eq!(labels(&Axis::time("time", Time::ZERO)), ["0", "1"]);
        assert_eq!(latency(Duration::ZERO, Duration::ZERO).pixel(0.0, (10, 20)), 10);
    }
}

//! The types of the values in a description, and how they are read from text.

use crate::base::time::nanoseconds_in;
use crate::base::units::TimeUnit;
use crate::measure::quantity::{Measure, NAMED};

/// The form of a figure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Kind {
    /// Lines with confidence bands.
    Line,
    /// A named point for each setting, with error bars.
    Points,
    /// Bars with their numbers.
    Bars,
    /// The cumulative distribution of latencies.
    Cdf,
    /// A cell for each pair of values of two parameters.
    HeatMap,
}

/// How values are spaced along an axis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Scale {
    /// Equal differences have equal distances.
    Linear,
    /// Equal ratios have equal distances.
    Log,
}

/// The size of a figure. A point is 1/72 inch.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub enum Size {
    /// 750 × 480 points, with type of 15 points.
    Screen,
    /// A whole slide of 16:9: 960 × 540 points, with type of 24 points.
    Slide,
    /// One of the two columns of a paper: 240 × 170 points, with type of 8 points, and without a default title.
    Column,
    /// A width and a height in points.
    Points(f64, f64),
}

/// The unit of an axis.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub enum Unit {
    /// Hours, for durations.
    Hours,
    /// Minutes, for durations.
    Minutes,
    /// Seconds, for durations.
    Seconds,
    /// Milliseconds, for durations.
    Milliseconds,
    /// Microseconds, for durations.
    Microseconds,
    /// Hundredths.
    Percent,
    /// Plain numbers.
    Fraction,
    /// A multiple of the default unit. With the capacity of a server, an axis of load shows its utilization.
    Multiple(f64),
    /// Days, for durations.
    Days,
}

const UNITS: [(&str, Unit); 8] = [
    ("d", Unit::Days),
    ("h", Unit::Hours),
    ("min", Unit::Minutes),
    ("s", Unit::Seconds),
    ("ms", Unit::Milliseconds),
    ("us", Unit::Microseconds),
    ("%", Unit::Percent),
    ("fraction", Unit::Fraction),
];

impl Unit {
    pub(super) fn of(unit: TimeUnit) -> Unit {
        UNITS.iter().find(|(symbol, _)| *symbol == unit.symbol).expect("axes have all units of time").1
    }

    pub(super) fn symbol(self) -> &'static str {
        UNITS[..7].iter().find(|(_, unit)| *unit == self).map_or("", |(symbol, _)| symbol)
    }

    /// Returns the length of a unit of time.
    pub(super) fn seconds(self) -> Option<f64> {
        nanoseconds_in(self.symbol()).map(|nanoseconds| nanoseconds as f64 / 1e9)
    }
}

/// A list of texts: `["Paxos", "Raft"]`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Names(pub(super) Vec<String>);

impl<const N: usize> From<[&str; N]> for Names {
    fn from(names: [&str; N]) -> Names {
        Names(names.map(String::from).into())
    }
}

/// A value that can be read from a list of texts. Errors say what was expected.
pub(super) trait Parse: Sized {
    fn parse(texts: &[&str]) -> Result<Self, String>;
}

/// Returns the value that has the only text as its name.
pub(super) fn choice<T: Clone>(texts: &[&str], known: &[(&str, T)], more: &str) -> Result<T, String> {
    let found = known.iter().find(|(name, _)| texts == [*name]).map(|(_, value)| value.clone());
    let names: Vec<&str> = known.iter().map(|(name, _)| *name).collect();
    found.ok_or_else(|| format!("expected one of {}{more}", names.join(", ")))
}

impl Measure {
    /// Returns the measure with this name, or an error that lists the names.
    pub fn named(name: &str) -> Result<Measure, String> {
        match Measure::parse(&[name])? {
            Measure::Parameter(_) => Err(expected_measure()),
            measure => Ok(measure),
        }
    }
}

/// Returns the error for a name that is no measure.
pub(super) fn expected_measure() -> String {
    let more = ", a percentile such as p99, max, gauge:NAME, count:NAME or messages:KIND";
    choice(&[], &NAMED[1..], more).err().unwrap_or_default()
}

/// Any name that is no measure is a parameter.
impl Parse for Measure {
    fn parse(texts: &[&str]) -> Result<Measure, String> {
        let text = String::parse(texts)?;
        Ok(match (text.split_once(':'), text.strip_prefix('p').and_then(|rank| rank.parse().ok())) {
            (Some(("gauge", name)), _) => Measure::Gauge(name.trim().to_string()),
            (Some(("count", name)), _) => Measure::Count(name.trim().to_string()),
            (Some(("messages", kind)), _) => Measure::MessagesOf(kind.trim().to_string()),
            (_, Some(rank)) => Measure::Percentile(rank),
            _ if text == "max" => Measure::MAX,
            _ => choice(texts, &NAMED, "").unwrap_or(Measure::Parameter(text)),
        })
    }
}

impl Parse for String {
    fn parse(texts: &[&str]) -> Result<String, String> {
        if let [text] = texts { Ok(text.to_string()) } else { Err("expected one value, not a list".into()) }
    }
}

impl Parse for f64 {
    fn parse(texts: &[&str]) -> Result<f64, String> {
        String::parse(texts)?.parse().map_err(|_| "expected a number".into())
    }
}

impl Parse for (f64, f64) {
    fn parse(texts: &[&str]) -> Result<(f64, f64), String> {
        match Vec::<f64>::parse(texts).as_deref() {
            Ok([first, second]) => Ok((*first, *second)),
            _ => Err("expected two numbers without a unit, such as [0, 100]".into()),
        }
    }
}

impl<T: Parse> Parse for Vec<T> {
    fn parse(texts: &[&str]) -> Result<Vec<T>, String> {
        texts.chunks(1).map(T::parse).collect()
    }
}

impl Parse for bool {
    fn parse(texts: &[&str]) -> Result<bool, String> {
        choice(texts, &[("true", true), ("false", false)], "")
    }
}

impl Parse for Names {
    fn parse(texts: &[&str]) -> Result<Names, String> {
        match texts {
            ["true" | "false"] => Err("expected a list of names, or [] for none".into()),
            _ => Vec::parse(texts).map(Names),
        }
    }
}

impl Parse for Kind {
    fn parse(texts: &[&str]) -> Result<Kind, String> {
        use Kind::{Bars, Cdf, HeatMap, Line, Points};
        let all = [("line", Line), ("points", Points), ("bars", Bars), ("cdf", Cdf), ("heat-map", HeatMap)];
        choice(texts, &all, "")
    }
}

impl Parse for Scale {
    fn parse(texts: &[&str]) -> Result<Scale, String> {
        choice(texts, &[("linear", Scale::Linear), ("log", Scale::Log)], "")
    }
}

impl Parse for Size {
    fn parse(texts: &[&str]) -> Result<Size, String> {
        let known = [("screen", Size::Screen), ("slide", Size::Slide), ("column", Size::Column)];
        let points = Parse::parse(texts).map(|(width, height)| Size::Points(width, height));
        points.or_else(|_| choice(texts, &known, ", or [WIDTH, HEIGHT] in points"))
    }
}

impl Parse for Unit {
    fn parse(texts: &[&str]) -> Result<Unit, String> {
        f64::parse(texts).map(Unit::Multiple).or_else(|_| choice(texts, &UNITS, ", or a number"))
    }
}

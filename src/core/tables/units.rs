//! Finds the unit of a table's numbers in the name of a column, the corner of a matrix, or a title.

use super::words::{LATENCY, TYPICAL, has_word, split_at_bracket, words};
use crate::base::time::nanoseconds_in;

/// Words besides [`TYPICAL`] that can stand where a unit would.
const QUALIFIERS: &[&str] = &["max", "measured", "utc", "gmt", "local", "unix", "epoch", "rtt"];

/// Units that are recognized even without brackets, so that they can be refused.
const UNSUPPORTED: &[&str] = &[
    "km",
    "miles",
    "hops",
    "bytes",
    "kb",
    "mb",
    "kbps",
    "mbps",
    "gbps",
    "rpm",
    "ticks",
    "cycles",
    "jiffies",
    "ps",
    "cs",
    "centiseconds",
    "tenths",
    "hundredths",
    "weeks",
];

/// The unit of a column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Unit {
    /// So many nanoseconds.
    Time(u64),
    /// Events in so many nanoseconds.
    Rate(u64),
    Percent,
    Unknown(String),
}

/// Returns the nanoseconds in a unit of time, whatever its case.
pub(super) fn time_unit(word: &str) -> Option<u64> {
    let word = word.to_lowercase();
    let symbol = match word.as_str() {
        "hrs" => "h",
        "sekunden" | "secondes" | "segundos" => "s",
        "millisekunden" | "millisecondes" | "milisegundos" => "ms",
        "msecs" | "millis" | "millisec" => "ms",
        "usec" | "usecs" | "µsec" | "μsec" | "micros" | "microsec" => "us",
        "nsec" | "nsecs" | "nanos" | "nanosec" => "ns",
        other => other,
    };
    nanoseconds_in(symbol)
}

/// Returns the symbol of the unit that has so many nanoseconds.
pub(crate) fn symbol(nanoseconds: u64) -> &'static str {
    const SYMBOLS: [&str; 7] = ["d", "h", "min", "s", "ms", "us", "ns"];
    SYMBOLS.into_iter().find(|symbol| nanoseconds_in(symbol) == Some(nanoseconds)).unwrap_or_default()
}

pub(super) fn unit_of_word(word: &str) -> Option<Unit> {
    if UNSUPPORTED.contains(&word.to_lowercase().as_str()) {
        return Some(Unit::Unknown(word.to_string()));
    }
    time_unit(word).map(Unit::Time)
}

/// Returns whether a cell can be part of a row of units.
pub(super) fn is_unit(cell: &str) -> bool {
    let text = cell.trim_matches(['(', ')', '[', ']']);
    if ["", "-", "%"].contains(&text) || unit_of_word(text).is_some() {
        return true;
    }

    // `req/s` is a unit, but `requests per second` is the name of a column.
    is_rate(text) && !text.contains([' ', '_'])
}

/// Returns the unit in the name of a column of numbers: `RTT (Seconds)`, `rtt_usec`, or R's `Latency.s.`.
pub(crate) fn unit_of_name(name: &str) -> Option<Unit> {
    let (outside, inside) = split_at_bracket(name);
    if is_multiple(inside) {
        return Some(Unit::Unknown(inside.to_string()));
    }

    // Beside a shorter unit, as in `rtt_ms (min)` or `RTT (ms, min)`, `min` is the minimum.
    let mut bracketed = candidates(inside);
    if words(name).iter().filter_map(|word| time_unit(word)).any(|unit| Some(unit) < time_unit("min")) {
        bracketed.retain(|word| word != "min");
    }
    // In `rtt_ms (us-east-1)`, `us` begins the name of a region.
    if inside.starts_with("us-") && unit_without_brackets(outside).is_some() {
        bracketed.retain(|word| word != "us");
    }
    let in_brackets = bracketed.iter().rev().find_map(|word| unit_of_word(word));
    match in_brackets.or_else(|| unit_without_brackets(outside)) {
        Some(Unit::Time(nanoseconds)) if is_rate(name) => return Some(Unit::Rate(nanoseconds)),
        Some(unit) => return Some(unit),
        None => {}
    }

    // With a number, as in `99%`, the sign names a percentile.
    if name.contains('%') && !name.contains(char::is_numeric) {
        return Some(Unit::Percent);
    }

    // Several words in brackets are a remark, and so is an acronym such as `CET`.
    match &bracketed[..] {
        [word] if inside.contains(char::is_lowercase) => Some(Unit::Unknown(word.clone())),
        _ => None,
    }
}

/// Returns whether a text is a multiple of a unit, such as `0.1 ms` or `10^-3 s`, which must not pass for
/// the unit itself.
fn is_multiple(text: &str) -> bool {
    let Some((factor, unit)) = text.split_once(' ') else {
        return false;
    };
    let is_number = factor.parse::<f64>().is_ok() || factor.contains(['^', '×']);
    is_number && time_unit(unit.trim_end_matches([')', ']'])).is_some()
}

/// Returns whether a text scales `unit`, as in `tenths of a second`, `RTT (in 1/10 ms)` or `RTT (x10 ms)`.
/// [`unit_of_name`] returns the whole unit, as stored tables need, and new tables are refused.
pub(super) fn has_factor(text: &str, unit: u64) -> bool {
    let (_, inside) = split_at_bracket(text);
    let tokens = Vec::from_iter(inside.split([' ', ')', ']']));
    let has_number = tokens.array_windows().any(|[factor, word]| {
        let factor = factor.trim_matches(['x', '*', '×']);
        factor.split('/').all(|number| number.parse::<f64>().is_ok()) && time_unit(word) == Some(unit)
    });
    let is_part = |word: &String| ["tenth", "tenths", "hundredth", "hundredths"].contains(&word.as_str());
    let mut after_part = words(text).into_iter().skip_while(|word| !is_part(word));
    has_number || after_part.any(|word| time_unit(&word) == Some(unit))
}

/// Returns the words of a text that may be units.
fn candidates(text: &str) -> Vec<String> {
    let mut words = words(text);
    words.retain(|word| !is_qualifier(word));
    words
}

fn is_qualifier(word: &str) -> bool {
    TYPICAL.contains(&word) || QUALIFIERS.contains(&word) || word.contains(char::is_numeric)
}

/// Returns the last unit among the words of a name. Some words are units only at its end.
fn unit_without_brackets(name: &str) -> Option<Unit> {
    let words = candidates(name);
    for (index, word) in words.iter().enumerate().rev() {
        let is_last = index + 1 == words.len();
        let may_be_unit = match word.as_str() {
            // R writes `latency (min)` as `latency..min.`.
            "min" if name.ends_with('.') => is_last,
            // `start_min` is in minutes, but `latency_min` and `min` alone are minimums.
            "min" => is_last && index > 0 && !has_word(name, LATENCY),
            // `us_east` and `time_of_day` have no unit.
            "s" | "us" | "d" | "h" | "day" | "hour" | "minute" | "second" => {
                is_last && !has_word(name, &["of"])
            }
            _ => true,
        };
        if may_be_unit && let Some(unit) = unit_of_word(word) {
            return Some(unit);
        }
    }
    None
}

/// `requests/s` is a rate, but `time/s` is a time in seconds.
fn is_rate(name: &str) -> bool {
    if is_about_time(name) {
        return false;
    }
    let words = words(&name.replace('/', " per "));
    words.array_windows().any(|[per, unit]| per == "per" && time_unit(unit).is_some())
}

fn is_about_time(name: &str) -> bool {
    const TIMES: &[&str] = &["t", "time", "times", "start", "end", "duration", "unit"];
    has_word(name, LATENCY) || has_word(name, TIMES)
}

/// Returns the unit in the corner of a matrix. That cell may describe the values, the rows, or both.
pub(crate) fn unit_of_corner(corner: &str) -> Option<Unit> {
    if is_about_time(corner) {
        return unit_of_name(without_row_name(corner));
    }

    // Beside other words, a short one is no unit, as in `us-east` and `Region(s)`.
    for word in words(corner) {
        let is_clear = word == corner || word.len() > 2 || word == "ms" || word == "ns";
        if is_clear && let Some(unit) = unit_of_word(&word) {
            return Some(unit);
        }
    }
    unit_of_title(corner)
}

/// Removes a last word that looks like a unit but describes the rows, as in `RTT by region(s)` or `RTT (US)`.
fn without_row_name(corner: &str) -> &str {
    let last = corner.rsplit(' ').next().unwrap_or(corner);
    let is_plural = last != "(s)" && last.ends_with("(s)") && !is_about_time(last);
    if is_plural || last == "US" || last == "(US)" {
        return &corner[..corner.len() - last.len()];
    }
    corner
}

/// Returns the first unit in a sentence. See [`is_fallback`] for the exception.
pub(super) fn unit_of_title(title: &str) -> Option<Unit> {
    let previous = std::iter::once("").chain(title.split_whitespace());
    let tokens = title.split_whitespace().zip(previous);
    tokens.filter_map(|(token, previous)| unit_of_token(token, previous)).min_by_key(is_fallback)
}

/// A unit such as `Mbps` counts only if titles have no other, because stored tables were read with that other.
pub(super) fn is_fallback(unit: &Unit) -> bool {
    matches!(unit, Unit::Unknown(word) if word.contains(char::is_uppercase))
}

/// A word of a sentence is a unit if it is in brackets, or follows `in` or `Unit:`.
fn unit_of_token(token: &str, previous: &str) -> Option<Unit> {
    let word = token.trim_matches(|c: char| !c.is_alphanumeric());

    // This is the country, and not microseconds.
    if word == "US" {
        return None;
    }

    // A pivot table of pandas has the name of its values, such as `rtt_ms`, above the header.
    if word.contains('_') && has_word(word, LATENCY) {
        return unit_without_brackets(word);
    }

    let is_bracketed = token.starts_with(['(', '[']) && token.contains([')', ']']);
    if is_bracketed || has_word(previous, &["in", "unit", "units"]) {
        return unit_of_word(word);
    }
    None
}

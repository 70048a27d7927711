//! The names of columns, and the units in them and in titles.

use crate::base::time::nanoseconds_in;

/// Words for the time that a message takes.
pub(crate) const LATENCY: [&str; 7] = ["rtt", "rtts", "latency", "latencies", "ping", "delay", "trip"];
/// Words for the typical one of several measurements.
pub(crate) const TYPICAL: [&str; 5] = ["avg", "average", "mean", "median", "p50"];
/// Other words that can stand where a unit would.
const QUALIFIERS: [&str; 8] = ["max", "measured", "utc", "gmt", "local", "unix", "epoch", "rtt"];
/// Unsupported units that are recognized even without brackets.
const FOREIGN: &str = "km miles hops bytes kb mb kbps mbps gbps rpm ticks cycles jiffies ps cs centiseconds tenths hundredths weeks";

/// Joins the names of columns that together have a time: `date + time`.
pub(super) const JOIN: &str = " + ";

/// The unit in a name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Unit {
    /// So many nanoseconds.
    Time(u64),
    /// Events in so many nanoseconds.
    Rate(u64),
    Percent,
    Unknown(String),
}

/// Splits a name such as `avgRtt (ms)` into words in lower case.
pub(crate) fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    for c in name.chars() {
        // The length keeps `mS` whole.
        if c.is_uppercase() && spaced.chars().rev().take(2).filter(|c| c.is_lowercase()).count() == 2 {
            spaced.push(' ');
        }
        spaced.push(if c.is_alphanumeric() { c } else { ' ' });
    }
    spaced.split_whitespace().map(str::to_lowercase).collect()
}

pub(crate) fn has_word(name: &str, among: &[&str]) -> bool {
    words(name).iter().any(|word| among.contains(&word.as_str()))
}

/// Returns the words of a name without its unit: `start` for `Start (UTC)` and `start_ms`.
pub(crate) fn stem(name: &str) -> Vec<String> {
    let (outside, _) = split_brackets(name);
    let mut stem = words(outside);
    if matches!(unit_of_name(outside), Some(Unit::Time(_))) {
        stem.retain(|word| time_unit(word).is_none());
    }
    stem
}

/// Returns the column that has a name, if need be in another case or with a unit.
pub fn find(header: &[String], name: &str) -> Option<usize> {
    let wanted = words(name);
    (header.iter().position(|cell| cell == name))
        .or_else(|| header.iter().position(|cell| cell.eq_ignore_ascii_case(name)))
        .or_else(|| header.iter().position(|cell| !wanted.is_empty() && stem(cell) == wanted))
}

/// Returns whether a row has the name of a column, or all the names that it joins.
pub fn has_column(row: &[String], name: &str) -> bool {
    find(row, name).is_some() || name.split(JOIN).all(|part| find(row, part).is_some())
}

/// Returns whether a column has the lengths of intervals, and not their ends.
pub fn is_duration(name: &str) -> bool {
    let stem = stem(name).concat();
    ["duration", "downtime", "length", "ttr"].iter().any(|word| stem.ends_with(word))
        && !has_word(name, &["end"])
}

/// Returns whether a row or a column sums up the others.
pub(crate) fn is_total(name: &str) -> bool {
    ["total", "grand total", "sum", "average", "mean"].iter().any(|word| name.eq_ignore_ascii_case(word))
}

/// Returns whether a column is clearly named for the ends of intervals.
pub(super) fn is_end(name: &str) -> bool {
    const ENDS: &str = "end ends ended endtime stop stopped finish finished to until up resolved recovered restored repaired fixed closed";
    let mut words = stem(name);
    words.retain(|word| !["time", "timestamp", "t", "outage", "incident"].contains(&word.as_str()));
    match &words[..] {
        [word] => ENDS.split(' ').any(|end| end == word),
        // `resolved at` is an end, and `resolved after` is not.
        words => words.last().is_some_and(|last| last == "at"),
    }
}

/// Returns whether a name or a title mentions a common time zone other than UTC.
pub(super) fn has_zone(text: &str) -> bool {
    const ZONES: &str = "local cet cest eet eest bst ist jst aest est edt cst cdt mst mdt pst pdt";
    let has_offset = ["UTC+", "UTC-", "GMT+", "GMT-"].iter().any(|offset| text.contains(offset));
    has_offset || has_word(text, &Vec::from_iter(ZONES.split(' ')))
}

/// Returns the nanoseconds in a unit, in any case.
pub(super) fn time_unit(word: &str) -> Option<u64> {
    nanoseconds_in(match word.to_lowercase().as_str() {
        "hrs" => "h",
        "sekunden" | "secondes" | "segundos" => "s",
        "millisekunden" | "millisecondes" | "milisegundos" => "ms",
        "msecs" | "millis" | "millisec" => "ms",
        "usec" | "usecs" | "µsec" | "μsec" | "micros" | "microsec" => "us",
        "nsec" | "nsecs" | "nanos" | "nanosec" => "ns",
        other => other,
    })
}

/// Returns the symbol of the unit that has so many nanoseconds.
pub(crate) fn symbol(unit: u64) -> &'static str {
    let mut symbols = ["d", "h", "min", "s", "ms", "us", "ns"].into_iter();
    symbols.find(|symbol| nanoseconds_in(symbol) == Some(unit)).unwrap_or_default()
}

pub(super) fn unit_of_word(word: &str) -> Option<Unit> {
    if FOREIGN.split(' ').any(|foreign| foreign == word) {
        return Some(Unit::Unknown(word.to_string()));
    }
    time_unit(word).map(Unit::Time)
}

fn split_brackets(name: &str) -> (&str, &str) {
    name.split_once(['(', '[']).unwrap_or((name, ""))
}

fn is_qualifier(word: &str) -> bool {
    TYPICAL.contains(&word) || QUALIFIERS.contains(&word) || word.contains(char::is_numeric)
}

/// Returns the unit in the name of a column of numbers: `RTT (Seconds)`, `rtt_usec`, or R's `Latency.s.`.
pub(crate) fn unit_of_name(name: &str) -> Option<Unit> {
    let (outside, inside) = split_brackets(name);
    // A multiple such as `0.1 ms` or `10^-3 s` must not pass for its unit.
    if let Some((factor, rest)) = inside.split_once(' ')
        && (factor.parse::<f64>().is_ok() || factor.contains(['^', '×']))
        && time_unit(rest.trim_end_matches([')', ']'])).is_some()
    {
        return Some(Unit::Unknown(inside.to_string()));
    }

    let mut bracketed = words(inside);
    bracketed.retain(|word| !is_qualifier(word));

    // In `RTT (min, ms)`, the last word is the unit.
    let unit = bracketed.iter().rev().find_map(|word| unit_of_word(word));
    match unit.or_else(|| unit_without_brackets(outside)) {
        Some(Unit::Time(unit)) if is_rate(name) => Some(Unit::Rate(unit)),
        None if name.contains('%') && !name.contains(char::is_numeric) => Some(Unit::Percent),
        // Several words in brackets are a remark, and so is an acronym such as `CET`.
        None if bracketed.len() == 1 && inside.contains(char::is_lowercase) => {
            bracketed.pop().map(Unit::Unknown)
        }
        unit => unit,
    }
}

fn unit_without_brackets(name: &str) -> Option<Unit> {
    let mut words = words(name);
    words.retain(|word| !is_qualifier(word));
    for (from_end, word) in words.iter().rev().enumerate() {
        let can_be_unit = match word.as_str() {
            // `latency_min` is a minimum. R writes `latency (min)` as `latency..min.`.
            "min" => from_end == 0 && (name.ends_with('.') || (words.len() > 1 && !has_word(name, &LATENCY))),
            // As in `us_east` and `time_of_day`.
            "s" | "us" | "d" | "h" | "day" | "hour" | "minute" | "second" => {
                from_end == 0 && !has_word(name, &["of"])
            }
            _ => true,
        };
        if can_be_unit && let Some(unit) = unit_of_word(word) {
            return Some(unit);
        }
    }
    None
}

/// `requests/s` is a rate, but `time/s` is a time in seconds.
fn is_rate(name: &str) -> bool {
    let words = words(&name.replace('/', " per "));
    let divides_by_time = words.windows(2).any(|pair| pair[0] == "per" && time_unit(&pair[1]).is_some());
    divides_by_time && !is_about_time(name)
}

fn is_about_time(name: &str) -> bool {
    has_word(name, &LATENCY) || has_word(name, &["t", "time", "times", "start", "end", "duration", "unit"])
}

/// Returns the unit in the corner of a matrix. `Region(s)` and `us-east` describe the rows instead.
pub(crate) fn unit_of_corner(corner: &str) -> Option<Unit> {
    if is_about_time(corner) {
        let last = corner.rsplit(' ').next().unwrap_or(corner);
        let is_plural = last.len() > 3 && last.ends_with("(s)") && !is_about_time(last);
        if is_plural || ["US", "(US)"].contains(&last) {
            return unit_of_name(&corner[..corner.len() - last.len()]);
        }
        return unit_of_name(corner);
    }
    let words = words(corner);
    let mut clear = words
        .iter()
        .filter(|word| corner == *word || word.len() > 2 || ["ms", "ns"].contains(&word.as_str()));
    clear.find_map(|word| unit_of_word(word)).or_else(|| unit_of_title(corner))
}

/// Returns the unit of a sentence, which is in brackets or follows `in` or `Unit:`.
pub(super) fn unit_of_title(title: &str) -> Option<Unit> {
    let mut previous = "";
    for token in title.split_whitespace() {
        let word = token.trim_matches(|c: char| !c.is_alphanumeric());
        let is_bracketed = token.starts_with(['(', '[']) && token.contains([')', ']']);
        if (is_bracketed || has_word(previous, &["in", "unit", "units"]))
            && word != "US"
            && let Some(unit) = unit_of_word(word)
        {
            return Some(unit);
        }
        // A pivot table of pandas has the name of its values above the header.
        if word.contains('_')
            && has_word(word, &LATENCY)
            && let Some(unit) = unit_without_brackets(word)
        {
            return Some(unit);
        }
        previous = token;
    }
    None
}

/// Returns whether a cell can be part of a row of units.
pub(super) fn is_unit(cell: &str) -> bool {
    let word = cell.trim_matches(['(', ')', '[', ']']);
    ["", "-", "%"].contains(&word)
        || unit_of_word(&word.to_lowercase()).is_some()
        || (is_rate(word) && !word.contains([' ', '_']))
}

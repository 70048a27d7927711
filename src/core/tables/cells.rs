//! The values of single cells: numbers, durations, missing values and placeholders.

use super::calendar::{self, DAY, Order};
use super::keys::{Keys, as_list};
use super::reading::Reading;
use super::units::time_unit;
use crate::base::time::parse_span;
use std::borrow::Cow;
use std::net::{IpAddr, SocketAddr};

/// How spreadsheets, databases, Python and R write a missing value.
const MISSING: [&str; 14] =
    ["", "-", "–", "—", "n/a", "#n/a", "na", "nan", "nat", "null", "none", "#value!", "#div/0!", "#ref!"];

/// Spaces that can separate thousands.
const SPACES: [char; 3] = [' ', '\u{a0}', '\u{202f}'];

pub(crate) fn is_missing(cell: &str) -> bool {
    MISSING.iter().any(|missing| cell.eq_ignore_ascii_case(missing))
}

/// Returns whether a cell begins like a number or is a date. A misspelt value must not pass as a name.
pub(crate) fn is_value(cell: &str) -> bool {
    let begins_like_number = cell.trim_start_matches(['+', '-', '.', '[']).starts_with(char::is_numeric);
    (begins_like_number || is_date(cell)) && !is_address(cell)
}

/// Returns whether a cell is an IP address, with or without a port. It is a name, although it begins with a digit.
pub(super) fn is_address(cell: &str) -> bool {
    cell.parse::<IpAddr>().is_ok() || cell.parse::<SocketAddr>().is_ok()
}

pub(crate) fn is_text(cell: &str) -> bool {
    !is_value(cell) && !is_missing(cell)
}

pub(crate) fn is_date(cell: &str) -> bool {
    calendar::since_1970(cell, Order::MonthFirst).is_some()
}

/// Returns the sign of a cell, its digits with their marks, and the rest.
fn parts(cell: &str) -> (&str, &str, &str) {
    let (sign, unsigned) = cell.split_at(usize::from(cell.starts_with(['+', '-'])));
    let end = unsigned.find(|c: char| !c.is_ascii_digit() && c != '.' && c != ',' && !SPACES.contains(&c));
    let digits = unsigned[..end.unwrap_or(unsigned.len())].trim_end();
    (sign, digits, &unsigned[digits.len()..])
}

/// Returns whether `mark` can separate the thousands of a whole number, as in `1.234`.
pub(super) fn is_grouped(digits: &str, mark: char) -> bool {
    let Some((first, rest)) = digits.split_once(mark) else { return false };
    (1..=3).contains(&first.len())
        && first != "0"
        && rest.split(mark).all(|group| group.len() == 3)
        && digits.chars().all(|c| c == mark || c.is_ascii_digit())
}

/// Returns whether a cell is a number that certainly has a decimal comma, such as `0,5`.
pub(super) fn has_decimal_comma(cell: &str) -> bool {
    let (_, digits, _) = parts(cell);
    let Some((_, fraction)) = digits.split_once(',') else { return false };
    !fraction.is_empty() && fraction.bytes().all(|byte| byte.is_ascii_digit()) && !is_grouped(digits, ',')
}

/// Returns a cell with a decimal point and without separators of thousands. Fails if its only mark can be either.
pub(crate) fn normalize(cell: &str, decimal_mark: char) -> Result<Cow<'_, str>, String> {
    let (sign, digits, rest) = parts(cell);
    let has_groups = digits.contains(SPACES) || digits.find('.') != digits.rfind('.');
    if decimal_mark == '.' && !digits.contains(',') && !has_groups {
        return Ok(cell.into());
    }

    let mut whole = digits;
    let mut fraction = String::new();
    if let Some(mark) = digits.chars().rfind(|c| ['.', ','].contains(c))
        && let Some((before, after)) = digits.split_once(mark)
        && !after.contains(mark)
    {
        if mark != decimal_mark && is_grouped(digits, mark) {
            let name = if mark == ',' { "comma" } else { "point" };
            return Err(format!(
                "`{cell}` can mean {before}{after} or {before}.{after}: write it without the {name}"
            ));
        }
        whole = before;
        fraction = format!(".{after}");
    }

    let whole = match whole.chars().find(|c| !c.is_ascii_digit()) {
        Some(mark) if is_grouped(whole, mark) => whole.replace(mark, ""),
        _ => whole.to_string(),
    };
    Ok(format!("{sign}{whole}{fraction}{rest}").into())
}

/// Returns whether a cell is a number without a unit.
pub(crate) fn is_bare(cell: &str, decimal_mark: char) -> bool {
    normalize(cell, decimal_mark).is_ok_and(|text| text.parse().is_ok_and(f64::is_finite))
}

/// Parses a normalized cell that has its own unit, such as `0.08 s`, `1m30s` or `0:01:30`, as nanoseconds.
pub(crate) fn duration(cell: &str) -> Option<i128> {
    if let Ok(exact) = parse_span(cell) {
        return Some(exact.as_nanos() as i128);
    }
    if let Some(time) = calendar::time_of_day(cell).or_else(|| calendar::days_and_time(cell)) {
        return Some(time);
    }

    let number = cell.trim_end_matches(char::is_alphabetic);
    let unit = time_unit(&cell[number.len()..])?;
    let nanoseconds = number.trim_end().parse::<f64>().ok()? * unit as f64;
    if !(0.0..u64::MAX as f64).contains(&nanoseconds) {
        return None;
    }
    Some(nanoseconds.round() as i128)
}

/// Returns the error for a cell that is no time.
pub(crate) fn not_a_time(cell: &str, expected: &str) -> String {
    if cell.starts_with('-') {
        return format!(
            "`{cell}` is negative; if it is a placeholder, leave the cell empty, or set `missing = [{cell:?}]`"
        );
    }
    format!("`{cell}` is not a time: expected {expected}")
}

/// Dates from this one on stand for "never".
const YEAR_2099: i128 = 47_117 * DAY;

/// Returns whether programs write this value when they have none.
fn is_placeholder(cell: &str, value: f64) -> bool {
    // Time zero is on another hour in each zone.
    let is_zero = value <= 0.0 || (value < DAY as f64 && cell.contains("1970"));
    let is_never = value >= YEAR_2099 as f64;
    if (is_zero || is_never) && is_date(cell) {
        return true;
    }
    let (sign, digits, _) = parts(cell);
    let (whole, fraction) = digits.split_once(['.', ',']).unwrap_or((digits, ""));
    // `999.42` was measured.
    if !fraction.trim_start_matches('9').trim_start_matches('0').is_empty() {
        return false;
    }
    let is_nines = whole.len() >= 3 && whole.bytes().all(|digit| digit == b'9');
    is_nines || (sign == "-" && whole == "1") || ["65535", "2147483647", "4294967295"].contains(&whole)
}

/// Finds values such as 9999 that are far from all others.
#[derive(Default)]
pub(crate) struct Placeholders<'t> {
    suspects: Vec<(usize, &'t str, f64)>,
    /// The range of zero and the other values.
    min: f64,
    max: f64,
}

impl<'t> Placeholders<'t> {
    pub(crate) fn add(&mut self, line: usize, cell: &'t str, value: f64) {
        if is_placeholder(cell, value) {
            self.suspect(line, cell, value);
        } else {
            self.min = self.min.min(value);
            self.max = self.max.max(value);
        }
    }

    pub(crate) fn suspect(&mut self, line: usize, cell: &'t str, value: f64) {
        self.suspects.push((line, cell, value));
    }

    fn is_far(&self, cell: &str, value: f64) -> bool {
        // A log can count from the first day of 1970.
        if value.abs() < DAY as f64 && is_date(cell) {
            return self.max > (365 * DAY) as f64;
        }
        value <= 2.0 * self.min || value > 2.0 * self.max
    }

    pub(crate) fn report(&self, keys: &Keys, reading: &mut Reading) {
        if keys.missing.is_some() {
            return;
        }
        let far = self.suspects.iter().filter(|(_, cell, value)| self.is_far(cell, *value));
        let cells = Vec::from_iter(far.map(|(line, cell, _)| (*line, *cell)));
        let list = as_list(cells.iter().map(|(_, cell)| *cell));
        reading.doubt(
            &cells,
            "looks like a placeholder",
            &format!("set `missing = {list}` if it stands for no value, or `missing = []` if it is a value"),
        );
    }
}

/// Returns a cell that continues a time, such as `p.m.` or `Z`, in the form that dates have.
pub(super) fn as_suffix(cell: &str) -> &str {
    let is_any = |forms: &[&str]| forms.iter().any(|form| cell.eq_ignore_ascii_case(form));
    if is_any(&["am", "a.m."]) {
        "AM"
    } else if is_any(&["pm", "p.m."]) {
        "PM"
    } else if is_any(&["utc", "gmt", "z", "etc/utc", "+00:00", "+0000", "+00", "0"]) {
        "UTC"
    } else {
        cell
    }
}

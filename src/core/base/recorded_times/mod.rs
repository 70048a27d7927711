//! Columns of recorded times, for the requests and failures of scenario files. Internal.
//!
//! A trace can have millions of rows, and the crate that reads scenarios is built without optimization.

mod calendar;

use super::table::{Row, remove_index};
use super::time::{Duration, LONGEST, format_span, parse_span};
use calendar::{DAY, Order, SECOND};
use std::borrow::Cow;

/// The line of a problem, and the problem.
pub type Flaw = (usize, String);

/// Returns the rows of a table, without a column of row numbers.
pub fn rows(table: &str) -> Vec<Row> {
    let mut rows = super::table::rows(table);
    remove_index(&mut rows, 1);
    rows
}

/// Returns whether a text is a date.
pub fn is_date(text: &str) -> bool {
    calendar::since_1970(text, Order::MonthFirst).is_some()
}

/// What a time counts from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Origin {
    Epoch,
    Midnight,
    Start,
}

/// The times of some cells.
#[derive(Debug)]
pub struct Times {
    origin: Origin,
    nanoseconds: Vec<i128>,
    /// Whether the dates can be month/day or day/month. Both give the same differences.
    is_ambiguous: bool,
}

/// The start of a run on the clock of a table.
#[derive(Clone, Copy, Debug)]
pub struct Start {
    origin: Origin,
    nanoseconds: i128,
    is_ambiguous: bool,
}

const AMBIGUOUS: &str = "the dates can be month/day or day/month: write them like 2026-12-24";

/// The place of the times in a table.
#[derive(Clone, Copy, Debug)]
pub struct Cells<'t> {
    /// The text of the table.
    pub table: &'t str,
    /// Its rows below the header.
    pub rows: &'t [Row],
    /// The columns with times.
    pub columns: &'t [usize],
}

impl Times {
    /// Parses cells, row by row. `unit` is that of bare numbers, and `unit_key` names the key that sets it.
    pub fn parse(cells: Cells<'_>, unit: Option<Duration>, unit_key: &str) -> Result<Times, Flaw> {
        let Cells { table, rows, columns } = cells;
        // If commas separate the columns, text in quotes says nothing about the numbers in others.
        let all_tell = table.contains(';') || table.contains('\t');
        let tells = |at: usize| all_tell || columns.contains(&at);
        let has_decimal_comma = rows
            .iter()
            .any(|row| row.cells.iter().enumerate().any(|(at, cell)| tells(at) && has_decimal_comma(cell)));

        let unit = unit.map(|unit| unit.as_nanos() as i128);
        let format = Format { unit, unit_key, has_decimal_comma, order: Order::MonthFirst };
        let month_first = format.parse_all(cells);
        if !table.contains('/')
            || rows.first().is_none_or(|row| !calendar::needs_order(cell(row, columns[0])))
        {
            return month_first;
        }

        // Only the whole column tells whether `03/04/2026` is in March.
        match (month_first, Format { order: Order::DayFirst, ..format }.parse_all(cells)) {
            (Ok(one), Ok(other)) if !one.differences().eq(other.differences()) => {
                Err((rows[0].line, AMBIGUOUS.to_string()))
            }
            (Ok(one), Ok(other)) => Ok(Times { is_ambiguous: one.nanoseconds != other.nanoseconds, ..one }),
            (Ok(times), _) | (_, Ok(times)) => Ok(times),
            (Err(one), Err(other)) => Err(one.max(other)),
        }
    }

    fn differences(&self) -> impl Iterator<Item = i128> {
        self.nanoseconds.windows(2).map(|pair| pair[1] - pair[0])
    }

    /// Returns the start of a run of this `duration`. It is that of an `earlier` table with the same kind of times, or else the first date.
    pub fn start(&self, duration: Duration, earlier: Option<Start>) -> Result<Start, &'static str> {
        if let Some(start) = earlier.filter(|start| start.origin == self.origin) {
            return if start.is_ambiguous || self.is_ambiguous { Err(AMBIGUOUS) } else { Ok(start) };
        }

        let earliest = self.nanoseconds.iter().copied().min().unwrap_or_default();
        let nanoseconds = match self.origin {
            Origin::Epoch => earliest,
            // `10:00:05` is a time of day, unless the run is long enough to reach it.
            Origin::Midnight if earliest >= duration.as_nanos() as i128 => earliest,
            Origin::Midnight | Origin::Start => 0,
        };
        Ok(Start { origin: self.origin, nanoseconds, is_ambiguous: self.is_ambiguous })
    }

    /// Returns the times since the start, from zero to the longest duration that a scenario can have.
    pub fn since(&self, start: Start) -> Vec<Duration> {
        let since_start = |time: &i128| (time - start.nanoseconds).clamp(0, LONGEST.into()) as u64;
        self.nanoseconds.iter().map(since_start).map(Duration::from_nanos).collect()
    }

    /// Like [`since`](Self::since), in ascending order.
    pub fn sorted(&self, start: Start) -> Vec<Duration> {
        let mut times = self.since(start);
        times.sort_unstable();
        times
    }

    fn push(&mut self, origin: Origin, time: i128) -> Result<(), &'static str> {
        match (self.nanoseconds.last(), self.origin, origin) {
            (None, ..) => self.origin = origin,
            // Python writes the days of a duration only from the first one on.
            (_, Origin::Midnight, Origin::Start) => self.origin = origin,
            (_, known, _) if (known == Origin::Epoch) != (origin == Origin::Epoch) => {
                return Err("some times have a date and others do not");
            }
            _ => {}
        }
        self.nanoseconds.push(time);
        Ok(())
    }
}

/// Joins the cells of a table with one column, where a comma separates nothing: `10:15:00,500`. Refuses the surplus cells of others.
pub fn fit(rows: &mut [Row], width: usize) -> Result<(), Flaw> {
    for row in rows.iter_mut().filter(|row| row.cells.len() > width) {
        if width > 1 {
            return Err((
                row.line,
                "more cells than the header: text with separators needs quotes".to_string(),
            ));
        }
        row.cells = vec![row.cells.join(",")];
    }
    Ok(())
}

/// Formats times for [`Times::parse`], with a separator between them.
pub fn join(times: &[Duration], separator: &str) -> String {
    let mut text = String::new();
    for time in times {
        text += if text.is_empty() { "" } else { separator };
        text += &format_span(*time);
    }
    text
}

fn cell(row: &Row, column: usize) -> &str {
    row.cells.get(column).map_or("", String::as_str)
}

/// How a table writes its times.
#[derive(Clone, Copy)]
struct Format<'k> {
    /// In nanoseconds.
    unit: Option<i128>,
    unit_key: &'k str,
    has_decimal_comma: bool,
    order: Order,
}

impl Format<'_> {
    fn parse_all(self, Cells { rows, columns, .. }: Cells<'_>) -> Result<Times, Flaw> {
        let mut times = Times { origin: Origin::Start, nanoseconds: Vec::new(), is_ambiguous: false };
        for (row, column) in rows.iter().flat_map(|row| columns.iter().map(move |column| (row, *column))) {
            let (origin, time) = self.parse(cell(row, column)).map_err(|problem| (row.line, problem))?;
            // Rows with several times can overlap, and need no order.
            let goes_back = times.nanoseconds.last().is_some_and(|last| last - time > DAY / 2);
            if goes_back && origin == Origin::Midnight && columns.len() == 1 {
                let problem =
                    "the time goes back by more than 12 hours: times across midnight need their dates";
                return Err((row.line, problem.to_string()));
            }
            times.push(origin, time).map_err(|problem| (row.line, problem.to_string()))?;
        }
        Ok(times)
    }

    fn parse(self, cell: &str) -> Result<(Origin, i128), String> {
        if let Some(time) = calendar::since_1970(cell, self.order) {
            return Ok((Origin::Epoch, time));
        }
        if let Some(time) = calendar::time_of_day(cell) {
            return Ok((Origin::Midnight, time));
        }
        if let Some(time) = calendar::days_and_time(cell) {
            return Ok((Origin::Start, time));
        }

        let text = without_exponent(with_decimal_point(cell, self.has_decimal_comma)?);
        let (whole, fraction) = text.split_once('.').unwrap_or((&text, ""));
        let fits = whole.len() <= 19 && whole.len() + fraction.len() > 0;
        if !fits || !whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit()) {
            let expected = "expected a date and a time such as 2026-12-24T10:15:00.5Z, the time since 1970, or the time since \
                            the start with a unit, such as 1.5s";
            let offset = parse_span(&text).map_err(|_| format!("`{cell}` is not a time: {expected}"))?;
            return Ok((Origin::Start, offset.as_nanos() as i128));
        }

        // From 2001 to 2286, the number of digits gives the unit.
        let implied = matches!(whole.len(), 10 | 13 | 16 | 19).then(|| 10i128.pow(19 - whole.len() as u32));
        let Some(unit) = self.unit.or(implied) else {
            return Err(format!("`{cell}` has no unit: set {} to d, h, min, s, ms, us or ns", self.unit_key));
        };
        let time = whole.parse::<i128>().unwrap_or_default() * unit + calendar::fraction_of(unit, fraction);
        if time < 1_000_000_000 * SECOND {
            return Ok((Origin::Start, time));
        }
        // A spreadsheet saves a long number as it shows it.
        match cell.split_once(['e', 'E']) {
            Some((digits, _)) if digits.len() < 10 => {
                Err(format!("`{cell}` has lost most of its digits: export whole numbers"))
            }
            _ => Ok((Origin::Epoch, time)),
        }
    }
}

/// Writes out a number such as `5E-01`.
fn without_exponent(text: Cow<'_, str>) -> Cow<'_, str> {
    let number = text.contains(['e', 'E']).then(|| text.parse::<f64>().ok()).flatten();
    number.map_or(text, |number| number.to_string().into())
}

/// Returns the digits on both sides of a mark in a number, which can have a unit.
fn around(mark: char, cell: &str) -> Option<(&str, &str)> {
    let number = cell.trim_end_matches(|c: char| !c.is_ascii_digit());
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    number.split_once(mark).filter(|(whole, rest)| is_digits(whole) && is_digits(rest))
}

/// Returns whether a mark between these digits can separate thousands, as in `1.234`.
fn is_ambiguous((whole, rest): &(&str, &str)) -> bool {
    whole.len() <= 3 && *whole != "0" && rest.len() == 3
}

/// Returns whether a cell is a number that certainly has a decimal comma, such as `0,5`.
fn has_decimal_comma(cell: &str) -> bool {
    around(',', cell).is_some_and(|digits| !is_ambiguous(&digits))
}

/// Returns a cell with a decimal point. Fails if the mark in it can separate thousands.
fn with_decimal_point(cell: &str, has_decimal_comma: bool) -> Result<Cow<'_, str>, String> {
    let (other, name) = if has_decimal_comma { ('.', "point") } else { (',', "comma") };
    match around(other, cell).filter(is_ambiguous) {
        Some((whole, rest)) => {
            Err(format!("`{cell}` can mean {whole}{rest} or {whole}.{rest}: write it without the {name}"))
        }
        None if has_decimal_comma => Ok(cell.replace(',', ".").into()),
        None => Ok(cell.into()),
    }
}

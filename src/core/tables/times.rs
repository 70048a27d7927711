//! Columns of recorded times, and the clock that all of them share.
//!
//! A trace can have millions of rows, and the crate that reads scenarios is built without optimization.

use super::calendar::{self, DAY, Order, SECOND, TimeZero};
use super::cells::{self, Placeholders, is_date, is_missing, normalize, not_a_time};
use super::doubts;
use super::keys::Keys;
use super::layout::Table;
use super::names::{self, is_duration};
use super::reading::{Flaw, Range, Reading, Values};
use super::units::symbol;
use crate::base::time::{Duration, LONGEST, format_span, nanoseconds_of};
use std::borrow::Cow;

const EXPECTED: &str = "a date and a time such as 2026-12-24T10:15:00.5Z, a time of day with seconds, the time since \
                        1970, or the time since the start with a unit, such as 1.5s";
const AMBIGUOUS: &str = "the dates can be month/day or day/month: write them like 2026-12-24";

/// Numbers in this range count from 1970. It lasts from 2001 to the year 10000.
const UNIX_TIMES: std::ops::Range<i128> = 1_000_000_000 * SECOND..253_402_300_800 * SECOND;

/// The times of one column, or the starts and ends of intervals.
#[derive(Clone, Debug, Default)]
pub struct Times {
    origin: TimeZero,
    /// Row by row. Only an end can be missing.
    nanoseconds: Vec<Option<i128>>,
    /// Whether the dates can be month/day or day/month. Both give the same differences.
    is_ambiguous: bool,
    /// The line of the first row.
    line: usize,
    labels: Vec<String>,
    pub(crate) units: Vec<&'static str>,
}

impl Times {
    /// Parses one or two columns, and removes the rows without a value in the first.
    pub fn parse(
        table: &mut Table,
        columns: &[usize],
        keys: &Keys,
        reading: &mut Reading,
    ) -> Result<Times, Flaw> {
        // A table in a failure file no longer has the ignored columns.
        for name in &keys.ignore {
            if let Some(column) = names::find(&table.header.cells, name) {
                table.clear(column, |_| true);
            }
        }
        table.require(columns[0], reading)?;

        let decimal_mark = table.decimal_mark(columns);
        let mut formats = Vec::new();
        for &column in columns {
            let is_duration = !formats.is_empty()
                && keys.has_durations.unwrap_or_else(|| is_duration(table.header.cell(column)));
            if !is_duration {
                add_dates(table, column);
            }
            table.clear(column, |cell| keys.is_missing(cell));

            // A unit only applies to bare numbers, so `Start (CET)` above dates is no error.
            let mut stated = Vec::new();
            if table.cells(column).any(|cell| cells::is_bare(cell, decimal_mark)) {
                stated.extend(table.units_of(column).into_iter().chain(table.common_units()));
            }
            let unit = table.agreed_unit(&stated, keys.unit.map(nanoseconds_of), reading);
            formats.push(Format { column, unit, decimal_mark, is_duration });
        }

        // The rows that the keys leave out need no warning.
        table.require(columns[0], &mut Reading::default())?;
        if let ([_, end], Some(true)) = (columns, keys.skips_open) {
            table.require(*end, &mut Reading::default())?;
        }
        reading.rows = table.rows.len();

        let times = Times::in_either_order(table, &formats)?;
        times.report_placeholders(table, &formats, keys, reading);
        times.report_gaps(table, columns, reading);
        doubts::report(table, columns, times.origin, keys, reading);
        Ok(times)
    }

    fn in_either_order(table: &Table, formats: &[Format]) -> Result<Times, Flaw> {
        let month_first = Times::in_order(table, formats, Order::MonthFirst);
        if !formats.iter().any(|format| table.cells(format.column).any(calendar::needs_order)) {
            return month_first;
        }

        // Only the whole column tells whether `03/04/2026` is in March.
        match (month_first, Times::in_order(table, formats, Order::DayFirst)) {
            (Ok(one), Ok(other)) if !one.differences().eq(other.differences()) => {
                Err((one.line, AMBIGUOUS.to_string()))
            }
            (Ok(one), Ok(other)) => Ok(Times { is_ambiguous: one.nanoseconds != other.nanoseconds, ..one }),
            (Ok(times), _) | (_, Ok(times)) => Ok(times),
            (Err(one), Err(other)) => Err(one.max(other)),
        }
    }

    fn in_order(table: &Table, formats: &[Format], order: Order) -> Result<Times, Flaw> {
        let labels = formats.iter().map(|format| table.label(format.column)).collect();
        let mut times = Times { line: table.rows[0].line, labels, ..Times::default() };
        for row in &table.rows {
            for format in formats {
                times.push(row.cell(format.column), format, order).map_err(|problem| (row.line, problem))?;
            }
        }
        Ok(times)
    }

    fn push(&mut self, cell: &str, format: &Format, order: Order) -> Result<(), String> {
        if is_missing(cell) {
            self.nanoseconds.push(None);
            return Ok(());
        }
        let (origin, time, unit) = format.parse(cell, order)?;
        if !self.units.contains(&unit) {
            self.units.push(unit);
        }

        let previous = self.nanoseconds.last().copied().flatten();
        if format.is_duration && origin != TimeZero::Epoch {
            self.nanoseconds.push(previous.map(|start| start + time));
            return Ok(());
        }

        // Intervals can overlap, and need no order.
        let goes_back = previous.is_some_and(|previous| previous - time > DAY / 2);
        if goes_back && origin == TimeZero::Midnight && self.labels.len() == 1 {
            return Err(
                "the time goes back by more than 12 hours: times across midnight need their dates".into()
            );
        }

        // Python writes the days of a duration only from the first one on.
        if self.nanoseconds.is_empty() || (self.origin == TimeZero::Midnight && origin == TimeZero::Start) {
            self.origin = origin;
        }
        if (self.origin == TimeZero::Epoch) != (origin == TimeZero::Epoch) {
            let is_end = self.nanoseconds.len() % self.labels.len() == 1;
            let advice =
                if is_end { "; for a column of lengths, set `last_column = \"duration\"`" } else { "" };
            return Err(format!(
                "some times have a date and others do not: `{cell}` differs from those before it{advice}"
            ));
        }
        self.nanoseconds.push(Some(time));
        Ok(())
    }

    fn report_placeholders(&self, table: &Table, formats: &[Format], keys: &Keys, reading: &mut Reading) {
        let mut instants = Placeholders::default();
        let mut durations = Placeholders::default();
        let mut missing = Vec::new();
        for (row, times) in table.rows.iter().zip(self.nanoseconds.chunks(formats.len())) {
            for (format, time) in formats.iter().zip(times) {
                let cell = row.cell(format.column);
                match (*time, times[0]) {
                    // A duration is far from other durations, although its end is near the other times.
                    (Some(end), Some(start)) if format.is_duration && !is_date(cell) => {
                        durations.add(row.line, cell, (end - start) as f64);
                    }
                    (Some(time), _) => instants.add(row.line, cell, time as f64),
                    (None, _) if cell.is_empty() || keys.skips_open.is_some() => {}
                    (None, _) => missing.push((row.line, cell)),
                }
            }
        }
        instants.report(keys, reading);
        durations.report(keys, reading);
        reading.warn_of(&missing, "is a missing value, so the outage lasts to the end of the run");
    }

    /// Refuses the times between requests. Times since the start would rise from row to row.
    fn report_gaps(&self, table: &Table, columns: &[usize], reading: &mut Reading) {
        let [column] = *columns else { return };
        let name = table.header.cell(column);
        if self.origin == TimeZero::Start
            && doubts::names_gaps(name)
            && self.differences().any(|gap| gap <= 0)
        {
            reading.doubt(
                &[(table.header.line, name)],
                "seems to count from the previous row, but times count from the start of the run",
                "add a column of such times, and name it in `column`",
            );
        }
    }

    fn known(&self) -> impl Iterator<Item = i128> {
        self.nanoseconds.iter().flatten().copied()
    }

    fn differences(&self) -> impl Iterator<Item = i128> {
        self.known().zip(self.known().skip(1)).map(|(one, next)| next - one)
    }

    /// Returns the times since the start of the run, from zero to the longest duration that a scenario can have.
    pub fn in_run(&self, clock: &Clock, reading: &mut Reading) -> Result<Vec<Option<Duration>>, Flaw> {
        if self.is_ambiguous && clock.tables_with_dates > 1 {
            return Err((self.line, AMBIGUOUS.to_string()));
        }
        let start = clock.start(self.origin);
        if self.origin == TimeZero::Midnight && start > 0 && clock.tables_with_dates > 0 {
            let problem = "these times of day need their dates, because another table has dates";
            reading.refusals.push((self.line, problem.to_string()));
        }

        let since_start = |time: i128| Duration::from_nanos((time - start).clamp(0, LONGEST.into()) as u64);
        let times = Vec::from_iter(self.nanoseconds.iter().map(|time| time.map(since_start)));
        let range = Range::of_durations(times.iter().flatten().copied());
        reading.values.push(Values { columns: self.labels.clone(), units: self.units.clone(), range });
        Ok(times)
    }

    /// Like [`in_run`](Self::in_run), in ascending order.
    pub fn sorted(&self, clock: &Clock, reading: &mut Reading) -> Result<Vec<Duration>, Flaw> {
        let mut times = Vec::from_iter(self.in_run(clock, reading)?.into_iter().flatten());
        times.sort_unstable();
        Ok(times)
    }

    /// Returns whether these are dates or times of day, and not durations.
    pub(crate) fn needs_clock(&self) -> bool {
        self.origin != TimeZero::Start
    }

    /// Returns the seconds since the start of the run, which are negative before it. A curve does not set the clock.
    pub(crate) fn on_curve(&self, clock: &Clock) -> Result<Vec<f64>, Flaw> {
        if self.origin == TimeZero::Epoch && clock.tables_with_dates == 0 {
            let problem = "the curve has dates, but no table of requests or outages gives the run a date: \
                           write the times since its start";
            return Err((self.line, problem.to_string()));
        }
        let start = clock.start(self.origin);
        Ok(self.known().map(|time| (time - start) as f64 / SECOND as f64).collect())
    }
}

/// Puts dates before the times of day in a column, if another column has them. The nearest on the left comes first.
fn add_dates(table: &mut Table, column: usize) {
    let Some(first) = table.rows.iter().find(|row| !is_missing(row.cell(column))) else { return };
    let mut others = (0..column).rev().chain(column + 1..first.cells.len());
    let dates = others.find(|at| {
        is_date(first.cell(*at)) && is_date(&format!("{} {}", first.cell(*at), first.cell(column)))
    });
    let Some(dates) = dates else { return };

    for row in table.rows.iter_mut().filter(|row| !is_missing(row.cell(column))) {
        row.cells[column] = format!("{} {}", row.cell(dates), row.cell(column));
    }
}

/// The start of a run, for all tables of its scenario.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Clock {
    date: i128,
    time_of_day: i128,
    tables_with_dates: usize,
}

impl Clock {
    /// Starts a run of this `duration` with the first request, or else with the first outage of any table.
    pub fn new(requests: Option<&Times>, outages: &[&Times], duration: Duration) -> Clock {
        let start = |origin| earliest(requests.as_slice(), origin).or(earliest(outages, origin)).unwrap_or(0);

        // `10:00:05` is a time of day, unless the run is long enough to reach it.
        let mut time_of_day = start(TimeZero::Midnight);
        if time_of_day < duration.as_nanos() as i128 {
            time_of_day = 0;
        }

        let tables_with_dates =
            requests.iter().chain(outages).filter(|it| it.origin == TimeZero::Epoch).count();
        Clock { date: start(TimeZero::Epoch), time_of_day, tables_with_dates }
    }

    fn start(&self, origin: TimeZero) -> i128 {
        match origin {
            TimeZero::Epoch => self.date,
            TimeZero::Midnight => self.time_of_day,
            TimeZero::Start => 0,
        }
    }
}

fn earliest(tables: &[&Times], origin: TimeZero) -> Option<i128> {
    tables.iter().filter(|times| times.origin == origin).flat_map(|times| times.known()).min()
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

/// How a column writes its times.
struct Format {
    column: usize,
    /// The unit of bare numbers, in nanoseconds.
    unit: Option<u64>,
    decimal_mark: char,
    /// Whether it counts from the start of its interval.
    is_duration: bool,
}

impl Format {
    /// Returns a time in nanoseconds, between its origin and the name of its unit.
    fn parse(&self, cell: &str, order: Order) -> Result<(TimeZero, i128, &'static str), String> {
        if let Some(time) = calendar::since_1970(cell, order) {
            return Ok((TimeZero::Epoch, time, "dates"));
        }
        if let Some(time) = calendar::time_of_day(cell) {
            return Ok((TimeZero::Midnight, time, "h:min:s"));
        }

        let text = without_exponent(normalize(cell, self.decimal_mark)?);
        let (whole, fraction) = text.split_once('.').unwrap_or((&text, ""));
        let fits = whole.len() <= 19 && whole.len() + fraction.len() > 0;
        if !fits || !whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit()) {
            let expected = if self.is_duration { "a length such as 90s or 0:01:30" } else { EXPECTED };
            let offset = cells::duration(&text).ok_or_else(|| not_a_time(cell, expected))?;
            return Ok((TimeZero::Start, offset, "durations"));
        }

        let unit = match (self.unit, whole.len()) {
            (Some(unit), _) if i128::from(unit) <= SECOND => unit,
            // From 2001 to 2286, the number of digits gives the unit. Minutes can only be meant for a column of durations.
            (_, digits @ (10 | 13 | 16 | 19)) => 10u64.pow(19 - digits as u32),
            (Some(unit), _) => unit,
            (None, _) => {
                return Err(format!("`{cell}` has no unit: set `unit` to d, h, min, s, ms, us or ns"));
            }
        };
        let time = whole.parse::<i128>().unwrap_or_default() * i128::from(unit)
            + calendar::fraction_of(unit.into(), fraction);
        if time < UNIX_TIMES.start {
            return Ok((TimeZero::Start, time, symbol(unit)));
        }
        if time >= UNIX_TIMES.end {
            return Err(format!("`{cell}` is too large for a time in {}", symbol(unit)));
        }

        // A spreadsheet saves a long number as it shows it.
        if cell.split_once(['e', 'E']).is_some_and(|(digits, _)| digits.len() < 10) {
            return Err(format!("`{cell}` has lost most of its digits: export whole numbers"));
        }
        Ok((TimeZero::Epoch, time, symbol(unit)))
    }
}

/// Writes out a number such as `5E-01`.
fn without_exponent(text: Cow<'_, str>) -> Cow<'_, str> {
    let number = text.contains(['e', 'E']).then(|| text.parse::<f64>().ok()).flatten();
    number.map_or(text, |number| number.to_string().into())
}

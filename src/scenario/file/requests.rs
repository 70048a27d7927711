//! The section `requests` of a scenario: recorded times at which clients send requests.

use super::keys::section;
use crate::did_you_mean::unknown;
use anyhow::{Result, anyhow, bail};
use netsplit::node::NodeId;
use netsplit::table::{Row, rows};
use netsplit::time::{format_span, parse_span};
use netsplit::world::World;
use std::time::Duration;
use toml::Spanned;
use toml::value::{Datetime, Offset};

section! {
    /// The section `requests`.
    pub struct RequestsEntry {
        /// A CSV file relative to the scenario, or the lines of such a file. Required.
        pub times: Spanned<String>,
        /// The name of the column with the times, if there are several.
        column: Option<String>,
        /// The unit of times that are numbers: `"s"`, `"ms"`, `"us"` or `"ns"`.
        unit: Option<Unit>,
        /// The role that sends the requests. Default: the clients of the model.
        pub clients: Option<Spanned<String>>,
    }
}

#[derive(Clone, Copy, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
enum Unit {
    S,
    Ms,
    Us,
    Ns,
}

impl Unit {
    fn nanoseconds(self) -> i128 {
        match self {
            Unit::S => 1_000_000_000,
            Unit::Ms => 1_000_000,
            Unit::Us => 1_000,
            Unit::Ns => 1,
        }
    }
}

/// The line of a problem, and the problem.
type Flaw = (usize, String);

/// A recorded time, in nanoseconds.
#[derive(Clone, Copy)]
enum Recorded {
    /// Since 1970.
    Clock(i128),
    /// Since the start.
    Offset(i128),
}

impl RequestsEntry {
    /// Returns whether the entry contains its times, and not only the name of a file.
    pub fn has_lines(&self) -> bool {
        self.times.get_ref().contains('\n')
    }

    /// Returns the nodes that send the requests: the clients of the given role, or else of the first one of `roles` that has
    /// clients.
    pub fn clients(&self, world: &World, roles: &[&str]) -> Vec<NodeId> {
        let clients = |role: &str| world.role(role).filter(|id| world.is_client(*id)).collect::<Vec<_>>();
        match &self.clients {
            Some(role) => clients(role.get_ref()),
            None => roles.iter().map(|role| clients(role)).find(|all| !all.is_empty()).unwrap_or_default(),
        }
    }

    /// Reads the times before the end of a run from the table in `file`, in order. Also returns the number of later ones.
    pub fn read(&self, file: &str, table: &str, duration: Duration) -> Result<(Vec<Duration>, usize)> {
        let mut times = self.parse(table).map_err(|(line, problem)| anyhow!("{file}:{line}: {problem}"))?;
        let first = times.first().copied().unwrap_or_default();
        let late = times.split_off(times.partition_point(|time| *time < duration));
        if times.is_empty() {
            let (first, end) = (format_span(first), format_span(duration));
            bail!("{file}: no request before the end of the run, at {end}; the first one is at {first}");
        }
        Ok((times, late.len()))
    }

    /// Parses the times of a table, in order. The first of those with a date is the start.
    fn parse(&self, table: &str) -> Result<Vec<Duration>, Flaw> {
        let mut rows = rows(table);
        let Some(first) = rows.first().map(|row| row.line) else {
            return Err((1, "the table is empty".to_string()));
        };
        let (column, headers) = self.column(&rows)?;
        if headers == rows.len() {
            return Err((first, "no times below the header".to_string()));
        }
        let width = rows[..headers].last().map_or(1, |header| header.cells.len());
        let rows = &mut rows[headers..];
        if width == 1 {
            // A comma separates no columns here: `10:15:00,500`.
            rows.iter_mut().for_each(|row| row.cells = vec![row.cells.join(",")]);
        }
        // If commas separate the columns, text in quotes says nothing about the numbers in others.
        let tells = |at: usize| at == column || table.contains([';', '\t']);
        let has_decimal_comma = rows
            .iter()
            .any(|row| row.cells.iter().enumerate().any(|(at, cell)| tells(at) && has_decimal_comma(cell)));
        let parse = |Row { line, cells }: &Row| match cells.get(column) {
            _ if cells.len() > width => {
                Err((*line, "more cells than the header: text with separators needs quotes".to_string()))
            }
            cell => with_decimal_point(cell.map_or("", String::as_str), has_decimal_comma)
                .and_then(|cell| self.parse_time(&cell))
                .map_err(|problem| (*line, problem)),
        };
        let times = rows.iter().map(parse).collect::<Result<Vec<Recorded>, Flaw>>()?;
        let clocks = times.iter().filter_map(|time| match time {
            Recorded::Clock(time) => Some(*time),
            Recorded::Offset(_) => None,
        });
        let (dated, start) = (clocks.clone().count(), clocks.min().unwrap_or_default());
        if dated != 0 && dated != times.len() {
            return Err((first, "some times have a date and others do not".to_string()));
        }
        let since_start = |time: &Recorded| {
            let (Recorded::Clock(time) | Recorded::Offset(time)) = *time;
            Duration::from_nanos(u64::try_from(time - start).unwrap_or(u64::MAX))
        };
        let mut times: Vec<Duration> = times.iter().map(since_start).collect();
        times.sort_unstable();
        Ok(times)
    }

    /// Returns the column with the times, and the number of rows up to the header.
    fn column(&self, rows: &[Row]) -> Result<(usize, usize), Flaw> {
        let first = &rows[0];
        let Some(name) = &self.column else {
            // There may be a title above the names of the columns.
            let is_header = |row: &&Row| !row.cells[0].starts_with(|c: char| c.is_ascii_digit() || c == '[');
            return match rows.iter().take_while(is_header).last() {
                Some(Row { line, cells }) if cells.len() > 1 => {
                    let names = cells.join(", ");
                    Err((*line, format!("several columns: set requests.column to one of {names}")))
                }
                None if rows.iter().any(|row| row.cells.len() > 1) => {
                    let expected =
                        "expected a first line with their names, or with `time` if commas are decimal marks";
                    Err((first.line, format!("several columns without names: {expected}")))
                }
                names => Ok((0, usize::from(names.is_some()))),
            };
        };
        let find = |is: &dyn Fn(&String) -> bool| {
            rows.iter().zip(1..).find_map(|(row, headers)| Some((row.cells.iter().position(is)?, headers)))
        };
        let found = find(&|cell| cell == name).or_else(|| find(&|cell| cell.eq_ignore_ascii_case(name)));
        found.ok_or_else(|| (first.line, unknown("column", name, &first.cells)))
    }

    fn parse_time(&self, cell: &str) -> Result<Recorded, String> {
        if let Ok(offset) = parse_span(cell) {
            return Ok(Recorded::Offset(offset.as_nanos() as i128));
        }
        let expected = "expected a date and a time such as 2026-12-24T10:15:00.5Z, the time since 1970, or the time since \
                        the start with a unit, such as 1.5s";
        let (whole, fraction) = cell.split_once('.').unwrap_or((cell, ""));
        let is_number = !whole.is_empty() && whole.len() <= 19 && fraction.len() <= 9;
        if is_number && [whole, fraction].concat().bytes().all(|byte| byte.is_ascii_digit()) {
            // From 2001 to 2286, the number of digits gives the unit.
            let since_1970 = match whole.len() {
                10 => Some(Unit::S),
                13 => Some(Unit::Ms),
                16 => Some(Unit::Us),
                19 => Some(Unit::Ns),
                _ => None,
            };
            let Some(unit) = self.unit.or(since_1970) else {
                return Err(format!("`{cell}` has no unit: set requests.unit to s, ms, us or ns"));
            };
            let digits = format!("{whole}{fraction:0<9}").parse::<i128>().unwrap_or_default();
            let time = digits * unit.nanoseconds() / 1_000_000_000;
            return Ok(if time < 1_000_000_000_000_000_000 {
                Recorded::Offset(time)
            } else {
                Recorded::Clock(time)
            });
        }
        since_1970(cell).map(Recorded::Clock).ok_or_else(|| format!("`{cell}` is not a time: {expected}"))
    }

    /// Returns the lines of a table with these times, to keep in the text of a scenario.
    pub fn lines(&self, times: &[Duration]) -> String {
        let name = self.column.as_deref().unwrap_or("time").replace('"', "\"\"");
        let lines = times.iter().map(|time| format_span(*time) + "\n");
        [format!("\"{name}\"\n")].into_iter().chain(lines).collect()
    }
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
fn with_decimal_point(cell: &str, has_decimal_comma: bool) -> Result<String, String> {
    let (other, name) = if has_decimal_comma { ('.', "point") } else { (',', "comma") };
    match around(other, cell).filter(is_ambiguous) {
        Some((whole, rest)) => {
            Err(format!("`{cell}` can mean {whole}{rest} or {whole}.{rest}: write it without the {name}"))
        }
        None if has_decimal_comma => Ok(cell.replace(',', ".")),
        None => Ok(cell.to_string()),
    }
}

/// Returns the date and the time of a web server's log, such as `24/Dec/2026:10:15:00 +0000`, in ISO 8601.
fn of_access_log(text: &str) -> Option<String> {
    const MONTHS: [&str; 12] =
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let (date, time) = text.trim_matches(['[', ']']).split_once(':')?;
    let [day, month, year] = date.split('/').collect::<Vec<_>>()[..] else { return None };
    let month = MONTHS.iter().position(|name| *name == month)? + 1;
    Some(format!("{year}-{month:02}-{day}T{time}"))
}

/// Parses a date and a time in ISO 8601. Without a time zone, it is in UTC.
fn since_1970(text: &str) -> Option<i128> {
    let text = text.trim_end_matches("UTC").trim_end_matches("GMT").trim_end().replace(',', ".");
    let text = of_access_log(&text).unwrap_or(text).replace(" +", "+").replace(" -", "-");
    // PostgreSQL writes `+00`.
    let has_hours = text.len() > 16
        && text.is_char_boundary(text.len() - 3)
        && text[text.len() - 3..].starts_with(['+', '-']);
    let text = if has_hours { text + ":00" } else { text };
    // `+0100` is `+01:00`.
    let zone = text.len().checked_sub(5).filter(|at| text.is_char_boundary(*at) && text.len() > 16);
    let text = match zone.map(|at| text.split_at(at)) {
        Some((time, zone))
            if zone.starts_with(['+', '-']) && zone[1..].bytes().all(|b| b.is_ascii_digit()) =>
        {
            format!("{time}{}:{}", &zone[..3], &zone[3..])
        }
        _ => text,
    };
    let Datetime { date: Some(date), time: Some(time), offset } = text.parse().ok()? else { return None };
    let minutes = match offset {
        Some(Offset::Custom { minutes }) => i128::from(minutes),
        Some(Offset::Z) | None => 0,
    };
    let (year, month, day) = (i128::from(date.year), i128::from(date.month), i128::from(date.day));
    // A year that begins in March ends with the leap day.
    let (year, month) = if month > 2 { (year, month - 3) } else { (year - 1, month + 9) };
    let days = 365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day - 719_469;
    let of_day =
        i128::from(time.hour) * 3600 + i128::from(time.minute) * 60 + i128::from(time.second.unwrap_or(0));
    let seconds = days * 86_400 + of_day - minutes * 60;
    Some(seconds * 1_000_000_000 + i128::from(time.nanosecond.unwrap_or(0)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(keys: &str) -> RequestsEntry {
        toml::from_str(&format!("times = 'requests.csv'\n{keys}")).expect(keys)
    }

    fn parse(keys: &str, table: &str) -> Result<Vec<u64>, String> {
        let times = entry(keys).parse(table).map_err(|(line, problem)| format!("{line}: {problem}"))?;
        Ok(times.iter().map(|time| time.as_millis() as u64).collect())
    }

    #[test]
    fn times_are_read_as_operators_export_them() {
        for (keys, table) in [
            ("", "2026-12-24T10:00:00Z\n2026-12-24T10:00:02.5Z\n2026-12-24T10:00:00.25Z\n"),
            (
                "column = 'time'",
                "path;time\n/a;2026-12-31 23:59:59.9+01:00\n/b;2026-12-31 23:00:02.4\n/c;2026-12-31T22:00:00.150-0100\n",
            ),
            (
                "column = 'time'",
                "Requests in May\nid,time\n1,1798106400.000\n2,1798106400.25\n3,1798106402.5\n",
            ),
            (
                "column = 'time'",
                "client,time\na,[24/Dec/2026:10:00:00 +0000]\nb,2026-12-24 11:00:00.25+01\nc,2026-12-24 10:00:02.5 GMT\n",
            ),
            ("", "time\n1798106400000\n1798106400250\n1798106402500\n"),
            ("", "0s\n250ms\n2.5s\n"),
            ("unit = 's'", "offset\n0\n0.25\n2.5\n"),
            ("unit = 'ms'", "2500\n0\n250.0\n"),
            ("", "time\n2026-12-24 10:00:00,000\n2026-12-24 10:00:00,250\n2026-12-24 10:00:02,500\n"),
            ("column = 'time'", "time\n1798106400,0\n1798106400,25\n1798106402,5\n"),
            ("unit = 's'\ncolumn = 'time'", "time,price\n0,\"12,50\"\n0.250,1\n2.500,1\n"),
            ("unit = 's'\ncolumn = 'Zeit'", "Zeit;Dauer\n0;1.234\n0,25;0,5\n2,5;1\n"),
            ("", "[24/Dec/2026:10:00:00 +0000]\n2026-12-24 10:00:00.25\n2026-12-24 10:00:02.5\n"),
        ] {
            assert_eq!(parse(keys, table), Ok(vec![0, 250, 2500]), "{table}");
        }
    }

    #[test]
    fn a_table_that_cannot_be_read_is_refused_with_its_line() {
        for (keys, table, expected) in [
            ("", "", "1: the table is empty"),
            ("column = 'time'", "Time\n", "1: no times below the header"),
            ("", "time,path\n1s,/a\n", "1: several columns: set requests.column to one of time, path"),
            ("column = 'tim'", "time,path\n1s,/a\n", "1: unknown column \"tim\"; did you mean \"time\"?"),
            ("column = 'time'", "time,path\n1s,/a\n,/b\n", "3: `` is not a time"),
            ("", "time\n12.5\n", "2: `12.5` has no unit: set requests.unit"),
            ("", "time\n24/12/2026 10:00\n", "2: `24/12/2026 10:00` is not a time"),
            ("", "time\n1s\n2026-12-24T10:00:00Z\n", "1: some times have a date"),
            ("column = 'time'", "time,path\n1s,/a,/b\n", "2: more cells than the header"),
            (
                "",
                "Requests in May\nid,time\n1,1s\n",
                "2: several columns: set requests.column to one of id, time",
            ),
            ("", "2026-12-24 10:00:00,500\n", "1: several columns without names: expected a first line"),
            (
                "column = 'a'\nunit = 's'",
                "a;b\n1;0,5\n1.234;2\n",
                "3: `1.234` can mean 1234 or 1.234: write it without",
            ),
            (
                "column = 'a'\nunit = 's'",
                "a;b\n1,234;2\n",
                "2: `1,234` can mean 1234 or 1.234: write it without",
            ),
        ] {
            let problem = parse(keys, table).expect_err(table);
            assert!(problem.starts_with(expected), "{table}: {problem}");
        }
    }

    #[test]
    fn dates_are_days_since_1970() {
        for (text, days) in
            [("1970-01-01", 0), ("2000-02-29", 11_016), ("2000-03-01", 11_017), ("2026-12-24", 20_811)]
        {
            assert_eq!(since_1970(&format!("{text}T00:00:00Z")), Some(days * 86_400_000_000_000), "{text}");
        }
    }

    #[test]
    fn the_lines_of_times_have_the_same_times() {
        let entry = entry("column = 'a \"time\", in UTC'");
        let times = [0, 1, 1_000_000, 90_000_000_000].map(Duration::from_nanos);
        assert_eq!(entry.parse(&entry.lines(&times)), Ok(times.to_vec()));
    }
}

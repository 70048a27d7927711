//! The section `requests` of a scenario: recorded times at which clients send requests.

use super::keys::{Scalar, section};
use super::tables::{Conditions, Unit, common_keys, in_quotes, line_end, located};
use super::{ReadTable, Scenario};
use anyhow::{Result, bail};
use netsplit::internal::tables::times::{Clock, Times};
use netsplit::internal::tables::{Flaw, Reading, Table, names, times};
use netsplit::process::fingerprint;
use netsplit::simulation::time::format_span;
use netsplit::simulation::{NodeId, World};
use std::sync::Arc;
use toml::Spanned;

section! {
    /// The section `requests`.
    pub struct RequestsEntry {
        /// A CSV file relative to the scenario, or the lines of such a file. Required.
        pub times: Spanned<String>,
        /// The name of the column with the times, if there are several. `"time + zone"` joins two. Default: `"time"`.
        column: Option<String>,
        /// The unit of times that are numbers: `"d"`, `"h"`, `"min"`, `"s"`, `"ms"`, `"us"` or `"ns"`.
        unit: Option<Unit>,
        /// Reads only the rows that have these texts in these columns: `{ method = "GET" }`, or `{ method = ["GET", "HEAD"] }`.
        #[serde(default)]
        r#where: Conditions,
        /// The cells that stand for no value: `[9999]`. With `[]`, none is taken for a placeholder.
        missing: Option<Vec<Scalar>>,
        /// The columns that do not matter, although they seem to change the times: `["timezone"]`.
        #[serde(default)]
        ignore: Vec<String>,
        /// The role that sends the requests. Default: the clients of the model.
        pub clients: Option<Spanned<String>>,
    }
}

impl RequestsEntry {
    /// Returns whether the entry contains its times, and not only the name of a file.
    pub(crate) fn has_lines(&self) -> bool {
        self.times.get_ref().contains('\n')
    }

    /// Returns the nodes that send the requests: the clients of the given role, or else of the first one of `roles` that has
    /// clients.
    pub(crate) fn clients(&self, world: &World, roles: &[&str]) -> Vec<NodeId> {
        let clients = |role: &str| world.role(role).filter(|id| world.is_client(*id)).collect::<Vec<_>>();
        match &self.clients {
            Some(role) => clients(role.get_ref()),
            None => roles.iter().map(|role| clients(role)).find(|all| !all.is_empty()).unwrap_or_default(),
        }
    }

    fn column_name(&self) -> &str {
        self.column.as_deref().unwrap_or("time")
    }

    /// Parses the times of a table.
    fn parse(&self, text: &str, reading: &mut Reading) -> Result<Times, Flaw> {
        let mut table = Table::parse(text, &|row| names::has_column(row, self.column_name()), reading)?;
        table.join_single_column();
        table.check_width()?;
        let keys = common_keys(&self.r#where, self.unit, self.missing.as_deref(), &self.ignore);
        table.select(&keys, reading)?;

        let column = self.column(&mut table)?;
        Times::parse(&mut table, &[column], &keys, reading)
    }

    /// Returns the column with the times.
    fn column(&self, table: &mut Table) -> Result<usize, Flaw> {
        let named = table.joined_column(self.column_name());
        if named.is_ok() || self.column.is_some() {
            return named;
        }
        let columns = table.columns(1);
        if columns.len() == 1 {
            return Ok(columns.start);
        }

        let header = &table.header;
        if header.cells.is_empty() {
            let expected =
                "expected a first line with their names, or with `time` if commas are decimal marks";
            return Err((header.line, format!("several columns without names: {expected}")));
        }
        Err((
            header.line,
            format!("several columns: set requests.column to one of {}", header.cells.join(", ")),
        ))
    }
}

impl Scenario {
    pub(super) fn parse_requests(&self, read: ReadTable<'_>) -> Result<Option<Arc<(Times, Reading)>>> {
        let Some(entry) = &self.content.requests else { return Ok(None) };
        let table = self.table(&entry.times, "requests", read)?;

        let parse = || {
            let mut reading = Reading::new(&table.file);
            let times = located(entry.parse(&table.text, &mut reading), &reading)?;
            Ok((times, reading))
        };
        self.text.memo.get(self.keys_of_table(&["requests"]), parse).map(Some)
    }

    /// Keeps the requests that are within the run.
    pub(super) fn add_requests(&mut self, (times, reading): &(Times, Reading), clock: &Clock) -> Result<()> {
        let sort = || {
            let mut reading = reading.clone();
            let all = located(times.sorted(clock, &mut reading), &reading)?;
            Ok((all, reading))
        };
        let key = format!("{clock:?} {}", self.keys_of_table(&["requests"]));
        let (all, reading) = &*self.text.memo.get(key, sort)?;

        let end = self.content.duration;
        let (requests, late) = all.split_at(all.partition_point(|time| *time < end));
        if requests.is_empty() {
            let [first, end] = [late[0], end].map(format_span);
            bail!(
                "{}: no request before the end of the run, at {end}; the first one is at {first}",
                reading.file
            );
        }
        self.requests = requests.to_vec();
        self.late_requests = late.len();
        self.tables.push(reading.clone());
        Ok(())
    }

    /// Returns the text with the recorded requests and failures in place of the names of their files, as `rewrite` formats this TOML.
    ///
    /// Parsing a long trace as TOML is slow, so `rewrite` gets two placeholder lines, which the times then replace.
    pub fn text_with_requests(&self, rewrite: fn(&str) -> String) -> String {
        // A text does not contain its own hash.
        let placeholder = format!("{:032x}", fingerprint(&self.text.to_string()));
        let mut tables = Vec::from_iter(self.tables_of_failures());
        if let Some(entry) = self.content.requests.as_ref().filter(|entry| !entry.has_lines()) {
            let header = in_quotes(entry.column_name()) + &line_end(entry.r#where.0.keys());
            let row = placeholder.clone() + &line_end(entry.r#where.example());
            tables.push((entry.times.span(), format!("{header}{row}{row}")));
        }

        let mut document = self.text.clone();
        for (range, table) in tables {
            let written = super::nodes::toml_string(&table);
            document.substitute(&range, table.into(), &written);
        }

        let text = rewrite(&document.to_string());
        let [before, line_break, after] = text.split(&placeholder).collect::<Vec<_>>()[..] else {
            return text;
        };
        [before, &times::join(&self.requests, line_break), after].concat()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::file::Document;
    use netsplit::simulation::time::{Duration, seconds};

    fn entry(keys: &str) -> RequestsEntry {
        toml::from_str(&format!("times = 'requests.csv'\n{keys}")).expect(keys)
    }

    fn parse(keys: &str, table: &str) -> Result<Vec<u64>, String> {
        let reading = &mut Reading::default();
        let times =
            entry(keys).parse(table, reading).map_err(|(line, problem)| format!("{line}: {problem}"))?;
        let clock = Clock::new(Some(&times), &[], seconds(60));
        Ok(times.sorted(&clock, reading).expect(table).iter().map(|time| time.as_millis() as u64).collect())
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
            ("unit = 's'", "0.0\n0.24999999999999997\n2.5000000000000004\n"),
            ("unit = 's'", "0E+00\n2.5e-01\n2.5\n"),
            ("", ".25s\n0s\n2.5s\n"),
            ("unit = 's'", ",0\n0,0.0\n1,0.25\n2,2.5\n"),
            ("unit = 's'", "\"\",\"x\"\n\"1\",0\n\"2\",0.25\n\"3\",2.5\n"),
            ("", "0:00:00\n0:00:00.250000\n0:00:02.500000\n"),
            ("", "0 days 00:00:00\n0 days 00:00:00.250000\n0 days 00:00:02.500000\n"),
            ("", "10:00:01\n10:00:01.25\n10:00:03.5\n"),
            ("", "2026-12-24\n2026/12/24 00:00:00.25\n24.12.2026 00:00:02.5\n"),
            ("", "time\n\"12/31/2026, 11:59:59 PM\"\n12/31/2026 23:59:59.25\n1/1/2027 12:00:01.5 AM\n"),
            ("", "31/12/2026 23:59:59\n31/12/2026 23:59:59.25\n01/01/2027 00:00:01.5\n"),
            ("", "3/4/2026 10:00:00\n3/4/2026 10:00:00.25\n3/4/2026 10:00:02.5\n"),
            (
                "",
                "time\nThu, 24 Dec 2026 10:00:00 GMT\nDec 24, 2026 @ 10:00:00.250\n24-Dec-2026 10:00:02.5\n",
            ),
        ] {
            assert_eq!(parse(keys, table), Ok(vec![0, 250, 2500]), "{table}");
        }
    }

    #[test]
    fn a_table_that_cannot_be_read_is_refused_with_its_line() {
        for (keys, table, expected) in [
            ("", "", "1: the table is empty"),
            ("column = 'time'", "Time\n", "1: no rows of values below the header"),
            ("", "at,path\n1s,/a\n", "1: several columns: set requests.column to one of at, path"),
            ("column = 'tim'", "time,path\n1s,/a\n", "1: no column \"tim\" among time, path"),
            ("column = 'time'", "time,path\n1s,/a\n?,/b\n", "3: `?` is not a time"),
            ("", "time\n12.5\n", "2: `12.5` has no unit: set `unit`"),
            ("", "time\n24/12/26 10:00\n", "2: `24/12/26 10:00` is not a time"),
            ("", "time\n3/4/2026 10:00\n3/5/2026 10:00\n", "2: the dates can be month/day or day/month"),
            (
                "",
                "level,at\nINFO,1s\nWARN,2s\n",
                "1: several columns: set requests.column to one of level, at",
            ),
            ("", "time\n1.79811E+12\n", "2: `1.79811E+12` has lost most of its digits"),
            ("", "23:59:59\n00:00:01\n", "2: the time goes back by more than 12 hours"),
            ("", "time\n1s\n2026-12-24T10:00:00Z\n", "3: some times have a date"),
            ("column = 'time'", "time,path\n1s,/a,/b\n", "2: more cells than the header"),
            (
                "",
                "Requests in May\nid,at\n1,1s\n",
                "2: several columns: set requests.column to one of id, at",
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
    fn the_text_with_requests_has_the_same_times_in_any_format() {
        let no_file = |_: &str| bail!("no file");
        let parse = |text| Scenario::parse(String::new(), String::new(), text, &[], no_file).expect("valid");
        let text = "model = 'm'\nduration = '1h'\n[requests]\ntimes = 'a.csv'\ncolumn = 'a \"time\", in UTC'";
        let scenario = Scenario {
            content: toml::from_str(text).expect("valid"),
            text: Document::parse("", text).expect("valid"),
            requests: [0, 1, 1_000_000, 90_000_000_000].map(Duration::from_nanos).to_vec(),
            ..parse("model = 'm'\nduration = '1h'".to_string())
        };

        let whole = scenario.text_with_requests(str::to_string);
        let normalize = |text: &str| text.parse::<toml::Table>().expect("TOML").to_string();
        assert_eq!(scenario.text_with_requests(normalize), normalize(&whole));
        assert_eq!(parse(whole).requests, scenario.requests);
    }
}

//! The table of an entry of `[[failures]]`: which node was down from when to when.

use super::failures::FailuresEntry;
use super::tables::{LastColumn, MissingEnd, common_keys, in_quotes, line_end, located};
use super::{ReadTable, Scenario, format_long};
use crate::did_you_mean::unknown;
use anyhow::Result;
use netsplit::fault::{Fault, FaultPlan};
use netsplit::internal::tables::times::{Clock, Times};
use netsplit::internal::tables::{Flaw, Keys, Reading, Table, names};
use netsplit::simulation::time::{Duration, Time, format_span};
use netsplit::simulation::{NodeId, World};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

const COLUMNS: [&str; 3] = ["node", "start", "end"];

/// The table of an entry, before the start of the run is known.
#[derive(Clone)]
pub(super) struct Parsed {
    /// The index of the entry.
    index: usize,
    rows: Rows,
    pub times: Times,
    reading: Reading,
}

/// The line and the node of each row.
type Rows = Vec<(usize, Option<String>)>;

/// A row of the table.
pub(super) struct Outage {
    line: usize,
    /// `None` if the outage hits all nodes of the entry.
    node: Option<String>,
    start: Duration,
    /// `None` if the node has not come back.
    end: Option<Duration>,
}

impl Outage {
    fn is_within(&self, duration: Duration) -> bool {
        self.start < duration && self.end != Some(Duration::ZERO)
    }
}

/// Returns the first outage in the run that has no end, although its node fails again.
fn unclosed(outages: &[Outage], duration: Duration) -> Option<Flaw> {
    // Outages before the run all start at zero.
    let order = |outage: &Outage| (outage.start, outage.end.is_some(), outage.line);
    let mut last: BTreeMap<&Option<String>, &Outage> = BTreeMap::new();
    for outage in outages {
        let latest = last.entry(&outage.node).or_insert(outage);
        *latest = std::cmp::max_by_key(*latest, outage, |it| order(it));
    }

    let mut open = outages.iter().filter(|outage| outage.end.is_none() && outage.is_within(duration));
    let first = open.find(|outage| last[&outage.node].line != outage.line)?;
    let later = last[&first.node].line;
    let keys = "set `missing_end` to \"skip\" to leave such rows out, or to \"never\" if they last to the end of the run";
    Some((first.line, format!("the outage has no end, but another one follows on line {later}; {keys}")))
}

impl FailuresEntry {
    /// Returns one of the keys that are set and describe a table.
    pub(super) fn key_of_table(&self) -> Option<&'static str> {
        let keys = [
            ("columns", self.columns.is_some()),
            ("unit", self.unit.is_some()),
            ("where", !self.r#where.0.is_empty()),
            ("missing", self.missing.is_some()),
            ("ignore", !self.ignore.is_empty()),
            ("last_column", self.last_column.is_some()),
            ("missing_end", self.missing_end.is_some()),
            ("recorded_nodes", self.recorded_nodes.is_some()),
        ];
        keys.into_iter().find(|(_, is_set)| *is_set).map(|(key, _)| key)
    }

    fn keys(&self) -> Keys {
        Keys {
            has_durations: self.last_column.map(|last| last == LastColumn::Duration),
            skips_open: self.missing_end.map(|end| end == MissingEnd::Skip),
            ..common_keys(&self.r#where, self.unit, self.missing.as_deref(), &self.ignore)
        }
    }

    /// Returns a table of these outages that can stand in the scenario, in place of the name of a file.
    fn inline_table(&self, outages: &[Outage]) -> Option<String> {
        let columns = self.column_names(outages.first()?.node.is_some());
        let has_durations = self.keys().has_durations.unwrap_or(names::is_duration(columns.last()?));

        let mut table = Vec::from_iter(columns.into_iter().map(in_quotes)).join(",");
        table += &line_end(self.r#where.0.keys());
        for Outage { node, start, end, .. } in outages {
            let node = node.as_ref().map(|node| in_quotes(node) + ",").unwrap_or_default();
            let end = end.map(|end| format_span(if has_durations { end - *start } else { end }));
            table += &format!("{node}{},{}", format_span(*start), end.unwrap_or_default());
            table += &line_end(self.r#where.example());
        }
        Some(table)
    }

    fn column_names(&self, has_node: bool) -> Vec<&str> {
        match &self.columns {
            Some(names) => names.get_ref().iter().map(String::as_str).collect(),
            None if has_node => COLUMNS.to_vec(),
            None => COLUMNS[1..].to_vec(),
        }
    }

    /// Returns the column of the node, and those of the start and the end.
    fn find_columns(&self, table: &mut Table) -> Result<(Option<usize>, [usize; 2]), Flaw> {
        // Any further column can have the names of machines, which must not fail together by mistake.
        let has_node = table.column("node").is_ok() || table.columns(2).len() > 2 + self.r#where.0.len();
        let advice = "set `columns` to those of the node, the start and the end, or to the last two if all nodes fail together";

        let mut columns = Vec::new();
        for name in self.column_names(has_node) {
            let mut column = table.joined_column(name);
            if name == "end" && self.columns.is_none() {
                column = column.or_else(|flaw| table.column("duration").or(Err(flaw)));
            }
            columns.push(column.map_err(|(line, problem)| (line, format!("{problem}; {advice}")))?);
        }
        match columns[..] {
            [node, start, end] => Ok((Some(node), [start, end])),
            [start, end] => Ok((None, [start, end])),
            _ => Err((table.header.line, advice.to_string())),
        }
    }

    fn parse(&self, text: &str, reading: &mut Reading) -> Result<(Rows, Times), Flaw> {
        let expected = self.column_names(false);
        let is_header = |row: &[String]| expected.iter().all(|name| names::has_column(row, name));
        let mut table = Table::parse(text, &is_header, reading)?;
        table.check_width()?;
        let keys = self.keys();
        table.select(&keys, reading)?;

        let (node, interval) = self.find_columns(&mut table)?;
        let times = Times::parse(&mut table, &interval, &keys, reading)?;

        let mut rows = Vec::new();
        for row in &table.rows {
            let name = node.map(|column| row.cell(column));
            if name == Some("") {
                return Err((row.line, "the failure has no node".to_string()));
            }
            rows.push((row.line, name.map(str::to_string)));
        }
        Ok((rows, times))
    }
}

impl Parsed {
    fn outages(&mut self, clock: &Clock) -> Result<Vec<Outage>, Flaw> {
        let times = self.times.in_run(clock, &mut self.reading)?;
        let mut outages = Vec::new();
        for ((line, node), &[start, end]) in self.rows.drain(..).zip(times.as_chunks().0) {
            let start = start.expect("rows without a start are left out");
            if end.is_some_and(|end| end < start) {
                return Err((line, "the failure ends before it starts".to_string()));
            }
            outages.push(Outage { line, node, start, end });
        }
        Ok(outages)
    }
}

impl Scenario {
    /// Parses the tables of all entries.
    pub(super) fn parse_failures(&self, read: ReadTable<'_>) -> Result<Vec<Parsed>> {
        let mut tables = Vec::new();
        for (index, entry) in self.content.failures.iter().map(toml::Spanned::get_ref).enumerate() {
            let Some(times) = &entry.times else { continue };
            let table = self.table(times, "failures", read)?;

            let parse = || {
                let mut reading = Reading::new(&table.file);
                let (rows, times) = located(entry.parse(&table.text, &mut reading), &reading)?;
                Ok(Parsed { index, rows, times, reading })
            };
            let key = format!("{index} {}", self.keys_of_table(&["failures", &index.to_string()]));
            tables.push(Parsed::clone(&*self.text.memo.get(key, parse)?));
        }
        Ok(tables)
    }

    /// Keeps the outages of the machines that the entry has chosen.
    pub(super) fn add_failures(&mut self, mut table: Parsed, clock: &Clock) -> Result<()> {
        let first_line = table.rows[0].0;
        let mut outages = located(table.outages(clock), &table.reading)?;

        let entry = self.content.failures[table.index].get_ref();
        if let Some(chosen) = &entry.recorded_nodes {
            let known = Vec::from_iter(BTreeSet::from_iter(outages.iter().flat_map(|outage| &outage.node)));
            if let Some(name) = chosen.get_ref().iter().find(|name| !known.contains(name)) {
                return Err(self.error(chosen.span(), unknown("recorded node", name, &known)));
            }
            let all = outages.len();
            outages.retain(|outage| outage.node.as_ref().is_some_and(|node| chosen.get_ref().contains(node)));
            self.failures_of_others += all - outages.len();
        }
        if entry.missing_end.is_none() {
            table.reading.refusals.extend(unclosed(&outages, self.content.duration));
        }

        // A table that netsplit has written, as in a link, has lost what made it clear, such as its dates.
        let written = entry.times.as_ref().map(toml::Spanned::get_ref);
        if !table.reading.refusals.is_empty() && entry.inline_table(&outages).as_ref() == written {
            table.reading.refusals.clear();
        }
        if !outages.iter().any(|outage| outage.is_within(self.content.duration)) {
            let end = format_long(self.content.duration);
            let problem = format!("no failure is within the run, which ends at {end} ({})", table.reading);
            table.reading.refusals.push((first_line, problem));
        }

        self.recorded_failures.insert(table.index, outages);
        self.tables.push(table.reading);
        Ok(())
    }

    /// Returns the faults and repairs of an entry. `faults` has its nodes.
    pub(super) fn recorded_plan(
        &self,
        index: usize,
        faults: &[(NodeId, Fault)],
        world: &World,
    ) -> Result<FaultPlan> {
        let entry = &self.content.failures[index];
        let names = match &entry.get_ref().recorded_nodes {
            Some(chosen) => Vec::from_iter(chosen.get_ref().iter().map(String::as_str)),
            None => faults.iter().map(|(node, _)| world.name(*node)).collect(),
        };
        if names.len() > faults.len() || BTreeSet::from_iter(&names).len() < names.len() {
            let problem = format!(
                "recorded_nodes: expected at most {} different names, one for each node",
                faults.len()
            );
            return Err(self.error(entry.span(), problem));
        }

        let duration = self.content.duration;
        let mut events = Vec::new();
        for outage in &self.recorded_failures[&index] {
            let mut hit = faults;
            if let Some(node) = &outage.node {
                let Some(place) = names.iter().position(|name| name == node) else {
                    let problem = unknown("node", node, &names);
                    let advice =
                        "to give the nodes the failures of other machines, list those in `recorded_nodes`";
                    return Err(self.error(entry.span(), format!("times: {problem}; {advice}")));
                };
                hit = &faults[place..=place];
            }
            if !outage.is_within(duration) {
                continue;
            }

            // Liveness is checked after the last repair, so none may be long after the end.
            let end = outage.end.map_or(duration, |end| end.min(duration));
            for (_, fault) in hit {
                events.push((outage.start, fault.clone()));
                events.extend(fault.repair().map(|repair| (end, repair)));
            }
        }

        // A plan grows fastest at its end.
        events.sort_by_key(|(at, _)| *at);
        let mut plan = FaultPlan::default();
        for (at, fault) in events {
            plan.add(Time::ZERO + at, fault);
        }
        Ok(plan)
    }

    /// Returns the numbers of recorded failures: those in the run, those outside of it, and those of other machines.
    pub fn count_recorded_failures(&self) -> [usize; 3] {
        let all = self.recorded_failures.values().flatten();
        let within = all.clone().filter(|outage| outage.is_within(self.content.duration)).count();
        [within, all.count() - within, self.failures_of_others]
    }

    /// Returns the place of each key `times` in the text, and a table that can stand there without a file.
    pub(super) fn tables_of_failures(&self) -> impl Iterator<Item = (Range<usize>, String)> {
        self.recorded_failures.iter().filter_map(|(index, outages)| {
            let entry = self.content.failures[*index].get_ref();
            Some((entry.times.as_ref()?.span(), entry.inline_table(outages)?))
        })
    }
}

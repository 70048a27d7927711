//! The table of an entry of `[[failures]]`: which node was down from when to when.

use super::failures::FailuresEntry;
use super::requests::{Unit, in_quotes};
use super::{Matrix, ReadTable, Scenario, format_long};
use crate::did_you_mean::unknown;
use anyhow::{Result, anyhow};
use netsplit::fault::{Fault, FaultPlan};
use netsplit::node::NodeId;
use netsplit::recorded_times::{self, Cells, Flaw, Start, Times};
use netsplit::table::Row;
use netsplit::time::{Duration, Time, format_span};
use netsplit::world::World;
use std::collections::BTreeSet;
use std::ops::Range;

const COLUMNS: [&str; 3] = ["node", "start", "end"];
/// How spreadsheets, databases, Python and R write an end that is missing.
const MISSING: [&str; 8] = ["", "NaN", "nan", "NaT", "NA", "#N/A", "NULL", "None"];

/// A row of the table.
pub(super) struct Outage {
    node: String,
    start: Duration,
    /// `None` if the node has not come back.
    end: Option<Duration>,
}

impl Outage {
    fn is_within(&self, duration: Duration) -> bool {
        self.start < duration && self.end != Some(Duration::ZERO)
    }
}

impl FailuresEntry {
    fn column_names(&self) -> Vec<&str> {
        self.columns
            .as_ref()
            .map_or(COLUMNS.to_vec(), |names| names.get_ref().iter().map(String::as_str).collect())
    }

    /// Parses the table for a run of this `duration`.
    fn parse(
        &self,
        table: &str,
        duration: Duration,
        of_requests: Option<Start>,
    ) -> Result<Vec<Outage>, Flaw> {
        let mut rows = recorded_times::rows(table);
        let Some((header, rows)) = rows.split_first_mut().filter(|(_, rows)| !rows.is_empty()) else {
            return Err((
                1,
                "expected a header such as node,start,end, and a row for each failure".to_string(),
            ));
        };
        let columns = self.column_names().into_iter().map(|name| column(header, name));
        let [node, start, end] = columns.collect::<Result<Vec<_>, _>>()?[..] else {
            return Err((
                header.line,
                "expected three `columns`: of the node, the start and the end".to_string(),
            ));
        };
        recorded_times::fit(rows, header.cells.len())?;

        // An end that is missing is parsed as its start.
        let mut has_end = Vec::new();
        for Row { line, cells } in rows.iter_mut() {
            cells.resize(header.cells.len(), String::new());
            if cells[node].is_empty() {
                return Err((*line, "the failure has no node".to_string()));
            }
            let is_missing = MISSING.contains(&&*cells[end]);
            if is_missing {
                cells[end] = cells[start].clone();
            }
            has_end.push(!is_missing);
        }
        let cells = Cells { table, rows, columns: &[start, end] };
        let times = Times::parse(cells, self.unit.map(Unit::length), "`unit`")?;
        let times = times
            .since(times.start(duration, of_requests).map_err(|problem| (header.line, problem.to_string()))?);

        let outage = |((row, times), has_end): ((&Row, &[Duration]), bool)| match times[0] <= times[1] {
            true => Ok(Outage {
                node: row.cells[node].clone(),
                start: times[0],
                end: has_end.then_some(times[1]),
            }),
            false => Err((row.line, "the failure ends before it starts".to_string())),
        };
        rows.iter().zip(times.chunks(2)).zip(has_end).map(outage).collect()
    }
}

fn column(header: &Row, name: &str) -> Result<usize, Flaw> {
    header.cells.iter().position(|cell| cell.eq_ignore_ascii_case(name)).ok_or_else(|| {
        let names = header.cells.join(", ");
        (header.line, format!("no column \"{name}\"; set `columns` to those of the node, the start and the end, among {names}"))
    })
}

impl Scenario {
    /// Reads the tables of all entries. They share their start with the recorded requests.
    pub(super) fn read_failures(&mut self, read: ReadTable<'_>, of_requests: Option<Start>) -> Result<()> {
        for (index, entry) in self.content.failures.iter().map(toml::Spanned::get_ref).enumerate() {
            let Some(times) = &entry.times else { continue };
            let Matrix { file, text } = self.table(times, "failures", read)?;
            let parsed = entry.parse(&text, self.content.duration, of_requests);
            let mut outages = parsed.map_err(|(line, problem)| anyhow!("{file}:{line}: {problem}"))?;

            if let Some(chosen) = &entry.recorded_nodes {
                let known = Vec::from_iter(BTreeSet::from_iter(outages.iter().map(|outage| &outage.node)));
                if let Some(name) = chosen.get_ref().iter().find(|name| !known.contains(name)) {
                    return Err(self.error(chosen.span(), unknown("recorded node", name, &known)));
                }
                self.failures_of_others +=
                    outages.iter().filter(|it| !chosen.get_ref().contains(&it.node)).count();
                outages.retain(|outage| chosen.get_ref().contains(&outage.node));
            }
            if !outages.iter().any(|outage| outage.is_within(self.content.duration)) {
                let end = format_long(self.content.duration);
                return Err(anyhow!("{file}: no failure is within the run, which ends at {end}"));
            }
            self.recorded_failures.insert(index, outages);
        }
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
            let Some(place) = names.iter().position(|name| *name == outage.node) else {
                let problem = unknown("node", &outage.node, &names);
                let advice =
                    "to give the nodes the failures of other machines, list those in `recorded_nodes`";
                return Err(self.error(entry.span(), format!("times: {problem}; {advice}")));
            };
            if outage.is_within(duration) {
                // Liveness is checked after the last repair, so none may be long after the end.
                let end = outage.end.map_or(duration, |end| end.min(duration));
                let (_, fault) = &faults[place];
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
            let mut table = Vec::from_iter(entry.column_names().into_iter().map(in_quotes)).join(",") + "\n";
            for Outage { node, start, end } in outages {
                let end = end.map(format_span).unwrap_or_default();
                table += &format!("{},{},{end}\n", in_quotes(node), format_span(*start));
            }
            Some((entry.times.as_ref()?.span(), table))
        })
    }
}

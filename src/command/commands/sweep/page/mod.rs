//! The page of a sweep: its verdict, failures, figures and table, and excerpts of the runs that their points lead to.

mod excerpts;
mod points;

use super::figures::{self, Figures};
use super::plotted;
use super::row::Row;
use super::state::{Shared, SweepResults};
use super::values::method;
use super::verdicts::allowing_stale_reads;
use crate::results::gaps;
use crate::system::output::Directory;
use crate::system::terminal::program_name;
use crate::system::{interrupt, progress};
use anyhow::Result;
use excerpts::Excerpt;
use netsplit::internal::figures::{Examples, Table};
use netsplit::internal::seeds::in_parallel;
use netsplit::internal::tally::Status;
use netsplit::internal::viewer::{packed_run, sweep_page};
use netsplit::simulation::page::Page;
use netsplit_scenario::internal::page::page;
use points::{Point, Points};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Excerpts are left out to keep the page below this size.
const MAX_BYTES: usize = 4_000_000;
/// Failing runs get pages of their own if their JSON is longer than this, or after the first few.
const LONGEST_FAILURE: usize = 200_000;
const MAX_FAILURES: usize = 16;
/// The page opens on its first run, which may be longer.
const LONGEST_FIRST: usize = 20_000_000;

/// The parts of the page that take time. They can be written at any moment, with the excerpts so far.
pub(crate) struct SweepPage {
    pub(super) figures: Figures,
    /// The values of the figures.
    pub(super) plotted: Table,
    /// The JSON of the figures with their points.
    linked: Vec<Value>,
    table: Vec<Value>,
    points: Vec<Point>,
    notes: Vec<String>,
    excerpts: Mutex<Vec<Excerpt>>,
}

impl SweepPage {
    pub(super) fn new(results: &mut SweepResults) -> SweepPage {
        let figures = figures::draw(&results.plan, &mut results.rows);
        let (rows, first_seed) = (&results.rows, results.plan.seeds.start);
        let plotted = Table::of(&figures.drawn);
        let mut points = Points { rows, first_seed, plotted: &plotted, all: Vec::new(), notes: Vec::new() };
        let table = points.table(&results.plan);
        let linked = points.figures(&figures.drawn);
        let Points { all: points, mut notes, .. } = points;

        let known: u64 = rows.iter().flat_map(|row| &row.examples).map(Examples::runs).sum();
        if known < results.runs() {
            let earlier = results.runs() - known;
            notes.push(format!("{earlier} runs were saved by another version, and give no examples."));
        }
        SweepPage {
            figures,
            plotted,
            linked,
            table,
            excerpts: Mutex::new(excerpts::plan(&points)),
            points,
            notes,
        }
    }

    fn excerpts(&self) -> MutexGuard<'_, Vec<Excerpt>> {
        self.excerpts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the excerpts, until a signal or the time limit ends that.
    pub(super) fn record(&self, shared: &Shared, threads: usize) {
        let (runners, planned) = (shared.runners(), self.excerpts().clone());
        let runs = excerpts::by_run(&planned, excerpts::budget(&shared.lock().rows));

        let record = |run: u64| {
            let indices = &runs[run as usize];
            let own = Vec::from_iter(indices.iter().map(|index| &planned[*index]));
            let record = || excerpts::record(runners[own[0].row], &own, &self.points);
            let memo = shared.lock().rows[own[0].row].memo_of(own[0].seed);
            for (index, recorded) in indices.iter().zip(memo.map_or_else(record, |memo| memo.reuse(record))) {
                self.excerpts()[*index].recorded = recorded;
            }
        };
        progress::during("recording excerpts", || {
            in_parallel(runs.len() as u64, threads, &|_| !interrupt::is_nearly_cancelled(), &record)
        });
    }

    /// Adds `index.html`, and the pages of long failing runs.
    pub(super) fn write(&self, directory: &mut Directory, results: &SweepResults) -> Result<()> {
        let (failures, mut files) = failures(results);
        let (points, runs) = self.described(results);
        let mut data = json!({
            "title": title(&results.rows),
            "about": about(results),
            "hasPassed": results.status() == Status::Passed,
            "failures": failures,
            "figures": self.linked,
            "table": self.table,
            "tableNotes": self.plotted.notes,
            "method": method(&results.rows).join("; "),
            "notes": self.notes,
            "points": points,
            "runs": runs,
            "wasCutShort": interrupt::is_nearly_cancelled(),
            "excerpts": [],
        });

        let mut room = MAX_BYTES.saturating_sub(sweep_page(&data.to_string()).len());
        let fitting = |Excerpt { interval, points, recorded, .. }: &Excerpt| {
            let packed = &recorded.as_ref()?.packed;
            let mut excerpt = json!({"since": interval.start, "points": points, "packed": ""});
            room = room.checked_sub(excerpt.to_string().len() + packed.len() + ",".len())?;
            excerpt["packed"] = json!(packed);
            Some(excerpt)
        };
        data["excerpts"] = self.excerpts().iter().filter_map(fitting).collect();

        files.insert(0, ("index.html".to_string(), sweep_page(&data.to_string())));
        directory.add_pages(files)
    }

    /// Returns the JSON of the points, and of the runs that they refer to.
    fn described(&self, results: &SweepResults) -> (Vec<Value>, Vec<Value>) {
        let (mut points, mut runs, mut indices) = (Vec::new(), Vec::new(), BTreeMap::new());
        let mut explanations = BTreeMap::new();
        for Excerpt { points, recorded, .. } in self.excerpts().iter() {
            let own = recorded.iter().flat_map(|it| it.explanations.clone());
            explanations.extend(points.iter().copied().zip(own));
        }

        let keys = plotted::keys(&results.plan, &results.rows, &self.plotted);
        for (index, point @ Point { example, .. }) in self.points.iter().enumerate() {
            let row = &results.rows[point.row];
            let run = *indices.entry((point.row, example.seed)).or_insert_with(|| {
                let replay = row.input.run_line(&program_name(), example.seed);
                let setting = keys.iter().map(|(key, values)| format!("{key}: {}", values[point.row]));
                runs.push(json!({"setting": Vec::from_iter(setting).join(", "), "replay": replay}));
                runs.len() - 1
            });

            let explanation = explanations.remove(&index).flatten();
            points.push(json!({
                "run": run,
                "label": point.label,
                "text": row.runner.names.scope(|| point.text(explanation.as_ref())),
                "operation": explanation.map(|it| json!({"messages": it.messages, "nodes": it.nodes})),
                "hasMoment": point.has_moment(),
                "client": example.client.map(|client| client.index()),
                "from": example.during.start,
                "to": example.during.end,
                "missed": point.missed,
                "isAnomaly": example.is_anomaly(),
            }));
        }
        (points, runs)
    }
}

/// Returns the JSON of each row's failures, and the files of the runs that it does not contain.
fn failures(results: &SweepResults) -> (Vec<Value>, Vec<(String, String)>) {
    let (mut failures, mut files, mut embedded) = (Vec::new(), Vec::new(), 0);
    for row @ Row { runner, shown, .. } in results.rows.iter().filter(|row| !row.failures.is_empty()) {
        let mut runs = Vec::new();
        for run in shown {
            let name = format!("{}, seed {}", run.name, run.seed);
            let longest = if embedded == 0 && runs.is_empty() { LONGEST_FIRST } else { LONGEST_FAILURE };
            if embedded < MAX_FAILURES && run.to_json().len() <= longest {
                embedded += 1;
                runs.push(json!({"name": name, "packed": packed_run(run)}));
            } else {
                let file = format!("index-{}.html", files.len() + 2);
                let links = vec![("The sweep".to_string(), "index.html".to_string())];
                runs.push(json!({"name": name, "url": file}));
                files.push((
                    file,
                    Page { links, ..page(&runner.scenario, row.settings(), vec![run.clone()]) }.to_html(),
                ));
            }
        }

        let checks = row.tally.checks.iter().filter_map(|check| row.failure_of(&check.name)).map(|failure| {
            let finding = &failure.found.finding;
            let replay = failure.replay(&program_name(), row);
            json!({"name": finding.check(), "how": finding.summary(), "replay": replay})
        });
        failures.push(json!({"setting": row.settings(), "checks": Vec::from_iter(checks), "runs": runs}));
    }
    (failures, files)
}

/// Returns the description of the scenario, or else the title of its model.
fn title(rows: &[Row]) -> String {
    let scenario = &rows[0].runner.scenario;
    let systems = figures::systems(rows).join(", ");
    let has_system = scenario.content.description.is_empty() && !systems.is_empty();
    figures::with_changes(rows, if has_system { &systems } else { scenario.title() })
}

/// Returns the result of a sweep in a few sentences.
fn about(results: &SweepResults) -> String {
    let (rows, runs) = (&results.rows, results.runs());
    let unjudged: u64 = rows.iter().map(|row| row.tally.unjudged()).sum();
    let mut about = match results.status() {
        Status::Passed if results.plan.only_measures => {
            format!("The figures and the table summarize {runs} simulated runs.")
        }
        Status::Passed if !rows.iter().any(Row::has_checks) => {
            format!("{runs} runs without checks.")
        }
        Status::Passed if unjudged > 0 => {
            format!("No check is violated in {runs} runs. In {unjudged} of them, some are inconclusive.")
        }
        Status::Passed => format!("All checks hold in all {runs} runs."),
        _ => format!("{} of {runs} runs violate a check.", results.failing()),
    };

    if let Some(models) = allowing_stale_reads(results) {
        about += &format!(" The checks of {models} allow stale reads.");
    }
    if rows.iter().any(|row| row.searched().is_some()) {
        about += " A search of other schedules has found a violation.";
    }
    if let Some(gap) = rows.iter().find_map(|row| results.verdicts(row).gaps.first().map(gaps::describe)) {
        about += &format!(" Evidence is missing: {gap}.");
    }
    if let Some(shortfall) = results.shortfall() {
        about += &format!(" The sweep is {shortfall}.");
    }
    about
}

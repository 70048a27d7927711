//! The points of a sweep's figures and the cells of its table, each with its example.

use crate::commands::sweep::meanings::meaning;
use crate::commands::sweep::plan::Plan;
use crate::commands::sweep::row::Row;
use crate::commands::sweep::values::{Stated, text_of};
use crate::commands::sweep::{cell, plotted};
use crate::results::operations::rate;
use netsplit::internal::figures;
use netsplit::internal::figures::{Bound, Cell, Column, Datum, Example, Examples, Table};
use netsplit::internal::viewer::Explanation;
use netsplit::plot::{Drawing, Measure};
use netsplit::simulation::time::Time;
use serde_json::{Value, json};

/// These bound the size of the page without its excerpts.
const MAX_ROWS: usize = 100;
const MAX_SPOTS: usize = 4_000;
/// The first runs of further rows come last: they are long, and explain no value.
const FIRST_RUNS: usize = 4;

pub(super) struct Point {
    pub(super) row: usize,
    pub(super) label: String,
    pub(super) priority: Priority,
    pub(super) example: Example,
    role: Role,
    /// The index of the point for the write that a stale read has missed.
    pub(super) missed: Option<usize>,
}

/// How the example of a point relates to its label.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    /// The label asks for a whole run.
    FirstRun,
    /// It shows the value.
    Example,
    /// The first run stands in for an example.
    Substitute,
    /// It is the write that the example has missed.
    MissedWrite,
}

impl Point {
    /// Returns whether its excerpt shows what the label says. The start of a run shows nothing of a value.
    pub(super) fn has_moment(&self) -> bool {
        self.role == Role::FirstRun || self.example.during.end != Time::MAX
    }

    /// Describes the example, and gives the reason for an operation that was recorded.
    pub(super) fn text(&self, explanation: Option<&Explanation>) -> String {
        let example = &self.example;
        match (self.role, explanation.map(|it| &it.reason)) {
            (Role::Substitute, _) => "No example of this value is known.".to_string(),
            (Role::Example, Some(Some(reason))) => format!("{example} Why: {reason}."),
            (Role::Example, Some(None)) if example.is_anomaly() => {
                format!("{example} No reason for that was found.")
            }
            (Role::Example, Some(None)) => format!("{example} Nothing was found that held it up."),
            _ => example.to_string(),
        }
    }
}

/// The order in which points get excerpts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Priority {
    Total,
    OnLine,
    Spare,
}

/// Collects points. Figures and the table refer to them by index.
pub(super) struct Points<'r> {
    pub(super) rows: &'r [Row],
    pub(super) first_seed: u64,
    /// The values of the figures.
    pub(super) plotted: &'r Table,
    pub(super) all: Vec<Point>,
    /// A sentence for each thing that is left out.
    pub(super) notes: Vec<String>,
}

/// Returns a value in words: `p99 from 3s to 4s: 71ms`.
fn label(datum: &Datum, name: &str) -> String {
    let period = datum.period.as_ref().map(|period| format!(" from {} to {}", period.start, period.end));
    let worst = if datum.is_worst { ", at worst" } else { "" };
    let value = match datum.measure.quantity() {
        "rate" | "conflicts" => rate(datum.value as f64 / 1e9),
        _ => Bound::before(datum.bound, text_of(&datum.measure)(datum.value)),
    };
    format!("{name}{}{worst}: {value}", period.unwrap_or_default())
}

impl Points<'_> {
    fn add(&mut self, point: Point) -> usize {
        self.all.push(point);
        self.all.len() - 1
    }

    fn first_run(&self, row: usize) -> Point {
        let seed = self.rows[row].examples.as_ref().and_then(Examples::first_seed);
        let example = Example::run(seed.unwrap_or(self.first_seed));
        let priority = if row < FIRST_RUNS { Priority::Total } else { Priority::Spare };
        Point { row, label: "first run".to_string(), priority, example, role: Role::FirstRun, missed: None }
    }

    fn add_value(&mut self, datum: &Datum) -> usize {
        let priority = if datum.is_on_line { Priority::OnLine } else { Priority::Total };
        let label = label(datum, &self.plotted.label(datum, self.rows[datum.setting].shown_runs()));
        let point =
            Point { label: label.clone(), priority, role: Role::Example, ..self.first_run(datum.setting) };
        let Some(example) = self.rows[point.row].examples.as_ref().and_then(|all| all.find(datum)) else {
            return self.add(Point { role: Role::Substitute, ..point });
        };

        // The write has an excerpt of its own, because it can be minutes before the read.
        let write = example.missed().filter(|_| datum.measure == Measure::StaleReads);
        let missed =
            write.map(|example| self.add(Point { example, label, role: Role::MissedWrite, ..point }));
        self.add(Point { example, missed, ..point })
    }

    pub(super) fn figures(&mut self, figures: &[Drawing]) -> Vec<Value> {
        let mut shown = Vec::new();
        for figure in figures.iter().filter(|figure| figure.why_empty.is_none()) {
            let stride = (figures::spots(figure).len() * figures.len()).div_ceil(MAX_SPOTS).max(1);
            if stride > 1 {
                self.notes
                    .push(format!("In “{}”, one of every {stride} points leads to a run.", figure.name));
            }

            let spots = Vec::from_iter(figures::spots(figure).iter().step_by(stride).map(|spot| {
                let point = self.add_value(&spot.datum);
                let edges = spot.edges.map(|edge| (edge * 1e4).round() / 1e4);
                json!({"point": point, "series": spot.series, "edges": edges})
            }));
            shown.push(json!({"name": figure.name, "svg": figure.svg(), "spots": spots}));
        }
        shown
    }

    /// Returns the columns of the table: the varied keys, the plotted measures, and the further ones with their meanings.
    pub(super) fn table(&mut self, plan: &Plan) -> Vec<Value> {
        let plotted = self.plotted;
        let rows = &self.rows[..self.rows.len().min(MAX_ROWS)];
        if rows.len() < self.rows.len() {
            self.notes.push(format!(
                "The table has the first {MAX_ROWS} of {} rows; sweep.csv has all.",
                self.rows.len()
            ));
        }

        let mut columns = self.keys(plotted::keys(plan, rows, plotted));
        let failing = rows
            .iter()
            .map(|Row { tally, .. }| json!({"text": format!("{} of {}", tally.failing, tally.seeds)}));
        if rows.iter().any(Row::has_checks) {
            columns.push(json!({"name": "Failing seeds", "cells": Vec::from_iter(failing)}));
        }

        for Column { heading, cells, .. } in &plotted.columns {
            let cell = |cell: &Option<Cell>| {
                let Cell { text, with_band, datum, .. } = cell.as_ref()?;
                Some(json!({"text": text, "withBand": with_band, "point": self.add_value(datum)}))
            };
            columns.push(
                json!({"name": heading, "cells": Vec::from_iter(cells[..rows.len()].iter().map(cell))}),
            );
        }

        for stated in Stated::for_readers(rows).into_iter().chain(Stated::counts(rows)) {
            let datum = of_duration(Datum::new(0, stated.measure.clone(), 0), &stated);
            if plotted.columns.iter().any(|column| column.has(&datum)) {
                continue;
            }
            let cells = Vec::from_iter((0..rows.len()).map(|row| self.cell(row, &stated)));
            if cells.iter().any(Option::is_some) {
                let meaning = meaning(&stated.measure, stated.of.as_deref());
                columns.push(json!({"name": stated.label, "meaning": meaning, "cells": cells}));
            }
        }
        columns
    }

    /// Returns the columns that name the rows. Those of the first lead to the first runs.
    fn keys(&mut self, mut keys: Vec<(String, Vec<String>)>) -> Vec<Value> {
        if keys.is_empty() {
            keys.push((String::new(), vec!["All runs".to_string()]));
        }

        let mut columns = Vec::new();
        for (name, values) in keys {
            let mut cells = Vec::from_iter(values.iter().map(|text| json!({"text": text})));
            if columns.is_empty() {
                for (row, cell) in cells.iter_mut().enumerate() {
                    cell["point"] = json!(self.add(self.first_run(row)));
                }
            }
            columns.push(json!({"name": name, "isKey": true, "cells": cells}));
        }
        columns
    }

    fn cell(&mut self, row: usize, stated: &Stated) -> Option<Value> {
        let measured = &self.rows[row].measured;
        let (datum, cell) = match &stated.measure {
            Measure::Count(name) => {
                let count = measured.counts.get(name)?.saturating_mul(1_000_000_000);
                (Datum::new(row, stated.measure.clone(), count), cell::Cell::from(stated.text(count)))
            }
            measure => {
                let estimate = stated.value(&measured.runs)?;
                let cell = cell::Cell::of_estimate(estimate, |value| stated.text(value));
                (Datum::of_runs(row, &measured.runs, measure, estimate), cell)
            }
        };

        let point = self.add_value(&of_duration(datum, stated));
        Some(json!({"text": cell.without_interval(), "withBand": cell.to_string(), "point": point}))
    }
}

fn of_duration(datum: Datum, stated: &Stated) -> Datum {
    stated.of.iter().fold(datum, |datum, duration| datum.of(duration))
}

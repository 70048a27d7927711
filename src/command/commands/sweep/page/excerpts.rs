//! Runs seeds again to record the parts that the points of a page lead to.

use super::points::Point;
use crate::commands::sweep::row::Row;
use crate::system::interrupt;
use netsplit::internal::viewer::{Excerpts, Explanation, packed_run};
use netsplit::simulation::page::{Recording, Run};
use netsplit::simulation::time::Time;
use netsplit_scenario::internal::runner::Runner;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

/// More would not fit into the page.
const MAX_EXCERPTS: usize = 1_000;
/// One long excerpt must not take the room of many.
const MAX_ROWS: usize = 6_000;
/// A run of real programs can take minutes.
const MAX_PROGRAM_RUNS: usize = 4;
/// Models repeat one run of each row, and one in so many of all runs.
const ONE_IN: u64 = 30;
/// Short runs cost little, so up to [`SHORT_RUNS`] of them are repeated while they have at most so many messages and operations.
const FREE_WORK: u64 = 50_000;
const SHORT_RUNS: u64 = 40;

/// An interval of a run.
#[derive(Clone)]
pub(super) struct Excerpt {
    pub(super) row: usize,
    pub(super) seed: u64,
    pub(super) interval: Range<Time>,
    /// The indices of the points whose examples it contains.
    pub(super) points: Vec<usize>,
    pub(super) recorded: Option<Recorded>,
}

#[derive(Clone)]
pub(super) struct Recorded {
    pub(super) packed: String,
    /// For each of its points, if the example is an operation.
    pub(super) explanations: Vec<Option<Explanation>>,
}

/// Returns the excerpts for these points, the most wanted first: those of totals, of anomalies, and then the rest.
pub(super) fn plan(points: &[Point]) -> Vec<Excerpt> {
    let mut order = Vec::from_iter(points.iter().enumerate());
    order.sort_by_key(|(_, point)| (point.priority, !point.example.is_anomaly(), point.example.seed));

    let mut excerpts: Vec<Excerpt> = Vec::new();
    for (index, Point { row, example, .. }) in order {
        let Range { start, end } = example.during;
        let margin = if end == Time::MAX {
            Duration::ZERO
        } else {
            ((end - start) / 8).max(Duration::from_micros(10))
        };
        let interval = Time::ZERO + (start - Time::ZERO).saturating_sub(margin)..end + margin;

        // A longer excerpt is no substitute: it may be full before the example begins.
        let is_same = |it: &&mut Excerpt| (it.row, it.seed, &it.interval) == (*row, example.seed, &interval);
        if let Some(excerpt) = excerpts.iter_mut().find(is_same) {
            excerpt.points.push(index);
        } else if excerpts.len() < MAX_EXCERPTS {
            excerpts.push(Excerpt {
                row: *row,
                seed: example.seed,
                interval,
                points: vec![index],
                recorded: None,
            });
        }
    }
    excerpts
}

/// Returns how many runs of a sweep may be repeated.
pub(super) fn budget(rows: &[Row]) -> usize {
    if rows.iter().any(|row| row.runner.model.runs_programs()) {
        return MAX_PROGRAM_RUNS;
    }
    let runs: u64 = rows.iter().map(|row| row.tally.seeds).sum();
    let work: u64 = rows.iter().map(|row| row.measured.sent + row.measured.runs.operations()).sum();
    let short = (FREE_WORK.saturating_mul(runs) / work.max(1)).min(SHORT_RUNS);
    short.max(rows.len() as u64 + runs / ONE_IN) as usize
}

/// Returns the indices of the excerpts of each run that is worth repeating.
pub(super) fn by_run(excerpts: &[Excerpt], budget: usize) -> Vec<Vec<usize>> {
    let mut all: BTreeMap<(u64, usize), Vec<usize>> = BTreeMap::new();
    for (index, excerpt) in excerpts.iter().enumerate() {
        all.entry((excerpt.seed, excerpt.row)).or_default().push(index);
    }

    let mut all = Vec::from_iter(all.into_values());
    all.sort_by_key(|own| (Reverse(own.len()), own[0]));
    all.truncate(budget);
    all
}

/// Runs a seed up to the end of its excerpts, and records them. Returns nothing if the command must end first.
pub(super) fn record(runner: &Runner, excerpts: &[&Excerpt], points: &[Point]) -> Vec<Option<Recorded>> {
    let (seed, intervals) = (excerpts[0].seed, excerpts.iter().map(|excerpt| excerpt.interval.clone()));
    let limit = intervals.clone().map(|interval| interval.end).max().unwrap_or_default();
    let observer = Excerpts::new(intervals, MAX_ROWS).with_interruption(interrupt::is_nearly_cancelled);
    let recordings = crate::results::excerpts::record(runner, seed, limit, observer, excerpts.len());
    if interrupt::is_nearly_cancelled() {
        return Vec::new();
    }

    let recorded = |(recording, excerpt): (Option<Recording>, &&Excerpt)| {
        let recording = recording?;
        let explanations = excerpt.points.iter().map(|it| points[*it].example.explain(&recording)).collect();
        Some(Recorded { packed: packed_run(&Run { seed, recording, ..Run::default() }), explanations })
    };
    recordings.into_iter().zip(excerpts).map(recorded).collect()
}

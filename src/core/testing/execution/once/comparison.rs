//! Compares a replay with the run that was reported, whose events are in a file beside its page.
//!
//! Only events are compared. A new field or a new line of a log changes nothing.

use crate::base::fingerprint::fingerprint;
use crate::observe::trace::{Detail, TEMPLATES, Trace};
use crate::run::experiment::{Experiment, Trial};
use crate::testing::execution::place::Place;
use crate::testing::execution::replay::Replay;
use crate::testing::harness;
use std::fs;
use std::path::PathBuf;

/// Later events are not compared.
const MAX_EVENTS: usize = 100_000;

pub(super) struct Comparison {
    path: PathBuf,
    /// `None` if the failure was reported on another machine.
    reported: Option<Vec<String>>,
    events: Vec<String>,
    /// Whether the run goes on after its trace is full.
    is_cut: bool,
}

/// Returns the file with the events of a run of the current test.
fn path(replay: &Replay, place: &Place) -> PathBuf {
    let run = match replay {
        Replay::Seed(seed) => format!("sweep {}; {seed}", place.number),
        Replay::Case(reported) => reported.to_string(),
    };
    // The file of a version with other sentences would differ at once.
    harness::directory().join(format!("{:032x}.events", fingerprint(&(place.file_stem(), run, TEMPLATES))))
}

/// Runs a failure, and saves its events for its replay.
pub(in crate::testing::execution) fn record(
    experiment: &Experiment<'_>,
    trial: &Trial<'_>,
    replay: &Replay,
    place: &Place,
) {
    // The events of its seed may be from before a change of the code.
    _ = fs::remove_file(path(&Replay::Seed(trial.seed), place));

    if let Ok(run) = experiment.run(trial, &mut |sim| sim.observe_only(Trace::new(Detail::Statuses)))
        && let Some(trace) = run.sim.find_observer()
    {
        Comparison { reported: None, ..Comparison::of(trace, replay, place) }.keep_if_first();
    }
}

impl Comparison {
    pub(super) fn of(trace: &Trace, replay: &Replay, place: &Place) -> Comparison {
        let path = path(replay, place);
        let reported = fs::read_to_string(&path).ok().map(|text| text.lines().map(str::to_string).collect());
        let line = |row: &usize| format!("{}  {}", trace.rows[*row].time, trace.sentence(*row, usize::MAX));
        let events = trace.events.iter().take(MAX_EVENTS).map(|row| line(row).replace(['\n', '\r'], " "));
        Comparison { path, reported, events: events.collect(), is_cut: trace.full.is_some() }
    }

    /// Makes this failing run the one that later replays are compared with, unless there is one. Without the file, they only lack
    /// the comparison.
    pub(super) fn keep_if_first(&self) {
        if self.reported.is_none() {
            _ = fs::create_dir_all(harness::directory())
                .and_then(|()| fs::write(&self.path, self.events.join("\n")));
        }
    }

    /// Describes the first event that differs.
    pub(super) fn difference(&self) -> Option<String> {
        let pairs = self.reported.iter().flatten().zip(&self.events);
        let (number, (was, now)) = (1..).zip(pairs).find(|(_, (was, now))| was != now)?;
        Some(describe(number, was, now))
    }

    /// Like [`difference`](Self::difference), for a run without a violation, which may also end too early.
    pub(super) fn difference_of_pass(&self) -> Option<String> {
        let missing = || if self.is_cut { None } else { self.reported.as_ref()?.get(self.events.len()) };
        self.difference().or_else(|| Some(describe(self.events.len() + 1, missing()?, "the run has ended")))
    }
}

fn describe(number: usize, was: &str, now: &str) -> String {
    format!("event #{number} is the first that is not as reported:\n    was  {was}\n    now  {now}")
}

//! Compares a replay with the run that was reported, whose events are in a file beside its page.
//!
//! Only events are compared. A new field or a new line of a log changes nothing.

use crate::base::fingerprint::fingerprint;
use crate::base::node::Names;
use crate::check::experiment::{Experiment, Trial};
use crate::check::harness;
use crate::check::sweep::place::Place;
use crate::check::sweep::replay::Replay;
use crate::observe::named::sentence;
use crate::observe::record::{Observer, Record};
use std::fs;
use std::path::PathBuf;

/// Later events are not compared.
const MAX_EVENTS: usize = 100_000;

pub(super) struct Comparison {
    names: Names,
    path: PathBuf,
    /// `None` if the failure was reported on another machine.
    reported: Option<Vec<String>>,
    events: Vec<String>,
}

/// Returns the file with the events of a run of the current test.
pub(super) fn path(replay: &Replay, place: &Place) -> PathBuf {
    let run = match replay {
        Replay::Seed(seed) => format!("sweep {}; {seed}", place.number),
        Replay::Case(reported) => reported.to_string(),
    };
    harness::directory().join(format!("{:032x}.events", fingerprint(&(place.file_stem(), run))))
}

/// Runs a failure, and saves its events for its replay.
pub(in crate::check::sweep) fn record(
    experiment: &Experiment<'_>,
    trial: &Trial<'_>,
    replay: &Replay,
    place: &Place,
) {
    // The events of its seed may be from before a change of the code.
    _ = fs::remove_file(path(&Replay::Seed(trial.seed), place));

    let mut comparison = None;
    let run = experiment.run(trial, &mut |sim| {
        sim.detach_all();
        let names = Names::of(sim.world());
        comparison = Some(sim.observe(Comparison {
            names,
            path: path(replay, place),
            reported: None,
            events: Vec::new(),
        }));
    });
    if let (Ok(run), Some(comparison)) = (run, comparison) {
        run.sim.observer(comparison).keep_if_first();
    }
}

impl Comparison {
    pub(super) fn with_reported(path: PathBuf, names: &Names) -> Comparison {
        let reported = fs::read_to_string(&path).ok().map(|text| text.lines().map(str::to_string).collect());
        Comparison { names: names.clone(), path, reported, events: Vec::new() }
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
        let missing = || self.reported.as_ref()?.get(self.events.len());
        self.difference().or_else(|| Some(describe(self.events.len() + 1, missing()?, "the run has ended")))
    }
}

fn describe(number: usize, was: &str, now: &str) -> String {
    format!("event #{number} is the first that is not as reported:\n    was  {was}\n    now  {now}")
}

impl Observer for Comparison {
    fn observe(&mut self, record: Record<'_>) {
        if record.what.is_event() && self.events.len() < MAX_EVENTS {
            let sentence = self.names.scope(|| sentence(record.what));
            self.events.push(format!("{}  {}", record.time, sentence.replace(['\n', '\r'], " ")));
        }
    }
}

//! The one run of a replay, with all that follows it.

use super::comparison::Comparison;
use super::printer::Printer;
use crate::base::caught::{caught, showing_panics};
use crate::base::node::Names;
use crate::check::experiment::{Experiment, OnEvent, Reporting, Run, Stop, Trial};
use crate::check::finding::MAX_STATE_BYTES;
use crate::check::scene::Follower;
use crate::check::tally::Tally;
use crate::judging::judge::{Checked, Judge};
use crate::judging::property::Memory;
use crate::page::Recording;
use crate::simulation::{Engine, Observed};
use std::cell::RefCell;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

pub(super) struct Replayed {
    pub(super) run: Run,
    pub(super) tally: Tally,
    pub(super) follower: Follower,
    /// The memory of each property before the last event.
    pub(super) memories: Vec<Memory>,
    pub(super) printer: Observed<Printer>,
    pub(super) comparison: Observed<Comparison>,
    pub(super) recording: Observed<Recording>,
}

impl Replayed {
    /// Runs a trial. The file `reported` may have its events.
    #[track_caller]
    pub(super) fn run(
        experiment: &Experiment<'_>,
        trial: &Trial<'_>,
        reported: PathBuf,
    ) -> Result<Replayed, Checked> {
        // If the scenario panics, its run reports that.
        let names = caught(|| Names::of((experiment.scenario)(trial.seed).world())).unwrap_or_default();
        let mut printer = Some(Printer::of_environment(&names));

        let follower = RefCell::new(None::<Follower>);
        let memories = RefCell::new(Vec::new());
        let is_over = AtomicBool::new(false);
        let on_event = |sim: &Engine, judge: &Judge<'_>| {
            if let Some(follower) = &mut *follower.borrow_mut() {
                follower.follow(sim);
                // Memories may grow like states, and each copy takes longer.
                memories.replace(if follower.is_full() { Vec::new() } else { judge.memories() });
            }
            // The diagram of a report ends with its violation of liveness, while a sweep goes on.
            is_over.store(matches!(trial.stop, Stop::At(name) if judge.is_violated(name)), Relaxed);
        };
        let reporting = Reporting { on_event: Some(OnEvent(&on_event)), ..Reporting::AT_END };
        let trial = Trial { interrupted: Some(&|| is_over.load(Relaxed)), ..*trial };

        let mut observers = None;
        let mut attach = |sim: &mut Engine| {
            sim.detach_all();
            follower.replace(Some(Follower::attach(experiment, sim, 10 * MAX_STATE_BYTES)));
            let comparison = sim.observe(Comparison::with_reported(reported.clone(), &names));
            let recording = sim.observe(Recording::default());
            observers = printer.take().map(|printer| (printer.attach(sim), comparison, recording));
        };
        let run = || Tally::of_trial_reporting(experiment, &trial, reporting, &mut attach);
        let (run, mut tally) = names.in_notes(|| showing_panics(run))?;
        tally.targets.extend(run.sim.targets());

        let (printer, comparison, recording) = observers.expect("the run has begun");
        let mut follower = follower.take().expect("the run has begun");
        // It has not seen an event that has panicked.
        _ = caught(|| follower.follow(&run.sim));
        Ok(Replayed { run, tally, follower, memories: memories.take(), printer, comparison, recording })
    }
}

//! The one run of a replay, with all that follows it.

use super::printer::Printer;
use crate::base::caught::{caught, showing_panics};
use crate::base::names::Names;
use crate::properties::judge::{Checked, Judge};
use crate::properties::property::Memory;
use crate::replay::scene::observe_parts;
use crate::run::experiment::{Experiment, OnEvent, Reporting, Run, Stop, Trial};
use crate::simulation::{Engine, Observed};
use crate::sweep::tally::Tally;
use crate::viewer::Recording;
use std::cell::{OnceCell, RefCell};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

pub(super) struct Replayed {
    pub(super) run: Run,
    pub(super) tally: Tally,
    pub(super) promises: Vec<usize>,
    /// The memory of each property before the last event.
    pub(super) memories: Vec<Memory>,
    pub(super) printer: Observed<Printer>,
    pub(super) recording: Observed<Recording>,
}

impl Replayed {
    #[track_caller]
    pub(super) fn run(experiment: &Experiment<'_>, trial: &Trial<'_>) -> Result<Replayed, Checked> {
        // If the scenario panics, its run reports that.
        let names = caught(|| Names::of((experiment.scenario)(trial.seed).world())).unwrap_or_default();
        let mut printer = Some(Printer::of_environment(&names));

        let observers = OnceCell::<(Observed<Printer>, _, _)>::new();
        let memories = RefCell::new(Vec::new());
        let is_over = AtomicBool::new(false);
        let on_event = |sim: &Engine, judge: &Judge<'_>| {
            // Memories may grow like states, and each copy takes longer.
            let is_large = observers.get().is_some_and(|it| sim.observer(it.0).trace.forgets_states());
            memories.replace(if is_large { Vec::new() } else { judge.memories() });
            // The diagram of a report ends with its violation of liveness, while a sweep goes on.
            is_over.store(matches!(trial.stop, Stop::At(name) if judge.is_violated(name)), Relaxed);
        };
        let reporting = Reporting { on_event: Some(OnEvent(&on_event)), ..Reporting::AT_END };
        let trial = Trial { interrupted: Some(&|| is_over.load(Relaxed)), ..*trial };

        let mut attach = |sim: &mut Engine| {
            sim.detach_all();
            eprintln!("netsplit: a replay of seed {} begins", sim.seed());
            let printer = printer.take().expect("a replay runs once").with_names(Names::of(sim.world()));
            let printer = sim.observe(printer);
            sim.record_states();
            _ = observers.set((printer, observe_parts(experiment, sim), sim.observe(Recording::default())));
        };
        let run = || Tally::of_trial_reporting(experiment, &trial, reporting, &mut attach);
        let (run, mut tally) = names.in_notes(|| showing_panics(run))?;
        tally.targets.extend(run.sim.targets());

        let (printer, promises, recording) = observers.into_inner().expect("the run has begun");
        Ok(Replayed { run, tally, promises, memories: memories.take(), printer, recording })
    }
}

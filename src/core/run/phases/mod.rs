//! The phases of a run. [`Runner::run`] lists them, and [`Runner::step`] handles all their events.

mod copies;
mod end_checks;
mod script;

use super::start::Started;
use crate::base::caught::caught;
use crate::base::sorted::Set;
use crate::base::time::{Duration, Time};
use crate::faults::fault::FaultPlan;
use crate::faults::nemesis::table;
use crate::properties::inconclusive::Lack;
use crate::properties::judge::Judge;
use crate::properties::property::liveness::{Decision, Phase};
use crate::run::experiment::{End, Experiment, Faults, Trial};
use crate::run::liveness::{USUAL_WAIT, Watch};
use crate::run::pulse::Pulse;
use crate::run::variables::dry_run;
use crate::simulation::Engine;
use std::sync::Arc;

/// A thread that spins at the end gets this long to finish.
const SPIN_TIMEOUT: Duration = Duration::from_secs(20);

/// Asks the judge after an event, and returns whether the run ends early.
pub(super) type IsOver<'o> = dyn FnMut(&Engine, &mut Judge<'_>) -> bool + 'o;

/// The run has ended before its last phase.
pub(crate) struct Cut;

/// Why a run is made.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Verdicts,
    /// It repeats a violation for a report, so its observers must see the liveness phase, too.
    Trace,
    /// It has no faults, and shows which clients are meant to return.
    Reference,
}

/// Takes a simulation through the phases of a run.
pub(crate) struct Runner<'r, 'j> {
    experiment: &'r Experiment<'r>,
    trial: &'r Trial<'r>,
    sim: &'r mut Engine,
    judge: &'r mut Judge<'j>,
    is_over: &'r mut IsOver<'r>,
    purpose: Purpose,
    /// The liveness checks whose phase has begun.
    watch: Option<Watch<'j>>,
    /// Describes a thread of a program that spins for good.
    pub(super) spinner: Option<String>,
    pulse: Option<Arc<Pulse>>,
}

impl<'r, 'j> Runner<'r, 'j> {
    pub(crate) fn new(
        experiment: &'r Experiment<'r>,
        trial: &'r Trial<'r>,
        sim: &'r mut Engine,
        judge: &'r mut Judge<'j>,
        is_over: &'r mut IsOver<'r>,
        purpose: Purpose,
    ) -> Self {
        experiment.follow_operations(sim);
        Runner { experiment, trial, sim, judge, is_over, purpose, watch: None, spinner: None, pulse: None }
    }

    /// Runs the simulation to its end. The planned and random faults are repaired at `healed`.
    pub(super) fn run(&mut self, healed: Time) -> Result<(), Cut> {
        // A trace repeats a run that has ended, and its trial lacks the faults.
        if self.purpose != Purpose::Trace {
            self.pulse = Pulse::of_run(self.sim, self.trial, self.experiment.end.of_faults(self.sim, healed));
        }

        // No check has seen the state that a set-up has run into.
        if self.sim.stepped && self.judge.events == 0 {
            self.ask_at_end()?;
        }

        // Start-up: afterwards the system is ready and its script has ended. The times of faults count from that moment.
        self.start_up(healed)?;

        // Faults: afterwards all planned and random faults have begun. With a fixed end, this is the measured run.
        self.faults(healed)?;

        // Lasting faults: the checks that tolerate them get a verdict before a repair can rescue the system.
        self.lasting_faults()?;

        // Repair: afterwards no fault is in force, and the checks of `eventually_after_heal` have held or are out of time.
        let is_in_time = self.repair()?;

        // A longer run would extend their deadline.
        if is_in_time {
            // End checks: afterwards no check of programs waits for them any more.
            end_checks::run(self)?;

            // Load: clients go on until all checks that need them are stable together.
            self.liveness(&[Phase::Faults, Phase::Load])?;

            // Drain: clients stop, until they have finished and all checks, also the earlier ones, are stable together.
            self.liveness(&[Phase::Drain])?;
            self.end_watch();
        }

        // Threads: eventual checks get back the time that stalls have taken, and a thread that still spins is known.
        self.threads()
    }

    /// Handles the next event if it is due by `end`, and asks the judge. Returns whether there was one.
    #[inline]
    fn step(&mut self, end: Time) -> Result<bool, Cut> {
        if let Some(pulse) = &self.pulse {
            pulse.begin_step(self.sim.now());
        }

        let has_event = self.sim.step_before(end);
        if has_event {
            if let Some(at) = self.experiment.end.last_triggered(self.sim) {
                self.judge.expect_fault(at);
            }
            self.ask()?;
        }

        if let Some(pulse) = &self.pulse {
            pulse.end_step();
        }
        Ok(has_event)
    }

    #[inline]
    fn ask(&mut self) -> Result<(), Cut> {
        let is_over = (self.is_over)(self.sim, self.judge);
        if is_over || self.sim.now() > self.trial.limit { Err(Cut) } else { Ok(()) }
    }

    /// Asks the judge about the last state of a phase, which sampling must not skip.
    fn ask_at_end(&mut self) -> Result<(), Cut> {
        self.judge.expect_end();
        self.ask()
    }

    pub(crate) fn start_up(&mut self, healed: Time) -> Result<(), Cut> {
        if self.sim.become_ready() && self.sim.stage.is_none() {
            return Ok(());
        }

        let end = (healed + self.sim.start_up_limit()).min(self.trial.limit);
        *self.judge = self.judge.healed_at(Time::MAX);
        while !self.sim.become_ready() {
            if !self.step(end)? {
                self.sim.run_for(end - self.sim.now());
                return Err(Cut);
            }
        }
        script::run(self, healed)?;
        *self.judge = self.judge.healed_at(self.sim.quiet_from(healed));
        Ok(())
    }

    fn faults(&mut self, healed: Time) -> Result<(), Cut> {
        let planned_end = self.experiment.end.of_faults(self.sim, self.sim.quiet_from(healed));
        let end = planned_end.min(self.trial.limit);
        while self.step(end)? {}
        self.ask_at_end()?;

        if self.sim.now() == Time::ZERO && !self.sim.is_at_rest() {
            let why = Lack::Precondition
                .because("the run ends before any message or timer is due, so it needs a longer `duration`");
            for index in self.judge.undecided_among(|it| it.needs_activity()) {
                self.judge.decide(index, Decision::Inconclusive(why.clone()), end);
            }
        }

        self.sim.run_for(end - self.sim.now());
        if end < planned_end { Err(Cut) } else { Ok(()) }
    }

    fn lasting_faults(&mut self) -> Result<(), Cut> {
        // With a fixed end nothing is repaired, so the phase of load has these faults.
        if self.has_fixed_end() || self.sim.world().is_whole() {
            return Ok(());
        }
        if self.sim.world().core(&self.sim.checking.quorums).is_none() {
            return Ok(());
        }

        let checks = self.judge.undecided(&[Phase::Faults]);
        self.watch(&checks)?;
        self.end_watch();

        // They must survive the repair, too.
        checks.into_iter().for_each(|index| self.judge.reopen(index));
        Ok(())
    }

    /// Returns `false` if the checks of `eventually_after_heal` have missed their deadline.
    fn repair(&mut self) -> Result<bool, Cut> {
        let End::Settled { within, .. } = self.experiment.end else { return Ok(true) };
        let mut within = self.judge.early_verdict.shorten(within);
        self.sim.schedule_repairs();
        let healed = self.sim.now();
        let for_promises = self.experiment.promises.iter().map(|it| it.watch).max().unwrap_or_default();

        // Without all its nodes, a system never settles.
        if !self.sim.faults.left_out.is_empty() {
            within = within.min(for_promises);
        }

        self.ask()?;
        while !self.judge.is_settled || self.sim.now().since(healed) < for_promises {
            if !self.step(healed + within)? {
                self.ask_at_end()?;
                break;
            }
        }
        Ok(self.judge.is_settled || !self.sim.world().is_whole())
    }

    fn liveness(&mut self, phases: &[Phase]) -> Result<(), Cut> {
        let checks = self.judge.undecided(phases);
        if self.has_fixed_end() { copies::watch(self, &checks) } else { self.watch(&checks) }
    }

    /// Adds liveness checks to those that are watched, and runs on until all are stable together.
    fn watch(&mut self, checks: &[usize]) -> Result<(), Cut> {
        if checks.is_empty() {
            return Ok(());
        }
        self.sim.end_random_faults();
        // Waiting for clients must not prolong a run in which they have returned.
        if !checks.iter().all(|index| self.judge.property(*index).awaits_clients()) {
            self.await_repairs()?;
        }

        let experiment = self.experiment;
        let finite_clients = || finite_clients(experiment);
        let reference = (self.purpose != Purpose::Reference).then_some(&finite_clients as _);

        let mut watch = self.watch.take().unwrap_or_else(|| Watch::new(self.sim, self.judge));
        watch.add(self.sim, self.judge, checks);
        loop {
            if watch.look(self.sim, self.judge, reference) {
                self.ask()?;
            }
            if watch.is_stable() {
                self.watch = Some(watch);
                return Ok(());
            }
            self.step(Time::MAX)?;
            watch.advance(self.sim);
        }
    }

    /// Gives the checks that are still watched their verdicts.
    fn end_watch(&mut self) {
        if let Some(watch) = self.watch.take() {
            watch.end(self.judge, self.sim.now());
        }
    }

    /// Runs up to the last planned repair, unless that is far away.
    fn await_repairs(&mut self) -> Result<(), Cut> {
        let now = self.sim.now();
        let latest = now + USUAL_WAIT.max(now - Time::ZERO);
        if let Some(last) = self.sim.last_planned().filter(|last| *last <= latest) {
            while self.step(last)? {}
        }
        Ok(())
    }

    fn threads(&mut self) -> Result<(), Cut> {
        if !self.sim.world().is_whole() {
            return Ok(());
        }
        let programs = self.sim.programs();
        let start = self.sim.now();
        let stalled = (programs.stalled)(self.sim.world());
        let spinner = (programs.spinner)(self.sim.world());

        loop {
            let still_spins = spinner.is_some() && (programs.spinner)(self.sim.world()) == spinner;
            let for_spinner = if still_spins { SPIN_TIMEOUT } else { Duration::ZERO };
            let for_stalls = if self.judge.is_settled { Duration::ZERO } else { stalled };
            let end = start + for_stalls.max(for_spinner);
            if end == start || end > self.trial.limit {
                return Ok(());
            }

            if !self.step(end)? {
                self.spinner = spinner.filter(|_| still_spins);
                return self.ask_at_end();
            }
        }
    }

    fn has_fixed_end(&self) -> bool {
        matches!(self.experiment.end, End::At(_))
    }
}

/// Returns the names of the clients that return in a run without faults. The seeds are fixed, so that no verdict depends on the other
/// seeds of its sweep.
fn finite_clients(experiment: &Experiment<'_>) -> Set<String> {
    let run = || table::REFERENCE_SEEDS.flat_map(|seed| finished_clients(experiment, seed)).collect();
    dry_run("which clients are meant to return", run)
}

fn finished_clients(experiment: &Experiment<'_>, seed: u64) -> Vec<String> {
    let no_faults = FaultPlan::default();
    let trial = Trial { faults: Faults::Plan(&no_faults), ..Trial::of(seed) };
    let Ok(Started { mut sim, healed, .. }) = Started::unobserved(experiment, &trial) else {
        return Vec::new();
    };

    let mut judge = Judge::new(&experiment.properties, healed);
    let mut is_over = |sim: &Engine, judge: &mut Judge<'_>| judge.ask(sim.world(), sim.now());
    _ = caught(|| {
        Runner::new(experiment, &trial, &mut sim, &mut judge, &mut is_over, Purpose::Reference).run(healed)
    });

    let world = sim.world();
    let finished =
        world.ids().filter(|node| world.is_client(*node) && world.unfinished_client(*node).is_none());
    finished.map(|node| world.name(node).to_string()).collect()
}

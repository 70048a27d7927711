//! A finding: a violation with everything that reports say about it, as data.
//!
//! Rust and every command take the same steps, [`shrink`](Finding::shrink) and [`describe`](Finding::describe). Each adds to the
//! finding, which can be reported before or after any of them.

mod account;
mod repeat;
mod text;

pub use crate::check::memo::Memo;
use crate::check::reproduce::Reproduction;
pub use account::account;
pub use repeat::Nondeterminism;
pub(crate) use repeat::Signature;
pub use text::describe_size;

use crate::base::caught::caught;
use crate::base::node::Names;
use crate::check::Way;
use crate::check::experiment::{Experiment, Stop, Trial};
use crate::check::report::Cause;
use crate::check::search::Watchdog;
use crate::check::shrink::{Base, Case, Failure, Redraw, Shrinking, Shrunk};
use crate::judging::judge::Checked;
use crate::observe::story::Story;
use crate::page::Entry;
use crate::simulation::programs::Programs;
use crate::simulation::{Caveats, Engine};

/// How often the shrunk case of a model is repeated. A fair choice between two orders then goes unnoticed once in a thousand.
const REPEATS: u32 = 10;
/// The max bytes of states that are compared to trace a run that is not shrunk. With a backlog, they grow quadratically.
const MAX_STATE_BYTES: usize = 50_000_000;

/// A violation, and what is known about it.
#[derive(Clone)]
#[non_exhaustive]
pub struct Finding {
    /// `None` if the case was given, as by a failure file.
    pub way: Option<Way>,
    /// The run as it was found.
    pub case: Case,
    /// The violation in that run.
    pub violated: Checked,
    pub shrunk: Option<Shrunk>,
    /// Why it is not shrunk, although that was asked for.
    pub not_shrunk: Option<&'static str>,
    pub nondeterminism: Option<Nondeterminism>,
    /// The events that led to the violation in the [smallest run](Self::trial).
    pub trace: Option<Trace>,
    /// Lets its further runs reuse the turns of programs.
    pub memo: Memo,
    /// Without one, only threads are perturbed.
    has_nemesis: bool,
    /// The number of events, the digest and the caveats of the run that was [repeated](Self::repeat) last.
    pub(crate) events: u64,
    pub(crate) digest: Option<String>,
    pub(crate) caveats: Caveats,
    names: Names,
    programs: &'static Programs,
    /// The faults and edits at events that every run has, in words.
    cues: Vec<String>,
    total_loss: Option<&'static str>,
}

/// The events that led to a violation.
#[derive(Clone)]
pub enum Trace {
    /// Messages and states.
    Cause(Box<Cause>),
    /// The actions and the output of programs.
    Account(Vec<Entry>),
    /// Only the messages at the end of a run that is too long for more.
    LastEvents(Box<Cause>),
}

impl Finding {
    /// Creates a finding without any run.
    pub fn new(experiment: &Experiment<'_>, way: Option<Way>, case: Case, violated: Checked) -> Finding {
        // The violation may be that the scenario panics.
        let sim = caught(|| (experiment.scenario)(case.seed)).ok();
        let world = sim.as_ref().map(Engine::world);
        let names = world.map(Names::of).unwrap_or_default();
        Finding {
            way,
            case,
            violated,
            shrunk: None,
            not_shrunk: None,
            nondeterminism: None,
            trace: None,
            memo: Memo::default(),
            events: 0,
            digest: None,
            has_nemesis: experiment.faults.nemesis.is_some(),
            caveats: Caveats::default(),
            cues: names.scope(|| sim.iter().flat_map(Engine::describe_cues).collect()),
            total_loss: sim.as_ref().and_then(Engine::describe_total_loss),
            names,
            programs: world.map_or(&Programs::NONE, Programs::of),
        }
    }

    /// Returns the name of the violated check.
    pub fn check(&self) -> &str {
        &self.violated.name
    }

    /// Returns the seed, if its own run has the violation.
    pub fn seed(&self) -> Option<u64> {
        (self.way == Some(Way::Seed)).then_some(self.case.seed)
    }

    /// Returns the run as it was found.
    pub fn original(&self) -> Trial<'_> {
        self.seed().map_or(Trial::case(&self.case), Trial::of)
    }

    /// Returns the smallest run that is known to have the violation.
    pub fn trial(&self) -> Trial<'_> {
        self.shrunk.as_ref().map_or(self.original(), |shrunk| Trial::case(&shrunk.case))
    }

    /// Returns the violation in the smallest run.
    pub fn failure(&self) -> Failure {
        self.shrunk.as_ref().map_or_else(|| Failure::of(&self.violated), |shrunk| shrunk.failure.clone())
    }

    /// Looks for a smaller case, and checks that it repeats.
    pub fn shrink(&mut self, experiment: &Experiment<'_>, shrinking: &Shrinking<'_>) {
        let &Shrinking { options, is_stopped, .. } = shrinking;
        if options.runs == 0 || self.nondeterminism.is_some() {
            return;
        }
        if !is_stopped() {
            self.shrunk =
                Reproduction::new(experiment, &self.violated).shrink(&self.case, shrinking, &self.memo);
        }

        if is_stopped() {
            self.shrunk.take_if(|shrunk| shrunk.case == self.case || shrunk.after == shrunk.before);
            self.not_shrunk = self.shrunk.is_none().then_some("interrupted, or out of time");
        } else if self.shrunk.is_none() {
            self.not_shrunk = Some("the failure does not occur again when its faults are replayed");
            self.repeat(experiment, 2, is_stopped);
        } else if !self.programs.are_costly {
            // Programs are slow, and their kernel gives them no source of randomness but the seed.
            self.repeat(experiment, REPEATS, is_stopped);
        }

        if let Some(Shrunk { case, .. }) = &self.shrunk
            && case.redraws.contains(&Redraw::NO_TRIGGERS)
        {
            let mut sim = (experiment.scenario)(case.seed);
            sim.cancel_triggers();
            self.cues = self.names.scope(|| sim.describe_cues());
        }
    }

    /// Traces the smallest run.
    pub fn describe(&mut self, experiment: &Experiment<'_>) {
        if self.nondeterminism.is_some() {
            return;
        }
        let account = self.memo.reuse(|| account(experiment, &self.trial(), self.check()));
        self.trace = match account.is_empty() {
            true => self
                .end_of_long_run(experiment)
                .or_else(|| Some(Trace::Cause(Box::new(self.cause(experiment)?)))),
            false => Some(Trace::Account(account)),
        };
    }

    /// Returns the last events of a whole run, if following its states would take too long.
    fn end_of_long_run(&self, experiment: &Experiment<'_>) -> Option<Trace> {
        if self.shrunk.is_some() || self.case.base != Base::Drawn || self.programs.are_costly {
            return None;
        }
        let (watchdog, mut story) = (Watchdog::new(&|| true), None);
        let run = watchdog.run(experiment, &self.up_to_violation(), &mut |sim| {
            sim.detach_all();
            story = Some(sim.observe(Story::default()));
        })?;

        let world = run.sim.world();
        let largest = world.ids().filter_map(|node| Some(world.state(node)?.len())).max()?;
        if largest.saturating_mul(watchdog.events() as usize) <= MAX_STATE_BYTES {
            return None;
        }

        let story = run.sim.observer(story?);
        let diagram = self.names.scope(|| story.last_events());
        Some(Trace::LastEvents(Box::new(Cause { diagram, ..Cause::default() })))
    }

    /// Returns the messages and states that led to the violation in the smallest run.
    pub(crate) fn cause(&self, experiment: &Experiment<'_>) -> Option<Cause> {
        let trial = self.up_to_violation();
        let run = experiment.run(&trial, &mut Engine::detach_all).ok()?;
        Some(Cause::of_trial(experiment, &trial, run.checks.iter().find(|check| self.is_same(check))?))
    }

    pub(crate) fn up_to_violation(&self) -> Trial<'_> {
        Trial { stop: Stop::At(self.check()), ..self.trial() }
    }

    fn is_same(&self, check: &Checked) -> bool {
        check.name == self.check() && !check.holds()
    }
}

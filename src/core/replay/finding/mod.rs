//! A finding: a violation with everything that reports say about it, as data.
//!
//! Rust and every command take the same steps, [`shrink`](Finding::shrink) and [`describe`](Finding::describe). Each adds to the
//! finding, which can be reported before or after any of them.

mod assumptions;
mod lead_up;
mod repeat;
mod text;

pub use crate::replay::programs::memo::Memo;
use crate::replay::reproduce::Reproduction;
use crate::simulation::event_triggers::describe_event_triggers;
pub use lead_up::LeadUp;
pub(crate) use lead_up::MAX_STATE_BYTES;
pub use repeat::Nondeterminism;
pub(crate) use repeat::Signature;
pub(crate) use text::headline_with;
pub use text::{describe_size, headline};

use crate::base::caught::caught;
use crate::base::names::Names;
use crate::faults::nemesis::Tolerance;
use crate::properties::judge::Checked;
use crate::properties::property::When;
use crate::replay::report::CausalHistory;
use crate::replay::shrink::{Shrinking, Shrunk};
use crate::run::case::{Case, Failure};
use crate::run::experiment::{Experiment, Stop, Trial};
use crate::simulation::programs::Programs;
use crate::simulation::{Caveats, Engine};
use crate::sweep::Way;

/// How often the shrunk case of a model is repeated. A fair choice between two orders then goes unnoticed once in a thousand.
const REPEATS: u32 = 10;
/// Long runs are repeated less often: for about this many events, but at least twice.
const REPEATED_EVENTS: u64 = 50_000;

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
    pub trace: Option<LeadUp>,
    /// Lets its further runs reuse the turns of programs.
    pub memo: Memo,
    tolerance: Option<Tolerance>,
    has_lossy_network: bool,
    /// The number of events, the digest and the caveats of the run that was [repeated](Self::repeat) last.
    pub(crate) events: u64,
    pub(crate) digest: Option<String>,
    pub(crate) caveats: Caveats,
    /// Whether that run violates another check earlier.
    pub(crate) is_preceded: bool,
    /// Whether its violation is that of the smallest case, as that is read from its text.
    is_adopted: bool,
    names: Names,
    programs: &'static Programs,
    /// The faults and edits at events that every run has, in words.
    event_triggers: Vec<String>,
    total_loss: Option<&'static str>,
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
            case: repeat::as_read(case),
            violated,
            shrunk: None,
            not_shrunk: None,
            nondeterminism: None,
            trace: None,
            memo: Memo::default(),
            events: 0,
            digest: None,
            is_preceded: false,
            is_adopted: false,
            tolerance: experiment.faults.tolerance.clone(),
            has_lossy_network: sim.as_ref().is_some_and(|sim| sim.network.loses_messages()),
            caveats: Caveats::default(),
            event_triggers: names.scope(|| sim.iter().flat_map(describe_event_triggers).collect()),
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

    /// Returns the seed, if its run violates a liveness check without any fault.
    pub fn seed_stuck_without_faults(&self) -> Option<u64> {
        let is_stuck = self.violated.must_hold(When::EventuallyAfterHeal);
        if is_stuck && self.case.faults.is_empty() { self.seed() } else { None }
    }

    /// Returns the run as it was found.
    pub fn original(&self) -> Trial<'_> {
        self.seed().map_or(Trial::case(&self.case), Trial::of)
    }

    /// Returns the smallest run that is known to have the violation.
    pub fn trial(&self) -> Trial<'_> {
        self.shrunk.as_ref().map_or(self.original(), |shrunk| Trial::case(&shrunk.case))
    }

    pub(crate) fn smallest_case(&self) -> &Case {
        self.shrunk.as_ref().map_or(&self.case, |shrunk| &shrunk.case)
    }

    /// Returns the violation in the smallest run.
    pub fn failure(&self) -> Failure {
        self.shrunk.as_ref().map_or_else(|| Failure::from(&self.violated), |shrunk| shrunk.failure.clone())
    }

    /// Looks for a smaller case, and checks that it repeats, also when it is read from its text.
    pub fn shrink(&mut self, experiment: &Experiment<'_>, shrinking: &Shrinking<'_>) {
        let &Shrinking { options, is_stopped, .. } = shrinking;
        if options.runs == 0 || self.nondeterminism.is_some() {
            return;
        }
        if !is_stopped() {
            let reproduction = Reproduction::new(experiment, &self.violated);
            self.shrunk = reproduction.shrink(&self.case, shrinking, &self.memo);

            // A case that the user has given is not replaced by another run.
            if self.way.is_some()
                && let Some(shrunk) = &mut self.shrunk
                && let Some(smaller) = reproduction.shrink_further(shrunk, shrinking, &self.memo)
            {
                *shrunk = smaller;
            }
        }

        if is_stopped() {
            self.shrunk.take_if(|shrunk| shrunk.case == self.case || shrunk.after == shrunk.before);
            self.not_shrunk = self.shrunk.is_none().then_some("interrupted, or out of time");
        } else if self.shrunk.is_none() {
            self.not_shrunk = Some("the failure does not occur again when its faults are replayed");
            self.repeat(experiment, 2, is_stopped);
        } else if !self.programs.are_costly {
            // Programs are slow, and their kernel gives them no source of randomness but the seed.
            let repeats = (REPEATED_EVENTS / (self.events + 1)).clamp(2, REPEATS.into());
            self.repeat(experiment, repeats as u32, is_stopped);
        }

        if let Some(shrunk) = &mut self.shrunk {
            shrunk.case = repeat::as_read(shrunk.case.clone());
            if !is_stopped() {
                self.adopt(experiment);
            }
        }

        if let Some(Shrunk { case, .. }) = &self.shrunk
            && case.cancels_triggers
        {
            let mut sim = (experiment.scenario)(case.seed);
            sim.cancel_triggers();
            self.event_triggers = self.names.scope(|| describe_event_triggers(&sim));
        }
    }

    /// Traces the smallest run.
    pub fn describe(&mut self, experiment: &Experiment<'_>) {
        if self.nondeterminism.is_some() {
            return;
        }
        let trace = || LeadUp::of(experiment, &self.trial(), self.check(), self.shrunk.is_some());
        self.trace = self.memo.reuse(trace);
    }

    /// Returns the messages and states that led to the violation in the smallest run.
    pub(crate) fn cause(&self, experiment: &Experiment<'_>) -> Option<CausalHistory> {
        lead_up::cause(experiment, &self.up_to_violation(), self.check())
    }

    pub(crate) fn up_to_violation(&self) -> Trial<'_> {
        Trial { stop: Stop::At(self.check()), ..self.trial() }
    }

    fn is_same(&self, check: &Checked) -> bool {
        check.name == self.check() && !check.holds()
    }
}

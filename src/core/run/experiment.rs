//! A scenario with its faults and checks, and the parameters of a run. Sweeps, the command line and the shrinker all call [`Experiment::run`].

pub use crate::observe::early_timers::EarlyTimer;

use super::case::{Case, Failure};
use super::faults::FaultSchedule;
use crate::base::time::{Duration, Time};
use crate::faults::fault::{Edit, FaultPlan};
use crate::faults::nemesis::{Drawn, table};
use crate::properties::judge::{Breach, Checked, Judge, first_violated, is_name_of_panic};
use crate::properties::promise::Promise;
use crate::properties::property::{Phase, Property};
use crate::simulation::Engine;

/// A scenario with its faults and with what must hold.
pub struct Experiment<'a> {
    /// Returns the simulation for a seed.
    pub scenario: Box<dyn Fn(u64) -> Engine + Sync + 'a>,
    /// The faults of every run.
    pub faults: FaultSchedule,
    /// The conditions on the state.
    pub properties: Vec<Property<'a>>,
    /// The conditions on the history of the run.
    pub promises: Vec<Promise<'a>>,
    /// When a run ends.
    pub end: End,
}

/// When a run ends, unless it is stopped earlier.
#[derive(Clone, Copy, Debug)]
pub enum End {
    /// At this time.
    At(Time),
    /// Everything is repaired at `heal` or after the last planned fault, whichever is later. The run ends `within`
    /// later, or as soon as all eventual properties hold and the promises have seen enough.
    Settled {
        /// The earliest time of the repairs.
        heal: Time,
        /// How long eventual properties may take from then on.
        within: Duration,
    },
}

/// The parameters of a run.
#[derive(Clone, Copy)]
pub struct Trial<'t> {
    /// The seed of the run.
    pub seed: u64,
    /// Where its faults come from.
    pub faults: Faults<'t>,
    /// Whether a violation ends it.
    pub stop: Stop<'t>,
    /// The run ends at this time at the latest.
    pub limit: Time,
    /// If it returns true, the run ends after the current event. Eventual properties are then not judged.
    pub interrupted: Option<&'t (dyn Fn() -> bool + Sync)>,
}

/// The faults of a run.
#[derive(Clone, Copy)]
pub enum Faults<'t> {
    /// The faults of the scenario, including those that the seed draws.
    Scheduled,
    /// This plan, and nothing else.
    Plan(&'t FaultPlan),
    /// The faults and edits of a shrunk or saved case.
    Case(&'t Case),
}

/// Which violations of properties that must always hold end the run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Stop<'t> {
    /// No violation.
    Never,
    /// The first violation.
    AtFirst,
    /// A violation of the property with this name.
    At(&'t str),
}

/// How the caller of a run learns of its violations.
#[derive(Clone, Copy)]
pub struct Reporting<'r> {
    /// Returns whether the caller would print a violation of this check. Wording one with names may take a second run.
    pub is_wanted: &'r dyn Fn(&str) -> bool,
    /// Receives a wanted violation of a state as it happens, since the run may never end.
    pub at_once: Option<&'r dyn Fn(Checked)>,
    /// Follows the run, which is then never repeated for the sake of a report.
    pub on_event: Option<OnEvent<'r>>,
}

/// Sees the state after each event, before the properties do.
#[derive(Clone, Copy)]
pub struct OnEvent<'r>(pub(crate) &'r dyn Fn(&Engine, &Judge<'_>));

impl Reporting<'_> {
    /// All violations, in the verdicts of the run.
    pub const AT_END: Reporting<'static> = Reporting { is_wanted: &|_| true, at_once: None, on_event: None };
}

/// A finished run and its verdicts.
pub struct Run {
    /// The simulation at the end of the run.
    pub sim: Engine,
    /// All faults: planned, drawn, and aimed ones as what they hit.
    pub plan: FaultPlan,
    /// The faults that the nemesis drew.
    pub drawn: Drawn,
    /// The verdicts on all properties and promises.
    pub checks: Vec<Checked>,
    /// A drawing of the last messages before the first violation. Empty if the built-in observer was detached.
    pub story: String,
}

/// The name of the check that fails if a handler panics.
pub const NO_PANIC: &str = "nothing panics";
/// The name of the check that fails if a step or an assertion of a script does.
pub(crate) const SCRIPT_PASSES: &str = "the script passes";
/// The name of the check that fails if the start-up does not end. See [`Engine::set_ready_when`].
pub const BECOMES_READY: &str = "all nodes become ready";
/// The name of the check that fails if a thread of a program makes no more syscalls.
pub(crate) const NO_SPIN: &str = "no thread spins forever";
/// The name of the check that fails if a case does not fit the scenario.
pub(super) const CASE_FITS: &str = "the case fits the scenario";

/// The checks that have a verdict only in the runs that violate them, as the panic of a property does.
pub(crate) const BUILT_IN: [&str; 4] = [NO_PANIC, SCRIPT_PASSES, BECOMES_READY, NO_SPIN];

/// Returns whether a run that passes has no verdict on the check with this stored name.
pub fn is_built_in(name: &str) -> bool {
    BUILT_IN.contains(&name) || is_name_of_panic(name)
}

impl End {
    /// Returns whether a run has a phase in which all faults are repaired.
    pub(crate) fn repairs(self) -> bool {
        matches!(self, End::Settled { .. })
    }
}

impl<'t> Trial<'t> {
    /// A complete run of a seed.
    pub fn of(seed: u64) -> Self {
        let limit = Time::MAX;
        Trial { seed, faults: Faults::Scheduled, stop: Stop::Never, limit, interrupted: None }
    }

    /// A complete run of a case.
    pub fn case(case: &'t Case) -> Self {
        Trial { faults: Faults::Case(case), ..Trial::of(case.seed) }
    }

    #[inline]
    pub(crate) fn is_interrupted(&self) -> bool {
        self.interrupted.is_some_and(|interrupted| interrupted())
    }

    /// Returns the case that is run, if it is one.
    pub fn as_case(&self) -> Option<&'t Case> {
        match self.faults {
            Faults::Case(case) => Some(case),
            Faults::Scheduled | Faults::Plan(_) => None,
        }
    }
}

impl<'a> Experiment<'a> {
    /// Adds a property in place of a default one of the same name. Default ones stay last: of two checks that one event violates,
    /// the user's is reported.
    pub(crate) fn add_property(&mut self, property: Property<'a>) {
        self.properties.retain(|other| !(other.is_default && other.name == property.name));
        let place = self.properties.partition_point(|other| !other.is_default);
        self.properties.insert(place, property);
    }

    /// Removes the checks on which no run depends. One that tolerates faults makes a nemesis leave some unrepaired.
    pub fn drop_checks(&mut self) {
        self.promises.clear();
        self.properties.retain(|it| self.faults.nemesis.is_some() && it.phase() == Some(Phase::Faults));
    }

    /// Returns the phase of the check called `name`, if it is a liveness property.
    pub(crate) fn phase_of(&self, name: &str) -> Option<Phase> {
        self.properties.iter().filter(|property| property.name == name).find_map(Property::phase)
    }

    /// Returns whether the check called `name` may stay inconclusive.
    pub fn is_optional(&self, name: &str) -> bool {
        self.properties.iter().any(|it| it.is_optional && it.name == name)
            || self.promises.iter().any(|it| it.is_optional && it.name == name)
    }

    pub(crate) fn has_phase(&self, phase: Phase) -> bool {
        self.properties.iter().any(|property| property.phase() == Some(phase))
    }

    /// Returns whether a nemesis leaves some faults of this seed unrepaired, for a check that must tolerate them.
    pub(crate) fn has_lasting_faults(&self, seed: u64) -> bool {
        self.has_phase(Phase::Faults) && table::has_lasting_faults(seed, self.end.repairs())
    }

    /// Makes a simulation keep the facts about operations, if a liveness check needs them.
    pub(super) fn follow_operations(&self, sim: &mut Engine) {
        if self.properties.iter().any(|property| property.liveness.is_some()) {
            sim.checking.operations.get_or_insert_default();
        }
    }
}

impl Run {
    /// Returns the violation to report.
    pub fn violated(&self) -> Option<&Checked> {
        first_violated(&self.checks)
    }

    /// Returns the edits that changed nothing.
    pub fn stale(&self) -> Vec<Edit> {
        self.sim.inert_edits().cloned().collect()
    }
}

impl From<&Checked> for Failure {
    /// Returns a violated check as the failure to shrink or to print.
    fn from(check: &Checked) -> Failure {
        let Breach { origin, how, at, drawing, .. } = *check.breach.clone().unwrap_or_default();
        let how = if drawing.is_empty() { how } else { format!("{how}\n{drawing}") };
        Failure { property: check.name.clone(), how, time: at, origin }
    }
}

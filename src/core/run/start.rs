//! The set-up of a run, and the times at which its faults end.

use crate::base::caught::caught;
use crate::base::time::Time;
use crate::faults::fault::FaultPlan;
use crate::faults::nemesis::Drawn;
use crate::properties::judge::{Breach, Checked};
use crate::properties::origin::Origin;
use crate::properties::property::When;
use crate::run::experiment::{CASE_FITS, End, Experiment, Faults, Trial};
use crate::run::faults::Aimed;
use crate::simulation::Engine;

/// A run before its first event.
pub(crate) struct Started {
    pub(crate) sim: Engine,
    /// The faults, without aimed ones.
    pub(crate) plan: FaultPlan,
    /// The faults that the nemesis has generated.
    pub(crate) drawn: Drawn,
    /// When everything is repaired.
    pub(crate) healed: Time,
}

impl Started {
    /// Sets up a run and schedules its faults. `observe` can attach observers before that.
    pub(crate) fn new(
        experiment: &Experiment<'_>,
        trial: &Trial<'_>,
        observe: &mut dyn FnMut(&mut Engine),
    ) -> Result<Started, Checked> {
        let failed =
            |name, origin, how| Checked::violated(name, When::Always, Breach::new(origin, how, Time::ZERO));
        let mut sim = caught(|| (experiment.scenario)(trial.seed)).map_err(|panic| {
            failed("the scenario can be set up", Origin::of_panic(&panic), format!("it panicked: {panic}"))
        })?;
        let actual = sim.seed();
        assert!(
            actual == trial.seed,
            "check: given seed {}, the scenario made a simulation with seed {actual}; pass the seed on \
             to Simulation::new",
            trial.seed
        );

        sim.silence_missed_events();
        observe(&mut sim);
        experiment.follow_operations(&mut sim);

        let schedule = |sim: &mut Engine, from, seed| {
            experiment.faults.schedule(sim, from, seed, experiment.has_lasting_faults(seed))
        };
        let (plan, drawn) = match trial.faults {
            Faults::Scheduled => schedule(&mut sim, Time::ZERO, trial.seed),
            Faults::Plan(plan) => {
                sim.schedule_plan(plan);
                (plan.clone(), Drawn::default())
            }
            Faults::Case(case) => {
                case.apply(&mut sim).map_err(|problem| failed(CASE_FITS, Origin::default(), problem))?;
                let later = case.redrawn_from().map(|(from, seed)| schedule(&mut sim, from, seed));
                let (mut plan, drawn) = later.unwrap_or_default();
                plan.extend(&case.plan());
                (plan, drawn)
            }
        };
        let healed = self::healed(experiment, &plan, &drawn, trial);
        Ok(Started { sim, plan, drawn, healed })
    }

    pub(crate) fn unobserved(experiment: &Experiment<'_>, trial: &Trial<'_>) -> Result<Started, Checked> {
        Started::new(experiment, trial, &mut Engine::detach_all)
    }
}

impl End {
    /// Returns when the last fault has really ended. In Rust, `healed` is the end of the first phase, which may be long after the
    /// last operation.
    pub(super) fn for_promises(self, sim: &Engine, healed: Time) -> Time {
        match (self, sim.world().ready_at()) {
            (End::Settled { .. }, Some(ready)) if sim.now() >= healed => {
                sim.faults.last_change.max(ready).max(sim.last_triggered().unwrap_or(ready).min(sim.now()))
            }
            _ => healed,
        }
    }

    /// Returns the last fault or repair at an event so far, unless everything is repaired at a fixed time.
    #[inline]
    pub(super) fn last_triggered(self, sim: &Engine) -> Option<Time> {
        sim.last_triggered().filter(|_| matches!(self, End::At(_)))
    }

    /// Returns when the run ends, or when everything is repaired if it goes on after that.
    pub(crate) fn of_faults(self, sim: &Engine, healed: Time) -> Time {
        match self {
            End::At(end) => end + (sim.world().ready_at().unwrap_or(Time::ZERO) - Time::ZERO),
            End::Settled { .. } => healed,
        }
    }
}

/// Returns when the last fault or repair happens. Eventual properties are evaluated from then on.
///
/// A case of a long seed has the longer first phase only as long as its faults need that.
pub(crate) fn healed(
    experiment: &Experiment<'_>,
    plan: &FaultPlan,
    drawn: &Drawn,
    trial: &Trial<'_>,
) -> Time {
    let last = |plan: &FaultPlan| plan.iter().map(|planned| planned.at).max().unwrap_or(Time::ZERO);
    if let End::Settled { heal, .. } = experiment.end {
        let heal = heal.max(last(&experiment.faults.plan));
        let is_extended = matches!(trial.faults, Faults::Scheduled) || last(plan) > heal;
        return match &experiment.faults.nemesis {
            Some(nemesis) if is_extended => heal.max(Time::ZERO + nemesis.horizon_in(trial.seed)),
            _ => heal,
        };
    }
    if matches!(trial.faults, Faults::Case(case) if case.redrawn_from().is_none()) {
        return last(plan);
    }
    let written = experiment.faults.aimed.iter().map(|Aimed { at, until, .. }| until.unwrap_or(*at));
    let drawn = drawn.aimed.iter().map(|fault| fault.until);
    written.chain(drawn).max().unwrap_or(Time::ZERO).max(last(plan))
}

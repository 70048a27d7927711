//! Words the reasons of violations with the names of nodes.
//!
//! Verdicts are reached with ids, so that names cannot change one. A violated check is then asked again, only for its reason.

use super::phases::{Purpose, Runner};
use super::run_to_violation;
use super::start::Started;
use crate::base::caught::caught;
use crate::base::names::Names;
use crate::base::time::Time;
use crate::properties::involved::{Reason, unnamed};
use crate::properties::judge::{Breach, CheckKind, Checked, Judge};
use crate::properties::promise::Ended;
use crate::properties::property::{Memory, Property};
use crate::run::experiment::{Experiment, Reporting, SCRIPT_PASSES, Trial};
use crate::simulation::Engine;
use crate::world::World;

pub(crate) struct Naming<'n> {
    pub(crate) experiment: &'n Experiment<'n>,
    pub(crate) reporting: Reporting<'n>,
}

impl Naming<'_> {
    /// Rewords the reason of a property, if this state shows it.
    pub(super) fn in_state(&self, world: &World, check: &mut Checked) {
        if let Some(property) = self.lacking_names(check, world)
            && let Some(reason) = Reason::of(property, &property.start(), world)
            && let Some(breach) = reworded(check, &reason)
            && unnamed(&breach.how, world).is_empty()
        {
            check.breach = Some(breach);
        }
    }

    /// Rewords the reasons that the end of a run still shows. `seen` are the observers of the promises.
    pub(super) fn at_end(&self, sim: &Engine, healed: Time, seen: &[usize], checks: &mut [Checked]) {
        let (world, now) = (sim.world(), sim.now());
        wanted(checks, self.reporting).for_each(|check| self.in_state(world, check));

        let healed = if world.ready_at().is_some() { sim.quiet_from(healed) } else { now };
        let healed = self.experiment.end.for_promises(sim, healed);
        let of_promises = checks.iter_mut().filter(|check| check.when == CheckKind::History);
        for ((promise, seen), check) in self.experiment.promises.iter().zip(seen).zip(of_promises) {
            let Some(breach) = check.breach.as_mut().filter(|_| (self.reporting.is_wanted)(&check.name))
            else {
                continue;
            };
            if breach.moments.is_empty() && unnamed(&breach.how, world).is_empty() {
                continue;
            }

            let ask = || {
                promise.judge(sim.observer_at(*seen), &Ended { world, now, healed, skips_minimizing: false })
            };
            if let Ok(Ok(Some(named))) = caught(|| Names::of(world).scope(ask))
                && (named.at, &named.moments) == (breach.at, &breach.moments)
            {
                **breach = named;
            }
        }
    }

    /// Rewords the other reasons, by repeating the trial up to their moments.
    pub(super) fn by_repeating(&self, trial: &Trial<'_>, world: &World, checks: &mut [Checked]) {
        for check in wanted(checks, self.reporting) {
            self.in_script(trial, world, check);
            if self.lacking_names(check, world).is_none() {
                continue;
            }
            let Ok(Started { mut sim, healed, .. }) = Started::unobserved(self.experiment, trial) else {
                continue;
            };

            let memory =
                run_to_violation(self.experiment, &mut sim, healed, check, &mut |_| trial.is_interrupted());
            self.with_memory(sim.world(), &memory, check);
        }
    }

    /// Rewords the failed assertion of a script, by repeating the trial with names in the script's own code.
    pub(crate) fn in_script(&self, trial: &Trial<'_>, world: &World, check: &mut Checked) {
        let Some(breach) = &mut check.breach else { return };
        if check.name != SCRIPT_PASSES || unnamed(&breach.how, world).is_empty() {
            return;
        }
        let Ok(Started { mut sim, healed, .. }) = Started::unobserved(self.experiment, trial) else {
            return;
        };

        sim.stage().names = Names::of(sim.world());
        let mut judge = Judge::new(&[], healed);
        let mut is_over = |_: &Engine, _: &mut Judge<'_>| trial.is_interrupted();
        let ended = caught(|| {
            Runner::new(self.experiment, trial, &mut sim, &mut judge, &mut is_over, Purpose::Verdicts)
                .start_up(healed)
        });

        // A script that makes use of printed ids takes another course.
        if let Err(panic) = ended
            && sim.now() == breach.at
        {
            breach.how = panic.text;
        }
    }

    /// Rewords the reason of a property, given the state and the memory that violate it.
    pub(crate) fn with_memory(&self, world: &World, memory: &Memory, check: &mut Checked) {
        if let Some(property) = self.lacking_names(check, world)
            && let Some(reason) = Reason::of(property, memory, world)
            && let Some(breach) = reworded(check, &reason)
        {
            check.breach = Some(breach);
        }
    }

    /// Returns the property of a check whose reason may have ids. Other checks are not worth asking again.
    fn lacking_names(&self, check: &Checked, world: &World) -> Option<&Property<'_>> {
        check.breach.as_ref().filter(|breach| !unnamed(&breach.how, world).is_empty())?;
        let is_meant = |it: &&Property<'_>| it.name == check.name && it.liveness.is_none();
        self.experiment.properties.iter().find(is_meant)
    }
}

fn wanted<'c>(checks: &'c mut [Checked], reporting: Reporting<'_>) -> impl Iterator<Item = &'c mut Checked> {
    checks.iter_mut().filter(move |check| !check.holds() && (reporting.is_wanted)(&check.name))
}

/// Returns the breach of a check with names, unless it was violated for another reason.
fn reworded(check: &Checked, reason: &Reason) -> Option<Box<Breach>> {
    let mut breach = check.breach.clone()?;
    if breach.reason != reason.with_ids {
        return None;
    }
    breach.how.replace_range(..breach.reason.len(), &reason.with_names);
    breach.reason.clone_from(&reason.with_names);
    Some(breach)
}

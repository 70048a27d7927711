//! The checks and the account of a failure that real programs bring into any simulation that has one.

use super::experiment::{Experiment, Run, Stop, Trial};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::judging::assertions::Assertions;
use crate::judging::blame::record_blame;
use crate::judging::involved::needed;
use crate::judging::judge::Checked;
use crate::judging::property::Property;
use crate::observe::record::Observer;
use crate::page::Entry;
use crate::simulation::{Checks, Engine};
use crate::world::World;
use std::any::Any;

/// The [extension](crate::process::Process::extension) of a type of process that runs real programs.
pub struct Programs {
    /// Returns the default checks for the nodes of a new simulation.
    pub checks: fn(&World) -> Vec<Property<'static>>,
    /// Returns the assertions that programs have reported so far.
    pub assertions: fn(&World) -> Assertions,
    /// Returns the observer that an account needs, or `None` if a diagram suits these nodes better.
    pub observer: fn(&World) -> Option<Box<dyn Observer>>,
    /// Returns the account of a violation, in the order of time.
    pub account: fn(&Violated<'_>) -> Vec<Entry>,
}

/// A run up to a violation.
#[non_exhaustive]
pub struct Violated<'a> {
    pub world: &'a World,
    /// The result of [`Programs::observer`].
    pub observer: &'a dyn Any,
    pub check: &'a Checked,
    /// The node that is at fault, or the client that has seen the violation.
    pub subject: Option<NodeId>,
}

impl Programs {
    fn of(world: &World) -> Option<&'static Programs> {
        world.extensions().find_map(<dyn Any>::downcast_ref)
    }
}

impl Engine {
    /// Returns the assertions that programs have reported so far.
    #[doc(hidden)]
    pub fn assertions(&self) -> Assertions {
        Programs::of(self.world()).map(|programs| (programs.assertions)(self.world())).unwrap_or_default()
    }

    /// Returns the checks of the parts, followed by the default checks of programs.
    pub(super) fn checks_with_defaults(&self) -> Checks {
        let mut checks = self.checks();
        let defaults = Programs::of(self.world()).map(|programs| (programs.checks)(self.world()));
        for mut property in defaults.unwrap_or_default() {
            property.is_default = true;
            if checks.properties.iter().all(|other| other.name != property.name) {
                checks.properties.push(property);
            }
        }
        checks
    }
}

impl<'a> Experiment<'a> {
    /// Adds a property in place of a default one of the same name. Default ones stay last: of two checks that one event violates,
    /// the user's is reported.
    pub(super) fn add_property(&mut self, property: Property<'a>) {
        self.properties.retain(|other| !(other.is_default && other.name == property.name));
        let place = self.properties.partition_point(|other| !other.is_default);
        self.properties.insert(place, property);
    }

    /// Repeats a run of programs that violates `check`, and returns its account in the order of time. It is empty without programs,
    /// and if the check holds this time.
    pub fn account(&self, trial: &Trial<'_>, check: &str) -> Vec<Entry> {
        self.try_account(trial, check).unwrap_or_default()
    }

    fn try_account(&self, trial: &Trial<'_>, name: &str) -> Option<Vec<Entry>> {
        let unstarted = caught(|| (self.scenario)(trial.seed)).ok()?;
        let programs = Programs::of(unstarted.world())?;
        let mut observer = Some((programs.observer)(unstarted.world())?);

        let mut attached = None;
        let (run, blamed) = record_blame(name, || {
            self.run(&Trial { stop: Stop::At(name), ..*trial }, &mut |sim| {
                sim.detach_all();
                attached = observer.take().map(|observer| sim.observe_any(observer));
            })
        });
        let Run { sim, checks, .. } = run.ok()?;

        let check = checks.iter().find(|check| check.name == name && !check.holds())?;
        let (world, observer) = (sim.world(), sim.observer_at(attached?));
        let subject = blamed.or_else(|| self.subject(check, world));
        Some((programs.account)(&Violated { world, observer, check, subject }))
    }

    /// Returns the subject of a check that blames no node: one without which it holds, or the last client in its witness.
    fn subject(&self, check: &Checked, world: &World) -> Option<NodeId> {
        match self.properties.iter().find(|property| property.name == check.name) {
            Some(property) => needed(property, &property.start(), world).into_iter().next(),
            None => {
                check.breach.as_ref()?.moments.iter().max_by_key(|(_, at)| *at).map(|(client, _)| *client)
            }
        }
    }
}

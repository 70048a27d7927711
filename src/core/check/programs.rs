//! Default checks and accounts of failures, in experiments with real programs.

use super::experiment::{Experiment, Run, Stop, Trial};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::judging::blame::record_blame;
use crate::judging::involved::needed;
use crate::judging::judge::Checked;
use crate::judging::property::Property;
use crate::page::Entry;
use crate::simulation::programs::{Programs, Violated};
use crate::world::World;

impl<'a> Experiment<'a> {
    /// Adds a property in place of a default one of the same name. Default ones stay last: of two checks that one event violates,
    /// the user's is reported.
    pub(super) fn add_property(&mut self, property: Property<'a>) {
        self.properties.retain(|other| !(other.is_default && other.name == property.name));
        let place = self.properties.partition_point(|other| !other.is_default);
        self.properties.insert(place, property);
    }

    /// Repeats a run of programs that violates `check`, and returns its account in the order of time. It is empty without programs,
    /// beside async nodes, which only a diagram shows, and if the check holds this time.
    pub fn account(&self, trial: &Trial<'_>, check: &str) -> Vec<Entry> {
        self.try_account(trial, check).unwrap_or_default()
    }

    fn try_account(&self, trial: &Trial<'_>, name: &str) -> Option<Vec<Entry>> {
        let unstarted = caught(|| (self.scenario)(trial.seed)).ok()?;
        let programs = Programs::of(unstarted.world()).filter(|_| !unstarted.world().has_async_nodes())?;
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

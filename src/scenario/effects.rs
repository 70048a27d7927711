//! Counts whether the faults and keys of a scenario have an effect.

use crate::file::Scenario;
use crate::file::file_fault::{FileFault, place};
use crate::file::unused::UnusedKeys;
use netsplit::internal::engine;
use netsplit::internal::experiment::Run;
use netsplit::internal::tally::{Allowed, Count, Counter, Tally};
use netsplit::observe::impact::Impact;
use netsplit::simulation::{Engine, Observed};
use std::sync::Arc;

/// The faults and keys of a scenario that may have no effect.
#[derive(Clone)]
pub(crate) struct Effects {
    pub(crate) scenario: Arc<Scenario>,
    pub(crate) faults: Vec<FileFault>,
    pub(crate) unused: Option<UnusedKeys>,
}

impl Effects {
    pub(crate) fn observe(&self, sim: &mut Engine) -> Option<Observed<UnusedKeys>> {
        self.unused.clone().map(|unused| sim.observe(unused))
    }

    /// Returns the entries of `[[faults]]`, at their times in a run.
    pub(crate) fn entries(&self, sim: &Engine) -> Vec<FileFault> {
        place(&self.faults, sim.world().ready_at().unwrap_or(sim.now()), engine::event_triggers(sim))
    }

    /// Adds the effects to the tally of a run. Returns the faults that must have one, and have had none.
    pub(crate) fn count(
        &self,
        run: &Run,
        unused: Option<Observed<UnusedKeys>>,
        impact: Option<&Impact>,
        tally: &mut Tally,
    ) -> Vec<String> {
        let entries = self.entries(&run.sim);
        unused.inspect(|unused| run.sim.observer(*unused).add_to(tally, &entries));
        let Some(impact) = impact else { return Vec::new() };

        let is_allowed = self.scenario.content.allow.contains(&Allowed::InertFaults);
        let mut inert = Vec::new();
        for entry in &entries {
            let Some(name) = &entry.counted_as else { continue };
            let (has_occurred, had_effect) = entry.effect(&run.plan, impact);
            // Unlike a kind of the nemesis, an event has its chance under every seed.
            tally.add_fault(name, (has_occurred || entry.trigger.is_some(), had_effect));

            if !is_allowed && !entry.may_be_inert && !entry.is_empty() {
                let why = entry.missed.as_deref().unwrap_or("it touches nothing");
                if !entry.is_zero {
                    tally.add_key(&entry.label, (!had_effect).then(|| why.to_string()));
                }
                if entry.trigger.is_some() {
                    tally.add_event(&entry.label, entry.missed.is_none());
                }
                if !had_effect {
                    inert.push(entry.label.clone());
                }
            }
        }
        inert
    }

    /// Returns the key of each entry that needs an effect, and its kind unless it is a repair.
    pub(crate) fn written(&self) -> Vec<(String, Option<String>)> {
        // Beside a fault, an idle repair is only redundant. Without one, it was mistaken for a fault.
        let has_only_repairs = self.scenario.has_only_repairs();
        let entries = self.faults.iter().filter(|entry| has_only_repairs || entry.counted_as.is_some());
        entries.map(|entry| (entry.label.clone(), entry.counted_as.clone())).collect()
    }
}

impl Counter for Effects {
    fn kinds(&self) -> Vec<String> {
        self.scenario.fault_kinds().into_iter().collect()
    }

    fn attach(&self, sim: &mut Engine) -> Count<'_> {
        let unused = self.observe(sim);
        Box::new(move |run, impact, tally| _ = self.count(run, unused, impact, tally))
    }
}

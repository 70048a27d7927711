//! The evidence that a pass needs, and how runs give it.

use super::{Allowed, Lack, Tally, Unjudged};
use crate::faults::nemesis::table::SEEDS_FOR_ALL_KINDS;
use crate::observe::impact::Impact;
use crate::run::experiment::Run;
use crate::simulation::Engine;

/// The evidence that a pass needs. By default, some run must exercise each check and each kind of fault.
#[derive(Clone)]
pub struct Policy {
    pub allowed: Vec<Allowed>,
    /// The checks that may stay inconclusive.
    pub optional: Vec<String>,
    /// The checks that need a verdict although they are marked as optional, since the user has named them.
    pub named: Vec<String>,
    /// The checks that may stay inconclusive because a fault is not repaired.
    pub optional_without_repair: Vec<String>,
    /// The faults that the user has written: the key of each, and its kind unless it is a repair. Each needs an effect of its own,
    /// and its kind none.
    pub faults: Vec<(String, Option<String>)>,
    /// With fewer seeds, a test passes although its random faults have missed, or have cost the answers to some requests.
    pub min_seeds: u64,
    /// Returns the call with which a test accepts a gap.
    pub call_to_allow: fn(Allowed) -> String,
}

impl Default for Policy {
    fn default() -> Policy {
        Policy {
            allowed: Vec::new(),
            optional: Vec::new(),
            named: Vec::new(),
            optional_without_repair: Vec::new(),
            faults: Vec::new(),
            min_seeds: SEEDS_FOR_ALL_KINDS,
            call_to_allow: |allowed| format!("allow_{}()", allowed.name()),
        }
    }
}

impl Policy {
    /// Returns whether a pass needs a verdict on a check that has none for this reason.
    pub(super) fn requires(&self, check: &String, unjudged: &Unjudged) -> bool {
        let is_excused = unjudged.lack == Lack::Repair && self.optional_without_repair.contains(check);
        !is_excused && !self.optional.contains(check)
    }
}

/// Counts whether the scheduled faults and the settings of an experiment have an effect.
pub trait Counter: Sync {
    /// Returns the kinds of fault that must have an effect, apart from those of the nemesis.
    fn kinds(&self) -> Vec<String>;
    /// Attaches its observers to a run.
    fn attach(&self, sim: &mut Engine) -> Count<'_>;
}

/// Adds the results of a [`Counter`] to the tally of a run. There is no impact once all faults are known to have an effect.
pub type Count<'c> = Box<dyn FnOnce(&Run, Option<&Impact>, &mut Tally) + 'c>;

/// Counts whether the targets, conditions and events of a set-up have matched.
pub(crate) struct Targets;

impl Counter for Targets {
    fn kinds(&self) -> Vec<String> {
        Vec::new()
    }

    fn attach(&self, _: &mut Engine) -> Count<'_> {
        Box::new(|run, _, tally| {
            for (target, has_matched) in run.sim.targets() {
                *tally.targets.entry(target).or_default() |= has_matched;
            }
        })
    }
}

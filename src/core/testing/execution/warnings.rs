//! What a sweep that passes has not tested, although its author may think so.

use super::escapes::SEEDS_PER_REPEAT;
use crate::base::caught::caught;
use crate::base::names::quoted;
use crate::base::sorted::Set;
use crate::faults::nemesis::table::{self, SEEDS_FOR_ALL_KINDS};
use crate::properties::property::liveness::Phase;
use crate::run::faults::servers;
use crate::simulation::Engine;
use crate::sweep::tally::{Allowed, CheckTally, Extent, Gap, Tally, Verdict};
use crate::testing::Sweep;

/// A check gets a warning if less than one of so many seeds exercises it.
const FEW_SEEDS: u64 = 10;

impl Sweep<'_> {
    pub(super) fn warnings(&self, tally: &Tally, extent: Extent) -> Vec<String> {
        if extent != Extent::Whole {
            return without_verdict(tally).collect();
        }

        let mut warnings = Vec::new();
        for (key, why) in &tally.keys {
            warnings.extend(why.as_ref().map(|why| format!("{key} has no effect: {why}")));
        }
        warnings.extend(self.rare_evidence(tally));
        warnings.extend(self.absent_types(tally));
        warnings.extend(self.missed_faults(tally));
        warnings.extend(self.lost_requests(tally));
        warnings.extend(self.unchecked_escapes(tally));
        if self.experiment.properties.iter().any(|property| property.needs_activity())
            && self.experiment.end.repairs()
            && let Ok(sim) = caught(|| (self.experiment.scenario)(self.seeds.start))
        {
            warnings.extend(self.no_lasting_faults(&sim, tally));
            warnings.extend(self.untested_quorum(&sim));
            let total_loss = sim.describe_total_loss();
            warnings.extend(total_loss.map(|loss| format!("{loss}, also while liveness is checked")));
        }
        warnings
    }

    /// Names the checks that have passed on the evidence of few seeds, or of none.
    fn rare_evidence(&self, tally: &Tally) -> impl Iterator<Item = String> {
        tally.checks.iter().filter_map(move |check| {
            let why = &check.unjudged.as_ref()?.why;
            let is_rare = check.verdict() == Verdict::Holds && check.exercised * FEW_SEEDS < tally.seeds;
            (is_rare && !self.experiment.is_optional(&check.name)).then(|| {
                let CheckTally { name, exercised, .. } = check;
                let seeds = tally.seeds;
                format!("`{name}` has a verdict under only {exercised} of {seeds} seeds; otherwise, {why}")
            })
        })
    }

    fn absent_types(&self, tally: &Tally) -> Option<String> {
        let types = quoted(tally.absent_types.iter().copied());
        let advice = "if this is intended, call allow_absent_types() on the `Property`";
        (!tally.absent_types.is_empty())
            .then(|| format!("a property reads {types}, which no node runs; {advice}"))
    }

    /// Names the faults without an effect, in a sweep that is too short to fail for them.
    fn missed_faults(&self, tally: &Tally) -> Option<String> {
        let kinds = tally.faults.keys().map(String::as_str).filter(|kind| !tally.has_had_effect(kind));
        let missed = Vec::from_iter(kinds.chain(tally.unmatched_targets()));

        let is_allowed = self.policy.allowed.contains(&Allowed::InertFaults);
        if tally.seeds >= SEEDS_FOR_ALL_KINDS || missed.is_empty() || is_allowed {
            return None;
        }
        let advice = format!("it takes {SEEDS_FOR_ALL_KINDS} seeds to use all faults");
        Some(format!("seeds {:?} do not test {}; {advice}", self.seeds, missed.join(", ")))
    }

    /// Names the requests without any answer, in a sweep that is too short to fail for them.
    fn lost_requests(&self, tally: &Tally) -> Vec<String> {
        if !self.may_lose_requests(tally) || self.policy.allowed.contains(&Allowed::Unanswered) {
            return Vec::new();
        }
        let unanswered = tally.requests.unanswered(tally.seeds);
        let gaps = unanswered.map(|(role, kind, why)| Gap::Unanswered { role, kind, why });
        gaps.map(|gap| format!("{gap} of {:?}", self.seeds)).collect()
    }

    fn unchecked_escapes(&self, tally: &Tally) -> Option<String> {
        let is_unchecked = tally.seeds < SEEDS_PER_REPEAT
            && !self.allows_escapes
            && self.experiment.faults.nemesis.is_some();
        let may_escape = || {
            caught(|| (self.experiment.scenario)(self.seeds.start).world().servers_may_keep_memory())
                == Ok(true)
        };
        (is_unchecked && may_escape()).then(|| {
            format!(
                "it takes {SEEDS_PER_REPEAT} seeds to check that no async node keeps memory through a crash"
            )
        })
    }

    /// Says why no fault lasts, if a check would have to tolerate that.
    fn no_lasting_faults(&self, sim: &Engine, tally: &Tally) -> Option<String> {
        self.experiment.faults.nemesis.as_ref()?;
        let properties = &self.experiment.properties;
        let check = &properties.iter().find(|it| it.phase() == Some(Phase::Faults) && !it.is_optional)?.name;

        let servers = servers(sim.world());
        let roles: Set<&str> = servers.iter().map(|node| sim.world().role_of(*node)).collect();
        let mut seeds = self.seeds.clone().take(tally.seeds as usize);
        let why = if sim.checking.quorums.is_empty() && roles.len() < servers.len() {
            "`sim.add_quorum` says how many servers the system needs"
        } else if !sim.checking.quorums.is_empty() && !seeds.any(|seed| table::has_lasting_faults(seed, true))
        {
            "five seeds in succession have one that does"
        } else {
            return None;
        };
        Some(format!("no fault lasts, so `{check}` is only checked after all repairs; {why}"))
    }

    /// Names a liveness check, if the simulation has a quorum and no check requires it to suffice.
    fn untested_quorum(&self, sim: &Engine) -> Option<String> {
        self.experiment.faults.nemesis.as_ref()?;
        let properties = &self.experiment.properties;
        if sim.checking.quorums.is_empty() || properties.iter().any(|it| it.phase() == Some(Phase::Faults)) {
            return None;
        }

        let check = &properties.iter().find(|it| it.phase().is_some() && !it.is_optional)?.name;
        let advice = "add `progress`, or a `Property` with during(Phase::Faults)";
        Some(format!(
            "`add_quorum` has no effect, since `{check}` is only checked after all repairs; {advice}"
        ))
    }
}

/// Names the checks that a replay or a part of a sweep has not exercised. Only the whole sweep fails for them.
fn without_verdict(tally: &Tally) -> impl Iterator<Item = String> {
    tally.checks.iter().filter_map(|check| match check.verdict() {
        Verdict::Inconclusive(unjudged) => Some(format!("`{}` has no verdict: {}", check.name, unjudged.why)),
        _ => None,
    })
}

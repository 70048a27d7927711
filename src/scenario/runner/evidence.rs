//! Decides which evidence the runs of a scenario need in order to pass.

use super::Runner;
use netsplit::check::Sweep;
use netsplit::internal::programs::NO_CRASH_LOOP;
use netsplit::internal::tally::{Allowed, CheckTally, Counter, Extent, Policy, Tally, Verdict, Verdicts};
use netsplit::internal::{Budgets, assertions, testing};

impl Runner {
    /// Returns the tally of no runs.
    pub fn tally(&self) -> Tally {
        let mut tally = Tally::new(&self.experiment);
        tally.faults.extend(self.effects.kinds().into_iter().map(|kind| (kind, (0, 0))));
        if self.only_measures {
            tally.drop_checks(&mut Vec::new());
        }
        tally
    }

    /// Returns the verdicts on some runs, by the evidence that the scenario asks for.
    pub fn verdicts<'t>(&self, tally: &'t Tally, extent: Extent) -> Verdicts<'t> {
        tally.verdicts(&self.policy(), extent)
    }

    /// Returns the evidence that a pass needs.
    fn policy(&self) -> Policy {
        let content = &self.scenario.content;
        let mut policy = Policy {
            allowed: content.allow.clone(),
            faults: self.effects.written(),
            min_seeds: 0,
            call_to_allow: |allowed| format!("set(\"allow\", [\"{}\"])", allowed.name()),
            ..Policy::default()
        };

        // The user has asked for the checks that `checks` names, and for those that the keys of programs add.
        let implied = self.scenario.nodes().into_iter().filter_map(|(role, node)| node.implied_check(role));
        let implied = Vec::from_iter(implied);
        for (check, _) in self.checks() {
            let is_own = self.model.needs_evidence() || self.added_checks.contains(&check);
            let is_asked = content.checks.is_some() || (is_own && !self.experiment.is_optional(&check));
            // A restart policy asks for no check, and a compose file cannot tell whether there are assertions.
            let is_guessed =
                check == NO_CRASH_LOOP || (self.scenario.is_from_compose && check == assertions::CHECK);
            if is_asked {
                policy.named.push(check);
            } else if content.nodes.is_empty() || is_guessed {
                policy.optional.push(check);
            } else {
                // If a scenario leaves its faults unrepaired, the check of a client has no quiet phase.
                if implied.contains(&check) {
                    policy.optional_without_repair.push(check.clone());
                }
                policy.named.push(check);
            }
        }

        if self.only_measures || content.checks.as_ref().is_some_and(Vec::is_empty) {
            policy.allowed.extend([Allowed::Inconclusive, Allowed::Unanswered, Allowed::Unreadable]);
        }
        if content.overload && content.checks.is_none() {
            policy.allowed.extend([Allowed::Inconclusive, Allowed::Unanswered]);
        }
        policy
    }

    /// Returns the keys of a tally, each with the reason if it had no effect. Faults get a verdict instead.
    pub fn settings_in<'t>(
        &self,
        tally: &'t Tally,
    ) -> impl Iterator<Item = (&'t String, &'t Option<String>)> {
        let faults = self.effects.written();
        tally.keys.iter().filter(move |(key, _)| faults.iter().all(|(fault, _)| fault != *key))
    }

    /// Returns the sweep of a Rust test.
    #[track_caller]
    pub(crate) fn into_sweep(self) -> Sweep<'static> {
        let policy = self.policy();
        testing::of_experiment(self.experiment, policy, Box::new(self.effects), Budgets::OF_SCENARIO)
    }

    /// Returns whether reports omit a check: that of assertions, if a compose file has no sign of them.
    pub fn is_moot(&self, check: &str, tally: &Tally) -> bool {
        let content = &self.scenario.content;
        let is_asked =
            content.checks.is_some() || content.nodes.values().any(|node| node.test_commands.is_some());
        let is_unused =
            |own: &CheckTally| own.name == check && matches!(own.verdict(), Verdict::Inconclusive(_));
        self.scenario.is_from_compose
            && check == assertions::CHECK
            && !is_asked
            && tally.assertions.is_empty()
            && tally.checks.iter().any(is_unused)
    }
}

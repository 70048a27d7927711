//! Tests the checks of all models: they accuse no correct model, and they notice a broken one.
//!
//! `models/FAMILY/tests/claims.toml` has the settings under which each model is correct, beside its `Model::tolerance`.
//! `NETSPLIT_MODELS=raft,paxos` selects models.
//! `NETSPLIT_CASES` and `NETSPLIT_SEEDS` set the number of generated scenarios and of seeds for each.

mod claim;
mod generated;
mod sabotage;

use claim::{each_model, from_environment, run, runner};
use netsplit::check::When;
use netsplit::internal::tally::{Lack, Unjudged, Verdict};
use netsplit_scenario::internal::models::Registry;

#[test]
fn no_liveness_check_holds_in_a_nanosecond() {
    each_model(netsplit_models::all().iter().count(), |model, _| {
        let runner = runner(&toml::toml! { model = model  duration = "1ns" })?;
        let finished = run(&runner, 1, &|_| {});

        let mut liveness = finished.checks.iter().filter(|check| check.must_hold(When::EventuallyAfterHeal));
        match liveness.find(|check| !matches!(finished.verdict(check), Verdict::Inconclusive(_))) {
            Some(check) => Err(format!("`{}` has a verdict", check.name)),
            None => Ok(()),
        }
    });
}

#[test]
fn models_hold_under_all_faults_that_they_tolerate() {
    each_model(8, |_, claim| {
        let mut scenario = claim.scenario();
        let without = claim.without.clone();
        scenario.insert("nemesis".into(), toml::toml! { kinds = ["all"]  without = without }.into());
        let runner = runner(&scenario)?;

        let mut tally = runner.tally();
        for seed in 0..from_environment("NETSPLIT_SEEDS", 5).into() {
            let finished = run(&runner, seed, &|_| {});
            if let Some(check) = finished.violated() {
                return Err(format!(
                    "seed {seed} violates `{}`: {}\n{scenario}",
                    check.name,
                    finished.reason(check)
                ));
            }
            tally.merge(&finished.tally);
        }

        let mut liveness = tally.checks.iter().filter(|check| check.when == When::EventuallyAfterHeal.into());
        let is_fine = |name: &str, verdict: Verdict<'_>| match verdict {
            Verdict::Inconclusive(Unjudged { lack: Lack::Precondition, .. }) => {
                claim.unexercised.contains_key(name)
            }
            _ => matches!(verdict, Verdict::Holds),
        };
        match liveness.find(|check| !is_fine(&check.name, check.verdict())) {
            Some(check) => Err(format!("`{}` is {:?}\n{scenario}", check.name, check.verdict())),
            None => Ok(()),
        }
    });
}

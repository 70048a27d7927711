//! Runs the tests that earlier versions have printed.

use crate::did_you_mean::unknown;
use crate::file::Scenario;
use crate::model::Model;
use crate::models::AnyModel;
use crate::runner::{Runner, reason};
use anyhow::{Result, anyhow, ensure};
use netsplit::check::Scene;
use netsplit::check::shrink::Failure;
use netsplit::internal::experiment::{NO_PANIC, Stop, Trial};
use netsplit::internal::finding::headline;
use netsplit::internal::judge::Checked;
use netsplit::simulation::Engine;
use netsplit::simulation::time::Time;
use std::sync::Arc;
use std::time::Duration;

/// Runs a scenario under `seed` and panics if `check` is violated.
///
/// `change` schedules faults and edits, which replace the faults of the scenario, and returns the time of the last one.
///
/// # Panics
/// Panics if the check is violated or unknown, or if the scenario is invalid.
#[deprecated(note = "use `Scenario::of_toml` with `case`")]
#[track_caller]
pub fn expect<M: Model>(
    model: &M,
    scenario: &str,
    seed: u64,
    check: &str,
    change: impl Fn(&mut Engine) -> Duration,
) {
    let no_matrix = |named: &str| Err(anyhow!("a test cannot use the file {named}"));
    let judged = || -> Result<Option<(Failure, Scene)>> {
        let scenario = scenario.to_string();
        let scenario = Scenario::parse("scenario".to_string(), String::new(), scenario, &[], no_matrix)?;
        let model: Arc<dyn AnyModel> = Arc::new(model.clone());
        let mut runner = Runner::of_model(&model, &Arc::new(scenario))?;
        let mut known: Vec<String> = runner.checks().into_iter().map(|(name, _)| name).collect();
        known.push(NO_PANIC.to_string());
        ensure!(known.iter().any(|name| name == check), unknown("check", check, &known));
        let experiment = &mut runner.experiment;
        experiment.properties.retain(|property| property.name == check);
        experiment.promises.retain(|promise| promise.name() == check);
        let begin = || {
            let mut sim = (experiment.scenario)(seed);
            let healed = Time::ZERO + change(&mut sim);
            (sim, healed)
        };
        let (mut sim, healed) = begin();
        let trial = Trial { stop: Stop::At(check), ..Trial::of(seed) };
        let (checks, _) = experiment.judge(&mut sim, &trial, healed);
        let violated = checks.iter().find(|other| !other.holds() && other.name == check);
        let is_judged = violated.is_some() || checks.iter().all(Checked::is_judged);
        let why = || sim.world().lasting_faults().unwrap_or("the run ends early".to_string());
        ensure!(is_judged, "netsplit: `{check}` is inconclusive, so this tests nothing: {}", why());
        Ok(violated.map(|check| {
            let failure = Failure { how: reason(check), ..Failure::of(check) };
            let (sim, healed) = begin();
            (failure, experiment.scene_of(sim, healed, check))
        }))
    };
    match judged() {
        Ok(None) => {}
        Ok(Some((failure, scene))) => panic!("netsplit: {}\n{scene}", headline(&failure).render(None)),
        Err(error) => panic!("{error:#}"),
    }
}

//! Prints a shrunk failure as a Rust test, and runs such tests.

use crate::did_you_mean::unknown;
use crate::file::Scenario;
use crate::model::Model;
use crate::models::AnyModel;
use crate::runner::{Runner, reason};
use anyhow::{Result, anyhow, ensure};
use netsplit::check::experiment::{NO_PANIC, Stop, Trial};
use netsplit::check::finding::headline;
use netsplit::check::scene::Scene;
use netsplit::check::shrink::commands;
use netsplit::check::shrink::{self, Case, Failure};
use netsplit::judge::Checked;
use netsplit::simulation::Engine;
use netsplit::time::Time;
use std::sync::Arc;
use std::time::Duration;

/// Runs a scenario under `seed` and panics if `check` is violated. For tests that `netsplit shrink` prints.
///
/// `change` schedules faults and edits, which replace the faults of the scenario, and returns the time of the last one.
///
/// # Panics
/// Panics if the check is violated or unknown, or if the scenario is invalid.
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

/// The longest scenario that a test contains, in bytes. Recorded requests can be longer.
const LONGEST_SCENARIO: usize = 20_000;

/// Returns the source of a test, or `None` if the scenario has programs as nodes, needs another file or is too long.
pub fn test(runner: &Runner, case: &Case, failure: &Failure) -> Option<String> {
    let (model, scenario) = (runner.model.path()?, &runner.scenario);
    let text = scenario.text_with_requests(str::to_string);
    if scenario.matrix.is_some() || text.len() > LONGEST_SCENARIO {
        return None;
    }
    let Failure { property, how, .. } = failure;
    let last = case.plan().iter().map(|planned| planned.at - Time::ZERO).max();
    let last = shrink::span(last.unwrap_or_default());
    let calls = commands(case);
    let hashes = "#".repeat(1 + longest_run_of_hashes(&text));
    // Avoids a warning about an unused variable.
    let sim = if calls.is_empty() { "_" } else { "sim" };
    let seed = case.seed;
    let owner = model.split("::").next().unwrap_or_default().replace('_', "-");
    let mut lines = vec![
        format!(
            "// Needs the crates `netsplit`, `netsplit-command` and `{owner}`. Add those that you lack from a clone of"
        ),
        "// netsplit, with `cargo add --dev --path DIR` for CLONE, CLONE/src/command and CLONE/models."
            .to_string(),
        format!("let scenario = r{hashes}\"{text}\"{hashes};"),
        format!("netsplit_command::expect(&{model}, scenario, {seed}, {property:?}, |{sim}| {{"),
    ];
    lines.extend(calls.iter().map(|call| format!("    {call}")));
    lines.extend([
        format!("    {last} // The time of the last fault, from which liveness checks count."),
        "});".to_string(),
    ]);
    Some(shrink::test(&format!("{} seed {seed}", scenario.name), how, &lines))
}

fn longest_run_of_hashes(text: &str) -> usize {
    text.split(|c| c != '#').map(str::len).max().unwrap_or(0)
}

//! Refuses the runs that need more memory than the process can get, as early as that is known.

use super::interrupt;
use crate::Exit;
use anyhow::{Result, bail};
use netsplit::internal::experiment::Trial;
use netsplit::simulation::time::Time;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::memory;
use netsplit_scenario::internal::models::{AnyModel, Registry};
use netsplit_scenario::internal::runner::Runner;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// A sample has one in so many nodes. It is a power of two, so that its vectors are as full as those of the whole run.
const SAMPLED: u64 = 16;
/// With fewer nodes, a sample would mostly measure the memory that every run needs.
const MIN_SAMPLE: u64 = 4_000;
/// A sample runs for this long: a client starts and sends its first request. Later, shared state would grow, too.
const EVENTS_PER_NODE: u64 = 2;

/// From this utilization on, a bare number is more likely a percentage.
const MIN_PERCENTAGE: f64 = 10.0;

/// Refuses a utilization that was probably meant as a percentage. The queue of an open system would fill the memory.
pub(crate) fn check_utilization(model: &dyn AnyModel, scenario: &Scenario) -> Result<()> {
    const KEY: &str = "utilization";
    let value = scenario.content.parameters.get(KEY);
    let Some(load) = value.and_then(|value| value.to_string().parse::<f64>().ok()) else { return Ok(()) };
    if load < MIN_PERCENTAGE || scenario.content.overload || model.offered_load(scenario).is_none() {
        return Ok(());
    }

    let problem = format!(
        "{KEY} is {load}, which is {load} times what the servers can do; did you mean {load}%? Otherwise set overload=true"
    );
    scenario.refuse(&["parameters", KEY], &problem)
}

/// Refuses a scenario whose nodes cannot even start. `read` returns it with one more setting.
///
/// Each large parameter is tried at a fraction of its value. If that gives as many nodes, their memory is scaled up.
pub(crate) fn check_nodes(
    models: &Models,
    scenario: &Scenario,
    read: &dyn Fn(Setting) -> Result<Scenario>,
) -> Result<()> {
    let Some(limit) = memory::limit() else { return Ok(()) };
    let Ok(parameters) = models.of(scenario).and_then(|model| model.values(Some(scenario))) else {
        // Preparing the run reports the error.
        return Ok(());
    };

    for (name, value) in parameters {
        let Ok(count) = value.try_into::<u64>() else { continue };
        let nodes = count / SAMPLED;
        if nodes < MIN_SAMPLE {
            continue;
        }

        let Ok(sample) = read(Setting::new("--set", &format!("parameters.{name}={nodes}"))) else { continue };
        let needed = memory_at_start(models, sample, nodes).unwrap_or(0) * SAMPLED;
        if needed > limit {
            let [needed, limit] = [needed, limit].map(|bytes| memory::format(bytes as f64));
            let problem = format!(
                "{name} is {count}, which needs over {needed} of memory, but the limit is {limit}; lower it"
            );
            bail!(scenario.setting_error(&["parameters", &name], &problem));
        }
    }
    Ok(())
}

/// Returns the bytes that a run needs once its nodes have started, or `None` if it has fewer `nodes`.
fn memory_at_start(models: &Models, scenario: Scenario, nodes: u64) -> Option<u64> {
    let before = memory::used()?;
    if count_nodes(models, &scenario)? < nodes {
        return None;
    }

    let runner = Runner::new(models, scenario).ok()?.without_checks();
    let events = AtomicU64::new(0);
    let has_started = || events.fetch_add(1, Relaxed) >= EVENTS_PER_NODE * nodes;
    let limit = Time::ZERO + runner.scenario.content.duration;
    let start = Trial { limit, interrupted: Some(&has_started), ..Trial::of(0) };
    let _run = runner.experiment.run(&start, &mut |_| {}).ok()?;
    memory::used()?.checked_sub(before)
}

/// Unlike a [`Runner`], this needs no run to fit a nemesis.
fn count_nodes(models: &Models, scenario: &Scenario) -> Option<u64> {
    let make = models.of(scenario).ok()?.simulation(Some(scenario)).ok()?;
    Some(make(0).ok()?.world().ids().count() as u64)
}

/// Calls `work`, but ends the command with an error before the system kills it or an allocation aborts it.
pub(crate) fn watch<T>(work: impl FnOnce() -> T) -> T {
    let tick = || {
        if let Some(shortage) = memory::shortage() {
            let advice = "lower the load, the duration or --jobs";
            interrupt::abandon(&format!("out of memory ({shortage}; {advice})"), Exit::Error);
        }
    };
    interrupt::ticking(tick, work)
}

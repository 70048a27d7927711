//! Tells early that a run needs more memory than the process can get.

use anyhow::{Result, bail};
use netsplit::check::experiment::Trial;
use netsplit::time::Time;
use netsplit_scenario::file::Scenario;
use netsplit_scenario::file::overrides::Setting;
use netsplit_scenario::memory;
use netsplit_scenario::models::Models;
use netsplit_scenario::runner::Runner;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// A sample has one in so many nodes. It is a power of two, so that its vectors are as full as those of the whole run.
const SAMPLED: u64 = 16;
/// With fewer nodes, a sample would mostly measure the memory that every run needs.
const MIN_SAMPLE: u64 = 4_000;
/// A sample runs for this long: a client starts and sends its first request. Later, shared state would grow, too.
const EVENTS_PER_NODE: u64 = 2;

/// Refuses a scenario whose nodes cannot even start. `read` returns it with one more setting.
///
/// Each large parameter is tried at a fraction of its value. If that gives as many nodes, their memory is scaled up.
pub(crate) fn check_nodes(
    models: &Models,
    scenario: &Scenario,
    read: &dyn Fn(Setting) -> Result<Scenario>,
) -> Result<()> {
    let Some(limit) = memory::limit() else { return Ok(()) };
    let Ok(parameters) = models.of(scenario).and_then(|model| model.parameters(Some(scenario))) else {
        // Preparing the run reports the error.
        return Ok(());
    };

    for parameter in parameters {
        let name = parameter.name;
        let count = parameter.value.parse().unwrap_or(0);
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

/// Extrapolates the memory of a run in progress. That is no reason to refuse it, since its clients may finish long before its end.
#[derive(Default)]
pub(crate) struct Growth {
    /// The fraction of the run and the bytes in use, when its progress was first seen.
    first: OnceLock<(f64, f64)>,
}

impl Growth {
    /// Describes the memory that the whole run needs at its rate so far, if that exceeds the limit.
    pub(crate) fn shortage(&self, runner: &Runner) -> Option<String> {
        let used = memory::used()? as f64;
        let limit = memory::limit()? as f64;
        let reached = runner.reached();
        if reached == 0.0 {
            return None;
        }

        let (reached_first, used_first) = *self.first.get_or_init(|| (reached, used));
        if reached <= reached_first {
            return None;
        }

        let rate = (used - used_first) / (reached - reached_first);
        let needed = used + rate * (1.0 - reached);
        if needed <= limit {
            return None;
        }
        let [needed, limit] = [needed, limit].map(memory::format);
        Some(format!("at this rate it needs {needed} of memory, but the limit is {limit}"))
    }
}

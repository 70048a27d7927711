//! Runs correct models under random harsh settings until one breaks: `cargo bench --bench soak -- [SEEDS] [SCENARIO...]`.
//!
//! Messages are lost and duplicated, and links and disks are slower than the timeouts of the models. A system
//! may then stop, but must not go wrong, so only safety is checked. By default, the soak has no end, and runs
//! all built-in scenarios that have a nemesis and lose messages.

use anyhow::{Context, Result};
use netsplit::check::{Promise, When};
use netsplit::internal::driver::{Driver, FailFast, Job};
use netsplit::internal::search::Found;
use netsplit::process::fingerprint;
use netsplit_scenario::Models;
use netsplit_scenario::internal::failure::Counterexample;
use netsplit_scenario::internal::failure::file::Occupant;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, shipped};
use netsplit_scenario::internal::runner::Runner;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{env, fs, thread};

/// The number of seeds that share their settings. Reading a scenario takes as long as a short run.
const BATCH: u64 = 32;
/// The search strategies run once for this number of seeds.
const SEARCH_INTERVAL: u64 = 32 * BATCH;
/// The maximum number of states of an exhaustive search.
const STATES: usize = 10_000;

fn main() -> Result<ExitCode> {
    let models = netsplit_models::all();
    shipped::provide(models.scenarios());

    // Cargo passes `--bench`.
    let mut arguments = env::args().skip(1).filter(|word| word != "--bench").peekable();
    let seeds = match arguments.next_if(|word| word.starts_with(|first: char| first.is_ascii_digit())) {
        Some(count) => count.parse().context("expected a number of seeds")?,
        None => u64::MAX,
    };
    let mut files = Vec::from_iter(arguments.map(PathBuf::from));
    if files.is_empty() {
        files = lossy_scenarios();
    }

    let threads = thread::available_parallelism()?.get();
    let driver = Driver { fail_fast: FailFast::All, ..Driver::new(threads, &|| false) };
    let search = Driver { turns: Driver::NO_TURNS, search_states: STATES, ..driver.clone() };

    for first in (0..seeds).step_by(BATCH as usize) {
        let settings = Setting::all(&harsh_settings(first));
        let runners =
            files.iter().map(|file| runner(&models, file, &settings)).collect::<Result<Vec<_>>>()?;

        let end = seeds.min(first + BATCH);
        let mut violation = find(&driver, &runners, first..end);
        if violation.is_none() && end.is_multiple_of(SEARCH_INTERVAL) {
            violation = find(&search, &runners, end - SEARCH_INTERVAL..end);
        }

        if let Some((runner, found)) = violation {
            report(runner, found)?;
            return Ok(ExitCode::FAILURE);
        }
        println!("no violation in {end} seeds of {} scenarios", runners.len());
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the built-in scenarios that have a nemesis and lose messages. The others need a reliable network.
fn lossy_scenarios() -> Vec<PathBuf> {
    let mut files = shipped::names();
    files.retain(|file| Scenario::read(file, &[]).is_ok_and(|scenario| is_lossy(&scenario)));
    files
}

fn is_lossy(scenario: &Scenario) -> bool {
    scenario.content.nemesis.is_some() && f64::from(scenario.setup.link.loss_probability) > 0.0
}

/// Returns the settings of the batch that begins with `seed`, as `--set` takes them.
fn harsh_settings(seed: u64) -> Vec<String> {
    vec![
        random_time(seed, "network.delay", 9),
        random_probability(seed, "network.loss_probability"),
        random_probability(seed, "network.duplication_probability"),
        random_time(seed, "storage.sync_latency", 7),
    ]
}

/// Returns a setting whose mean is a power of two, so that short and long times are equally likely.
fn random_time(seed: u64, key: &str, exponents: u64) -> String {
    let mean = 1 << sample(seed, key, exponents);
    format!("{key}={{ exponential = \"{mean}ms\" }}")
}

fn random_probability(seed: u64, key: &str) -> String {
    let percent = sample(seed, key, 21);
    format!("{key}={}", percent as f64 / 100.0)
}

fn sample(seed: u64, key: &str, values: u64) -> u64 {
    fingerprint(&(seed, key)) as u64 % values
}

/// Returns the runner of a scenario, with only its safety checks.
fn runner(models: &Models, file: &Path, settings: &[Setting]) -> Result<Runner> {
    // Timers keep their defaults, because timers that fire too early are part of the harsh settings.
    let scenario = Scenario::read(file, settings)?;

    let mut runner = Runner::new(models, scenario)?;
    runner.experiment.properties.retain(|property| property.when == When::Always);
    runner.experiment.promises.retain(Promise::holds_before);
    Ok(runner)
}

/// Returns the first scenario that violates a check under these seeds.
fn find<'r>(driver: &Driver<'_>, runners: &'r [Runner], seeds: Range<u64>) -> Option<(&'r Runner, Found)> {
    let jobs = Vec::from_iter(runners.iter().map(|runner| Job::new(&runner.experiment, seeds.clone())));
    let outcomes = driver.find(&jobs);
    runners.iter().zip(outcomes).find_map(|(runner, outcome)| Some((runner, outcome.found?)))
}

/// Saves the failure file of a violation, and prints the command that shrinks it.
fn report(runner: &Runner, found: Found) -> Result<()> {
    println!("{} violates `{}` {}", runner.scenario.name, found.violated.name, found.way);

    let mut counterexample = Counterexample::new(runner, found.way, found.case, found.violated);
    let repeated = counterexample.rerun(runner, false)?;
    counterexample.confirm(runner, &repeated);
    let file = counterexample.file(runner)?.context("the violation does not occur again")?;

    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(file.name(&|_| Occupant::Nothing));
    fs::write(&path, serde_json::to_string_pretty(&file)?)?;
    println!("netsplit shrink {}", path.display());
    Ok(())
}

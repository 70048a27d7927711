//! `netsplit soak`: runs correct models under random harsh settings until one breaks.
//!
//! Messages are lost and duplicated, and links and disks are slower than the timeouts of the models. Under such conditions a
//! system may stop, but must not go wrong, so only properties are checked that must always hold. Long soaks also search as a sweep does
//! beside its seeds: exhaustively, by random walks, and with delay perturbation.

use super::list::scenario_files;
use crate::Exit;
use crate::arguments::{Jobs, ShrinkOptions, run_line};
use crate::commands::sweep::plan::seeds;
use crate::results::failure::{reduce, replay_line, save, say_shrunk};
use crate::system::interrupt;
use crate::system::terminal::{progress_bar, say_fitted};
use anyhow::{Context, Result, ensure};
use netsplit::check::experiment::Trial;
use netsplit::check::seeds::first_failing;
use netsplit::fingerprint::fingerprint;
use netsplit::promise::Promise;
use netsplit::property::When;
use netsplit_scenario::failure::Violation;
use netsplit_scenario::file::Scenario;
use netsplit_scenario::file::overrides::Setting;
use netsplit_scenario::file::shipped;
use netsplit_scenario::models::Models;
use netsplit_scenario::runner::{Observe, Runner, reason};
use netsplit_scenario::seeds::SeedLoop;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The arguments of `netsplit soak`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// The scenarios: files, or names [default: all of `netsplit list` with a nemesis and a network that loses messages]
    scenarios: Vec<PathBuf>,
    /// Set a parameter of the model (replicas=5) or a key of the scenario (duration=5s)
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<String>,
    /// The seeds, without B: 0..1000 [default: until a check is violated, or Ctrl-C]
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    seeds: Option<Range<u64>>,
    #[command(flatten)]
    jobs: Jobs,
    #[command(flatten)]
    shrink: ShrinkOptions,
}

/// How many seeds share random settings. Reading a scenario takes as long as a short run.
const SHARING: u64 = 32;
/// The other ways of searching run once for so many seeds, and the exhaustive one visits so many states.
const SEARCHED: u64 = 32 * SHARING;
const STATES: usize = 10_000;

pub(crate) fn soak(models: &Models, options: &Options) -> Result<Exit> {
    let files = match &options.scenarios[..] {
        [] => lossy(Path::new(shipped::DIRECTORY))?,
        files => files.to_vec(),
    };
    let Range { start, end } = options.seeds.clone().unwrap_or(0..u64::MAX);
    let count = files.len() as u64;
    let of = |task: u64| {
        let first = start + task / count * SHARING;
        (&*files[(task % count) as usize], first..end.min(first + SHARING))
    };
    let runner = |file: &Path, settings: &[String]| -> Result<Runner> {
        let scenario = crate::arguments::read_scenario(file, &Setting::all(settings))?;
        let mut runner = Runner::new(models, scenario)?;
        runner.experiment.properties.retain(|property| property.when == When::Always);
        runner.experiment.promises.retain(Promise::holds_before);
        Ok(runner)
    };
    let settings = |seed| [&options.set[..], &harsh(seed)].concat();
    for file in &files {
        runner(file, &settings(start))?;
    }

    interrupt::listen();
    let bar = progress_bar(None, "{spinner} {pos} runs, {per_sec}");
    let search = |runner: &Runner, first: u64| {
        let is_due = (first - start).is_multiple_of(SEARCHED) && end - first >= SEARCHED;
        let goes_on = || !interrupt::happened();
        let search =
            || runner.experiment.beside_seeds(STATES, &(first..first + SEARCHED), 1, &goes_on, &|_| {});
        (is_due && goes_on()).then(search).flatten()
    };
    let fails = |task| {
        let (file, seeds) = of(task);
        runner(file, &settings(seeds.start)).is_ok_and(|runner| {
            // An interrupt also ends the runs in progress, since overloaded ones can take long. Checks that must always hold do not
            // need a complete run.
            let trial = Trial { interrupted: Some(&interrupt::happened), ..Trial::of(0) };
            let batch = SeedLoop::new(vec![(&runner, seeds.clone())], 1, &interrupt::goes_on);
            let swept = SeedLoop { trial, tick: &|| bar.inc(1), ..batch }.run();
            swept.is_ok_and(|swept| swept.failing[0].is_some()) || search(&runner, seeds.start).is_some()
        })
    };
    let tasks = (end - start).div_ceil(SHARING).saturating_mul(count);
    let failing = first_failing(tasks, options.jobs.threads(), &|| !interrupt::happened(), &fails);
    let runs = format!("{} runs of {count} scenario{}", bar.position(), if count == 1 { "" } else { "s" });
    bar.finish_and_clear();

    let Some(task) = failing else {
        say_fitted(&format!("  holds     {runs}"));
        return Ok(if interrupt::happened() { Exit::Interrupted } else { Exit::Success });
    };
    let (file, seeds) = of(task);
    let (mut settings, runner) = (settings(seeds.start), runner(file, &settings(seeds.start))?);
    let seed = SeedLoop::new(vec![(&runner, seeds.clone())], 1, &|| true).run()?.failing[0];
    let (finished, searched);
    let (violation, check, how) = if let Some(seed) = seed {
        finished = runner.run(&Trial::of(seed), &Observe::STORY)?;
        let check = finished.violated().context("the model is not deterministic")?;
        if runner.checks().iter().any(|(name, _)| *name == check.name) {
            settings.push(format!("checks=[{:?}]", check.name));
        }
        let how = format!("after {runs}\n            replay  {}", run_line(file, seed, &settings));
        (Violation::Seed { seed, finished: &finished, command: String::new() }, check, how)
    } else {
        searched = search(&runner, seeds.start).context("the model is not deterministic")?;
        let how = format!("{}, after {runs}", searched.way);
        (Violation::Case(&searched.case, &searched.violated), &searched.violated, how)
    };
    say_fitted(&format!("  violated  {}: {} ({})\n            {how}", check.when, check.name, reason(check)));
    let found = reduce(&runner, &violation, options.shrink.search(&options.jobs))?;
    say_shrunk(&runner, &found);
    save(&found.file, None)
        .iter()
        .for_each(|saved| say_fitted(&format!("\n  replay  {}", replay_line(saved))));
    Ok(Exit::Violated)
}

/// Returns the scenarios of a directory that draw faults for each seed and lose messages. Models of the others need a reliable
/// network.
fn lossy(directory: &Path) -> Result<Vec<PathBuf>> {
    let mut files =
        scenario_files(directory).with_context(|| format!("{}: name a scenario", directory.display()))?;
    let is_lossy = |scenario: Scenario| scenario.content.nemesis.is_some() && scenario.loses_messages();
    files.retain(|file| Scenario::read(file, &[]).is_ok_and(is_lossy));
    ensure!(
        !files.is_empty(),
        "{}: no scenario has a nemesis and loses messages; name one",
        directory.display()
    );
    Ok(files)
}

/// Draws settings as `--set` takes them.
fn harsh(seed: u64) -> Vec<String> {
    let draw = |key: &str, values: u64| fingerprint(&(seed, key)) as u64 % values;
    // Short and long times are equally likely.
    let time = |key: &str, bits| format!("{key}={{ exponential = \"{}ms\" }}", 1 << draw(key, bits));
    let percent = |key: &str| format!("{key}={}", draw(key, 21) as f64 / 100.0);
    vec![
        time("network.delay", 9),
        percent("network.loss_probability"),
        percent("network.duplication_probability"),
        time("storage.sync_latency", 7),
    ]
}

//! `netsplit soak`: runs correct models under random harsh settings until one breaks.
//!
//! Messages are lost and duplicated, and links and disks are slower than the timeouts of the models. Under such conditions a
//! system may stop, but must not go wrong, so only properties are checked that must always hold. Long soaks also search as a sweep does
//! beside its seeds: exhaustively, by random walks, and with delay perturbation.

use super::list::scenario_files;
use crate::Exit;
use crate::arguments::{Jobs, ShrinkOptions, command_line};
use crate::commands::sweep::plan::seeds;
use crate::consent::Consent;
use crate::resolve::{self, Rules};
use crate::results::failure::{save, save_and_shrink, say_replay, set_best, tell};
use crate::results::gaps;
use crate::settings::set_flag;
use crate::system::interrupt;
use crate::system::terminal::{program, progress_bar, say_fitted};
use anyhow::{Context, Result, ensure};
use netsplit::check::{Promise, When};
use netsplit::internal::driver::{Driver, FailFast, Job, Outcome, Phase, TimeLimit};
use netsplit::internal::report::ProgressLog;
use netsplit::internal::search::Found;
use netsplit::internal::tally::{Allowed, Extent, Status, Tally, Verdict};
use netsplit::process::fingerprint;
use netsplit::simulation::time::{Duration, parse_span};
use netsplit_scenario::Models;
use netsplit_scenario::internal::failure::Counterexample;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, shipped};
use netsplit_scenario::internal::runner::Runner;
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
    /// A number of seeds, or a range without its end: 100..200 [default: until a check is violated, or Ctrl-C]
    #[arg(long, value_name = "N|A..B", value_parser = seeds)]
    seeds: Option<Range<u64>>,
    /// Start no run after this much real time, such as 10m
    #[arg(long, value_name = "DURATION", value_parser = parse_span)]
    time: Option<Duration>,
    #[command(flatten)]
    consent: Consent,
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

    interrupt::listen();
    let (bar, log) = (progress_bar(None, "{spinner} {pos} runs, {per_sec}"), ProgressLog::of_command());
    let progress = &|phase| bar.inc((phase == Phase::Seeds).into());
    let tick = || log.tick(|seconds| format!("{} runs in {seconds}s", bar.position()));
    let time = options.time.map(|limit| TimeLimit::start(limit, false));
    let driver = Driver {
        time,
        fail_fast: FailFast::All,
        progress,
        ..Driver::new(options.jobs.threads(), &interrupt::happened)
    };
    let search = Driver { turns: Driver::NO_TURNS, search_states: STATES, ..driver.clone() };

    let mut tallies = vec![Tally::default(); files.len()];
    let mut runners = Vec::new();
    // The first batch always begins, so that the scenarios are read and there is a verdict.
    let goes_on =
        |first: &u64| interrupt::goes_on() && (*first == start || !time.is_some_and(|time| time.is_up()));
    for first in (start..end).step_by(SHARING as usize).take_while(goes_on) {
        let settings = with_harsh(&options.set, first);
        runners = files
            .iter()
            .map(|file| runner(models, file, &settings, &options.consent))
            .collect::<Result<_>>()?;

        let is_due = (first - start).is_multiple_of(SEARCHED) && end - first >= SEARCHED;
        for (driver, count) in [(&driver, SHARING)].into_iter().chain(is_due.then_some((&search, SEARCHED))) {
            let seeds = first..end.min(first.saturating_add(count));
            let jobs: Vec<_> =
                runners.iter().map(|runner| Job::new(&runner.experiment, seeds.clone())).collect();
            interrupt::set_best(
                &format!("finished {}; the seeds {seeds:?} have not ended", runs(&tallies)),
                None,
            );
            let outcomes = interrupt::ticking(tick, || driver.find(&jobs));
            // Most batches end before their first tick.
            tick();
            tallies.iter_mut().zip(&outcomes).for_each(|(tally, outcome)| tally.merge(&outcome.tally));

            for (index, Outcome { found, .. }) in outcomes.into_iter().enumerate() {
                let Some(found) = found else { continue };
                bar.finish_and_clear();
                say_fitted(&format!(
                    "{} fails {}, after {}\n",
                    runners[index].scenario.name,
                    found.way,
                    runs(&tallies)
                ));
                // `netsplit run` has more checks, which can change the faults of a seed.
                let sets = String::from_iter(options.set.iter().map(|it| set_flag(it)));
                let again =
                    command_line(&program(), "soak", &files[index], &format!("--seeds {seeds:?}{sets}"));
                return fail(&runners[index], found, options, &again);
            }
        }
    }
    bar.finish_and_clear();
    Ok(conclude(&runners, &tallies, !options.scenarios.is_empty()).into())
}

/// Returns the runner of a scenario, with only the checks that must hold at every moment.
fn runner(models: &Models, file: &Path, settings: &[String], consent: &Consent) -> Result<Runner> {
    // Timers that fire too early are part of its harsh settings.
    let scenario = resolve::read(models, file, &Setting::all(settings), Rules::FixedTimers, consent, false)?;
    let mut runner = Runner::new(models, scenario)?;
    runner.experiment.properties.retain(|property| property.when == When::Always);
    runner.experiment.promises.retain(Promise::holds_before);
    Ok(runner)
}

fn runs(tallies: &[Tally]) -> String {
    let runs: u64 = tallies.iter().map(|tally| tally.seeds).sum();
    format!("{runs} runs of {} scenario{}", tallies.len(), if tallies.len() == 1 { "" } else { "s" })
}

/// Reports a violation. The command `again` finds it, too.
fn fail(runner: &Runner, found: Found, options: &Options, again: &str) -> Result<Exit> {
    let mut found = Counterexample::new(runner, found.way, found.case, found.violated);
    set_best(&found.finding.failure(), Some(again));

    let repeated = found.rerun(runner, false)?;
    match interrupt::is_cancelled() {
        true => _ = found.rescue(runner),
        false => found.confirm(runner, &repeated),
    }

    let search = options.shrink.search(&options.jobs);
    let file = save_and_shrink(runner, &mut found, search, again, &mut |found| save(runner, found, None));
    tell(runner, &mut found.finding, false);
    say_replay(file.as_deref(), again);
    Ok(Exit::Violated)
}

/// Reports a soak without a violation. The user has asked for the checks of the scenarios only if these `are_named`.
fn conclude(runners: &[Runner], tallies: &[Tally], are_named: bool) -> Status {
    let mut status = Status::Passed;
    for (runner, tally) in runners.iter().zip(tallies) {
        // An interrupt is the usual end of a soak, so the runs until then must be evidence.
        let verdicts = runner.verdicts(tally, Extent::Whole);
        let name = &runner.scenario.name;
        verdicts
            .gaps
            .iter()
            .for_each(|gap| say_fitted(&format!("  undecided {name}: {}", gaps::describe(gap))));
        if verdicts.gaps.is_empty() && verdicts.checks.iter().all(|(_, verdict)| *verdict != Verdict::Holds) {
            let content = &runner.scenario.content;
            let is_asked = are_named
                && content.checks.iter().flatten().next().is_some()
                && !content.allow.contains(&Allowed::Inconclusive);
            let (word, own) =
                if is_asked { ("undecided", Status::Undecided) } else { ("note", Status::Passed) };
            say_fitted(&format!("  {word:<9} {name}: no check that must always hold was exercised"));
            status = status.max(own);
        }
        status = status.max(verdicts.status);
    }

    let has_evidence =
        tallies.iter().flat_map(|tally| &tally.checks).any(|check| check.verdict() == Verdict::Holds);
    let word = if status == Status::Passed && has_evidence { "holds" } else { "finished" };
    say_fitted(&format!("  {word:<9} {}", runs(tallies)));
    if interrupt::happened() { Status::Interrupted } else { status }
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

/// Returns the user's settings, and random ones for the other keys.
fn with_harsh(own: &[String], seed: u64) -> Vec<String> {
    let is_free = |setting: &String| own.iter().all(|it| it.split('=').next() != setting.split('=').next());
    own.iter().cloned().chain(harsh(seed).into_iter().filter(is_free)).collect()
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

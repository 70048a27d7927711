//! `netsplit zoo`: finds and shrinks the known bugs, and compares the result with the smallest known cause.
//!
//! The search for a bug is repeated from several starting seeds. Everything but the measured durations is deterministic.

#![expect(clippy::disallowed_types, reason = "the wall clock only measures the search")]

use super::explore::{Looked, look_for as explore};
use crate::Exit;
use crate::arguments::Jobs;
use crate::results::failure::{of_seed, shrink};
use crate::system::output::Directory;
use crate::system::terminal::{report, say, say_written};
use crate::system::{interrupt, progress};
use anyhow::{Context, Result, bail};
use netsplit::check::shrink::{Options as Search, Shrunk};
use netsplit::internal::driver::{Driver, Job, Outcome};
use netsplit::internal::finding::Finding;
use netsplit::internal::tally::{Extent, Status};
use netsplit_scenario::internal::did_you_mean::is_same;
use netsplit_scenario::internal::did_you_mean::unknown;
use netsplit_scenario::internal::models::{BugScenario, Registry};
use netsplit_scenario::internal::runner::Runner;
use netsplit_scenario::{KnownBug, Models};
use std::fmt::Write;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// The arguments of `netsplit zoo`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// The names of bugs, or of models for all their bugs [default: all]
    names: Vec<String>,
    /// Number of searches for each bug
    #[arg(long, value_name = "N", default_value_t = 5)]
    repetitions: u64,
    /// Maximum number of seeds of a search
    #[arg(long, value_name = "N", default_value_t = 50_000)]
    max_seeds: u64,
    /// Maximum number of runs to shrink a failure
    #[arg(long, value_name = "N", default_value_t = 5_000)]
    shrink_runs: u64,
    /// Run the correct models instead, under the same faults and this number of seeds
    #[arg(long, value_name = "SEEDS")]
    correct: Option<u64>,
    /// With --correct, also take this number of random walks in each correct model
    #[arg(long, value_name = "N", requires = "correct", default_value_t = 0, hide_default_value = true)]
    walks: u64,
    #[command(flatten)]
    jobs: Jobs,
    /// Write the table and the shrunk failures as Markdown into this directory
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

/// The distance between the first seeds of two searches.
const SEEDS_APART: u64 = 1_000_000;

/// The results of all searches for a bug.
struct FoundBug {
    bug: KnownBug,
    /// The number of seeds of each search, sorted. A search without success counts one more than its maximum.
    seeds: Vec<u64>,
    /// Whether all searches found the bug.
    always: bool,
    /// The shrunk failures, sorted by size.
    shrunk: Vec<Shrunk>,
    /// The smallest failure, with the digest of its run.
    smallest: Option<(Finding, String)>,
    /// The durations of shrinking.
    times: Vec<Duration>,
    /// The result of exhaustive search, or why it does not apply.
    explored: Result<Looked, String>,
}

pub(crate) fn zoo(models: &Models, options: &Options) -> Result<Exit> {
    let bugs = chosen(models, &options.names)?;
    interrupt::listen();
    let directory = options
        .out
        .as_deref()
        .map(|out| Directory::prepare(out, &["table.md", "cases.md"], &[]))
        .transpose()?;
    if let Some(seeds) = options.correct {
        return correct(models, &bugs, seeds, options.walks, options.jobs.threads());
    }
    say(HEAD);
    let mut all = Vec::new();
    for bug in bugs {
        let found =
            progress::during(&format!("searching for {}", bug.name), || look_for(models, bug, options))?;
        if interrupt::happened() {
            break;
        }
        say(&found.row());
        all.push(found);
    }
    say_times(&all);
    report(directory.map(|directory| write(directory, &all)).transpose());
    Ok(match all.iter().all(FoundBug::is_small) {
        _ if interrupt::happened() => Exit::Interrupted,
        true => Exit::Success,
        false => Exit::Violated,
    })
}

fn write(mut directory: Directory, all: &[FoundBug]) -> Result<()> {
    let rows = Vec::from_iter(all.iter().map(FoundBug::row)).join("\n");
    directory.add("table.md", format!("{HEAD}\n{rows}\n"))?;
    directory.add("cases.md", cases(all))?;
    say_written(&directory.finish()?);
    Ok(())
}

fn chosen(models: &Models, names: &[String]) -> Result<Vec<KnownBug>> {
    let zoo = models.zoo();
    let known: Vec<&str> = zoo.iter().map(|bug| bug.name).collect();
    let is_named = |bug: &KnownBug, name: &str| {
        name.strip_prefix("zoo/").unwrap_or(name) == bug.name
            || !known.contains(&name)
                && bug.parse(&[]).is_ok_and(|scenario| is_same(scenario.content.model.get_ref(), name))
    };

    if let Some(name) = names.iter().find(|name| !zoo.iter().any(|bug| is_named(bug, name))) {
        bail!(unknown("bug", name, &known));
    }
    let is_asked = |bug: &&KnownBug| names.is_empty() || names.iter().any(|name| is_named(bug, name));
    Ok(zoo.iter().filter(is_asked).copied().collect())
}

fn look_for(models: &Models, bug: KnownBug, options: &Options) -> Result<FoundBug> {
    let threads = options.jobs.threads();
    let runner = Runner::new(models, bug.parse(&[])?)?;
    let (mut seeds, mut all, mut times) = (Vec::new(), Vec::new(), Vec::new());
    for repetition in 0..options.repetitions.max(1) {
        let (start, count) = (repetition * SEEDS_APART, options.max_seeds.min(SEEDS_APART));
        let outcome =
            Driver::new(threads, &interrupt::happened).find_in(&runner.experiment, start..start + count);
        let failing = outcome.tally.lowest_failing();
        seeds.push(failing.map_or(count, |seed| seed - start) + 1);
        if let Some(seed) = failing {
            let begin = Instant::now();
            all.extend(shrink_seed(&runner, seed, options)?);
            times.push(begin.elapsed());
        }
        // After one search without success, further ones would only take long.
        if failing.is_none() || interrupt::happened() {
            break;
        }
    }
    seeds.sort_unstable();
    let size = |shrunk: &Shrunk| (shrunk.after.items(), shrunk.after.operations, shrunk.case.seed);
    all.sort_by_key(|(finding, _)| finding.shrunk.as_ref().map(size));
    let always = all.len() == seeds.len();
    let shrunk = all.iter().filter_map(|(finding, _)| finding.shrunk.clone()).collect();
    let mut smallest = all.into_iter().next();
    smallest.iter_mut().for_each(|(finding, _)| finding.describe(&runner.experiment));
    let explored = explore(models, &bug, bug.search);
    Ok(FoundBug { bug, seeds, always, shrunk, smallest, times, explored })
}

/// Returns the finding of a seed and the digest of its shrunk run, if there is one.
fn shrink_seed(runner: &Runner, seed: u64, options: &Options) -> Result<Option<(Finding, String)>> {
    let mut found = of_seed(runner, seed)?;
    shrink(runner, &mut found, Search { runs: options.shrink_runs.max(1), threads: options.jobs.threads() });
    let saved = found.file(runner)?.and_then(|file| file.shrunk);
    Ok(saved.map(|saved| (found.finding, saved.digest)))
}

/// The largest number of faults and messages that counts as small.
const MOST_ITEMS: usize = 5;

const HEAD: &str = "\
| bug | seeds | before | after | largest | smallest known | operations | runs | steps | states | within |
|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|---|";

impl FoundBug {
    fn median_seeds(&self) -> u64 {
        self.seeds[self.seeds.len() / 2]
    }

    /// Returns the shrunk failure of median size.
    fn median_failure(&self) -> Option<&Shrunk> {
        self.shrunk.get(self.shrunk.len() / 2)
    }

    /// Returns whether all searches found the bug, and the median failure is small.
    fn is_small(&self) -> bool {
        let most = MOST_ITEMS.min(self.bug.cause.len() + 2);
        self.always && self.median_failure().is_some_and(|shrunk| shrunk.after.items() <= most)
    }

    fn row(&self) -> String {
        let KnownBug { name, cause, .. } = self.bug;
        let (median, least) = (self.median_seeds(), cause.len());
        let largest = self.shrunk.last().map_or(0, |shrunk| shrunk.after.items());
        match self.median_failure() {
            Some(Shrunk { before, after, runs, .. }) => format!(
                "| {name} | {median} | {} | {} | {largest} | {least} | {} to {} | {runs} | {} |",
                before.items(),
                after.items(),
                before.operations,
                after.operations,
                self.exhaustive()
            ),
            None => format!("| {name} | not found | | | | {least} | | | {} |", self.exhaustive()),
        }
    }

    /// Returns the columns of exhaustive search: steps of the shortest path, number of states, and bounds.
    fn exhaustive(&self) -> String {
        match &self.explored {
            Ok(Looked { steps: Some(steps), distinct, .. }) => {
                format!("{steps} | {distinct} | `{}`", self.bug.search)
            }
            Ok(Looked { distinct, .. }) => format!("not found | {distinct} | `{}`", self.bug.search),
            Err(_) => "| | does not apply".to_string(),
        }
    }
}

fn cases(all: &[FoundBug]) -> String {
    let mut text = String::new();
    for found @ FoundBug { bug, .. } in all {
        let KnownBug { name, source, cause, question, .. } = bug;
        let _ = writeln!(text, "## {name}\n\n{source}\n\n*{question}*\n");
        let cause = if cause.is_empty() { "nothing has to go wrong".to_string() } else { cause.join("; ") };
        let _ = writeln!(text, "Smallest known cause: {cause}.\n");
        if let Some((finding, digest)) = &found.smallest {
            let _ = writeln!(
                text,
                "```text\n{}\n```\n\nDigest `{digest}`.\n",
                finding.document(false).render(None)
            );
        }
    }
    text
}

/// Prints the durations. The report does not contain them, because it should be reproducible.
fn say_times(all: &[FoundBug]) {
    let shrinking = all.iter().flat_map(|found| found.times.iter().map(|time| (*time, found.bug.name)));
    say_time("shrinking", shrinking.collect());
    let searching = |found: &FoundBug| Some((found.explored.as_ref().ok()?.took, found.bug.name));
    say_time("exhaustive search", all.iter().filter_map(searching).collect());
}

fn say_time(what: &str, mut times: Vec<(Duration, &str)>) {
    times.sort_unstable();
    if let (Some((median, _)), Some((longest, name))) = (times.get(times.len() / 2), times.last()) {
        let (median, longest) = (median.as_secs_f64(), longest.as_secs_f64());
        say(&format!("  {what} took {median:.2} s (median), at most {longest:.1} s for {name}"));
    }
}

/// Runs the correct models under the same faults.
fn correct(models: &Models, bugs: &[KnownBug], seeds: u64, walks: u64, threads: usize) -> Result<Exit> {
    let runner = |bug: &KnownBug| Runner::new(models, bug.parse(&[bug.correct.to_string()])?);
    let runners = bugs.iter().map(runner).collect::<Result<Vec<_>>>()?;
    let runs = seeds.checked_mul(bugs.len() as u64).context("--correct: too many runs")?;
    let jobs: Vec<_> = runners.iter().map(|runner| Job::new(&runner.experiment, 0..seeds)).collect();
    let outcomes = progress::counting(runs, |tick| {
        Driver { progress: &|_| tick(), ..Driver::new(threads, &interrupt::happened) }.find(&jobs)
    });

    let mut worst = Status::Passed;
    for ((bug, runner), Outcome { tally, .. }) in bugs.iter().zip(&runners).zip(outcomes) {
        let verdicts = runner.verdicts(&tally, Extent::Whole);
        let (status, detail) = match (tally.lowest_failing(), verdicts.gaps.first()) {
            (Some(seed), _) => (verdicts.status, format!("seed {seed}")),
            (None, Some(gap)) => (verdicts.status, gap.to_string()),
            (None, None) if walks == 0 => (verdicts.status, format!("{} seeds", tally.seeds)),
            (None, None) => match walk(runner, walks, threads) {
                Ok(0) => (verdicts.status, format!("{} seeds, 0 walks", tally.seeds)),
                Ok(walks) => (Status::Passed, format!("{} seeds, {walks} walks", tally.seeds)),
                Err(run) => (Status::Failed, run),
            },
        };
        let word = match status {
            Status::Passed => "holds",
            Status::Failed => "violated",
            Status::Undecided | Status::Invalid | Status::Interrupted => "undecided",
        };
        say(&format!("  {word:<9} {} with {}: {detail}", bug.name, bug.correct));
        worst = worst.max(status);
    }
    Ok(if interrupt::happened() { Exit::Interrupted } else { worst.into() })
}

/// Takes random walks. Returns how many were taken, which is none if no check applies to them, or the case of a violation.
fn walk(runner: &Runner, walks: u64, threads: usize) -> Result<u64, String> {
    // Each thread asks before each walk, and once more at the end.
    let asked = AtomicU64::new(0);
    let goes_on = || {
        asked.fetch_add(1, Ordering::Relaxed);
        !interrupt::happened()
    };
    match runner.experiment.walk(0..walks, threads, &goes_on) {
        Some((case, _)) => Err(format!("a walk, {}", case.to_string().replace('\n', "; "))),
        None => Ok(asked.into_inner().saturating_sub(threads.min(walks as usize) as u64).min(walks)),
    }
}

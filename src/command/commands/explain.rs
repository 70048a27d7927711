//! `netsplit explain`: says what caused a failure, or which single faults a run that passes would not survive.

use crate::Exit;
use crate::arguments::{Jobs, ScenarioArguments, ShrinkOptions};
use crate::resolve::{Named, resolve};
use crate::results::failure::{replay_line, watch_seed};
use crate::results::gaps;
use crate::results::lessons::Lesson;
use crate::system::output::Directory;
use crate::system::terminal::{note, program, report, say_fitted, say_heading, say_written, warn};
use crate::system::{interrupt, progress};
use anyhow::{Context, Result, anyhow, bail, ensure};
use netsplit::check::explain::{Comparison, Effort, Explanation, SingleFault};
use netsplit::check::shrink::{Case, Failure, Options as Search};
use netsplit::internal::experiment::End;
use netsplit::internal::judge::Checked;
use netsplit::internal::tally::Verdict;
use netsplit::internal::{Partial, engine, explain_in_steps};
use netsplit::plot::Drawing;
use netsplit::simulation::time::{Time, seconds};
use netsplit_scenario::Models;
use netsplit_scenario::internal::failure::file::is_failure;
use netsplit_scenario::internal::file::overrides::ADD_FAULT;
use netsplit_scenario::internal::runner::{Finished, Observe, Runner, reason};
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// The arguments of `netsplit explain`.
#[derive(clap::Args)]
pub(crate) struct Options {
    #[command(flatten)]
    input: ScenarioArguments,
    /// The seed [default: the seed of the scenario]
    #[arg(long)]
    seed: Option<u64>,
    /// Also compare with the same run of another version, such as mistake=none
    #[arg(long, value_name = "KEY=VALUE")]
    against: Vec<String>,
    #[command(flatten)]
    jobs: Jobs,
    /// Write a figure of when the failure was decided into this directory
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    shrink: ShrinkOptions,
}

/// With more messages, a run for each single fault takes minutes.
const MANY_MESSAGES: usize = 500;
const SHORT_RUN: &str = "500ms";

/// The run to explain.
struct Subject {
    runner: Runner,
    finished: Finished,
    case: Case,
    violated: Option<Checked>,
    /// The command that runs it again.
    replay: String,
}

impl Subject {
    /// Runs the case of a failure file, or a seed of a scenario.
    fn run(models: &Models, input: &ScenarioArguments, seed: Option<u64>) -> Result<Subject> {
        if is_failure(&input.scenario)
            && let Some(mut saved) = input.failure(models, seed)?
        {
            let finished = progress::during("running the saved failure", || saved.run(&warn))?;
            let replay = replay_line(&saved.name);
            let violated = saved.violated(&finished).cloned();
            ensure!(violated.is_some(), "the file has no violation to explain; `{replay}` shows its run");
            return Ok(Subject { case: saved.case(), runner: saved.runner, finished, violated, replay });
        }

        let scenario = input.read(models)?;
        let runner = progress::preparing(|| Runner::new(models, scenario))?;
        let seed = seed.unwrap_or(runner.scenario.content.seed);
        let replay = input.run_line(&program(), seed);
        let finished =
            watch_seed(&runner, seed, &replay, &Observe { heard: true, ..Observe::METRICS }, &|_| {})?;
        Ok(Subject {
            case: finished.case(seed),
            violated: finished.violated().cloned(),
            runner,
            finished,
            replay,
        })
    }

    /// Shortens the long run of a model that passes, unless the user has chosen its duration or its faults.
    fn shortened(self, models: &Models, input: &mut ScenarioArguments) -> Result<Subject> {
        if self.violated.is_some() || self.finished.heard.messages.len() <= MANY_MESSAGES {
            return Ok(self);
        }
        let name = input.scenario.display().to_string();
        if Lesson::find(models, &name).is_some() {
            note(&format!("this tries single faults in a run; `netsplit guide {name}` explains the subject"));
        }

        let is_timed = |setting: &String| {
            ["duration", "faults", "nemesis", "warm_up", ADD_FAULT].iter().any(|key| setting.starts_with(key))
        };
        if input.set.0.iter().any(is_timed) || !matches!(resolve(models, &input.scenario)?, Named::Model(_)) {
            return Ok(self);
        }

        let mut short = input.clone();
        short.set.0.push(format!("duration={SHORT_RUN}"));
        match Subject::run(models, &short, Some(self.case.seed)) {
            Ok(subject) if subject.violated.is_none() && !subject.finished.heard.messages.is_empty() => {
                note(&format!(
                    "the run passes, and only its first {SHORT_RUN} get faults; --duration sets more"
                ));
                *input = short;
                Ok(subject)
            }
            _ => Ok(self),
        }
    }
}

pub(crate) fn explain(models: &Models, options: &Options) -> Result<Exit> {
    let directory =
        options.out.as_deref().map(|out| Directory::prepare(out, &[], &["decided"])).transpose()?;

    let mut input = options.input.clone();
    let Subject { mut runner, finished, case, violated, replay } =
        Subject::run(models, &input, options.seed)?.shortened(models, &mut input)?;
    let (scenario, seed) = (runner.scenario.clone(), case.seed);

    interrupt::listen();
    let runs = AtomicU64::new(0);
    let goes_on = || {
        runs.fetch_add(1, Relaxed);
        interrupt::goes_on()
    };
    let effort = Effort { threads: options.jobs.threads(), goes_on: &goes_on };
    let extent = match &violated {
        Some(_) => String::new(),
        None => {
            let max = finished.heard.messages.len() * SingleFault::ALL.len();
            format!(" of up to {max}; a shorter duration needs fewer")
        }
    };
    let status = || format!("explaining seed {seed}: {} runs{extent}", runs.load(Relaxed));
    let explanation = progress::show(status, || match &violated {
        None => of_pass(&mut runner, &case, &effort, &replay),
        Some(violated) => {
            of_failure(&runner, &case, violated, options.shrink.search(&options.jobs), &effort, &replay)
        }
    });
    if interrupt::happened() {
        interrupt::give_up();
    }
    let explanation = explanation?;

    say_heading(&scenario, runner.model.name(), &format!("seed {seed}"));
    for check in &finished.checks {
        if let Verdict::Inconclusive(unjudged) = finished.verdict(check) {
            say_fitted(&format!("  inconclusive {}: {} ({})", check.when, check.name, unjudged.why));
        }
    }
    gaps::warn_of_unused_keys(&[(&runner, &finished.tally)]);
    for trigger in engine::describe_event_triggers(&(runner.experiment.scenario)(seed)) {
        say_fitted(&format!("  {trigger}"));
    }
    say_fitted(&runner.names.show(&explanation));
    if !options.against.is_empty() {
        let small = match &explanation {
            Explanation::Fails(explained) => explained.shrunk.as_ref().map(|shrunk| &shrunk.case),
            Explanation::Passes(_) => None,
        };
        input.set.0.extend_from_slice(&options.against);
        let difference = difference(models, &input, &runner, small.unwrap_or(&case))?;
        if interrupt::is_cancelled() {
            return Ok(Exit::Interrupted);
        }
        say_fitted(&format!("\nas it is (-) and with {} (+)\n{difference}", options.against.join(", ")));
    }

    if let (Some(mut directory), Explanation::Fails(explained)) = (directory, &explanation) {
        let figure = Drawing::decided(
            &explained.decided,
            &scenario.with_changes(scenario.title()),
            finished.metrics.bands(),
        )?;
        let written = directory.add_figure(&figure).and_then(|()| directory.finish());
        report(written.map(|files| say_written(&files)));
    }
    Ok(match explanation {
        Explanation::Passes(_) => Exit::Success,
        Explanation::Fails(_) => Exit::Violated,
    })
}

fn of_pass(runner: &mut Runner, case: &Case, effort: &Effort<'_>, replay: &str) -> Result<Explanation> {
    // A run that a fault delays gets time to finish. Some promises use all of it.
    let duration = runner.scenario.content.duration;
    let (heal, within) = (Time::ZERO + duration, duration.max(seconds(10)));
    runner.experiment.end = End::Settled { heal, within };

    let faults = match runner.experiment.single_faults(case, &SingleFault::ALL, heal, effort) {
        Ok(faults) => faults,
        Err(Failure { property, how, .. }) => {
            bail!("the run passes, but not if it goes on after {heal}: `{property}`: {how}")
        }
    };
    if !faults.survives_all() {
        interrupt::set_best(&runner.names.show(&faults), Some(replay));
    }
    Ok(Explanation::Passes(faults))
}

fn of_failure(
    runner: &Runner,
    case: &Case,
    violated: &Checked,
    search: Search,
    effort: &Effort<'_>,
    replay: &str,
) -> Result<Explanation> {
    let on_step = |partial: Partial<'_>| interrupt::set_best(&runner.names.show(partial), Some(replay));
    let explained = explain_in_steps(&runner.experiment, case, violated, search, effort, &on_step);
    Ok(Explanation::Fails(Box::new(
        explained.context("the run is not reproduced by its faults and messages")?,
    )))
}

/// Returns the difference of a case between this version of the scenario and that of `--against`.
fn difference(
    models: &Models,
    against: &ScenarioArguments,
    runner: &Runner,
    case: &Case,
) -> Result<Comparison> {
    let other = Runner::new(models, against.read(models)?)?;
    let difference = runner.experiment.compare(case, (&other.experiment, case));
    difference.map_err(|check| anyhow!("--against: {}", reason(&check)))
}

//! `netsplit explain`: says what caused a failure, or which single faults a run that passes would not survive.

use crate::Exit;
use crate::arguments::{Jobs, ScenarioArguments, ShrinkOptions};
use crate::system::interrupt;
use crate::system::output::{Directory, say_written};
use crate::system::terminal::{progress_bar, report, say_fitted, say_heading};
use anyhow::{Result, anyhow, bail};
use netsplit::check::experiment::{End, Trial};
use netsplit::check::explain::{Comparison, Effort, Explanation, SingleFault};
use netsplit::check::shrink::{Case, Failure};
use netsplit::plot::Drawing;
use netsplit::time::{Time, seconds};
use netsplit_scenario::models::Models;
use netsplit_scenario::runner::{Observe, Runner, reason};
use std::path::PathBuf;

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

pub(crate) fn explain(models: &Models, options: &Options) -> Result<Exit> {
    let mut runner = Runner::new(models, options.input.read(&[])?)?;
    let scenario = runner.scenario.clone();
    let seed = options.seed.unwrap_or(scenario.content.seed);
    let directory =
        options.out.as_deref().map(|out| Directory::prepare(out, &[], &["decided"])).transpose()?;
    interrupt::listen();
    let finished = runner.run(&Trial::of(seed), &Observe::METRICS)?;
    let bar = progress_bar(None, "{pos} runs");
    let goes_on = || {
        bar.inc(1);
        !interrupt::happened()
    };
    let effort = Effort { threads: options.jobs.threads(), goes_on: &goes_on };
    let case = finished.case(seed);
    let explanation = match finished.violated() {
        None => {
            // A run that a fault delays gets time to finish. Some promises use all of it.
            let duration = scenario.content.duration;
            let (heal, within) = (Time::ZERO + duration, duration.max(seconds(10)));
            runner.experiment.end = End::Settled { heal, within };
            match runner.experiment.single_faults(&case, &SingleFault::ALL, heal, &effort) {
                Ok(faults) => Some(Explanation::Passes(faults)),
                Err(Failure { property, how, .. }) => {
                    bar.finish_and_clear();
                    bail!("the run passes, but not if it goes on after {heal}: `{property}`: {how}");
                }
            }
        }
        Some(violated) => {
            let search = options.shrink.search(&options.jobs);
            let explained = runner.experiment.explain(&case, violated, search, &effort);
            explained.map(|explained| Explanation::Fails(Box::new(explained)))
        }
    };
    bar.finish_and_clear();
    say_heading(&scenario, runner.model.name(), &format!("seed {seed}"));
    if interrupt::happened() {
        // Whatever was not tried would count as no cause.
        say_fitted(&format!("interrupted after {} runs, before there was an answer", bar.position()));
        return Ok(Exit::Interrupted);
    }
    let Some(explanation) = explanation else {
        bail!("the run is not reproduced by its faults and messages");
    };
    for check in finished.checks.iter().filter(|check| finished.inconclusive(check).is_some()) {
        say_fitted(&format!("  inconclusive {}: {} ({})", check.when, check.name, finished.reason(check)));
    }
    say_fitted(&runner.names.show(&explanation));
    if !options.against.is_empty() {
        let small = match &explanation {
            Explanation::Fails(explained) => explained.shrunk.as_ref().map(|shrunk| &shrunk.case),
            Explanation::Passes(_) => None,
        };
        let difference = difference(models, options, &runner, small.unwrap_or(&case))?;
        say_fitted(&format!("\nas it is (-) and with {} (+)\n{difference}", options.against.join(", ")));
    }
    if let (Some(mut directory), Explanation::Fails(explained)) = (directory, &explanation) {
        let figure = Drawing::decided(&explained.decided, scenario.title(), finished.metrics.bands())?;
        let written = directory.add_figure(&figure).and_then(|()| directory.finish());
        report(written.map(|files| say_written(&files)));
    }
    Ok(match explanation {
        Explanation::Passes(_) => Exit::Success,
        Explanation::Fails(_) => Exit::Violated,
    })
}

/// Returns the difference of a case between this version of the scenario and that of `--against`.
fn difference(models: &Models, options: &Options, runner: &Runner, case: &Case) -> Result<Comparison> {
    let ScenarioArguments { scenario, set } = &options.input;
    let settings = [&set[..], &options.against[..]].concat();
    let scenario = ScenarioArguments { scenario: scenario.clone(), set: settings }.read(&[])?;
    let other = Runner::new(models, scenario)?;
    let difference = runner.experiment.compare(case, (&other.experiment, case));
    difference.map_err(|check| anyhow!("--against: {}", reason(&check)))
}

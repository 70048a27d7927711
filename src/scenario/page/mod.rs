//! The page of a run: `index.html` in the directory of `--out`.

mod captions;
mod controls;
mod lesson;
pub mod rust_test;
mod tasks;

pub use captions::captions;
pub use controls::changed_tasks;
pub use tasks::tasks;

use crate::file::Scenario;
use crate::runner::{Finished, Observe, Runner};
use anyhow::Result;
use lesson::{anomalies, point};
use netsplit::check::shrink::{Case, Failure};
use netsplit::internal::experiment::{Faults, Stop, Trial};
use netsplit::internal::viewer::{add_sketch, annotations, describe_case, is_short};
use netsplit::plot::Drawing;
use netsplit::simulation::page::{Page, Recording, Run};
use netsplit::simulation::time::format_span;

/// Returns a page with these runs. It opens with the first.
pub fn page(scenario: &Scenario, about: String, runs: Vec<Run>) -> Page {
    Page { title: scenario.with_changes(scenario.title()), about, runs, ..Page::default() }
}

/// Runs a shrunk case up to its violation.
pub(crate) fn of_case(runner: &Runner, case: &Case, failure: &Failure) -> Result<Run> {
    let trial = Trial { stop: Stop::At(&failure.property), ..Trial::case(case) };
    let mut finished = runner.run(&trial, &Observe::PAGE)?;
    runner.explain(&trial, &failure.property, true, &mut finished.recording);
    let test = rust_test::test(runner, case, failure).unwrap_or_default();
    Ok(Run { test, ..run("Shrunk", case, &finished) })
}

/// Describes the whole run of a seed. The point of a scenario, its captions and the answers to its questions are true only of its own run.
pub fn whole(
    runner: &Runner,
    finished: &Finished,
    seed: u64,
    command: String,
    warn: &dyn Fn(&str),
) -> Result<Run> {
    let (scenario, content) = (&runner.scenario, &runner.scenario.content);
    let is_own = seed == content.seed && !scenario.text.is_changed;
    let (moments, late): (Vec<_>, Vec<_>) =
        content.moments.iter().filter(|_| is_own).partition(|moment| moment.get_ref().at <= content.duration);
    for moment in late {
        let end = format_span(content.duration);
        let problem = format!("the moment is after the end of the run, at {end}: the page leaves it out");
        warn(&scenario.error(moment.span(), problem).to_string());
    }
    let point = if is_own && finished.all_hold() { point(scenario, finished) } else { Ok(None) };
    let point = point.unwrap_or_else(|error| {
        warn(&format!("the page leaves out the point: {error}"));
        None
    });
    warn_if_cut("the page", &finished.recording, warn);
    let mut run = run("The whole run", &finished.case(seed), finished);
    if let Some(check) = finished.violated() {
        let trial = Trial { faults: Faults::Plan(&finished.plan), ..Trial::of(seed) };
        runner.explain(&trial, &check.name, false, &mut run.recording);
    }
    // A failure opens with its cause, and a point or a moment with the timeline.
    let has_other_view =
        finished.violated().is_some() || content.point.is_some() || !content.moments.is_empty();
    if !content.steps.is_empty() || !has_other_view && is_short(&run.recording) {
        add_sketch(&mut run.recording);
    }
    if is_own {
        controls::check(runner, finished)?;
        match captions(scenario, &finished.recording) {
            Ok(captions) => annotations(&mut run.recording).captions = captions,
            Err(error) => warn(&format!("the page leaves out the steps: {error}")),
        }
    }

    let lesson = annotations(&mut run.recording);
    lesson.point = point;
    lesson.moments = moments.iter().map(|moment| moment.get_ref().moment()).collect();
    lesson.tasks = tasks(scenario, finished)?;

    // The command that writes the figures reports those that cannot be drawn.
    let figures = shown(scenario.figures(&finished.metrics).into_iter().flatten().collect());
    Ok(Run { command, figures, ..run })
}

/// Warns that a run was too long to record. `what` shows the recording.
pub fn warn_if_cut(what: &str, recording: &Recording, warn: &dyn Fn(&str)) {
    if let Some(full) = recording.full_since() {
        warn(&format!(
            "the run is too long to record: {what} shows it up to {full}; a shorter duration gives all of it"
        ));
    }
}

/// Describes a run.
pub fn run(name: &str, case: &Case, finished: &Finished) -> Run {
    let mut recording = finished.recording.clone();
    describe_case(case, &mut recording);
    add_verdicts(&mut recording, finished);
    Run {
        name: name.to_string(),
        seed: case.seed,
        case: case.to_string(),
        digest: finished.digest.clone(),
        recording,
        ..Run::default()
    }
}

/// Lets the page of a recording show the verdicts of a run, and what else went wrong in it.
pub fn add_verdicts(recording: &mut Recording, finished: &Finished) {
    let annotations = annotations(recording);
    annotations.checks.clone_from(&finished.checks);
    annotations.anomalies = anomalies(finished);
}

/// Returns the names and the SVG of the figures that are not empty.
fn shown(figures: Vec<Drawing>) -> Vec<(String, String)> {
    let figures = figures.into_iter().filter(|figure| figure.why_empty.is_none());
    figures.map(|figure| (figure.name.clone(), figure.svg())).collect()
}

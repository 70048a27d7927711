//! The known bugs as exercises under neutral names.

use crate::results::change::{Portable, page};
use crate::results::failure::{of_seed, shrink};
use anyhow::{Context, Result, bail};
use netsplit::check::shrink::Options as Search;
use netsplit::internal::driver::Driver;
use netsplit::internal::viewer::{LabPage, annotations};
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::internal::runner::Runner;
use netsplit_scenario::{KnownBug, Models};
use std::mem::take;

/// Returns a known bug as an exercise, which does not tell its name. The first one has number 1.
pub(super) fn exercise(models: &Models, number: usize) -> Result<Portable> {
    let bugs = models.zoo();
    let bug = number.checked_sub(1).and_then(|place| bugs.get(place));
    let Some(bug) = bug else { bail!("there is no bug {number}: expected 1 to {}", bugs.len()) };
    Ok(Portable { name: format!("bug-{number}"), text: exercise_text(bug, number), matrix: None })
}

/// Returns the scenario of a bug under a neutral title, with a task whose hints lead to the mistake.
fn exercise_text(bug: &KnownBug, number: usize) -> String {
    let is_description = |line: &&str| line.starts_with("description");
    let quoted = |text: &str| toml::Value::from(text).to_string();
    let title = bug.scenario.lines().find(is_description).and_then(|line| line.split('"').nth(1));
    let mut text = format!("description = \"Bug {number}: find the broken rule\"\n");
    for line in bug.scenario.lines().filter(|line| !is_description(line) && !line.starts_with('#')) {
        text += line;
        text.push('\n');
    }
    let causes = bug.cause.iter().map(|cause| format!("A cause: {cause}."));
    let mistake = format!("The bug: {}. {}", title.unwrap_or_default(), bug.source);
    let hints: Vec<String> = [bug.question.to_string()]
        .into_iter()
        .chain(causes)
        .chain([mistake])
        .map(|hint| quoted(&hint))
        .collect();
    text += &format!(
        "\n[[tasks]]\ntext = \"Which rule does a node break? Change one thing so that all checks hold.\"\n\
         goal = [\"violated checks <= 0\"]\nmax_changes = 1\nhints = [{}]\n",
        hints.join(", ")
    );
    text
}

/// How many seeds and runs may be needed to find a small failure.
const MOST_SEEDS: u64 = 50_000;
const SHRINK_RUNS: u64 = 1_000;

/// Returns the page of an exercise, which opens with a small failure. One can change its run.
pub(super) fn exercise_page(models: &Models, number: usize) -> Result<LabPage> {
    let runner_with =
        |settings: &[String]| Runner::new(models, exercise(models, number)?.scenario(models, settings)?);
    let runner = runner_with(&[])?;
    let search = Search { runs: SHRINK_RUNS, ..Search::default() };
    let outcome = Driver::new(search.threads, &|| false).find_in(&runner.experiment, 0..MOST_SEEDS);
    let seed = outcome.tally.lowest_failing().with_context(|| format!("bug {number}: no run fails"))?;
    let mut found = of_seed(&runner, seed)?;
    shrink(&runner, &mut found, search);
    let mut run =
        found.page_run(&runner)?.with_context(|| format!("bug {number}: its failure does not shrink"))?;
    let mut lab = page(&runner, &runner_with)?;
    let mut whole = lab.page.runs.remove(0);
    let mut tasks = take(&mut annotations(&mut whole.recording).tasks);
    for task in &mut tasks {
        (task.reached, task.now) = (false, "violated checks: 1".to_string());
    }
    annotations(&mut run.recording).tasks = tasks;
    lab.page.runs.push(run);
    lab.parameters.retain(|parameter| parameter.name != "mistake");
    Ok(lab)
}

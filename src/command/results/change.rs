//! Changing a run from its page, in `netsplit lab` and in the browser.

use super::offers::Question;
use super::slider::{RunnerWith, Slider};
use crate::programs::with_programs;
use crate::system::terminal::warn;
use anyhow::{Context, Result, anyhow, bail};
use netsplit::check::shrink::{Case, Failure, Origin};
use netsplit::internal::experiment::Trial;
use netsplit::internal::judge::Checked;
use netsplit::internal::viewer::{LabPage, Parameter, add_sketch, annotations};
use netsplit::simulation::page::{Page, Run};
use netsplit::simulation::time::{Duration, Time, format_span};
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Content, Matrix, Scenario};
use netsplit_scenario::internal::models::AnyModel;
#[cfg(not(target_family = "wasm"))]
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::internal::page::{changed_tasks, page as page_of, run, rust_test, whole};
use netsplit_scenario::internal::runner::{Finished, Observe, Runner};
use netsplit_scenario::internal::short_forms::with_short_keys;
use serde::Deserialize;

/// A request that never ends is shown for this long, which outlasts the first retries in the runs of lessons.
const RETRIES: Duration = Duration::from_millis(500);

/// A change of a run: settings of the scenario, and either the seed or the case to run.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Change {
    #[serde(default)]
    settings: Vec<String>,
    seed: Option<String>,
    case: Option<String>,
    /// Asks for the actions that a node offers in the run of the case, in place of that run.
    offers: Option<Question>,
    /// Whether the page draws the run as a space-time diagram. The run then goes on until its requests have ended.
    #[serde(default)]
    sketch: bool,
}

impl Change {
    pub(crate) fn parse(text: &str) -> Result<Change> {
        serde_json::from_str(text).context("expected a change of the run as JSON")
    }

    /// Returns the changed run of a scenario as JSON.
    pub(crate) fn run(&self, runner_with: RunnerWith<'_>) -> Result<String> {
        let mut runner = runner_with(&self.settings)?;
        let lasting = |end: Time| {
            let duration = format!("duration={}", format_span(end - Time::ZERO));
            runner_with(&[&self.settings[..], &[duration]].concat())
        };

        if let Some(question) = &self.offers {
            let case = self.case.as_ref().context("offers: expected a case")?.parse()?;
            if question.at() > Time::ZERO + runner.scenario.content.duration {
                runner = lasting(question.at())?;
            }
            return Ok(question.answer(&runner, &case)?.to_string());
        }

        let (mut finished, case) = self.first_run(&runner)?;
        let has_duration = self.settings.iter().any(|setting| setting.starts_with("duration="));
        if self.sketch
            && !has_duration
            && let Some(end) = later_end(&finished, &case)
        {
            runner = lasting(end)?;
            finished = runner.run(&Trial::case(&case), &Observe::PAGE)?;
        }
        self.describe(&runner, finished, &case).map(|run| run.to_json())
    }

    fn first_run(&self, runner: &Runner) -> Result<(Finished, Case)> {
        match (&self.case, &self.seed) {
            (Some(case), None) => {
                let case: Case = case.parse()?;
                Ok((runner.run(&Trial::case(&case), &Observe::PAGE)?, case))
            }
            (None, Some(seed)) => {
                let seed = seed.parse().with_context(|| format!("seed {seed:?}: expected a number"))?;
                let finished = runner.run(&Trial::of(seed), &Observe::PAGE)?;
                let case = finished.case(seed);
                Ok((finished, case))
            }
            _ => bail!("expected either a case or a seed"),
        }
    }

    fn describe(&self, runner: &Runner, finished: Finished, case: &Case) -> Result<Run> {
        // A run without a violation becomes a test that the first check with a verdict holds.
        let holds = |check: &Checked| Failure {
            property: check.name.clone(),
            how: format!("Checks that {}", check.name),
            time: finished.end,
            origin: Origin::default(),
        };
        let judged = finished.checks.iter().find(|check| check.is_judged());
        let failure = finished.violated().map(Failure::from).or_else(|| judged.map(holds));
        let test = failure.and_then(|failure| rust_test::test(runner, case, &failure));

        let trial = if self.case.is_some() { Trial::case(case) } else { Trial::of(case.seed) };
        let tasks = changed_tasks(runner, &finished, &self.settings, &trial)?;
        let mut run = Run { test: test.unwrap_or_default(), ..run("", case, &finished) };
        annotations(&mut run.recording).tasks = tasks;
        if let Some(check) = finished.violated() {
            runner.explain(&trial, &check.name, false, &mut run.recording);
        }
        if self.sketch {
            add_sketch(&mut run.recording);
        }
        Ok(run)
    }
}

/// Returns the end that a run needs to show the effects of its faults and edits, and the ends of its requests. The last of these
/// gets as much time as the whole scenario has.
fn later_end(finished: &Finished, case: &Case) -> Option<Time> {
    let last_fault = finished.plan.iter().map(|planned| planned.at).max();
    let begun = finished.metrics.requests().filter(|operation| operation.invoked <= finished.end);
    let never = last_fault.unwrap_or_default() + RETRIES;
    let ends = begun.map(|operation| operation.responded.map_or(never, |(at, _)| at));

    // An edit has no time, and may have hit the last message.
    let last_edit = (!case.edits.is_empty()).then_some(finished.end);

    let last = ends.filter(|end| *end > finished.end).chain(last_fault).chain(last_edit).max()?;
    Some(last + (finished.end - Time::ZERO))
}

/// Returns the page of a scenario, on which one can change its run or move its slider.
pub(crate) fn page(runner: &Runner, runner_with: RunnerWith<'_>) -> Result<LabPage> {
    let scenario = &*runner.scenario;
    let seed = scenario.content.seed;
    let about = scenario.content.model.get_ref().clone();
    if let Some(slider) = Slider::of(scenario, runner_with)? {
        let page = page_of(scenario, about, slider.runs()?);
        return Ok(LabPage { page, ..LabPage::default() });
    }

    let finished = runner.run(&Trial::of(seed), &Observe::PAGE)?;
    let run = whole(runner, &finished, seed, String::new(), &warn)?;
    let page = page_of(scenario, about, vec![run]);
    let parameters = controls(&*runner.model, scenario)?;
    Ok(LabPage { page, parameters, simulator: None })
}

/// Returns the keys that readers can change.
pub(crate) fn controls(model: &dyn AnyModel, scenario: &Scenario) -> Result<Vec<Parameter>> {
    let parameters = model.parameters(Some(scenario))?.into_iter().map(|mut parameter| {
        // A setting named like a section of the scenario would change that section.
        if Content::names().contains(&&*parameter.name) {
            parameter.name.insert_str(0, "parameters.");
        }
        parameter
    });
    Ok(parameters.chain(common_keys(model, scenario)).collect())
}

/// Fails unless the page of a scenario can send each of these settings: from a control, or from the solution of a task.
#[cfg(not(target_family = "wasm"))]
pub(crate) fn check_offered(models: &Models, scenario: &Scenario, settings: &[String]) -> Result<()> {
    let controls = controls(&*models.of(scenario)?, scenario)?;
    let names = Vec::from_iter(controls.iter().map(|control| control.name.as_str()));
    for setting in settings {
        let key = setting.split('=').next().unwrap_or_default();
        let is_solution = scenario.content.tasks.iter().any(|task| task.solution.contains(setting));
        if !is_solution && !names.contains(&key) {
            bail!(netsplit_scenario::internal::did_you_mean::unknown("setting", key, &names));
        }
    }
    Ok(())
}

/// Returns the keys of every scenario that readers can change like parameters.
fn common_keys(model: &dyn AnyModel, scenario: &Scenario) -> Vec<Parameter> {
    let mut keys = Vec::new();
    let mut add = |name: &str, value: toml::Value, help: &str| {
        keys.push(Parameter {
            name: name.into(),
            value: value.to_string(),
            help: help.into(),
            ..Parameter::default()
        });
    };

    // A model can have another default delay.
    let link = model.setup(Some(scenario)).link;
    if scenario.setup.topology.is_none()
        && let Ok(delay) = toml::Value::try_from(&link.delay)
    {
        add("network.delay", delay, "the delay of a message");
    }
    if let Ok(loss) = toml::Value::try_from(link.loss_probability) {
        add("network.loss_probability", loss, "the probability that a message is lost");
    }
    add("duration", format_span(scenario.content.duration).into(), "how long the run lasts");
    keys
}

/// A scenario without files, for a page that runs it in the browser.
pub struct Portable {
    /// The name of the scenario.
    pub name: String,
    /// Its text.
    pub text: String,
    /// The text of its round-trip times, if it has any.
    pub matrix: Option<String>,
}

impl Portable {
    /// Takes a scenario with its settings, and the defaults that they stand for.
    pub fn of(scenario: &Scenario) -> Portable {
        let matrix = scenario.matrix.as_ref().map(|matrix| matrix.text.clone());
        Portable { name: scenario.name.clone(), text: scenario.text_with_requests(str::to_string), matrix }
    }

    /// Returns the page of the scenario, with the run of its seed.
    ///
    /// # Errors
    /// If the scenario is invalid.
    pub fn page(&self, models: &Models) -> Result<Page> {
        let runner = self.runner(models, &[])?;
        Ok(page(&runner, &|settings| self.runner(models, settings))?.page)
    }

    /// Returns a changed run as JSON. `change` is what the page of a run sends.
    ///
    /// # Errors
    /// If the change does not fit the scenario.
    pub fn run(&self, models: &Models, change: &str) -> Result<String> {
        Change::parse(change)?.run(&|settings| self.runner(models, settings))
    }

    /// Sets the scenario up, without running it.
    ///
    /// # Errors
    /// If the scenario or a setting such as `replicas=5` is invalid.
    pub fn runner(&self, models: &Models, settings: &[String]) -> Result<Runner> {
        Runner::new(&with_programs(models), self.scenario(models, settings)?)
    }

    pub(crate) fn scenario(&self, models: &Models, settings: &[String]) -> Result<Scenario> {
        let matrix = |file: &str| {
            let text = self.matrix.clone().ok_or_else(|| anyhow!("{file} is missing"))?;
            Ok(Matrix { file: file.to_string(), text })
        };
        let file = format!("{}.toml", self.name);
        let read = |settings: &[Setting]| {
            Scenario::parse(file.clone(), self.name.clone(), self.text.clone(), settings, matrix)
        };
        with_short_keys(models, &Setting::all(settings), &read)
    }
}

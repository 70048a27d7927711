//! Prepares the rows of a plan, so that all bad input is refused before the first run.

use super::{Row, words};
use crate::arguments::{PlotOptions, ScenarioArguments};
use crate::commands::sweep::measured::Measured;
use crate::commands::sweep::plan::Plan;
use crate::commands::sweep::row_input::Values;
use crate::commands::sweep::{choice, comparison, theory};
use anyhow::{Result, bail};
use netsplit::internal::figures::{Examples, Key, RunsOfSweep, Settling, Theory};
use netsplit::observe::metrics::Words;
use netsplit::plot::Runs;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::overrides::path_of;
use netsplit_scenario::internal::file::{Content, Scenario, UnknownRole};
use netsplit_scenario::internal::runner::Runner;
use netsplit_scenario::internal::settling;
use std::collections::BTreeMap;
use std::time::Duration;

/// When the figures of a sweep are chosen.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Figures {
    /// The sweep has none.
    None,
    /// By this command.
    Now,
    /// By `netsplit merge`.
    Later,
}

impl Plan {
    /// Refuses a key that is given twice, and the seed.
    fn check_keys(&self) -> Result<()> {
        let settings = self.input.set.0.iter().filter_map(|setting| setting.split_once('='));
        let set = Vec::from_iter(settings.map(|(key, _)| key.trim()));
        if set.contains(&"seed") || self.vary.iter().any(|key| key.name.trim() == "seed") {
            bail!("seed: use --seeds to choose the seeds of a sweep");
        }

        // A key has several spellings, so paths are compared.
        let names = Content::names();
        let varied = self.keys();
        for (index, Key { name, .. }) in varied.iter().enumerate() {
            let path = path_of(name, &names);
            if varied[..index].iter().any(|earlier| path_of(&earlier.name, &names) == path) {
                bail!("--vary {name}: the key is varied twice; give all of its values in one --vary");
            }
            if set.iter().any(|key| path_of(key, &names) == path) {
                bail!("--vary {name}: --set gives the key a single value; leave one of them out");
            }
        }
        Ok(())
    }
}

fn count_differences(one: &Values, other: &Values) -> usize {
    one.iter().zip(other).filter(|(one, other)| one != other).count()
}

/// The settings that all rows of a plan share.
pub(crate) struct Builder {
    plan: Plan,
    models: Models,
    plots: PlotOptions,
    figures: Figures,
    /// The varied keys, without those that follow another one.
    free: Vec<Key>,
    /// Whether figures keep the title and the labels of the scenario.
    keeps_words: bool,
    /// Set by the first row, which has the figures of all.
    axes: Option<Axes>,
    words: Words,
}

/// The properties of the axes that must be known before the runs.
#[derive(Clone)]
struct Axes {
    /// Whether a figure may show values over time.
    has_time: bool,
    /// The keys for which zero stands for infinity, each with its label.
    unlimited: Vec<(String, &'static str)>,
}

impl Builder {
    pub(crate) fn new(models: &Models, plan: &Plan, figures: Figures, plots: &PlotOptions) -> Builder {
        Builder {
            plan: plan.clone(),
            models: models.clone(),
            plots: plots.clone(),
            figures,
            free: plan.free_keys(),
            keeps_words: true,
            axes: None,
            words: Words::default(),
        }
    }

    /// Returns a row for each combination of values, without runs. Fails if one of them cannot run.
    pub(crate) fn rows(&mut self) -> Result<Vec<Row>> {
        let Builder { plan, models, .. } = &*self;
        plan.check_keys()?;
        let combinations = plan.combinations()?;
        let mut inputs = comparison::inputs(plan, models, &combinations)?;
        for (index, input) in inputs.iter_mut().enumerate() {
            if let Some(values) = plan.saved.as_ref().and_then(|saved| saved.values_of(index)) {
                input.keep_values(models, &values)?;
            }
        }

        let has_figures = self.figures != Figures::None;
        self.keeps_words = !has_figures || plan.vary.is_empty() || words::fit_rows(models, &inputs);

        // Rows that differ from the first in one key come first, so that a bad value is refused before its
        // combinations.
        let mut inputs = Vec::from_iter(inputs.into_iter().enumerate());
        inputs.sort_by_cached_key(|(index, _)| count_differences(&combinations[*index], &combinations[0]));

        let mut rows = BTreeMap::new();
        for (index, input) in inputs {
            rows.insert(index, self.row(index, combinations[index].clone(), input)?);
        }
        let mut rows = Vec::from_iter(rows.into_values());

        // Words and closed forms depend on all rows.
        self.words = words::words_of(&rows);
        for row in &mut rows {
            self.set_words(row);
            if has_figures {
                row.theory =
                    theory::of(&self.plan, &self.models, row.runner, &row.values, combinations.len());
            }
        }
        Ok(rows)
    }

    /// Drops the runs of the row at `index`, and gives it the times that `settling` has chosen.
    pub(crate) fn set_times(&mut self, index: usize, row: &mut Row, settling: &Settling) -> Result<()> {
        let input = ScenarioArguments { settled: settling::settings(settling), ..row.input.clone() };
        let other = self.row(index, row.values.clone(), input)?;
        *row = Row { theory: std::mem::take(&mut row.theory), ..other };
        self.set_words(row);
        Ok(())
    }

    fn set_words(&self, row: &mut Row) {
        row.measured.runs.set_words(&self.words);
        if let Some(selected) = &mut row.measured.selected {
            selected.set_words(&self.words);
        }
    }

    /// Returns the row of the combination with this index.
    fn row(&mut self, index: usize, values: Values, input: ScenarioArguments) -> Result<Row> {
        let runner = self.runner(self.scenario(&input)?, &values)?;
        let scenario = &runner.scenario;
        let duration = scenario.content.duration;
        let axes = self.axes(&runner);

        let mut window = None;
        let mut examples = None;
        let mut has_selection = false;
        if self.figures != Figures::None {
            let length = scenario.window()?;
            let period = if axes.has_time { length } else { duration.max(length) };
            examples = Some(Examples::new(duration, period));
            has_selection = !scenario.shown_types().is_empty();

            // Values over time take memory, so `netsplit plot` keeps them only if it draws them.
            if axes.has_time || !self.plan.only_measures {
                window = Some(length);
            }
        }
        let runs = self.runs(index, scenario, window, &axes);

        Ok(Row {
            values,
            input,
            tally: runner.tally(),
            measured: Measured::new(runs, has_selection),
            settling: None,
            examples,
            first_seed: self.plan.seeds.start,
            theory: Theory::default(),
            absent_types: Vec::new(),
            runner: Box::leak(Box::new(runner)),
            failures: Vec::new(),
            pending: BTreeMap::new(),
            shown: Vec::new(),
            is_timed_only: false,
            has_other_engine: false,
        })
    }

    /// Reads the scenario of a row, and fits its figures to the sweep.
    fn scenario(&self, input: &ScenarioArguments) -> Result<Scenario> {
        let mut scenario = input.read(&self.models)?;
        if !self.keeps_words {
            scenario.drop_words();
        }
        let mut scenario = self.plots.apply(scenario)?;

        // Only the first scenario chooses the figures.
        if input.scenario != self.plan.input.scenario {
            scenario.plots.listed.clear();
        }

        choice::fit(&self.plan, &mut scenario, &self.free, self.figures != Figures::None);
        scenario.plots.check(Some(&self.free))?;
        Ok(scenario)
    }

    fn runner(&self, scenario: Scenario, values: &Values) -> Result<Runner> {
        let varies_model = values.iter().any(|(key, _)| key == "model");
        match Runner::new(&self.models, scenario) {
            Ok(runner) if self.plan.only_measures => Ok(runner.without_checks()),
            Ok(runner) => Ok(runner),
            Err(error) => match error.downcast_ref::<UnknownRole>() {
                Some(role) if varies_model => bail!(
                    "{role}; to compare models with different roles, sweep a scenario for each: a.toml b.toml"
                ),
                _ => Err(error),
            },
        }
    }

    /// Returns the axes of the sweep. The first call takes them from its `runner`.
    fn axes(&mut self, runner: &Runner) -> Axes {
        if let Some(axes) = &self.axes {
            return axes.clone();
        }

        // `netsplit merge` may be asked for any figure.
        let has_time = self.figures == Figures::Later
            || choice::may_be_over_time(&self.plan, &runner.scenario, &self.free);

        let unlimited = |key: &Key| Some((key.name.clone(), words::unlimited(&*runner.model, key)?));
        let unlimited = self.free.iter().filter_map(unlimited).collect();
        self.axes.insert(Axes { has_time, unlimited }).clone()
    }

    /// Returns the empty measures of a row.
    fn runs(&self, index: usize, scenario: &Scenario, window: Option<Duration>, axes: &Axes) -> Runs {
        let mut runs = Runs::new(&Plan::free_values(&self.free, index), scenario.content.duration, window);
        for (key, label) in &axes.unlimited {
            runs.set_unlimited(key, label);
        }
        for sets in self.plan.vary.iter().filter_map(|key| scenario.choice(&key.name)) {
            runs.add_given_names(sets);
        }
        runs
    }
}

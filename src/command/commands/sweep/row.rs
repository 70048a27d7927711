//! A row of a sweep: one combination of the values of `--vary`, with its results.

use super::measured::Measured;
use super::plan::Plan;
use super::row_input::RowInput;
use super::row_run::{Needs, RowRun};
use super::{choice, comparison, theory};
use crate::arguments::PlotOptions;
use crate::system::terminal::{quoted_path, say_aside};
use anyhow::{Result, anyhow, bail};
use netsplit::check::shrink::Case;
use netsplit::check::shrink::Origin;
use netsplit::check::{Way, When};
use netsplit::fault::FaultKind;
use netsplit::internal::driver::{Event, Remark};
use netsplit::internal::figures::{Examples, Key, Theory, Wanted};
use netsplit::internal::finding::Memo;
use netsplit::internal::judge::Breach;
use netsplit::internal::judge::Checked;
use netsplit::internal::search::Found;
use netsplit::internal::tally::Tally;
use netsplit::observe::metrics::Words;
use netsplit::plot::Runs;
use netsplit::simulation::page;
use netsplit::simulation::time::Time;
use netsplit_scenario::Models;
use netsplit_scenario::internal::failure::Counterexample;
use netsplit_scenario::internal::file::overrides::path_of;
use netsplit_scenario::internal::file::{Content, UnknownRole};
use netsplit_scenario::internal::runner::Runner;
use std::cell::OnceCell;
use std::collections::BTreeMap;

pub(crate) struct Row {
    /// Keys and values.
    pub(crate) values: Vec<(String, String)>,
    pub(super) input: RowInput,
    /// It lives as long as the command. Threads can share a runner, but cannot own it in turn.
    pub(crate) runner: &'static Runner,
    pub(crate) tally: Tally,
    pub(crate) measured: Measured,
    /// The runs that the page leads to. `None` without `--out`.
    pub(super) examples: Option<Examples>,
    first_seed: u64,
    /// Empty without `--out`.
    pub(super) theory: Theory,
    /// A warning for each type of operation that figures select, and the first run lacks.
    pub(super) absent_types: Vec<String>,
    /// The lowest failing seed of each check, and the finding of the search, in the order of the checks.
    pub(super) failures: Vec<Failure>,
    /// The violations of seeds that do not count yet, and may never end, by seed.
    pub(super) pending: BTreeMap<u64, Vec<Checked>>,
    /// The failing runs to show on the page of `--out`.
    pub(super) shown: Vec<page::Run>,
    /// Whether there was no exhaustive search, because a process reads its clock.
    pub(super) is_timed_only: bool,
    /// Whether some runs come from another engine, whose seeds may not repeat.
    pub(super) has_other_engine: bool,
}

#[derive(Clone)]
pub(super) struct Failure {
    pub(super) found: Counterexample,
    /// The path of the failure file, once it is saved.
    pub(super) file: Option<String>,
}

/// When the figures of a sweep are chosen.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Figures {
    None,
    Now,
    /// By `netsplit merge`.
    Later,
}

impl Plan {
    /// Refuses a key that is given twice, and the seed.
    fn check_keys(&self) -> Result<()> {
        let set = self.input.set.0.iter().filter_map(|setting| setting.split_once('=')).map(|(key, _)| key);
        if set.clone().chain(self.vary.iter().map(|vary| &*vary.name)).any(|key| key.trim() == "seed") {
            bail!("seed: use --seeds to choose the seeds of a sweep");
        }
        let (keys, varied) = (Content::names(), self.keys());
        for (index, Key { name, .. }) in varied.iter().enumerate() {
            let is_same = |earlier: &Key| path_of(&earlier.name, &keys) == path_of(name, &keys);
            if varied[..index].iter().any(is_same) {
                bail!("--vary {name}: the key is varied twice; give all of its values in one --vary");
            }
            if set.clone().any(|key| path_of(key.trim(), &keys) == path_of(name, &keys)) {
                bail!("--vary {name}: --set gives the key a single value; leave one of them out");
            }
        }
        Ok(())
    }

    /// Returns a row for each combination of values, without runs. Fails if one of them cannot run.
    ///
    /// Values over time are only kept for figures.
    pub(crate) fn rows(&self, models: &Models, figures: Figures, plots: &PlotOptions) -> Result<Vec<Row>> {
        let has_figures = figures != Figures::None;
        self.check_keys()?;
        let free = self.free_keys();
        let all = self.combinations()?;
        let inputs = comparison::inputs(self, models, &all)?;

        let keeps_words = !has_figures || self.vary.is_empty() || are_words_true(models, &inputs);

        // The first row has the figures of all.
        let is_over_time = OnceCell::new();
        let zeros = OnceCell::new();
        let row = |index: usize, values: Vec<(String, String)>, input: RowInput| -> Result<Row> {
            let mut scenario = input.read(models)?;
            if !keeps_words {
                scenario.drop_words();
            }
            let mut scenario = plots.apply(scenario)?;
            if input.input.scenario != self.input.scenario {
                scenario.plots.listed.clear();
            }
            choice::fit(self, &mut scenario, &free, has_figures);
            scenario.plots.check(Some(&free))?;
            let runner = Runner::new(models, scenario).map_err(|error| match error.downcast_ref::<UnknownRole>() {
                Some(text) if values.iter().any(|(key, _)| key == "model") => {
                    anyhow!("{text}; to compare models with different roles, sweep a scenario for each: a.toml b.toml")
                }
                _ => error,
            })?;
            let runner = if self.only_measures { runner.without_checks() } else { runner };
            let scenario = &runner.scenario;
            let content = &scenario.content;
            let window = has_figures.then(|| scenario.window()).transpose()?;
            let is_over_time = figures == Figures::Later
                || *is_over_time.get_or_init(|| choice::may_be_over_time(self, scenario, &free));
            let period =
                window.map(|window| if is_over_time { window } else { content.duration.max(window) });
            let window = if self.only_measures && !is_over_time { None } else { window };
            let mut runs = Runs::new(&Plan::free_values(&free, index), content.duration, window);
            for (key, words) in zeros.get_or_init(|| unlimited(&runner, &free)) {
                runs.set_unlimited(key, words);
            }
            for sets in self.vary.iter().filter_map(|key| scenario.choice(&key.name)) {
                runs.add_given_names(sets);
            }
            Ok(Row {
                values,
                input,
                tally: runner.tally(),
                measured: Measured::new(runs, has_figures && !scenario.shown_types().is_empty()),
                examples: period.map(|period| Examples::new(content.duration, period)),
                first_seed: self.seeds.start,
                theory: Theory::default(),
                absent_types: Vec::new(),
                runner: Box::leak(Box::new(runner)),
                failures: Vec::new(),
                pending: BTreeMap::new(),
                shown: Vec::new(),
                is_timed_only: false,
                has_other_engine: false,
            })
        };

        // Rows that differ from the first in one key come first, so that a bad value is refused before the combinations.
        let differences =
            |index: usize| all[index].iter().zip(&all[0]).filter(|(one, other)| one != other).count();
        let mut order = Vec::from_iter(inputs.into_iter().enumerate());
        order.sort_by_cached_key(|(index, _)| differences(*index));
        let rows =
            order.into_iter().map(|(index, input)| Ok((index, row(index, all[index].clone(), input)?)));
        let mut rows = Vec::from_iter(rows.collect::<Result<BTreeMap<_, _>>>()?.into_values());

        let words = words_of(&rows);
        for Row { measured, .. } in &mut rows {
            measured.selected.iter_mut().chain([&mut measured.runs]).for_each(|runs| runs.set_words(&words));
        }
        for row in rows.iter_mut().filter(|_| has_figures) {
            row.theory = theory::of(self, models, row.runner, &row.values, all.len());
        }
        Ok(rows)
    }
}

impl Row {
    pub(super) fn has_checks(&self) -> bool {
        !self.tally.checks.is_empty()
    }

    /// Returns the runs of the operations that figures show.
    pub(super) fn shown_runs(&self) -> &Runs {
        self.measured.selected.as_ref().unwrap_or(&self.measured.runs)
    }

    /// Returns what it needs of each further run.
    pub(super) fn needs(&self) -> Needs {
        let mut wanted = Wanted::by(&self.measured.runs);
        if let Some(examples) = &self.examples {
            wanted = wanted.with_examples(examples, self.first_seed);
        }
        Needs { scenario: &self.runner.scenario, wanted, has_selection: self.measured.selected.is_some() }
    }

    pub(super) fn add(&mut self, event: Event<RowRun>) {
        match event {
            Event::Ran { seed, run } => {
                self.pending.remove(&seed);
                self.tally.merge(&run.tally);
                self.measured.merge(&run.measured);
                if let Some(examples) = &mut self.examples {
                    examples.merge(run.examples);
                    if examples.runs() == 1 {
                        self.absent_types = run.absent_types;
                    }
                }
                for (case, violated) in run.violations {
                    self.add_failure(case, violated);
                }
            }
            Event::FailedAhead { seed, run } => {
                self.pending.entry(seed).or_default().extend(run.first_violated);
            }
            Event::Found(Found { case, violated, way }) => {
                self.tally.add_searched(&violated);
                self.update(Failure {
                    found: Counterexample::new(self.runner, way, case, violated),
                    file: None,
                });
            }
            Event::Walked(coverage) => self.tally.add_walked(&coverage),
            Event::LeftOut(remark @ Remark::StallsAtSyscalls) => say_aside(&format!("netsplit: {remark}")),
            Event::LeftOut(_) => {}
            // Exhaustive search never applies to programs, so that needs no remark.
            Event::Remark(_) if self.runner.model.runs_programs() => {}
            Event::Remark(Remark::ReadsClock) => self.is_timed_only = true,
            Event::Remark(remark) => {
                remark.add_to(&mut self.tally);
                say_aside(&format!("netsplit: {remark}"));
            }
        }
    }

    /// Returns the memo that has the turns of a failing seed.
    pub(super) fn memo_of(&self, seed: u64) -> Option<Memo> {
        let mut findings = self.failures.iter().map(|failure| &failure.found.finding);
        findings.find(|finding| finding.seed() == Some(seed)).map(|finding| finding.memo.clone())
    }

    /// Returns whether no finished seed violates a check.
    pub(super) fn lacks_seed_for(&self, check: &str) -> bool {
        self.tally.checks.iter().any(|it| it.name == check && it.violated == 0)
    }

    /// Reports the pending violations without their runs, unless a check has a failure.
    pub(super) fn keep_pending(&mut self) {
        for (seed, violations) in std::mem::take(&mut self.pending) {
            for violated in violations {
                if self.failure_of(&violated.name).is_none() {
                    let case = Case { seed, ..Case::default() };
                    self.add(Event::Found(Found { case, violated, way: Way::Seed }));
                }
            }
        }
    }

    /// Adds the runs of a saved part. It has only the seeds of its failures, and their second runs tell the rest.
    pub(super) fn merge(&mut self, tally: &Tally, measured: &Measured) {
        self.tally.merge(tally);
        self.measured.merge(measured);
        for check in &tally.checks {
            let Some(seed) = check.lowest_failing else { continue };
            let how =
                "a part has this violation; if another engine ran it, replay the failure file beside that part".to_string();
            let breach = Breach::new(Origin::default(), how, Time::ZERO);
            let violated = Checked::violated(&check.name, When::Always, breach);
            self.add_failure(Case { seed, ..Case::default() }, violated);
        }
    }

    /// Keeps the violation of a seed, unless a lower seed has it.
    fn add_failure(&mut self, case: Case, violated: Checked) {
        let mut checks = self.tally.checks.iter().filter(|check| check.name == violated.name);
        if checks.any(|check| check.lowest_failing == Some(case.seed)) {
            self.update(Failure {
                found: Counterexample::new(self.runner, Way::Seed, case, violated),
                file: None,
            });
        }
    }

    /// Replaces the failure that has the same check and was found in the same way.
    pub(super) fn update(&mut self, failure: Failure) {
        let key = |Failure { found, .. }: &Failure| {
            let check = self.tally.checks.iter().position(|check| check.name == found.finding.check());
            (check, found.finding.seed().is_none())
        };
        match self.failures.binary_search_by_key(&key(&failure), key) {
            Ok(known) => self.failures[known] = failure,
            Err(place) => self.failures.insert(place, failure),
        }
    }

    /// Returns the failures, with the most telling one first: nondeterminism, then the one with the fewest faults.
    pub(super) fn ranked(&self) -> impl Iterator<Item = &Failure> {
        let mut failures = Vec::from_iter(&self.failures);
        failures.sort_by_key(|Failure { found, .. }| {
            let items = found.finding.shrunk.as_ref().map_or(usize::MAX, |shrunk| shrunk.after.items());
            (found.finding.nondeterminism.is_none(), items)
        });
        failures.into_iter()
    }

    /// Returns the failures that a report tells at length: the first that has more than its reason, or `all` of those.
    pub(super) fn told(&self, all: bool) -> impl Iterator<Item = &Failure> {
        let has_more = |Failure { found, .. }: &&Failure| {
            found.finding.shrunk.is_some()
                || found.finding.not_shrunk.is_some()
                || found.finding.nondeterminism.is_some()
        };
        self.ranked().filter(has_more).take(if all { usize::MAX } else { 1 })
    }

    /// Returns the most telling failure of a check.
    pub(super) fn failure_of(&self, check: &str) -> Option<&Failure> {
        self.ranked().find(|failure| failure.found.finding.check() == check)
    }

    /// Returns the finding of the search.
    pub(super) fn searched(&self) -> Option<&Failure> {
        self.failures.iter().find(|failure| failure.found.finding.seed().is_none())
    }

    /// Returns `replicas=3 model=abd`.
    pub(super) fn settings(&self) -> String {
        Vec::from_iter(self.values.iter().map(|(key, value)| format!("{key}={value}"))).join(" ")
    }
}

impl Failure {
    /// Returns the command that shows it again: from its file, or else from its seed.
    pub(super) fn replay(&self, program: &str, row: &Row) -> Option<String> {
        let seed = self.found.finding.seed().filter(|_| !row.has_other_engine);
        match &self.file {
            Some(file) => Some(format!("{program} replay {}", quoted_path(file))),
            None => Some(row.input.run_line(program, seed?)),
        }
    }
}

/// Returns whether the title and the labels of a scenario are true of a figure with these rows.
fn are_words_true(models: &Models, inputs: &[RowInput]) -> bool {
    // Reading the rows themselves reports their errors.
    let scenarios = || inputs.iter().flat_map(|input| input.read(models));
    let Some(first) = scenarios().next() else { return true };

    // The words of a built-in scenario are chosen to fit a comparison of it with other settings.
    if first.is_built_in() {
        return scenarios().any(|scenario| !scenario.is_varied());
    }
    first.is_written_for_sweeps() || scenarios().all(|scenario| !scenario.is_varied())
}

/// Returns the distinct models of the rows.
pub(super) fn models<'r>(rows: impl IntoIterator<Item = &'r Row>) -> Vec<&'r str> {
    let mut models: Vec<&str> = Vec::new();
    for row in rows {
        let model = row.runner.scenario.content.model.get_ref().as_str();
        if !models.contains(&model) {
            models.push(model);
        }
    }
    models
}

/// Returns the words for the keys, values and measures of the rows. Those for a measure hold only if all models have them, and those
/// for a fault only if all scenarios do.
pub(super) fn words_of(rows: &[Row]) -> Words {
    let models = BTreeMap::from_iter(rows.iter().map(|row| (row.runner.model.name(), &row.runner.model)));
    let declared = Vec::from_iter(models.values().map(|model| model.words()));
    let holds =
        |pair: &&(String, String)| !pair.0.starts_with("y=") || declared.iter().all(|own| own.contains(pair));

    let of_rows = Vec::from_iter(rows.iter().map(|row| words_of_faults(&row.runner.scenario.content)));
    let is_shared = |pair: &&(String, String)| of_rows.iter().all(|own| own.contains(pair));
    let of_faults = of_rows.iter().take(1).flatten().filter(is_shared);
    declared.iter().flatten().filter(holds).chain(of_faults).cloned().collect()
}

/// Names the time and the duration of a fault by its kind, if that is a noun: `crash duration`.
fn words_of_faults(content: &Content) -> Vec<(String, String)> {
    let mut words = Vec::new();
    for (index, fault) in content.faults.iter().enumerate() {
        if let Some(kind @ (FaultKind::Crash | FaultKind::Pause | FaultKind::Partition)) =
            fault.get_ref().kind()
        {
            words.push((format!("faults.{index}.at"), format!("time of the {kind}")));
            words.push((format!("faults.{index}.for"), format!("{kind} duration")));
        }
    }
    words
}

/// Returns the varied parameters whose help says that zero stands for infinity, with the words for that.
fn unlimited<'k>(runner: &Runner, keys: &'k [Key]) -> Vec<(&'k str, &'static str)> {
    let parameters = runner.model.parameters(None).unwrap_or_default();
    let of_key = |key: &'k Key| {
        let name = key.name.trim_start_matches("parameters.");
        let help_of = |name: &str| parameters.iter().find(|it| it.name == name).map(|it| &it.help);
        let (_, meaning) = match name.split_once('.') {
            Some((table, field)) => help_of(table)?.split_once(&format!("{field} (0: "))?,
            None => ["; 0: ", "; 0s: "].iter().find_map(|zero| help_of(name)?.split_once(zero))?,
        };
        Some((
            key.name.as_str(),
            ["no limit", "no bound", "no hedging", "no locks", "no throttling", "never"]
                .into_iter()
                .find(|words| meaning.starts_with(words))?,
        ))
    };
    keys.iter().filter_map(of_key).collect()
}

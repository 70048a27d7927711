//! Scenarios as Rust tests, which run the command's code. See [Test a scenario](netsplit::guide::stories).

mod fault_words;
#[cfg(feature = "plot")]
mod measured;
mod subject;

#[cfg(feature = "plot")]
pub use measured::Measured;
pub use subject::Subject;

use crate::file::overrides::{ADD_FAULT, Setting};
use crate::file::time_scale::describe_factors;
use crate::following::with_times_for_script;
use crate::model::Model;
use crate::models::Registry;
use crate::runner::Runner;
use crate::stored::{has_times_in_steps, with_times_in_steps};
use anyhow::Result;
use netsplit::check::{Answer, Played, Property, Script, Sweep};
use netsplit::internal::{MustRun, testing};
use netsplit::simulation::World;
use netsplit::simulation::time::format_span;
use serde::Serialize;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;
use subject::Named;

/// A model with its defaults and checks, to be changed as the command's flags do. Created by `scenario` in the prelude of the models.
///
/// It panics if it is dropped before it has run.
#[derive(Debug)]
#[must_use = "end it with `run`, `script` or `measure`"]
pub struct Scenario {
    subject: Named,
    settings: Vec<Setting>,
    seeds: Option<Range<u64>>,
    properties: Vec<Property<'static>>,
    time_limit: Option<Duration>,
    shrink_runs: Option<u64>,
    search_states: Option<usize>,
    expected: Option<String>,
    case: Option<String>,
    must_run: MustRun,
}

impl Scenario {
    #[track_caller]
    fn new(subject: Named) -> Scenario {
        Scenario {
            subject,
            settings: Vec::new(),
            seeds: None,
            properties: Vec::new(),
            time_limit: None,
            shrink_runs: None,
            search_states: None,
            expected: None,
            case: None,
            must_run: MustRun::here(),
        }
    }

    /// Begins a test of a model with the text of a scenario file, as `netsplit shrink` prints it.
    #[track_caller]
    pub fn of_toml(model: impl Model, text: &str) -> Scenario {
        let mut subject = Named::model(Arc::new(model));
        subject.text = Some(text.to_string());
        Scenario::new(subject)
    }

    /// Sets a parameter of the model or a key of the scenario, like `--set`. The value is typed, such as `3` or `seconds(1)`, or the
    /// text that the flag takes.
    ///
    /// # Panics
    /// Panics if TOML has no such value. A wrong key or value fails the run, which lists the right ones.
    #[track_caller]
    pub fn set(self, key: &str, value: impl Serialize) -> Self {
        match toml::Value::try_from(value) {
            Ok(value) => self.with_setting(&format!("{key}={}", as_flag(value))),
            Err(error) => panic!("netsplit: set {key}: {error}"),
        }
    }

    /// Adds a fault, like `--fault`: `"crash acceptor-0 at 1s for 2s"`. It counts as an entry of the scenario's `[[faults]]`, so the test
    /// fails if it has no [effect](netsplit::guide::faults#faults-and-keys-without-an-effect).
    pub fn fault(self, fault: &str) -> Self {
        self.with_setting(&format!("{ADD_FAULT}{fault}"))
    }

    /// Generates random faults for each seed, like `--nemesis`: `"crashes,partitions"` or `"all"`.
    pub fn nemesis(self, kinds: &str) -> Self {
        self.set("nemesis.kinds", Vec::from_iter(kinds.split(',').map(str::trim)))
    }

    /// Sets the seeds. The default is `0..100`, but `0..20` for a script that no faults follow. Measures take as many as they need.
    pub fn seeds(self, seeds: Range<u64>) -> Self {
        Scenario { seeds: Some(seeds), ..self }
    }

    /// Adds a property that must hold after every event. See [`Sweep::always`].
    pub fn always<A: Answer>(self, name: &str, holds: impl Fn(&World) -> A + Send + Sync + 'static) -> Self {
        self.properties([Property::always(name, holds)])
    }

    /// Adds properties of any kind to the checks of the model. Each replaces a property of the same name.
    pub fn properties(mut self, properties: impl IntoIterator<Item = Property<'static>>) -> Self {
        self.properties.extend(properties);
        self
    }

    /// Limits the real time of the sweep, like `--time`. See [`Sweep::time`].
    pub fn time(self, limit: Duration) -> Self {
        Scenario { time_limit: Some(limit), ..self }
    }

    /// Sets how many runs may shrink a failure, like `--shrink-runs`. The default is 5,000, and zero disables shrinking.
    pub fn shrink_runs(self, runs: u64) -> Self {
        Scenario { shrink_runs: Some(runs), ..self }
    }

    /// Sets how many states the first exhaustive search may visit, like `--search-states`. The default is 20,000, and zero runs the
    /// seeds alone.
    pub fn search_states(self, states: usize) -> Self {
        Scenario { search_states: Some(states), ..self }
    }

    /// Runs only this case. See [`Sweep::case`].
    pub fn case(self, case: &str) -> Self {
        Scenario { case: Some(case.to_string()), ..self }
    }

    /// Makes the test pass only if some run violates this check. See [`Sweep::expect_violation`].
    #[track_caller]
    pub fn expect_violation(self, check: &str) -> Self {
        assert!(self.expected.is_none(), "a test can expect only one violation");
        Scenario { expected: Some(check.to_string()), ..self }
    }

    /// Sweeps the scenario, as `netsplit sweep` does. If it has no faults, the search injects those that its model tolerates.
    ///
    /// # Panics
    /// Panics if the scenario is invalid, and like [`Sweep::run`].
    #[track_caller]
    pub fn run(mut self) {
        let runner = self.take_runner();
        self.sweep(runner).run();
    }

    /// Sweeps the scenario, and begins each run with a [`Script`]. Its faults, its load and its duration begin where the script ends.
    ///
    /// # Panics
    /// Panics if the scenario is invalid, and like [`Sweep::script`].
    #[track_caller]
    pub fn script(mut self, steps: impl Fn(&mut Script<'_>) + Send + Sync + 'static) -> Played<'static> {
        self.subject.with_defaults = with_times_for_script;
        let mut runner = self.take_runner();
        let goes_on = runner.scenario.has_faults() || self.settings.iter().any(|it| it.key() == "duration");
        let steps = move |run: &mut Script<'_>| {
            testing::read_faults_with(run, fault_words::read);
            steps(run);
        };
        runner.experiment = runner.experiment.with_script(Arc::new(steps), goes_on);
        testing::play(self.sweep(runner), goes_on)
    }

    fn with_setting(mut self, setting: &str) -> Self {
        self.settings.push(Setting::new("set", setting));
        self
    }

    #[track_caller]
    fn take_runner(&mut self) -> Runner {
        // The seeds share these defaults, so that every case that the test prints also replays in it.
        if testing::oldest_kept_engine().is_some_and(has_times_in_steps) {
            eprintln!("netsplit: this test keeps the clients and timers of its oldest kept failure");
            self.subject.with_defaults = with_times_in_steps;
        }
        or_panic(self.try_runner())
    }

    fn try_runner(&mut self) -> Result<Runner> {
        let scenario = self.subject.read(&self.settings, self.case.is_some())?;
        // A test that was printed from a failure has a case and no files, and must run even if a table is refused today.
        if self.case.is_none() || !scenario.inputs.is_empty() {
            scenario.check_tables()?;
        }
        for warning in scenario.tables.iter().flat_map(|table| table.warnings()) {
            eprintln!("warning: {warning}");
        }
        let model = self.subject.models.of(&scenario)?;
        let properties = std::mem::take(&mut self.properties);
        Runner::of_test(&model, &Arc::new(scenario), properties, self.expected.as_deref())
    }

    #[track_caller]
    fn sweep(self, runner: Runner) -> Sweep<'static> {
        self.must_run.disarm();
        let sets_seed = self.settings.iter().any(|it| it.key() == "seed");
        assert!(!sets_seed, "netsplit: the key `seed` has no effect on a test; call `seeds`");

        if let Some(factors) = describe_factors([&*runner.scenario]) {
            eprintln!("netsplit: {factors}; set(\"times_follow\", \"{{}}\") turns this off");
        }

        let mut sweep = runner.into_sweep();
        if let Some(seeds) = self.seeds {
            sweep = sweep.seeds(seeds);
        }
        if let Some(limit) = self.time_limit {
            sweep = sweep.time(limit);
        }
        if let Some(runs) = self.shrink_runs {
            sweep = sweep.shrink_runs(runs);
        }
        if let Some(states) = self.search_states {
            sweep = sweep.search_states(states);
        }
        if let Some(case) = &self.case {
            sweep = sweep.case(case);
        }
        if let Some(check) = &self.expected {
            sweep = sweep.expect_violation(check);
        }
        sweep
    }
}

/// Ends a test without a run, for netsplit's own tests of single runs.
impl From<Scenario> for Runner {
    #[track_caller]
    fn from(mut test: Scenario) -> Runner {
        let runner = test.take_runner();
        test.must_run.disarm();
        runner
    }
}

#[track_caller]
fn or_panic<T>(result: Result<T>) -> T {
    match result {
        Ok(value) => value,
        Err(error) => panic!("netsplit: {error:#}"),
    }
}

/// Returns a value as `--set` takes it.
fn as_flag(value: toml::Value) -> String {
    if value.is_table()
        && let Ok(duration) = value.clone().try_into::<Duration>()
    {
        return format_span(duration);
    }
    value.as_str().map_or_else(|| value.to_string(), String::from)
}

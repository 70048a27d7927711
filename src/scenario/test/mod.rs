//! Scenarios as Rust tests, which run the command's code. See [Test a scenario](netsplit::guide::stories).

#[cfg(feature = "plot")]
mod measured;
mod subject;

#[cfg(feature = "plot")]
pub use measured::Measured;
pub use subject::{Named, Subject};

use crate::file::overrides::{ADD_FAULT, Setting};
use crate::file::time_scale::describe_factors;
use crate::model::Model;
use crate::models::Models;
use crate::runner::{Observe, Runner};
use anyhow::Result;
use netsplit::check::experiment::Trial;
use netsplit::check::tally::{Extent, Tally, Verdicts};
use netsplit::check::{MustRun, Played, Script, Source, Steps, Sweep};
use netsplit::fault::FaultPlan;
use netsplit::judge::Checked;
use netsplit::time::format_span;
use serde::Serialize;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// A model with its defaults and checks, to be changed as the command's flags do. Created by `scenario` in the prelude of the models.
///
/// It panics if it is dropped before it has run.
#[derive(Debug)]
#[must_use = "end it with `run`, `script` or `measure`"]
pub struct Scenario {
    subject: Named,
    settings: Vec<Setting>,
    seeds: Option<Range<u64>>,
    expected: Option<String>,
    case: Option<String>,
    must_run: MustRun,
}

impl Scenario {
    #[doc(hidden)]
    #[track_caller]
    pub fn new(subject: Named) -> Scenario {
        Scenario {
            subject,
            settings: Vec::new(),
            seeds: None,
            expected: None,
            case: None,
            must_run: MustRun::here(),
        }
    }

    /// Begins a test of a model with the text of a scenario file, as `netsplit shrink` prints it.
    #[track_caller]
    pub fn of_toml(model: impl Model, text: &str) -> Scenario {
        let mut subject = model.named(Models::default);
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
    /// fails if no fault of its kind has [an effect](netsplit::guide::faults#faults-and-keys-without-an-effect).
    pub fn fault(self, fault: &str) -> Self {
        self.with_setting(&format!("{ADD_FAULT}{fault}"))
    }

    /// Generates random faults for each seed, like `--nemesis`: `"crashes,partitions"` or `"all"`.
    pub fn nemesis(self, kinds: &str) -> Self {
        self.set("nemesis.kinds", Vec::from_iter(kinds.split(',').map(str::trim)))
    }

    /// Sets the seeds. The default is `0..100`, but `0..20` for measures, and for a script that no faults follow.
    pub fn seeds(self, seeds: Range<u64>) -> Self {
        Scenario { seeds: Some(seeds), ..self }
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

    /// Sweeps the scenario, as `netsplit sweep` does.
    ///
    /// # Panics
    /// Panics if the scenario is invalid, and like [`Sweep::run`].
    #[track_caller]
    pub fn run(self) {
        let runners = [self.runner(), self.runner()];
        self.sweep(runners).run();
    }

    /// Sweeps the scenario, and begins each run with a [`Script`]. Its faults, its load and its duration begin where the script ends.
    ///
    /// # Panics
    /// Panics if the scenario is invalid, and like [`Sweep::script`].
    #[track_caller]
    pub fn script(self, steps: impl Fn(&mut Script<'_>) + Send + Sync + 'static) -> Played<'static> {
        let steps: Steps = Arc::new(steps);
        let runners = [self.runner(), self.runner()];
        let goes_on =
            runners[0].scenario.has_faults() || self.settings.iter().any(|it| it.key() == "duration");
        let runners = runners.map(|mut runner| {
            runner.experiment = runner.experiment.with_script(steps.clone(), goes_on);
            runner
        });
        self.sweep(runners).play(goes_on)
    }

    fn with_setting(mut self, setting: &str) -> Self {
        self.settings.push(Setting::new("set", setting));
        self
    }

    #[doc(hidden)]
    #[track_caller]
    pub fn runner(&self) -> Runner {
        match self.try_runner() {
            Ok(runner) => runner,
            Err(error) => panic!("netsplit: {error:#}"),
        }
    }

    fn try_runner(&self) -> Result<Runner> {
        // Some checks exist only if a scenario names them.
        let mut settings = self.settings.clone();
        if let Some(check) = &self.expected {
            let checks = toml::Value::from(vec![check.as_str()]);
            settings.push(Setting::new("expect_violation, with", &format!("checks={checks}")));
        }

        let scenario = self.subject.read(&settings, self.case.is_some())?;
        // A test that was printed from a failure has no files, and must run even if a table is refused today.
        if !scenario.inputs.is_empty() {
            scenario.check_tables()?;
        }
        for warning in scenario.tables.iter().flat_map(|table| table.warnings()) {
            eprintln!("warning: {warning}");
        }
        Runner::new(self.subject.models(), scenario)
    }

    /// One runner gives the sweep its experiment, for searches and reports, and the other runs the seeds. Checks cannot be cloned.
    #[track_caller]
    fn sweep(self, [for_reports, for_seeds]: [Runner; 2]) -> Sweep<'static> {
        self.must_run.disarm();
        let sets_seed = self.settings.iter().any(|it| it.key() == "seed");
        assert!(!sets_seed, "netsplit: the key `seed` has no effect on a test; call `seeds`");

        if let Some(factors) = describe_factors([&*for_seeds.scenario]) {
            eprintln!("netsplit: {factors}; set(\"times_follow\", \"{{}}\") turns this off");
        }

        let mut sweep = Sweep::of_source(for_reports.experiment, Box::new(for_seeds));
        if let Some(seeds) = self.seeds {
            sweep = sweep.seeds(seeds);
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

/// Returns a value as `--set` takes it.
fn as_flag(value: toml::Value) -> String {
    if value.is_table()
        && let Ok(duration) = value.clone().try_into::<Duration>()
    {
        return format_span(duration);
    }
    value.as_str().map_or_else(|| value.to_string(), String::from)
}

impl Source for Runner {
    fn tally(&self) -> Tally {
        Runner::tally(self)
    }

    fn count(&self, trial: &Trial<'_>) -> Option<(Tally, Option<Checked>, FaultPlan)> {
        let finished = self.run(trial, &Observe::METRICS).ok()?;
        let violated = finished.violated().cloned();
        Some((finished.tally, violated, finished.plan))
    }

    fn verdicts<'t>(&self, tally: &'t Tally, extent: Extent) -> Verdicts<'t> {
        Runner::verdicts(self, tally, extent)
    }
}

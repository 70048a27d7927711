//! Sweeps over the parameters of a model in Rust.

use super::data::{Key, SweepData};
use crate::base::time::{Duration, Time};
use crate::measure::fold::{Folding, Wanted};
use crate::measure::runs::Runs;
use crate::measure::windows::default_window;
use crate::nodes::process::Value;
use crate::observe::metrics::Metrics;
use crate::plot::description::Plot;
use crate::plot::drawing::{Drawing, PlotError};
use crate::properties::judge::violation_of;
use crate::run::case::Failure;
use crate::run::experiment::{End, Experiment, NO_PANIC, Trial};
use crate::run::faults::FaultSchedule;
use crate::simulation::Simulation;
use crate::sweep::driver::{Driver, Job};
use crate::sweep::tally::Tally;
use std::convert::Infallible;
use std::fmt::Debug;
use std::ops::Range;

/// The runs of a model for each combination of the values of its parameters. See [`plots`](crate::guide::plots).
///
/// This type only measures: it has no checks and no nemesis. To test a protocol, use [`check()`](crate::check()), which returns
/// the other [`Sweep`](crate::check::Sweep). For all figures of the command, define a
/// [`protocol`](crate::guide::stories#your-own-protocol).
#[derive(Clone, Debug)]
pub struct Sweep {
    keys: Vec<Key>,
    /// The runs of each combination. The values of the last parameter change fastest.
    pub settings: Vec<Runs>,
}

/// The combinations that a [`Sweep`] will run.
#[derive(Clone, Debug)]
#[must_use]
pub struct Settings<T> {
    keys: Vec<Key>,
    /// Each combination, with the names of its values.
    all: Vec<(Vec<String>, T)>,
    options: Options,
}

/// How each run is measured.
#[derive(Clone, Debug, Default)]
struct Options {
    /// An observer that has seen nothing yet.
    metrics: Metrics,
    window: Option<Duration>,
    types: Vec<String>,
}

impl Sweep {
    /// Varies a parameter. Figures name its values by their `Debug` output. Parameters that vary together with it
    /// are computed from it in the set-up.
    pub fn over<T: Clone + Debug>(name: &str, values: impl IntoIterator<Item = T>) -> Settings<T> {
        let Settings { keys, all, options } =
            Settings { keys: Vec::new(), all: vec![(Vec::new(), ())], options: Options::default() }
                .and(name, values);
        Settings { keys, all: all.into_iter().map(|(names, ((), value))| (names, value)).collect(), options }
    }

    /// Draws a figure.
    ///
    /// # Errors
    /// If the description is invalid, or does not fit the sweep.
    pub fn draw(&self, plot: &Plot) -> Result<Drawing, PlotError> {
        self.data().draw(plot)
    }

    fn data(&self) -> SweepData<'_> {
        SweepData { title: "", keys: &self.keys, settings: self.settings.iter().collect() }
    }

    /// Creates a sweep, and prints its warnings.
    fn finished(keys: Vec<Key>, settings: Vec<Runs>) -> Sweep {
        let sweep = Sweep { keys, settings };
        sweep.data().warnings().iter().for_each(|(_, text)| eprintln!("warning: {text}"));
        for note in sweep.data().basis().notes() {
            eprintln!("note: {note}");
        }
        sweep
    }
}

impl<T: Clone> Settings<T> {
    /// Varies another parameter, so that each setting is a pair.
    pub fn and<U: Clone + Debug>(
        mut self,
        name: &str,
        values: impl IntoIterator<Item = U>,
    ) -> Settings<(T, U)> {
        let values: Vec<(String, U)> =
            values.into_iter().map(|value| (format!("{value:?}"), value)).collect();
        self.keys
            .push(Key { name: name.to_string(), values: values.iter().map(|it| it.0.clone()).collect() });
        let mut all = Vec::new();
        for (names, before) in self.all {
            for (name, value) in &values {
                all.push(([names.clone(), vec![name.clone()]].concat(), (before.clone(), value.clone())));
            }
        }
        Settings { keys: self.keys, all, options: self.options }
    }

    /// Leaves the first part of each run out of its measures. There is no warm-up by default.
    pub fn warm_up(mut self, warm_up: Duration) -> Self {
        self.options.metrics = self.options.metrics.with_warm_up(warm_up);
        self
    }

    /// Counts slower operations as unanswered. The default is one second, or the client's timeout for one attempt if that is
    /// longer. `Duration::MAX` means no deadline.
    pub fn deadline(mut self, deadline: Duration) -> Self {
        self.options.metrics = self.options.metrics.with_deadline(deadline);
        self
    }

    /// Also measures the calls of nodes that are not clients.
    pub fn server_calls(mut self) -> Self {
        self.options.metrics = self.options.metrics.with_server_calls();
        self
    }

    /// Declares that the sweep is meant to show an overload, so that it does not warn of one.
    pub fn overload(mut self) -> Self {
        self.options.metrics = self.options.metrics.with_overload(true);
        self
    }

    /// Says in figures what a latency measures. The default is `request to response`.
    pub fn latency_label(mut self, label: &'static str) -> Self {
        self.options.metrics = self.options.metrics.with_latency_label(label);
        self
    }

    /// Measures only the operations of these [types](Metrics::types).
    pub fn operations(mut self, types: &[&str]) -> Self {
        self.options.types = types.iter().map(|name| name.to_string()).collect();
        self
    }

    /// Sets the width of a window in figures over time. The default is one second, or a round width that gives 2 to 1,000
    /// windows.
    pub fn window(mut self, window: Duration) -> Self {
        self.options.window = Some(window);
        self
    }

    /// Runs each setting under each seed for `duration`, on all cores, and [drains](crate::simulation::Engine::drain) it. `set_up`
    /// adds the nodes to an empty simulation, and may run it for a while to inject faults. [Warnings](Runs::warnings) go to stderr.
    ///
    /// # Panics
    /// If `set_up` runs a simulation for longer than `duration`, if the warm-up takes all of it, or if the window is zero.
    #[track_caller]
    pub fn run_parallel<M: Value>(
        self,
        seeds: Range<u64>,
        duration: Duration,
        set_up: impl Fn(T, &mut Simulation<M>) + Sync,
    ) -> Sweep
    where
        T: Sync,
    {
        let mut settings = self.empty(duration);
        let run = |index: usize, seed| {
            self.options.measure(seed, duration, |sim| set_up(self.all[index].1.clone(), sim))
        };
        add_runs(&mut settings, seeds, duration, &run);
        Sweep::finished(self.keys, settings)
    }

    /// Like [`run_parallel`](Self::run_parallel) and with the same result, but on the current thread, so `set_up` need not be `Sync`.
    ///
    /// # Panics
    /// For the same reasons.
    #[track_caller]
    pub fn run<M: Value>(
        self,
        seeds: Range<u64>,
        duration: Duration,
        mut set_up: impl FnMut(T, &mut Simulation<M>),
    ) -> Sweep {
        let mut settings = self.empty(duration);
        for ((_, setting), runs) in self.all.iter().zip(&mut settings) {
            for seed in seeds.clone() {
                runs.merge(&self.options.measure(seed, duration, |sim| set_up(setting.clone(), sim)));
            }
        }
        Sweep::finished(self.keys, settings)
    }

    /// Returns a summary without runs for each setting.
    #[track_caller]
    fn empty(&self, duration: Duration) -> Vec<Runs> {
        let start = self.options.metrics.start();
        let end = Time::ZERO + duration;
        let has_room = start < end || start == Time::ZERO;
        assert!(has_room, "the warm-up lasts until {start}, but the sweep ends at {end}");
        self.all.iter().map(|(names, _)| self.options.empty(names, duration)).collect()
    }
}

impl Options {
    fn empty(&self, names: &[String], duration: Duration) -> Runs {
        Runs::new(names, duration, Some(self.window.unwrap_or(default_window(duration))))
    }

    /// Returns the sums of a run. It keeps all operations until the end, since a set-up need not be repeatable.
    #[track_caller]
    fn measure<M: Value>(
        &self,
        seed: u64,
        duration: Duration,
        set_up: impl FnOnce(&mut Simulation<M>),
    ) -> Runs {
        let mut sim = Simulation::new(seed);
        let observe =
            |sim: &mut Simulation<M>| Folding::attach(sim, self.metrics.clone(), None, Default::default());
        let mut observed = observe(&mut sim);
        set_up(&mut sim);
        if !sim.has_observer(observed) {
            assert!(
                !sim.stepped,
                "the set-up replaces its simulation, so it must not run it: those events would not be measured"
            );
            observed = observe(&mut sim);
        }

        let (now, end) = (sim.now(), Time::ZERO + duration);
        assert!(now <= end, "the set-up has run until {now}, but the sweep ends at {end}");

        let (built_in, _) = without_checks(end).judge(&mut sim, &Trial::of(seed), Time::ZERO);
        if let Some(panic) = violation_of(&built_in, NO_PANIC) {
            panic!("under seed {seed}: {}", Failure::from(panic).how);
        }
        if sim.world().ready_at().is_none() {
            eprintln!("warning: under seed {seed}, the system never becomes ready");
        }

        let start_up = sim.now().since(end);
        let metrics = Folding::drain(&mut sim, observed, &|| false).metrics;
        if let Some(panic) = metrics.drain.as_ref().and_then(|drain| drain.panic.as_ref()) {
            panic!("under seed {seed}: a process panicked in the cool-down, at {}: {panic}", sim.now());
        }
        let metrics = if self.types.is_empty() { metrics } else { metrics.of_types(&self.types) };
        Wanted::by(&self.empty(&[], duration)).fold(&metrics, start_up)
    }
}

/// Returns the experiment of runs that have the phases of a scenario without checks, and are never set up again.
fn without_checks(end: Time) -> Experiment<'static> {
    Experiment {
        scenario: Box::new(|_| unreachable!("only checks repeat a run")),
        faults: FaultSchedule::default(),
        properties: Vec::new(),
        promises: Vec::new(),
        end: End::At(end),
    }
}

/// The sums of a run, with a tally that has no checks.
struct Measured(Runs, Tally);

impl AsRef<Tally> for Measured {
    fn as_ref(&self) -> &Tally {
        &self.1
    }
}

/// Runs each setting under each seed, on all cores.
fn add_runs(
    settings: &mut [Runs],
    seeds: Range<u64>,
    duration: Duration,
    run: &(dyn Fn(usize, u64) -> Runs + Sync),
) {
    let experiment = without_checks(Time::ZERO + duration);
    let jobs = vec![Job::new(&experiment, seeds); settings.len()];

    let run =
        |index, trial: &Trial<'_>| Ok::<_, Infallible>(Measured(run(index, trial.seed), Tally::default()));
    let Ok(()) = Driver::run_all(&jobs, &run, &mut |index, run| settings[index].merge(&run.0));
}

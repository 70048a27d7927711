//! Sweeps over the parameters of a model in Rust.

use super::data::{Key, SweepData};
use super::runs::Runs;
use crate::base::time::{Duration, Time, seconds};
use crate::observe::metrics::Metrics;
use crate::plot::description::Plot;
use crate::plot::drawing::{Drawing, PlotError};
use crate::protocol::process::Value;
use crate::simulation::Simulation;
use std::fmt::Debug;
use std::ops::Range;

/// The runs of a model for each combination of the values of its parameters. See [`figures`](crate::guide::figures).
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
}

impl Sweep {
    /// Varies a parameter. Figures name its values by their `Debug` output.
    pub fn over<T: Clone + Debug>(name: &str, values: impl IntoIterator<Item = T>) -> Settings<T> {
        let Settings { keys, all } =
            Settings { keys: Vec::new(), all: vec![(Vec::new(), ())] }.and(name, values);
        Settings { keys, all: all.into_iter().map(|(names, ((), value))| (names, value)).collect() }
    }

    /// Draws a figure.
    ///
    /// # Errors
    /// If the description is invalid, or does not fit the sweep.
    pub fn draw(&self, plot: &Plot) -> Result<Drawing, PlotError> {
        SweepData { title: "", keys: &self.keys, settings: self.settings.iter().collect() }.draw(plot)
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
        let pairs = self
            .all
            .iter()
            .flat_map(|before| values.iter().map(move |value| (before.clone(), value.clone())));
        let all = pairs
            .map(|((names, before), (name, value))| ([names, vec![name]].concat(), (before, value)))
            .collect();
        Settings { keys: self.keys, all }
    }

    /// Runs each setting under each seed for `duration`, on the current thread. `set_up` adds the nodes to an empty simulation, and
    /// may run it for a while to inject faults. Measures over time have a value for each second.
    ///
    /// # Panics
    /// If `set_up` runs a simulation for longer than `duration`.
    #[track_caller]
    pub fn run<M: Value>(
        self,
        seeds: Range<u64>,
        duration: Duration,
        mut set_up: impl FnMut(T, &mut Simulation<M>),
    ) -> Sweep {
        let mut settings = Vec::new();
        for (names, setting) in self.all {
            let mut runs = Runs::new(&names, duration, Some(seconds(1)));
            for seed in seeds.clone() {
                let mut sim = Simulation::new(seed);
                let observed = sim.observe(Metrics::default());
                set_up(setting.clone(), &mut sim);
                let (now, end) = (sim.now(), Time::ZERO + duration);
                assert!(now <= end, "the set-up has run until {now}, but the sweep ends at {end}");
                sim.run_for(end - now);
                let mut metrics = sim.observer(observed).clone();
                metrics.ended(end);
                runs.add(&metrics, None);
            }
            settings.push(runs);
        }
        Sweep { keys: self.keys, settings }
    }
}

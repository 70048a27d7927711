//! Generates the changes that lead from a model or a scenario to a neighbour.

use super::subject::{Subject, mean_of};
use netsplit::simulation::time::{Duration, format_span, milliseconds};
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;
use toml::Value;

/// The keys of the environment, and of the models' own work.
const STEPS: [&str; 5] = ["network.delay", "storage.sync_latency", "work", "service", "start"];
/// The parameters that count nodes.
const SIZES: &str = "acceptors proposers replicas participants clients servers nodes members workers banks caches \
                     frontends consumers producers balancers publishers subscribers devices";
/// The keys that set the time between two requests of an open loop.
const LOADS: [&str; 3] = ["arrivals", "arrivals.open", "client.arrivals.open"];

const TIME_FACTORS: [f64; 10] = [0.01, 0.1, 0.5, 2.0, 3.0, 5.0, 10.0, 20.0, 40.0, 100.0];
const SIZE_FACTORS: [i64; 4] = [2, 3, 5, 10];

/// The demands on a correct model after a change, in ascending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Duty {
    /// No panic, and errors that name their key. A quorum or a limit can rightly cost answers.
    Robust,
    /// It also works, or names a timer.
    Explains,
    Works,
}

pub struct Neighbour {
    /// The changed keys, and the arguments of `--set`.
    pub keys: Vec<String>,
    pub settings: Vec<String>,
    pub duty: Duty,
    /// The product of the factors that can raise the utilization.
    slowdown: f64,
}

impl Neighbour {
    pub fn of(subject: &Subject, random: &mut ChaCha8Rng) -> Neighbour {
        let duty = if subject.follows { Duty::Works } else { Duty::Explains };
        let mut neighbour = Neighbour { keys: Vec::new(), settings: Vec::new(), duty, slowdown: 1.0 };

        let is_load = |key: &&String| {
            LOADS.contains(&key.as_str()) || *key == "interval" && subject.values.contains_key("publishers")
        };
        let (loads, all): (Vec<_>, Vec<_>) = subject.values.keys().partition(is_load);
        let steps = Vec::from_iter(all.iter().copied().filter(|key| STEPS.contains(&key.as_str())));
        for _ in 0..random.random_range(1..=2) {
            let keys = if random.random() { &steps } else { &all };
            let key = keys.choose(random).expect("every scenario has a delay");
            if !neighbour.keys.contains(key) {
                neighbour.keys.push(key.to_string());
                neighbour.change(subject, key, random);
            }
        }

        // Requests come as much more slowly, which keeps the system below saturation.
        for key in loads {
            let mean = mean_of(&subject.values[key]).expect("a distribution");
            let mean = format_span(mean.mul_f64(neighbour.slowdown));
            let is_random = subject.values[key].is_table();
            neighbour.set(key, if is_random { format!("{{ exponential = '{mean}' }}") } else { mean });
        }
        neighbour
    }

    fn change(&mut self, subject: &Subject, key: &str, random: &mut ChaCha8Rng) {
        let value = &subject.values[key];
        let is_step = STEPS.contains(&key);
        let is_size = SIZES.split(' ').any(|size| size == key);
        if subject.timers.contains(key) {
            self.duty = self.duty.min(Duty::Explains);
        } else if !is_step && !is_size {
            self.duty = Duty::Robust;
        }

        if let Some(mean) = mean_of(value) {
            let factor = *TIME_FACTORS.choose(random).expect("a factor");
            // A long timer rightly delays the first election.
            if factor > 1.0 && subject.timers.contains(key) {
                self.duty = Duty::Robust;
            }
            // Zero has no multiples, and adds a step that the load did not allow for.
            if mean.is_zero() {
                self.slowdown *= 10.0;
            }
            self.slowdown *= factor.max(1.0);
            let mean = mean.max(milliseconds(1)).mul_f64(factor);
            let (form, value) =
                if is_step || value.is_table() { in_any_form(mean, random) } else { ("", format_span(mean)) };
            return self.set(&format!("{key}{form}"), value);
        }

        let factor = *SIZE_FACTORS.choose(random).expect("a factor");
        self.slowdown *= factor as f64;
        match value {
            Value::Integer(number) => self.set(key, (number.max(&1) * factor).to_string()),
            Value::Float(number) => self.set(key, (number / factor as f64).to_string()),
            Value::Boolean(truth) => self.set(key, (!truth).to_string()),
            // A name or a list gets a value of the wrong form.
            _ => self.set(key, factor.to_string()),
        }
    }

    fn set(&mut self, key: &str, value: String) {
        // Some parameters have the name of a key of the scenario.
        let is_own = key.starts_with("network.") || key.starts_with("storage.");
        self.settings.push(format!("{}{key}={value}", if is_own { "" } else { "parameters." }));
    }
}

/// Returns the end of a key and the value that give a distribution with about this mean.
fn in_any_form(mean: Duration, random: &mut ChaCha8Rng) -> (&'static str, String) {
    let [low, usual, high] = [mean / 2, mean, mean * 3 / 2].map(format_span);
    let forms = [
        ("", usual.clone()),
        ("", format!("{low}..{high}")),
        ("", format!("{{ exponential = '{usual}' }}")),
        (".exponential", usual.clone()),
        (".uniform", format!("['{low}', '{high}']")),
        (".log_normal", format!("{{ median = '{usual}', sigma = 0.5 }}")),
        (".pareto", format!("{{ minimum = '{low}', alpha = 3 }}")),
        (".measured", format!("['{low}', '{usual}', '{high}']")),
        (".mixture", format!("[{{ weight = 0.9, of = '{low}' }}, {{ weight = 0.1, of = '{high}' }}]")),
    ];
    forms.choose(random).expect("a form").clone()
}

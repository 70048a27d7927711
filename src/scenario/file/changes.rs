//! The flags that change a value which a scenario states. Its title and its labels were written for that value, and may be false.

use super::overrides::{SHORT_KEYS, Setting};
use super::{Document, Scenario};
use netsplit::simulation::time::parse_span;
use std::collections::{BTreeMap, BTreeSet};
use toml::Value;

/// The keys that say how a system is measured and shown. They leave it the same system.
const OF_MEASURING: [&str; 13] = [
    "allow",
    "availability_window",
    "checks",
    "description",
    "duration",
    "figures",
    "overload",
    "plots",
    "precision",
    "seed",
    "times_follow",
    "warm_up",
    "within",
];

/// A title names only the key of a longer value.
const MAX_VALUE: usize = 40;

/// Values by their dotted paths, such as `faults.0.for`.
type Values = BTreeMap<String, String>;

fn values(text: &Document) -> Values {
    let mut pending = Vec::from_iter(text.to_table());
    let mut values = Values::new();
    while let Some((path, value)) = pending.pop() {
        match value {
            Value::Table(table) => {
                pending.extend(table.into_iter().map(|(key, it)| (format!("{path}.{key}"), it)))
            }
            Value::Array(items) if items.iter().any(Value::is_table) => {
                pending
                    .extend(items.into_iter().enumerate().map(|(index, it)| (format!("{path}.{index}"), it)));
            }
            Value::String(text) => _ = values.insert(path, text),
            other => _ = values.insert(path, other.to_string()),
        }
    }
    values
}

fn section(path: &str) -> &str {
    path.split('.').next().unwrap_or_default()
}

/// Returns whether two values are equal, also as `10%` and `0.1`, or as `1m` and `60s`.
pub fn is_same(one: &str, other: &str) -> bool {
    let number = |text: &str| match text.strip_suffix('%') {
        Some(percent) => format!("{percent}e-2").parse::<f64>().ok(),
        None => text.parse().ok(),
    };
    let is_same_number = number(one).is_some() && number(one) == number(other);
    let is_same_duration = parse_span(one).is_ok() && parse_span(one) == parse_span(other);
    one == other || is_same_number || is_same_duration
}

/// The values of a file about its system that no flag has changed yet.
pub(super) struct Stated(Values);

impl Stated {
    /// Reads them from a text to which no flag has been applied.
    pub(super) fn of(text: &Document) -> Stated {
        let mut values = values(text);
        // A model that stands for a scenario has no words that could be false.
        let has_words = values.keys().any(|path| ["description", "plots"].contains(&section(path)));
        values.retain(|path, _| has_words && !OF_MEASURING.contains(&section(path)));
        Stated(values)
    }

    /// Returns whether a flag that was just applied to `text` has changed one of them.
    pub(super) fn is_changed_by(&mut self, flag: &Setting, text: &Document) -> bool {
        if self.0.is_empty() {
            return false;
        }
        let has = |sections: &[&str]| self.0.keys().any(|path| sections.contains(&section(path)));
        let is_fault = flag.added_fault().is_some() || section(flag.key()) == "nemesis";
        let adds_fault = is_fault && has(&["faults"]);
        let disables_faults = flag.key() == "no_faults"
            && flag.value().trim() == "true"
            && has(&["faults", "failures", "nemesis"]);

        let now = values(text);
        let stated = self.0.len();
        self.0.retain(|path, value| now.get(path).is_some_and(|now| is_same(now, value)));
        adds_fault || disables_faults || self.0.len() < stated
    }
}

impl Document {
    /// Returns the dotted paths of the values in which two texts differ. Variables and derived times only pass a difference on.
    pub fn differences(&self, other: &Document) -> BTreeSet<String> {
        let [own, others] = [self, other].map(values);
        let is_cause = |path: &&String| {
            let keys = Vec::from_iter(path.split('.'));
            own.get(*path) != others.get(*path)
                && keys[0] != "variables"
                && !self.is_derived(&keys)
                && !other.is_derived(&keys)
        };
        own.keys().chain(others.keys()).filter(is_cause).cloned().collect()
    }
}

impl Scenario {
    /// Returns whether `--vary` has changed a value that the scenario states.
    pub fn is_varied(&self) -> bool {
        self.text.changes.iter().any(Setting::is_varied)
    }

    /// [Drops its words](Self::drop_words) if a flag other than `--vary` has changed a value that it states.
    pub fn drop_words_if_changed(&mut self) {
        if !self.text.changes.iter().all(Setting::is_varied) {
            self.drop_words();
        }
    }

    /// Removes the title and the labels that the file gives its figures and pages. Those of flags stay.
    pub fn drop_words(&mut self) {
        #[cfg(feature = "plot")]
        self.plots.drop_words();

        if !self.text.is_key_set(&["description"]) {
            self.content.description.clear();
            // A figure shows the values of `--vary` anyway.
            self.changes = self.text.changes.iter().filter(|flag| !flag.is_varied()).map(describe).collect();
        }
    }

    /// Adds to a title the changes for which the scenario has dropped its own: `Paxos, with acceptors=7`.
    pub fn with_changes(&self, title: &str) -> String {
        if self.changes.is_empty() {
            title.to_string()
        } else {
            format!("{title}, with {}", self.changes.join(" and "))
        }
    }
}

fn describe(flag: &Setting) -> String {
    let value = flag.value().trim();
    if flag.added_fault().is_some() {
        return value.to_string();
    }

    let short = SHORT_KEYS.iter().find(|(_, long)| *long == flag.key());
    let key = short.map_or(flag.key(), |(short, _)| short);
    // The arguments and variables of a program can be secret.
    let is_of_program = section(key) == "nodes" && key != "nodes" && !key.ends_with(".count");
    if is_of_program || value.len() > MAX_VALUE { format!("{key} changed") } else { format!("{key}={value}") }
}

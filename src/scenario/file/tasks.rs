//! The sections `tasks` of a scenario file: what the reader of its page can try to reach.

use super::keys::section;
use serde::de::{Deserialize, Deserializer, Error};
use toml::Spanned;

section! {
    /// An entry of `[[tasks]]`.
    pub struct TaskEntry {
        /// The task. Required.
        pub text: String,
        /// Conditions that the run must all meet, such as `["stale reads >= 1"]` or `["outcome: no value was chosen"]`. Required.
        pub goal: Vec<Spanned<Condition>>,
        /// The controls that a solution may change: parameters, `"fault durations"`, `"faults of replicas"`, `"single messages"`, `"manual requests"`, `"early timers"`, `"duration"`, `"seed"`. Default: all.
        pub controls: Option<Vec<Spanned<String>>>,
        /// Hints, shown one after the other.
        #[serde(default)]
        pub hints: Vec<String>,
        /// Settings such as `"replicas=5"`, and lines of a case such as `"drop n3>n1#4 (Accept)"`.
        #[serde(default)]
        pub solution: Vec<String>,
        /// Why a solution works. It is shown for every solution, so it should hold for all of them.
        #[serde(default)]
        pub explanation: String,
        /// A solution with more changes does not count.
        #[serde(alias = "most_changes")]
        pub max_changes: Option<usize>,
    }
}

/// A condition on a run.
pub enum Condition {
    /// The check with this name is violated.
    Violated(String),
    /// A statement of the outcome begins with these words.
    Outcome(String),
    /// `guarantee == exactly_once`, of a key in the section `parameters`.
    Parameter(String, String),
    /// `stale reads >= 1`
    AtLeast(String, f64),
    /// `median latency in ms <= 20`
    AtMost(String, f64),
}

impl<'de> Deserialize<'de> for Condition {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        if let Some(check) = text.strip_prefix("violated: ") {
            return Ok(Condition::Violated(check.to_string()));
        }
        if let Some(words) = text.strip_prefix("outcome: ") {
            return Ok(Condition::Outcome(words.to_string()));
        }
        if let Some((name, value)) = text.split_once("==") {
            return Ok(Condition::Parameter(name.trim().to_string(), value.trim().to_string()));
        }
        let compared = |sign: &str, make: fn(String, f64) -> Condition| {
            let (name, number) = text.rsplit_once(sign)?;
            Some(make(name.trim().to_string(), number.trim().parse().ok()?))
        };
        compared(">=", Condition::AtLeast).or_else(|| compared("<=", Condition::AtMost)).ok_or_else(|| {
            D::Error::custom(format!(
                "\"{text}\": expected a condition such as \"stale reads >= 1\", \"latency <= 20\", \"violated: \" with the \
                 name of a check, or \"outcome: \" with its first words"
            ))
        })
    }
}

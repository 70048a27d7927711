//! The verdict of one run on one check.

use super::origin::Origin;
use super::property::When;
use crate::base::node::NodeId;
use crate::base::time::Time;
use std::fmt;

/// Follows the name of a property in that of the verdict on its panic. Stored failures have such names, so it
/// cannot change.
const PANICS: &str = " (which panics)";

/// Returns the name of the check that fails if a property panics.
pub(crate) fn name_of_panic(property: &str) -> String {
    format!("{property}{PANICS}")
}

/// Returns whether a name that a user has stored is a [`name_of_panic`].
pub(crate) fn is_name_of_panic(stored: &str) -> bool {
    stored.ends_with(PANICS)
}

/// The verdict on one property or promise.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checked {
    /// The name of the property or promise.
    pub name: String,
    /// When it must hold.
    pub when: CheckKind,
    /// `None` if it holds, or if it was not [judged](Self::is_judged).
    pub breach: Option<Box<Breach>>,
    /// Whether the run got far enough for a verdict: a reachable property was reached, and any other was
    /// judged.
    pub reached: bool,
    /// The property that has panicked, if this is the verdict on its panic.
    pub(crate) panicked: Option<String>,
}

/// The subject of a check, which says when it must hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "lowercase"))]
pub enum CheckKind {
    /// A promise, which must hold for the history of a run.
    History,
    /// The check that every fault of a scenario has an effect.
    Faults,
    /// A property of the state.
    #[cfg_attr(feature = "data", serde(untagged))]
    State(When),
}

/// How a property or promise is violated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Breach {
    /// Its kind and its site.
    pub origin: Origin,
    /// Its description.
    pub how: String,
    /// The error that a property has returned, if `how` begins with one. Otherwise it is empty.
    pub reason: String,
    /// The time of the violation.
    pub at: Time,
    /// A drawing of the history, if a promise is violated.
    pub drawing: String,
    /// If a promise is violated: the clients that saw it, and when. An operation without a response has the
    /// moment right after its invocation. The impossible response comes last.
    pub moments: Box<[(NodeId, Time)]>,
}

impl Checked {
    /// Returns a verdict.
    pub(crate) fn new(name: &str, when: CheckKind, breach: Option<Breach>) -> Checked {
        let reached = when != CheckKind::State(When::Reachable);
        Checked { name: name.to_string(), when, breach: breach.map(Box::new), reached, panicked: None }
    }

    /// Returns the verdict that a property or promise is violated.
    pub fn violated(name: &str, when: impl Into<CheckKind>, breach: Breach) -> Checked {
        Checked::new(name, when.into(), Some(breach))
    }

    /// Returns the verdict that the evaluation of a property has panicked.
    pub(crate) fn of_panic(property: &str, breach: Breach) -> Checked {
        let verdict = Checked::violated(&name_of_panic(property), When::Always, breach);
        Checked { panicked: Some(property.to_string()), ..verdict }
    }

    /// Returns whether this is the verdict on the check called `name`, or on its panic.
    pub(crate) fn is_about(&self, name: &str) -> bool {
        self.name == name || self.panicked.as_deref() == Some(name)
    }

    /// Returns whether this is the verdict on a property that must hold `when`.
    pub fn must_hold(&self, when: When) -> bool {
        self.when == CheckKind::State(when)
    }

    /// Returns whether it is not violated.
    pub fn holds(&self) -> bool {
        self.breach.is_none()
    }

    /// Returns whether there is a verdict. There is none on a property that must hold after all faults are
    /// repaired, if a fault [lasts](crate::world::World::lasting_faults) to the end of the run.
    pub fn is_judged(&self) -> bool {
        let is_decided = self.must_hold(When::Always) || self.must_hold(When::Reachable);
        self.reached || self.breach.is_some() || is_decided
    }
}

impl CheckKind {
    /// Returns the word for it in reports and files.
    pub fn word(self) -> &'static str {
        match self {
            CheckKind::History => "history",
            CheckKind::Faults => "faults",
            CheckKind::State(when) => when.word(),
        }
    }
}

impl Default for CheckKind {
    fn default() -> CheckKind {
        CheckKind::State(When::Always)
    }
}

impl From<When> for CheckKind {
    fn from(when: When) -> CheckKind {
        CheckKind::State(when)
    }
}

impl fmt::Display for CheckKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())
    }
}

impl Breach {
    /// Returns a violation without a witness.
    pub fn new(origin: Origin, how: String, at: Time) -> Breach {
        Breach { origin, how, at, ..Breach::default() }
    }
}

/// Returns the check with this name, if it is violated.
pub(crate) fn violation_of<'c>(checks: &'c [Checked], name: &str) -> Option<&'c Checked> {
    checks.iter().find(|check| check.name == name && !check.holds())
}

/// Returns the violation to report: the earliest one of a property that must always hold, or the earliest
/// one if there is none.
pub fn first_violated<'c>(checks: impl IntoIterator<Item = &'c Checked>) -> Option<&'c Checked> {
    let violated = checks.into_iter().filter_map(|check| Some((check, check.breach.as_ref()?)));
    let (first, _) = violated.min_by_key(|(check, breach)| (!check.must_hold(When::Always), breach.at))?;
    Some(first)
}

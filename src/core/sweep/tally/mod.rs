//! The tally of a sweep: how often each check was exercised and violated, and which faults had an effect.
//!
//! Each run has a tally, and that of a sweep is their sum in any order. [`Tally::verdicts`] is the only way from there to a result.

mod count;
mod coverage;
mod policy;
mod requests;
mod verdicts;

pub use crate::properties::inconclusive::Lack;
pub use coverage::Coverage;
pub(crate) use policy::Targets;
pub use policy::{Count, Counter, Policy};
pub use requests::Requests;
pub use verdicts::{Allowed, Extent, Gap, Status, Verdict, Verdicts};

use crate::base::sorted::{Map, Set};
use crate::faults::nemesis::Nemesis;
use crate::properties::judge::{CheckKind, Checked};
use crate::properties::programs::assertions::Assertions;
use crate::properties::property::When;
use crate::run::experiment::{BUILT_IN, Experiment};
use crate::simulation::Caveats;
use std::collections::BTreeMap;

/// The sum of some runs. The files of parts store it, so its serialized form is part of their format.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Tally {
    pub seeds: u64,
    /// The number of seeds that violate some check.
    pub failing: u64,
    /// The number of seeds without any fault, also of the network. Zero if they were not counted.
    #[cfg_attr(feature = "data", serde(default))]
    fault_free: u64,
    /// First the checks of the scenario, then built-in ones that were violated, sorted by name.
    pub checks: Vec<CheckTally>,
    /// The number of checks of the scenario.
    planned: usize,
    /// For each kind of fault, in how many seeds one occurred, and in how many one had an effect.
    pub faults: BTreeMap<String, (u64, u64)>,
    /// The kinds that are a part of the nemesis "all". It is enough that any kind has an effect.
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "Set::is_empty"))]
    pub optional: Set<String>,
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "Requests::is_empty"))]
    pub requests: Requests,
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "Caveats::is_empty"))]
    pub caveats: Caveats,
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "Assertions::is_empty"))]
    pub assertions: Assertions,
    /// For the keys of a scenario that may have no effect, the reason if they had none.
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "BTreeMap::is_empty"))]
    pub keys: BTreeMap<String, Option<String>>,
    /// For the keys of faults that wait for an event, whether some run has had it.
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "BTreeMap::is_empty"))]
    events: BTreeMap<String, bool>,
    /// The coverage of the seeds, if they have a nemesis.
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "Coverage::is_empty"))]
    coverage: Coverage,
    /// The coverage of the random walks. A resumed or merged sweep takes them again.
    #[cfg_attr(feature = "data", serde(skip))]
    walked: Coverage,
    /// The targets of aimed faults in Rust, each with whether it has matched.
    #[cfg_attr(feature = "data", serde(skip))]
    pub(crate) targets: Map<String, bool>,
    /// The process types that properties have looked up in vain.
    #[cfg_attr(feature = "data", serde(skip))]
    pub(crate) absent_types: Set<&'static str>,
}

/// One check over all seeds. In each seed, it is either exercised or unjudged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct CheckTally {
    pub name: String,
    pub when: CheckKind,
    /// The number of seeds in which it had something to check.
    pub exercised: u64,
    pub violated: u64,
    /// For a reachable property, the number of seeds that reach it.
    pub reached: u64,
    pub lowest_failing: Option<u64>,
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "Option::is_none"))]
    pub unjudged: Option<Unjudged>,
    /// Whether a search strategy or an unfinished seed has violated it. A resumed or merged sweep searches again.
    #[cfg_attr(feature = "data", serde(skip))]
    pub has_uncounted_violation: bool,
    /// Why no timed run confirms a violation that exhaustive search has found.
    #[cfg_attr(feature = "data", serde(skip))]
    unconfirmed: Option<String>,
    /// Whether a random walk has reached it, or for a check of safety, has exercised it.
    #[cfg_attr(feature = "data", serde(skip))]
    is_reached_in_search: bool,
}

/// The seeds that give no evidence on a check, with the reason of one of them.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Unjudged {
    pub seeds: u64,
    /// The lowest seed that may hide a violation, or else the lowest of all.
    pub lowest: u64,
    #[cfg_attr(feature = "data", serde(default))]
    pub lack: Lack,
    pub why: String,
}

impl Tally {
    /// Returns the tally of no runs.
    pub fn new(experiment: &Experiment<'_>) -> Tally {
        let properties = experiment.properties.iter().map(|it| CheckTally::new(&it.name, it.when.into()));
        let promises = experiment.promises.iter().map(|it| CheckTally::new(it.name(), CheckKind::History));
        let checks: Vec<CheckTally> = properties.chain(promises).collect();

        let nemesis = &experiment.faults.nemesis;
        Tally {
            planned: checks.len(),
            checks,
            faults: nemesis.iter().flat_map(Nemesis::kinds).map(|kind| (kind, (0, 0))).collect(),
            optional: nemesis.iter().flat_map(Nemesis::optional_kinds).collect(),
            ..Tally::default()
        }
    }

    /// Adds other runs of the same experiment. Only counts the kinds of fault that this tally has.
    pub fn merge(&mut self, other: &Tally) {
        self.seeds += other.seeds;
        self.failing += other.failing;
        self.fault_free += other.fault_free;
        for (index, check) in other.checks.iter().enumerate() {
            // A part of a simulation may bring a check with the same name as the user's.
            let namesakes = other.checks[..index].iter().filter(|earlier| earlier.name == check.name).count();
            self.check(&check.name, check.when, namesakes).merge(check);
        }

        for (kind, (occurred, had_effect)) in &other.faults {
            if let Some(counts) = self.faults.get_mut(kind) {
                *counts = (counts.0 + occurred, counts.1 + had_effect);
            }
        }
        other.keys.iter().for_each(|(key, why)| self.add_key(key, why.clone()));
        other.events.iter().for_each(|(key, has_occurred)| self.add_event(key, *has_occurred));
        for (target, has_matched) in other.targets.iter() {
            *self.targets.entry(target.clone()).or_default() |= has_matched;
        }

        self.coverage.merge(&other.coverage);
        self.add_walked(&other.walked);
        self.requests.merge(&other.requests);
        self.caveats.merge(&other.caveats);
        self.assertions.merge(&other.assertions);
        self.absent_types.extend(other.absent_types.iter().copied());
    }

    /// Removes the checks of the scenario from the tally of at most one run, and from that run's verdicts.
    /// Built-in ones stay, such as that for panics.
    pub fn drop_checks(&mut self, verdicts: &mut Vec<Checked>) {
        verdicts.retain(|verdict| verdict.panicked.is_some() || BUILT_IN.contains(&&*verdict.name));
        self.checks.retain(|check| verdicts.iter().any(|verdict| verdict.name == check.name));
        self.planned = 0;
        self.failing = u64::from(!self.checks.is_empty());
        self.assertions = Assertions::default();
        self.coverage = Coverage::default();
    }

    /// Adds a key of a scenario, with the reason if it had no effect. One run with an effect is enough.
    pub fn add_key(&mut self, key: &str, why: Option<String>) {
        let known = self.keys.entry(key.to_string()).or_insert_with(|| why.clone());
        *known = known.take().min(why);
    }

    /// Adds whether a run has had the event for which the fault with this key waits.
    pub fn add_event(&mut self, key: &str, has_occurred: bool) {
        *self.events.entry(key.to_string()).or_default() |= has_occurred;
    }

    /// Adds why no timed run confirms a violation that exhaustive search has found.
    pub(crate) fn add_unconfirmed(&mut self, check: &str, why: &str) {
        self.check(check, When::Always.into(), 0).unconfirmed = Some(why.to_string());
    }

    /// Adds the violation of a search strategy or of an unfinished seed.
    pub fn add_uncounted(&mut self, violated: &Checked) {
        self.check(&violated.name, violated.when, 0).has_uncounted_violation = true;
    }

    /// Returns whether further seeds may show an effect of a fault or a key that has had none.
    pub(crate) fn lacks_effects(&self) -> bool {
        self.seeds == 0
            || self.faults.values().any(|(_, effects)| *effects == 0)
            || self.keys.values().any(Option::is_some)
    }

    pub fn lowest_failing(&self) -> Option<u64> {
        self.checks.iter().filter_map(|check| check.lowest_failing).min()
    }

    /// Returns whether some seed may have failed this check unseen.
    pub(crate) fn may_hide_violation(&self, check: &str) -> bool {
        let unjudged = self.checks.iter().filter(|it| it.name == check).filter_map(|it| it.unjudged.as_ref());
        unjudged.map(|it| it.lack).any(Lack::may_hide_violation)
    }

    /// Returns the max number of seeds in which a check is not judged.
    pub fn unjudged(&self) -> u64 {
        let unjudged = self.checks.iter().filter_map(|check| check.unjudged.as_ref());
        unjudged.map(|unjudged| unjudged.seeds).max().unwrap_or(0)
    }

    /// Returns the check that follows so many `namesakes`, and adds it if it is new.
    fn check(&mut self, name: &str, when: CheckKind, namesakes: usize) -> &mut CheckTally {
        let known = (0..self.checks.len()).filter(|index| self.checks[*index].name == name).nth(namesakes);
        let index = known.unwrap_or_else(|| {
            let index = self.planned + self.checks[self.planned..].partition_point(|it| *it.name <= *name);
            self.checks.insert(index, CheckTally::new(name, when));
            index
        });
        &mut self.checks[index]
    }
}

impl CheckTally {
    fn new(name: &str, when: CheckKind) -> CheckTally {
        CheckTally { name: name.to_string(), when, ..CheckTally::default() }
    }

    fn merge(&mut self, other: &CheckTally) {
        self.exercised += other.exercised;
        self.violated += other.violated;
        self.reached += other.reached;
        self.lowest_failing = self.lowest_failing.into_iter().chain(other.lowest_failing).min();
        self.has_uncounted_violation |= other.has_uncounted_violation;

        let both = || self.unjudged.iter().chain(&other.unjudged);
        let example = both().min_by_key(|unjudged| (!unjudged.lack.may_hide_violation(), unjudged.lowest));
        let seeds = both().map(|unjudged| unjudged.seeds).sum();
        self.unjudged = example.map(|example| Unjudged { seeds, ..example.clone() });
    }

    pub fn is_reachable(&self) -> bool {
        self.when == When::Reachable.into()
    }
}

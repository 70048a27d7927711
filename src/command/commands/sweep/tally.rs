//! The results of a sweep, merged over its seeds. The order in which runs are added does not matter.

use super::plan::Plan;
use crate::arguments::PlotOptions;
use crate::results::operations::Operations;
use crate::results::received::Received;
use anyhow::{Result, anyhow, bail};
use netsplit::check::Way;
use netsplit::check::assertions::Assertions;
use netsplit::check::opening::Found;
use netsplit::check::shrink::Shrunk;
use netsplit::judge::Checked;
use netsplit::nemesis::Nemesis;
use netsplit::page;
use netsplit::plot::sweep::{Key, Runs};
use netsplit::property::When;
use netsplit::simulation::Caveats;
use netsplit::time::Time;
use netsplit_scenario::file::Content;
use netsplit_scenario::file::overrides::path_of;
use netsplit_scenario::models::Models;
use netsplit_scenario::runner::{Finished, Runner};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

impl Plan {
    /// Returns a row for each combination of values, without runs. Fails if one of them cannot run.
    ///
    /// Values over time are only kept for figures.
    pub(crate) fn rows(&self, models: &Models, has_figures: bool, plots: &PlotOptions) -> Result<Vec<Row>> {
        let set = self.input.set.iter().filter_map(|setting| setting.split_once('=')).map(|(key, _)| key);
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
        let row = |values: Vec<(String, String)>| {
            let (input, changes) = self.input_of(&values);
            let mut scenario = plots.apply(input.read(changes)?)?;
            if input.scenario != self.input.scenario {
                scenario.plots.listed.clear();
            }
            scenario.plots.check(Some(&self.free_keys()))?;
            let runner = Runner::new(models, scenario).map_err(|error| match error.to_string() {
                text if text.contains("unknown role") && changes.iter().any(|(key, _)| key == "model") => {
                    anyhow!("{text}; to compare models with different roles, sweep a scenario for each: a.toml b.toml")
                }
                _ => error,
            })?;
            let scenario = &runner.scenario;
            let content = &scenario.content;
            let free = values.iter().filter(|(key, _)| self.leader_of(key).is_none());
            let varied: Vec<String> = free.map(|(_, value)| value.clone()).collect();
            let window = has_figures.then_some(content.availability_window);
            let runs = Runs::new(&varied, content.duration, window);
            let nemesis = runner.experiment.faults.nemesis.as_ref();
            let kinds =
                scenario.fault_kinds().into_iter().chain(nemesis.into_iter().flat_map(Nemesis::kinds));
            let optional = nemesis.map(Nemesis::optional_kinds).unwrap_or_default();
            let selected = (has_figures && !scenario.shown_types().is_empty()).then(|| runs.clone());
            let tally = Tally { optional, selected, ..Tally::new(&runner.checks(), kinds, runs) };
            Ok(Row {
                values,
                runner: Rc::new(runner),
                found: None,
                tally,
                failures: Vec::new(),
                searched: None,
                shown: Vec::new(),
                is_timed_only: false,
            })
        };
        self.combinations()?.into_iter().map(row).collect()
    }
}

/// The results of a sweep.
pub(crate) struct SweepResults<'o> {
    pub(crate) plan: &'o Plan,
    /// One row for each combination of the values of `--vary`.
    pub(crate) rows: Vec<Row>,
    /// The numbers of the parts that `netsplit merge` has found unfinished or not at all, such as `3,7-9`.
    pub(crate) missing: String,
    /// Whether `--fail-fast` has ended the sweep.
    pub(crate) failed_fast: bool,
}

impl SweepResults<'_> {
    /// Returns the number of seeds.
    pub(crate) fn count(&self) -> u64 {
        self.plan.seeds.end - self.plan.seeds.start
    }

    /// Returns whether all seeds were run.
    pub(crate) fn is_complete(&self) -> bool {
        self.rows.iter().all(|row| row.tally.seeds == self.count())
    }
}

/// One combination of the values of `--vary`.
pub(crate) struct Row {
    /// Keys and values.
    pub(crate) values: Vec<(String, String)>,
    pub(crate) runner: Rc<Runner>,
    pub(crate) tally: Tally,
    pub(crate) failures: Vec<FailingCheck>,
    /// The violation that another strategy than the seeds has found, until it is explained in `searched`.
    pub(crate) found: Option<Found>,
    /// The same, and how it was found.
    pub(crate) searched: Option<(Way, FailingCheck)>,
    /// The failing runs to show on the page of `--out`.
    pub(crate) shown: Vec<page::Run>,
    /// Whether there was no exhaustive search, because a process reads its clock.
    pub(crate) is_timed_only: bool,
}

impl Row {
    /// Returns whether all checks hold, assuming that all seeds were run.
    pub(crate) fn holds(&self) -> bool {
        self.searched.is_none() && self.tally.holds()
    }

    /// Marks the checks as inconclusive that have had nothing to check. All runs from seed `first` on must have been in this process.
    pub(crate) fn mark_vacuous(&mut self, first: u64) {
        let (names, seeds): (Vec<String>, _) = (self.runner.experiment.vacuous().collect(), self.tally.seeds);
        let is_vacuous =
            |check: &&mut CheckTally| seeds > 0 && check.violated == 0 && names.contains(&check.name);
        for check in self.tally.checks.iter_mut().filter(is_vacuous) {
            let why = "there is no node or finished operation for it to check".to_string();
            check.unjudged = Some(Unjudged { seeds, lowest: first, why });
        }
    }

    /// Returns the shrunk failure with the fewest faults and edits, of those that `is_wanted` accepts.
    pub(crate) fn smallest(&self, is_wanted: impl Fn(&FailingCheck) -> bool) -> Option<&Shrunk> {
        let failures = self.failures.iter().chain(self.searched.iter().map(|(_, found)| found));
        let shrunk =
            failures.filter(|failure| is_wanted(failure)).filter_map(|failure| failure.shrunk.as_ref());
        shrunk.min_by_key(|shrunk| shrunk.after.items())
    }
}

/// The lowest failing seed of a check.
pub(crate) struct FailingCheck {
    pub(crate) check: String,
    pub(crate) seed: u64,
    pub(crate) reason: String,
    /// The path of the failure file, if it could be saved.
    pub(crate) file: Option<String>,
    pub(crate) shrunk: Option<Shrunk>,
}

/// The merged runs of a row. Parts of a sweep are saved as tallies, too.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Tally {
    pub(crate) seeds: u64,
    /// The number of seeds that violate some check.
    pub(crate) failing: u64,
    /// First the checks of the scenario, then what has panicked, sorted by name.
    pub(crate) checks: Vec<CheckTally>,
    /// The number of checks of the scenario.
    planned: usize,
    pub(crate) operations: Operations,
    pub(crate) runs: Runs,
    /// The same for the types of operation that figures show, unless they show all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) selected: Option<Runs>,
    /// What the model counts at the end of each run, added up.
    pub(crate) counts: BTreeMap<String, u64>,
    pub(crate) sent: u64,
    pub(crate) dropped: u64,
    /// `None` if some of the runs were saved by an earlier version, which did not count this.
    #[serde(default)]
    pub(crate) received: Option<Received>,
    /// For each kind of fault, in how many seeds one occurred, and in how many one had an effect.
    pub(crate) faults: BTreeMap<String, (u64, u64)>,
    /// The kinds that are a part of the nemesis "all". It is enough that any kind has an effect.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) optional: BTreeSet<String>,
    #[serde(default, skip_serializing_if = "Caveats::is_empty")]
    pub(crate) caveats: Caveats,
    #[serde(default, skip_serializing_if = "Assertions::is_empty")]
    pub(crate) assertions: Assertions,
}

/// One check over all seeds.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct CheckTally {
    pub(crate) name: String,
    pub(crate) when: String,
    pub(crate) violated: u64,
    /// For a reachable property, the number of seeds that reach it.
    pub(crate) reached: u64,
    pub(crate) lowest_failing: Option<u64>,
    /// The seeds without a verdict, if there are any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) unjudged: Option<Unjudged>,
}

/// The seeds in which a check is not judged.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Unjudged {
    pub(crate) seeds: u64,
    pub(crate) lowest: u64,
    /// Why it is not judged in the lowest one.
    pub(crate) why: String,
}

impl Tally {
    /// Creates an empty tally for these checks and kinds of fault.
    pub(crate) fn new(
        checks: &[(String, &'static str)],
        kinds: impl IntoIterator<Item = String>,
        runs: Runs,
    ) -> Tally {
        Tally {
            seeds: 0,
            failing: 0,
            checks: checks.iter().map(|(name, when)| CheckTally::new(name, when)).collect(),
            planned: checks.len(),
            operations: Operations::default(),
            runs,
            counts: BTreeMap::new(),
            sent: 0,
            dropped: 0,
            received: Some(Received::default()),
            faults: kinds.into_iter().map(|kind| (kind, (0, 0))).collect(),
            optional: BTreeSet::new(),
            caveats: Caveats::default(),
            assertions: Assertions::default(),
            selected: None,
        }
    }

    /// Adds a run. `types` are those of [`selected`](Self::selected).
    pub(crate) fn add(&mut self, seed: u64, finished: &Finished, types: &[String]) {
        self.seeds += 1;
        self.failing += u64::from(!finished.all_hold());
        for check in &finished.checks {
            self.check(&check.name, check.when).add(seed, check, finished);
        }
        self.operations.add(Operations::of(&finished.metrics));
        for (name, count) in &finished.counts {
            *self.counts.entry(name.to_string()).or_default() += count;
        }
        self.caveats.merge(&finished.caveats);
        self.assertions.merge(&finished.assertions);
        self.sent += finished.metrics.sent();
        self.dropped += finished.metrics.dropped();
        if let Some(received) = &mut self.received {
            received.merge(&Received::of(&finished.metrics));
        }
        let start_up = finished.ready - Time::ZERO;
        self.runs.add_longer(&finished.metrics, None, start_up);
        if let Some(selected) = &mut self.selected {
            selected.add_longer(&finished.metrics.of_types(types), None, start_up);
        }
        for (kind, (occurred, had_effect)) in &mut self.faults {
            let in_run = finished.kinds.get(kind).copied().unwrap_or_default();
            *occurred += u64::from(in_run.0);
            *had_effect += u64::from(in_run.1);
        }
    }

    /// Adds the runs of another part of the sweep.
    pub(crate) fn merge(&mut self, others: &Tally) {
        self.seeds += others.seeds;
        self.failing += others.failing;
        for CheckTally { name, when, violated, reached, lowest_failing, unjudged } in &others.checks {
            let check = self.check(name, when);
            check.violated += violated;
            check.reached += reached;
            check.lowest_failing = check.lowest_failing.into_iter().chain(*lowest_failing).min();
            unjudged.iter().for_each(|unjudged| check.add_unjudged(unjudged.clone()));
        }
        self.operations.add(others.operations);
        self.runs.merge(&others.runs);
        for (name, count) in &others.counts {
            *self.counts.entry(name.clone()).or_default() += count;
        }
        self.caveats.merge(&others.caveats);
        self.assertions.merge(&others.assertions);
        match (&mut self.selected, &others.selected) {
            (Some(selected), Some(others)) => selected.merge(others),
            _ => self.selected = None,
        }
        self.sent += others.sent;
        self.dropped += others.dropped;
        self.received = self.received.take().zip(others.received.as_ref()).map(|(mut received, others)| {
            received.merge(others);
            received
        });
        for (kind, (occurred, had_effect)) in &others.faults {
            let counts = self.faults.entry(kind.clone()).or_default();
            *counts = (counts.0 + occurred, counts.1 + had_effect);
        }
    }

    fn check(&mut self, name: &str, when: &str) -> &mut CheckTally {
        let index = self.checks.iter().position(|known| known.name == name).unwrap_or_else(|| {
            let index =
                self.planned + self.checks[self.planned..].partition_point(|known| *known.name < *name);
            self.checks.insert(index, CheckTally::new(name, when));
            index
        });
        &mut self.checks[index]
    }

    /// Returns the kinds of fault that should have an effect, but have none under any seed.
    pub(crate) fn inert_kinds(&self) -> impl Iterator<Item = &str> {
        // Each seed uses a part of the kinds, and three seeds in succession use all of them.
        let is_inert =
            |(occurred, had_effect): (u64, u64)| had_effect == 0 && (occurred > 0 || self.seeds > 2);
        let has_effect = self.faults.values().any(|(_, had_effect)| *had_effect > 0);
        let required =
            self.faults.iter().filter(move |(kind, _)| !(has_effect && self.optional.contains(*kind)));
        required.filter(move |(_, counts)| is_inert(**counts)).map(|(kind, _)| kind.as_str())
    }

    /// Returns the number of seeds in which some check is not judged.
    pub(crate) fn unjudged(&self) -> u64 {
        let unjudged = self.checks.iter().filter_map(|check| check.unjudged.as_ref());
        unjudged.map(|unjudged| unjudged.seeds).max().unwrap_or(0)
    }

    /// Returns whether no check is violated, assuming that all seeds were run.
    pub(crate) fn holds(&self) -> bool {
        let is_unreached = self.checks.iter().any(CheckTally::is_unreached);
        self.failing == 0 && self.inert_kinds().next().is_none() && !is_unreached
    }
}

impl CheckTally {
    fn new(name: &str, when: &str) -> CheckTally {
        CheckTally {
            name: name.to_string(),
            when: when.to_string(),
            violated: 0,
            reached: 0,
            lowest_failing: None,
            unjudged: None,
        }
    }

    fn add(&mut self, seed: u64, check: &Checked, finished: &Finished) {
        self.reached += u64::from(check.reached && self.is_reachable());
        if !check.is_judged() {
            self.add_unjudged(Unjudged { seeds: 1, lowest: seed, why: finished.reason(check) });
        }
        if !check.holds() {
            self.violated += 1;
            self.lowest_failing = self.lowest_failing.into_iter().chain([seed]).min();
        }
    }

    fn add_unjudged(&mut self, other: Unjudged) {
        self.unjudged = Some(match self.unjudged.take() {
            None => other,
            Some(known) => {
                let seeds = known.seeds + other.seeds;
                Unjudged { seeds, ..if known.lowest < other.lowest { known } else { other } }
            }
        });
    }

    /// Returns why none of `seeds` seeds judges the check, if that is so.
    pub(crate) fn never_judged(&self, seeds: u64) -> Option<&str> {
        self.unjudged.as_ref().filter(|unjudged| unjudged.seeds == seeds).map(|unjudged| &*unjudged.why)
    }

    pub(crate) fn is_reachable(&self) -> bool {
        self.when == When::Reachable.word()
    }

    /// Returns whether no seed has reached a reachable property.
    pub(crate) fn is_unreached(&self) -> bool {
        self.is_reachable() && self.reached == 0
    }
}

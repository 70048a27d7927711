//! The plan of a sweep: a scenario, its seeds, and the values of the varied keys.

use super::row_input::Values;
use crate::arguments::{ScenarioArguments, command_line};
use crate::consent::Consent;
use crate::settings::Settings;
use crate::stored::header::{Chooses, Command, Header, Varied};
use crate::system::terminal::{quoted, quoted_path, warn_once};
use crate::varied::{EXPECTED_VALUES, vary};
use anyhow::{Context, Result, bail, ensure};
use clap::builder::ArgPredicate;
use netsplit::internal::figures::{Key, varied_key};
use netsplit_scenario::Models;
use netsplit_scenario::internal::did_you_mean::unknown;
use netsplit_scenario::internal::models::Registry;
use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{MAIN_SEPARATOR, PathBuf};
use std::sync::Arc;

/// The seeds of a sweep that only `--time` ends.
const ENDLESS: &str = "0..1000000000000";
pub(super) const ENDLESS_SEEDS: u64 = 1_000_000_000_000;

/// The max number of combinations. Each is prepared before the first run, and stays in memory.
const MAX_ROWS: u128 = 100_000;

/// The runs of a sweep. All of its parts have the same plan.
#[derive(Clone, clap::Args)]
pub(crate) struct Plan {
    #[command(flatten)]
    pub(crate) input: ScenarioArguments,
    /// More scenarios, to compare with the first in the table and in its figures. --set and --vary apply to all
    #[arg(value_name = "SCENARIO")]
    pub(crate) others: Vec<PathBuf>,
    /// A number of seeds, or a range without its end: 100..200
    #[arg(long, value_name = "N|A..B", value_parser = seeds, default_value = "0..100")]
    #[arg(default_value_if("time", ArgPredicate::IsPresent, ENDLESS))]
    pub(crate) seeds: Range<u64>,
    /// Sweep once for each value of a key: replicas=3,5,7, or replicas=3..7 with both ends. A variable with named sets needs no values. Several --vary sweep all combinations, unless they are --together
    #[arg(long, value_name = "KEY=A,B,C", value_parser = vary)]
    pub(crate) vary: Vec<Key>,
    /// Vary these keys in step: their first values, then their second ones, and so on. Figures show the first key. A variable of the scenario does the same, with names
    #[arg(long, value_name = "KEY,KEY")]
    together: Vec<String>,
    /// Whether it is that of `netsplit plot`.
    #[arg(skip)]
    pub(crate) only_measures: bool,
    #[arg(skip)]
    pub(crate) chooses: Chooses,
    /// The sweep whose scenarios and values take the place of today's.
    #[arg(skip)]
    pub(crate) saved: Option<Arc<Header>>,
}

impl Plan {
    /// Returns the plan of a saved sweep. A file cannot give consent.
    pub(crate) fn of_stored(command: &Command) -> Plan {
        let Command { scenario, set, rules, others, seeds, vary, together, only_measures, chooses } =
            command.clone();
        let input = ScenarioArguments {
            scenario,
            set: Settings(set),
            consent: Consent::default(),
            varied: Vec::new(),
            is_saved: true,
            rules,
            stored: None,
            repeating: Vec::new(),
            settled: Vec::new(),
            sources: Arc::default(),
        };
        let vary = vary.into_iter().map(|Varied { name, values }| Key { name, values }).collect();
        Plan { input, others, seeds, vary, together, only_measures, chooses, saved: None }
    }

    pub(super) fn to_stored(&self) -> Command {
        let Plan { input, others, seeds, vary, together, only_measures, chooses, saved: _ } = self.clone();
        Command {
            scenario: portable(input.scenario),
            set: input.set.0,
            rules: input.rules,
            others: others.into_iter().map(portable).collect(),
            seeds,
            vary: vary.into_iter().map(|Key { name, values }| Varied { name, values }).collect(),
            together,
            only_measures,
            chooses,
        }
    }

    /// Returns the plan with the scenarios and the values of a saved sweep.
    pub(crate) fn as_saved(&self, saved: &Header) -> Plan {
        Plan { saved: Some(Arc::new(saved.clone())), ..self.clone() }
    }

    /// Returns the names of its scenarios.
    pub(crate) fn scenarios(&self) -> impl Iterator<Item = &PathBuf> {
        [&self.input.scenario].into_iter().chain(&self.others)
    }

    /// Returns the plan in which each key without values has all the sets of its variable, models have their full names, and
    /// `--together` has those of `--vary`.
    pub(super) fn with_all_sets(&self, models: &Models) -> Result<Plan> {
        let mut plan = self.clone();
        for Key { name, values } in plan.vary.iter_mut().filter(|key| key.values.is_empty()) {
            let scenario = self.input.read(models)?;
            let sets = scenario.choice(name).with_context(|| {
                format!("--vary {name}: {EXPECTED_VALUES}; only a variable with named sets needs no values")
            })?;
            *values = sets.to_vec();
        }

        for value in plan.vary.iter_mut().filter(|key| key.name == "model").flat_map(|key| &mut key.values) {
            if let Some(model) = models.find(value) {
                *value = model.name().to_string();
            }
        }

        let keys = Vec::from_iter(self.vary.iter().map(|key| key.name.as_str()));
        for list in &mut plan.together {
            let names = list.split(',').map(|name| varied_key(name.trim(), &keys).unwrap_or(name));
            *list = Vec::from_iter(names).join(",");
        }
        Ok(plan)
    }

    /// Returns the number of seeds of each row.
    pub(super) fn count(&self) -> u64 {
        self.seeds.end - self.seeds.start
    }

    /// Returns the number of runs of so many `rows`.
    pub(super) fn runs(&self, rows: usize) -> u64 {
        self.count() * rows as u64
    }

    /// Returns whether only `--time` limits the seeds.
    pub(super) fn is_endless(&self) -> bool {
        self.count() == ENDLESS_SEEDS
    }

    /// Returns the varied keys. The last of them is `scenario` if there are several.
    pub(crate) fn keys(&self) -> Vec<Key> {
        let mut keys = self.vary.clone();
        if !self.others.is_empty() {
            keys.push(Key { name: "scenario".to_string(), values: self.scenario_names() });
        }
        keys
    }

    /// Returns the stem of each scenario, or its path if another has the same stem.
    fn scenario_names(&self) -> Vec<String> {
        let names = self.scenarios().map(|path| {
            let is_unique =
                self.scenarios().filter(|other| other.file_stem() == path.file_stem()).count() == 1;
            if is_unique { path.file_stem().unwrap_or_default() } else { path.as_os_str() }
        });
        names.map(|name| name.display().to_string()).collect()
    }

    /// Returns the key that `key` varies in step with, unless it is the first of its `--together`.
    pub(crate) fn leader_of(&self, key: &str) -> Option<&str> {
        let mut lists = self.together.iter().filter_map(|list| list.split_once(','));
        let (first, _) = lists.find(|(_, others)| others.split(',').any(|other| other.trim() == key))?;
        Some(first.trim())
    }

    /// Returns the keys that vary on their own, which figures show.
    pub(crate) fn free_keys(&self) -> Vec<Key> {
        let keys = self.keys();
        let free = keys.iter().filter(|key| self.leader_of(&key.name).is_none());
        free.map(|key| self.with_distinct_values(key, &keys)).collect()
    }

    /// If the values of `leader` repeat, adds those of its followers among the `keys`: `a=1, b=2`.
    fn with_distinct_values(&self, leader: &Key, keys: &[Key]) -> Key {
        let mut group = vec![leader];
        group.extend(keys.iter().filter(|key| self.leader_of(&key.name) == Some(&leader.name)));
        if group.len() == 1 || BTreeSet::from_iter(&leader.values).len() == leader.values.len() {
            return leader.clone();
        }

        let settings = |place: usize| {
            let all = group.iter().filter_map(|key| Some(format!("{}={}", key.name, key.values.get(place)?)));
            Vec::from_iter(all).join(", ")
        };
        Key { name: leader.name.clone(), values: (0..leader.values.len()).map(settings).collect() }
    }

    /// Returns the values of the [free keys](Self::free_keys) in the row at `index` of the [combinations](Self::combinations).
    pub(super) fn free_values(free: &[Key], index: usize) -> Vec<String> {
        free.iter().map(|key| key.values[place_of(&key.name, free, index)].clone()).collect()
    }

    /// Returns the keys and values of each row. Those of the last key change fastest.
    pub(super) fn combinations(&self) -> Result<Vec<Values>> {
        self.check_together()?;
        let free = self.free_keys();
        let rows = free.iter().map(|key| key.values.len() as u128).fold(1, u128::saturating_mul);
        ensure!(
            rows <= MAX_ROWS,
            "--vary gives {rows} combinations: expected at most {MAX_ROWS}; list fewer values, or vary keys --together"
        );
        ensure!(self.count().checked_mul(rows as u64).is_some(), "--seeds: too many runs");

        for Key { name, values } in &free {
            let mut seen = BTreeSet::new();
            if let Some(twice) = values.iter().find(|value| !seen.insert(*value)) {
                bail!("{name}: the value {twice} is given twice");
            }
        }

        let mut combinations = vec![Values::new(); rows as usize];
        for Key { name, values } in self.keys() {
            let leader = self.leader_of(&name).unwrap_or(&name);
            for (index, row) in combinations.iter_mut().enumerate() {
                row.push((name.clone(), values[place_of(leader, &free, index)].clone()));
            }
        }
        Ok(combinations)
    }

    fn check_together(&self) -> Result<()> {
        let keys = self.keys();
        let mut named = BTreeSet::new();
        let known = Vec::from_iter(keys.iter().map(|key| key.name.as_str()));
        for list in &self.together {
            ensure!(
                list.contains(',') && !keys.is_empty(),
                "--together {list}: expected two or more keys of --vary, such as replicas,read_quorum"
            );
            let mut first = None;
            for name in list.split(',').map(str::trim) {
                let Some(key) = keys.iter().find(|key| key.name == name) else {
                    bail!("--together: {}", unknown("varied key", name, &known));
                };
                let count = key.values.len();
                ensure!(
                    named.insert(name),
                    "--together: {name} is named twice; list all keys that vary with it once"
                );
                let (leader, expected) = *first.get_or_insert((name, count));
                ensure!(
                    count == expected,
                    "--together: {leader} has {expected} values, but {name} has {count}"
                );
            }
        }
        Ok(())
    }

    /// Returns the scenario of the row with these values, and the values that change it.
    pub(super) fn input_of(&self, values: &[(String, String)]) -> ScenarioArguments {
        let (varied, scenario) = values.split_at(self.vary.len());
        let mut input = ScenarioArguments { varied: varied.to_vec(), ..self.input.clone() };

        let names = self.scenario_names();
        let place =
            scenario.first().and_then(|(_, name)| names.iter().position(|it| it == name)).unwrap_or(0);
        if place > 0 {
            input.scenario.clone_from(&self.others[place - 1]);
        }
        input.stored =
            self.saved.as_ref().and_then(|saved| saved.scenarios.get(place)).cloned().map(Arc::new);
        input
    }

    /// Returns the command that measures all its runs again.
    pub(super) fn plot_line(&self, program: &str) -> String {
        let mut flags = Vec::from_iter(self.others.iter().map(quoted_path));
        let end =
            if self.chooses == Chooses::TimesAndSeeds { String::new() } else { self.seeds.end.to_string() };
        flags.push(format!("--seeds {}..{end}{}", self.seeds.start, self.input.flags()));
        for Key { name, values } in &self.vary {
            // Names that no list can express, such as `a, b`, come from a `--vary` without values.
            let list = format!("{name}={}", values.join(","));
            let is_listable = vary(&list).is_ok_and(|key| key.values == *values);
            flags.push(format!("--vary {}", quoted(if is_listable { &list } else { name })));
        }
        flags.extend(self.together.iter().map(|keys| format!("--together {}", quoted(keys))));
        command_line(program, "plot", &self.input.scenario, &flags.join(" "))
    }
}

/// Returns which of its values the free key with this `name` has in the row at `index`.
fn place_of(name: &str, free: &[Key], mut index: usize) -> usize {
    for key in free.iter().rev() {
        if key.name == name {
            return index % key.values.len();
        }
        index /= key.values.len();
    }
    unreachable!("{name} is a free key")
}

/// Returns a path with `/`, so that other systems find it.
fn portable(path: PathBuf) -> PathBuf {
    match path.to_str() {
        Some(text) => text.replace(MAIN_SEPARATOR, "/").into(),
        None => path,
    }
}

pub(crate) fn seeds(text: &str) -> Result<Range<u64>, String> {
    const EXPECTED: &str = "expected A..B with A below B, such as 0..1000, or a number of seeds";
    let number = |text: &str| text.trim().replace('_', "").parse::<u64>().ok();
    let (from, to) = text.split_once("..").unwrap_or(("0", text));
    let end = to.strip_prefix('=').map_or(number(to), |last| number(last)?.checked_add(1));
    let range = number(from).zip(end).map(|(from, end)| from..end);
    let range = range.filter(|range| !range.is_empty()).ok_or(EXPECTED)?;

    // People who count from one expect the end, and `--vary` includes it. `1..2` is the usual way to name one seed.
    if range.start == 1 && range.end > 2 && !to.starts_with('=') {
        warn_once(&format!("--seeds {text} leaves out seed {to}; 1..={to} includes it"));
    }
    Ok(range)
}

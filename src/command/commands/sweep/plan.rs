//! What `netsplit sweep` runs: a scenario, its seeds, and the values of the varied keys.

use crate::arguments::ScenarioArguments;
use clap::builder::ArgPredicate;
use netsplit::plot::sweep::Key;
use serde::{Deserialize, Serialize};
use std::ops::Range;
use std::path::PathBuf;

/// What a sweep runs. All of its parts have the same plan.
#[derive(Clone, clap::Args, Serialize, Deserialize)]
pub(crate) struct Plan {
    #[command(flatten)]
    #[serde(flatten)]
    pub(crate) input: ScenarioArguments,
    /// More scenarios, to compare with the first in the table and in its figures. --set and --vary apply to all
    #[arg(value_name = "SCENARIO")]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) others: Vec<PathBuf>,
    /// The seeds, without B: 0..1000
    #[arg(long, value_name = "A..B", value_parser = seeds, default_value = "0..100")]
    #[arg(default_value_if("time", ArgPredicate::IsPresent, "0..1000000000000"))]
    pub(crate) seeds: Range<u64>,
    /// Sweep once for each value of a key. Several --vary sweep all combinations
    #[arg(long, value_name = "KEY=A,B,C", value_parser = vary)]
    pub(crate) vary: Vec<Key>,
}

impl Plan {
    /// Returns the varied keys. The last of them is `scenario` if there are several.
    pub(crate) fn keys(&self) -> Vec<Key> {
        let paths = || [&self.input.scenario].into_iter().chain(&self.others);
        let name =
            |path: &PathBuf| match paths().filter(|other| other.file_stem() == path.file_stem()).count() {
                1 => path.file_stem().unwrap_or_default().display().to_string(),
                _ => path.display().to_string(),
            };
        let scenarios = Key { name: "scenario".to_string(), values: paths().map(name).collect() };
        self.vary.iter().cloned().chain((!self.others.is_empty()).then_some(scenarios)).collect()
    }

    /// Returns the scenario of the row with these values, and the values that change it.
    pub(crate) fn input_of<'v>(
        &self,
        values: &'v [(String, String)],
    ) -> (ScenarioArguments, &'v [(String, String)]) {
        let ((varied, scenario), mut input) = (values.split_at(self.vary.len()), self.input.clone());
        let names = self.keys().pop().map_or(Vec::new(), |key| key.values);
        let other =
            names.iter().skip(1).zip(&self.others).find(|(name, _)| scenario.iter().any(|it| it.1 == **name));
        other.into_iter().for_each(|(_, path)| input.scenario.clone_from(path));
        (input, varied)
    }

    /// Returns the command that runs a seed of a row again.
    pub(crate) fn run_line(&self, seed: u64, values: &[(String, String)]) -> String {
        let (input, varied) = self.input_of(values);
        input.run_line(seed, varied)
    }
}

pub(crate) fn seeds(text: &str) -> Result<Range<u64>, String> {
    const EXPECTED: &str = "expected A..B with A below B, such as 0..1000";
    let number = |text: &str| text.trim().replace('_', "").parse::<u64>().ok();
    let range = text.split_once("..").and_then(|(from, to)| Some(number(from)?..number(to)?));
    range.filter(|range| !range.is_empty()).ok_or(EXPECTED.to_string())
}

fn vary(text: &str) -> Result<Key, String> {
    const EXPECTED: &str = "expected KEY=A,B,C, such as replicas=3,5,7";
    let (key, list) = text.split_once('=').ok_or(EXPECTED)?;
    let mut values = vec![String::new()];
    // Commas in lists, tables and strings do not separate values.
    let (mut depth, mut quoted) = (0, false);
    for character in list.chars() {
        match character {
            '"' => quoted = !quoted,
            '[' | '{' if !quoted => depth += 1,
            ']' | '}' if !quoted => depth -= 1,
            ',' if !quoted && depth == 0 => {
                values.push(String::new());
                continue;
            }
            _ => {}
        }
        values.last_mut().expect("there is a first value").push(character);
    }
    let values: Vec<String> = values.iter().map(|value| value.trim().to_string()).collect();
    if key.trim().is_empty() || values.iter().any(String::is_empty) {
        return Err(format!("the key or a value is empty; {EXPECTED}"));
    }
    match values.iter().enumerate().find(|(index, value)| values[..*index].contains(value)) {
        Some((_, value)) => Err(format!("the value {value} is given twice")),
        None => Ok(Key { name: key.trim().to_string(), values }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_separated_by_commas_outside_of_brackets_and_quotes() {
        let values = |text: &str| vary(text).expect(text).values;
        assert_eq!(values("replicas=3, 5,7"), ["3", "5", "7"]);
        let kinds = values(r#"nemesis.kinds=["crashes"],["crashes","pauses"]"#);
        assert_eq!(kinds, [r#"["crashes"]"#, r#"["crashes","pauses"]"#]);
        for text in ["replicas", "=3", "replicas=", "replicas=3,,5", "replicas=3,3"] {
            assert!(vary(text).is_err(), "{text}");
        }
    }
}

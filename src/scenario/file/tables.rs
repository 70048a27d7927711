//! The keys, the clock and the errors that all tables of a scenario share.

use super::keys::Scalar;
use super::{Matrix, ReadTable, Scenario};
use anyhow::{Context, Result, anyhow, bail};
use netsplit::internal::tables::times::Clock;
use netsplit::internal::tables::{Condition, Flaw, Keys, Reading};
use netsplit::simulation::time::{Duration, seconds};
use std::collections::BTreeMap;
use std::sync::Arc;
use toml::Spanned;

/// The key `where`: the texts that a row may have in each of some columns.
#[derive(Default, serde::Deserialize)]
#[serde(try_from = "BTreeMap<String, Texts>")]
pub(super) struct Conditions(pub(super) BTreeMap<String, Condition>);

#[derive(serde::Deserialize)]
#[serde(untagged, expecting = "expected text in quotes, a whole number, true or false, or a list of these")]
enum Texts {
    One(Scalar),
    AnyOf(Vec<Scalar>),
}

impl TryFrom<BTreeMap<String, Texts>> for Conditions {
    type Error = String;

    fn try_from(all: BTreeMap<String, Texts>) -> Result<Self, String> {
        let mut conditions = BTreeMap::new();
        for (name, texts) in all {
            let condition = match texts {
                Texts::One(text) => Condition::Text(text.text()),
                Texts::AnyOf(texts) if texts.is_empty() => {
                    return Err(format!("{name}: expected at least one text"));
                }
                Texts::AnyOf(texts) => Condition::AnyOf(texts.iter().map(Scalar::text).collect()),
            };
            conditions.insert(name, condition);
        }
        Ok(Conditions(conditions))
    }
}

impl Conditions {
    /// Returns the cells of a row that meets all conditions.
    pub(super) fn example(&self) -> impl Iterator<Item = &String> {
        self.0.values().map(|condition| &condition.texts()[0])
    }
}

/// Returns the keys that all kinds of table have.
pub(super) fn common_keys(
    conditions: &Conditions,
    unit: Option<Unit>,
    missing: Option<&[Scalar]>,
    ignore: &[String],
) -> Keys {
    Keys {
        conditions: conditions.0.clone(),
        unit: unit.map(Unit::length),
        missing: missing.map(|cells| cells.iter().map(Scalar::text).collect()),
        ignore: ignore.to_vec(),
        ..Keys::default()
    }
}

/// The key `rows`.
#[derive(Clone, Copy, PartialEq, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum RowsAre {
    Sources,
    Destinations,
}

/// The key `last_column`.
#[derive(Clone, Copy, PartialEq, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum LastColumn {
    End,
    Duration,
}

/// The key `missing_end`.
#[derive(Clone, Copy, PartialEq, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum MissingEnd {
    Skip,
    Never,
}

/// The key `unit`.
#[derive(Clone, Copy, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Unit {
    D,
    H,
    Min,
    S,
    Ms,
    Us,
    Ns,
}

impl Unit {
    fn length(self) -> Duration {
        match self {
            Unit::D => seconds(86_400),
            Unit::H => seconds(3_600),
            Unit::Min => seconds(60),
            Unit::S => seconds(1),
            Unit::Ms => Duration::from_millis(1),
            Unit::Us => Duration::from_micros(1),
            Unit::Ns => Duration::from_nanos(1),
        }
    }
}

impl Scenario {
    /// Returns the table of a key `times`, which has its lines or the name of its file. `key` names it in errors.
    pub(super) fn table(
        &self,
        times: &Spanned<String>,
        key: &str,
        read: ReadTable<'_>,
    ) -> Result<Arc<Matrix>> {
        let place = self.text.place(&self.file, times.span().start);
        match times.get_ref() {
            lines if lines.contains('\n') => {
                Ok(Arc::new(Matrix { file: format!("{place}: {key}.times"), text: lines.clone() }))
            }
            named => read(named, &format!("the times of the {key}")).context(place),
        }
    }

    /// Returns the keys of the section at `path` as text, which decide how its table is parsed.
    pub(super) fn keys_of_table(&self, path: &[&str]) -> String {
        self.text.get(path).map(|section| section.to_value().to_string()).unwrap_or_default()
    }

    /// Reads the recorded requests and failures. The start of the run is known only when all of them are parsed.
    pub(super) fn read_recorded_times(&mut self, read: ReadTable<'_>) -> Result<()> {
        let requests = self.parse_requests(read)?;
        let failures = self.parse_failures(read)?;

        let outages = Vec::from_iter(failures.iter().map(|table| &table.times));
        let clock = Clock::new(requests.as_deref().map(|(times, _)| times), &outages, self.content.duration);
        #[cfg(feature = "plot")]
        {
            self.plots.clock = clock;
        }

        if let Some(parsed) = requests {
            self.add_requests(&parsed, &clock)?;
        }
        failures.into_iter().try_for_each(|table| self.add_failures(table, &clock))
    }

    /// Fails if a table is refused. Reading does not, because stored results with such a table must open.
    pub fn check_tables(&self) -> Result<()> {
        for table in &self.tables {
            if let Some(refusal) = table.refusals.first() {
                bail!(table.locate(refusal));
            }
        }
        Ok(())
    }
}

/// Gives the error of a table its place. A refusal comes first, because it can be the cause.
pub(super) fn located<T>(result: Result<T, Flaw>, reading: &Reading) -> Result<T> {
    result.map_err(|flaw| anyhow!(reading.locate(reading.refusals.first().unwrap_or(&flaw))))
}

/// Returns a cell of a CSV file.
pub(super) fn in_quotes(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "\"\""))
}

/// Returns the end of a line with these further cells. A table in a failure file needs them to pass its `where`.
pub(super) fn line_end<'c>(cells: impl Iterator<Item = &'c String>) -> String {
    String::from_iter(cells.map(|cell| format!(",{}", in_quotes(cell)))) + "\n"
}

//! The settings of a sweep, and their names in figures.

use super::groups::MAX_GROUPS;
use super::runs::Runs;
use crate::base::number::percentage;
use crate::base::sorted::Set;
use crate::base::time::parse_span;
use crate::plot::chart::{Form, Quantity};
use crate::plot::drawing::{PlotError, csv_cell};
use crate::plot::grouping::Grouping;
use crate::plot::lines::each_named;
use crate::plot::measure::Measure;
use crate::plot::values::{Names, Unit};

/// A parameter that a sweep varies.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Key {
    /// The name of the parameter.
    pub name: String,
    /// Its values, in the order in which figures show them.
    pub values: Vec<String>,
}

impl Key {
    /// Returns whether its values reach a real program as they are, such as arguments and variables.
    #[doc(hidden)]
    pub fn is_text_of_program(&self) -> bool {
        self.name.starts_with("nodes.") && !self.name.ends_with(".count")
    }

    /// Returns whether all values are numbers, durations or distributions, rather than names.
    pub(super) fn has_quantities(&self) -> bool {
        self.values.iter().all(|value| is_quantity(value))
    }

    /// Returns its name in words: `loss probability` for `network.loss_probability`.
    fn words(&self) -> String {
        match Vec::from_iter(self.name.split('.'))[..] {
            ["faults", _, "for"] => "fault duration".to_string(),
            ["faults", _, "at"] => "fault time".to_string(),
            ["failures", _, key] => plain(key),
            ["network" | "parameters" | "storage" | "workload", ref rest @ ..] if !rest.is_empty() => {
                plain(&rest.join(" "))
            }
            ref all => plain(&all.join(" ")),
        }
    }

    /// Returns an axis with the names of the values, and their positions.
    pub(super) fn categories(&self) -> (Quantity, Vec<f64>) {
        let label = if self.name == "scenario" { String::new() } else { self.words() };
        let names = self.values.iter().map(|value| plain(value)).collect();
        (Quantity::names(&label, names), (1..=self.values.len()).map(|place| place as f64).collect())
    }

    /// Returns an axis of numbers and the number of each value, if the values differ in nothing else.
    pub(super) fn numbers(&self) -> Option<(Quantity, Vec<f64>)> {
        let (mut forms, mut numbers) = (Set::new(), Vec::new());
        for value in &self.values {
            let value = plain(&value.replace('_', "").replace('µ', "u"));
            let (form, last) = value.rsplit_once(' ').unwrap_or(("", &value));
            // For a program, `64m` is more often a size.
            let is_size = self.is_text_of_program() && last.ends_with('m');
            let span = parse_span(last).ok().filter(|_| !is_size).map(|span| span.as_secs_f64());
            let number = percentage(last).or(last.parse().ok());
            numbers.push(span.or(number.filter(|number| number.is_finite()))?);
            forms.insert((form.to_string(), span.is_some()));
        }
        let (_, is_duration) = forms.pop_first().filter(|_| forms.is_empty())?;
        let is_share =
            self.name.ends_with("probability") || self.name.ends_with("share") || self.name == "loss";
        let (least, most) =
            numbers.iter().fold((f64::MAX, 0.0), |(least, most), it| (it.min(least), it.max(most)));
        let unit = match is_duration {
            true => Quantity::time("", most).unit,
            false => [Unit::Fraction, Unit::Percent][usize::from(is_share)],
        };
        let is_whole =
            most < 20.0 * least.max(1.0) && !is_duration && numbers.iter().all(|it| it.fract() == 0.0);
        Some((Quantity::new(&self.words(), unit, if is_whole { Form::Whole } else { Form::Wide }), numbers))
    }
}

fn is_quantity(value: &str) -> bool {
    value.trim_start_matches('"').starts_with(|c: char| c.is_ascii_digit() || "{.".contains(c))
}

/// Removes the TOML notation from a value: `{ exponential = "40ms" }` becomes `exponential 40ms`.
fn plain(value: &str) -> String {
    let plain = value.replace(['"', '{', '}', '[', ']'], "").replace(['=', '_'], " ");
    plain.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The data of a sweep's figures.
#[derive(Clone, Debug)]
pub struct SweepData<'a> {
    /// The default title of each figure.
    pub title: &'a str,
    /// The varied parameters; empty for a single setting.
    pub keys: &'a [Key],
    /// The runs of each setting, which is a combination of values.
    pub settings: Vec<&'a Runs>,
}

impl SweepData<'_> {
    /// Returns the values of a setting, but that of the key at `without`. Those that say little alone follow the name of their
    /// key: `replicas 5`.
    pub(super) fn label(&self, runs: &Runs, without: Option<usize>) -> String {
        let values =
            self.keys.iter().zip(&runs.values).enumerate().filter(|(place, _)| Some(*place) != without);
        let named = values.map(|(_, (key, value))| {
            match value.parse::<bool>().is_ok() || is_quantity(value) && !value.contains('{') {
                true if key.name != "scenario" => format!("{} {}", key.words(), plain(value)),
                _ => plain(value),
            }
        });
        named.collect::<Vec<_>>().join(", ")
    }

    /// Divides each setting into its groups, or `only` some of them. Also returns a key with their names.
    pub(super) fn divide(
        &self,
        grouping: Grouping,
        only: Option<&Names>,
    ) -> Result<(Key, Vec<Runs>), PlotError> {
        let name = grouping.name();
        let invalid = |why: &str| PlotError::Invalid(format!("a figure by {name} needs {why}"));
        if self.settings.iter().any(|runs| runs.is_earlier()) {
            return Err(invalid("a new sweep: an earlier version saved these runs"));
        }
        let divided: Option<Vec<Vec<Runs>>> =
            self.settings.iter().map(|runs| runs.groups(grouping)).collect();
        let divided = divided.ok_or_else(|| invalid(&format!("at most {MAX_GROUPS} of them")))?;
        let known = Set::from_iter(divided.iter().flatten().filter_map(|runs| runs.values.last().cloned()));
        if known.is_empty() {
            return Err(invalid(grouping.needs()));
        }
        let values = only.map_or(Vec::from_iter(known.clone()), |Names(names)| names.clone());
        if values.is_empty() || values.iter().any(|value| !known.contains(value)) {
            return Err(PlotError::Invalid(format!(
                "only is {values:?}: expected some of {:?}",
                Vec::from_iter(known)
            )));
        }

        let mut groups = Vec::new();
        for (runs, mut own) in self.settings.iter().zip(divided) {
            for value in &values {
                let values = [&runs.values[..], std::slice::from_ref(value)].concat();
                groups.push(match own.iter().position(|group| group.values == values) {
                    Some(place) => own.swap_remove(place),
                    None => Runs::new(&values, runs.duration, None),
                });
            }
        }
        Ok((Key { name: name.to_string(), values }, groups))
    }

    /// Returns the place of the value that a setting has for the key at `key`.
    pub(super) fn place(&self, runs: &Runs, key: usize) -> usize {
        self.keys[key].values.iter().position(|value| Some(value) == runs.values.get(key)).unwrap_or(0)
    }

    /// Returns the sorted names of all of a quantity: `gauge` or `count`.
    pub(super) fn names(&self, quantity: &str) -> Vec<&str> {
        let gauges = self.settings.iter().flat_map(|runs| runs.gauges()).map(|(name, _)| name);
        let counts = self.settings.iter().flat_map(|runs| &runs.counted).map(|(name, _)| &**name);
        Vec::from_iter(if quantity == "gauge" { Set::from_iter(gauges) } else { counts.collect() })
    }

    /// Returns the single measures that `measures` stand for, and their axis.
    pub(super) fn axis(&self, measures: &[Measure]) -> Result<(Vec<Measure>, Quantity), PlotError> {
        let quantity = measures[0].quantity();
        let single = |it: Measure| if it == Measure::Latency { Measure::P50 } else { it };
        let measures = Vec::from_iter(each_named(measures, &self.names(quantity))?.into_iter().map(single));
        let deadline = self.settings.first().and_then(|runs| runs.deadline);
        let mut axis = Quantity::of(
            &measures,
            deadline.filter(|_| self.settings.iter().all(|it| it.deadline == deadline)),
        );
        if let Some(seeds) =
            self.settings.iter().map(|runs| runs.count()).max().filter(|it| *it > 1 && quantity == "count")
        {
            axis.label += &format!(", total of {seeds} seeds");
        }
        Ok((measures, axis))
    }

    /// Returns the header of a CSV table with a column for each varied parameter, followed by `columns`.
    pub(super) fn csv_header(&self, columns: &str) -> String {
        let keys: String = self.keys.iter().map(|key| csv_cell(&key.name) + ",").collect();
        format!("{keys}{columns}\n")
    }
}

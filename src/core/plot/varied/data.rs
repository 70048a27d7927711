//! The settings of a sweep, and their names in figures.

use super::node_lists;
use super::words::{self, is_quantity, plain};
use crate::base::formula::evaluate;
use crate::base::number::percentage;
use crate::base::sorted::Set;
use crate::base::time::parse_span;
use crate::base::units::significant;
use crate::base::variables::Variables;
use crate::measure::grouping::{Grouping, MAX_GROUPS, STAGES};
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::observe::metrics::{TIME_UNTIL_VISIBLE, Words};
use crate::plot::axis::spans_decades;
use crate::plot::chart::{Form, Quantity, capitalized};
use crate::plot::description::{Plot, unquoted};
use crate::plot::drawing::PlotError;
use crate::plot::lines::each_named;
use crate::plot::presets::Complete;
use crate::plot::values::{Names, Unit};
use crate::tables::csv::csv_cell;
use std::sync::LazyLock;

/// The number of straight pieces of a curve from theory between two values of a key.
const STEPS: u32 = 10;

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
    pub fn is_text_of_program(&self) -> bool {
        self.name.starts_with("nodes.") && !self.name.ends_with(".count")
    }

    /// Returns whether all values are numbers, durations or distributions, rather than names.
    pub(super) fn has_quantities(&self) -> bool {
        self.values.iter().all(|value| is_quantity(value))
    }

    /// Returns its name in formulas.
    pub(super) fn variable(&self) -> &str {
        self.name.strip_prefix("variables.").unwrap_or(&self.name)
    }

    /// Returns the values per second, if all are rates such as `50/s`.
    fn rates(&self) -> Option<Vec<f64>> {
        let rate = |value: &String| evaluate(value, &|_| None).ok().filter(|it| it.has_power(-1.0));
        self.values.iter().map(|value| Some(rate(value)?.value)).collect()
    }

    /// Returns some values between `value` and the next higher one, each as a number and in the syntax of a scenario.
    pub fn values_after(&self, value: &str) -> Vec<(f64, String)> {
        let place = self.values.iter().position(|it| it == value).filter(|_| !value.starts_with('{'));
        let Some((place, (axis, numbers))) = place.zip(self.numbers()) else { return Vec::new() };
        let low = numbers[place];
        let Some(high) = numbers.iter().copied().filter(|it| *it > low).reduce(f64::min) else {
            return Vec::new();
        };

        let (precision, unit) = match axis.unit.seconds() {
            Some(_) => (1e9, "s"),
            None if axis.is_rate => (1e12, "/s"),
            None if numbers.iter().all(|it| it.fract() == 0.0) => (1.0, ""),
            None => (1e6, ""),
        };
        let at = |step: u32| {
            ((low + (high - low) * f64::from(step) / f64::from(STEPS)) * precision).round() / precision
        };
        let mut between = Vec::from_iter((1..STEPS).map(at).filter(|it| low < *it && *it < high));
        between.dedup();
        between.into_iter().map(|number| (number, format!("{number}{unit}"))).collect()
    }

    /// Returns its first value if that names the keys that vary in step with it: `a=1, b=2`.
    fn shared_value(&self) -> Option<&String> {
        self.values.first().filter(|value| value.starts_with(&format!("{}=", self.name)))
    }

    /// Returns whether its values are fractions, which figures show in percent.
    fn is_share(&self) -> bool {
        self.name.ends_with("probability")
            || self.name.ends_with("share")
            || self.name.rsplit('.').next() == Some("loss")
    }

    /// Returns an axis of numbers without a label, and the number of each value, if the values differ in nothing else.
    pub(super) fn numbers(&self) -> Option<(Quantity, Vec<f64>)> {
        if let Some(rates) = self.rates() {
            let axis = Quantity::rate("", "1", Form::Wide);
            return Some((Quantity { key: self.variable().to_string(), is_rate: true, ..axis }, rates));
        }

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
        let most = numbers.iter().copied().fold(0.0, f64::max);
        let unit = match is_duration {
            true => Quantity::time("", most).unit,
            false => [Unit::Fraction, Unit::Percent][usize::from(self.is_share())],
        };
        let is_whole =
            !is_duration && !spans_decades(None, 1.0, &numbers) && numbers.iter().all(|it| it.fract() == 0.0);
        let axis = Quantity::new("", unit, if is_whole { Form::Whole } else { Form::Wide });
        Some((Quantity { key: self.variable().to_string(), ..axis }, numbers))
    }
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
    /// Returns the words that its models declare.
    pub(super) fn words(&self) -> &Words {
        static NONE: LazyLock<Words> = LazyLock::new(Words::default);
        self.settings.first().map_or(&NONE, |runs| &runs.shown.words)
    }

    /// Returns whether a measure is above zero in any setting.
    pub(super) fn has_any(&self, measure: &Measure) -> bool {
        self.settings.iter().any(|runs| runs.value(measure).is_some_and(|it| it.billionths > 0))
    }

    /// Returns the words for the key with this name, and for those that share its values because they vary in step with it.
    pub(super) fn key_words(&self, name: &str) -> String {
        let Some(shared) = self.keys.iter().find(|key| key.name == name).and_then(Key::shared_value) else {
            return words::of_key(name, self.words());
        };

        let names = shared.split(", ").filter_map(|setting| setting.split_once('='));
        Vec::from_iter(names.map(|(name, _)| words::of_key(name, self.words()))).join(" and ")
    }

    /// Returns the words for the values of a setting, but that of the key at `without`.
    pub(super) fn label(&self, runs: &Runs, without: Option<usize>) -> String {
        let values =
            self.keys.iter().zip(&runs.values).enumerate().filter(|(place, _)| Some(*place) != without);
        Vec::from_iter(values.map(|(_, (key, value))| self.setting(key, value))).join(", ")
    }

    /// Returns the words for a key with its value.
    pub(super) fn setting(&self, key: &Key, value: &str) -> String {
        match self.unlimited(key, value) {
            Some(unlimited) => format!("{} ({unlimited})", self.key_words(&key.name)),
            None if self.stands_alone(key, value) => self.value(key, value),
            None => words::of_setting(&key.name, value, self.value(key, value), self.words()),
        }
    }

    /// Returns whether a value is a name that needs no key before it: `2PC`, but not `2`.
    fn stands_alone(&self, key: &Key, value: &str) -> bool {
        let Some(name) = self.given_name(key, value) else { return false };
        let is_value = evaluate(&name, &|_| None).is_ok() || name.parse::<bool>().is_ok();
        !is_value && !key.name.starts_with("faults.")
    }

    /// Returns the words for a value without its key.
    pub(super) fn value(&self, key: &Key, value: &str) -> String {
        if let Some(unlimited) = self.unlimited(key, value) {
            return unlimited.clone();
        }
        if let Some(declared) = self.words().get(&format!("{}={}", key.name, unquoted(value))) {
            return declared.to_string();
        }
        if let Some(counted) = node_lists::counted(&key.name, &key.values, value) {
            return counted;
        }
        if let Some(name) = self.given_name(key, value) {
            return name;
        }

        if let Ok(is_on) = value.parse::<bool>()
            && !key.is_text_of_program()
        {
            return if is_on { "on" } else { "off" }.to_string();
        }

        let fraction = if key.is_share() { value.parse().ok() } else { None };
        match percentage(value).or(fraction) {
            Some(fraction) => format!("{} %", significant(100.0 * fraction, 9)),
            None => words::of_value(value),
        }
    }

    /// Returns the name that the user has given, if a value is one.
    pub(super) fn given_name(&self, key: &Key, value: &str) -> Option<String> {
        words::given_name(&key.name, value, &self.settings.first()?.shown.given_names)
    }

    /// Returns the words for the only key in which lines differ, if its values are names that need them, such as `acks`.
    pub(super) fn heading(&self, along: Option<usize>) -> String {
        let others =
            self.keys.iter().enumerate().filter(|(place, key)| Some(*place) != along && key.values.len() > 1);
        let [(_, key)] = Vec::from_iter(others)[..] else { return String::new() };

        let is_group = Grouping::ALL.iter().any(|grouping| grouping.name() == key.name);
        let is_clear =
            is_group || ["model", "scenario"].contains(&&*key.name) || key.name.starts_with("faults.");
        let is_named = |value: &String| words::needs_key(&key.name, value) && !self.stands_alone(key, value);
        if is_clear || key.values.iter().all(is_named) || key.shared_value().is_some() {
            return String::new();
        }
        self.key_words(&key.name)
    }

    /// Returns the variables and varied keys that have the same formula in all these settings.
    pub(super) fn common_variables(&self, settings: &[usize]) -> Variables {
        let of_setting = |setting: &usize| {
            let runs = self.settings[*setting];
            let mut variables = runs.shown.variables.clone();
            for (key, value) in self.keys.iter().zip(&runs.values) {
                variables.0.entry(key.variable().to_string()).or_insert_with(|| unquoted(value).to_string());
            }
            variables
        };
        let common = settings.iter().map(of_setting).reduce(|mut common, others| {
            common.0.retain(|name, formula| others.0.get(name) == Some(formula));
            common
        });
        common.unwrap_or_default()
    }

    /// Divides each setting into its groups, or `only` some of them. Also returns a key with their names.
    pub(super) fn divide(
        &self,
        grouping: Grouping,
        only: Option<&Names>,
    ) -> Result<(Key, Vec<Runs>), PlotError> {
        let name = grouping.name();
        let invalid = |why: &str| PlotError::Invalid(format!("a figure by {name} needs {why}"));
        if self.settings.iter().any(|runs| runs.is_unpooled()) {
            return Err(invalid("a new sweep: an earlier version saved these runs"));
        }
        let divided: Option<Vec<Vec<Runs>>> =
            self.settings.iter().map(|runs| runs.groups(grouping)).collect();
        let divided = divided.ok_or_else(|| invalid(&format!("at most {MAX_GROUPS} of them")))?;
        let known = Set::from_iter(divided.iter().flatten().filter_map(|runs| runs.values.last().cloned()));
        if known.is_empty() {
            return Err(invalid(grouping.needs()));
        }
        let values = match only {
            Some(Names(names)) => names.clone(),
            None if grouping == Grouping::Stage && known.contains(STAGES[1]) => {
                STAGES.map(String::from).into()
            }
            None => Vec::from_iter(known.clone()),
        };
        if values.is_empty() || values.iter().any(|value| !known.contains(value)) {
            let known = Vec::from_iter(known);
            let why = format!("the figure asks for {values:?}: expected some of {known:?}");
            return Err(PlotError::Invalid(why));
        }

        let mut groups = Vec::new();
        for (runs, mut own) in self.settings.iter().zip(divided) {
            let given_names = [&runs.shown.given_names[..], &values].concat();
            for value in &values {
                let values = [&runs.values[..], std::slice::from_ref(value)].concat();
                let mut group = match own.iter().position(|group| group.values == values) {
                    Some(place) => own.swap_remove(place),
                    None => Runs::new(&values, runs.duration, None),
                };
                group.shown.given_names.clone_from(&given_names);
                groups.push(group);
            }
        }
        Ok((Key { name: name.to_string(), values }, groups))
    }

    /// Returns the words for a value, if it is a zero that stands for infinity.
    fn unlimited(&self, key: &Key, value: &str) -> Option<&String> {
        if !is_zero(value) {
            return None;
        }
        self.settings.iter().find_map(|runs| runs.shown.unlimited.get(&key.name))
    }

    /// Returns the other names that `rename` accepts for a setting and its value, each with the name that is drawn.
    pub(super) fn aliases(&self, key: &Key, value: &str) -> Vec<(String, String)> {
        let drawn = [self.setting(key, value), self.value(key, value)];
        let typed = [value.to_string(), value.to_string()];
        let spellings = words::other_spellings(&key.name, value).into_iter().chain([typed]);
        spellings.flat_map(|spelling| spelling.into_iter().zip(drawn.clone())).collect()
    }

    /// Returns an axis with the names of a key's values, and their positions.
    pub(super) fn categories(&self, key: &Key) -> (Quantity, Vec<f64>) {
        let label = if key.name == "scenario" { String::new() } else { self.key_words(&key.name) };
        let axis = Quantity::names(&label, key.values.iter().map(|value| self.value(key, value)).collect());
        let positions = (1..=key.values.len()).map(|place| place as f64).collect();
        (Quantity { key: key.variable().to_string(), ..axis }, positions)
    }

    /// Returns whether an axis of numbers would change the names of the values: `R = 2` to 2, or the version `1.10` to 1.1.
    fn has_names(&self, key: &Key) -> bool {
        if !key.has_quantities() && self.given_name(key, &key.values[0]).is_some() {
            return true;
        }
        let mut names = key.values.iter().filter_map(|value| self.given_name(key, value));
        names.any(|name| name.parse::<f64>().is_ok_and(|number| number.to_string() != name))
    }

    /// Returns the axis of a key along a line, and the position of each value.
    pub(super) fn positions(&self, key: &Key, plot: &Plot) -> (Quantity, Vec<f64>) {
        let Some((axis, numbers)) = key.numbers() else { return self.categories(key) };
        let axis = Quantity { label: capitalized(&self.key_words(&key.name)), ..axis };
        // These keys are written for an axis of numbers.
        let has_curves = plot.reference.as_ref().is_some_and(|curves| !curves.is_empty());
        if plot.x_scale.is_some() || plot.x_range.is_some() || plot.x_unit.is_some() || has_curves {
            return (axis, numbers);
        }
        if self.has_names(key) {
            return self.categories(key);
        }
        if self.unlimited(key, "0").is_none() || !numbers.contains(&0.0) {
            return (axis, numbers);
        }

        // No scale has a place for infinity, so the values are evenly spaced.
        let size = |number: &f64| if *number == 0.0 { f64::INFINITY } else { *number };
        let (mut axis, mut positions) = self.categories(key);
        let names = axis.names.clone();
        for (place, number) in numbers.iter().enumerate() {
            let rank = numbers.iter().filter(|other| size(other) < size(number)).count();
            axis.names[rank].clone_from(&names[place]);
            positions[place] = rank as f64 + 1.0;
        }
        (axis, positions)
    }

    /// Returns the place of the value that a setting has for the key at `key`.
    pub(super) fn place(&self, runs: &Runs, key: usize) -> usize {
        self.keys[key].values.iter().position(|value| Some(value) == runs.values.get(key)).unwrap_or(0)
    }

    /// Returns the sorted names of all of a kind: `gauge`, `count` or `message`.
    pub(super) fn names(&self, kind: &str) -> Vec<&str> {
        let gauges = self.settings.iter().flat_map(|runs| runs.gauges()).map(|(name, _)| name);
        let counts = self.settings.iter().flat_map(|runs| &runs.shown.counted).map(|(name, _)| &**name);
        let messages = self.settings.iter().flat_map(|runs| runs.pooled.kinds.keys()).map(String::as_str);
        Vec::from_iter(match kind {
            "gauge" => Set::from_iter(gauges),
            "message" => Set::from_iter(messages),
            _ => Set::from_iter(counts),
        })
    }

    /// Returns the single measures that `measures` stand for, and their axis.
    pub(super) fn axis(
        &self,
        it: &Complete,
        measures: &[Measure],
    ) -> Result<(Vec<Measure>, Quantity), PlotError> {
        let quantity = measures[0].quantity();
        let known = self.names("message");
        let is_unsent = |it: &&Measure| matches!(it, Measure::MessagesOf(kind) if !known.contains(&&**kind));
        if let Some(unsent) = measures.iter().find(is_unsent) {
            let why = format!("the figure asks for {unsent}, but servers send each other only {known:?}");
            return Err(PlotError::Invalid(why));
        }
        let has_store = self.settings.iter().any(|runs| runs.durations().contains(&TIME_UNTIL_VISIBLE));
        if quantity == "conflicts" && !has_store && !self.has_any(&Measure::Conflicts) {
            let why =
                "no run has conflicting writes; stores count them, and aborts because of locks are `errors`";
            return Err(PlotError::Invalid(why.to_string()));
        }

        let single = |it: Measure| if it == Measure::Latency { Measure::P50 } else { it };
        let measures = Vec::from_iter(each_named(measures, &self.names(quantity))?.into_iter().map(single));
        let mut axis = Quantity::of(&measures, self.basis(), self.words());
        if let Some(noun) = &it.noun {
            let is_in_time = |it: &Measure| it.is_availability() || *it == Measure::Unanswered;
            if quantity == "latency" {
                axis = Quantity::latency(&measures, noun);
            } else if it.plot.of.is_some() && measures.iter().all(is_in_time) {
                axis.label = capitalized(&self.basis().label_of(noun, &measures));
            }
        }
        let seeds = self.settings.iter().map(|runs| runs.count()).max().unwrap_or(0);
        if quantity == "count" && seeds > 1 {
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

/// Returns whether a value is zero, in any unit.
fn is_zero(value: &str) -> bool {
    unquoted(value).trim_end_matches(char::is_alphabetic).trim().parse() == Ok(0.0)
}

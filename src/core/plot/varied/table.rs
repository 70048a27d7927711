//! Makes the table of a sweep's figures.

use super::compare::is_hollow;
use super::data::{Key, SweepData};
use crate::measure::counts::{Bound, OverSeeds};
use crate::measure::grouping::Grouping;
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::plot::axis::{Keys, number};
use crate::plot::chart::{Caption, Chart, Quantity, Value, capitalized};
use crate::plot::drawing::{Drawing, PlotError};
use crate::plot::frame::new_names;
use crate::plot::presets::Complete;
use crate::plot::spot::Datum;
use crate::plot::table::{Cell, Column, Table};
use crate::plot::values::Kind;

/// The meanings of the signs in cells.
const PARTIAL: &str = "In parentheses: under 99 % available; the other requests are left out.";
const OPEN: &str = "* The data gives no upper bound.";

/// A group of operations, or `None` for all, with its runs in each setting.
type Part<'r> = (Option<(Grouping, String)>, Vec<&'r Runs>);

struct MeasuredAxis<'p> {
    measures: Vec<Measure>,
    quantity: Quantity,
    keys: Keys<'p>,
}

impl Table {
    /// Joins the tables of figures. A measure that several of them show has the column of the first.
    pub fn of(figures: &[Drawing]) -> Table {
        let mut all = Table::default();
        for Drawing { table, .. } in figures.iter().filter(|figure| figure.why_empty.is_none()) {
            for column in &table.columns {
                if !all.columns.iter().any(|known| known.is_same(column)) {
                    all.columns.push(column.clone());
                }
            }
            for note in &table.notes {
                if !all.notes.contains(note) {
                    all.notes.push(note.clone());
                }
            }
            all.warnings.extend_from_slice(&table.warnings);
            all.new_names.extend_from_slice(&table.new_names);
        }

        all.warnings.sort();
        all.warnings.dedup();

        let cells = || all.columns.iter().flat_map(|column| column.cells.iter().flatten());
        if cells().any(|cell| cell.is_partial) {
            all.notes.push(PARTIAL.to_string());
        }
        if cells().any(|cell| cell.is_open) {
            all.notes.push(OPEN.to_string());
        }
        if all.columns.iter().any(|column| column.cells.contains(&None)) {
            all.notes
                .push("No value: nothing to measure, such as no request, or none that succeeds.".to_string());
        }
        all
    }

    /// Returns the words for a key, and for these values of it.
    pub fn names(&self, sweep: &SweepData, key: &Key, values: &[&str]) -> (String, Vec<String>) {
        let name = |value: &&str| {
            let words = sweep.value(key, value);
            let renamed = self.new_name(&sweep.setting(key, value)).or(self.new_name(&words));
            renamed.unwrap_or(words)
        };
        (capitalized(&sweep.key_words(&key.name)), values.iter().map(name).collect())
    }

    /// Returns the name that the figures have for the measure of a datum of these runs.
    pub fn label(&self, datum: &Datum, runs: &Runs) -> String {
        if datum.group.is_none()
            && let Some(renamed) = self.new_name(&datum.measure.label_in(&runs.shown.words))
        {
            return renamed;
        }
        datum.label_in(&runs.shown.words)
    }

    /// Returns the label of an axis if it has one measure, and else the label that it would have with this one alone.
    fn heading(
        &self,
        it: &Complete,
        axis: &MeasuredAxis,
        measure: &Measure,
        (group, settings): &Part,
    ) -> Result<String, PlotError> {
        let (sweep, &Keys(name, given, unit, ..)) = (over(settings), &axis.keys);
        let group = match group {
            Some((_, group)) if it.grouping.is_some() => {
                format!(", {}", self.new_name(group).unwrap_or(group.clone()))
            }
            _ => String::new(),
        };

        let in_legend = measure.label_in(sweep.words());
        let label = if axis.measures.len() == 1 {
            if let Some(given) = given.filter(|given| !given.is_empty()) {
                return Ok(format!("{given}{group}"));
            }
            axis.quantity.label.clone()
        } else if let Some(renamed) = self.new_name(&in_legend) {
            capitalized(&renamed)
        } else if measure.quantity() == "latency" {
            format!("{}, {in_legend}", axis.quantity.label)
        } else {
            sweep.axis(it, std::slice::from_ref(measure))?.1.label
        };

        let quantity = Quantity { label: label + &group, ..axis.quantity.clone() };
        Keys(name, None, unit, None, None).label(&quantity).map_err(PlotError::Invalid)
    }

    fn new_name(&self, name: &str) -> Option<String> {
        self.new_names.iter().find(|(old, _)| old == name).map(|(_, new)| new.clone())
    }
}

impl SweepData<'_> {
    /// Returns the table of a chart whose axes have their units.
    pub(super) fn table_of(&self, it: &Complete, chart: &Chart) -> Result<Table, PlotError> {
        let Some((grouping, only)) = it.groups() else {
            return self.table_of_parts(it, chart, &[(None, self.settings.clone())]);
        };

        let (Key { values, .. }, groups) = self.divide(grouping, only.as_ref())?;
        let part = |(place, name): (usize, &String)| {
            (Some((grouping, name.clone())), groups.iter().skip(place).step_by(values.len()).collect())
        };
        self.table_of_parts(it, chart, &Vec::from_iter(values.iter().enumerate().map(part)))
    }

    fn table_of_parts(&self, it: &Complete, chart: &Chart, parts: &[Part]) -> Result<Table, PlotError> {
        let new_names = new_names(chart, &it.plot).map_err(PlotError::Invalid)?;
        let mut table = Table { new_names, ..Table::default() };

        for axis in self.measured_axes(it, chart, parts)? {
            let (unit, _) = axis.keys.unit(&axis.quantity).map_err(PlotError::Invalid)?;
            for part in parts {
                for measure in &axis.measures {
                    let heading = table.heading(it, &axis, measure, part)?;
                    table.columns.push(Column { heading, cells: cells(part, measure, unit) });
                }
            }
        }
        table.columns.retain(|column| column.first().is_some());

        for caption in &chart.captions {
            match caption {
                Caption::Method(text) | Caption::Definition(text) => {
                    let sentences = text.split_inclusive(". ");
                    table.notes.extend(sentences.map(|sentence| sentence.trim().to_string()));
                }
                Caption::Warning(text) => table.warnings.push(text.clone()),
                Caption::Note(_) => {}
            }
        }
        let lacks_refusals = it.y.contains(&Measure::Refused) && !self.has_any(&Measure::Refused);
        if lacks_refusals && self.has_any(&Measure::Errors) {
            let note = "No request is refused by a rule of the application; y=errors draws those that fail.";
            table.notes.push(note.to_string());
        }
        if it.is_over_time() {
            table.notes.push("Values: over the whole measured time.".to_string());
        }
        let is_side = |measure: &Measure| matches!(measure, Measure::SmallerSide | Measure::LargerSide);
        if it.grouping == Some(Grouping::Side) || it.y.iter().any(is_side) {
            table.notes.push("Sides: during the partition.".to_string());
        }
        Ok(table)
    }

    /// Returns the axes that have measures. The cells of a heat map count as one.
    fn measured_axes<'p>(
        &self,
        it: &'p Complete,
        chart: &Chart,
        parts: &[Part],
    ) -> Result<Vec<MeasuredAxis<'p>>, PlotError> {
        let along_x =
            |measures| MeasuredAxis { measures, quantity: chart.x.clone(), keys: Keys::x(&it.plot) };
        let along_y =
            |measures| MeasuredAxis { measures, quantity: chart.y.clone(), keys: Keys::y(&it.plot) };
        let sweep = over(&Vec::from_iter(parts.iter().flat_map(|(_, settings)| settings).copied()));
        let (y, mut quantity) = sweep.axis(it, &it.y)?;

        Ok(match it.kind {
            Kind::Cdf if y == [Measure::Recovery] => vec![along_x(vec![Measure::Recovery])],
            Kind::Cdf => vec![along_x(vec![Measure::P50, Measure::P99])],
            Kind::HeatMap => {
                let values = sweep.settings.iter().filter_map(|runs| runs.value(y.first()?));
                quantity.fit(values.map(|value| Value::from(value).middle));
                vec![MeasuredAxis { measures: y, quantity, keys: Keys('y', None, None, None, None) }]
            }
            _ if it.x.quantity().is_empty() => vec![along_y(y)],
            _ => vec![along_x(sweep.axis(it, std::slice::from_ref(&it.x))?.0), along_y(y)],
        })
    }
}

/// Returns a sweep of these settings, whose axes state their own deadlines.
fn over<'r>(settings: &[&'r Runs]) -> SweepData<'r> {
    SweepData { title: "", keys: &[], settings: settings.to_vec() }
}

/// Returns the values of a measure as multiples of `unit`.
fn cells((group, settings): &Part, measure: &Measure, unit: f64) -> Vec<Option<Cell>> {
    let in_unit = |billionths: u64| {
        let text = number(billionths as f64 / 1e9 / unit);
        if measure.quantity() == "count" { text } else { with_trailing_zeros(text) }
    };
    let cell = |(setting, runs): (usize, &&Runs)| {
        let value = runs.value(measure)?;
        let mut text = Bound::before(value.bound, in_unit(value.billionths));
        let is_partial = is_hollow(runs, measure);
        if is_partial {
            text = format!("({text})");
        }

        let with_band = match value.band {
            _ if value.bound.is_some() => text.clone(),
            Some((low, OverSeeds::OPEN)) => format!("{text} [{}, open]", in_unit(low)),
            Some((low, high)) => format!("{text} [{}, {}]", in_unit(low), in_unit(high)),
            None => text.clone(),
        };
        let is_open = Value::from(value).is_open() && *measure != Measure::MAX;
        if is_open {
            text.push('*');
        }

        let datum = Datum { group: group.clone(), ..Datum::of_runs(setting, runs, measure, value) };
        Some(Cell { text, with_band, datum, is_partial, is_open })
    };
    settings.iter().enumerate().map(cell).collect()
}

/// Gives a number below 100 its three digits, so that the points of a column are level.
fn with_trailing_zeros(mut number: String) -> String {
    let digits = number.trim_start_matches(['0', '.']).chars().filter(char::is_ascii_digit).count();
    if (1..3).contains(&digits) {
        if !number.contains('.') {
            number.push('.');
        }
        number += &"0".repeat(3 - digits);
    }
    number
}

//! The CSV file of a reference curve. The axes of the figure choose its columns by their names.

use super::chart::{Chart, Form, Point, Quantity};
use super::values::Unit;
use crate::base::number::percentage;
use crate::base::sort::ColdSort;
use crate::tables::cells::{self, Placeholders, is_date, is_text, is_value, normalize};
use crate::tables::names::stem;
use crate::tables::times::{Clock, Times};
use crate::tables::units::{self, symbol, unit_of_name};
use crate::tables::words::words;
use crate::tables::{Flaw, Keys, Range, Reading, Table, Values, doubts, names};
use std::time::Duration;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct ReferenceTable {
    table: Table,
    reading: Reading,
    /// Gives its dates their place in the run.
    clock: Clock,
}

/// What a column must have to belong to an axis.
pub(super) struct Wanted {
    /// `x` or `y`.
    letter: &'static str,
    /// The words of its labels.
    words: Vec<String>,
    /// The names of its column and of the low end of its band, in the CSV file of the figure.
    own_columns: Option<[String; 2]>,
    usual_unit: Unit,
    /// Whether it shows the time since the start of the run.
    is_timeline: bool,
    /// The size of its unit in the values of the chart.
    unit: f64,
}

/// Describes the axes of a chart, given their labels in the description and the sizes of their units.
pub(super) fn axes_of(
    chart: &Chart,
    [x_label, y_label]: [&Option<String>; 2],
    (x_unit, y_unit): (f64, f64),
) -> [Wanted; 2] {
    let wanted = |letter, quantity: &Quantity, label: &Option<String>, unit| {
        let labels =
            format!("{letter} {} {} {}", quantity.key, quantity.name(), label.as_deref().unwrap_or_default());
        let is_timeline = quantity.form == Form::Time;
        let words = words(&labels);
        Wanted { letter, words, own_columns: None, usual_unit: quantity.unit, is_timeline, unit }
    };
    let header = Vec::from_iter(chart.csv.lines().next().unwrap_or_default().split(','));
    let with_band = header.windows(2).find(|pair| pair[1].contains("_low"));
    let own_columns = with_band.map(|pair| [pair[0].to_string(), pair[1].to_string()]);

    let mut x = wanted("x", &chart.x, x_label, x_unit);
    if x.is_timeline {
        x.words.push("t".to_string());
    }
    let mut y = wanted("y", &chart.y, y_label, y_unit);
    if y.has_words(&words("response time")) {
        y.words.push("latency".to_string());
    }
    [x, Wanted { own_columns, ..y }]
}

impl Wanted {
    fn is_time(&self) -> bool {
        self.usual_unit.seconds().is_some()
    }

    fn has_words(&self, words: &[String]) -> bool {
        !words.is_empty() && words.iter().all(|word| self.words.contains(word))
    }

    fn is_named(&self, name: &str) -> bool {
        if self.own_columns.as_ref().is_some_and(|[own, _]| own == name) {
            return true;
        }
        let fits_unit = self.is_time() || !matches!(unit_of_name(name), Some(units::Unit::Time(_)));
        // `network.delay` is named `delay`.
        let last = name.rsplit('.').next().unwrap_or(name);
        fits_unit && (self.has_words(&stem(name)) || self.has_words(&stem(last)))
    }

    /// Returns the name of a unit that has this size in the values of the chart.
    fn symbol(&self, unit: f64) -> Option<&'static str> {
        match symbol((unit * 1e9).round() as u64) {
            symbol if self.is_time() && !symbol.is_empty() => Some(symbol),
            _ if unit == 0.01 => Some("percent"),
            _ => None,
        }
    }

    /// Returns the range of some values. `unit` is the one in which numbers are shown.
    fn range(&self, values: &[f64], unit: f64) -> Range {
        let min = values.iter().copied().fold(f64::INFINITY, f64::min);
        let max = values.iter().copied().fold(f64::NEG_INFINITY, f64::max);
        if !self.is_time() {
            return Range::Numbers(min / unit, max / unit);
        }
        match [min, max].map(Duration::try_from_secs_f64) {
            [Ok(min), Ok(max)] => Range::Durations(min, max),
            _ => Range::Seconds(min, max),
        }
    }
}

impl ReferenceTable {
    /// Parses the text of a file. It must have two columns of numbers.
    pub(super) fn parse(file: &str, text: &str, clock: Clock) -> Result<ReferenceTable, String> {
        let mut reading = Reading { is_curve: true, ..Reading::new(file) };
        let is_header = |row: &[String]| ["x", "y"].iter().all(|name| names::find(row, name).is_some());
        let table = Table::parse(text, &is_header, &mut reading).map_err(|flaw| reading.locate(&flaw))?;

        let mut reference = ReferenceTable { table, reading, clock };
        reference.check().map_err(|flaw| reference.reading.locate(&flaw))?;
        Ok(reference)
    }

    /// Finds the errors that do not depend on the figure, before anything runs.
    fn check(&mut self) -> Result<(), Flaw> {
        // A remark beside a point needs no name.
        let width = self.table.width();
        for row in &mut self.table.rows {
            if !row.cells.iter().skip(width).any(|cell| is_value(cell)) {
                row.cells.truncate(width);
            }
        }
        self.table.check_width()?;
        self.check_size()?;

        if self.table.columns(2).len() == 2 {
            let mut copy = self.clone();
            for column in self.table.columns(2) {
                copy.table.require(column, &mut copy.reading)?;
                if !is_date(copy.table.rows[0].cell(column)) {
                    copy.numbers(column, 1.0)?;
                }
            }
        }
        Ok(())
    }

    fn check_size(&self) -> Result<(), Flaw> {
        if self.table.rows.len() < 2 || self.table.width() < 2 {
            return Err((self.table.header.line, "expected at least two rows of x and y".to_string()));
        }
        Ok(())
    }

    /// Returns the values of a column. `unit` is that of a bare number, and `10%` and `5ms` have their own.
    fn numbers(&mut self, column: usize, unit: f64) -> Result<Vec<f64>, Flaw> {
        let decimal_mark = self.table.decimal_mark(&[column]);
        let mut placeholders = Placeholders::default();
        let seconds = |text: &str| cells::duration(text).map(|nanoseconds| nanoseconds as f64 / 1e9);
        let mut numbers = Vec::new();
        for row in &self.table.rows {
            let cell = row.cell(column);
            let text = normalize(cell, decimal_mark).map_err(|problem| (row.line, problem))?;
            let number = (text.parse::<f64>().ok().map(|number| number * unit))
                .or_else(|| percentage(&text))
                .or_else(|| seconds(&text))
                .or_else(|| Some(-seconds(text.strip_prefix('-')?)?));
            let Some(number) = number.filter(|number| number.is_finite()) else {
                return Err((row.line, format!("`{cell}` in {} is not a number", self.table.label(column))));
            };
            placeholders.add(row.line, cell, number);
            numbers.push(number);
        }
        placeholders.report(&Keys::default(), &mut self.reading);
        Ok(numbers)
    }

    fn numeric_columns(&self) -> Vec<usize> {
        let table = &self.table;
        let is_numeric = |at: &usize| is_value(table.rows[0].cell(*at)) && !table.cells(*at).any(is_text);
        table.columns(2).filter(is_numeric).collect()
    }

    /// Returns the points in the values of a chart, from left to right, and the report on them.
    pub(super) fn points(mut self, axes: &[Wanted; 2]) -> Result<(Vec<Point>, Reading), String> {
        let mut points = self.pairs(axes).map_err(|flaw| self.reading.locate(&flaw))?;
        points.cold_sort_by(|one, other| one.0.total_cmp(&other.0));
        if points.windows(2).any(|pair| pair[0].0 == pair[1].0) {
            self.warn("values of x repeat, so the curve jumps; give each curve a file".to_string());
        }
        Ok((points.into_iter().map(|(x, y)| Point::new(x, y)).collect(), self.reading))
    }

    fn pairs(&mut self, axes: &[Wanted; 2]) -> Result<Vec<(f64, f64)>, Flaw> {
        let [x_column, y_column] = self.columns(axes);
        self.table.require(x_column, &mut self.reading)?;
        self.table.require(y_column, &mut self.reading)?;
        self.check_size()?;
        self.reading.rows = self.table.rows.len();

        let names = &self.table.header.cells;
        let is_own =
            axes[1].own_columns.as_ref().is_some_and(|own| own.iter().all(|name| names.contains(name)));
        let x = match self.dates(x_column, &axes[0])? {
            Some(times) => times,
            None => self.values(x_column, &axes[0], is_own)?,
        };
        let y = self.values(y_column, &axes[1], is_own)?;
        Ok(x.into_iter().zip(y).collect())
    }

    /// Returns the seconds since the start of the run, if a column for a timeline has dates or times of day.
    fn dates(&mut self, column: usize, axis: &Wanted) -> Result<Option<Vec<f64>>, Flaw> {
        if !axis.is_timeline {
            return Ok(None);
        }

        // Numbers and durations follow the rules of curves, so the attempt must leave no trace.
        let mut copy = self.clone();
        let times = match Times::parse(&mut copy.table, &[column], &Keys::default(), &mut copy.reading) {
            Ok(times) if times.needs_clock() => times,
            Err(flaw) if is_date(self.table.rows[0].cell(column)) => return Err(flaw),
            _ => return Ok(None),
        };
        self.reading = copy.reading;

        let seconds = times.on_curve(&self.clock)?;
        let columns = vec![format!("x is {}", self.table.label(column))];
        self.reading.values.push(Values { columns, units: times.units, range: axis.range(&seconds, 1.0) });
        Ok(Some(seconds))
    }

    fn warn(&mut self, problem: String) {
        self.reading.warnings.push((self.table.header.line, problem));
    }

    /// Returns the columns of x and y: those with their names, or else the first of the others.
    fn columns(&mut self, [x, y]: &[Wanted; 2]) -> [usize; 2] {
        let header = &self.table.header;
        let all = self.table.columns(2);
        let named_x = all.clone().find(|at| x.is_named(header.cell(*at)));
        let named_y = all.clone().find(|at| Some(*at) != named_x && y.is_named(header.cell(*at)));
        let first_except = |taken: Option<usize>| all.start + usize::from(taken == Some(all.start));
        let x_column = named_x.unwrap_or(first_except(named_y));
        let y_column = named_y.unwrap_or(first_except(Some(x_column)));

        // What looks like an index can be x.
        let has_choice = self.numeric_columns().len() > 2 || all.start > 0 && named_x.is_none();
        if has_choice && (named_x.is_none() || named_y.is_none()) {
            let [x, y] = [x_column, y_column].map(|column| self.table.label(column));
            self.warn(format!("{x} is drawn as x, and {y} as y; to choose, name two columns x and y"));
        }
        [x_column, y_column]
    }

    /// Returns the size of the unit that the table states for a column.
    fn stated_unit(&mut self, column: usize, axis: &Wanted) -> Result<Option<f64>, Flaw> {
        let mut stated = self.table.units_of(column);
        if axis.is_time() {
            // A title describes what was measured.
            if axis.letter == "y" {
                stated.extend(self.table.common_units());
            }
            let unit = self.table.agreed_unit(&stated, None, &mut self.reading);
            if axis.letter == "y" && unit.is_none() {
                let default = (axis.unit * 1e9).round() as u64;
                doubts::report_stray_units(&self.table, &[column], default, &mut self.reading);
            }
            return match self.reading.refusals.pop() {
                Some(refusal) => Err(refusal),
                None => Ok(unit.map(|nanoseconds| nanoseconds as f64 / 1e9)),
            };
        }

        let Some((text, unit)) = stated.pop() else {
            if axis.letter == "y" {
                doubts::report_stray_rates(&self.table, &mut self.reading);
            }
            return Ok(None);
        };
        match unit {
            units::Unit::Percent => return Ok(Some(0.01)),
            // The axis has the same unit, as for a variable `jobs_per_hour`.
            _ if axis.has_words(&words(&text)) => {}
            units::Unit::Rate(nanoseconds) => return Ok(Some(1e9 / nanoseconds as f64)),
            _ => self.warn(format!(
                "the unit of `{text}` is ignored: its numbers are drawn in the unit of the {} axis",
                axis.letter
            )),
        }
        Ok(None)
    }

    /// Returns the values of a column. They have the unit that the table states, or else that of the axis.
    fn values(&mut self, column: usize, axis: &Wanted, is_own: bool) -> Result<Vec<f64>, Flaw> {
        let decimal_mark = self.table.decimal_mark(&[column]);
        let has_bare = self.table.cells(column).any(|cell| cells::is_bare(cell, decimal_mark));
        let stated = if has_bare { self.stated_unit(column, axis)? } else { None };

        // The files of netsplit have fractions, where its axes have percentages.
        let is_percent = axis.usual_unit == Unit::Percent;
        let unit = stated.unwrap_or(if is_own && is_percent { 1.0 } else { axis.unit });
        let values = self.numbers(column, unit)?;

        let label = self.table.label(column);
        let are_small = values.iter().all(|value| *value <= unit);
        if is_percent && unit == 0.01 && has_bare && stated.is_none() && are_small {
            let advice = format!("if it has fractions, set {}_unit=fraction", axis.letter);
            self.warn(format!("{label} is read as percent, like its axis; {advice}"));
        }

        self.reading.values.push(Values {
            columns: vec![format!("{} is {label}", axis.letter)],
            units: Vec::from_iter(axis.symbol(unit)),
            range: axis.range(&values, unit),
        });
        Ok(values)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::measure::quantity::Measure;

    /// Returns the points in a figure of the mean latency against the replicas, in milliseconds, and the warnings.
    fn read(text: &str) -> Result<(Vec<(f64, f64)>, String), String> {
        let x = Quantity::new("replicas", Unit::Fraction, Form::Whole);
        let csv = "replicas,mean_ms,mean_low_ms,mean_high_ms\n".to_string();
        let chart = Chart::new(x, Quantity::latency(&[Measure::Mean], "latency"), Vec::new(), csv);

        let axes = axes_of(&chart, [&None; 2], (1.0, 0.001));
        let (points, reading) = ReferenceTable::parse("a.csv", text, Clock::default())?.points(&axes)?;
        let points = points.iter().map(|point| (point.x.middle, (point.y.middle * 1e6).round() / 1e3));
        Ok((points.collect(), reading.warnings().collect()))
    }

    #[test]
    fn columns_are_chosen_by_their_names() {
        for text in [
            "3,20.5\n5,21\n",
            "# replicas ms\n3.0e+00 2.05e+01\n5.0e+00 2.1e+01\n",
            "3;20,5;first\n5;21;;4\n",
            "x,y,95 %,note\n3,20.5,,a; b\n5,21,7\n",
            ",replicas,ms\n0,3,20.5\n1,5,21\n",
            ",ms\n3,20.5\n5,21\n",
            "\"\",\"Latency (s)\",\"replicas\"\n\"1\",0.0205,3\n\"2\",0.021,5\n",
            "clients,replicas,mean_ms,mean_low_ms,mean_high_ms\n1,5,21,20,22\n1,3,20.5,20,21\n",
            "model,replicas,latency\nabd,3,20.5ms\nabd,5,21ms\n",
        ] {
            assert_eq!(read(text), Ok((vec![(3.0, 20.5), (5.0, 21.0)], String::new())), "{text}");
        }
    }

    #[test]
    fn a_choice_without_names_is_reported() {
        for (text, expected) in [
            ("3,20,5\n5,21,5\n", "column 1 is drawn as x, and column 2 as y"),
            (",p50,p99\n3,20,30\n5,21,31\n", "`p50` is drawn as x"),
            ("replicas,clients,p99\n3,1,30\n5,1,31\n", "`clients` as y"),
            ("replicas,mean\n3,1\n3,2\n", "values of x repeat"),
        ] {
            let (_, warnings) = read(text).expect(text);
            assert!(warnings.contains(expected), "{text}: {warnings}");
        }
    }

    #[test]
    fn further_columns_do_not_hide_bad_numbers() {
        for text in ["x,y,z\n0,?,2\n1,3,4\n", "x,y\n0,5,2\n1,3\n", "x,y,z\n0,\"1,234\",a;b\n1,3,c\n"] {
            assert!(read(text).expect_err(text).starts_with("a.csv:2: "), "{text}");
        }
    }
}

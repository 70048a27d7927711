//! The CSV file of a reference curve. The axes of the figure choose its columns by their names.

use super::chart::{Chart, Point, Quantity};
use super::values::Unit;
use crate::base::number::percentage;
use crate::base::sort::ColdSort;
use crate::base::table::{Row, remove_index, rows_and_separator};
use crate::base::time::{nanoseconds_in, parse_span};

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Table {
    file: String,
    /// The names of the columns. Empty without a header.
    names: Vec<String>,
    rows: Vec<Row>,
    has_index: bool,
    decimal_mark: char,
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
        Wanted { letter, words: words(&labels), own_columns: None, usual_unit: quantity.unit, unit }
    };
    let header = Vec::from_iter(chart.csv.lines().next().unwrap_or_default().split(','));
    let with_band = header.windows(2).find(|pair| pair[1].contains("_low"));
    let own_columns = with_band.map(|pair| [pair[0].to_string(), pair[1].to_string()]);

    let x = wanted("x", &chart.x, x_label, x_unit);
    let y = wanted("y", &chart.y, y_label, y_unit);
    [x, Wanted { own_columns, ..y }]
}

fn words(text: &str) -> Vec<String> {
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_lowercase).collect()
}

/// Splits the name of a column into its words and its unit of time, in seconds. `network.delay` is named `delay`.
fn words_and_unit(name: &str) -> (Vec<String>, Option<f64>) {
    let mut words =
        words(name.rsplit_once('.').filter(|_| !name.contains(' ')).map_or(name, |(_, last)| last));
    let is_rate = name.contains('/') || words.iter().any(|word| word == "per");
    // `latency_min` is a minimum.
    let unit = words.last().filter(|word| !is_rate && *word != "min").and_then(|word| nanoseconds_in(word));
    if unit.is_some() {
        words.pop();
    }
    (words, unit.map(|nanoseconds| nanoseconds as f64 / 1e9))
}

impl Wanted {
    fn is_named(&self, name: &str) -> bool {
        let (words, unit) = words_and_unit(name);
        let is_own = self.own_columns.as_ref().is_some_and(|[own, _]| own == name);
        let fits_unit = unit.is_none() || self.usual_unit.seconds().is_some();
        is_own || fits_unit && !words.is_empty() && words.iter().all(|word| self.words.contains(word))
    }
}

impl Table {
    /// Parses the text of a file. It must have two columns of numbers, below any lines of text.
    pub(super) fn parse(file: &str, text: &str) -> Result<Table, String> {
        let (mut rows, separator) = rows_and_separator(text);
        if rows.iter().all(|row| row.cells.len() == 1) {
            // NumPy and gnuplot separate cells by spaces, and begin a header with `#`.
            for Row { cells, .. } in &mut rows {
                *cells =
                    cells[0].split_whitespace().filter(|cell| *cell != "#").map(str::to_string).collect();
            }
            rows.retain(|row| !row.cells.is_empty());
        }
        let has_index = remove_index(&mut rows, 2);
        let is_text = |cell: &String| !cell.starts_with(|c: char| c.is_ascii_digit() || "+-.".contains(c));
        let headers = rows.iter().take_while(|row| row.cells.iter().take(2).all(is_text)).count();
        let header = rows.drain(..headers).max_by_key(|row| row.cells.len());
        let names = header.map(|row| row.cells).filter(|names| names.len() > 1).unwrap_or_default();

        // Where semicolons separate cells, a comma is the decimal mark.
        let decimal_mark = if separator == b';' { ',' } else { '.' };
        let table = Table { file: file.to_string(), names, rows, has_index, decimal_mark };
        if separator == b',' {
            table.refuse_surplus()?;
        }
        if table.rows.len() < 2 {
            return Err(format!("{file}: expected at least two rows of x and y"));
        }
        if table.numeric_columns().len() < 2 {
            table.numbers(0, 1.0).and(table.numbers(1, 1.0))?;
        }
        Ok(table)
    }

    /// `0,5,81` below `x,y` has a decimal comma, and must not become the point (0, 5).
    fn refuse_surplus(&self) -> Result<(), String> {
        let width = self.names.len();
        match self.rows.iter().find(|row| width > 0 && self.number(row, width, 1.0).is_some()) {
            Some(Row { line, .. }) => Err(format!(
                "{}:{line}: more numbers than the header has names; write numbers without commas, or name each column",
                self.file
            )),
            None => Ok(()),
        }
    }

    /// Returns the value of a cell. `unit` is that of a bare number, and `10%` and `5ms` have their own.
    fn number(&self, row: &Row, column: usize, unit: f64) -> Option<f64> {
        let cell = row.cells.get(column)?.replace(self.decimal_mark, ".");
        let bare = cell.parse::<f64>().ok().map(|number| number * unit);
        let duration = || parse_span(&cell).ok().map(|duration| duration.as_secs_f64());
        bare.or_else(|| percentage(&cell)).or_else(duration).filter(|number| number.is_finite())
    }

    fn numbers(&self, column: usize, unit: f64) -> Result<Vec<f64>, String> {
        let number = |row: &Row| {
            self.number(row, column, unit).ok_or_else(|| {
                let cells = row.cells.join(" | ");
                format!("{}:{}: expected two numbers, x and y, not `{cells}`", self.file, row.line)
            })
        };
        self.rows.iter().map(number).collect()
    }

    fn numeric_columns(&self) -> Vec<usize> {
        (0..self.rows[0].cells.len()).filter(|column| self.numbers(*column, 1.0).is_ok()).collect()
    }

    /// Returns the points in the values of a chart, from left to right.
    pub(super) fn points(
        &self,
        axes: &[Wanted; 2],
        warnings: &mut Vec<String>,
    ) -> Result<Vec<Point>, String> {
        let [x_column, y_column] = self.columns(axes, warnings);
        let is_own =
            axes[1].own_columns.as_ref().is_some_and(|own| own.iter().all(|name| self.names.contains(name)));
        let x = self.values(x_column, &axes[0], is_own, warnings)?;
        let y = self.values(y_column, &axes[1], is_own, warnings)?;

        let mut points = Vec::from_iter(x.into_iter().zip(y));
        points.cold_sort_by(|one, other| one.0.total_cmp(&other.0));
        if points.windows(2).any(|pair| pair[0].0 == pair[1].0) {
            warnings.push(format!(
                "{}: values of x repeat, so the curve jumps; give each curve a file",
                self.file
            ));
        }
        Ok(points.into_iter().map(|(x, y)| Point::new(x, y)).collect())
    }

    /// Returns the columns of x and y: those with their names, or else the first of the others.
    fn columns(&self, [x, y]: &[Wanted; 2], warnings: &mut Vec<String>) -> [usize; 2] {
        let named_x = self.names.iter().position(|name| x.is_named(name));
        let named_y = (0..self.names.len()).find(|at| Some(*at) != named_x && y.is_named(&self.names[*at]));
        let first_except = |taken: Option<usize>| usize::from(taken == Some(0));
        let x_column = named_x.unwrap_or(first_except(named_y));
        let y_column = named_y.unwrap_or(first_except(Some(x_column)));

        // What looks like an index can be x.
        let has_choice = self.numeric_columns().len() > 2 || self.has_index && named_x.is_none();
        if has_choice && (named_x.is_none() || named_y.is_none()) {
            let [x, y] = [x_column, y_column].map(|column| self.title(column));
            warnings.push(format!(
                "{}: {x} is drawn as x, and {y} as y; to choose, name two columns x and y",
                self.file
            ));
        }
        [x_column, y_column]
    }

    fn title(&self, column: usize) -> String {
        self.names.get(column).map_or(format!("column {}", column + 1), |name| format!("`{name}`"))
    }

    /// Returns the values of a column. They have the unit that its name ends in, or else that of the axis.
    fn values(
        &self,
        column: usize,
        axis: &Wanted,
        is_own: bool,
        warnings: &mut Vec<String>,
    ) -> Result<Vec<f64>, String> {
        let name = self.names.get(column).map_or("", String::as_str);
        let named_unit = words_and_unit(name).1.filter(|_| axis.usual_unit.seconds().is_some());
        // The files of netsplit have fractions, where its axes have percentages.
        let unit =
            named_unit.unwrap_or(if is_own && axis.usual_unit == Unit::Percent { 1.0 } else { axis.unit });

        let is_fraction = |row: &Row| {
            row.cells.get(column).and_then(|cell| cell.parse().ok()).is_some_and(|it: f64| it <= 1.0)
        };
        if axis.usual_unit == Unit::Percent && unit == 0.01 && self.rows.iter().all(is_fraction) {
            let title = self.title(column);
            warnings.push(format!(
                "{}: {title} is read as percent, like its axis; if it has fractions, set {}_unit=fraction",
                self.file, axis.letter
            ));
        }
        self.numbers(column, unit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plot::chart::Form;
    use crate::plot::measure::Measure;

    /// Returns the points in a figure of the mean latency against the replicas, in milliseconds, and the warnings.
    fn read(text: &str) -> Result<(Vec<(f64, f64)>, String), String> {
        let x = Quantity::new("replicas", Unit::Fraction, Form::Whole);
        let csv = "replicas,mean_ms,mean_low_ms,mean_high_ms\n".to_string();
        let chart = Chart::new(x, Quantity::latency(&[Measure::Mean], "latency"), Vec::new(), csv);

        let mut warnings = Vec::new();
        let axes = axes_of(&chart, [&None; 2], (1.0, 0.001));
        let points = Table::parse("a.csv", text)?.points(&axes, &mut warnings)?;
        let points = points.iter().map(|point| (point.x.middle, (point.y.middle * 1e6).round() / 1e3));
        Ok((points.collect(), warnings.join("\n")))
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
        for text in ["x,y,z\n0,,2\n1,3,4\n", "x,y\n0,5,2\n1,3\n", "x,y,z\n0,\"1,234\",a;b\n1,3,c\n"] {
            assert!(read(text).expect_err(text).starts_with("a.csv:2: "), "{text}");
        }
    }
}

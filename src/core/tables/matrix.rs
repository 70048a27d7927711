//! Tables of round-trip times: a matrix, or a list of pairs.

use super::keys::as_list;
use super::pairs::{self, DESTINATIONS, NO_ROUND_TRIPS, SOURCES, names_destinations, names_sources};
use super::words;
use crate::base::time::nanoseconds_of;
use crate::tables::cells::{self, Placeholders, is_missing, is_text, is_value, normalize, not_a_time};
use crate::tables::units::{Unit, symbol, unit_of_corner};
use crate::tables::words::has_word;
use crate::tables::{Flaw, Keys, Range, Reading, Row, Table, Values, doubts, names};
use std::time::Duration;

/// The longest time that is accepted, in nanoseconds: about eleven days.
const LONGEST: f64 = 1e15;
/// Milliseconds, in nanoseconds.
const DEFAULT_UNIT: u64 = 1_000_000;

const UNIQUE: &str = "expected a name that is not empty and not repeated";
const AS_LIST: &str =
    "a list of pairs needs a header such as from,to,ms; the key `columns` chooses among other names";

/// The times between regions, as the table has them.
#[derive(Debug)]
pub(crate) struct Matrix {
    pub(crate) regions: Vec<String>,
    /// By two regions. `None` if the time is missing.
    pub(crate) times: Vec<Vec<Option<Duration>>>,
}

/// The places of the times in a table of either shape.
#[derive(Default)]
struct Shape<'t> {
    regions: Vec<String>,
    cells: Vec<Cell<'t>>,
    /// The columns that are read.
    columns: Vec<usize>,
    units: Vec<(String, Unit)>,
}

/// A cell with the pair of regions that it belongs to.
struct Cell<'t> {
    line: usize,
    from: usize,
    to: usize,
    text: &'t str,
}

impl Matrix {
    /// Parses a table. `columns` is a key of the scenario, too.
    pub(crate) fn parse(
        text: &str,
        columns: Option<&[String; 3]>,
        keys: &Keys,
        reading: &mut Reading,
    ) -> Result<Matrix, Flaw> {
        let is_header = |row: &[String]| match columns {
            Some(columns) => columns.iter().all(|name| names::find(row, name).is_some()),
            None => row.len() > 2 && pairs::named_ends(row).is_some(),
        };
        let mut table = Table::parse(text, &is_header, reading)?;
        table.select(keys, reading)?;

        let list = match columns {
            Some([from, to, time]) => Some([table.column(from)?, table.column(to)?, table.column(time)?]),
            None => pairs::columns(&table)?,
        };
        if list.is_none() && table.header.cells.is_empty() {
            // The names of the regions are numbers.
            table.header = table.rows.remove(0);
        }
        table.check_width()?;
        reading.rows = table.rows.len();

        let name = table.header.cell(list.map_or(0, |[.., time]| time));
        if keys.is_one_way.is_none() {
            let mut one_way = table.title_texts();
            one_way.push((table.header.line, name));
            one_way.retain(|(_, text)| words::words(text).concat().contains("oneway"));
            reading.doubt(
                &one_way,
                "suggests delays in one direction",
                "set `one_way` to true, or to false for round trips",
            );
        }

        if let (Some([.., time]), None) = (list, columns) {
            // pandas writes the measure above its statistic.
            let mut others = vec![(table.header.line, name)];
            others.extend(table.cell_above(time));
            others.retain(|(_, text)| has_word(text, &NO_ROUND_TRIPS));
            reading.doubt(
                &others,
                "names no round-trip times",
                "set `columns` to those of both regions and the time",
            );
        }

        let mut shape = match list {
            Some(columns) => Shape::of_list(&table, columns, keys)?,
            None => Shape::of_matrix(&table, keys, reading)?,
        };
        shape.report_totals(&table, reading);
        shape.units.extend(table.common_units());
        let times = shape.times(&table, keys, reading)?;

        // The direction does not matter if no two directions differ.
        let differs = |cell: &Cell| {
            times[cell.from][cell.to].zip(times[cell.to][cell.from]).is_some_and(|(a, b)| a != b)
        };
        if list.is_none() && keys.is_transposed.is_none() && shape.cells.iter().any(differs) {
            report_transposed(&table, reading);
        }
        Ok(Matrix { regions: shape.regions, times })
    }
}

impl<'t> Shape<'t> {
    /// Returns the index of a region, which may be new.
    fn region(&mut self, name: &str) -> usize {
        self.regions.iter().position(|known| known == name).unwrap_or_else(|| {
            self.regions.push(name.to_string());
            self.regions.len() - 1
        })
    }

    fn of_list(
        table: &'t Table,
        columns @ [from, to, time]: [usize; 3],
        keys: &Keys,
    ) -> Result<Shape<'t>, Flaw> {
        let mut shape = Shape { columns: columns.to_vec(), units: table.units_of(time), ..Shape::default() };
        for row in &table.rows {
            if keys.ignores(row.cell(from)) || keys.ignores(row.cell(to)) {
                continue;
            }
            if row.cell(from).is_empty() || row.cell(to).is_empty() {
                return Err((row.line, "expected the names of two regions".to_string()));
            }
            let from = shape.region(row.cell(from));
            let to = shape.region(row.cell(to));
            shape.cells.push(Cell { line: row.line, from, to, text: row.cell(time) });
        }
        Ok(shape)
    }

    /// The rows can be in any order, and a region can have only a row or only a column.
    fn of_matrix(table: &'t Table, keys: &Keys, reading: &mut Reading) -> Result<Shape<'t>, Flaw> {
        let header = &table.header;
        let corner = corner_of(table);
        if header.cell(corner).parse::<f64>().is_ok() {
            let problem = format!("is taken for the corner of a matrix; {AS_LIST}");
            reading.warn_of(&[(header.line, header.cell(corner))], &problem);
        }

        let mut shape = Shape::default();
        shape
            .units
            .extend(unit_of_corner(header.cell(corner)).map(|unit| (header.cell(corner).to_string(), unit)));
        for column in
            table.columns(2).filter(|column| *column != corner && !keys.ignores(header.cell(*column)))
        {
            let name = header.cell(column);
            let has_remarks = table.cells(column).any(is_text) && !table.cells(column).any(is_value);
            if has_remarks && !table.cells(corner).any(|row| row == name) {
                continue;
            }
            if name.is_empty() || shape.region(name) < shape.columns.len() {
                return Err((header.line, format!("region `{name}`: {UNIQUE}")));
            }
            shape.columns.push(column);
            shape.units.extend(table.unit_below(column));
        }

        let mut rows: Vec<(usize, &str)> = Vec::new();
        for row @ Row { line, cells } in &table.rows {
            let name = row.cell(corner);
            let is_subheading = cells.len() == 1 && !header.cells.contains(&cells[0]);
            if is_subheading || keys.ignores(name) {
                continue;
            }
            if name.is_empty() || rows.iter().any(|(_, earlier)| *earlier == name) {
                return Err((*line, format!("row `{name}`: {UNIQUE} in a matrix; {AS_LIST}")));
            }
            rows.push((*line, name));

            let from = shape.region(name);
            for (to, column) in shape.columns.iter().enumerate() {
                let (from, to) = if keys.is_transposed == Some(true) { (to, from) } else { (from, to) };
                shape.cells.push(Cell { line: *line, from, to, text: row.cell(*column) });
            }
        }
        if shape.cells.is_empty() {
            let expected =
                "expected a header such as region,Oregon,Virginia or from,to,ms, and rows below it";
            return Err((header.line, format!("no times: {expected}")));
        }
        reading.rows = rows.len();
        check_rows(&rows, &shape.regions[..shape.columns.len()], reading);
        Ok(shape)
    }

    fn report_totals(&self, table: &Table, reading: &mut Reading) {
        let mut totals = Vec::new();
        for (region, name) in self.regions.iter().enumerate() {
            // pandas names its margins `All`.
            if !names::is_total(name) && !["All", "Avg", "Median", "Totals"].contains(&name.as_str()) {
                continue;
            }
            let first = self.cells.iter().find(|cell| cell.from == region || cell.to == region);
            let line = match first {
                Some(cell) if !table.header.cells.contains(name) => cell.line,
                _ => table.header.line,
            };
            totals.push((line, name.as_str()));
        }

        let list = as_list(totals.iter().map(|(_, name)| *name));
        reading.doubt(
            &totals,
            "looks like a total",
            &format!("set `ignore = {list}`, or rename it if it is a region"),
        );
    }

    fn times(
        &self,
        table: &Table,
        keys: &Keys,
        reading: &mut Reading,
    ) -> Result<Vec<Vec<Option<Duration>>>, Flaw> {
        let decimal_mark = table.decimal_mark(&self.columns);
        let has_bare = self.cells.iter().any(|cell| cells::is_bare(cell.text, decimal_mark));
        let stated = if has_bare { &self.units[..] } else { &[] };
        let agreed = table.agreed_unit(stated, keys.unit.map(nanoseconds_of), reading);
        if has_bare && agreed.is_none() {
            doubts::report_stray_units(table, &self.columns, DEFAULT_UNIT, reading);
        }
        let unit = agreed.unwrap_or(DEFAULT_UNIT);

        let mut times = vec![vec![None; self.regions.len()]; self.regions.len()];
        let mut placeholders = Placeholders::default();
        let mut missing = Vec::new();
        for &Cell { line, from, to, text } in &self.cells {
            if keys.is_missing(text) {
                continue;
            }
            if is_missing(text) {
                if from != to && !text.is_empty() {
                    missing.push((line, text));
                }
                continue;
            }

            let time = parse_time(text, decimal_mark, unit).map_err(|problem| (line, problem))?;
            if times[from][to].replace(time).is_some() {
                let pair = format!("from {} to {}", self.regions[from], self.regions[to]);
                let advice = "`where` can select rows, and `columns` the columns of the regions";
                return Err((line, format!("a second time {pair}: expected one; {advice}")));
            }
            if time.is_zero() && from != to {
                placeholders.suspect(line, text, 0.0);
            } else {
                placeholders.add(line, text, time.as_secs_f64());
            }
        }

        placeholders.report(keys, reading);
        reading.warn_of(&missing, "is a missing value, so the time of the other direction applies");
        reading.values.push(Values {
            columns: self.columns.iter().map(|column| table.label(*column)).collect(),
            units: vec![if has_bare { symbol(unit) } else { "durations" }],
            range: Range::of_durations(times.iter().flatten().flatten().copied()),
        });
        Ok(times)
    }
}

/// Returns the column of a matrix that names its rows.
fn corner_of(table: &Table) -> usize {
    let names_regions = |column: &usize| {
        table.cells(*column).any(|cell| is_text(cell) && table.header.cells.contains(&cell.to_string()))
    };
    (0..table.width()).find(names_regions).unwrap_or(0)
}

/// Refuses a matrix if the label of its rows is like `dst` or `to \ from`.
fn report_transposed(table: &Table, reading: &mut Reading) {
    // pandas can put that label in a row of its own, and the label of the columns in the corner.
    let is_label =
        |row: &&Row| matches!(&row.cells[..], [name] if names_sources(name) || names_destinations(name));
    let row = table.rows.first().filter(is_label).unwrap_or(&table.header);
    let label = row.cell(corner_of(table));

    let words = words::words(label);
    let mut from_destination = words.iter().skip_while(|word| !DESTINATIONS.contains(&word.as_str()));
    let has_source_second = from_destination.any(|word| SOURCES.contains(&word.as_str()));
    if has_source_second || names_destinations(label) {
        let keys = "set `rows` to \"destinations\" or \"sources\"";
        reading.doubt(&[(row.line, label)], "suggests that the rows are the destinations", keys);
    }
}

/// Refuses a row that matches no column, if the matrix is meant to be square. Other shapes only get a warning.
fn check_rows(rows: &[(usize, &str)], columns: &[String], reading: &mut Reading) {
    let unmatched =
        Vec::from_iter(rows.iter().copied().filter(|(_, row)| !columns.iter().any(|column| column == row)));
    let Some((line, name)) = unmatched.first() else { return };
    let without_row =
        Vec::from_iter(columns.iter().filter(|column| !rows.iter().any(|(_, row)| row == column)));

    // A triangle without its diagonal lacks one row and one column, at opposite ends.
    let names = rows.iter().map(|(_, name)| *name);
    let is_triangle = names.clone().skip(1).eq(&columns[..columns.len() - 1])
        || names.take(rows.len() - 1).eq(&columns[1..]);
    let is_square = rows.len() == columns.len() && unmatched.len() < rows.len() && !is_triangle;

    let mut meant = without_row.iter().find(|column| column.eq_ignore_ascii_case(name));
    if is_square {
        meant = meant.or(without_row.first());
    }
    match meant {
        Some(column) => {
            let problem = format!(
                "row `{name}` matches no column, and column `{column}` no row: expected the same names"
            );
            reading.refusals.push((*line, problem));
        }
        None => reading.warn_of(&unmatched, "matches no column, so this row is a further region"),
    }
}

/// Parses a time such as `81`, `2E+00` or `0.08 s`. `unit` is that of a bare number.
fn parse_time(cell: &str, decimal_mark: char, unit: u64) -> Result<Duration, String> {
    let text = normalize(cell, decimal_mark)?;
    let bare = text.parse::<f64>().ok().map(|number| number * unit as f64);
    match bare.or_else(|| cells::duration(&text).map(|time| time as f64)) {
        Some(time @ 0.0..=LONGEST) => Ok(Duration::from_nanos(time.round() as u64)),
        _ => Err(not_a_time(cell, &format!("a round trip such as 81 or 0.25ms; {AS_LIST}"))),
    }
}

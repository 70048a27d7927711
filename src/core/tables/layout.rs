//! Divides the rows of a file into titles, header, units, data and remarks.

use super::cells::{
    as_suffix, duration, has_decimal_comma, is_address, is_date, is_grouped, is_missing, is_text, is_value,
};
use super::keys::{Condition, Keys, as_list};
use super::names::{self, JOIN, is_total, stem};
use super::reading::{Flaw, Reading};
use super::split::{Row, SAMPLE, rows_and_separator};
use super::units::{
    Unit, has_factor, is_fallback, is_unit, symbol, unit_of_name, unit_of_title, unit_of_word,
};
use std::collections::BTreeSet;

/// The max number of values that an error lists.
const MAX_LISTED: usize = 12;

/// A table with at least one row of data.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Table {
    /// The names of the columns. Without a header, it has no cells, and the line of the first row.
    pub header: Row,
    /// The data.
    pub rows: Vec<Row>,
    pub(super) titles: Vec<Row>,
    /// The comments and notes below the header.
    pub(super) remarks: Vec<Row>,
    /// A row of units below the header.
    units: Option<Row>,
    separator: u8,
}

impl Table {
    /// Parses the text of a file. `is_header` recognizes the names that the caller expects; other headers are found by their shape.
    pub fn parse(
        text: &str,
        is_header: &dyn Fn(&[String]) -> bool,
        reading: &mut Reading,
    ) -> Result<Table, Flaw> {
        if let Some(format) = other_format(text) {
            return Err((1, format!("this is {format}: expected a table in CSV")));
        }
        let (mut rows, mut separator) = rows_and_separator(text);
        rows.retain(|row| !row.cells[0].starts_with("```") && !row.cells[0].starts_with("sep="));
        if rows.is_empty() {
            return Err((1, "the table is empty".to_string()));
        }
        let has_header = rows.iter().take(SAMPLE).any(|row| is_header(&row.cells));
        if !has_header && has_spaced_cells(&rows) {
            split_at_spaces(&mut rows);
            separator = b' ';
        }

        let sample = &rows[..rows.len().min(SAMPLE)];
        let expected = sample.iter().position(|row| is_header(&row.cells));
        let header = expected.or_else(|| find_header(sample));
        let start = header.or_else(|| sample.iter().position(has_value)).unwrap_or(0);
        let titles = Vec::from_iter(rows.drain(..start));
        let header = match header {
            Some(_) => rows.remove(0),
            None => Row { line: rows[0].line, cells: Vec::new() },
        };

        // In a single column, a title of one word and a header look like a header and a bad value.
        if let ([name], Some(title), None) = (&header.cells[..], titles.last(), expected)
            && !title.cell(0).contains(' ')
        {
            reading.warn_of(
                &[(header.line, name)],
                "is taken for the header, and the line above it for a title",
            );
        }

        let mut table = Table { header, rows, titles, remarks: Vec::new(), units: None, separator };
        table.take_units();
        table.remove_remarks(reading);
        if table.rows.is_empty() {
            return Err((table.header.line, "no rows of values below the header".to_string()));
        }
        table.report_doubtful_points(reading);
        table.report_hidden_gaps(reading);
        Ok(table)
    }

    /// Between spaces, an empty cell cannot be seen, so the cells after it move to the left.
    fn report_hidden_gaps(&self, reading: &mut Reading) {
        if self.separator != b' ' {
            return;
        }
        let width = self.width();
        let short = self.rows.iter().filter(|row| row.cells.len() < width);
        reading.warn_of(
            &Vec::from_iter(short.map(|row| (row.line, row.cell(0)))),
            "begins a short row, whose last cells are taken to be empty; between spaces, write `-` for an empty cell",
        );
    }

    /// Where spreadsheets separate cells by semicolons, `80.500` usually means 80500.
    fn report_doubtful_points(&self, reading: &mut Reading) {
        if self.separator != b';' {
            return;
        }
        let cells = self.rows.iter().flat_map(|row| row.cells.iter().map(|cell| (row.line, cell.as_str())));
        let decimals =
            Vec::from_iter(cells.filter(|(_, cell)| cell.contains('.') && cell.parse::<f64>().is_ok()));
        if decimals.iter().all(|(_, cell)| is_grouped(cell, '.')) {
            reading
                .warn_of(&decimals, "is read with a decimal point; if that separates thousands, remove it");
        }
    }

    fn take_units(&mut self) {
        if self.rows.first().is_some_and(|row| has_only_units(row) && !self.is_named_like_column(row)) {
            self.units = Some(self.rows.remove(0));
        }
    }

    /// Such a row is part of a matrix, even if it has no values.
    fn is_named_like_column(&self, row: &Row) -> bool {
        !row.cells[0].is_empty() && self.header.cells.contains(&row.cells[0])
    }

    /// Removes comments, and the totals and notes below the data.
    fn remove_remarks(&mut self, reading: &mut Reading) {
        self.remarks.extend(self.rows.extract_if(.., |row| is_comment(row)));

        let last = self.rows.iter().rposition(|row| !is_footer(row) || self.is_named_like_column(row));
        let footer = self.rows.split_off(last.map_or(0, |last| last + 1));
        let cells = Vec::from_iter(footer.iter().map(|row| (row.line, row.cell(0))));
        reading.warn_of(&cells, "is taken for a remark, so its row is left out");
        self.remarks.extend(footer);
    }

    /// Joins the cells below a single name, where a comma separates nothing: `10:15:00,500`.
    pub fn join_single_column(&mut self) {
        if self.header.cells.is_empty()
            && let Some(name) = self.titles.pop_if(|title| title.cells.len() == 1)
        {
            self.header = name;
        }
        if self.header.cells.len() == 1 && self.separator == b',' {
            for row in self.rows.iter_mut().filter(|row| row.cells.len() > 1) {
                row.cells = vec![row.cells.join(",")];
            }
        }
    }

    /// Refuses rows that are longer than the header: `0,5,81` below `x,y` must not become 0 and 5.
    pub fn check_width(&self) -> Result<(), Flaw> {
        let width = self.width();
        let Some(row) = self.rows.iter().find(|row| row.cells.len() > width) else { return Ok(()) };
        let advice = "name each column, and put cells with separators in quotes";
        Err((row.line, format!("more cells than the header has names: {advice}")))
    }

    pub(crate) fn width(&self) -> usize {
        match self.header.cells.len() {
            0 => self.rows.iter().map(|row| row.cells.len()).max().unwrap_or_default(),
            names => names,
        }
    }

    /// Returns the columns. If there are more than `needed`, leaves out the row numbers that pandas and R write first.
    pub fn columns(&self, needed: usize) -> std::ops::Range<usize> {
        let has_index = self.header.cells.len() > needed
            && ["", "Unnamed: 0"].contains(&self.header.cell(0))
            && self.cells(0).all(|cell| cell.parse::<u64>().is_ok());
        usize::from(has_index)..self.width()
    }

    /// Returns the column that has a name.
    pub fn column(&self, name: &str) -> Result<usize, Flaw> {
        names::find(&self.header.cells, name).ok_or_else(|| {
            let known = match self.header.cells.join(", ") {
                names if names.is_empty() => "in a table without a header".to_string(),
                names => format!("among {names}"),
            };
            (self.header.line, format!("no column \"{name}\" {known}"))
        })
    }

    /// Returns what messages call a column.
    pub(crate) fn label(&self, column: usize) -> String {
        match self.header.cell(column) {
            "" => format!("column {}", column + 1),
            name => format!("`{name}`"),
        }
    }

    pub(crate) fn cells(&self, column: usize) -> impl Iterator<Item = &str> {
        self.rows.iter().map(move |row| row.cell(column))
    }

    /// Returns the text of each title, with its line.
    pub(crate) fn title_texts(&self) -> Vec<(usize, &str)> {
        self.titles.iter().map(|title| (title.line, title.cell(0))).collect()
    }

    /// Returns the cell above the name of a column, with its line.
    pub(crate) fn cell_above(&self, column: usize) -> Option<(usize, &str)> {
        self.titles.last().map(|title| (title.line, title.cell(column)))
    }

    /// Keeps the rows that meet the conditions of the key `where`.
    pub fn select(&mut self, keys: &Keys, reading: &mut Reading) -> Result<(), Flaw> {
        let mut conditions = Vec::new();
        for (name, condition) in &keys.conditions {
            conditions.push((self.column(name)?, condition));
        }
        for (name, &(column, _)) in keys.conditions.keys().zip(&conditions) {
            self.report_near_misses(name, column, &conditions, reading);
        }

        for (name, &(column, condition)) in keys.conditions.keys().zip(&conditions) {
            self.check_all_occur(name, column, condition)?;
            self.rows.retain(|row| condition.matches(row.cell(column)));
        }
        Ok(())
    }

    fn check_all_occur(&self, name: &str, column: usize, condition: &Condition) -> Result<(), Flaw> {
        // A list may have further spellings of a text, which this table lacks.
        let has_match = self.cells(column).any(|cell| condition.matches(cell));
        let is_absent = |text: &&String| {
            let wanted = Condition::Text(text.to_string());
            !self.cells(column).any(|cell| wanted.matches(cell) || has_match && wanted.nearly_matches(cell))
        };
        let Some(text) = condition.texts().iter().find(is_absent) else { return Ok(()) };

        let known = BTreeSet::from_iter(self.cells(column));
        let more = if known.len() > MAX_LISTED { ", ..." } else { "" };
        let listed = Vec::from_iter(known.into_iter().take(MAX_LISTED)).join(", ");
        Err((self.header.line, format!("no row where {name} is \"{text}\": expected one of {listed}{more}")))
    }

    /// Refuses rows that only another spelling in this column keeps from being selected.
    fn report_near_misses(
        &self,
        name: &str,
        column: usize,
        all: &[(usize, &Condition)],
        reading: &mut Reading,
    ) {
        let Some((_, condition)) = all.iter().find(|(other, _)| *other == column) else { return };
        let is_near = |row: &&Row| {
            all.iter().all(|(at, it)| it.matches(row.cell(*at)) || it.nearly_matches(row.cell(*at)))
        };
        let missed = self.rows.iter().filter(|row| !condition.matches(row.cell(column))).filter(is_near);
        let cells = Vec::from_iter(missed.map(|row| (row.line, row.cell(column))));

        let wanted = condition.texts().iter().map(String::as_str);
        let exact = as_list(wanted.clone());
        let both = as_list(wanted.chain(cells.iter().map(|(_, cell)| *cell)));
        reading.doubt(
            &cells,
            &format!("in {} nearly matches `where`", self.label(column)),
            &format!("there, set {name} to {both} to read such rows, or to {exact} to leave them out"),
        );
    }

    /// Returns the column that has a name. For a name such as `date + time`, it adds a column that joins these.
    pub fn joined_column(&mut self, name: &str) -> Result<usize, Flaw> {
        if names::find(&self.header.cells, name).is_some() {
            return self.column(name);
        }
        let parts: Vec<usize> = name.split(JOIN).map(|part| self.column(part)).collect::<Result<_, _>>()?;

        let width = self.width();
        for row in &mut self.rows {
            let mut cells = vec![row.cell(parts[0])];
            cells.extend(parts[1..].iter().map(|part| as_suffix(row.cell(*part))));
            let joined =
                if cells.iter().any(|cell| is_missing(cell)) { String::new() } else { cells.join(" ") };
            row.cells.resize(width, String::new());
            row.cells.push(joined);
        }
        self.header.cells.push(name.to_string());
        Ok(width)
    }

    /// Empties the cells of a column that pass a test.
    pub(super) fn clear(&mut self, column: usize, test: impl Fn(&str) -> bool) {
        let cells = self.rows.iter_mut().filter_map(|row| row.cells.get_mut(column));
        cells.filter(|cell| test(cell)).for_each(String::clear);
    }

    /// Leaves out the rows that have no value in a column, with a warning.
    pub(crate) fn require(&mut self, column: usize, reading: &mut Reading) -> Result<(), Flaw> {
        let label = self.label(column);
        let missing = Vec::from_iter(self.rows.extract_if(.., |row| is_missing(row.cell(column))));
        if self.rows.is_empty() {
            return Err((self.header.line, format!("{label} has no values")));
        }

        let cells = Vec::from_iter(missing.iter().map(|row| (row.line, row.cell(column))));
        reading.warn_of(&cells, &format!("in {label} is a missing value, so its row is left out"));
        Ok(())
    }

    /// Returns the decimal mark of the numbers in these columns.
    pub(crate) fn decimal_mark(&self, columns: &[usize]) -> char {
        // If commas separate the columns, text in quotes says nothing about the numbers in others.
        let mut telling =
            (0..self.width()).filter(|column| self.separator != b',' || columns.contains(column));
        if telling.any(|column| self.cells(column).any(has_decimal_comma)) { ',' } else { '.' }
    }

    /// Returns the units that the name of a column and the row of units state, each with its text.
    pub(crate) fn units_of(&self, column: usize) -> Vec<(String, Unit)> {
        let name = self.header.cell(column);
        let named = unit_of_name(name).map(|unit| (name.to_string(), unit));
        named.into_iter().chain(self.unit_below(column)).collect()
    }

    pub(crate) fn unit_below(&self, column: usize) -> Option<(String, Unit)> {
        let cell = self.units.as_ref()?.cell(column);
        Some((cell.to_string(), unit_of_name(&format!("({cell})"))?))
    }

    /// Returns the units that belong to no single column: that of a title, and those in a column `unit`.
    pub(crate) fn common_units(&self) -> Vec<(String, Unit)> {
        let titles = self.titles.iter().map(|row| row.cells.join(" "));
        let stated = titles.filter_map(|title| unit_of_title(&title).map(|unit| (title, unit)));
        let mut units = Vec::from_iter(stated.min_by_key(|(_, unit)| is_fallback(unit)));
        for cell in self.cells_of_units() {
            units.extend(unit_of_word(cell).map(|unit| (cell.to_string(), unit)));
        }
        units
    }

    /// Returns the different texts in the columns named `unit`.
    pub(super) fn cells_of_units(&self) -> BTreeSet<&str> {
        let has_units =
            |column: &usize| ["unit", "units"].contains(&stem(self.header.cell(*column)).concat().as_str());
        let cells = (0..self.width()).filter(has_units).flat_map(|column| self.cells(column));
        cells.filter(|cell| !is_missing(cell)).collect()
    }

    /// Returns the nanoseconds in the unit of time on which the `stated` units and the scenario's `key` agree.
    pub(crate) fn agreed_unit(
        &self,
        stated: &[(String, Unit)],
        key: Option<u64>,
        reading: &mut Reading,
    ) -> Option<u64> {
        let mut agreed = key.map(|unit| ("unit", unit));
        for (text, unit) in stated {
            let problem = match (unit, agreed) {
                (Unit::Time(unit), _) if key.is_none() && has_factor(text, *unit) => {
                    agreed = agreed.or(Some((text, *unit)));
                    unknown_unit(text)
                }
                (Unit::Time(unit), Some((source, other))) if *unit != other => {
                    format!(
                        "contradictory units: `{text}` says {}, but `{source}` says {}; a column has one unit, unless its cells are like 5ms",
                        symbol(*unit),
                        symbol(other)
                    )
                }
                (Unit::Time(unit), _) => {
                    agreed = Some((text, *unit));
                    continue;
                }
                // The key explains a name such as `tempo (secondi)`.
                (Unit::Unknown(_), _) if key.is_some() => continue,
                _ => unknown_unit(text),
            };
            reading.refusals.push((self.header.line, problem));
        }
        agreed.map(|(_, unit)| unit)
    }
}

pub(super) fn unknown_unit(text: &str) -> String {
    format!(
        "unknown unit of time in `{text}`: expected d, h, min, s, ms, us or ns there, or in the key `unit` unless this is a curve"
    )
}

/// Names a format of text that is no CSV.
fn other_format(text: &str) -> Option<&'static str> {
    let text = text.trim_start_matches('\u{feff}').trim();
    // The dates in a web server's log also begin with a bracket.
    let is_array = text.strip_prefix('[').is_some_and(|rest| {
        rest.trim_start().starts_with(['{', '[', '"'])
            || rest.chars().all(|c| c.is_ascii_digit() || c.is_whitespace() || ".,]".contains(c))
    });
    match text.chars().next()? {
        '{' if text.contains("\":") => Some("JSON"),
        '[' if is_array => Some("JSON"),
        '<' if text.contains("</") => Some("HTML or XML"),
        '|' => Some("Markdown"),
        '#' if text.contains("\n#Fields: ") => Some("a log in the W3C's extended format"),
        _ => None,
    }
}

fn has_spaced_cells(rows: &[Row]) -> bool {
    let sample = &rows[..rows.len().min(SAMPLE)];
    let mut data = sample.iter().filter(|row| !is_comment(row));
    let has_cells = data.clone().next_back().is_some_and(|last| is_spaced(last.cell(0)));
    has_cells && !data.any(|row| row.cells.len() > 1 || row.cell(0).parse::<f64>().is_ok())
}

/// NumPy and gnuplot separate cells by spaces, and begin a header with `#`.
fn split_at_spaces(rows: &mut [Row]) {
    let mut is_below_header = false;
    for row in rows {
        let line = row.cells.join(",");
        let is_remark =
            is_comment(row) && (is_below_header || line == "#" || line.split_whitespace().any(is_value));
        if !is_remark {
            row.cells = line.trim_start_matches("# ").split_whitespace().map(str::to_string).collect();
            is_below_header |= has_value(row);
        }
    }
}

/// Tells `3 20.5` from a date or a duration that has spaces.
fn is_spaced(line: &str) -> bool {
    let ends_with_value = line.rsplit_once(' ').is_some_and(|(_, last)| is_value(last));
    let has_colon = line.split_whitespace().any(|word| word.contains(':') && !is_address(word));
    ends_with_value && !has_colon && !is_date(line) && duration(line).is_none()
}

fn is_comment(row: &Row) -> bool {
    row.cells[0].starts_with("# ") || row.cells == ["#"]
}

fn is_footer(row: &Row) -> bool {
    let first = row.cell(0);
    is_total(first) || (row.cells.len() == 1 && is_text(first))
}

fn has_value(row: &Row) -> bool {
    !is_comment(row) && row.cells.iter().any(|cell| is_value(cell))
}

fn has_only_units(row: &Row) -> bool {
    row.cells.iter().all(|cell| is_unit(cell))
}

/// Ranks a row by the number of columns that it names, and then by further signs of a header.
fn rank_as_header(row: &Row, width: usize) -> (usize, [bool; 4]) {
    // The corner of a matrix can be empty.
    let names = 1 + row.cells[1..].iter().filter(|cell| !is_missing(cell)).count();
    let has_text = row.cells.iter().any(|cell| is_text(cell));

    // `about 12` is a bad value, which must get an error.
    let has_number = row.cells.iter().any(|cell| cell.split_whitespace().any(is_value));
    (names.min(width), [has_text, !is_comment(row), !has_only_units(row), !has_number])
}

/// Returns the row above the data that names the most columns.
fn find_header(rows: &[Row]) -> Option<usize> {
    let mut widths = Vec::from_iter(rows.iter().filter(|row| has_value(row)).map(|row| row.cells.len()));
    widths.sort_unstable();
    let Some(&width) = widths.get(widths.len() / 2) else {
        return rows.iter().position(|row| row.cells.len() > 1).or(Some(0));
    };

    // A shorter row with a value can be a title, such as `Exported,2026-12-24`.
    let first = rows.iter().position(|row| has_value(row) && row.cells.len() >= width)?;
    let candidates = (0..first).filter(|at| !has_value(&rows[*at]) && rows[*at].cells.len() >= width.min(2));
    let best = candidates.max_by_key(|at| rank_as_header(&rows[*at], width));
    if best.is_some() {
        return best;
    }

    // Names can be numbers, as in `x,y,95 %` or in `,0` from pandas. Then another name is above a value.
    let next = rows.get(first + 1)?;
    let mut above_values = rows[first].cells.iter().zip(&next.cells).filter(|(_, below)| is_value(below));
    if rows[first].cells[0].is_empty()
        || above_values.any(|(name, _)| is_text(name) && !name.split_whitespace().any(is_value))
    {
        return Some(first);
    }
    None
}

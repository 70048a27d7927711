//! Splits a text into rows and cells, which commas, semicolons or tabs separate.

use csv_core::{ReadRecordResult, ReaderBuilder};

/// A row of a table that is not empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The line on which the row begins, counted from one.
    pub line: usize,
    /// The cells, without quotes and surrounding spaces. Empty cells at the end are left out.
    pub cells: Vec<String>,
}

impl Row {
    /// Returns a cell, which is empty beyond the end of the row.
    pub fn cell(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", String::as_str)
    }
}

/// In the order of preference if a table can be read in several ways: `0,5;81,2` has two cells.
const SEPARATORS: [u8; 3] = *b"\t;,";

/// The number of lines that determine the separator and the header.
pub(super) const SAMPLE: usize = 100;

/// Returns the rows of a table. The separator is the one that occurs in the most consecutive lines.
pub fn rows(text: &str) -> Vec<Row> {
    rows_and_separator(text).0
}

/// Returns the [`rows`] of a table, and their separator.
pub(super) fn rows_and_separator(text: &str) -> (Vec<Row>, u8) {
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
    let sample: String = text.split_inclusive('\n').take(SAMPLE).collect();
    let unquoted: String = sample.split('"').step_by(2).collect();
    let lines = Vec::from_iter(unquoted.lines().filter(|line| !line.trim().is_empty()));

    // Of equal elements, `max_by_key` returns the last one.
    let separator = SEPARATORS.iter().rev().max_by_key(|separator| {
        lines.split(|line| !line.as_bytes().contains(separator)).map(<[_]>::len).max()
    });
    let separator = *separator.unwrap_or(&b',');
    (split(&text, separator), separator)
}

fn split(text: &str, separator: u8) -> Vec<Row> {
    let mut reader = ReaderBuilder::new().delimiter(separator).build();
    let (mut rest, mut line) = (text.as_bytes(), 1);
    let (mut content, mut ends) = (vec![0; 1024], vec![0; 64]);
    let (mut length, mut count) = (0, 0);
    let mut rows = Vec::new();
    loop {
        if length == 0 && count == 0 {
            let blank = rest.iter().take_while(|byte| **byte == b'\n').count();
            (rest, line) = (&rest[blank..], line + blank);
        }
        let (result, read, written, ended) =
            reader.read_record(rest, &mut content[length..], &mut ends[count..]);
        let passed = rest[..read].iter().filter(|byte| **byte == b'\n').count();
        (rest, length, count) = (&rest[read..], length + written, count + ended);
        match result {
            // The next call has no input, which ends the last record.
            ReadRecordResult::InputEmpty => {}
            ReadRecordResult::OutputFull => content.resize(2 * content.len(), 0),
            ReadRecordResult::OutputEndsFull => ends.resize(2 * ends.len(), 0),
            ReadRecordResult::Record => {
                let starts = [0].into_iter().chain(ends[..count].iter().copied());
                let cell = |(start, end): (usize, &usize)| {
                    String::from_utf8_lossy(&content[start..*end]).trim().to_string()
                };
                let mut cells: Vec<String> = starts.zip(&ends[..count]).map(cell).collect();
                let filled = cells.iter().rposition(|cell| !cell.is_empty()).map_or(0, |last| last + 1);
                cells.truncate(filled);
                if !cells.is_empty() {
                    rows.push(Row { line, cells });
                }
                (length, count) = (0, 0);
            }
            ReadRecordResult::End => return rows,
        }
        line += passed;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_is_the_same_however_it_is_exported() {
        let expected = vec![
            Row { line: 1, cells: ["site", "Köln", "East, US"].map(String::from).to_vec() },
            Row { line: 2, cells: ["Köln", "0,5", "81"].map(String::from).to_vec() },
        ];
        for text in [
            "site;Köln;East, US\nKöln;0,5;81\n",
            "site\tKöln\tEast, US\nKöln\t0,5\t81",
            "\u{feff}site,Köln,\"East, US\"\r\nKöln,\"0,5\",81\r\n",
            "\"site\",\"Köln\",\"East, US\",\r\"Köln\",\"0,5\",\"81\",\r,,,\r",
            "site ; Köln ; East, US;;\n Köln;0,5;81;;\n;;;;\n\n",
        ] {
            assert_eq!(rows(text), expected, "{text}");
        }
    }

    #[test]
    fn a_row_has_the_line_on_which_it_begins() {
        let lines = |text: &str| rows(text).iter().map(|row| row.line).collect::<Vec<_>>();
        assert_eq!(lines("\n\na,b\n\n\"c\nd\",e\n,\nf,g"), [3, 5, 8]);
        assert_eq!(lines(""), []);
        assert_eq!(rows("time,\n"), [Row { line: 1, cells: vec!["time".to_string()] }]);
    }

    #[test]
    fn rows_and_cells_can_be_long() {
        let cells: Vec<String> = (0..3_000).map(|cell| "x".repeat(cell % 7 + 1)).collect();
        let text = format!("{}\n{}", cells.join(","), "y".repeat(100_000));
        let read: Vec<Vec<String>> = rows(&text).into_iter().map(|row| row.cells).collect();
        assert_eq!(read, [cells, vec!["y".repeat(100_000)]]);
    }
}

//! Reference curves: a formula, or the points of a CSV file.

use super::formula::evaluate;
use super::values::Parse;
use crate::base::sort::ColdSort;
use crate::base::table::rows_and_separator;

/// A dashed curve to compare with, in the units of the axes.
#[derive(Clone, Debug, PartialEq)]
pub struct Reference {
    pub(super) label: String,
    pub(super) source: Source,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Source {
    Formula(String),
    Points(Vec<(f64, f64)>),
    /// A file that is not read yet.
    File(String),
}

impl Reference {
    /// Creates a curve from a formula of `x`, such as `100 / (1 - x)`. Drawing fails if it is invalid.
    pub fn formula(label: &str, formula: &str) -> Reference {
        Reference { label: label.to_string(), source: Source::Formula(formula.to_string()) }
    }

    /// Creates a curve through points.
    pub fn points(label: &str, points: impl IntoIterator<Item = (f64, f64)>) -> Reference {
        Reference { label: label.to_string(), source: Source::Points(points.into_iter().collect()) }
    }

    /// Reads its file, if it has one: x and y in the first two columns, below any lines of text.
    pub(super) fn read(
        &mut self,
        read: &mut dyn FnMut(&str) -> Result<String, String>,
    ) -> Result<(), String> {
        let Source::File(file) = &self.source else { return Ok(()) };
        let (rows, separator) = rows_and_separator(&read(file)?);
        // Where semicolons separate cells, a comma is the decimal mark.
        let mark = if separator == b';' { "," } else { "." };
        let number = |cell: &String| cell.replace(mark, ".").parse().ok().filter(|it: &f64| it.is_finite());
        let is_text = |cell: &String| !cell.starts_with(|c: char| c.is_ascii_digit() || "+-.".contains(c));
        let mut points = Vec::new();
        let (headers, rows) =
            rows.split_at(rows.iter().take_while(|row| row.cells.iter().take(2).all(is_text)).count());
        let width = headers.iter().map(|header| header.cells.len()).max().filter(|width| *width > 1);
        for row in rows {
            // `0,5,81` below `x,y` has a decimal comma, and must not become the point (0, 5).
            let surplus = width.and_then(|width| row.cells.get(width));
            if separator == b',' && surplus.and_then(number).is_some() {
                return Err(format!(
                    "{file}:{}: more numbers than the header has names; write numbers without commas, or name each column",
                    row.line
                ));
            }
            let [Some(x), Some(y)] = Vec::from_iter(row.cells.iter().take(2).map(number))[..] else {
                return Err(format!(
                    "{file}:{}: expected two numbers, x and y, not `{}`",
                    row.line,
                    row.cells.join(" | ")
                ));
            };
            points.push((x, y));
        }
        if points.len() < 2 {
            return Err(format!("{file}: expected at least two rows of x and y"));
        }
        points.cold_sort_by(|a, b| a.0.total_cmp(&b.0));
        self.source = Source::Points(points);
        Ok(())
    }
}

/// Without a label, the formula or the file is its own.
impl Parse for Reference {
    fn parse(texts: &[&str]) -> Result<Reference, String> {
        let text = String::parse(texts)?;
        let (label, source) = text.rsplit_once(": ").or(text.rsplit_once(':')).unwrap_or((&text, &text));
        let (label, source) = (label.trim(), source.trim());
        match [".csv", ".tsv", ".txt"].iter().any(|end| source.to_lowercase().ends_with(end)) {
            true => Ok(Reference { label: label.to_string(), source: Source::File(source.to_string()) }),
            false => evaluate(source, 1.0).map(|_| Reference::formula(label, source)),
        }
    }
}

impl From<Reference> for Vec<Reference> {
    fn from(reference: Reference) -> Vec<Reference> {
        vec![reference]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Source, String> {
        let mut reference = Reference::parse(&["a.csv"])?;
        reference.read(&mut |_| Ok(text.to_string())).map(|()| reference.source)
    }

    #[test]
    fn further_columns_may_hold_anything() {
        for text in ["x,y,95 %,note\n0.5,2,,a; b\n1,3,7\n", "0,5;2;first\n1;3;;4\n"] {
            assert_eq!(read(text), Ok(Source::Points(vec![(0.5, 2.0), (1.0, 3.0)])), "{text}");
        }
    }

    #[test]
    fn further_columns_do_not_hide_bad_numbers() {
        for text in ["x,y,z\n0,,2\n1,3,4\n", "x,y\n0,5,2\n1,3\n", "x,y,z\n0,\"1,234\",a;b\n1,3,c\n"] {
            assert!(read(text).expect_err(text).starts_with("a.csv:2: "), "{text}");
        }
    }
}

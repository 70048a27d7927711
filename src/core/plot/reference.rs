//! Reference curves: a formula, or the points of a CSV file.

use super::formula::evaluate;
use super::values::Parse;
use crate::base::table::rows;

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

    /// Reads its file, if it has one: two columns of numbers, below any lines of text.
    pub(super) fn read(
        &mut self,
        read: &mut dyn FnMut(&str) -> Result<String, String>,
    ) -> Result<(), String> {
        let Source::File(file) = &self.source else { return Ok(()) };
        let text = read(file)?;
        // Where semicolons separate cells, a comma is the decimal mark.
        let mark = if text.contains(';') { "," } else { "." };
        let number = |cell: &String| cell.replace(mark, ".").parse().ok().filter(|it: &f64| it.is_finite());
        let is_text = |cell: &String| !cell.starts_with(|c: char| c.is_ascii_digit() || "+-.".contains(c));
        let mut points = Vec::new();
        for row in rows(&text).iter().skip_while(|row| row.cells.iter().all(is_text)) {
            let [Some(x), Some(y)] = Vec::from_iter(row.cells.iter().map(number))[..] else {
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
        points.sort_by(|a, b| a.0.total_cmp(&b.0));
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

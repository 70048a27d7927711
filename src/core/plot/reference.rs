//! Reference curves: a formula, or the points of a CSV file.

use super::reference_table::ReferenceTable;
use super::values::Parse;
use crate::base::formula::{Amount, evaluate};
use crate::tables::times::Clock;

/// These tell a file from a formula. The reader names the formats that it does not support.
const EXTENSIONS: [&str; 12] =
    [".csv", ".tsv", ".txt", ".dat", ".xlsx", ".xls", ".ods", ".json", ".html", ".parquet", ".gz", ".zip"];

/// A dashed curve to compare with, in the units of the axes.
#[derive(Clone, Debug, PartialEq)]
pub struct Reference {
    pub(super) label: String,
    pub(super) source: CurveData,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum CurveData {
    Formula(String),
    Points(Vec<(f64, f64)>),
    Table(Box<ReferenceTable>),
    /// A file that is not read yet.
    File(String),
}

impl Reference {
    /// Creates a curve from a formula of `x` or of varied parameters, such as `100 / (1 - x)`. Drawing fails if it is invalid.
    pub fn formula(label: &str, formula: &str) -> Reference {
        Reference { label: label.to_string(), source: CurveData::Formula(formula.to_string()) }
    }

    /// Creates a curve through points.
    pub fn points(label: &str, points: impl IntoIterator<Item = (f64, f64)>) -> Reference {
        Reference { label: label.to_string(), source: CurveData::Points(points.into_iter().collect()) }
    }

    /// Reads its file, if it has one.
    pub(super) fn read(
        &mut self,
        clock: Clock,
        read: &mut dyn FnMut(&str) -> Result<String, String>,
    ) -> Result<(), String> {
        let CurveData::File(file) = &self.source else { return Ok(()) };
        self.source = CurveData::Table(Box::new(ReferenceTable::parse(file, &read(file)?, clock)?));
        Ok(())
    }
}

/// Without a label, the formula or the file is its own.
impl Parse for Reference {
    fn parse(texts: &[&str]) -> Result<Reference, String> {
        let text = String::parse(texts)?;
        let (label, source) = text.rsplit_once(": ").or(text.rsplit_once(':')).unwrap_or((&text, &text));
        let (label, source) = (label.trim(), source.trim());
        if EXTENSIONS.iter().any(|end| source.to_lowercase().ends_with(end)) {
            return Ok(Reference { label: label.to_string(), source: CurveData::File(source.to_string()) });
        }
        evaluate(source, &|_| Some(Amount::ANY)).map_err(|error| error.to_string())?;
        Ok(Reference::formula(label, source))
    }
}

impl From<Reference> for Vec<Reference> {
    fn from(reference: Reference) -> Vec<Reference> {
        vec![reference]
    }
}

//! The values that figures show, as a table in their words and units.

use super::spot::Datum;

/// The measures of some figures, over the measured time of each setting.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Table {
    /// One for each measure and group.
    pub columns: Vec<Column>,
    /// The sentences that explain the columns.
    pub notes: Vec<String>,
    /// The warnings below the figures.
    pub warnings: Vec<String>,
    /// The names that the figures replace, with the new ones.
    pub(super) new_names: Vec<(String, String)>,
}

/// The values of one measure.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Column {
    /// Its name, with the unit.
    pub heading: String,
    /// One for each setting.
    pub cells: Vec<Option<Cell>>,
}

/// One value.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Cell {
    /// The number in the unit of its column.
    pub text: String,
    /// The same with its confidence band.
    pub with_band: String,
    /// The value as data.
    pub datum: Datum,
    /// Whether it is a latency that leaves out many failed requests.
    pub(super) is_partial: bool,
    /// Whether the data gives no upper bound.
    pub(super) is_open: bool,
}

impl Column {
    /// Returns whether it has the measure of a datum, for the same group.
    pub fn has(&self, other: &Datum) -> bool {
        self.first().is_some_and(|own| (&own.measure, &own.group) == (&other.measure, &other.group))
    }

    pub(super) fn first(&self) -> Option<&Datum> {
        self.cells.iter().flatten().map(|cell| &cell.datum).next()
    }

    pub(super) fn is_same(&self, other: &Column) -> bool {
        self.heading == other.heading || other.first().is_some_and(|datum| self.has(datum))
    }
}

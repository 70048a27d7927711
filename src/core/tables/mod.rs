//! CSV files: the reader of round-trip times, requests, outages and reference curves, and the writer of cells.
//!
//! [`Table::parse`] finds the header and the data. The caller chooses columns and reads their values, while a
//! [`Reading`] collects what the user must be told.

mod calendar;
pub(crate) mod cells;
pub(crate) mod csv;
pub(crate) mod doubts;
mod keys;
mod layout;
pub(crate) mod matrix;
pub mod names;
mod pairs;
mod reading;
mod split;
#[cfg(any(feature = "data", feature = "plot"))]
pub mod times;
mod topology;
pub(crate) mod units;
pub(crate) mod words;

pub use keys::{Condition, Keys};
pub use layout::Table;
pub use reading::{Flaw, Reading};
pub(crate) use reading::{Range, Values};
pub use split::{Row, rows};
pub use topology::read_topology;

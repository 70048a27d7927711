//! Figures of runs and sweeps as SVG, PNG and PDF, with their data as CSV. (Feature `plot`.)
//!
//! A [`Plot`] describes a figure, and [`Sweep`] runs a model with several settings to draw one. The page
//! [`plots`](crate::guide::plots) of the manual has examples.
//!
//! The same data gives the same bytes on every machine. Only scripts that the embedded font lacks, such as Chinese, take their glyphs
//! from the system. Figures stay small, however long the run: they leave out the points that change no pixel. [`Drawing::csv`] has
//! the complete data.

mod axis;
mod bands;
pub(crate) mod basis;
mod canvas;
mod chart;
mod colour;
mod curves;
mod decided;
pub(crate) mod description;
pub(crate) mod drawing;
mod empty;
mod faults;
mod fonts;
mod frame;
mod free_space;
mod hidden;
mod labels;
mod layout;
mod legend;
mod lines;
mod marks;
mod pdf;
pub(crate) mod presets;
mod raster;
mod reference;
mod reference_table;
pub(crate) mod run;
pub(crate) mod spacetime;
pub(crate) mod spot;
mod svg;
pub(crate) mod table;
mod text;
mod values;
pub(crate) mod varied;

pub use crate::measure::counts::{Counts, OverSeeds};
pub use crate::measure::quantity::Measure;
pub use crate::measure::runs::{GaugeSummary, Runs};
pub use description::Plot;
pub use drawing::{Drawing, PlotError};
pub use presets::NAMES;
pub use reference::Reference;
pub use spacetime::Diagram;
pub use values::{Kind, Names, Scale, Size, Unit};
pub use varied::Warning;
pub use varied::model::{Settings, Sweep};

//! A finished figure, and the errors of drawing one.

use super::canvas::Canvas;
use super::empty::Missing;
use super::spot::Spot;
use super::table::Table;
use super::{pdf, raster, svg};
use crate::tables::Reading;
use std::path::Path;
use std::{fmt, fs, io};

/// A figure, with the data that it shows.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Drawing {
    /// The name of its files, without an extension.
    pub name: String,
    /// The complete data, with a header row of column names and units.
    pub csv: String,
    /// The text that the figure shows instead of data, such as `no operations finished`.
    pub why_empty: Option<&'static str>,
    /// Each part of the data or the description that the figure cannot show.
    pub warnings: Vec<String>,
    pub(super) tables: Vec<Reading>,
    pub(super) missing: Option<Missing>,
    pub(super) canvas: Canvas,
    pub(super) spots: Vec<Spot>,
    pub(super) table: Table,
}

impl Drawing {
    /// The extensions of the formats.
    pub const FORMATS: [&str; 4] = ["svg", "png", "pdf", "csv"];

    /// Returns the figure as an SVG document.
    pub fn svg(&self) -> String {
        let description = self.why_empty.map(|why| format!("<desc>Empty: {why}</desc>\n"));
        svg::svg(&self.canvas, &description.unwrap_or_default())
    }

    /// Returns the file in one of the [`FORMATS`](Self::FORMATS), or `None` for another extension.
    pub fn file(&self, extension: &str) -> Option<Vec<u8>> {
        match extension {
            "svg" => Some(self.svg().into_bytes()),
            // Only a diagram has no data. By this text, `--trace` tells an earlier one from other pictures.
            "png" if self.csv.is_empty() => Some(raster::png(&self.canvas, Some("netsplit"))),
            "png" => Some(raster::png(&self.canvas, None)),
            "pdf" => Some(pdf::pdf(&self.canvas)),
            "csv" => Some(self.csv.clone().into_bytes()),
            _ => None,
        }
    }

    /// Writes the figure in the format that the extension of `path` names. Prints its warnings on stderr, and why it is empty.
    ///
    /// # Errors
    /// If the extension is not one of the [`FORMATS`](Self::FORMATS), or the file cannot be written.
    pub fn save(&self, path: impl AsRef<Path>) -> io::Result<()> {
        let (path, shown) = (path.as_ref(), path.as_ref().display());
        let file = path.extension().and_then(|end| self.file(&end.to_str()?.to_lowercase()));
        let expected = || io::Error::other(format!("{shown}: expected the extension svg, png, pdf or csv"));
        fs::write(path, file.ok_or_else(expected)?)?;
        let warnings = self.warnings.iter().map(String::as_str).chain(self.why_empty);
        warnings.for_each(|warning| eprintln!("warning: {shown}: {warning}"));
        Ok(())
    }
}

/// Returns what the figure needs, if it is empty.
pub fn needs(drawing: &Drawing) -> Option<&'static str> {
    drawing.missing.map(Missing::needs)
}

/// Returns the points of a sweep's figure that can lead to runs, series by series.
pub fn spots(drawing: &Drawing) -> &[Spot] {
    &drawing.spots
}

/// Returns how the files of the figure's reference curves were read.
pub fn readings(drawing: &Drawing) -> &[Reading] {
    &drawing.tables
}

/// An error from drawing a figure.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum PlotError {
    /// No figure has this name.
    UnknownName {
        /// The requested name.
        name: String,
        /// The names of all figures.
        known: Vec<&'static str>,
    },
    /// The figure cannot show this sweep.
    NotApplicable {
        /// The name of the figure.
        name: &'static str,
        /// The parameters that the sweep must vary.
        needs: &'static str,
    },
    /// The availability window is 0.
    EmptyWindow,
    /// Drawing or encoding the image failed.
    Drawing(String),
    /// The description is invalid.
    Invalid(String),
    /// The description needs other varied parameters.
    Unfit(String),
}

impl std::error::Error for PlotError {}

impl fmt::Display for PlotError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            PlotError::UnknownName { name, known } => {
                write!(f, "unknown figure `{name}`: expected one of {}", known.join(", "))
            }
            PlotError::NotApplicable { name, needs } => write!(f, "the figure `{name}` needs {needs}"),
            PlotError::EmptyWindow => {
                f.write_str("the availability window is 0: expected a duration, such as 1s")
            }
            PlotError::Drawing(why) => write!(f, "could not draw the figure: {why}"),
            PlotError::Invalid(why) | PlotError::Unfit(why) => f.write_str(why),
        }
    }
}

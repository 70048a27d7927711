//! The `Figure` type, and the errors of drawing one.

use std::fmt;

/// A figure, with the data it shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Figure {
    /// The name of the figure: one of [`plot::NAMES`](super::NAMES) or [`sweep::names`](super::sweep::names), `decided`,
    /// or `spans`.
    pub name: &'static str,
    /// The figure as an SVG document.
    pub svg: String,
    /// The same figure as a PNG file, with two pixels for each pixel of the SVG in both directions.
    pub png: Vec<u8>,
    /// The complete data of the figure, with a header row of column names and units.
    pub csv: String,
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
        }
    }
}

/// A drawn page.
pub(super) struct Drawing {
    pub svg: String,
    pub png: Vec<u8>,
}

/// Begins the description of an SVG without data.
pub(super) const EMPTY: &str = "<desc>Empty: ";

impl Figure {
    /// Returns the text that the figure shows instead of data, such as `no operations finished`, or `None` if it has data.
    pub fn why_empty(&self) -> Option<&str> {
        self.svg.split_once(EMPTY)?.1.split('<').next()
    }

    pub(super) fn new(name: &'static str, Drawing { svg, png }: Drawing, csv: String) -> Figure {
        Figure { name, svg, png, csv }
    }
}

/// Writes `text` as a CSV cell, with quotes if it needs them.
///
/// Text that a spreadsheet would take for a formula, such as `=1+1`, gets a leading apostrophe. So does text that already has
/// one before a formula, so that readers can undo this.
pub fn csv_cell(text: &str) -> String {
    let is_number = text.parse::<f64>().is_ok_and(f64::is_finite);
    let is_formula = text.trim_start_matches('\'').starts_with(['=', '+', '-', '@', '\t', '\r']);
    let apostrophe = if is_formula && !is_number { "'" } else { "" };
    match text.contains([',', '"', '\n', '\r']) {
        true => format!("\"{apostrophe}{}\"", text.replace('"', "\"\"")),
        false => format!("{apostrophe}{text}"),
    }
}

#[cfg(test)]
mod tests {
    use super::csv_cell;

    #[test]
    fn text_is_no_formula_and_numbers_stay_numbers() {
        for (text, cell) in [
            ("=1+1", "'=1+1"),
            ("@x", "'@x"),
            ("+a", "'+a"),
            ("-5ms", "'-5ms"),
            ("-inf", "'-inf"),
            ("\tx", "'\tx"),
            ("\rx", "\"'\rx\""),
            ("=a,\"b\"", "\"'=a,\"\"b\"\"\""),
            ("'=1+1", "''=1+1"),
            ("'quoted'", "'quoted'"),
            ("-5", "-5"),
            ("+2.5e-3", "+2.5e-3"),
            ("5-3", "5-3"),
            ("", ""),
        ] {
            assert_eq!(csv_cell(text), cell, "{text:?}");
            // A reader drops one apostrophe before a formula.
            let inner = cell.strip_prefix('"').and_then(|cell| cell.strip_suffix('"')).unwrap_or(cell);
            let read = inner.replace("\"\"", "\"");
            let formula = read.trim_start_matches('\'').starts_with(['=', '+', '-', '@', '\t', '\r']);
            let value = read.strip_prefix('\'').filter(|_| formula).unwrap_or(&read);
            assert_eq!(value, text);
        }
    }
}

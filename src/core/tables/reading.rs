//! The summary and the warnings for one table.

use crate::base::time::Duration;
use crate::base::units::in_words;
use std::fmt;

/// The line of a problem, and the problem.
pub type Flaw = (usize, String);

/// The max number of columns that the summary names.
const MAX_NAMES: usize = 4;

/// The report on one table. It displays as one line.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Reading {
    /// The name of the table in messages.
    pub file: String,
    /// Errors that releases accepted. The reader goes on, because their failure files must still open.
    pub refusals: Vec<Flaw>,
    pub(crate) warnings: Vec<Flaw>,
    /// A curve has no keys, and its figure shows how it was read. So its doubts are only warnings.
    pub(crate) is_curve: bool,
    pub(crate) rows: usize,
    pub(crate) values: Vec<Values>,
}

/// Columns that are read together.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Values {
    pub columns: Vec<String>,
    /// Such as `ms` or `dates`.
    pub units: Vec<&'static str>,
    pub range: Range,
}

/// The smallest and the largest value.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Range {
    Durations(Duration, Duration),
    /// For times that are no durations, such as those before the run.
    Seconds(f64, f64),
    Numbers(f64, f64),
}

impl Range {
    pub(crate) fn of_durations(all: impl Iterator<Item = Duration> + Clone) -> Range {
        Range::Durations(all.clone().min().unwrap_or_default(), all.max().unwrap_or_default())
    }
}

impl Reading {
    /// Creates an empty report.
    pub fn new(file: &str) -> Reading {
        Reading { file: file.to_string(), ..Reading::default() }
    }

    /// Formats a problem with its file and line.
    pub fn locate(&self, (line, problem): &Flaw) -> String {
        format!("{}:{line}: {problem}", self.file)
    }

    /// Returns all problems with their files and lines.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        self.refusals.iter().chain(&self.warnings).map(|flaw| self.locate(flaw))
    }

    /// Adds one warning for all these cells, which come with their lines.
    pub(crate) fn warn_of(&mut self, cells: &[(usize, &str)], problem: &str) {
        self.warnings.extend(flaw_of(cells, problem));
    }

    /// Refuses the table because of these cells. `keys` says how the scenario settles the doubt.
    pub(crate) fn doubt(&mut self, cells: &[(usize, &str)], problem: &str, keys: &str) {
        let Some((line, problem)) = flaw_of(cells, problem) else { return };
        if self.is_curve {
            self.warnings.push((line, problem));
        } else {
            self.refusals.push((line, format!("{problem}; {keys}")));
        }
    }
}

fn flaw_of(cells: &[(usize, &str)], problem: &str) -> Option<Flaw> {
    let (line, cell) = cells.first()?;
    let cell = if cell.is_empty() { "an empty cell".to_string() } else { format!("`{cell}`") };
    let more = if cells.len() > 1 { format!(" (first of {})", cells.len()) } else { String::new() };
    Some((*line, format!("{cell} {problem}{more}")))
}

impl fmt::Display for Reading {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} row{}", self.file, self.rows, if self.rows == 1 { "" } else { "s" })?;
        for Values { columns, units, range } in &self.values {
            write!(f, "; {}", columns[..columns.len().min(MAX_NAMES)].join(", "))?;
            if columns.len() > MAX_NAMES {
                write!(f, " and {} more", columns.len() - MAX_NAMES)?;
            }
            if !units.is_empty() {
                write!(f, " as {}", units.join(" and "))?;
            }
            match *range {
                Range::Durations(min, max) => write!(f, ", from {} to {}", in_words(min), in_words(max))?,
                // The lower precision hides the rounding errors of units.
                Range::Seconds(min, max) => write!(f, ", from {} s to {} s", min as f32, max as f32)?,
                Range::Numbers(min, max) => write!(f, ", from {} to {}", min as f32, max as f32)?,
            }
        }
        Ok(())
    }
}

//! The points of a sweep's figure, with the values that they stand for. The page of the sweep links them to runs.

use crate::base::time::Time;
use crate::measure::counts::{Bound, OverSeeds};
use crate::measure::grouping::Grouping;
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::observe::metrics::Words;
use std::ops::Range;

/// One value in a figure or a table.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Datum {
    /// The index of its setting.
    pub setting: usize,
    /// The measure.
    pub measure: Measure,
    /// The value in billionths.
    pub value: u64,
    /// Its interval, if it is a value over time.
    pub period: Option<Range<Time>>,
    /// Whether the period has several windows, of which the worst has this value.
    pub is_worst: bool,
    /// Whether it is one of many points along a line. These are the last to get excerpts.
    pub is_on_line: bool,
    pub(super) group: Option<(Grouping, String)>,
    /// The types of operation that it is about, unless it is about all.
    pub(super) types: Option<Vec<String>>,
    /// The reason why the value is only a bound.
    pub bound: Option<Bound>,
    /// See [`Runs::ends_at_processing`].
    pub(super) ends_at_processing: bool,
}

impl Datum {
    /// Creates a value of all operations over whole runs.
    pub fn new(setting: usize, measure: Measure, value: u64) -> Datum {
        Datum {
            setting,
            measure,
            value,
            period: None,
            is_worst: false,
            is_on_line: false,
            group: None,
            types: None,
            bound: None,
            ends_at_processing: false,
        }
    }

    /// Creates a value that these runs have.
    pub fn of_runs(setting: usize, runs: &Runs, measure: &Measure, value: OverSeeds) -> Datum {
        Datum {
            types: runs.pooled.method.types.clone(),
            bound: value.bound,
            ends_at_processing: runs.ends_at_processing(),
            ..Datum::new(setting, measure.clone(), value.billionths)
        }
    }

    /// Like [`label`](Self::label), in the words of a model.
    pub fn label_in(&self, words: &Words) -> String {
        let measure = match self.measure {
            Measure::SmallerSide | Measure::LargerSide => {
                format!("availability on the {}", self.measure.label())
            }
            Measure::Messages | Measure::MessagesOf(_) | Measure::Syncs => {
                format!("{} per operation", self.measure.label())
            }
            _ => self.measure.label_in(words),
        };
        self.group.iter().map(|(_, group)| format!("{group}, ")).chain([measure]).collect()
    }
}

/// A datum at its place in a figure.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Spot {
    /// The left, top, right and bottom edge, as fractions of the figure. Only bars, cells and steps have an extent.
    pub edges: [f64; 4],
    /// The index of its series.
    pub series: usize,
    /// The value.
    pub datum: Datum,
}

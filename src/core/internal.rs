//! The items that netsplit's other crates need. They can change in any version.

pub use crate::base::caught::catch_abort;
pub use crate::base::fingerprint::Fingerprinter;
#[cfg(feature = "formulas")]
pub use crate::base::variables;
pub use crate::base::{mask, units};
pub use crate::properties::judge;
pub use crate::properties::programs::{assertions, ending};
pub use crate::replay::{finding, regressions, report};
pub use crate::run::script::Steps;
pub use crate::run::{experiment, faults, twice};
#[cfg(feature = "explorer")]
pub use crate::sweep::timed;
pub use crate::sweep::{driver, search, seeds, tally};
pub use crate::testing::budgets::Budgets;
pub use crate::testing::sweep::expected::MustRun;

/// Faults that an event triggers.
pub mod cues {
    pub use crate::simulation::cues::*;
}

/// The data and the figures of a sweep.
#[cfg(feature = "plot")]
pub mod figures {
    pub use crate::measure::counts::{estimate_cells, share_text};
    pub use crate::measure::examples::Examples;
    pub use crate::measure::fold::{Folded, Folding, Wanted};
    pub use crate::measure::theory::Theory;
    pub use crate::measure::windows::default_window;
    pub use crate::plot::basis::Basis;
    pub use crate::plot::presets::varied_key;
    pub use crate::plot::spacetime::{SpaceTime, Undrawable};
    pub use crate::plot::spot::{Datum, Spot};
    pub use crate::plot::sweep::*;
    pub use crate::plot::table::{Cell, Column, Table};
    pub use crate::tables::csv::csv_cell;
}

/// The hooks through which real programs become nodes.
pub mod programs {
    pub use crate::simulation::programs::*;
}

/// CSV files.
pub mod tables {
    pub use crate::tables::*;
}

/// Lessons, tasks and sliders of the trace viewer.
pub mod viewer {
    pub use crate::observe::account::{Entry, EntryKind};
    pub use crate::viewer::{Caption, Moment, Point, Price, Task, TaskControls};
    pub use crate::viewer::{Excerpts, Explanation, Label, Reading, Stop, Symptom};
    #[cfg(feature = "plot")]
    pub use crate::viewer::{base64, sweep_page};
}

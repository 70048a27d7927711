//! What must hold in a run: properties of the state, promises about histories, and the judge that evaluates them after each event.

pub(crate) mod blame;
#[cfg(feature = "checker")]
mod histories;
pub(crate) mod inconclusive;
pub(crate) mod involved;
pub mod judge;
pub(crate) mod programs;
pub mod promise;
pub mod property;
pub(crate) mod relapses;
pub(crate) mod stopwatch;
mod timing;

//! Properties of the state and consistency guarantees of histories, and the judge that checks them after each event.

#[cfg(feature = "checker")]
pub(crate) mod histories;
pub(crate) mod inconclusive;
pub(crate) mod involved;
pub mod judge;
pub(crate) mod origin;
pub(crate) mod programs;
pub(crate) mod promise;
pub(crate) mod property;
pub(crate) mod relapses;
pub(crate) mod stopwatch;
mod timing;
mod verdict;

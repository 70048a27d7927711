//! Properties and promises, which must hold in a run, and the judge that evaluates them.

#[doc(hidden)]
pub mod assertions;
pub(crate) mod blame;
#[cfg(feature = "checker")]
mod histories;
pub(crate) mod inconclusive;
pub(crate) mod involved;
pub mod judge;
pub mod promise;
pub mod property;
pub(crate) mod relapses;
pub(crate) mod stopwatch;
mod timing;

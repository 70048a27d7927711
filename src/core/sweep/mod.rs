//! Sweeps: many runs of one experiment, in search of a violation. The driver runs seeds and search strategies in parallel, and the
//! tally adds up their verdicts.

#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod driver;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod search;
#[doc(hidden)]
pub mod seeds;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod tally;
#[cfg(feature = "explorer")]
#[doc(hidden)]
pub mod timed;
mod way;

pub use way::Way;

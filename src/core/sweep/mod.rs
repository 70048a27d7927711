//! Sweeps: many runs of one experiment, in search of a violation. The driver runs seeds and search strategies in parallel, and the
//! tally adds up their verdicts.

#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
pub mod driver;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
pub mod search;
pub mod seeds;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
pub mod tally;
#[cfg(feature = "explorer")]
pub mod timed;
mod way;

pub use way::Way;

//! Latency, availability and other measures over many runs, with their confidence bands. (Feature `plot`.)
//!
//! `fold` turns each run into sums, and [`Runs`](runs::Runs) adds up those of a setting. `observe/metrics` measures a single run.

mod contrast;
pub(crate) mod counts;
mod drift;
mod durations;
pub(crate) mod examples;
pub(crate) mod fold;
pub(crate) mod grouping;
mod levels;
pub(crate) mod of_sweep;
pub(crate) mod pool;
mod pooled;
pub(crate) mod quantity;
mod ratio;
pub(crate) mod runs;
#[allow(missing_docs, reason = "internal")]
pub(crate) mod settling;
pub(crate) mod theory;
pub(crate) mod trend;
mod unpooled;
mod unsettled;
pub(crate) mod windows;

//! Latency, availability and other measures over many runs, with their confidence bands. (Feature `plot`.)
//!
//! `fold` turns each run into sums, and [`Runs`](runs::Runs) adds up those of a setting. `observe/metrics` measures a single run.

pub(crate) mod counts;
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
mod shift;
pub(crate) mod theory;
mod trend;
mod unpooled;
pub(crate) mod windows;

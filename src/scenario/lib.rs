//! The layer between the simulator and its command: models with parameters, scenario files, and failure files.
//!
//! Implement [`Model`](model::Model) and add it to [`Models`] to run it from scenario files.
//!
//! The hidden modules serve the other crates of netsplit, and can change in any version.

#![warn(missing_debug_implementations)]

pub mod model;
pub mod parameters;

#[doc(hidden)]
pub mod did_you_mean;
mod ended;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod executables;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod failure;
mod fault_summary;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod file;
#[doc(hidden)]
pub mod models;
mod names;
#[doc(hidden)]
pub mod page;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod runner;
#[doc(hidden)]
pub mod shell;
#[doc(hidden)]
pub mod trust;

pub use models::{KnownBug, Models};
pub use page::rust_test::expect;

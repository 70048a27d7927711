//! The layer between the simulator and its command: models with parameters, scenario files, and failure files.
//!
//! [`test::Scenario`] runs a model in a Rust test, and [`protocol`] makes a model of one function.
//! Implement [`Model`](model::Model) and add it to [`Models`] to run it from scenario files.
//!
//! The hidden modules serve the other crates of netsplit, and can change in any version.

#![warn(missing_debug_implementations)]
// The build with all features finds unused code.
#![cfg_attr(not(feature = "plot"), allow(dead_code))]

pub mod model;
pub mod parameters;
pub mod prelude;
pub mod test;

#[doc(hidden)]
pub mod did_you_mean;
mod effects;
mod ended;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod executables;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
#[cfg(feature = "plot")]
pub mod failure;
mod fault_summary;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod file;
#[doc(hidden)]
pub mod following;
mod function;
#[doc(hidden)]
pub mod memory;
#[doc(hidden)]
pub mod models;
mod names;
#[doc(hidden)]
#[cfg(feature = "plot")]
pub mod page;
mod released;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod runner;
#[doc(hidden)]
pub mod shell;
#[doc(hidden)]
pub mod short_forms;
mod timer;
#[doc(hidden)]
pub mod trust;
#[cfg(not(feature = "plot"))]
mod unfolded;

pub use function::{Definition, Protocol, protocol};
pub use models::{KnownBug, Models};
#[allow(deprecated)]
pub use released::expect;

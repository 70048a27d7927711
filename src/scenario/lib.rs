//! The layer between the simulator and its command: models with parameters, scenario files, and failure files.
//!
//! [`test::Scenario`] runs a model in a Rust test, and [`protocol`] makes a model of one function.
//! Implement [`Model`](model::Model) and add it to [`Models`] to run it from scenario files.

#![warn(missing_debug_implementations, unreachable_pub)]
// The build with all features finds unused code.
#![cfg_attr(not(feature = "plot"), allow(dead_code, unreachable_pub))]

#[doc(hidden)]
pub mod internal;
pub mod model;
pub mod parameters;
pub mod prelude;
pub mod test;

mod client;
mod default_client;
mod did_you_mean;
mod effects;
mod ended;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
mod executables;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
#[cfg(feature = "plot")]
mod failure;
mod fault_summary;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
mod file;
mod following;
mod function;
mod memory;
#[allow(missing_docs, reason = "internal")]
mod models;
mod names;
#[cfg(feature = "plot")]
mod page;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
mod runner;
#[cfg(feature = "plot")]
mod settling;
mod setup;
mod short_forms;
mod stored;
mod timer;
#[allow(missing_docs, reason = "internal")]
mod trust;
#[cfg(not(feature = "plot"))]
mod unfolded;
mod warm_up;

pub use function::{Definition, Protocol, protocol};
pub use models::{KnownBug, Models};

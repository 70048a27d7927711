//! The shrinker: delta debugging of a failing case. [`crate::check::shrink`] describes the method.

mod candidates;
mod minimize;
mod outcome;
mod retime;
mod subject;

pub(crate) use minimize::shrink;
pub use outcome::{Options, Progress, Shrinking, Shrunk, Size};
pub(crate) use subject::{Budget, Mode, Ran, Subject};

// These tests need all of shrinking, which takes long to optimize. So only debug builds have them, as in `.ci/run assertions`.
#[cfg(all(test, debug_assertions))]
mod tests;

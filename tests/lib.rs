//! Helpers for the tests of all crates.

#[path = "../src/core/base/test_sizes.rs"]
mod sizes;
pub mod skip;
mod windows;

pub use sizes::{is_full, sample, sized};
use std::path::Path;
pub use windows::as_on_linux;

/// Returns the root of the repository.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("tests/ is in the root")
}

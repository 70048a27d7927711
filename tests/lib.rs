//! Helpers for the tests of all crates.

#[path = "../src/core/base/test_sizes.rs"]
mod sizes;
pub mod skip;
mod windows;

pub use sizes::{is_full, sample, sized};
use std::path::{Path, PathBuf};
pub use windows::as_on_linux;

/// Returns the root of the repository.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("tests/ is in the root")
}

/// Returns the program of an example, which Cargo builds with the tests.
pub fn example(name: &str) -> PathBuf {
    let test = std::env::current_exe().expect("this test has a file");
    let profile = test.ancestors().nth(5).expect("tests are in PROFILE/build/PACKAGE/HASH/out");
    profile.join("examples").join(name)
}

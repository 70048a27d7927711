//! Renders findings as text.

mod rust_test;
pub mod terminal;

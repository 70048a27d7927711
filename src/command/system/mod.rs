//! The surroundings of a command: output files, the terminal and signals.

pub(crate) mod interrupt;
#[cfg(target_family = "wasm")]
mod no_terminal;
pub(crate) mod output;
pub(crate) mod progress;
pub(crate) mod terminal;
mod written;

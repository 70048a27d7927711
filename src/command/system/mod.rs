//! The surroundings of a command: output files, the terminal, signals and memory.

mod file_names;
pub(crate) mod foreign;
mod in_use;
pub(crate) mod interrupt;
pub(crate) mod memory;
#[cfg(target_family = "wasm")]
pub(crate) mod no_terminal;
pub(crate) mod output;
mod program;
pub(crate) mod progress;
pub(crate) mod terminal;
pub(crate) mod unfinished;
pub(crate) mod written;

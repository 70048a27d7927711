//! Results that several commands print or write: failures, traces, counts, and the pages of the lab.

pub(crate) mod assertions;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod book;
pub(crate) mod change;
pub(crate) mod diagram;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod document;
pub(crate) mod excerpts;
pub(crate) mod failure;
pub(crate) mod gaps;
pub(crate) mod junit;
pub(crate) mod lessons;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod manual;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod markdown;
mod offers;
pub(crate) mod operations;
pub(crate) mod outcome;
pub(crate) mod received;
pub(crate) mod slider;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod text;
pub(crate) mod timers;
pub(crate) mod trace;
pub(crate) mod undrawn;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod url;

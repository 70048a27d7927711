//! Renders findings as text.

mod cause;
mod document;
mod progress;
pub mod shell;
pub mod terminal;

pub use crate::observe::cause::CausalHistory;
pub use document::Document;
pub use progress::ProgressLog;

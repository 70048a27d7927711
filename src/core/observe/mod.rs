//! Records of a run, and the observers that read them.

pub(crate) mod diagram;
pub mod digest;
pub(crate) mod fields;
pub mod impact;
pub mod metrics;
pub(crate) mod named;
pub(crate) mod print;
pub mod record;
pub mod staleness;
pub(crate) mod state;
pub mod story;

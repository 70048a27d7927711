//! The properties that only real programs have.

#[allow(missing_docs, reason = "internal")]
pub mod assertions;
#[allow(missing_docs, reason = "internal")]
pub mod ending;

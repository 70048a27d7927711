//! The faults that only real programs can have.

pub(super) mod dns;
pub(super) mod threads;

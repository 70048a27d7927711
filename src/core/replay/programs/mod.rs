//! The steps that only failures of real programs need.

pub(super) mod account;
pub(crate) mod memo;
pub(super) mod threads;

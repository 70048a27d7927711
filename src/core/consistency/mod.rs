//! Histories of what clients observe, and checks of their consistency.

pub mod checker;
pub mod history;

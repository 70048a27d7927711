//! Container images and compose files, for the command `netsplit`. This crate is internal: its API may change in any release.

pub mod image;

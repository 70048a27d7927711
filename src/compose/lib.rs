//! Container images and compose files, for the command `netsplit`. This crate is internal: its API may change in any release.

#![warn(unreachable_pub)]

mod defaults;
mod env_files;
mod harness;
mod health;
pub mod image;
mod keys;
mod mounts;
mod project;
mod resolve;
mod scenario;
mod secrets;
mod service;
#[cfg(test)]
mod tests;
mod warnings;
mod without;

pub use scenario::read;

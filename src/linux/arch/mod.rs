//! Everything that depends on the architecture: registers, machine code and struct layouts.
//!
//! `x86_64` and `aarch64` define the same names, and `native` is the one that is compiled.

#![allow(unsafe_code)]

pub(crate) mod clock;
pub(crate) mod layout;
#[cfg_attr(target_arch = "aarch64", path = "aarch64/mod.rs")]
#[cfg_attr(target_arch = "x86_64", path = "x86_64/mod.rs")]
mod native;
mod page;
pub(crate) mod setting;
mod vdso;

pub(crate) use native::*;

/// The machine in `uname`.
pub(crate) const NAME: &str = std::env::consts::ARCH;

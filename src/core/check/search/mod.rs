//! The search strategies beside the seeds.

#[cfg(feature = "explorer")]
mod exhaustive;
pub(crate) mod perturbation;
mod profile;
pub(crate) mod rounds;
mod walks;

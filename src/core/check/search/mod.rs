//! The search strategies beside the seeds.

#[cfg(feature = "explorer")]
mod exhaustive;
pub(crate) mod perturbation;
mod profile;
mod remark;
pub(crate) mod rounds;
mod runs;
mod stalls;
mod walks;

pub use remark::Remark;
#[cfg(feature = "explorer")]
pub use remark::Untimed;
pub(super) use runs::Watchdog;

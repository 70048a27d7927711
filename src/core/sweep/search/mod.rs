//! The search strategies beside the seeds.

#[cfg(feature = "explorer")]
pub(super) mod exhaustive;
mod goal;
pub(crate) mod perturbation;
mod profile;
mod remark;
pub(crate) mod rounds;
mod runs;
mod stalls;
mod start;
mod walks;

pub(super) use profile::Habits;
pub use profile::fit_nemesis;
pub use remark::Remark;
#[cfg(feature = "explorer")]
pub use remark::Untimed;
pub(super) use runs::{Watchdog, is_unsafe, violated_by};
pub(super) use start::faults_after_script;
pub(super) use walks::{Phases, Walks};

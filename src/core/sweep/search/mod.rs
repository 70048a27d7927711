//! The search strategies beside the seeds.

#[cfg(feature = "explorer")]
pub(crate) mod exhaustive;
mod goal;
pub(crate) mod perturbation;
mod profile;
mod remark;
pub(crate) mod rounds;
mod runs;
mod stalls;
mod start;
mod tolerated;
mod walks;

pub(crate) use profile::Habits;
pub use profile::fit_nemesis;
pub use remark::Remark;
pub use rounds::Found;
pub(crate) use runs::{Caller, GoesOn, Sampler, Watchdog, is_unsafe, violated_by};
pub(crate) use start::faults_after_script;
pub(crate) use walks::{Phases, Walks};

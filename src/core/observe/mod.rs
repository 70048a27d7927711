//! Records of a run, and the observers that read them.
//!
//! Attach an observer with [`observe`](crate::simulation::Engine::observe) before the run, and read it with
//! [`observer`](crate::simulation::Engine::observer). [`Metrics`](metrics::Metrics) has latency and availability.

pub(crate) mod account;
pub(crate) mod cause;
pub(crate) mod diagram;
pub mod digest;
pub(crate) mod early_timers;
pub(crate) mod fields;
pub mod impact;
pub(crate) mod kinds;
pub mod metrics;
pub(crate) mod print;
pub mod record;
pub mod staleness;
pub(crate) mod state;
pub mod story;
pub(crate) mod trace;
pub(crate) mod tree;

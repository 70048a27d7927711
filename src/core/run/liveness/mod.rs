//! Decides liveness checks, while a run goes on after its faults. `docs/liveness.md` has the rules.
//!
//! A [`Watch`] shows each state to one watcher for each check. `clock.rs` has all thresholds.

mod clients;
mod clock;
mod converges;
mod finishing;
mod leads_to;
mod progress;
mod view;
mod watch;

pub(super) use clock::USUAL_WAIT;
pub(crate) use watch::Watch;

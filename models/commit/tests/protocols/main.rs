//! Tests of the models.

mod commit;
mod locks;
mod saga;
mod snapshot;
mod two_phase_commit;
mod variants;

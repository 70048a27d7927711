//! The rules of two-phase commit. `../two_phase_commit.rs` has the messages, and the reasons for what is logged.
//!
//! Read [`coordinator`] and [`participant`] first. [`variant`] and [`acknowledgements`] matter only for the presumed variants.
//!
//! [`Ledger::write`] appends to the node's log. Whatever follows `ctx.sync()` waits until the log is durable.

mod acknowledgements;
mod coordinator;
mod ledger;
mod participant;
mod variant;

pub use coordinator::VotesDue;
pub(super) use coordinator::{Coordinator, Node, VoteResult};
pub use ledger::Ledger;
pub use participant::InquiryDue;
pub(super) use participant::Participant;
pub use variant::Variant;

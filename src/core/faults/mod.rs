//! Faults as data: crashes, pauses, partitions and others, plans of them, and the nemesis, which generates random plans.
//! `simulation/faults.rs` applies them.

pub(crate) mod event;
pub mod fault;
pub mod nemesis;
pub(crate) mod quorum;

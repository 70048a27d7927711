//! The log of a replica on stable storage: its votes, and the commands that it knows to be chosen.

use super::{Command, Slot, Vote};
use serde::{Deserialize, Serialize};

/// An entry of the log.
#[derive(Serialize, Deserialize)]
pub(super) enum Entry {
    /// Replaces an earlier vote for the same slot.
    Vote(Slot, Vote),
    /// The commands that are chosen for this slot and those after it.
    Chosen(Slot, Vec<Command>),
}

//! Edits: changes of the fates of single messages.

use super::Engine;
use crate::faults::fault::Edit;
use crate::network::Address;
use std::collections::BTreeMap;
use std::panic::Location;

/// The edits of a run.
#[derive(Clone, Default)]
pub(super) struct Edits {
    /// Edits whose messages have not been sent yet.
    pub(super) waiting: BTreeMap<Address, Edit>,
    /// Edits that changed nothing.
    pub(super) inert: Vec<Edit>,
    /// The line of Rust that has made each edit.
    pub(super) callers: BTreeMap<Address, &'static Location<'static>>,
}

impl Engine {
    /// Overrides the fate of a message that has not been sent yet.
    ///
    /// # Panics
    /// Panics if there is already an edit of this message.
    #[track_caller]
    pub fn edit(&mut self, edit: Edit) {
        let address = edit.address;
        assert!(self.edits.waiting.insert(address, edit).is_none(), "there is an edit of {address} already");
        self.edits.callers.insert(address, Location::caller());
    }

    /// Like [`edit`](Self::edit), for the edit of a case. It is inert if the scenario edits the same message.
    pub(crate) fn edit_unless_edited(&mut self, edit: Edit) {
        if self.edits.waiting.contains_key(&edit.address) {
            self.edits.inert.push(edit);
        } else {
            self.replace_edit(edit);
        }
    }

    /// Returns the edits that changed nothing: their message was of another kind, was lost anyway, or has not
    /// been sent.
    pub fn inert_edits(&self) -> impl Iterator<Item = &Edit> {
        self.edits.inert.iter().chain(self.edits.waiting.values())
    }

    /// Like [`edit`](Self::edit), but replaces an existing edit of the same message.
    pub(crate) fn replace_edit(&mut self, edit: Edit) {
        self.edits.waiting.insert(edit.address, edit);
    }
}

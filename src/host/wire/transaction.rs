//! A transaction, which is one operation from its first request to its last response.

use super::Id;

/// A client that pauses this often in a transaction without writes only polls. Many drivers begin one unasked, and it never ends.
const MAX_PAUSES: u8 = 3;

/// The state of an open transaction after a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Open {
    Reading,
    Writing,
    /// The server will roll it back, unless the client returns to a savepoint.
    Failed,
}

#[derive(Clone, Debug)]
pub(super) struct Transaction {
    pub(super) id: Id,
    state: Open,
    /// The response with which it has failed.
    pub(super) error: Option<String>,
    pauses: u8,
}

impl Transaction {
    pub(super) fn new(id: Id) -> Transaction {
        Transaction { id, state: Open::Reading, error: None, pauses: 0 }
    }

    pub(super) fn follow(&mut self, state: Open, response: &str) {
        self.state = state;
        self.error =
            (state == Open::Failed).then(|| self.error.take().unwrap_or_else(|| response.to_string()));
    }

    pub(super) fn has_only_read(&self) -> bool {
        self.state == Open::Reading
    }

    /// Counts a pause of the client, and returns whether it only polls.
    pub(super) fn pause(&mut self) -> bool {
        self.pauses = self.pauses.saturating_add(1);
        self.pauses >= MAX_PAUSES && self.has_only_read()
    }
}

//! Prints the states of the nodes. Reports name the fields that an event has changed, so those of the protocol are not nested.

use super::{Coordinator, Participant, protocol};
use std::fmt;

impl fmt::Debug for Coordinator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let protocol::Coordinator {
            participants,
            vote_timeout,
            ledger,
            votes,
            asked,
            unacknowledged,
            variant,
        } = &self.protocol;
        f.debug_struct("Coordinator")
            .field("participants", participants)
            .field("vote_timeout", vote_timeout)
            .field("ledger", ledger)
            .field("votes", votes)
            .field("asked", asked)
            .field("unacknowledged", unacknowledged)
            .field("variant", variant)
            .field("mistake", &self.mistake)
            .finish()
    }
}

impl fmt::Debug for Participant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let protocol::Participant { coordinator, others, inquiry_interval, ledger, asked, variant } =
            &self.protocol;
        f.debug_struct("Participant")
            .field("coordinator", coordinator)
            .field("others", others)
            .field("inquiry_interval", inquiry_interval)
            .field("refusal_percent", &self.refusal_percent)
            .field("locks", &self.locks)
            .field("ledger", ledger)
            .field("asked", asked)
            .field("variant", variant)
            .field("mistake", &self.mistake)
            .finish()
    }
}

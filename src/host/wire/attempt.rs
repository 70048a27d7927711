//! Follows how far a client gets on one connection, for the rule that clients must get answers.
//!
//! Operations do not tell: a bare connect is one that succeeds, and a one-way message is one that fails.

use super::dialogue::Derived;
use netsplit::internal::programs::{Contact, Reach};

#[derive(Clone, Debug)]
pub(super) struct Attempt {
    /// The name and the port of the server.
    peer: String,
    pub(super) contact: Contact,
    /// The client has closed the connection without waiting on it.
    is_probe: bool,
}

impl Attempt {
    pub(super) fn new(peer: String) -> Attempt {
        let contact = Contact::new(Reach::Connecting, format!("{peer} does not accept the connection"));
        Attempt { peer, contact, is_probe: false }
    }

    pub(super) fn reach(&mut self, reach: Reach, why: &str) {
        if reach > self.contact.reach && !self.is_probe {
            self.contact = Contact::new(reach, format!("{}: {why}", self.peer));
        }
    }

    pub(super) fn follow(&mut self, event: &Derived) {
        match event {
            Derived::Served => self.reach(Reach::Answered, ""),
            Derived::Respond(_, false, response) => {
                let is_connected = self.contact.reach >= Reach::Connected;
                self.reach(if is_connected { Reach::Failed } else { Reach::NotConnected }, &response.text);
            }
            _ => {}
        }
    }

    /// Notes data without a request, as a subscriber gets. After a failure, it may be a response that is too late.
    pub(super) fn receive_push(&mut self) {
        if self.contact.reach != Reach::Failed {
            self.reach(Reach::Answered, "");
        }
    }

    /// Notes that the client is idle while the connection is established.
    pub(super) fn rest(&mut self) {
        self.reach(Reach::Waiting, "connected, but no response");
    }

    /// Notes that the program closes the connection.
    pub(super) fn close(&mut self, has_sent_undecoded: bool) {
        self.is_probe = self.contact.reach == Reach::Connected;
        if has_sent_undecoded && self.contact.reach == Reach::Waiting {
            self.reach(Reach::Answered, "");
        }
    }
}

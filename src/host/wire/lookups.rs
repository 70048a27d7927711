//! Makes a lookup that a fault delays or fails the beginning of a connection. A client without an address sends no SYN, so its outage
//! would have no operations otherwise.

use super::Wire;
use super::dialogue::{Dialogue, Side};
use netsplit::simulation::programs::Reach;
use netsplit_linux::internal::{Lookup, LookupEvent};
use std::collections::{BTreeMap, VecDeque};

#[derive(Clone, Debug, Default)]
pub(super) struct Lookups {
    waiting: BTreeMap<Lookup, Dialogue>,
    /// Those with an address, which the next SYNs take over.
    pub(super) resolved: VecDeque<Dialogue>,
}

impl Wire {
    /// Follows a lookup of the node `server`.
    pub(crate) fn look_up(&mut self, lookup: Lookup, event: LookupEvent, server: &str) {
        match event {
            LookupEvent::Begins => self.begin_lookup(lookup, server),
            LookupEvent::Resolves => self.lookups.resolved.extend(self.lookups.waiting.remove(&lookup)),
            LookupEvent::Fails => self.fail_lookup(lookup, server, "the name does not resolve"),
            LookupEvent::IsAbandoned => {
                self.fail_lookup(lookup, server, "no answer from DNS before the client gave up");
            }
        }
    }

    fn begin_lookup(&mut self, lookup: Lookup, server: &str) {
        // Datagrams are no operations, so such a client would have nothing but failures.
        let uses_only_udp = self.opened == 0 && self.contact.reach >= Reach::Waiting;
        if uses_only_udp {
            return;
        }

        let mut dialogue = self.new_dialogue(Side::Client);
        dialogue.connect(server.to_string(), format!("connect {server}"));
        self.derived.append(&mut dialogue.derived);
        self.lookups.waiting.insert(lookup, dialogue);
    }

    fn fail_lookup(&mut self, lookup: Lookup, server: &str, reason: &str) {
        let Some(mut dialogue) = self.lookups.waiting.remove(&lookup) else { return };
        dialogue.end(reason, false);
        self.derived.append(&mut dialogue.derived);
        self.reach(Reach::NotConnected, &format!("{server}: {reason}"));
    }

    /// Takes back the operations of the lookups that no SYN has followed.
    pub(super) fn withdraw_lookups(&mut self) {
        for mut dialogue in self.lookups.resolved.drain(..) {
            dialogue.withdraw("only a lookup");
            self.derived.append(&mut dialogue.derived);
        }
    }
}

//! Makes a lookup that a fault delays or fails the beginning of a connection. A client without an address sends no SYN, so its outage
//! would have no operations otherwise.

use super::dialogue::{Derived, Dialogue, Side};
use super::{Id, Wire};
use netsplit::internal::programs::Reach;
use netsplit::process::Mark;
use netsplit::process::sorted::Map;
use netsplit_linux::{Lookup, LookupEvent};

/// The names of the nodes that a lookup can lead to.
type Servers = Vec<String>;

#[derive(Clone, Debug, Default)]
pub(super) struct Lookups {
    waiting: Map<Lookup, Dialogue>,
    /// Those with an address, which the next SYN to one of their servers takes over.
    resolved: Vec<(Servers, Dialogue)>,
    /// The operations of those that have failed, until a packet shows whether they were meant for TCP.
    failed: Vec<(Servers, Id)>,
    /// For each server that the node has sent to, whether it has opened a connection to it.
    uses_tcp: Map<String, bool>,
}

impl Wire {
    /// Follows a lookup of a name of these nodes.
    pub(crate) fn look_up(&mut self, lookup: Lookup, event: LookupEvent, servers: Servers) {
        match event {
            LookupEvent::Begins => self.begin_lookup(lookup, &servers[0]),
            LookupEvent::Resolves => {
                let dialogue = self.lookups.waiting.remove(&lookup);
                self.lookups.resolved.extend(dialogue.map(|dialogue| (servers, dialogue)));
            }
            LookupEvent::Fails => self.fail_lookup(&lookup, servers, "the name does not resolve"),
            LookupEvent::IsAbandoned => {
                self.fail_lookup(&lookup, servers, "no answer from DNS before the client gave up");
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

    fn fail_lookup(&mut self, lookup: &Lookup, servers: Servers, reason: &str) {
        let Some(mut dialogue) = self.lookups.waiting.remove(lookup) else { return };
        dialogue.end(reason, false);
        self.derived.append(&mut dialogue.derived);
        self.reach(Reach::NotConnected, &format!("{}: {reason}", servers[0]));

        self.lookups.failed.push((servers, dialogue.last));
        self.withdraw_lookups_for_udp();
    }

    /// Notes a datagram to `server`.
    pub(super) fn send_datagram(&mut self, server: String) {
        self.lookups.uses_tcp.entry(server).or_insert(false);
        self.withdraw_lookups_for_udp();
    }

    /// Returns the dialogue for a SYN to `server`. It continues the oldest lookup of that server, if there is one.
    pub(super) fn dialogue_with(&mut self, server: &String) -> Dialogue {
        self.lookups.uses_tcp.insert(server.clone(), true);
        match self.lookups.resolved.iter().position(|(servers, _)| servers.contains(server)) {
            Some(index) => self.lookups.resolved.remove(index).1,
            None => self.new_dialogue(Side::Client),
        }
    }

    /// Takes back the operations of the failed lookups whose servers get only datagrams.
    fn withdraw_lookups_for_udp(&mut self) {
        let Lookups { failed, uses_tcp, .. } = &mut self.lookups;
        failed.retain(|(servers, id)| {
            let is_for_tcp = servers.iter().filter_map(|server| uses_tcp.get(server).copied()).max();
            if is_for_tcp == Some(false) {
                self.derived.push(Derived::Mark(*id, Mark::Withdrawn));
            }
            is_for_tcp.is_none()
        });
    }

    /// Takes back the operations of the lookups that no SYN has followed.
    pub(super) fn withdraw_lookups(&mut self) {
        for (_, mut dialogue) in self.lookups.resolved.drain(..) {
            dialogue.withdraw("only a lookup");
            self.derived.append(&mut dialogue.derived);
        }
    }
}

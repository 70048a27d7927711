//! The requests between all nodes, each with its outcome.

use crate::wire::{Derived, Id};
use netsplit::process::sorted::{LargeMap, Map};
use netsplit::simulation::NodeId;
use netsplit::simulation::time::Time;

/// A request, or an attempt to connect.
pub(super) struct Exchange {
    pub(super) at: Time,
    pub(super) client: NodeId,
    /// The name of the node.
    pub(super) server: String,
    pub(super) request: String,
    /// False while the client only connects.
    pub(super) is_sent: bool,
    pub(super) end: Option<End>,
    /// It is a keepalive, or a transaction, whose statements are exchanges themselves.
    is_minor: bool,
}

pub(super) struct End {
    pub(super) at: Time,
    pub(super) is_ok: bool,
    pub(super) text: String,
}

impl Exchange {
    pub(super) fn has_succeeded(&self) -> bool {
        self.end.as_ref().is_some_and(|end| end.is_ok)
    }

    pub(super) fn has_ended_before(&self, time: Time) -> bool {
        self.end.as_ref().is_some_and(|end| end.at < time)
    }
}

/// A node that restarts uses the numbers of its connections again, and replaces their entries.
#[derive(Default)]
pub(super) struct Exchanges {
    /// In the order of their beginnings.
    all: Vec<Exchange>,
    servers: LargeMap<(NodeId, u64), String>,
    /// The indices of those without an outcome.
    open: Map<(NodeId, Id), usize>,
}

impl Exchanges {
    pub(super) fn follow(&mut self, at: Time, client: NodeId, event: &Derived) {
        match event {
            Derived::Connect(connection, server) => {
                drop(self.servers.insert((client, *connection), server.clone()))
            }
            Derived::Invoke(id, text) => {
                let server = self.servers.get(&(client, id.0)).cloned().unwrap_or_default();
                self.open.insert((client, *id), self.all.len());
                let request = text.clone();
                let exchange =
                    Exchange { at, client, server, request, is_sent: false, end: None, is_minor: false };
                self.all.push(exchange);
            }
            Derived::Request(id, text) => {
                let Some(&index) = self.open.get(&(client, *id)) else { return };
                (self.all[index].request, self.all[index].is_sent) = (text.clone(), true);
            }
            Derived::Probe(id) | Derived::Transaction(id) => {
                let Some(index) = self.open.remove(&(client, *id)) else { return };
                self.all[index].is_minor = true;
            }
            Derived::Respond(id, is_ok, response) => {
                let Some(index) = self.open.remove(&(client, *id)) else { return };
                self.all[index].end = Some(End { at, is_ok: *is_ok, text: response.text.clone() });
            }
            Derived::Mark(..) | Derived::Served | Derived::Rejected | Derived::Alive => {}
        }
    }

    /// Returns those that begin from `first` to `last`.
    pub(super) fn between(&self, first: Time, last: Time) -> impl DoubleEndedIterator<Item = &Exchange> {
        let later = &self.all[self.all.partition_point(|it| it.at < first)..];
        later[..later.partition_point(|it| it.at <= last)].iter().filter(|it| !it.is_minor)
    }
}

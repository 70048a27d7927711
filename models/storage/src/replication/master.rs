//! The master: decides which replicas are in use, and in which order.

use super::{Message, View};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use std::time::Duration;

/// What the master knows of a replica that is up.
#[derive(Clone, Copy, Debug, Hash)]
struct Known {
    restarts: u64,
    /// The last view whose state it has.
    synced: u64,
}

/// The name of the record with the view.
const VIEW: &str = "view";

/// The master.
#[derive(Clone, Debug, Hash)]
pub struct Master {
    timeout: Duration,
    view: View,
    up: Map<NodeId, Known>,
}

impl Master {
    /// Creates a master that takes a replica for down if it sends no ping for `timeout`.
    pub fn new(replicas: &[NodeId], timeout: Duration) -> Self {
        let members = replicas.iter().map(|replica| (*replica, 0)).collect();
        Master { timeout, view: View { number: 1, members }, up: Map::new() }
    }

    /// Returns the current view.
    pub fn view(&self) -> &View {
        &self.view
    }

    /// Begins a new view if the replicas that are up are not those of the current one.
    ///
    /// The head has all that was answered, and so have those with the state of this view: a write needs all of them. If none of
    /// them is up, clients must wait.
    fn reconfigure(&mut self, ctx: &mut Context<Self>) {
        let View { number, members } = &self.view;
        let place = |node: &NodeId| members.iter().position(|(member, _)| member == node);
        let has_state = |node: &NodeId| place(node) == Some(0) || self.up[node].synced == *number;
        let mut next: Vec<NodeId> = self.up.keys().copied().collect();
        next.sort_by_key(|node| place(node).unwrap_or(usize::MAX));
        let Some(head) = next.iter().position(has_state) else { return };
        next[..=head].rotate_right(1);
        let next: Vec<(NodeId, u64)> = next.into_iter().map(|node| (node, self.up[&node].restarts)).collect();
        if next != *members {
            self.view = View { number: number + 1, members: next };
            ctx.write(VIEW, &self.view);
            ctx.sync();
            for (member, _) in self.view.members.clone() {
                ctx.send(member, Message::Current { ping: 0, view: self.view.clone() });
            }
        }
    }
}

impl Process for Master {
    type Message = Message;
    type Timer = NodeId;

    /// Takes all members for up until they are silent for long enough.
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        for &(member, restarts) in &self.view.members {
            self.up.insert(member, Known { restarts, synced: 0 });
            ctx.set_timer(member, self.timeout);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Ping { ping, restarts, synced } = message else { return };
        if self.up.get(&from).is_some_and(|known| restarts < known.restarts) {
            return;
        }
        self.up.insert(from, Known { restarts, synced });
        ctx.set_timer(from, self.timeout);
        self.reconfigure(ctx);
        ctx.send(from, Message::Current { ping, view: self.view.clone() });
    }

    /// A replica is silent.
    fn on_timer(&mut self, replica: NodeId, ctx: &mut Context<Self>) {
        self.up.remove(&replica);
        self.reconfigure(ctx);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        if let Some(view) = ctx.read(VIEW).expect("the view was written as one") {
            self.view = view;
        }
        self.on_start(ctx);
    }
}

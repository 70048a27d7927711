//! Scuttlebutt reconciliation: van Renesse, Dumitriu, Gough and Thomas, "Efficient Reconciliation and Flow Control for Anti-Entropy
//! Protocols", LADIS 2008. Cassandra and Quickwit spread the state of their clusters with it.
//!
//! Each peer has keys of its own, which only it changes. Every change has a new *version*. Peers keep copies of each other's keys: a
//! peer sends a *digest* to another one, with the latest version that it knows of each, and gets what is newer. Messages are small, so
//! some of it may have to wait. Older changes go first: a peer that knows a version knows all before it.
//!
//! A deleted key leaves a *tombstone* with its version. Peers remove old tombstones, and remember the latest version that they have
//! removed. Who has not heard of it by then must forget its copy and *reset* it, because nobody can tell it what was deleted.
//!
//! A reset may take several messages. In the meantime, the peer must not listen to others that have not removed the same tombstones:
//! they may not have heard of the deletions, and bring the keys back. [Quickwit's library](https://github.com/quickwit-oss/chitchat/issues/110)
//! does.

pub mod parameters;

pub use parameters::{Mistake, Parameters, Scuttlebutt};

use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use std::time::Duration;

/// The number of a change by a peer.
pub type Version = u64;

/// What a peer knows of the keys of another one, or of its own.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq)]
pub struct Copy {
    /// The version of each key, and whether it is a tombstone.
    keys: Map<u32, (Version, bool)>,
    /// It knows all changes up to this one, unless it is being reset.
    latest: Version,
    /// The latest tombstone that was removed.
    removed: Version,
}

impl Copy {
    /// Returns the keys that are not deleted, with their versions.
    fn alive(&self) -> impl Iterator<Item = (u32, Version)> {
        self.keys
            .iter()
            .filter(|(_, (_, is_deleted))| !is_deleted)
            .map(|(key, (version, _))| (*key, *version))
    }

    /// Returns the oldest changes that another peer lacks, at most `most`.
    fn changes_for(&self, latest: Version, removed: Version, most: usize) -> Changes {
        let lacks_tombstones = latest < self.removed && removed < self.removed;
        let after = if lacks_tombstones { 0 } else { latest };
        let mut keys: Vec<_> =
            self.keys.iter().map(|(key, (version, gone))| (*version, *key, *gone)).collect();
        keys.retain(|(version, ..)| *version > after);
        keys.sort_unstable();
        let up_to = keys.get(most).map_or(self.latest, |_| keys[most - 1].0);
        keys.truncate(most);
        Changes { after, up_to, removed: self.removed, keys }
    }

    /// Takes changes, unless some are missing before them.
    fn take(&mut self, changes: Changes, listens_to_all: bool) {
        let Changes { after, up_to, removed, keys } = changes;
        if after == 0 && self.latest < removed && self.removed < removed {
            *self = Copy { removed, ..Copy::default() };
        }
        let is_reset = self.latest < self.removed;
        let has_tombstones = self.latest >= removed || self.removed >= removed;
        let may_bring_back = is_reset && removed < self.removed && !listens_to_all;
        if after <= self.latest && has_tombstones && !may_bring_back {
            for (version, key, is_deleted) in keys {
                if version > self.latest {
                    self.keys.insert(key, (version, is_deleted));
                }
            }
            self.latest = self.latest.max(up_to);
        }
    }

    /// Removes the tombstones up to a version.
    fn remove_tombstones(&mut self, up_to: Version) {
        let old = self.keys.values().filter(|(version, is_deleted)| *is_deleted && *version <= up_to);
        self.removed = old.map(|(version, _)| *version).max().unwrap_or(0).max(self.removed);
        self.keys.retain(|_, (version, is_deleted)| !*is_deleted || *version > up_to);
    }
}

/// Changes of one peer, in order.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct Changes {
    /// They follow this version. Zero is a reset, if the receiver lacks tombstones.
    after: Version,
    /// There are no others up to this version.
    up_to: Version,
    /// The latest tombstone that the sender has removed.
    removed: Version,
    /// Versions, keys, and whether they are deleted.
    keys: Vec<(Version, u32, bool)>,
}

/// The messages between peers. Both have an entry for each peer.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Message {
    /// The latest version that the sender knows, and the latest tombstone that it has removed.
    Digest(Vec<(Version, Version)>),
    /// What the receiver lacks.
    Changes(Vec<Changes>),
}

/// The timers of a peer.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Sends a digest to another peer.
    Gossip,
    /// Sets or deletes a key.
    Change,
    /// Removes the tombstones that were there the last time.
    Remove,
}

/// One of the peers.
#[derive(Clone, Debug, Hash)]
pub struct Peer {
    parameters: Parameters,
    /// By peer.
    copies: Vec<Copy>,
    /// The latest versions when it last removed tombstones.
    old: Vec<Version>,
}

impl Peer {
    /// Returns its copies, by peer.
    pub fn copies(&self) -> &[Copy] {
        &self.copies
    }

    fn change(&mut self, ctx: &mut Context<Self>) {
        let key = ctx.choose(self.parameters.keys);
        let own = &mut self.copies[ctx.id().index()];
        let is_alive = own.keys.get(&key).is_some_and(|(_, is_deleted)| !is_deleted);
        own.latest += 1;
        own.keys.insert(key, (own.latest, is_alive));
        if own.latest < self.parameters.changes {
            ctx.set_timer(Timer::Change, self.parameters.interval);
        }
    }

    fn gossip(&self, ctx: &mut Context<Self>) {
        let count = self.copies.len();
        let other = (ctx.id().index() + 1 + ctx.choose(count as u32 - 1) as usize) % count;
        let digest = self.copies.iter().map(|copy| (copy.latest, copy.removed)).collect();
        ctx.send(NodeId::new(other), Message::Digest(digest));
        ctx.set_timer(Timer::Gossip, self.parameters.gossip_interval);
    }

    fn remove(&mut self, ctx: &mut Context<Self>) {
        for (copy, old) in self.copies.iter_mut().zip(&mut self.old) {
            copy.remove_tombstones(*old);
            *old = copy.latest;
        }
        ctx.set_timer(Timer::Remove, self.parameters.grace);
    }
}

impl Process for Peer {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        let (interval, grace): (Duration, Duration) =
            (self.parameters.gossip_interval, self.parameters.grace);
        let first = ctx.span_between(Duration::ZERO, interval);
        ctx.set_timer(Timer::Gossip, first);
        ctx.set_timer(Timer::Change, self.parameters.interval);
        let first = ctx.span_between(grace / 2, grace);
        ctx.set_timer(Timer::Remove, first);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Digest(digest) => {
                let both = self.copies.iter().zip(digest);
                let most = self.parameters.message_size;
                let changes = both.map(|(copy, (latest, removed))| copy.changes_for(latest, removed, most));
                ctx.send(from, Message::Changes(changes.collect()));
            }
            Message::Changes(changes) => {
                let listens_to_all = self.parameters.mistake == Mistake::ListensToAll;
                for (owner, changes) in changes.into_iter().enumerate() {
                    if owner != ctx.id().index() {
                        self.copies[owner].take(changes, listens_to_all);
                    }
                }
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Gossip => self.gossip(ctx),
            Timer::Change if ctx.is_draining() => {}
            Timer::Change => self.change(ctx),
            Timer::Remove => self.remove(ctx),
        }
    }
}

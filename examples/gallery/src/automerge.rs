//! `automerge` 0.5.1: two people edit a document, neither program has anything left to send, and the documents differ. One
//! of them can also miss all later changes.
//!
//! A peer sends nothing new until its last message is answered. It does not recognize the answer if a Bloom filter has
//! wrongly claimed that it knows a change of the other peer. [Fixed in
//! 0.5.2](https://github.com/automerge/automerge/pull/703).

use crate::connection::{Connection, Packet};
use automerge::sync::{Message, State, SyncDoc};
use automerge::transaction::Transactable;
use automerge::{ActorId, AutoCommit, ROOT};
use netsplit::check::Sweep;
use netsplit::prelude::*;
use netsplit::process::foreign::{Foreign, Replayed};
use std::fmt::{self, Debug};
use std::hash::Hash;

#[derive(Clone, Hash)]
struct Encoded(Vec<u8>);

/// Prints the heads that the sender has, the changes that it needs, and how many it sends.
impl Debug for Encoded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Message { heads, need, changes, .. } = Message::decode(&self.0).map_err(|_| fmt::Error)?;
        write!(f, "heads {:?}, needs {:?}, {} changes", short(&heads), short(&need), changes.len())
    }
}

/// Returns the first digits of hashes.
fn short(hashes: &[automerge::ChangeHash]) -> Vec<String> {
    hashes.iter().map(|hash| hash.to_string()[..4].to_string()).collect()
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Wake {
    Round,
    Edit,
    Sync,
    Ping,
}

struct Peer {
    document: AutoCommit,
    sync: State,
    connection: Connection,
    heads: Vec<String>,
    /// The heads at the end of each round.
    rounds: Vec<Vec<String>>,
}

impl Peer {
    fn start(ctx: &mut Context<Replayed<Self>>) -> Self {
        let document = AutoCommit::new().with_actor(ActorId::from(ctx.seed().to_be_bytes()));
        ctx.set_timer(Wake::Round, milliseconds(0));
        if cfg!(feature = "newest") {
            ctx.set_timer(Wake::Ping, milliseconds(50));
        }
        Peer {
            document,
            sync: State::new(),
            connection: Connection::default(),
            heads: Vec::new(),
            rounds: Vec::new(),
        }
    }

    fn changed(&mut self, ctx: &mut Context<Replayed<Self>>) {
        self.heads = short(&self.document.get_heads());
        ctx.set_timer(Wake::Sync, milliseconds(5));
    }
}

impl Foreign for Peer {
    type Message = Packet<Encoded>;
    type Timer = Wake;

    fn on_message(&mut self, _: NodeId, packet: Packet<Encoded>, ctx: &mut Context<Replayed<Self>>) {
        let (is_new, message) = self.connection.unpack(packet);
        if is_new {
            // This is how the crate learns of it.
            self.sync = State::decode(&self.sync.encode()).expect("it was encoded");
        }
        if let Some(Encoded(bytes)) = &message {
            let message = Message::decode(bytes).expect("a message of the other peer");
            self.document.sync().receive_sync_message(&mut self.sync, message).expect("it is valid");
        }
        if is_new || message.is_some() {
            self.changed(ctx);
        }
    }

    fn on_timer(&mut self, wake: Wake, ctx: &mut Context<Replayed<Self>>) {
        match wake {
            Wake::Round => {
                self.rounds.push(self.heads.clone());
                let pause = ctx.span_between(milliseconds(1), milliseconds(40));
                ctx.set_timer(Wake::Edit, pause);
                ctx.set_timer(Wake::Round, milliseconds(200));
            }
            Wake::Edit => {
                let title = format!("{} of {}", self.rounds.len(), ctx.id());
                self.document.put(ROOT, "title", title).expect("a new value");
                self.document.commit();
                self.changed(ctx);
            }
            Wake::Sync => {
                if let Some(message) = self.document.sync().generate_sync_message(&mut self.sync) {
                    let packet = self.connection.pack(Some(Encoded(message.encode())));
                    ctx.send(NodeId::new(1 - ctx.id().index()), packet);
                }
            }
            Wake::Ping => {
                ctx.send(NodeId::new(1 - ctx.id().index()), self.connection.pack(None));
                ctx.set_timer(Wake::Ping, milliseconds(50));
            }
        }
    }

    fn view(&self) -> impl Debug + Hash {
        #[derive(Debug, Hash)]
        struct Peer<'a> {
            round: usize,
            heads: &'a [String],
        }
        Peer { round: self.rounds.len(), heads: &self.heads }
    }
}

fn cluster(seed: u64) -> Simulation<Packet<Encoded>> {
    let mut sim = Simulation::new(seed);
    // The protocol asks for a reliable link that keeps the order.
    sim.set_delay(milliseconds(5));
    sim.add_group("peer", 2, |_, _| Replayed::new(Peer::start));
    sim
}

pub fn check() -> Sweep<'static> {
    let check = netsplit::check(cluster);
    if cfg!(feature = "newest") {
        return check.eventually_after_heal("both have the same document", |world| {
            let mut heads = world.each::<Replayed<Peer>>().filter_map(Replayed::node).map(|peer| &peer.heads);
            heads.next() == heads.next()
        });
    }
    check.always("both have the same document after each round", |world| {
        let peers: Vec<_> = world.each::<Replayed<Peer>>().filter_map(Replayed::node).collect();
        peers
            .windows(2)
            .all(|pair| pair[0].rounds.iter().zip(&pair[1].rounds).all(|(one, other)| one == other))
    })
}

pub fn overhead() -> f64 {
    crate::common::overhead::<Peer>(cluster)
}

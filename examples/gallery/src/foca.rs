//! `foca` 0.11.0: a network partition ends, and the two halves of a group never merge again. Their members flood each other
//! with messages instead.
//!
//! A member that was declared down is notified, and rejoins under a new name. But members ignore everyone whom they believe
//! to be down, even such a notification. So two members that have declared each other down notify each other forever.
//! [Fixed in 0.12.0](https://github.com/caio/foca/issues/25).

use foca::{Config, Foca, Identity, NoCustomBroadcast, Notification, Runtime, Timer};
use netsplit::prelude::*;
use netsplit::process::foreign::{ByDebug, Foreign, Replayed};
use netsplit::simulation::time::Time;
use netsplit::{check::Sweep, nemesis};
use serde::{Deserialize, Serialize};
use std::fmt::{self, Debug};
use std::hash::Hash;
use std::num::NonZeroU32;
use std::time::Duration;
use version::{Codec, SeedableRng, SmallRng, codec};

#[cfg(not(feature = "newest"))]
mod version {
    pub use rand::{SeedableRng, rngs::SmallRng};
    pub type Codec = foca::BincodeCodec<bincode::DefaultOptions>;
    pub fn codec() -> Codec {
        foca::BincodeCodec(bincode::DefaultOptions::new())
    }
}

#[cfg(feature = "newest")]
mod version {
    pub use foca::PostcardCodec as Codec;
    pub use rand_new::{SeedableRng, rngs::SmallRng};
    pub fn codec() -> Codec {
        Codec
    }
}

/// A node, and how often it took a new identity.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
struct Name {
    node: u32,
    renewed: u32,
}

impl Identity for Name {
    fn renew(&self) -> Option<Self> {
        Some(Name { renewed: self.renewed + 1, ..*self })
    }
    #[cfg(not(feature = "newest"))]
    fn has_same_prefix(&self, other: &Self) -> bool {
        self.node == other.node
    }
    #[cfg(feature = "newest")]
    type Addr = u32;
    #[cfg(feature = "newest")]
    fn addr(&self) -> u32 {
        self.node
    }
    #[cfg(feature = "newest")]
    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.renewed > other.renewed
    }
}

#[derive(Clone, Hash)]
struct Packet(Vec<u8>);

/// Prints the kind of message.
impl Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match foca::Codec::<Name>::decode_header(&mut codec(), &self.0[..]) {
            Ok(header) => write!(f, "{:?}", header.message),
            Err(error) => write!(f, "{error}"),
        }
    }
}

/// What the crate asks for while it handles an event.
struct Effects<'a, 'b>(&'a mut Context<'b, Replayed<Member>>);

impl Runtime<Name> for Effects<'_, '_> {
    fn notify(&mut self, notification: Notification<Name>) {
        self.0.note(format_args!("{notification:?}"));
    }
    fn send_to(&mut self, to: Name, data: &[u8]) {
        self.0.send(NodeId::new(to.node as usize), Packet(data.to_vec()));
    }
    fn submit_after(&mut self, event: Timer<Name>, after: Duration) {
        self.0.set_timer(Wake::Crate(ByDebug(event)), after);
    }
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Wake {
    Join,
    Crate(ByDebug<Timer<Name>>),
}

struct Member {
    foca: Foca<Name, Codec, SmallRng, NoCustomBroadcast>,
}

impl Member {
    fn start(members: u32, ctx: &mut Context<Replayed<Self>>) -> Self {
        // A member that restarts needs a new name.
        let renewed = (ctx.now() - Time::ZERO).as_millis() as u32;
        let name = Name { node: ctx.id().index() as u32, renewed };
        let config = Config::new_lan(NonZeroU32::new(members).expect("a group has members"));
        let random = SmallRng::seed_from_u64(ctx.seed());
        let mut member = Member { foca: Foca::new(name, config, random, codec()) };
        member.on_timer(Wake::Join, ctx);
        member
    }
}

impl Foreign for Member {
    type Message = Packet;
    type Timer = Wake;

    fn on_message(&mut self, _: NodeId, Packet(data): Packet, ctx: &mut Context<Replayed<Self>>) {
        // The crate refuses messages of members that are down, among others.
        let _ = self.foca.handle_data(&data, &mut Effects(ctx));
    }

    fn on_timer(&mut self, wake: Wake, ctx: &mut Context<Replayed<Self>>) {
        match wake {
            Wake::Join if ctx.id().index() == 0 => {}
            Wake::Join => {
                let _ = self.foca.announce(Name { node: 0, renewed: 0 }, &mut Effects(ctx));
                ctx.set_timer(Wake::Join, seconds(5));
            }
            Wake::Crate(ByDebug(timer)) => {
                let _ = self.foca.handle_timer(timer, &mut Effects(ctx));
            }
        }
    }

    fn view(&self) -> impl Debug + Hash {
        #[derive(Debug, Hash)]
        struct Member {
            name: Name,
            knows: Vec<u32>,
        }
        let mut knows: Vec<u32> = self.foca.iter_members().map(|member| member.id().node).collect();
        knows.sort();
        Member { name: *self.foca.identity(), knows }
    }
}

const MEMBERS: usize = 6;

fn cluster(seed: u64) -> Simulation<Packet> {
    let mut sim = Simulation::new(seed);
    sim.add_group("member", MEMBERS, |_, _| Replayed::new(|ctx| Member::start(MEMBERS as u32, ctx)));
    sim
}

pub fn check() -> Sweep<'static> {
    netsplit::check(cluster)
        .faults(nemesis::halves().lasting(seconds(10)..=seconds(20)).every(seconds(10)).until(seconds(30)))
        .eventually_after_heal("the group is one again", |world| {
            let mut members = world.each::<Replayed<Member>>().filter_map(Replayed::node);
            let knows_all = |member: &Member| member.foca.num_members() == MEMBERS - 1;
            // Before 0.17.0, two members can take each other for down for ever.
            if cfg!(feature = "newest") { members.all(knows_all) } else { members.any(knows_all) }
        })
}

pub fn overhead() -> f64 {
    crate::common::overhead::<Member>(cluster)
}

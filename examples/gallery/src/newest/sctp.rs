//! `sctp-proto` 0.11.0: the transport of WebRTC data channels. A client sends messages of all sizes over two streams to a server
//! that reads slowly.

use crate::common::instant;
use netsplit::check::Sweep;
use netsplit::distribution::uniform;
use netsplit::prelude::*;
use netsplit::process::foreign::{Foreign, Replayed};
use rand::{RngCore, SeedableRng, rngs::SmallRng};
use sctp_proto::{
    Association, AssociationHandle, ClientConfig, DatagramEvent, Endpoint, EndpointConfig, Event, Payload,
    PayloadProtocolIdentifier, ServerConfig, TransportConfig,
};
use std::cell::RefCell;
use std::fmt::Debug;
use std::hash::Hash;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

/// How many messages the client sends over each stream.
const MESSAGES: usize = 20;
const ADDRESS: SocketAddr = SocketAddr::new(std::net::IpAddr::V4(Ipv4Addr::LOCALHOST), 5000);

thread_local! {
    /// The crate asks for random bytes by a function without a receiver.
    static RANDOM: RefCell<SmallRng> = RefCell::new(SmallRng::seed_from_u64(0));
}

/// Returns the content of a message, from one byte to 18 kB.
fn content(number: usize) -> Vec<u8> {
    vec![number as u8; 1 + number * number * 50]
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Wake {
    Crate,
    Read,
}

/// The client, node 0, or the server, node 1.
struct Host {
    endpoint: Endpoint,
    association: Option<(AssociationHandle, Association)>,
    /// The numbers of the messages that were read from each stream.
    read: [Vec<usize>; 2],
    lost: Option<String>,
}

impl Host {
    fn start(ctx: &mut Context<Replayed<Self>>) -> Self {
        sctp_proto::set_fill(|bytes| RANDOM.with_borrow_mut(|random| random.fill_bytes(bytes)));
        RANDOM.set(SmallRng::seed_from_u64(ctx.seed()));
        let transport = TransportConfig::default().with_max_init_retransmits(None);
        let transport = Arc::new(transport.with_max_receive_buffer_size(100_000));
        let (mut server, mut client) = (ServerConfig::default(), ClientConfig::default());
        (server.transport, client.transport) = (transport.clone(), transport);
        let mut endpoint = Endpoint::new(Arc::new(EndpointConfig::new()), Some(Arc::new(server)));
        let association = (ctx.id().index() == 0)
            .then(|| endpoint.connect(instant(ctx.now()), client, ADDRESS).expect("a valid configuration"));
        ctx.set_timer(Wake::Read, milliseconds(30));
        let mut host = Host { endpoint, association, read: Default::default(), lost: None };
        host.poll(ctx);
        host
    }

    /// Carries out what the crate asks for.
    fn poll(&mut self, ctx: &mut Context<Replayed<Self>>) {
        let (now, id) = (instant(ctx.now()), ctx.id().index());
        let Some((handle, association)) = &mut self.association else { return };
        while let Some(event) = association.poll() {
            match event {
                Event::Connected if id == 0 => (0..2).for_each(|id| {
                    let stream = association.open_stream(id, PayloadProtocolIdentifier::Binary);
                    let mut stream = stream.expect("the first of this number");
                    (0..MESSAGES).for_each(|number| {
                        stream.write_chunk(&content(number).into()).expect("the stream is open");
                    });
                }),
                Event::AssociationLost { reason } | Event::HandshakeFailed { reason } => {
                    self.lost = Some(reason.to_string());
                }
                _ => {}
            }
        }
        while let Some(transmit) = association.poll_transmit(now) {
            let Payload::RawEncode(packets) = transmit.payload else { continue };
            packets.iter().for_each(|packet| ctx.send(NodeId::new(1 - id), packet.to_vec()));
        }
        match association.poll_timeout() {
            Some(at) => ctx.set_timer(Wake::Crate, (at - now).max(microseconds(1))),
            None => ctx.cancel_timer(&Wake::Crate),
        }
        while let Some(event) = association.poll_endpoint_event() {
            self.endpoint.handle_event(*handle, event);
        }
    }
}

impl Foreign for Host {
    type Message = Vec<u8>;
    type Timer = Wake;

    fn on_message(&mut self, _: NodeId, packet: Vec<u8>, ctx: &mut Context<Replayed<Self>>) {
        RANDOM.set(SmallRng::seed_from_u64(ctx.seed()));
        match self.endpoint.handle(instant(ctx.now()), ADDRESS, None, None, packet.into()) {
            Some((handle, DatagramEvent::NewAssociation(new))) => self.association = Some((handle, new)),
            Some((_, DatagramEvent::AssociationEvent(event))) => {
                self.association.as_mut().expect("the endpoint knows it").1.handle_event(event);
            }
            None => {}
        }
        self.poll(ctx);
    }

    fn on_timer(&mut self, wake: Wake, ctx: &mut Context<Replayed<Self>>) {
        if wake == Wake::Read {
            ctx.set_timer(Wake::Read, milliseconds(30));
        }
        let Some((_, association)) = &mut self.association else { return };
        if wake == Wake::Crate {
            association.handle_timeout(instant(ctx.now()));
            return self.poll(ctx);
        }
        for (id, read) in (0..).zip(&mut self.read) {
            let message = association.stream(id).ok().and_then(|mut stream| stream.read_sctp().ok()?);
            let Some(message) = message else { continue };
            let mut bytes = vec![0; message.len()];
            message.read(&mut bytes).expect("there is room");
            assert_eq!(bytes, content(bytes[0].into()), "a message arrives as it was sent");
            read.push(bytes[0].into());
        }
        self.poll(ctx);
    }

    fn view(&self) -> impl Debug + Hash {
        (&self.read, &self.lost)
    }
}

fn hosts(world: &World) -> impl Iterator<Item = &Host> {
    world.each::<Replayed<Host>>().filter_map(Replayed::node)
}

fn cluster(seed: u64) -> Simulation<Vec<u8>> {
    let mut sim = Simulation::new(seed);
    sim.set_delay(uniform(milliseconds(5)..=milliseconds(20)));
    sim.set_loss(0.02);
    sim.set_duplication(0.01);
    sim.add_group("host", 2, |_, _| Replayed::new(Host::start));
    sim
}

pub fn check() -> Sweep<'static> {
    netsplit::check(cluster)
        .within(seconds(600))
        .always("the association stays", |world| hosts(world).all(|host| host.lost.is_none()))
        .always("each stream delivers its messages once and in order", |world| {
            hosts(world).flat_map(|host| &host.read).all(|read| read.iter().copied().eq(0..read.len()))
        })
        .eventually_after_heal("all messages arrive", |world| {
            hosts(world).skip(1).flat_map(|host| &host.read).all(|read| read.len() == MESSAGES)
        })
}

pub fn overhead() -> f64 {
    crate::common::overhead::<Host>(cluster)
}

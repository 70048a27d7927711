//! `quinn-proto` 0.11.3: a program built with debug assertions panics when two acknowledgements of a QUIC connection arrive
//! in the wrong order. Uneven delays are enough.
//!
//! The code that discovers the MTU of a path asserts that acknowledgements arrive in order, but a network can reorder them.
//! The assertion was wrong, and the code is right without it. [Fixed](https://github.com/quinn-rs/quinn/pull/1893) in
//! 0.11.6, the first version with the fix that was not yanked.

mod plain;

use crate::common::instant;
use bytes::BytesMut;
use netsplit::check::Sweep;
use netsplit::distribution::uniform;
use netsplit::prelude::*;
use netsplit::process::foreign::{Foreign, Replayed};
use netsplit::simulation::time::Time;
use plain::Plain;
use quinn_proto::{
    ClientConfig, Connection, ConnectionError, ConnectionHandle, ConnectionId, ConnectionIdGenerator,
    DatagramEvent, Dir, Endpoint, EndpointConfig, Event, ReadError, ServerConfig, StreamId, Transmit,
    TransportConfig, VarInt,
};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Debug};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

/// How many streams each side opens, and how much it sends over each. The search for new bugs takes long enough for all faults.
const STREAMS: usize = 3;
const BYTES: usize = if cfg!(feature = "newest") { 60_000 } else { 10_000 };
/// How much of a stream the receiver buffers.
const WINDOW: usize = 8_000;
/// The largest packet that the network passes on.
const LARGEST: usize = 1400;
/// A connection ends if nothing arrives for so long.
const IDLE: Duration = seconds(5);

/// A packet, with the port of the client.
#[derive(Clone, Hash)]
struct Packet {
    port: u16,
    bytes: Vec<u8>,
}

impl Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes, client port {}", self.bytes.len(), self.port)
    }
}

/// Numbers connections.
struct Ids(u64);

impl Ids {
    fn generate(&mut self) -> ConnectionId {
        self.0 += 1;
        ConnectionId::new(&self.0.to_be_bytes())
    }
}

impl ConnectionIdGenerator for Ids {
    fn generate_cid(&mut self) -> ConnectionId {
        self.generate()
    }
    fn cid_len(&self) -> usize {
        8
    }
    fn cid_lifetime(&self) -> Option<Duration> {
        None
    }
}

/// The identifier that a client gives the server at first. Old versions always draw it from the system's randomness, so the network
/// sees another. This is possible because nothing is encrypted.
#[cfg(not(feature = "newest"))]
#[derive(Default)]
struct Random([u8; 20]);

#[cfg(not(feature = "newest"))]
impl Random {
    const SHOWN: [u8; 20] = [0xab; 20];

    fn replace(packet: &mut [u8], from: [u8; 20], to: [u8; 20]) {
        for start in 0..packet.len().saturating_sub(from.len()) {
            if packet[start..].starts_with(&from) {
                packet[start..start + to.len()].copy_from_slice(&to);
            }
        }
    }
    fn hide(&mut self, packet: &mut [u8]) {
        // A long header has a version, and then the length of the identifier. Others have 8 bytes.
        if packet[0] & 0x80 != 0 && packet[5] == 20 {
            self.0.copy_from_slice(&packet[6..26]);
            Self::replace(packet, self.0, Self::SHOWN);
        }
    }
    fn show(&self, packet: &mut [u8]) {
        if self.0 != [0; 20] {
            Self::replace(packet, Self::SHOWN, self.0);
        }
    }
}

/// Returns the bytes of a stream from a place on.
fn content(from: usize, length: usize) -> Vec<u8> {
    (from..from + length).map(|place| (place % 251) as u8).collect()
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Wake {
    Crate,
    Read,
}

/// A connection, and how many bytes of each stream were written and read.
struct Link {
    connection: Connection,
    written: BTreeMap<StreamId, usize>,
    read: BTreeMap<StreamId, usize>,
    is_lost: bool,
    /// Hashes of the packets that have arrived, and when the last new one did.
    arrived: BTreeSet<u64>,
    heard: Time,
}

impl Link {
    fn new(connection: Connection, now: Time) -> Self {
        let (written, read, arrived) = Default::default();
        Link { connection, written, read, is_lost: false, arrived, heard: now }
    }

    fn hear(&mut self, packet: &[u8], now: Time) {
        let mut hasher = DefaultHasher::new();
        packet.hash(&mut hasher);
        let is_new = self.arrived.insert(hasher.finish());
        // The crate can read packets with short headers after the handshake, and those with long headers before.
        if is_new && packet[0] & 0x80 == 0 && !self.connection.is_handshaking() {
            self.heard = now;
        }
    }

    fn has_read_all(&self) -> bool {
        self.read.len() == STREAMS && self.read.values().all(|read| *read == BYTES)
    }
}

/// The client, node 0, or the server, node 1.
struct Host {
    id: usize,
    port: u16,
    /// Whether its port changes.
    moves: bool,
    #[cfg(not(feature = "newest"))]
    random: Random,
    endpoint: Endpoint,
    links: BTreeMap<ConnectionHandle, Link>,
    is_done: bool,
    errors: Vec<String>,
}

fn address(port: u16) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, port).into()
}

fn transport() -> Arc<TransportConfig> {
    let mut transport = TransportConfig::default();
    transport.max_idle_timeout(Some(IDLE.try_into().expect("it is short")));
    transport.stream_receive_window(VarInt::from_u32(WINDOW as u32)).receive_window(VarInt::from_u32(20_000));
    Arc::new(transport)
}

impl Host {
    fn start(moves: bool, ctx: &mut Context<Replayed<Self>>) -> Self {
        let id = ctx.id().index();
        let mut seed = [0; 32];
        seed[..8].copy_from_slice(&ctx.seed().to_be_bytes());
        // Unique, also after a restart.
        let first = (id as u64) << 60 | ctx.now().as_nanoseconds() << 16;
        let mut config = EndpointConfig::new(Arc::new(Plain));
        config.cid_generator(move || Box::new(Ids(first)));
        let server = (id == 1).then(|| {
            let mut server = ServerConfig::new(Arc::new(Plain), Arc::new(Plain));
            server.transport_config(transport());
            Arc::new(server)
        });
        let endpoint = Endpoint::new(Arc::new(config), server, true, Some(seed));
        ctx.set_timer(Wake::Read, milliseconds(30));
        let mut host = Host {
            id,
            port: 5000,
            moves,
            #[cfg(not(feature = "newest"))]
            random: Random::default(),
            endpoint,
            links: BTreeMap::new(),
            is_done: false,
            errors: Vec::new(),
        };
        host.poll(ctx);
        host
    }

    fn send(&mut self, transmit: &Transmit, bytes: &mut [u8], ctx: &mut Context<Replayed<Self>>) {
        let port = if self.id == 0 { self.port } else { transmit.destination.port() };
        for packet in bytes.chunks_mut(transmit.segment_size.unwrap_or(transmit.size)) {
            if packet.len() <= LARGEST {
                #[cfg(not(feature = "newest"))]
                self.random.hide(packet);
                ctx.send(NodeId::new(1 - self.id), Packet { port, bytes: packet.to_vec() });
            }
        }
    }

    fn connect(&mut self, ctx: &mut Context<Replayed<Self>>) {
        let mut config = ClientConfig::new(Arc::new(Plain));
        config.transport_config(transport());
        #[cfg(feature = "newest")]
        {
            let id = ConnectionId::new(&ctx.seed().to_be_bytes());
            config.initial_dst_cid_provider(Arc::new(move || id));
        }
        let link = self.endpoint.connect(instant(ctx.now()), config, address(80), "server");
        let (handle, connection) = link.expect("a valid configuration");
        self.links.insert(handle, Link::new(connection, ctx.now()));
    }

    /// Carries out what the crate asks for.
    fn poll(&mut self, ctx: &mut Context<Replayed<Self>>) {
        let now = instant(ctx.now());
        if self.id == 0 && !self.is_done && self.links.values().all(|link| link.is_lost) {
            self.connect(ctx);
        }
        let handles: Vec<_> = self.links.keys().copied().collect();
        for handle in handles {
            self.poll_link(handle, ctx);
        }
        let next = self.links.values_mut().filter_map(|link| link.connection.poll_timeout()).min();
        match next {
            Some(at) => {
                ctx.set_timer(Wake::Crate, at.saturating_duration_since(now).max(microseconds(1)));
            }
            None => ctx.cancel_timer(&Wake::Crate),
        }
    }

    fn poll_link(&mut self, handle: ConnectionHandle, ctx: &mut Context<Replayed<Self>>) {
        let now = instant(ctx.now());
        let link = self.links.get_mut(&handle).expect("it is a connection");
        while let Some(event) = link.connection.poll() {
            match event {
                Event::Connected => (0..STREAMS).for_each(|_| {
                    let stream = link.connection.streams().open(Dir::Uni).expect("the peer allows more");
                    link.written.insert(stream, 0);
                }),
                Event::ConnectionLost { reason } => {
                    link.is_lost = true;
                    let is_right = match reason {
                        ConnectionError::TimedOut => ctx.now() - link.heard >= IDLE,
                        ConnectionError::ApplicationClosed(_) | ConnectionError::Reset => true,
                        _ => false,
                    };
                    if !is_right {
                        self.errors.push(reason.to_string());
                    }
                }
                _ => {}
            }
        }
        if !link.is_lost {
            while let Some(stream) = link.connection.streams().accept(Dir::Uni) {
                link.read.insert(stream, 0);
            }
            // The server finishes last, so the client knows that the server has everything.
            let may_finish = self.id == 0 || link.has_read_all();
            link.written.retain(|stream, written| {
                let mut stream = link.connection.send_stream(*stream);
                if let Ok(count) = stream.write(&content(*written, WINDOW.min(BYTES - *written))) {
                    *written += count;
                }
                let is_finished = *written == BYTES && may_finish;
                if is_finished {
                    stream.finish().expect("the peer reads all");
                }
                !is_finished
            });
            if self.id == 0 && link.has_read_all() {
                (self.is_done, link.is_lost) = (true, true);
                link.connection.close(now, VarInt::from_u32(0), "done".into());
            }
        }
        loop {
            let link = self.links.get_mut(&handle).expect("it is a connection");
            if let Some(event) = link.connection.poll_endpoint_events() {
                if let Some(event) = self.endpoint.handle_event(handle, event) {
                    link.connection.handle_event(event);
                }
                continue;
            }
            let mut bytes = Vec::new();
            let Some(transmit) = link.connection.poll_transmit(now, 10, &mut bytes) else { break };
            self.send(&transmit, &mut bytes[..transmit.size], ctx);
        }
        if self.links[&handle].connection.is_drained() {
            self.links.remove(&handle);
        }
    }

    /// Reads some of what has arrived.
    fn read(&mut self) {
        for link in self.links.values_mut().filter(|link| !link.is_lost) {
            for (stream, read) in &mut link.read {
                let mut stream = link.connection.recv_stream(*stream);
                let Ok(mut chunks) = stream.read(true) else { continue };
                for _ in 0..2 {
                    match chunks.next(150) {
                        Ok(Some(chunk)) => {
                            let expected = content(*read, chunk.bytes.len());
                            assert_eq!(chunk.bytes, expected, "bytes arrive as they were sent");
                            *read += expected.len();
                        }
                        Ok(None) => assert_eq!(*read, BYTES, "a stream ends where it was finished"),
                        Err(ReadError::Blocked) => {}
                        Err(error) => panic!("nobody resets a stream: {error}"),
                    }
                }
                let _ = chunks.finalize();
            }
        }
    }
}

impl Foreign for Host {
    type Message = Packet;
    type Timer = Wake;

    fn on_message(&mut self, _: NodeId, packet: Packet, ctx: &mut Context<Replayed<Self>>) {
        let now = instant(ctx.now());
        if self.id == 0 && packet.port != self.port {
            return;
        }
        let from = if self.id == 0 { address(80) } else { address(packet.port) };
        let mut answer = Vec::new();
        #[cfg_attr(feature = "newest", expect(unused_mut))]
        let mut data = BytesMut::from(&packet.bytes[..]);
        #[cfg(not(feature = "newest"))]
        self.random.show(&mut data);
        match self.endpoint.handle(now, from, None, None, data, &mut answer) {
            Some(DatagramEvent::NewConnection(incoming)) => {
                match self.endpoint.accept(incoming, now, &mut answer, None) {
                    Ok((handle, connection)) => {
                        self.links.insert(handle, Link::new(connection, ctx.now()));
                    }
                    Err(error) => {
                        if let Some(transmit) = error.response {
                            self.send(&transmit, &mut answer, ctx);
                        }
                    }
                }
            }
            Some(DatagramEvent::ConnectionEvent(handle, event)) => {
                let link = self.links.get_mut(&handle).expect("it is a connection");
                link.hear(&packet.bytes, ctx.now());
                link.connection.handle_event(event);
            }
            Some(DatagramEvent::Response(transmit)) => self.send(&transmit, &mut answer, ctx),
            None => {}
        }
        self.poll(ctx);
    }

    fn on_timer(&mut self, wake: Wake, ctx: &mut Context<Replayed<Self>>) {
        if wake == Wake::Read {
            ctx.set_timer(Wake::Read, milliseconds(30));
            self.read();
            // A router forgets the client, and gives it another port.
            if self.moves && ctx.chance(1, 100) {
                self.port += 1;
            }
        }
        let now = instant(ctx.now());
        for link in self.links.values_mut() {
            if link.connection.poll_timeout().is_some_and(|at| at <= now) {
                link.connection.handle_timeout(now);
            }
        }
        self.poll(ctx);
    }

    fn view(&self) -> impl Debug + Hash {
        #[derive(Debug, Hash)]
        struct Host {
            is_done: bool,
            /// How much each connection has written and read.
            links: Vec<(Vec<usize>, Vec<usize>)>,
            errors: Vec<String>,
        }
        let bytes = |streams: &BTreeMap<_, usize>| streams.values().copied().collect();
        let links = self.links.values().map(|link| (bytes(&link.written), bytes(&link.read))).collect();
        Host { is_done: self.is_done, links, errors: self.errors.clone() }
    }
}

fn hosts(world: &World) -> impl Iterator<Item = &Host> {
    world.each::<Replayed<Host>>().filter_map(Replayed::node)
}

fn cluster_of(seed: u64, moves: bool) -> Simulation<Packet> {
    let mut sim = Simulation::new(seed);
    sim.set_delay(uniform(milliseconds(5)..=milliseconds(20)));
    sim.set_loss(0.01);
    sim.set_duplication(0.01);
    sim.add("client", Replayed::new(move |ctx| Host::start(moves, ctx)));
    sim.add("server", Replayed::new(|ctx| Host::start(false, ctx)));
    sim
}

fn cluster(seed: u64) -> Simulation<Packet> {
    cluster_of(seed, false)
}

fn check_of(cluster: fn(u64) -> Simulation<Packet>) -> Sweep<'static> {
    netsplit::check(cluster)
        .within(seconds(600))
        .always("connections only end as QUIC says", |world| hosts(world).all(|host| host.errors.is_empty()))
        .eventually_after_heal("all bytes arrive, and all connections end", |world| {
            hosts(world).all(|host| host.links.is_empty() && (host.id == 1 || host.is_done))
        })
}

pub fn check() -> Sweep<'static> {
    check_of(cluster)
}

/// The same with a client whose port changes, as behind a router that forgets it.
#[cfg(feature = "newest")]
pub fn check_moving() -> Sweep<'static> {
    check_of(|seed| cluster_of(seed, true))
}

pub fn overhead() -> f64 {
    crate::common::overhead::<Host>(|seed| {
        let mut sim = cluster(seed);
        // Old versions panic when acknowledgements are reordered.
        sim.set_delay(milliseconds(10));
        sim
    })
}

//! `smoltcp` 0.12.0: a TCP connection between a fast sender and a slow reader hangs forever. One lost packet is enough, if
//! it is the one that announces that the reader has room again.
//!
//! The sender only knows that the receiver's window is closed. It should probe the window until it opens. [Fixed in
//! 0.13.1](https://github.com/smoltcp-rs/smoltcp/pull/1026).

use netsplit::check::Sweep;
#[cfg(feature = "newest")]
use netsplit::distribution::uniform;
use netsplit::prelude::*;
use netsplit::process::foreign::{Foreign, Replayed};
use smoltcp::iface::{Config, Interface, SocketHandle, SocketSet};
use smoltcp::phy::{Device, DeviceCapabilities, Medium, RxToken, TxToken};
use smoltcp::socket::tcp;
use smoltcp::time::Instant;
use smoltcp::wire::{HardwareAddress, IpAddress, IpCidr, Ipv4Packet, TcpPacket};
use std::collections::VecDeque;
use std::fmt::{self, Debug};
use std::hash::Hash;

/// How much the client sends. The search for new bugs takes long enough for all faults.
const BYTES: usize = if cfg!(feature = "newest") { 400_000 } else { 40_000 };
const BUFFER: usize = 2048;

#[derive(Clone, Hash)]
struct Packet(Vec<u8>);

/// Prints what a TCP packet says.
impl Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let packet = Ipv4Packet::new_unchecked(&self.0);
        let tcp = TcpPacket::new_unchecked(packet.payload());
        let flags = [(tcp.syn(), "SYN "), (tcp.fin(), "FIN "), (tcp.rst(), "RST ")];
        flags.iter().filter(|(set, _)| *set).try_for_each(|(_, name)| f.write_str(name))?;
        write!(f, "{} bytes, window {}", tcp.payload().len(), tcp.window_len())
    }
}

/// A network card: packets that have arrived, and packets to send.
#[derive(Default)]
struct Card {
    arrived: VecDeque<Vec<u8>>,
    to_send: Vec<Vec<u8>>,
}

struct Arrived(Vec<u8>);
struct Sending<'a>(&'a mut Vec<Vec<u8>>);

impl RxToken for Arrived {
    fn consume<R, F: FnOnce(&[u8]) -> R>(self, read: F) -> R {
        read(&self.0)
    }
}

impl TxToken for Sending<'_> {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, length: usize, fill: F) -> R {
        self.0.push(vec![0; length]);
        fill(self.0.last_mut().expect("it was just added"))
    }
}

impl Device for Card {
    type RxToken<'a> = Arrived;
    type TxToken<'a> = Sending<'a>;
    fn capabilities(&self) -> DeviceCapabilities {
        let mut capabilities = DeviceCapabilities::default();
        (capabilities.medium, capabilities.max_transmission_unit) = (Medium::Ip, 1500);
        capabilities
    }
    fn receive(&mut self, _: Instant) -> Option<(Arrived, Sending<'_>)> {
        Some((Arrived(self.arrived.pop_front()?), Sending(&mut self.to_send)))
    }
    fn transmit(&mut self, _: Instant) -> Option<Sending<'_>> {
        Some(Sending(&mut self.to_send))
    }
}

/// Fills a buffer with the next bytes after the first `done`. Returns their number twice, as the crate asks.
fn fill(room: &mut [u8], done: usize) -> (usize, usize) {
    let count = room.len().min(BYTES - done);
    (done..).zip(&mut room[..count]).for_each(|(place, byte)| *byte = (place % 251) as u8);
    (count, count)
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Wake {
    /// The crate asked for it.
    Crate,
    /// The reader reads.
    Read,
}

/// The client, node 0, or the server, node 1.
struct Host {
    is_server: bool,
    card: Card,
    interface: Interface,
    sockets: SocketSet<'static>,
    socket: SocketHandle,
    /// How many bytes it has written or read.
    done: usize,
}

impl Host {
    fn start(ctx: &mut Context<Replayed<Self>>) -> Self {
        let is_server = ctx.id().index() == 1;
        let mut config = Config::new(HardwareAddress::Ip);
        config.random_seed = ctx.seed();
        let mut card = Card::default();
        let mut interface = Interface::new(config, &mut card, Instant::ZERO);
        let address = |is_server: bool| IpAddress::v4(10, 0, 0, 1 + u8::from(is_server));
        interface
            .update_ip_addrs(|all| all.push(IpCidr::new(address(is_server), 24)).expect("there is room"));
        let buffer = || tcp::SocketBuffer::new(vec![0; BUFFER]);
        let mut socket = tcp::Socket::new(buffer(), buffer());
        #[cfg(feature = "newest")]
        socket.set_congestion_control(
            [tcp::CongestionControl::None, tcp::CongestionControl::Reno, tcp::CongestionControl::Cubic]
                [ctx.choose(3) as usize],
        );
        match is_server {
            true => socket.listen(80).expect("a free port"),
            false => socket.connect(interface.context(), (address(true), 80), 49152).expect("an address"),
        }
        let mut sockets = SocketSet::new(Vec::new());
        let socket = sockets.add(socket);
        let mut host = Host { is_server, card, interface, sockets, socket, done: 0 };
        if is_server {
            ctx.set_timer(Wake::Read, milliseconds(30));
        }
        host.poll(ctx);
        host
    }

    fn is_closed(&self) -> bool {
        let state = self.sockets.get::<tcp::Socket>(self.socket).state();
        matches!(state, tcp::State::Closed | tcp::State::TimeWait)
    }

    /// Lets the crate handle what has arrived and what is due, and sends its packets.
    fn poll(&mut self, ctx: &mut Context<Replayed<Self>>) {
        let now = Instant::from_micros((ctx.now().as_nanoseconds() / 1000) as i64);
        self.interface.poll(now, &mut self.card, &mut self.sockets);
        let socket = self.sockets.get_mut::<tcp::Socket>(self.socket);
        if !self.is_server && socket.can_send() {
            let done = &mut self.done;
            *done += socket.send(|room| fill(room, *done)).expect("it can send");
            if cfg!(feature = "newest") && *done == BYTES {
                socket.close();
            }
            self.interface.poll(now, &mut self.card, &mut self.sockets);
        }
        for packet in self.card.to_send.drain(..) {
            ctx.send(NodeId::new(usize::from(!self.is_server)), Packet(packet));
        }
        match self.interface.poll_delay(now, &self.sockets) {
            Some(delay) => ctx.set_timer(Wake::Crate, microseconds(delay.total_micros().max(1))),
            None => ctx.cancel_timer(&Wake::Crate),
        }
    }
}

impl Foreign for Host {
    type Message = Packet;
    type Timer = Wake;

    fn on_message(&mut self, _: NodeId, Packet(packet): Packet, ctx: &mut Context<Replayed<Self>>) {
        self.card.arrived.push_back(packet);
        self.poll(ctx);
    }

    fn on_timer(&mut self, wake: Wake, ctx: &mut Context<Replayed<Self>>) {
        if wake == Wake::Read {
            ctx.set_timer(Wake::Read, milliseconds(30));
            let socket = self.sockets.get_mut::<tcp::Socket>(self.socket);
            if socket.can_recv() {
                let done = self.done;
                let check = |bytes: &mut [u8]| {
                    let mut sent = vec![0; bytes.len()];
                    fill(&mut sent, done);
                    assert_eq!(bytes, sent, "bytes arrive as they were sent");
                    (bytes.len(), bytes.len())
                };
                self.done += socket.recv(check).expect("it can receive");
            } else if cfg!(feature = "newest") && !socket.may_recv() && self.done == BYTES {
                socket.close();
            }
        }
        self.poll(ctx);
    }

    fn view(&self) -> impl Debug + Hash {
        #[derive(Debug, Hash)]
        struct Host {
            state: String,
            done: usize,
        }
        let state = self.sockets.get::<tcp::Socket>(self.socket).state().to_string();
        Host { state, done: self.done }
    }
}

fn cluster(seed: u64) -> Simulation<Packet> {
    let mut sim = Simulation::new(seed);
    sim.set_delay(milliseconds(5));
    sim.set_loss(0.01);
    sim.add("client", Replayed::new(Host::start));
    sim.add("server", Replayed::new(Host::start));
    sim
}

fn check_of(cluster: fn(u64) -> Simulation<Packet>) -> Sweep<'static> {
    let check = netsplit::check(cluster).duration(seconds(1)).within(seconds(600));
    check.eventually_after_heal("all bytes arrive", |world| {
        let mut hosts = world.each::<Replayed<Host>>().filter_map(Replayed::node);
        hosts.all(|host| host.done == BYTES && (!cfg!(feature = "newest") || host.is_closed()))
    })
}

pub fn check() -> Sweep<'static> {
    check_of(cluster)
}

/// The same over a network that also reorders and doubles packets.
#[cfg(feature = "newest")]
pub fn check_reordered() -> Sweep<'static> {
    check_of(|seed| {
        let mut sim = cluster(seed);
        sim.set_delay(uniform(milliseconds(1)..=milliseconds(20)));
        sim.set_duplication(0.01);
        sim
    })
}

pub fn overhead() -> f64 {
    crate::common::overhead::<Host>(cluster)
}

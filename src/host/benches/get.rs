//! Prints the microseconds that one `GET` of the real Redis takes, with its tracer and the simulation: `cargo bench -p netsplit-host`.
//! The client is a process of the simulator that writes segments, so only the server is traced. It needs an idle core.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "a benchmark measures real time")]

use netsplit::prelude::*;
use netsplit_host::{Content, Host, Packet, Segment, address};
use std::net::SocketAddrV4;

/// Asks for a key, again and again, over a network that loses nothing.
#[derive(Clone, Debug, Hash)]
struct Client {
    server: NodeId,
    answers: u64,
}

impl Client {
    fn send(&self, segment: Segment, ctx: &mut Context<Self>) {
        let (from, to) =
            (SocketAddrV4::new(address(ctx.id()), 40_000), SocketAddrV4::new(address(self.server), 6379));
        ctx.send(
            self.server,
            Packet { from, to, content: Content::Segment(Segment { room: 1 << 16, ..segment }) },
        );
    }
}

impl Process for Client {
    type Message = Packet;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), milliseconds(100));
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.send(Segment { open: true, ..Segment::default() }, ctx);
    }

    fn on_message(&mut self, _: NodeId, packet: Packet, ctx: &mut Context<Self>) {
        let Content::Segment(Segment { open, number, expected, data, .. }) = packet.content else { return };
        if open || data == b"$-1\r\n" {
            self.answers += u64::from(!open);
            let (number, expected) =
                (expected.unwrap_or(0), Some(number + u64::from(open) + data.len() as u64));
            self.send(Segment { number, expected, data: b"GET key\r\n".into(), ..Segment::default() }, ctx);
        }
    }
}

fn main() {
    let mut sim = Simulation::<Packet>::new(1);
    sim.set_delay(milliseconds(1));
    let server = sim.add("server", Host::program("redis-server").args(["--protected-mode", "no"])).id();
    let client = sim.add("client", Client { server, answers: 0 });
    sim.run_for(seconds(1));
    let mut times: Vec<f64> = std::iter::repeat_with(|| {
        let (before, start) = (sim[client].answers, std::time::Instant::now());
        sim.run_for(seconds(10));
        start.elapsed().as_secs_f64() * 1e6 / (sim[client].answers - before) as f64
    })
    .take(9)
    .collect();
    times.sort_by(f64::total_cmp);
    println!("{:.0} us for each GET, median of nine rounds ({:.0} to {:.0})", times[4], times[0], times[8]);
}

//! The parts of TCP's timing and of socket options that cannot be compared with Linux.

use super::*;
use netsplit::fault::Fault;
use netsplit::network::links::Links;
use netsplit::service::{Async, Node};
use netsplit_host::{TcpListener, TcpStream};

#[test]
fn options_and_flags_without_their_effect_are_reported() {
    need_python!();
    let script = "from socket import *
tcp, udp, IP_RECVERR = socket(), socket(type=SOCK_DGRAM), 11
tcp.setsockopt(SOL_TCP, TCP_NODELAY, 1)
tcp.setsockopt(SOL_TCP, TCP_WINDOW_CLAMP, 0)
tcp.setsockopt(SOL_TCP, TCP_MAXSEG, 500)
tcp.setsockopt(SOL_TCP, TCP_CONGESTION, b'reno')
udp.setsockopt(SOL_IP, IP_RECVERR, 1)
for flags in 0, MSG_MORE: udp.sendto(b'x', flags, ('127.0.0.1', 7000))";
    let mut sim = Simulation::<Packet>::new(1);
    sim.add("node", python(script));
    sim.run_for(seconds(1));

    let caveats = format!("{:?}", sim.caveats());
    let reported = ["TCP_MAXSEG", "TCP_CONGESTION", "IP_RECVERR", "MSG_MORE"];
    assert!(reported.iter().all(|name| caveats.contains(name)), "{caveats}");
    assert_eq!(caveats.matches("no effect").count(), reported.len(), "{caveats}");
}

#[test]
fn a_multicast_that_linux_leaks_is_reported() {
    need_python!();
    for (group, is_reported) in [("239.1.2.3", true), ("224.0.0.1", false)] {
        let script = format!(
            "from socket import *
udp = socket(type=SOCK_DGRAM)
udp.setsockopt(SOL_IP, IP_MULTICAST_TTL, 0)
udp.sendto(b'x', ('{group}', 7000))"
        );
        let mut sim = Simulation::<Packet>::new(1);
        sim.add("node", python(&script));
        sim.run_for(seconds(1));

        let caveats = format!("{:?}", sim.caveats());
        assert_eq!(caveats.contains("a TTL of 0"), is_reported, "{caveats}");
    }
}

#[test]
fn async_nodes_hold_back_no_data() {
    let mut sim = Simulation::new(1);
    sim.set_delay(milliseconds(1));
    let serve = async |node: Node| {
        let mut stream = TcpListener::bind(node, 7000).await.unwrap().accept().await.unwrap();
        while stream.read_line().await.is_ok() {
            stream.write_all("reply\n").await.unwrap();
        }
    };
    sim.add("server", Async::new(serve));

    sim.run_client("client", async |node: Node| {
        let mut stream = TcpStream::connect(node, "server", 7000).await.unwrap();
        for _ in 0..3 {
            stream.write_all("head").await.unwrap();
            stream.write_all("body\n").await.unwrap();
            stream.read_line().await.unwrap();
        }
    });
    assert_eq!(sim.now().as_nanoseconds(), 8_000_000, "four round trips");
}

#[test]
fn a_kill_closes_a_connection_that_is_backing_off() {
    need_python!();
    let receives = "import socket\nprint(socket.create_server(('', 80)).accept()[0].makefile().read())";
    let sends = "import socket, time
peer = socket.create_connection(('server', 80))
for part in b'early', b' late': peer.send(part); time.sleep(0.5)
time.sleep(100)";
    let mut sim = Simulation::<Packet>::new(1);
    sim.set_delay(milliseconds(10));
    let (server, client) = (sim.add("server", python(receives)), sim.add("client", python(sends)));

    sim.run_for(milliseconds(25));
    sim.apply(&Fault::Partition(Links { from: vec![server.id()], to: vec![client.id()], one_way: true }));
    sim.run_for(seconds(1));
    sim.heal();
    sim.kill(client);
    sim.run_for(seconds(1));
    assert!(sim[server].has_printed("early late"));
}

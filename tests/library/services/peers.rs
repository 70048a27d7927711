//! Cases that the tests of turmoil and madsim also have, to compare their lengths.

use netsplit::{prelude::*, service::*};

#[derive(Clone, Debug, Hash)]
struct Ping;
impl Request for Ping {
    type Response = ();
}

#[test]
fn a_ping_is_answered() {
    let mut sim = Simulation::new(1);
    let server = sim.add("server", Async::new(|node| node.server(async |Ping| ())));
    assert_eq!(sim.run_client("client", move |node| node.call(server, Ping)), Ok(()));
}

#[test]
fn a_ping_across_a_partition_times_out() {
    let mut sim = Simulation::new(1);
    let server = sim.add("server", Async::new(|node| node.server(async |Ping| ())));
    let client = Async::with_state(None, async move |node| {
        let result = node.call(server, Ping).await;
        node.state(|kept| *kept = Some(result));
    });
    let client = sim.add("client", client);
    sim.partition(client, server);
    sim.run();
    assert_eq!(*sim[client], Some(Err(TimedOut)));
}

#[test]
fn a_restart_resets_a_count() {
    let mut sim = Simulation::new(1);
    let count = |node: Node<u64>| node.server(async move |Ping| node.state(|pings| *pings += 1));
    let server = sim.add("server", Async::with_state(0, count));
    for _ in 0..3 {
        assert_eq!(sim.run_client("client", move |node| node.call(server, Ping)), Ok(()));
        assert_eq!(*sim[server], 1);
        sim.crash(server);
        sim.restart(server);
    }
}

#[test]
fn a_synced_write_survives_a_crash() {
    let mut sim = Simulation::new(1);
    let server = Async::with_state(None, async |node: Node<Option<String>>| {
        node.state(|found| *found = node.read("file").unwrap());
        node.write("file", "data");
        node.sync().await;
    });
    let server = sim.add("server", server);
    sim.run_until(|world| world[server].is_done());
    sim.crash(server);
    sim.restart(server);
    assert_eq!(sim[server].as_deref(), Some("data"));
}

#[test]
fn messages_are_received_by_their_tags() {
    let mut sim = Simulation::new(1);
    let sender = Async::new(async |node| {
        node.send(node.find("receiver"), (1, 'a'));
        node.sleep(seconds(1)).await;
        node.send(node.find("receiver"), (2, 'b'));
    });
    let sender = sim.add("sender", sender).id();
    sim.run_client("receiver", async move |node| {
        assert_eq!(node.recv_if(|_, &(tag, _): &(i32, char)| tag == 2).await, (sender, (2, 'b')));
        assert_eq!(node.recv_if(|_, &(tag, _): &(i32, char)| tag == 1).await, (sender, (1, 'a')));
    });
}

#[test]
fn a_receive_that_timed_out_loses_no_message() {
    let mut sim = Simulation::new(1);
    let sender = Async::new(async |node| {
        node.sleep(seconds(2)).await;
        node.send(node.find("receiver"), 'a');
    });
    let sender = sim.add("sender", sender).id();
    sim.run_client("receiver", async move |node| {
        assert_eq!(node.timeout(seconds(1), node.recv::<char>()).await, Err(TimedOut));
        assert_eq!(node.recv().await, (sender, 'a'));
    });
}

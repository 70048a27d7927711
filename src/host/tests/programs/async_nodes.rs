//! Programs and async nodes in one simulation.

use super::*;
use netsplit::nemesis;
use netsplit::service::{Async, Node};
use netsplit_host::{TcpListener, TcpStream};
use netsplit_tests::sized;
use std::io;

async fn add(node: Node) -> io::Result<String> {
    let mut stream = TcpStream::connect(node, "server", 7000).await?;
    stream.write_all("add\n").await?;
    stream.read_line().await
}

async fn count_up(node: Node) {
    let mut last = 0;
    for _ in 0..10 {
        node.sleep(milliseconds(200)).await;
        if let Ok(Ok(count)) = node.timeout(seconds(1), add(node)).await {
            let count: u64 = count.parse().unwrap();
            assert!(count > last, "the count went back");
            last = count;
        }
    }
    assert!(last > 0);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn an_async_client_finds_the_missing_sync_of_a_program() {
    need_namespaces!();
    let sweep = |variable: &'static str| {
        let scenario = move |seed| {
            let mut sim = Simulation::new(seed);
            sim.add_part(|sim| sim.add("server", counter().args(["serve", "7000"]).env(variable, "1")));
            sim.add_client_running("client", Async::new(count_up));
            sim
        };
        netsplit::check(scenario).seeds(0..5).faults(nemesis::crashes().until(seconds(2))).search_states(0)
    };

    sweep("SYNC").seeds(0..sized(1, 5)).run();
    let report = panic_of(|| sweep("OTHER").shrink_runs(sized(2, 20)).run());
    assert!(report.contains("the count went back") && report.contains("client gets"), "{report}");
}

#[test]
fn a_client_that_never_connects_fails_the_sweep() {
    need_namespaces!();
    let sweep = netsplit::check(|seed| {
        let mut sim = Simulation::new(seed);
        sim.add_part(|sim| sim.add("server", counter().args(["serve", "7001"])));
        sim.add_client_running("client", Async::new(async |node| _ = add(node).await));
        sim
    });
    let report = panic_of(|| sweep.seeds(0..2).run());
    assert!(report.contains("server:7000: connection refused"), "{report}");
}

async fn echo(node: Node) -> io::Result<()> {
    let listener = TcpListener::bind(node, 7000).await?;
    loop {
        let mut stream = listener.accept().await?;
        let line = stream.read_line().await?;
        stream.write_all(format!("{}\r\n", line.len())).await?;
    }
}

#[test]
fn a_program_calls_an_async_backend() {
    need_namespaces!();
    let mut sim = Simulation::new(1);
    sim.add("backend", Async::fallible(echo));
    let client = sim.add_part(|sim| sim.add("client", counter().args(["add", "7000", "backend", "2"])));
    sim.run_for(seconds(1));
    assert_eq!(Vec::from_iter(sim[client].lines().iter().map(|line| &line.text)), ["3", "3", "done"]);
}

#[test]
fn a_stream_survives_loss_and_full_buffers_and_a_closed_port_refuses() {
    let mut sim = Simulation::new(1);
    sim.set_loss(0.1);
    sim.add("backend", Async::fallible(echo));
    let result = sim.run_client("client", async |node| {
        let refused = TcpStream::connect(node, "backend", 1).await.unwrap_err().kind();
        let mut stream = TcpStream::connect(node, "backend", 7000).await?;
        stream.write_all("x".repeat(600_000) + "\n").await?;
        io::Result::Ok((refused, stream.read_line().await?, stream.read().await?))
    });
    assert_eq!(result.unwrap(), (io::ErrorKind::ConnectionRefused, "600000".to_string(), Vec::new()));
}

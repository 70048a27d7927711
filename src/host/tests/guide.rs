//! The code of the guide's page `programs`, as the page shows it.
#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]

use netsplit_tests::skip;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

use netsplit::prelude::*;
use netsplit_host::{Host, Packet};

fn cluster(program: &str, seed: u64) -> Simulation<Packet> {
    let mut sim = Simulation::new(seed);
    sim.set_delay(netsplit::distribution::uniform(milliseconds(1)..=milliseconds(10)));
    sim.add("server", Host::program(program).args(["serve", "7000"]));
    sim.add("client", Host::program(program).args(["add", "7000", "server", "20"]));
    sim
}

fn test_under_partitions(program: &str) {
    netsplit::check(|seed| cluster(program, seed))
        .seeds(0..20)
        .faults(
            netsplit::nemesis::partitions()
                .every(milliseconds(200))
                .lasting(seconds(2)..=seconds(3))
                .until(seconds(4)),
        )
        .duration(seconds(20))
        .always_of_each("20 additions count to 20", |host: &Host| !host.has_printed("21"))
        .shrink_runs(20)
        .run();
}

#[allow(clippy::disallowed_methods, reason = "a node sleeps in simulated time")]
fn client() -> std::io::Result<()> {
    std::thread::sleep(milliseconds(100));
    let mut server = TcpStream::connect("server:7000")?;
    writeln!(server, "add")?;
    println!("{}", BufReader::new(server).lines().next().expect("an answer")?);
    Ok(())
}

#[test]
fn the_page_shows_this_code_and_it_finds_an_addition_that_counts_twice() {
    let blocks: Vec<&str> =
        include_str!("../../../docs/programs.md").split("```rust,ignore\n").skip(1).collect();
    for (block, end) in [(blocks[0], "\n#[test]"), (blocks[1], "```")] {
        assert!(include_str!("guide.rs").contains(block.split(end).next().expect("it has a beginning")));
    }

    if skip::lacks_namespaces() {
        return;
    }
    let counter = netsplit_tests::example("counter");
    let found = std::panic::catch_unwind(|| test_under_partitions(&counter.display().to_string()));
    let message = found.expect_err("the client repeats a request").downcast::<String>().expect("a message");
    assert!(message.contains("`20 additions count to 20` is violated"), "{message}");

    let mut sim = Simulation::<Packet>::new(1);
    sim.add("server", Host::program(counter.display().to_string()).args(["serve", "7000"]));
    let client = sim.add("client", Host::function(client));
    sim.run_for(seconds(1));
    assert_eq!((sim[client].lines()[0].text.as_str(), sim[client].exit_status()), ("1", Some(0)));
}

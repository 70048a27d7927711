//! A runaway node is killed, and its last line names the limit.

use super::*;

#[track_caller]
fn assert_exceeds(host: Host, limit: &str) {
    let (printed, status) = run(host);
    let expected = format!("netsplit: killed the node, which exceeded the limit of {limit}");
    assert_eq!((printed.last(), status), (Some(&expected), Some(137)));
}

#[test]
fn output() {
    need_namespaces!();
    assert_exceeds(shell("yes"), "2000000 lines of output");
}

#[test]
fn processes() {
    need_namespaces!();
    assert_exceeds(shell("mkfifo never; while :; do read line < never & done"), "2000 processes and threads");
}

#[test]
#[ignore = "takes 35 s of CPU time; .ci/long runs it"]
fn a_run_ends_although_a_thread_spins_and_another_makes_syscalls() {
    let script = "
import threading, time
def tick():
    while True: time.sleep(0.001)
threading.Thread(target=tick).start()
while True: pass";
    let mut sim: Simulation<Packet> = Simulation::new(1);
    sim.add("node", python(script));
    let story = sim.observe(netsplit::story::Story::whole());
    sim.run_for(seconds(3));
    assert!(sim.observer(story).draw().contains("goes on in real time"));
}

#[test]
#[ignore = "takes 4 GiB of memory; .ci/long runs it"]
fn memory() {
    assert_exceeds(
        python("kept = []\nwhile len(kept) < 100: kept.append(b'x' * (64 << 20))\nwhile True: pass"),
        "4 GiB of memory",
    );
}

#[test]
#[ignore = "takes 4 GiB of memory; .ci/long runs it"]
fn files() {
    assert_exceeds(shell("dd if=/dev/zero of=big bs=16M"), "4 GiB of files");
}

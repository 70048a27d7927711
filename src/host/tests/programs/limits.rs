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
fn a_run_ends_although_its_program_keeps_computing_between_syscalls() {
    let script = "import os\nwhile True: sum(range(3_000_000)), os.sched_yield()";
    let mut sim: Simulation<Packet> = Simulation::new(1);
    sim.add("node", python(script));
    sim.run_for(seconds(3));

    let caveats = sim.caveats().to_string();
    assert!(caveats.contains("goes on in real time"), "{caveats}");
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

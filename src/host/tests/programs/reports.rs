//! The facts from which reports are made: the damage of a crash, the waits of threads, and the end of a program.

use super::*;

#[test]
fn a_crash_names_the_bytes_that_the_file_lacks() {
    need_namespaces!();
    let script =
        "if [ -e log ]; then wc -c < log; else echo old > log; sync; echo newer >> log; fi; exec sleep 99";
    let outcome = |seed| {
        let mut sim = Simulation::<Packet>::new(seed);
        let node = sim.add("node", shell(script));
        sim.run_for(seconds(1));
        sim.crash(node);
        sim.restart(node);
        sim.run_for(seconds(1));
        let story = sim.story();
        let is_lost = sim[node].lines()[0].text == "4";
        assert_eq!(
            story.contains("discarded 6 unsynced bytes of log, which now has 4 of 10"),
            is_lost,
            "{story}"
        );
        assert_eq!(story.contains("discarded"), is_lost, "{story}");
        is_lost
    };
    let outcomes: Vec<bool> = (0..8).map(outcome).collect();
    assert!(outcomes.contains(&true) && outcomes.contains(&false));
}

#[test]
fn equal_waits_are_folded() {
    need_namespaces!();
    let mut sim = Simulation::<Packet>::new(1);
    let node = sim.add("node", shell("mkfifo p; sleep 2; cat p & cat p & exec sleep 5"));
    sim.run_for(seconds(3));
    let waits = sim[node].waits();
    assert!(
        waits[0]
            .starts_with("2 threads wait on pipe (not on the network) with no timeout, the last since 2.0"),
        "{waits:?}"
    );
    assert!(waits[1].starts_with("1 thread waits in a sleep until 7.0") && waits.len() == 2, "{waits:?}");
}

#[test]
fn an_ending_quotes_the_panic_or_the_signal() {
    need_namespaces!();
    let ending = |script: &str| {
        let mut sim = Simulation::<Packet>::new(1);
        let node = sim.add("node", shell(script));
        sim.run_for(seconds(1));
        sim[node].ending().unwrap_or_default()
    };
    let go = r"printf 'panic: no peers\n\ngoroutine 7:\nraft.decode()\n\t/src/raft.go:12 +0x1\n\t/src/server.go:3 +0x2\n'; exit 2";
    assert_eq!(ending(go), "ended with status 2: raft.go:12: panic: no peers");
    assert_eq!(
        ending("echo FATAL: no disk; echo Shutting down; exit 139"),
        "ended with status 139 (SIGSEGV): FATAL: no disk"
    );
}

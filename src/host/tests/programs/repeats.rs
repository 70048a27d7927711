//! The work that runs of programs save. A real file that changes shows whether a program has really run.

use super::*;
use netsplit::fault::Fault;
use netsplit::internal::finding::Memo;
use netsplit::observe::record::{Observer, Record, What};

/// Writes a word to a real file. Returns the output of a node that copies it at its first start, and prints the copy every 10 s.
fn printed(folder: &Path, word: &str, duration: u64) -> String {
    std::fs::write(folder.join("word"), format!("{word}\n")).expect("a file for the test");
    let script = format!("cp -n {}/word .; while cat word; do sleep 10; done", folder.display());
    let mut sim = Simulation::<Packet>::new(1);
    let node = sim.add("node", shell(&script).mount_read_only(folder));

    // The copy is not synced, and survives only by its age.
    sim.schedule(seconds(45), Fault::Crash(node.id()));
    sim.schedule(seconds(46), Fault::Restart(node.id()));
    sim.run_for(seconds(duration));
    sim[node].lines().iter().map(|line| line.text.as_str()).collect()
}

#[test]
fn only_the_runs_of_one_memo_share_turns() {
    need_namespaces!();
    let (folder, memo) = (folder("memo-shares"), Memo::default());
    assert_eq!(memo.reuse(|| printed(&folder, "a", 15)), "aa");
    assert_eq!(memo.reuse(|| printed(&folder, "b", 15)), "aa");

    assert_eq!(printed(&folder, "c", 15), "cc");
    assert_eq!(Memo::default().reuse(|| printed(&folder, "d", 15)), "dd");
    assert_eq!(memo.confirm(|| printed(&folder, "e", 15)), "ee");
}

#[test]
fn programs_catch_up_through_a_crash() {
    need_namespaces!();
    let (folder, memo) = (folder("memo-catches-up"), Memo::default());
    assert_eq!(memo.reuse(|| printed(&folder, "a", 50)), "a");
    assert_eq!(memo.reuse(|| printed(&folder, "a", 70)), "aaa");
    assert!(!memo.is_spoiled());
}

#[test]
fn a_program_that_does_not_repeat_runs_without_the_table() {
    need_namespaces!();
    let (folder, memo) = (folder("memo-spoiled"), Memo::default());
    assert_eq!(memo.reuse(|| printed(&folder, "a", 5)), "a");
    assert_eq!(memo.reuse(|| printed(&folder, "b", 15)), "bb");
    assert_eq!(memo.reuse(|| printed(&folder, "c", 5)), "c");
}

#[test]
fn local_syscalls_share_a_turn_and_others_keep_their_time() {
    struct Turns(u32);
    impl Observer for Turns {
        fn observe(&mut self, record: Record<'_>) {
            self.0 += u32::from(matches!(record.what, What::Fired { .. }));
        }
    }

    need_namespaces!();
    let script = format!("echo a; {} echo b; [ -e / ]; echo c", "[ -e / ];".repeat(503));
    let mut sim = Simulation::<Packet>::new(1);
    let node = sim.add("node", shell(&script).call_time(std::time::Duration::from_micros(100)));
    let turns = sim.observe(Turns(0));
    sim.run_for(seconds(1));

    // A syscall takes 250 ns beyond its `call_time`.
    let calls =
        sim[node].lines().windows(2).map(|pair| pair[1].time.since(pair[0].time).as_nanos() / 100_250);
    assert_eq!(Vec::from_iter(calls), [504, 2]);
    assert!(sim.observer(turns).0 < 100, "{} turns", sim.observer(turns).0);
}

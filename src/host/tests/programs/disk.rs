//! The crash model of the guide's page `crashes`, and the faults of disks.

use super::*;
use netsplit::fault::{DiskFault, Fault};
use netsplit_tests::sized;
use std::collections::BTreeSet;
use std::ops::Range;

/// Returns a node that runs `work` in `/data`, where the file `a` durably holds `old`. After a restart, it prints all files there.
fn storing(work: &str) -> Host {
    shell(&format!(
        "if [ -e /booted ]; then cd /data; echo $(find . /dev/shm -type f | sort | while read f; do echo ${{f#./}}=$(tr -d '\\0' < $f); done)
         else mkdir /data; cd /data; echo old > a; touch /booted; sync; sleep 1; {work}; fi; exec sleep 99"
    ))
}

fn after_crash(sim: &mut Simulation<Packet>, node: Handle<Host>) -> String {
    sim.run_for(seconds(3));
    sim.crash(node);
    sim.restart(node);
    sim.run_for(seconds(1));
    sim[node].lines().iter().map(|line| line.text.as_str()).collect()
}

/// Four seeds that reach each outcome that a test expects.
const SAMPLE: Range<u64> = 8..12;

/// Returns the distinct results of `run` under several seeds, separated by `|`.
fn outcomes_of(work: &str, run: impl Fn(&mut Simulation<Packet>, Handle<Host>) -> String) -> String {
    let outcome = |seed| {
        let mut sim = Simulation::new(seed);
        let node = sim.add("node", storing(work));
        run(&mut sim, node)
    };
    Vec::from_iter(sized(SAMPLE, 0..24).map(outcome).collect::<BTreeSet<String>>()).join("|")
}

fn outcomes(work: &str) -> String {
    outcomes_of(work, after_crash)
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_rewritten_file_is_old_empty_or_new_until_it_is_synced() {
    need_namespaces!();
    assert_eq!(outcomes("echo new > a"), "a=|a=new|a=old");
    assert_eq!(outcomes("echo new > a; sync a"), "a=new");
}

#[test]
fn a_write_with_o_dsync_is_durable_with_its_new_file() {
    need_namespaces!();
    assert_eq!(outcomes("echo new | dd of=b oflag=dsync status=none"), "a=old b=new");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn msync_makes_stores_durable() {
    need_python!();
    let store = "python3 -Sc 'import mmap, os; m = mmap.mmap(os.open(\"a\", 2), 0); m[:3] = b\"new\"";
    assert_eq!(outcomes(&format!("{store}'")), "a=new|a=old");
    assert_eq!(outcomes(&format!("{store}; m.flush()'")), "a=new");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_rename_is_atomic_and_needs_a_sync_of_its_directory() {
    need_namespaces!();
    assert_eq!(outcomes("echo new > b; sync b; mv b a"), "a=new|a=old b=new");
    assert_eq!(outcomes("echo new > b; sync b; mv b a; sync /"), "a=new|a=old b=new");
    assert_eq!(outcomes("echo new > b; sync b; mv b a; sync ."), "a=new");
    assert_eq!(outcomes("echo new > b; mv b a; sync ."), "a=|a=new");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn deleted_files_and_directories_can_come_back() {
    need_namespaces!();
    assert_eq!(outcomes("mkdir d; mv a d; sync; rm -r d"), "|d/a=old");
    assert_eq!(outcomes("rm a; sync ."), "");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn what_a_crash_has_left_is_durable() {
    need_namespaces!();
    let is_stable =
        |sim: &mut Simulation<Packet>, node| (after_crash(sim, node) == after_crash(sim, node)).to_string();
    assert_eq!(outcomes_of("echo new > a; echo new > b", is_stable), "true");
}

#[test]
fn changes_before_a_kill_stay_at_risk() {
    need_namespaces!();
    let kill_then_crash = |sim: &mut Simulation<Packet>, node: Handle<Host>| {
        sim.run_for(seconds(2));
        sim.kill(node);
        sim.restart(node);
        sim.run_for(seconds(1));
        assert!(sim[node].has_printed("b=old"), "a kill loses nothing");
        after_crash(sim, node)
    };
    assert_eq!(outcomes_of("mv a b", kill_then_crash), "a=old|b=old");
}

/// Returns the outcomes of a crash when `work` is `age` seconds old. The node then stays down for a long time, which must not count.
fn outcomes_at_age(work: &str, age: u64) -> String {
    outcomes_of(work, |sim, node| {
        sim.run_for(seconds(1 + age));
        sim.crash(node);
        sim.run_for(seconds(60));
        sim.restart(node);
        sim.run_for(seconds(1));
        sim[node].lines().iter().map(|line| line.text.as_str()).collect()
    })
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn names_are_durable_after_5_seconds_and_data_after_35() {
    need_namespaces!();
    assert_eq!(outcomes_at_age("mv a b", 4), "a=old|b=old");
    assert_eq!(outcomes_at_age("echo new >> a; sleep 23; mv a b", 29), "b=old|b=old new");
    assert_eq!(outcomes_at_age("echo new >> a; sleep 20; echo late >> a", 35), "a=old new|a=old new late");
}

#[test]
fn stores_are_written_back() {
    need_python!();
    let store = "python3 -Sc 'import mmap, os; m = mmap.mmap(os.open(\"a\", 2), 0); m[:3] = b\"new\"'";
    assert_eq!(outcomes_at_age(store, 35), "a=new");
}

#[test]
fn memory_is_another_file_system() {
    need_namespaces!();
    let mut sim = Simulation::<Packet>::new(1);
    let script = "touch a; ln a /dev/shm || echo $(stat -f -c %T /dev/shm /proc) $(stat -c %d a /dev/shm /proc | sort -u | wc -l)";
    let node = sim.add("node", shell(script));
    sim.run_for(seconds(1));
    assert!(sim[node].has_printed("tmpfs proc 3"), "{:?}", sim[node].lines());
}

/// Runs `work` while the disk has a fault, and returns what it prints.
fn under(fault: DiskFault, work: &str) -> String {
    let mut sim = Simulation::<Packet>::new(1);
    let node = sim.add("node", storing(work));
    sim.run_for(milliseconds(500));
    sim.apply(&Fault::Disk { node: node.id(), fault });
    sim.run_for(seconds(9));
    sim[node]
        .lines()
        .iter()
        .map(|line| line.text.rsplit(": ").next().unwrap_or_default())
        .collect::<Vec<_>>()
        .join("|")
}

#[test]
fn faults_of_the_disk_reach_programs() {
    need_namespaces!();
    let overwrite = "echo new | dd of=a conv=notrunc status=none; cat a";
    assert_eq!(under(DiskFault::Slow(seconds(5)), "sync a; date +%S"), "06");
    assert_eq!(under(DiskFault::WriteErrors, overwrite), "Input/output error|old");
    assert_eq!(under(DiskFault::SyncErrors, "sync a"), "Input/output error");
    assert_eq!(under(DiskFault::Full, overwrite), "new");
    assert_eq!(
        under(DiskFault::Full, "mkdir d; cat /etc/passwd >> a"),
        "No space left on device|No space left on device"
    );
}

#[test]
fn a_sync_that_is_retried_after_an_error_leaves_data_at_risk() {
    need_namespaces!();
    let with_error = |sim: &mut Simulation<Packet>, node: Handle<Host>| {
        sim.run_for(milliseconds(500));
        let fault = Fault::Disk { node: node.id(), fault: DiskFault::SyncErrors };
        sim.apply(&fault);
        sim.run_for(seconds(1));
        sim.apply(&fault.repair().expect("it is a fault"));
        after_crash(sim, node)
    };
    let work = "echo new | dd of=a conv=notrunc status=none; until sync a; do sleep 1; done";
    assert_eq!(outcomes_of(work, with_error), "a=new|a=old");
}

#[test]
fn an_error_that_only_sync_has_seen_fails_the_next_fsync() {
    need_namespaces!();
    let mut sim = Simulation::<Packet>::new(1);
    let node = sim.add(
        "node",
        storing("echo new >> a; sync; sleep 1; sync a 2> /dev/null || echo failed; sync a && echo once"),
    );
    sim.run_for(milliseconds(500));
    let fault = Fault::Disk { node: node.id(), fault: DiskFault::SyncErrors };
    sim.apply(&fault);
    sim.run_for(seconds(1));
    sim.apply(&fault.repair().expect("it is a fault"));
    sim.run_for(seconds(2));
    assert!(sim[node].has_printed("failed") && sim[node].has_printed("once"), "{:?}", sim[node].lines());
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn dev_shm_is_memory() {
    need_namespaces!();
    assert_eq!(under(DiskFault::Full, "echo new > /dev/shm/a; cat /dev/shm/a"), "new");
    assert_eq!(outcomes("mv a b; echo new > /dev/shm/a; sync /dev/shm/a"), "a=old|b=old");
    assert_eq!(outcomes("echo new > /dev/shm/a; sync"), "a=old");
}

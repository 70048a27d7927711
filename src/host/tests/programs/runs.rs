//! Whole runs: they repeat, and faults have their effects.

use super::*;
use netsplit_tests::{sample, sized};

#[test]
fn a_client_counts_to_twenty() {
    need_namespaces!();
    let Cluster { mut sim, client, .. } = cluster(1);
    sim.run_for(seconds(2));
    let expected: String = (1..=20).map(|number| format!("{number}\n")).collect();
    let printed: Vec<String> = sim.world()[client].lines().iter().map(|line| line.text.clone()).collect();
    assert_eq!(printed, lines(&(expected + "done")));
    assert_eq!(sim.world()[client].exit_status(), Some(0));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_seed_is_one_run_whatever_happens() {
    need_namespaces!();
    let digest = |seed: u64, fault: &str| {
        let Cluster { mut sim, server, .. } = cluster(seed);
        let digest = sim.observe_digest();
        if fault.contains('#') {
            sim.edit(Edit::drop(fault));
        }
        sim.run_for(milliseconds(100));
        match fault {
            "crash" => sim.crash(server),
            "kill" => sim.kill(server),
            _ => {}
        }
        sim.run_for(milliseconds(500));
        if !sim.world().is_up(server) {
            sim.restart(server);
        }
        sim.run_for(seconds(5));
        (sim.observer(digest).value(), sim.world().each::<Host>().map(Host::guesses).sum::<u64>())
    };
    let mut seen = Vec::new();
    for fault in ["none", "n1>n0#5", "crash", "kill"] {
        for seed in sample(1, [1, 2]) {
            let first = digest(seed, fault);
            assert_eq!(first, digest(seed, fault), "{fault}, seed {seed}");
            assert!(!seen.contains(&first), "{fault} has an effect, and so has seed {seed}");
            seen.push(first);
        }
    }
}

#[test]
fn a_lost_packet_is_sent_again() {
    need_namespaces!();
    let Cluster { mut sim, client, .. } = cluster(1);
    sim.edit(Edit::drop("n1>n0#3"));
    sim.run_for(seconds(1));
    assert!(sim.world()[client].has_printed("20"));
}

#[test]
fn a_client_goes_on_after_a_crash_and_no_synced_count_is_lost() {
    need_namespaces!();
    netsplit::check(|seed| cluster(seed).sim)
        .seeds(0..sized(2, 10))
        .search_states(0)
        .faults(netsplit::nemesis::crashes().until(milliseconds(300)))
        .always_remembering("a count never comes twice", (), |(), world: &World| {
            let Some(client) = world.each::<Host>().last() else { return Ok(()) };
            let mut counts: Vec<u64> =
                client.lines().iter().filter_map(|line| line.text.parse().ok()).collect();
            let count = counts.len();
            counts.dedup();
            if counts.len() == count && counts.is_sorted() { Ok(()) } else { Err(format!("{counts:?}")) }
        })
        .run();
}

#[test]
fn the_history_that_clients_print_is_judged() {
    need_namespaces!();
    let client = |sleep: &str, value: u64| {
        shell(&format!(
            r#"sleep {sleep}
               echo '{{"process": 0, "type": "invoke", "f": "read", "value": null}}'
               echo '{{"process": 0, "type": "ok", "f": "read", "value": {value}}}'"#
        ))
    };
    let writer = r#"echo '{"type": "invoke", "f": "write", "value": 1}'; sleep 1; echo '{"type": "ok", "f": "write", "value": 1}'"#;
    let check = |values: [u64; 2]| {
        netsplit::check(move |seed| {
            let mut sim = Simulation::<Packet>::new(seed);
            sim.add_client_running("writer", shell(writer));
            sim.add_client_running("early", client("0.1", values[0]));
            sim.add_client_running("late", client("2", values[1]));
            sim
        })
        .seeds(1..2)
        .promises([netsplit_host::consistent("register")])
        .duration(seconds(3))
        .run();
    };
    check([1, 1]);
    // A later read returns an older value.
    let message = panic_of(|| check([1, 0]));
    assert!(message.contains("the history of the clients is that of a register"), "{message}");
    assert!(message.contains("read 0"), "{message}");
}

#[test]
fn a_fault_can_strike_between_two_calls_that_take_time() {
    need_namespaces!();
    let printed = |call_time| {
        let mut sim = Simulation::<Packet>::new(1);
        let node =
            sim.add("node", shell("for n in 1 2 3 4 5 6 7 8 9; do echo $n; done").call_time(call_time));
        sim.run_for(milliseconds(55));
        sim[node].lines().len()
    };
    assert_eq!(printed(seconds(0)), 9);
    assert!((1..=6).contains(&printed(milliseconds(10))));
}

#[test]
fn twice_names_the_first_call_that_differs() {
    need_namespaces!();
    let folder = folder("twice");
    let runs = std::sync::atomic::AtomicU64::new(1);
    let check = netsplit::check(|seed| {
        // The program reads a real file, which changes between runs.
        let run = runs.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        std::fs::write(folder.join("pause"), format!("0.{run:03}")).expect("a file for the test");
        let mut sim = Simulation::<Packet>::new(seed);
        let script = format!("read pause < {}/pause; sleep $pause; echo done", folder.display());
        sim.add("node", shell(&script).mount_read_only(&folder));
        sim
    });
    let message = panic_of(|| check.seeds(0..1).duration(seconds(2)).twice().run());
    assert!(message.contains("node differs first"), "{message}");
    assert_eq!(message.matches("clock_nanosleep(").count(), 2, "{message}");
    assert!(message.contains("a mounted file") && !message.contains("HashMap"), "{message}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_thread_that_waits_by_spinning_makes_way() {
    need_python!();
    // The C function spins without Python's lock, and without a system call.
    let script = "
import ctypes, threading
c, lock = ctypes.CDLL(None), ctypes.byref(ctypes.c_int())
c.pthread_spin_init(lock, 0), c.pthread_spin_lock(lock)
threading.Thread(target=lambda: (c.pthread_spin_lock(lock), print('got it'))).start()
c.sched_yield(), c.pthread_spin_unlock(lock)";
    let mut sim: Simulation<Packet> = Simulation::new(1);
    let node = sim.add("node", python(script));
    let story = sim.observe(netsplit::observe::story::Story::whole());
    sim.run_for(seconds(1));
    assert!(sim.world()[node].has_printed("got it"));

    // Only single steps show that the loop changes nothing.
    let is_guess = cfg!(target_arch = "aarch64");
    assert_eq!(sim.world()[node].guesses() > 0, is_guess);
    assert_eq!(sim.observer(story).draw().contains("the run may not repeat"), is_guess);
}

#[test]
fn no_process_outlives_its_simulation() {
    need_namespaces!();
    // Other tests have processes, too, so these get a name of their own.
    let program = folder("reaped").join("to-be-reaped");
    install(Path::new("/bin/sh"), &program);
    for script in ["sleep 100 & sleep 100", "sleep 100 & exit"] {
        run(Host::program(program.display().to_string()).args(["-c", script]));
    }
    let processes = std::fs::read_dir("/proc").expect("the list of processes").flatten();
    let mut states =
        processes.filter_map(|process| std::fs::read_to_string(process.path().join("stat")).ok());
    let parent = format!(" {} ", std::process::id());
    assert_eq!(states.find(|state| state.contains("(to-be-reaped)") && state.contains(&parent)), None);
}

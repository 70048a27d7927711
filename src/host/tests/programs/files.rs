//! The files that nodes see, and what they cannot reach.

use super::*;

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_crash_loses_what_was_not_synced_and_a_kill_loses_nothing() {
    need_namespaces!();
    let survives = |seed: u64, is_crash: bool| {
        let mut sim = Simulation::<Packet>::new(seed);
        let script = "cat old new; echo 123456789 > new; echo 1 > old; sync old; sleep 100";
        let node = sim.add("node", shell(script));
        sim.run_for(seconds(1));
        if is_crash {
            sim.crash(node)
        } else {
            sim.kill(node)
        }
        sim.restart(node);
        sim.run_for(seconds(1));
        assert!(sim.world()[node].has_printed("1"), "what was synced is there");
        sim.world()[node].has_printed("123456789")
    };
    assert!((0..10).all(|seed| survives(seed, false)));
    let after_crashes = (0..10).filter(|seed| survives(*seed, true)).count();
    assert!((1..10).contains(&after_crashes), "{after_crashes} of 10");
}

#[test]
fn a_node_reaches_nothing_real() {
    need_namespaces!();
    let folder = std::env::temp_dir().join(format!("netsplit-test-{}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("a folder for the test");
    std::fs::write(folder.join("secret"), "secret").expect("a file for the test");
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a real server");
    listener.set_nonblocking(true).expect("a real server");
    let port = listener.local_addr().expect("it is bound").port().to_string();

    let path = folder.display();
    let script =
        format!("cat {path}/secret || mkdir -p {path} && echo mine > {path}/written && cat {path}/written");
    let (printed, status) = run(shell(&script));
    assert!(!printed.iter().any(|line| line == "secret"), "{printed:?}");
    assert_eq!((printed.last().map(String::as_str), status), (Some("mine"), Some(0)));
    assert!(!folder.join("written").exists());

    let (printed, _) = run(counter().args(["add", &port, "127.0.0.1", "1"]));
    assert!(printed.iter().all(|line| line.contains("refused")), "{printed:?}");
    assert!(listener.accept().is_err(), "nobody has connected");
    std::fs::remove_dir_all(folder).expect("the folder of the test");
}

#[test]
fn what_a_node_sees_of_the_real_system_is_read_only() {
    need_namespaces!();
    let folder = folder("seen");
    std::fs::write(folder.join("file"), "real\n").expect("a file for the test");
    let script = format!(
        "cd {}; cat file; exec 2> /dev/null; echo mine > file || touch new || chmod 0 file || rm file || echo refused",
        folder.display()
    );
    assert_eq!(run(shell(&script).mount_read_only(&folder)).0, lines("real\nrefused"));
    // This includes devices, and the settings of the kernel in `/proc`.
    let script =
        "while read _ _ _ _ at how _; do case $how in rw*) echo $at; esac; done < /proc/self/mountinfo";
    assert_eq!(run(shell(script)).0, lines("/\n/dev\n/dev/shm"));
}

/// The simulator itself opens files of a node: for its clock, for its sockets, and at a crash.
#[test]
fn links_of_a_node_do_not_lead_the_simulator_to_real_files() {
    need_python!();
    let folder = folder("linked");
    std::fs::write(folder.join("file"), "real").expect("a file for the test");
    let script = format!(
        "
import os, shutil, socket, time
if not os.path.islink('/var'):
    shutil.rmtree('/var')
    os.symlink({folder:?}, '/var')
    os.makedirs({folder:?})
    open('/var/file', 'w').close()
    assert not os.path.exists('/.clock')
    os.symlink({folder:?} + '/file', '/.clock')
    socket.socket(socket.AF_UNIX).bind('/var/socket')
    socket.socket(socket.AF_UNIX).bind('socket')
print(sorted(os.listdir('/var')), os.path.exists('socket'))
time.sleep(100)"
    );
    let mut sim = Simulation::<Packet>::new(1);
    let node = sim.add("node", python(&script));
    sim.run_for(seconds(1));
    assert!(sim[node].has_printed("['file', 'socket'] True"), "{:?}", sim[node].lines());
    sim.crash(node);
    sim.restart(node);
    sim.run_for(seconds(1));
    assert_eq!(std::fs::read_dir(&folder).expect("the folder of the test").count(), 1);
    assert_eq!(std::fs::read_to_string(folder.join("file")).expect("it is there"), "real");
}

#[test]
fn the_memory_of_a_program_and_the_room_on_its_disk_are_always_the_same() {
    need_namespaces!();
    let script = "read -r _ pages _ < /proc/self/statm; echo $pages; stat -f -c '%b %a' .";
    assert_eq!(run(shell(script)).0, lines("4096\n16777216 8388608"));
}

#[test]
fn files_have_simulated_times() {
    need_namespaces!();
    let script = "mkdir d; ln -s nowhere d/link; for _ in 1 2; do
        sleep 1; echo same > d/file; stat -c '%X %Y %Z' d/file; sleep 1; echo $(stat -c %Y d d/file d/link); done";
    let expected = "1767225601 1767225601 1767225601\n1767225601 1767225601 1767225600
1767225601 1767225603 1767225603\n1767225601 1767225603 1767225600";
    assert_eq!(run(shell(script)).0, lines(expected));
}

#[test]
fn files_have_the_same_inodes_in_every_run() {
    need_python!();
    // `stat` and Python ask with different calls.
    let script = "touch a b; ln a c; stat -c %i a b c; python3 -c 'import os; print(os.stat(\"b\").st_ino)'";
    let (first, _) = run(shell(script));
    assert!(first[0] != first[1] && first[0] == first[2] && first[1] == first[3], "{first:?}");
    assert_eq!(run(shell(script)).0, first);
}

#[test]
fn a_file_never_leaves_the_node() {
    need_namespaces!();
    let real = folder("outside").join("real");
    std::fs::write(&real, "real").expect("the file can be written");
    for name in [real.display().to_string(), format!("{}{}", "../".repeat(20), real.display())] {
        let host = shell(&format!("cat '{name}'")).file(&name, "own\n");
        assert_eq!(run(host), (lines("own"), Some(0)));
        assert_eq!(std::fs::read_to_string(&real).expect("it is still there"), "real");
    }
}

#[test]
fn a_file_under_a_mount_or_behind_a_symlink_is_the_nodes_own() {
    need_namespaces!();
    let outside = folder("mounted");
    std::fs::write(outside.join("old"), "real\n").expect("the file can be written");
    let name = outside.join("new").display().to_string();
    let host = shell(&format!("cat {}/*", outside.display())).mount_read_only(&outside).file(&name, "own\n");
    assert_eq!(run(host).0, lines("own\nreal"));
    // `/dev/fd` is a symlink to `/proc/self/fd`, and `/proc/self/root` one to the root.
    assert_eq!(run(shell("true").file(format!("/dev/fd/../root{name}"), "own")).1, Some(0));
    let message = panic_of(|| run(shell("true").file(format!("/proc/self/root{name}"), "own")));
    assert!(message.contains("cannot create the file"), "{message}");
    assert!(!Path::new(&name).exists());
}

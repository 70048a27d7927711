//! System calls behave as those of Linux.

use super::*;

#[test]
fn processes_of_a_node_speak_through_pipes_and_end() {
    need_namespaces!();
    assert_eq!(run(shell("echo hello | tr a-z A-Z; exit 3")), (lines("HELLO"), Some(3)));
    assert_eq!(
        run(shell("(sleep 2; echo later) & echo now; wait; date +%T")),
        (lines("now\nlater\n00:00:02"), Some(0))
    );
    assert_eq!(run(shell("sleep 5 & kill -KILL $!; wait $!; echo $?; date +%S")).0, lines("137\n00"));
    assert_eq!(run(shell("kill -SEGV $$")).1, Some(139));
    assert_eq!(run(shell("trap 'echo trapped' TERM; kill $$")), (lines("trapped"), Some(0)));
    assert_eq!(run(shell("sh -c 'kill -SEGV $$'; echo $?")).0.last(), Some(&"139".to_string()));
}

#[test]
fn sleeping_takes_no_time() {
    need_namespaces!();
    let mut sim = Simulation::<Packet>::new(1);
    let node = sim.add("node", shell("sleep 8640000; date +%F"));
    sim.run_for(seconds(8_640_001));
    assert!(sim.world()[node].has_printed("2026-04-11"));
}

#[test]
fn a_thread_that_spins_on_the_clock_lets_time_pass() {
    need_python!();
    let script = "
import time
while time.monotonic() < 5:
    pass
print(round(time.monotonic(), 1))";
    assert_eq!(run(python(script)), (lines("5.0"), Some(0)));
}

#[test]
fn a_simulated_descriptor_can_have_a_low_number() {
    need_namespaces!();
    let script = "exec 3>&1; echo one >&3; (cat /etc/hostname; echo) >&3; sh -c 'echo two >&3'
                  exec 3>file; echo three >&3; exec 3>&-; cat file";
    assert_eq!(run(shell(script)), (lines("one\nnode\ntwo\nthree"), Some(0)));
}

#[test]
fn descriptors_pass_through_unix_sockets() {
    need_python!();
    let script = "
import os, socket
here, there = socket.socketpair()
for text in b'one', b'two':
    reader, writer = os.pipe()
    socket.send_fds(here, [text], [writer])
    os.close(writer)
_, [one], _, _ = socket.recv_fds(there, 100, 4)
text, [two], _, _ = socket.recv_fds(there, 100, 4)
os.write(two, text)
os.close(two)
print(os.read(reader, 100), os.read(reader, 100))";
    assert_eq!(run(python(script)), (lines("b'two' b''"), Some(0)));
}

#[test]
fn a_write_that_blocks_sends_all_and_a_read_can_wait_for_all() {
    need_python!();
    let script = "
import os, socket
server = socket.create_server(('127.0.0.1', 7000))
for here, there in socket.socketpair(), (socket.create_connection(('127.0.0.1', 7000)), server.accept()[0]):
    if os.fork() == 0:
        os._exit(here.send(bytes(range(250)) * 4000) != 1000000)
    print(there.recv(1000000, socket.MSG_WAITALL) == bytes(range(250)) * 4000, os.wait()[1])";
    assert_eq!(run(python(script)), (lines("True 0\nTrue 0"), Some(0)));
}

#[test]
fn the_wall_clock_can_jump_to_before_the_start() {
    need_namespaces!();
    let mut sim = Simulation::<Packet>::new(1);
    let node = sim.add("node", shell("sleep 2; date +%s; sleep 3; date +%s"));
    sim.run_for(seconds(1));
    sim.jump_clock(node, netsplit::simulation::clock::Offset::behind(seconds(60)));
    sim.run_for(seconds(9));
    let printed: Vec<&str> = sim[node].lines().iter().map(|line| line.text.as_str()).collect();
    assert_eq!(printed, [-58, -55].map(|seconds| (1_767_225_600 + seconds).to_string()));
}

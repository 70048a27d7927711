//! Further processes in a running node, and signals from outside.

use super::skip;
use netsplit_linux::{DiskState, Event, Hosts, Input, Machine, Program, Running};
use std::net::Ipv4Addr;

const SECOND: u64 = 1_000_000_000;

/// A node without a simulation around it.
struct Node {
    running: Running,
    now: u64,
}

impl Node {
    fn start(script: &str) -> Node {
        let (arguments, environment) = (words(&["-c", script]), vec![("A".into(), "a".into())]);
        let program = Program { name: "sh".into(), arguments, environment, ..Program::default() };
        let hosts =
            Hosts { all: vec![(Ipv4Addr::new(10, 0, 0, 1), words(&["node"]))], own: 0, ..Hosts::default() };
        let running = Machine::new(&program, hosts).and_then(|mut machine| machine.boot(1));
        let mut node = Node { running: running.expect("it boots"), now: 0 };
        node.apply(Event::Timer);
        node
    }

    /// Returns the lines and the exits of the next second.
    fn apply(&mut self, mut event: Event) -> Vec<String> {
        let (end, mut seen) = (self.now + SECOND, Vec::new());
        while self.now < end {
            let event = std::mem::replace(&mut event, Event::Timer);
            let input = Input {
                now: self.now,
                wall_offset: 0,
                event,
                disk: DiskState::default(),
                dns: Vec::new(),
                thread_faults: None,
                lists_calls: false,
            };
            let turn = self.running.turn(input).expect("the kernel has no bug");
            seen.extend(
                turn.lines.iter().map(|line| format!("{}: {}", line.process.unwrap_or(0), line.text)),
            );
            seen.extend(turn.exits.iter().map(|(id, status)| format!("{id} exits {status}")));
            seen.extend(turn.exit_status.map(|status| format!("the node exits {status}")));
            self.now = turn.wake.unwrap_or(end).min(end);
        }
        seen
    }

    fn spawn(&mut self, id: u64, command: &[&str]) -> Vec<String> {
        self.apply(Event::Spawn { id, command: words(command), environment: vec![("B".into(), "b".into())] })
    }
}

fn words(words: &[&str]) -> Vec<String> {
    words.iter().map(ToString::to_string).collect()
}

#[test]
fn a_further_process_shares_the_node_and_has_its_own_output_and_status() {
    need_namespaces!();
    let mut node = Node::start("echo data > file; exec sleep 100");
    let script =
        "cat file -; echo $$ $PPID $A $B $(pwd) $(uname -n) $(id -u) > /dev/stdout; printf end >&2; exit 3";
    assert_eq!(
        node.spawn(7, &["sh", "-c", script]),
        ["7: data", "7: 2 0 a b /home/user node 1000", "7: end", "7 exits 3"]
    );
}

#[test]
fn a_process_that_cannot_start_says_why() {
    need_namespaces!();
    let mut node = Node::start("touch plain; exec sleep 100");
    for (command, status, reason) in
        [("absent", 127, "PATH"), ("./absent", 127, "No such file"), ("./plain", 126, "denied")]
    {
        let seen = node.spawn(1, &[command]);
        assert!(seen[0].contains(reason) && seen[1] == format!("1 exits {status}"), "{seen:?}");
    }
    assert_eq!(node.spawn(2, &["true"]), ["2 exits 0"]);
}

#[test]
fn a_signal_reaches_the_descendants_of_a_further_process() {
    need_namespaces!();
    let mut node = Node::start("exec sleep 100");
    for (id, signal) in [(1, 9), (2, 15)] {
        assert!(node.spawn(id, &["sh", "-c", "(sleep 1.5; echo survives) & sleep 100"]).is_empty());
        let seen = node.apply(Event::Signal { process: Some(id), signal });
        assert_eq!(seen, [format!("{id} exits {}", 128 + signal)]);
    }
}

#[test]
fn further_processes_end_with_the_node() {
    need_namespaces!();
    let signal = |signal| Event::Signal { process: None, signal };
    for (event, expected) in [
        (signal(15), &["0: stops", "1 exits 137", "the node exits 0"][..]),
        (signal(9), &["1 exits 137", "the node exits 137"]),
        (Event::Kill, &["1 exits 137"]),
    ] {
        let mut node = Node::start("trap 'echo stops; exit 0' TERM; sleep 100 & wait");
        node.spawn(1, &["sleep", "100"]);
        assert_eq!(node.apply(event), expected);
        assert_eq!(node.spawn(2, &["true"]), ["2: netsplit: the node's program has ended", "2 exits 126"]);
    }
}

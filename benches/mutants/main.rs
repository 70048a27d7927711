//! Protocols with injected bugs, as a user's tests with a default sweep. `run` counts the bugs that are found.
//!
//! `mutants PROTOCOL` lists the bugs. `mutants PROTOCOL BUG SEED` sweeps 100 seeds from that one on. The bug `none` is the correct
//! protocol, and a last argument `--no-shrink` skips shrinking.

mod bugs;
mod commit;
mod isr;
mod paxos;
mod percolator;
mod raft;

use netsplit::check::Sweep;

fn main() {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let (names, sweep): (&[&str], fn() -> Sweep<'static>) = match arguments.first().map(String::as_str) {
        Some("raft") => (raft::BUGS, raft::sweep),
        Some("commit") => (commit::BUGS, commit::sweep),
        Some("paxos") => (paxos::BUGS, paxos::sweep),
        Some("percolator") => (percolator::BUGS, percolator::sweep),
        Some("isr") => (isr::BUGS, isr::sweep),
        _ => return eprintln!("run benches/mutants/run"),
    };
    let [_, bug, first, flags @ ..] = &arguments[..] else { return println!("{}", names.join("\n")) };

    if bug != "none" {
        let index = names.iter().position(|name| name == bug).expect("a bug of this protocol");
        bugs::INJECTED.get_or_init(|| index);
    }

    let first: u64 = first.parse().expect("a seed");
    let mut sweep = sweep().faults(netsplit::nemesis::all()).seeds(first..first + 100).threads(1);
    if flags == ["--no-shrink"] {
        sweep = sweep.shrink_runs(0);
    }
    sweep.run();
}

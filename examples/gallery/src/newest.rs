//! A search for new bugs: the newest versions of crates, under every kind of faults that they promise to survive. `../hunt` builds
//! and runs it.

mod automerge;
mod common;
#[path = "../../../docs/crates/connection.rs"]
mod connection;
mod foca;
mod omnipaxos;
mod openraft;
#[path = "newest/openraft.rs"]
mod openraft_new;
mod quinn_proto;
#[path = "newest/raft.rs"]
mod raft;
#[path = "newest/sctp.rs"]
mod sctp;
mod smoltcp;
#[path = "newest/yrs.rs"]
mod yrs;

use netsplit::check::explain::SingleFault;
use netsplit::check::{Sweep, seeds::Part};
use netsplit::nemesis::{self, Nemesis};
use netsplit::prelude::*;
use std::ops::Range;
use std::time::Instant;

fn partitions() -> Nemesis {
    let whole = nemesis::partitions().and(nemesis::halves()).and(nemesis::isolations());
    let partial = nemesis::one_way_partitions().and(nemesis::bridges()).and(nemesis::majorities_ring());
    whole.and(partial).and(nemesis::flapping()).and(nemesis::pauses())
}

/// All faults of the network. A link that was slow reorders messages.
fn network() -> Nemesis {
    partitions().and(nemesis::slow_links())
}

fn network_and_crashes() -> Nemesis {
    network().and(nemesis::crashes())
}

/// A crate, its scenario, what the simulator adds to its time, and the faults that it promises to survive. Each seed draws some of
/// these kinds.
type Subject = (&'static str, fn() -> Sweep<'static>, fn() -> f64, fn() -> Nemesis);

const SUBJECTS: &[Subject] = &[
    ("smoltcp", smoltcp::check, smoltcp::overhead, partitions),
    ("smoltcp-reordered", smoltcp::check_reordered, smoltcp::overhead, network),
    ("sctp-proto", sctp::check, sctp::overhead, network),
    ("quinn-proto", quinn_proto::check, quinn_proto::overhead, network_and_crashes),
    ("quinn-proto-moving", quinn_proto::check_moving, quinn_proto::overhead, network_and_crashes),
    ("raft", raft::check, raft::overhead, network_and_crashes),
    ("openraft", openraft::check, openraft::overhead, network),
    ("openraft-0.10", openraft_new::check, openraft_new::overhead, network),
    ("omnipaxos", omnipaxos::check, omnipaxos::overhead, network),
    ("foca", foca::check, foca::overhead, network_and_crashes),
    ("automerge", automerge::check, automerge::overhead, network),
    ("yrs", || yrs::check(yrs::Storage::Updates), yrs::overhead, network_and_crashes),
    ("yrs-document", || yrs::check(yrs::Storage::Document), yrs::overhead, network_and_crashes),
];

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (search, arguments): (fn(&Subject, Range<u64>), _) = match &arguments[..] {
        [first, rest @ ..] if first == "single" => (single_faults, rest),
        all => (sweep, all),
    };
    let [from, to, names @ ..] = arguments else { panic!("usage: [single] FROM TO [CRATE]..") };
    let seeds = from.parse().expect("a seed")..to.parse().expect("a seed");
    let seeds = Part::of_environment().share(seeds);
    for subject in
        SUBJECTS.iter().filter(|subject| names.is_empty() || names.iter().any(|name| name == subject.0))
    {
        search(subject, seeds.clone());
    }
}

fn sweep((name, check, overhead, faults): &Subject, seeds: Range<u64>) {
    let started = Instant::now();
    let check = check().faults(faults().until(seconds(10))).allow_inert_faults().seeds(seeds.clone());
    let report = check.report();
    let took = started.elapsed();
    println!("{name}, seeds {seeds:?}: {took:.0?}, {:.1} times as long as its nodes alone", overhead());
    if let Some(mut violation) = report.violation {
        violation.small = check.shrink(violation.seed);
        println!("{violation}");
    }
}

/// Runs each seed without the faults of a sweep, and once more for each message that is lost, late or doubled. Prints those that the
/// crate does not survive. If it promises to survive crashes, the receiver of each message crashes, too.
fn single_faults((name, check, _, sweep): &Subject, seeds: Range<u64>) {
    let check = check().duration(seconds(2));
    let crashes = sweep().kinds().contains("crashes");
    let faults: Vec<_> =
        SingleFault::ALL.into_iter().filter(|fault| crashes || *fault != SingleFault::Crash).collect();
    for seed in seeds {
        match check.single_faults(seed, &faults) {
            Ok(survived) => println!("{name}: {survived}"),
            Err(failure) => println!("{name}: seed {seed} fails without another fault: {}", failure.how),
        }
    }
}

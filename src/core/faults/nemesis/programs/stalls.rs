//! Random stalls of threads. A seed has them throughout or not at all, since nobody knows beforehand when a program is busy.

use crate::base::node::NodeId;
use crate::base::random::Random;
use crate::base::time::{Duration, Time};
use crate::faults::fault::{Fault, ThreadFault};
use crate::faults::nemesis::kind::{Kind, one_of};
use crate::faults::nemesis::table::{self, Use};
use crate::faults::nemesis::{Action, Drawn, Nemesis};

/// The numbers of CPUs that seeds with stalls choose from.
const CPUS: [u32; 4] = [1, 1, 2, 4];

/// Stalls the threads of all nodes at random places for 0.1 to 33 ms, which finds races between threads and between processes. In
/// half of the seeds, programs also see several CPUs. Affects only real programs.
pub fn stalls() -> Nemesis {
    Nemesis::of(Kind::Stalls)
}

pub(in crate::faults::nemesis) fn draw(
    action: &Action,
    random: &Random,
    servers: &[NodeId],
    lasting: Duration,
    drawn: &mut Drawn,
) {
    if action.weight().is_some() && !table::has_stalls(random.seed()) {
        return;
    }

    let stream = &mut Use::Faults(table::place(Kind::Stalls, 0)).stream(random);
    let cpus = one_of(&CPUS, stream);
    for &node in action.nodes(servers) {
        let fault = ThreadFault::RandomStalls { lasting, seed: stream.below(1_000_000) };
        drawn.add(Time::ZERO, Time::ZERO + lasting, &Fault::Threads { node, fault }, action);
        if cpus > 1 {
            drawn.before_start.add(Time::ZERO, Fault::Threads { node, fault: ThreadFault::Cpus(cpus) });
        }
    }
}

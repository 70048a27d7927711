//! The nemesis for real programs, whose runs are expensive: few faults in each, and every kind within a few seeds.

use super::adaptive::{AdaptiveFault, Strike};
use crate::base::node::NodeId;
use crate::base::random::{Random, Stream};
use crate::base::sort::ColdSort;
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::faults::fault::{Fault, FaultKind};
use crate::faults::nemesis::kind::{Kind, magnitude, one_of};
use crate::faults::nemesis::table::{self, Use};
use crate::faults::nemesis::{Action, Drawn, Group, Nemesis, SHORTEST, Victims};

const MILLISECOND: u64 = 1_000_000;
const SECOND: u64 = 1_000 * MILLISECOND;
/// Longer than the common timeouts of 30 and 60 seconds.
const LONGEST: u64 = 90 * SECOND;
/// The range of the delay that a distant node has on its links.
const DISTANCES: (u64, u64) = (2 * MILLISECOND, 64 * MILLISECOND);
/// The max number of resets that a seed adds at reconnects.
const SECOND_BREAKS: usize = 3;

/// Generates two to six faults for each seed, from a millisecond to 90 seconds long. Start with this nemesis for real programs.
///
/// The kinds are kills, crashes, terminations, pauses, partitions, resets, slow links, throttles and slow disks. Each seed favours one of
/// them, in turn. Some kills and crashes hit all servers at once. Clients keep their processes and disks, and get all other faults.
/// In two of three seeds, the links of one node are also 2 to 64 ms slower throughout. The others have [`stalls`](crate::nemesis::stalls).
/// In half of the seeds, a killed or crashed node has [no name](crate::faults::nemesis::missing_names) until it restarts.
///
/// Some faults are [aimed](crate::guide::program_faults#aimed-faults) at reconnects, requests, renames and syncs, and a kind that
/// cannot affect a node yields to another.
pub fn programs() -> Nemesis {
    Nemesis::of_group(table::PROGRAMS.map(|(kind, weight, _)| (kind, Group::Programs { weight })))
}

/// Like [`programs`], for these nodes only. [`programs`] takes the servers and clients of the simulation.
pub fn for_programs(servers: &[NodeId], clients: &[NodeId]) -> Nemesis {
    let mut all = [servers, clients].concat();
    all.cold_sort();
    let mut nemesis = programs();
    aim(&mut nemesis.actions, servers, &all);
    nemesis
}

/// Gives the kinds of [`programs`] their nodes, unless they have some.
pub(in crate::faults::nemesis) fn aim(actions: &mut [Action], servers: &[NodeId], all: &[NodeId]) {
    for action in actions.iter_mut().filter(|action| action.weight().is_some() && action.victims.is_none()) {
        let hits_clients =
            table::PROGRAMS.iter().any(|(kind, _, hits_clients)| *kind == action.kind && *hits_clients);
        let nodes = if hits_clients { all } else { servers };
        action.victims = Some(Victims { name: String::new(), nodes: nodes.to_vec(), all: all.to_vec() });
    }
}

/// Adds the faults of those `actions` that have a weight. All are repaired after `whole` nanoseconds.
pub(in crate::faults::nemesis) fn draw(actions: &[Action], random: &Random, whole: u64, drawn: &mut Drawn) {
    let weight = |action: &Action| action.weight().filter(|_| has_victims(action)).unwrap_or(0);
    // The heavier kinds come first, for short sweeps.
    let rounds = 0..actions.iter().map(weight).max().unwrap_or(0);
    let turns: Vec<&Action> =
        rounds.rev().flat_map(|round| actions.iter().filter(move |it| weight(it) > round)).collect();
    if turns.is_empty() || whole < SHORTEST {
        return;
    }
    let stream = &mut Use::FewFaults.stream(random);
    let favourite = table::favourite(random.seed(), &turns);
    let count = match favourite.every {
        Some(every) => (whole / nanoseconds_of(every)).clamp(1, 1_000),
        None => stream.between(2, 6),
    };

    let aiming = &mut Use::Aims.stream(random);
    let reliable =
        Vec::from_iter(turns.iter().copied().filter(|it| it.kind.need().is_none() && it.target.is_none()));
    let reserve = (!reliable.is_empty()).then(|| one_of(&reliable, aiming));
    for number in 0..count {
        let action = if number == 0 || stream.below(3) > 0 { favourite } else { one_of(&turns, stream) };
        let (shortest, longest) = spans(action, whole, stream);
        let lasting = magnitude(stream, shortest, longest).min(whole - 1);
        let at = Time::from_nanoseconds(stream.between(1, whole - lasting));
        let strike = draw_strike(action, lasting, stream);
        drawn.extend(strike.at(at));

        if action.target.is_none() {
            let substitute = action.kind.need().and(reserve).map(|it| draw_strike(it, lasting, aiming));
            drawn.adaptive_faults.extend(AdaptiveFault::draw(strike, substitute, at, whole, aiming));
        }
    }
    add_second_breaks(&turns, whole, aiming, drawn);

    let is_slow = |action: &&&Action| action.kind == Kind::SlowLinks && action.lasting.is_none();
    if let Some(action) = turns.iter().find(is_slow).filter(|_| !table::has_stalls(random.seed())) {
        add_distance(action, whole, stream, drawn);
    }
}

/// Returns whether the system has the nodes or the links that `action` hits.
fn has_victims(action: &Action) -> bool {
    let needs_peer = matches!(
        action.kind.fault(),
        FaultKind::Partition | FaultKind::SlowLinks | FaultKind::Throttle | FaultKind::Reset
    );
    action.victims.as_ref().is_some_and(|it| !it.nodes.is_empty() && (!needs_peer || it.all.len() > 1))
}

fn draw_strike(action: &Action, lasting: u64, stream: &mut Stream<'_>) -> Strike {
    let mut faults = action.faults(stream, &[]);
    if matches!(action.kind.fault(), FaultKind::Kill | FaultKind::Crash) && stream.below(2) == 0 {
        let (fault, node) = (faults[0].clone(), faults[0].nodes()[0]);
        faults = action.nodes(&[]).iter().map(|other| fault.swapped(node, *other)).collect();
    }
    Strike { action: action.clone(), faults, lasting: Duration::from_nanos(lasting) }
}

/// Lets resets wait for the reconnects that other faults cause. They restart no program, so they cost little.
///
/// Half of the seeds have none, since a reset also frees a program that hangs on a dead connection.
fn add_second_breaks(turns: &[&Action], whole: u64, stream: &mut Stream<'_>, drawn: &mut Drawn) {
    let resets = turns.iter().find(|it| it.kind == Kind::Resets && it.every.is_none() && it.target.is_none());
    let Some(resets) = resets.filter(|_| stream.below(2) == 0) else { return };
    for _ in 0..SECOND_BREAKS {
        drawn.adaptive_faults.push(AdaptiveFault::at_reconnect(
            draw_strike(resets, 0, stream),
            whole,
            stream,
        ));
    }
}

/// Slows the links of one node a little, for the whole time. Responses then race with timeouts, and other faults meet messages in flight.
fn add_distance(action: &Action, whole: u64, stream: &mut Stream<'_>, drawn: &mut Drawn) {
    let Some(Fault::SlowLinks { links, .. }) = action.faults(stream, &[]).pop() else { return };
    let by = Duration::from_nanos(magnitude(stream, DISTANCES.0, DISTANCES.1));
    drawn.add(Time::ZERO, Time::from_nanoseconds(whole), &Fault::SlowLinks { links, by }, action);
}

/// Draws the range of a fault's duration. One third of the faults are short, and the others outlast some timeout.
fn spans(action: &Action, whole: u64, stream: &mut Stream<'_>) -> (u64, u64) {
    let middle = SECOND.min(whole / 8);
    match action.lasting {
        Some(_) => action.spans(whole),
        None if action.kind != Kind::Terminations && stream.below(3) == 0 => {
            (MILLISECOND.min(middle), middle)
        }
        None => (middle, LONGEST.min(whole / 4 * 3)),
    }
}

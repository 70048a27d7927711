//! The outcome of a run: the chosen value, and the proposers that have learned it.

use super::text::{shown, values};
use super::{Acceptor, Proposer, Quorums, Vote, Votes, quorums};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit::simulation::Names;
use netsplit_models_common::words::{counted, halted, nodes_are};
use netsplit_scenario::model::Ended;

pub(super) fn describe(run: &Ended<'_>) -> Vec<String> {
    let world = run.world();
    let (chosen, votes) = chosen(run);
    let quorums = votes.quorums(world);

    let mut lines = Names::of(world).scope(|| {
        [vec![choice(world, &chosen, quorums)], learned(world), defeated(&votes, &chosen)].concat()
    });
    lines.extend(undecided(run, quorums.larger()));
    lines.extend(halted(world));
    lines
}

fn choice(world: &World, chosen: &[Vote], quorums: Quorums) -> String {
    match chosen {
        [] => {
            let all = counted(world.nodes_of::<Acceptor>().count(), "acceptor");
            format!("no value was chosen: no ballot was accepted by {} of {all}", quorums.phase_2)
        }
        [Vote { ballot, value }] => format!("{} was chosen in ballot {ballot:?}", shown(*value)),
        _ => {
            let each = Vec::from_iter(chosen.iter().map(|vote| format!("{vote:?}")));
            format!("{} were chosen: {}", values(chosen.len()), each.join(", and "))
        }
    }
}

/// Returns the vote that first chose each value, and all votes. The final state cannot tell, since an acceptor keeps only its last vote.
fn chosen(run: &Ended<'_>) -> (Vec<Vote>, Votes) {
    let (mut votes, mut first) = (Votes::default(), Vec::<Vote>::new());
    run.each_state(|world| {
        for vote in votes.chosen(world).values() {
            if first.iter().all(|earlier| earlier.value != vote.value) {
                first.push(*vote);
            }
        }
    });
    (first, votes)
}

fn defeated(votes: &Votes, chosen: &[Vote]) -> Vec<String> {
    let others = votes.accepted().into_iter().filter(|value| chosen.iter().all(|vote| vote.value != *value));
    others.map(|value| format!("{} was accepted, but not chosen", shown(value))).collect()
}

/// With an injected bug, proposers can learn several values, and values that are not chosen.
fn learned(world: &World) -> Vec<String> {
    let mut learners: Map<NodeId, usize> = Map::new();
    for value in world.each().filter_map(Proposer::decided) {
        *learners.entry(value).or_default() += 1;
    }
    if learners.is_empty() {
        return vec!["no proposer knows of a chosen value".to_string()];
    }

    let all = counted(world.nodes_of::<Proposer>().count(), "proposer");
    learners.iter().map(|(value, count)| format!("{count} of {all} learned {}", shown(*value))).collect()
}

/// Tells the proposers that only need more time from those that cannot succeed.
fn undecided(run: &Ended<'_>, needed: usize) -> impl Iterator<Item = String> {
    let world = run.world();
    let acceptors = || world.nodes_of::<Acceptor>();
    let quorum = quorums::word(needed, acceptors().count());

    let (trying, stuck): (Vec<_>, Vec<_>) = world
        .ids()
        .filter(|node| !world.is_paused(*node))
        .filter(|node| world.get::<Proposer>(*node).is_some_and(|it| it.decided().is_none()))
        .partition(|node| acceptors().filter(|acceptor| run.reaches(*node, *acceptor)).count() >= needed);
    let stuck = nodes_are(world, stuck, &format!("stuck: no {quorum} of the acceptors is reachable"));
    stuck.into_iter().chain(nodes_are(world, trying, &format!("not done yet, and can reach a {quorum}")))
}

//! What is chosen and what is learned: what the properties of Paxos are made of.

use super::text::{shown, values};
use super::{Acceptor, Proposer, Quorums, Value, Vote, quorums};
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit::simulation::Checkpoint;

/// The acceptors that have cast each vote.
#[derive(Clone, Debug, Default, Hash)]
pub struct Votes(
    Map<Vote, Set<NodeId>>,
    Checkpoint,
    /// Those of the proposers, remembered for the time in which all are down.
    Option<Quorums>,
);

impl Votes {
    /// Adds the votes of the acceptors that are up. Returns the votes that a quorum of phase 2 has cast, each with its value:
    /// it is chosen.
    ///
    /// While an acceptor waits for its sync, its vote does not count: the acceptor has told nobody, and may lose it.
    pub fn chosen(&mut self, world: &World) -> Map<Value, Vote> {
        for acceptor in world.changed::<Acceptor>(&mut self.1).filter(|acceptor| !world.is_syncing(*acceptor))
        {
            if let Some(vote) = world.get::<Acceptor>(acceptor).and_then(Acceptor::vote) {
                self.0.entry(vote).or_default().insert(acceptor.id());
            }
        }

        self.2 = self.2.or_else(|| Some(world.each::<Proposer>().next()?.quorums));
        let needed = self.quorums(world).phase_2;
        let by_quorum = self.0.iter().filter(|(_, voters)| voters.len() >= needed);
        by_quorum.map(|(vote, _)| (vote.value, *vote)).collect()
    }

    pub(super) fn quorums(&self, world: &World) -> Quorums {
        self.2.unwrap_or_else(|| Quorums::majorities(world.nodes_of::<Acceptor>().count()))
    }

    /// Returns the values that some acceptor has accepted.
    pub(super) fn accepted(&self) -> Set<Value> {
        self.0.keys().map(|vote| vote.value).collect()
    }

    /// Says that a value is not chosen, as the reason of a violation.
    pub(super) fn deny(&self, value: Value, world: &World) -> String {
        let quorum = quorums::word(self.quorums(world).phase_2, world.nodes_of::<Acceptor>().count());
        format!("no {quorum} has voted for {} in one ballot", shown(value))
    }

    /// Says who has chosen these values, as the reason of a violation.
    pub(super) fn describe(&self, chosen: &Map<Value, Vote>) -> String {
        let by = |vote: &Vote| {
            let voters: Vec<String> = self.0[vote].iter().map(NodeId::to_string).collect();
            format!("{} in ballot {:?} by {}", shown(vote.value), vote.ballot, voters.join(" and "))
        };
        format!("{} are chosen: {}", values(chosen.len()), Vec::from_iter(chosen.values().map(by)).join(", "))
    }
}

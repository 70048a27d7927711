//! What is chosen and what is learned: what the properties of Paxos are made of.

use super::text::shown;
use super::{Acceptor, Value, Vote};
use crate::majority;
use netsplit::prelude::*;
use netsplit::sorted::{Map, Set};
use netsplit::world::Checkpoint;

/// The acceptors that have cast each vote.
#[derive(Clone, Debug, Default, Hash)]
pub struct Votes(Map<Vote, Set<NodeId>>, Checkpoint);

impl Votes {
    /// Adds the votes of the acceptors that are up. Returns the votes that a majority has cast, each with its value: it is
    /// chosen.
    ///
    /// While an acceptor waits for its sync, its vote does not count: the acceptor has told nobody, and may lose it.
    pub fn chosen(&mut self, world: &World) -> Map<Value, Vote> {
        for acceptor in world.changed::<Acceptor>(&mut self.1).filter(|acceptor| !world.is_syncing(*acceptor))
        {
            if let Some(vote) = world.get::<Acceptor>(acceptor).and_then(Acceptor::vote) {
                self.0.entry(vote).or_default().insert(acceptor.id());
            }
        }
        let majority = majority(world.nodes_of::<Acceptor>().count());
        let by_majority = self.0.iter().filter(|(_, voters)| voters.len() >= majority);
        by_majority.map(|(vote, _)| (vote.value, *vote)).collect()
    }

    /// Says who has chosen these values, as the reason of a violation.
    pub(super) fn describe(&self, chosen: &Map<Value, Vote>) -> String {
        let by = |vote: &Vote| {
            let voters: Vec<String> = self.0[vote].iter().map(NodeId::to_string).collect();
            format!("{} is chosen in ballot {:?} by {}", shown(vote.value), vote.ballot, voters.join(" and "))
        };
        chosen.values().map(by).collect::<Vec<_>>().join(", ")
    }
}

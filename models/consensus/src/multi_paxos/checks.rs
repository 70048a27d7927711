//! Checks over all replicas: what the properties of Multi-Paxos are made of.

use super::{Command, Replica, Requests, Slot};
use crate::key_value;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit::simulation::{Checkpoint, Handle};

/// The commands that replicas have learned so far, for [`agree`].
#[derive(Clone, Debug, Default, Hash)]
pub struct Learned {
    /// The first replica that knew each command, by its slot.
    log: Vec<Option<(NodeId, Command)>>,
    /// The first slot that each replica did not know yet, and the number of those that it knew.
    progress: Map<NodeId, (Slot, usize)>,
    seen: Checkpoint,
}

/// No two replicas ever learn different commands for one slot.
pub fn agree(learned: &mut Learned, world: &World) -> Result<(), String> {
    for node in world.changed::<Replica>(&mut learned.seen) {
        let Some(replica) = world.get::<Replica>(node) else {
            // It learns all commands again.
            learned.progress.remove(&node.id());
            continue;
        };
        // A crash can still erase the only vote.
        if world.is_syncing(node) && replica.chooses_alone() {
            continue;
        }

        // Behind a gap, a replica can know many commands.
        let chosen = replica.chosen();
        let (next, count) =
            learned.progress.insert(node.id(), (replica.next(), chosen.len())).unwrap_or_default();
        if count == chosen.len() {
            continue;
        }

        for (&slot, &command) in chosen.range(next..) {
            if learned.log.len() <= slot as usize {
                learned.log.resize(slot as usize + 1, None);
            }
            let (first, known) = *learned.log[slot as usize].get_or_insert((node.id(), command));
            if command != known {
                let id = node.id();
                return Err(format!("slot {slot} is {known:?} at {first}, and {command:?} at {id}"));
            }
        }
    }
    Ok(())
}

/// Returns the leader, if all other replicas that are up follow it.
pub fn leader(world: &World) -> Option<NodeId> {
    let replicas = || world.nodes_of::<Replica>().filter_map(|node| Some((node.id(), world.get(node)?)));
    let leads = |(_, replica): &(NodeId, &Replica)| replica.leads().is_some();
    let (leader, _) = replicas().find(leads)?;
    replicas().all(|(id, replica)| id == leader || replica.follows() == Some(leader)).then_some(leader)
}

/// Returns the replica that leads in the highest ballot, even if the others do not follow it.
pub fn latest_leader(world: &World) -> Option<NodeId> {
    let leads = |node: Handle<Replica>| Some((world.get::<Replica>(node)?.leads()?, node.id()));
    world.nodes_of::<Replica>().filter_map(leads).max().map(|(_, node)| node)
}

/// Returns the first running replica that follows the [latest leader](latest_leader).
pub(super) fn follower(world: &World) -> Option<NodeId> {
    let leader = latest_leader(world)?;
    let follows = |node: &NodeId| world.get::<Replica>(*node).is_some_and(|it| it.follows() == Some(leader));
    world.nodes_of::<Replica>().map(NodeId::from).filter(|node| *node != leader).find(follows)
}

/// Returns true if all replicas follow one leader and know all that it has announced, and clients are served.
pub fn works(world: &World) -> bool {
    let Some(leader) = leader(world).and_then(|id| world.get::<Replica>(id)) else { return false };
    world.each::<Replica>().all(|replica| Some(replica.next()) >= leader.announced())
        && key_value::serves::<Requests>(world)
}

/// Returns true if all replicas follow one leader, and have applied each request that it has proposed.
pub(super) fn has_settled(world: &World) -> bool {
    let Some(leader) = leader(world).and_then(|id| world.get::<Replica>(id)) else { return false };
    world.each::<Replica>().all(|replica| Some(replica.next()) >= leader.free_slot())
}

/// Returns the latest leader, unless it is cut off from a majority and so ought to be replaced.
pub(super) fn connected_leader(world: &World) -> Option<NodeId> {
    let (leader, replicas) = (latest_leader(world)?, || world.nodes_of::<Replica>());
    let reached =
        replicas().filter(|replica| replica.id() == leader || world.connected(leader, *replica)).count();
    (reached >= crate::majority(replicas().count())).then_some(leader)
}

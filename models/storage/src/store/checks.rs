//! Checks over all replicas and clients of a store: what its properties are made of.

use super::{AfterRead, Contact, Numbered, Replica, Requests};
use crate::key_value::StoreClient;
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, LargeSet, Map, Set};
use netsplit::simulation::Checkpoint;
use netsplit_models_common::words::store::assignment;

/// What clients were told, and therefore must stay stored.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Told {
    /// The newest value of each key.
    newest: Map<u64, Numbered>,
    /// The replicas that are down.
    down: Set<NodeId>,
    /// What the latest answer to each client tells it, by client and by key and value.
    answers: Map<NodeId, (u64, RequestId)>,
    clients: LargeSet<(u64, RequestId, NodeId)>,
    /// The stored values of each running replica at the last evaluation. A replica is scanned only if they differ.
    copies: Map<NodeId, Map<u64, Numbered>>,
    /// Up to where replicas and clients were followed.
    seen: [Checkpoint; 2],
}

/// Returns the key and the value that an answer tells a client.
pub(super) type Tells = fn(&KeyValueOperation, &KeyValueResponse) -> Option<(u64, RequestId)>;

/// Acknowledged writes.
pub(super) const WRITTEN: Tells = |operation, _| match *operation {
    KeyValueOperation::Write { key, value } => Some((key, value)),
    KeyValueOperation::Read { .. } => None,
};

/// Reads that found a value.
pub(super) const READ: Tells = |operation, response| match (*operation, *response) {
    (KeyValueOperation::Read { key }, KeyValueResponse::Read(value)) => Some((key, value?)),
    _ => None,
};

/// A write quorum stores each value that a client was told, or a newer one. Replicas that are down count as storing it, as
/// they read their storage when they restart.
///
/// This runs after every event, so it only looks at what is new: the latest answers to clients that have changed, what changed
/// replicas store, or all keys if a replica has just restarted.
pub(super) fn stays_stored(told: &mut Told, world: &World, tells: Tells) -> Result<(), String> {
    let Told { newest, down, answers, clients, copies, seen } = told;
    let mut has_restarted = false;
    // Answers whose value may be the newest now.
    let mut answered: Vec<(u64, RequestId)> = Vec::new();
    for node in world.changed::<Replica>(&mut seen[0]) {
        let Some(replica) = world.get::<Replica>(node) else {
            down.insert(node.id());
            copies.remove(&node.id());
            continue;
        };
        has_restarted |= down.remove(&node.id());
        let copy = copies.entry(node.id()).or_default();
        if copy == replica.all_stored() {
            continue;
        }
        copy.clone_from(replica.all_stored());

        // Both are sorted by key.
        let mut known = newest.iter().peekable();
        for (key, stored) in replica.all_stored() {
            while known.next_if(|(other, _)| *other < key).is_some() {}
            if known.peek().is_some_and(|(other, newest)| *other == key && stored <= *newest) {
                continue;
            }
            let mut told = clients.range((*key, stored.value, NodeId::new(0))..);
            if told.next().is_some_and(|(of, value, _)| (of, value) == (key, &stored.value)) {
                answered.push((*key, stored.value));
            }
        }
    }
    for client in world.changed::<StoreClient<Requests>>(&mut seen[1]) {
        let latest = world.get::<StoreClient<Requests>>(client).and_then(StoreClient::latest);
        let now = latest.and_then(|(operation, response)| tells(operation, response));
        let before = match now {
            Some(now) => answers.insert(client.id(), now),
            None => answers.remove(&client.id()),
        };
        if before != now {
            before.map(|(key, value)| clients.remove(&(key, value, client.id())));
            now.map(|(key, value)| clients.insert((key, value, client.id())));
            answered.extend(now);
        }
    }
    if answered.is_empty() && !has_restarted {
        return Ok(());
    }

    let Some(first) = world.each::<Replica>().next() else { return Ok(()) };
    let replicas = || first.replicas().iter().map(|&node| (node, world.get::<Replica>(node)));
    answered.sort_unstable();
    let mut keys = if has_restarted { newest.keys().copied().collect() } else { Set::new() };
    for (key, value) in answered {
        if newest.get(&key).is_none_or(|known| known.value != value) {
            // The replicas that store a value know its number. If there are none, all have newer values.
            let stored = replicas().filter_map(|(_, replica)| replica?.stored(key));
            let numbered = stored.filter(|stored| stored.value == value).max();
            if let Some(newer) = numbered.filter(|numbered| Some(numbered) > newest.get(&key)) {
                newest.insert(key, newer);
                keys.insert(key);
            }
        }
    }
    for key in keys {
        let value = newest[&key];
        let stores = |replica: Option<&Replica>| replica.is_none_or(|it| it.stored(key) >= Some(value));
        let storing: Vec<NodeId> =
            replicas().filter(|(_, replica)| stores(*replica)).map(|(node, _)| node).collect();
        if storing.len() < first.options().write_quorum {
            let Numbered { value, .. } = value;
            let told = assignment(key, value);
            return Err(format!("a client was told that {told}, which only {storing:?} store"));
        }
    }
    Ok(())
}

/// A value of a key.
#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Version {
    key: u64,
    value: Numbered,
}

/// Returns the values that some replica stores.
pub(super) fn stored_anywhere(world: &World) -> Vec<Version> {
    world.each().flat_map(Replica::all_stored).map(|(&key, &value)| Version { key, value }).collect()
}

/// Returns the values that have reached every replica, and older ones of their keys. Only the logs still have replaced values.
///
/// Replicas that never hear from each other also replace their values with newer ones, so that alone is no evidence.
pub(super) fn stored_everywhere(world: &World) -> Vec<Version> {
    let members = world
        .nodes_of::<Replica>()
        .filter(|node| world.get::<Replica>(*node).is_some_and(Replica::is_member));
    let log_of =
        |node| world.storage(node).log().flatten().map(|(key, value)| Version { key, value }).collect();
    let logs: Vec<LargeSet<Version>> = members.map(log_of).collect();

    // A set is sorted, so the newest value of a key comes last.
    let shared = logs
        .iter()
        .take(1)
        .flat_map(LargeSet::iter)
        .filter(|version| logs.iter().all(|log| log.contains(version)));
    let newest: LargeMap<u64, Numbered> = shared.map(|version| (version.key, version.value)).collect();

    let is_replaced = |version: &&Version| newest.get(&version.key) >= Some(&version.value);
    logs.iter().flat_map(LargeSet::iter).filter(is_replaced).cloned().collect()
}

/// With fewer operations per key in a run, no client may use a stale key while the check waits.
const OPERATIONS_PER_KEY: u64 = 50;

/// A replica that has missed a write catches up only when an operation on that key reaches it.
pub(super) fn can_repair(world: &World) -> Result<(), String> {
    let Some(options) = world.each().next().map(Replica::options) else { return Ok(()) };
    let highest_key = stored_anywhere(world).iter().map(|version| version.key).max().unwrap_or(0);
    let operations: u64 = world.each().map(StoreClient::<Requests>::invoked).sum();

    let why = if options.after_read != AfterRead::Repair {
        "read_repair = false turns it off"
    } else if options.contact != Contact::All {
        "contact = quorum turns it off"
    } else if !options.durable {
        "durable = false turns it off"
    } else if operations / OPERATIONS_PER_KEY <= highest_key && !converged(world) {
        "read repair needs reads, and the run has too few operations per key"
    } else {
        return Ok(());
    };
    Err(why.to_string())
}

/// Returns true if all replicas that are up store the same values.
pub fn converged(world: &World) -> bool {
    let mut replicas = world.each::<Replica>().filter(|replica| replica.is_member());
    let Some(first) = replicas.next() else { return true };
    replicas.all(|replica| replica.all_stored() == first.all_stored())
}

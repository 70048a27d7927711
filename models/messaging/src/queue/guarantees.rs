//! The checks of the queue as a part. They read only the broker, so they hold however slow the user's consumers are.

use super::protocol::broker::LogEntry;
use super::{Broker, BrokerOptions, Confirm, Durability, Guarantee, MessageId};
use netsplit::check::Property;
use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::process::sorted::{LargeMap, LargeSet};
use netsplit::simulation::{Checkpoint, Checks};
use netsplit_models_common::part::{Carrier, Data};

/// Returns the checks that a broker with these options must pass.
pub(super) fn checks<M: Data>(node: NodeId, options: &BrokerOptions) -> Checks {
    let mut checks = Checks::default();
    let all = &mut checks.properties;
    all.push(property::<M, _>("only published messages are delivered", node, all_are_published::<M>));

    if options.durability == Durability::Durable {
        if options.guarantee == Guarantee::AtMostOnce {
            all.push(property::<M, _>("no message is delivered twice", node, none_is_repeated::<M>));
        } else if options.confirm == Confirm::Accepted {
            all.push(property::<M, _>("no confirmed message is lost", node, none_is_lost::<M>));
        }
    }
    checks
}

/// Returns a property with a memory `T` that is evaluated when the broker on `node` has changed.
fn property<M: Data, T: Value + Default>(
    name: &str,
    node: NodeId,
    holds: fn(&mut T, NodeId, &World) -> Result<(), String>,
) -> Property<'static> {
    Property::always_remembering(name, (T::default(), Checkpoint::default()), move |(memory, seen), world| {
        let has_changed = world.changed::<Carrier<Broker, M>>(seen).any(|changed| changed.id() == node);
        if has_changed { holds(memory, node, world) } else { Ok(()) }
    })
}

fn all_are_published<M: Data>(_: &mut (), node: NodeId, world: &World) -> Result<(), String> {
    let Some(broker) = world.get::<Carrier<Broker, M>>(node) else { return Ok(()) };
    match broker.process().handed_out().find(|(id, _)| broker.payload(*id).is_none()) {
        Some((id, consumer)) => Err(format!("{node} delivers {id:?} to {consumer}, but has no such message")),
        None => Ok(()),
    }
}

/// `confirmed` has the confirmed messages that no consumer has acknowledged.
fn none_is_lost<M: Data>(
    confirmed: &mut LargeMap<MessageId, M>,
    node: NodeId,
    world: &World,
) -> Result<(), String> {
    let Some(broker) = world.get::<Carrier<Broker, M>>(node) else { return Ok(()) };
    let held: LargeSet<MessageId> = broker.process().held().collect();
    let is_acknowledged = |id: MessageId| {
        let mut log = world.storage(node).log().rev().flatten();
        log.any(|entry| matches!(entry, LogEntry::Forgotten(item) if item.id == id))
    };

    if let Some((_, lost)) = confirmed.iter().find(|(id, _)| !held.contains(id) && !is_acknowledged(**id)) {
        return Err(format!(
            "{node} has confirmed {lost:?}, and has lost it before a consumer acknowledged it"
        ));
    }
    confirmed.retain(|id, _| held.contains(id));

    // Confirmations leave after the sync.
    if !world.is_syncing(node) && !broker.process().syncs_soon() {
        for (id, message) in held.into_iter().filter_map(|id| Some((id, broker.payload(id)?))) {
            confirmed.entry(id).or_insert_with(|| message.clone());
        }
    }
    Ok(())
}

#[derive(Clone, Debug, Default, Hash)]
struct Delivered {
    ever: LargeSet<MessageId>,
    unacknowledged: LargeSet<MessageId>,
}

fn none_is_repeated<M: Data>(delivered: &mut Delivered, node: NodeId, world: &World) -> Result<(), String> {
    // Deliveries leave after the sync.
    if world.is_syncing(node) {
        return Ok(());
    }

    let before = std::mem::take(&mut delivered.unacknowledged);
    let Some(broker) = world.get::<Carrier<Broker, M>>(node) else { return Ok(()) };
    for (id, consumer) in broker.process().handed_out() {
        delivered.unacknowledged.insert(id);
        let is_repeated = !before.contains(&id) && !delivered.ever.insert(id);
        if let Some(message) = broker.payload(id).filter(|_| is_repeated) {
            return Err(format!("{node} delivers {message:?} again, to {consumer}"));
        }
    }
    Ok(())
}

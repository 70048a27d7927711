//! Checks over all nodes of a queue: what its properties are made of.

use super::protocol::broker::LogEntry;
use super::protocol::consumer::Effect;
use super::{Broker, Consumer, Durability, Guarantee, MessageId, Producer};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, LargeSet};
use netsplit::simulation::Checkpoint;

/// What consumers have processed so far, according to their logs.
#[derive(Clone, Debug, Default, Hash)]
pub struct Processed {
    /// How much of each log was read.
    read: Vec<usize>,
    times: LargeMap<MessageId, u64>,
    seen: Checkpoint,
}

impl Processed {
    /// Reads what is new in the logs, and returns it in order.
    pub fn update(&mut self, world: &World) -> Vec<MessageId> {
        // A torn effect was never acknowledged.
        let effects = world.logs_from::<Effect>(world.changed::<Consumer>(&mut self.seen), &mut self.read);
        let new: Vec<MessageId> = effects.map(|(_, effect)| effect.id).collect();
        for id in &new {
            *self.times.entry(*id).or_default() += 1;
        }
        new
    }

    /// Reads all logs, also what is not yet stable.
    pub(super) fn so_far(world: &World) -> Processed {
        let mut all = Processed::default();
        for id in processed(world) {
            *all.times.entry(id).or_default() += 1;
        }
        all
    }

    /// Returns how often a message was processed.
    pub fn times(&self, id: MessageId) -> u64 {
        self.times.get(&id).copied().unwrap_or(0)
    }
}

/// No message is processed twice.
pub fn nothing_is_processed_twice(processed: &mut Processed, world: &World) -> Result<(), String> {
    let new = processed.update(world);
    match new.into_iter().find(|id| processed.times(*id) > 1) {
        Some(id) => Err(format!("{id:?} was processed {} times", processed.times(id))),
        None => Ok(()),
    }
}

/// Returns the confirmed messages that no consumer has processed (yet), the last one of each producer first.
pub fn lost<'w>(processed: &'w mut Processed, world: &'w World) -> impl Iterator<Item = MessageId> + 'w {
    processed.update(world);
    unprocessed(processed, world)
}

fn unprocessed<'w>(processed: &'w Processed, world: &'w World) -> impl Iterator<Item = MessageId> + 'w {
    confirmed(world).filter(move |&id| processed.times(id) == 0)
}

fn confirmed(world: &World) -> impl Iterator<Item = MessageId> {
    world.nodes_of::<Producer>().flat_map(|producer| {
        let of = move |&operation: &u64| MessageId { client: producer.id(), operation };
        world.get::<Producer>(producer).into_iter().flat_map(Producer::confirmed).rev().map(of)
    })
}

/// Returns the confirmed messages. A producer forgets them in a crash, so all that the broker has accepted from it count then.
pub(super) fn ever_confirmed(world: &World) -> Vec<MessageId> {
    let has_forgotten = |id: NodeId| world.get::<Producer>(id).is_none_or(|it| it.published() == 0);
    let mut messages = Vec::from_iter(confirmed(world));

    if world.nodes_of::<Producer>().any(|producer| has_forgotten(producer.id())) {
        let log = world.nodes_of::<Broker>().flat_map(|broker| world.storage(broker).log().flatten());
        messages.extend(log.filter_map(|entry| match entry {
            LogEntry::Accepted(item) if has_forgotten(item.id.client) => Some(item.id),
            _ => None,
        }));
    }
    messages
}

/// Returns the messages in the logs of all consumers, also those that are not yet stable.
pub(super) fn processed(world: &World) -> Vec<MessageId> {
    let logs = world.nodes_of::<Consumer>().flat_map(|consumer| world.storage(consumer).log::<Effect>());
    logs.flatten().map(|effect| effect.id).collect()
}

/// Returns how often consumers have processed a message.
pub(super) fn count_processed(world: &World) -> u64 {
    world.nodes_of::<Consumer>().map(|consumer| world.storage(consumer).log_len() as u64).sum()
}

/// Returns the number of confirmed messages that neither were processed nor wait anywhere. Unknown while a node is down.
pub fn count_lost(world: &World) -> Option<u64> {
    let is_whole = world.ids().all(|id| world.is_up(id));
    let broker = world.each::<Broker>().next().filter(|_| is_whole && is_audited(world))?;
    let mut waiting: LargeSet<MessageId> = broker.line().collect();
    waiting.extend(broker.handed_out().map(|(id, _)| id));
    waiting.extend(world.each::<Consumer>().flat_map(Consumer::in_hand));
    let processed = Processed::so_far(world);
    Some(unprocessed(&processed, world).filter(|id| !waiting.contains(id)).count() as u64)
}

/// Returns the number of messages that were processed more than once.
pub fn count_repeated(world: &World) -> Option<u64> {
    let repeated = Processed::so_far(world).times.values().filter(|times| **times > 1).count();
    is_audited(world).then_some(repeated as u64)
}

fn is_audited(world: &World) -> bool {
    world.each::<Producer>().any(|producer| producer.options().audit)
}

/// Producers remember the messages that were confirmed.
fn audits(world: &World) -> Result<(), String> {
    is_audited(world).then_some(()).ok_or_else(|| "audit = false turns it off".to_string())
}

/// Consumers log the messages that they process.
pub(super) fn logs_effects(world: &World) -> Result<(), String> {
    let deduplicates = |producer: &Producer| producer.options().guarantee == Guarantee::ExactlyOnce;
    if world.each::<Producer>().any(deduplicates) { Ok(()) } else { audits(world) }
}

/// The queue promises to process each confirmed message, and the nodes keep records of both.
pub(super) fn promises_delivery(world: &World) -> Result<(), String> {
    for options in world.each::<Broker>().map(Broker::options) {
        if options.guarantee == Guarantee::AtMostOnce {
            return Err("at_most_once may lose messages".to_string());
        }
        if options.durability == Durability::Volatile {
            return Err("a volatile broker may lose messages".to_string());
        }
    }
    audits(world)
}

/// More messages are to come, and consumers log them. A producer that has restarted publishes no more.
pub(super) fn has_load(world: &World) -> Result<(), String> {
    match world.each::<Producer>().any(|producer| producer.published() > 0 && !producer.is_done()) {
        true => logs_effects(world),
        false => Err("no producer is active at the end".to_string()),
    }
}

/// The order in which a durable broker has accepted messages.
#[derive(Clone, Debug, Default, Hash)]
pub struct Order {
    processed: Processed,
    /// How much of the broker's log was read.
    read: usize,
    accepted: Vec<MessageId>,
    /// The place of each message in `accepted`. A producer can publish a message again under another number.
    places: LargeMap<MessageId, usize>,
    /// The number of messages, from the first, that are all processed, or lost under at most once.
    done: usize,
    /// Whether the prefetch is above one. Remembered for the time in which the broker is down.
    prefetches: bool,
}

/// Messages are processed in the order in which the broker has accepted them. Says nothing about several consumers or a
/// larger prefetch than one.
pub fn processed_in_order(order: &mut Order, world: &World) -> Result<(), String> {
    let Some(broker) = world.nodes_of::<Broker>().next() else { return Ok(()) };
    if world.nodes_of::<Consumer>().count() != 1 {
        return Ok(());
    }

    let running = world.get::<Broker>(broker);
    order.prefetches |= running.is_some_and(|broker| broker.options().prefetch != 1);
    // A crash can lose what is written but not synced.
    let can_tell = !order.prefetches && !running.is_some_and(Broker::syncs_soon);
    let Some(consumer) = world.each::<Consumer>().next().filter(|_| can_tell) else { return Ok(()) };

    let Order { processed, read, accepted, places, done, .. } = order;
    for entry in world.log_from(broker, read).flatten() {
        if let LogEntry::Accepted(item) = entry {
            let place = accepted.len();
            if *places.entry(item.id).or_insert(place) == place {
                accepted.push(item.id);
            }
        }
    }
    for id in processed.update(world) {
        if consumer.guarantee() == Guarantee::AtMostOnce {
            // A message that is skipped may be lost. It was overtaken only if it is processed later.
            let Some(&place) = places.get(&id).filter(|_| processed.times(id) == 1) else { continue };
            if place < *done {
                return Err(format!("{:?} was processed before {id:?}", accepted[*done - 1]));
            }
            *done = place + 1;
            continue;
        }

        while accepted.get(*done).is_some_and(|next| processed.times(*next) > 0) {
            *done += 1;
        }
        // A repetition of a processed message may come at any time.
        if processed.times(id) == 1 && places.get(&id).is_some_and(|place| place > done) {
            return Err(format!("{id:?} was processed before {:?}", accepted[*done]));
        }
    }
    Ok(())
}

//! Checks over all nodes and clients.

use super::{Consumer, DeliveryTag, Node, Publisher, VirtualHost};
use crate::raft::leader_of;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, LargeSet, Map};
use netsplit::simulation::Checkpoint;
use std::time::Duration;

/// A message in a queue.
type InQueue = (String, RequestId);

/// What is known of the messages that were confirmed or processed, for [`confirmed_messages_stay`].
#[derive(Clone, Debug, Default, Hash)]
pub struct Confirmed {
    processed: LargeSet<InQueue>,
    /// How much of the log of each consumer was read.
    read: Vec<usize>,
    /// The last message of each publisher that was confirmed.
    latest: Map<NodeId, RequestId>,
    /// The messages that are confirmed, but not processed.
    waiting: LargeSet<InQueue>,
    /// The term and the commit index of the leader at the last comparison.
    compared: (u64, usize),
    /// Up to where consumers, publishers and nodes were followed.
    seen: [Checkpoint; 3],
}

/// Up to this many waiting messages, they are compared at each commit; with n times as many, at every nth, so that the time of
/// a commit does not grow with the backlog. A new leader is always compared, and so is the last state of a run.
const FEW: usize = 128;

/// Checks that the leader has every message that was confirmed, until a consumer has processed it.
pub fn confirmed_messages_stay(known: &mut Confirmed, world: &World) -> Result<(), String> {
    let Some(options) = world.each::<Node>().next().map(|node| node.state_machine().options()) else {
        return Ok(());
    };
    let [consumers, publishers, nodes] = &mut known.seen;
    let mut consumers = world.changed::<Consumer>(consumers).peekable();
    let mut publishers = world.changed::<Publisher>(publishers).peekable();
    let mut nodes = world.changed::<Node>(nodes).peekable();
    // An event changes a node, or waits until a node is up or has synced. At the end of a run, the property is evaluated once more
    // without one.
    let is_quiet = consumers.peek().is_none() && publishers.peek().is_none() && nodes.peek().is_none();
    let is_last = is_quiet && world.is_whole() && !world.ids().any(|node| world.is_syncing(node));
    for (_, message) in world.logs_from::<InQueue>(consumers, &mut known.read) {
        known.waiting.remove(&message);
        known.processed.insert(message);
    }
    let mut has_new = false;
    for publisher in publishers {
        let Some((routing_key, &id)) = world.get(publisher).and_then(Publisher::latest) else { continue };
        if known.latest.get(&id.client) != Some(&id) {
            has_new = true;
            known.latest.insert(id.client, id);
            let messages = options.route(routing_key).into_iter().map(|queue| (queue.clone(), id));
            known.waiting.extend(messages.filter(|message| !known.processed.contains(message)));
        }
    }
    // The messages of a leader change only at its own events.
    let leading = nodes.filter_map(|node| Some((world.get::<Node>(node)?.leads()?, node.id()))).max();
    let leader = match leading {
        None if has_new || is_last => leader_of::<VirtualHost>(world),
        _ => leading.map(|(_, leader)| leader),
    };
    let Some(leader) = leader else { return Ok(()) };
    let Some(node) = world.get::<Node>(leader) else { return Ok(()) };
    let Some(term) = node.leads().filter(|_| node.has_committed_in_term()) else { return Ok(()) };
    let state = (term, node.commit_index());
    // A node that was paused can lead on in an old term while the next leader is down.
    let is_deposed = term < known.compared.0;
    let commits = state.1.abs_diff(known.compared.1);
    let is_early = term == known.compared.0 && commits < known.waiting.len() / FEW;
    let is_known = is_early || (state == known.compared && !has_new);
    if options.drops_messages() || is_deposed || (is_known && !is_last) {
        return Ok(());
    }
    known.compared = state;
    let has = node.state_machine().has();
    match known.waiting.iter().find(|(queue, id)| !has(queue, *id)) {
        Some((queue, id)) => Err(format!(
            "{id:?} was confirmed, but {}, which leads in term {term}, does not have it, and no consumer of `{queue}` has \
             processed it",
            world.name(leader)
        )),
        None => Ok(()),
    }
}

/// What the consumers have, for [`consumers_lose_nothing`].
#[derive(Clone, Debug, Default, Hash)]
pub struct Hands {
    /// The messages of each consumer, by the tags of their deliveries.
    held: LargeMap<NodeId, LargeMap<DeliveryTag, RequestId>>,
    /// How much of the log of each consumer was read.
    read: Vec<usize>,
    seen: Checkpoint,
}

/// Checks that a consumer that crashes or restarts loses no message. With manual acknowledgement, its queue still has them.
pub fn consumers_lose_nothing(known: &mut Hands, world: &World) -> Result<(), String> {
    let is_automatic = |node: &Node| node.state_machine().options().auto_ack;
    if !world.each::<Node>().next().is_some_and(is_automatic) {
        return Ok(());
    }
    // While a consumer waits for a sync, nobody knows what it has processed.
    let consumers =
        world.changed::<Consumer>(&mut known.seen).filter(|consumer| !world.is_syncing(*consumer));
    for consumer in consumers.collect::<Vec<_>>() {
        let processed: LargeSet<InQueue> =
            world.logs_from(std::iter::once(consumer), &mut known.read).map(|(_, message)| message).collect();
        let held = known.held.entry(consumer.id()).or_default();
        let process = world.get::<Consumer>(consumer);
        let first = process.and_then(|process| process.in_hand().next()).map_or(u64::MAX, |(tag, _)| tag);
        while held.first_key_value().is_some_and(|(tag, _)| *tag < first)
            && let Some((_, id)) = held.pop_first()
        {
            if !processed.iter().any(|(_, processed)| *processed == id) {
                return Err(format!("{} had {id:?}, and has not processed it", world.name(consumer)));
            }
        }
        let new = process.into_iter().flat_map(|process| process.in_hand().rev());
        held.extend(new.take_while(|(tag, _)| !held.contains_key(tag)).collect::<Vec<_>>());
    }
    Ok(())
}

/// A step that a working cluster takes.
#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Step {
    /// A message leaves its queue, and all older ones have left theirs.
    Dequeue { position: u64 },
    /// The publishers get one more confirm or return.
    Answer { number: u64 },
}

/// A publisher that gives up sooner may miss the recovery from the last fault.
const MIN_PATIENCE: Duration = seconds(30);

/// Returns a step for each message and each answer so far, and for one more answer if a publisher goes on.
pub(super) fn due_steps(world: &World) -> Vec<Step> {
    let goes_on = world.each::<Publisher>().any(|publisher| publisher.patience() >= Some(MIN_PATIENCE));
    steps(consumed_host(world).map_or(0, VirtualHost::last_position), answers(world) + u64::from(goes_on))
}

pub(super) fn taken_steps(world: &World) -> Vec<Step> {
    let dequeued = |host: &VirtualHost| host.oldest().map_or(host.last_position(), |oldest| oldest - 1);
    steps(consumed_host(world).map_or(0, dequeued), answers(world))
}

fn steps(dequeues: u64, answers: u64) -> Vec<Step> {
    let dequeues = (1..=dequeues).map(|position| Step::Dequeue { position });
    dequeues.chain((1..=answers).map(|number| Step::Answer { number })).collect()
}

/// Returns the latest state of the queues, if they have consumers.
fn consumed_host(world: &World) -> Option<&VirtualHost> {
    let host = world.each::<Node>().max_by_key(|node| node.commit_index())?.state_machine();
    (host.options().consumers > 0).then_some(host)
}

fn answers(world: &World) -> u64 {
    world.each().map(Publisher::answered).sum()
}

/// Consumers take some messages.
pub(super) fn has_takers(world: &World) -> Result<(), String> {
    let mut options = world.each::<Node>().map(|node| node.state_machine().options());
    match options.any(|it| it.nack_percent == 100 && it.requeue && !it.auto_ack) {
        true => Err("consumers requeue every message".to_string()),
        false => Ok(()),
    }
}

/// Consumers take some messages, and publishers go on for ever.
pub(super) fn has_endless_load(world: &World) -> Result<(), String> {
    match world.each::<Node>().any(|node| node.state_machine().options().messages > 0) {
        true => Err("a limit on `messages` turns it off".to_string()),
        false => has_takers(world),
    }
}

/// Returns the position of the newest message at each node.
pub(super) fn last_positions(world: &World) -> impl Iterator<Item = u64> {
    world.each::<Node>().map(|node| node.state_machine().last_position())
}

/// Returns how often each message was processed.
fn processed(world: &World) -> LargeMap<InQueue, u64> {
    let mut times = LargeMap::new();
    for consumer in world.nodes_of::<Consumer>() {
        for message in world.storage(consumer).log::<InQueue>().flatten() {
            *times.entry(message).or_default() += 1;
        }
    }
    times
}

/// Returns the number of messages that were processed more than once.
pub fn count_repeated(world: &World) -> Option<u64> {
    Some(processed(world).values().filter(|times| **times > 1).count() as u64)
}

/// Returns the number of messages that were not processed, and that neither a queue nor a consumer has. Unknown while a publisher waits for a confirm.
pub fn count_lost(world: &World) -> Option<u64> {
    let host = world.get::<Node>(leader_of::<VirtualHost>(world)?)?.state_machine();
    let (processed, has) = (processed(world), host.has());
    let held = |consumer: &'_ Consumer| {
        let queue = consumer.queue().to_string();
        consumer.in_hand().map(|(_, id)| (queue.clone(), id)).collect::<Vec<_>>()
    };
    let held: LargeSet<InQueue> = world.each::<Consumer>().flat_map(held).collect();
    let mut lost = 0;
    for publisher in world.nodes_of::<Publisher>() {
        let client = world.get::<Publisher>(publisher).filter(|client| client.open() == 0)?;
        for operation in 1..=client.invoked() {
            let id = RequestId { client: publisher.id(), operation };
            let routing_key = host.options().routing_key(id);
            let mut queues = host.options().route(routing_key).into_iter();
            let is_safe = |queue: &String| {
                let message = (queue.clone(), id);
                processed.contains_key(&message) || held.contains(&message) || has(queue, id)
            };
            lost += u64::from(!queues.all(is_safe));
        }
    }
    Some(lost)
}

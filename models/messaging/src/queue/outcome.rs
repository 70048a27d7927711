//! The outcome of a run: the fates of the messages.

use super::protocol::broker::LogEntry;
use super::{Broker, Consumer, MessageId, Processed};
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::process::sorted::{LargeMap, LargeSet, Map};
use netsplit_models_common::words::{counted, counted_are, halted};
use netsplit_scenario::model::Ended;

/// The fate of a message that is not processed. Each has exactly one, so the counts add up.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fate {
    Lost,
    Rejected,
    GivenUp,
    Unconfirmed,
    OnDisk,
    Waiting,
    HandedOut,
}

impl Fate {
    /// Returns the fate of a message that neither the broker nor a consumer holds.
    fn of_absent(publication: Option<Outcome>) -> Fate {
        match publication {
            Some(Outcome::Ok) => Fate::Lost,
            Some(Outcome::Failed) => Fate::Rejected,
            Some(Outcome::Unknown) => Fate::GivenUp,
            None => Fate::Unconfirmed,
        }
    }

    fn describe(self, count: usize) -> String {
        let (messages, messages_are) = (counted(count, "message"), counted_are(count, "message"));
        match self {
            Fate::Lost => format!("{messages} got lost: confirmed, but held by no node"),
            Fate::Rejected => format!("{messages} found the queue full"),
            Fate::GivenUp => format!("producers gave up on {messages}"),
            Fate::Unconfirmed => format!("{messages_are} neither queued nor confirmed so far"),
            Fate::OnDisk => format!("{messages_are} still on the broker's disk"),
            Fate::Waiting => format!("{messages_are} still waiting in the queue"),
            Fate::HandedOut => format!("{messages_are} handed out, and not processed yet"),
        }
    }
}

pub(super) fn describe(run: &Ended<'_>) -> Vec<String> {
    let (world, metrics) = (run.world(), run.metrics());
    let (held, logged) = (held(world), Processed::so_far(world));

    let (mut processed, mut repeated, mut fates) = (0, 0, Map::<Fate, usize>::new());
    for (id, publication, marked) in metrics.queued() {
        // Without `audit` nothing is logged, and a crash during a sync can keep an effect that was never marked.
        let times = logged.times(id).max(marked.into());
        if times == 0 {
            let fate = held.get(&id).copied().unwrap_or_else(|| Fate::of_absent(publication));
            *fates.entry(fate).or_default() += 1;
        } else {
            processed += 1;
            repeated += usize::from(times > 1);
        }
    }

    let mut summary = match metrics.queued().count() {
        0 => "no message was published".to_string(),
        published => {
            format!("consumers processed {processed} of {}", counted(published, "published message"))
        }
    };
    summary.extend((repeated > 0).then(|| format!(", {repeated} of them more than once")));

    let fates = fates.into_iter().map(|(fate, count)| fate.describe(count));
    [summary].into_iter().chain(fates).chain(halted(world)).collect()
}

/// Returns the messages that some node holds. If one has several copies, the most advanced counts.
fn held(world: &World) -> LargeMap<MessageId, Fate> {
    let mut held = LargeMap::new();
    for node in world.nodes_of::<Broker>() {
        if let Some(broker) = world.get::<Broker>(node) {
            held.extend(broker.line().map(|id| (id, Fate::Waiting)));
            held.extend(broker.handed_out().map(|(id, _)| (id, Fate::HandedOut)));
        } else {
            held.extend(on_disk(world, node.id()).map(|id| (id, Fate::OnDisk)));
        }
    }
    held.extend(world.each::<Consumer>().flat_map(Consumer::in_hand).map(|id| (id, Fate::HandedOut)));
    held
}

/// Returns the messages that a crashed broker is going to recover.
fn on_disk(world: &World, broker: NodeId) -> impl Iterator<Item = MessageId> {
    let mut items = LargeSet::new();
    for entry in world.storage(broker).log().flatten() {
        match entry {
            LogEntry::Accepted(item) | LogEntry::HandedOut(item, ..) => items.insert(item),
            LogEntry::Forgotten(item) => items.remove(&item),
        };
    }
    items.into_iter().map(|item| item.id)
}

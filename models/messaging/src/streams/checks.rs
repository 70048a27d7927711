//! Checks over the log and the published results: what the properties of the model are made of.

use super::{DeliveryGuarantee, Pane, Partition, Record, Sink, Task, TimeWindow, Timing, Transaction};
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, LargeSet};
use netsplit::simulation::Checkpoint;

/// The events that results have.
#[derive(Clone, Debug, Default, Hash)]
pub struct Published {
    /// How much of each node's log was read.
    read: Vec<usize>,
    published: LargeSet<RequestId>,
    /// The events in the last result of each window and key, if there can be another one.
    results: LargeMap<(TimeWindow, u64), Vec<RequestId>>,
    /// Up to where the sinks were followed.
    seen: Checkpoint,
}

/// Each event counts once, in the window in which it happened. A window that takes a late event has another result, which replaces
/// the first one if it has more events. With `at_least_once`, any event may count again.
pub fn counted_once(seen: &mut Published, world: &World) -> Result<(), String> {
    let Some(task) = world.each::<Task<Sink>>().next() else { return Ok(()) };
    let may_repeat = task.options().delivery_guarantee == DeliveryGuarantee::AtLeastOnce;
    let takes_late_events = !task.options().allowed_lateness.is_zero();
    let new = world.logs_from::<Transaction>(world.changed::<Task<Sink>>(&mut seen.seen), &mut seen.read);
    for Pane { window, key, records, timing } in new.flat_map(|(_, transaction)| transaction.panes) {
        if takes_late_events && timing == Timing::InTime {
            let ids: Vec<RequestId> = records.iter().map(|record| record.id).collect();
            let is_longer = |old: &Vec<RequestId>| old.len() < ids.len();
            let replaced = seen.results.get(&(window, key)).cloned().filter(is_longer).unwrap_or_default();
            for id in replaced {
                seen.published.remove(&id);
            }
            seen.results.insert((window, key), ids);
        }
        for Record { id, timestamp, .. } in records {
            if !(window.start..window.end).contains(&timestamp) {
                return Err(format!("{id:?} of {timestamp:?} is counted in {window:?}"));
            }
            if !seen.published.insert(id) && !may_repeat {
                return Err(format!("{id:?} is counted again, in {window:?}"));
            }
        }
    }
    Ok(())
}

/// Returns the events in the log.
pub(super) fn logged(world: &World) -> Vec<RequestId> {
    let logs = world.nodes_of::<Partition>().flat_map(|partition| world.storage(partition).log::<Record>());
    logs.flatten().map(|record| record.id).collect()
}

/// Returns the events that are counted, or recorded as late.
pub(super) fn published(world: &World) -> Vec<RequestId> {
    let table = world.nodes_of::<Task<Sink>>().flat_map(|sink| world.storage(sink).log::<Transaction>());
    let panes = table.flatten().flat_map(|transaction| transaction.panes);
    panes.flat_map(|pane| pane.records).map(|record| record.id).collect()
}

//! How a replica restarts. A checkpoint spares it most of its log, so that a run with many restarts takes linear time.

use super::{Numbered, Replica};
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::sorted::{LargeSet, Map};

/// The record with the number of entries that the checkpoint covers, and the values after them.
const VALUES: &str = "checkpoint";
/// The record with the last write of each client among these entries.
const LAST_WRITES: &str = "last writes";
/// A restart that reads fewer entries writes no checkpoint.
const MIN_ENTRIES: usize = 1_000;

/// Returns the stored values, and the writes since the checkpoint. A torn entry was never acknowledged, so it is skipped.
pub(super) fn recover(ctx: &mut Context<Replica>) -> (Map<u64, Numbered>, LargeSet<RequestId>) {
    let checkpoint = ctx.read(VALUES).expect("a checkpoint was written");
    let (covered, mut stored): (usize, Map<u64, Numbered>) = checkpoint.unwrap_or_default();
    let later = ctx.log_len() - covered;

    let mut writes = LargeSet::new();
    for (key, value) in ctx.log::<(u64, Numbered)>().rev().take(later).flatten() {
        writes.insert(value.value);
        let newest = stored.entry(key).or_insert(value);
        *newest = value.max(*newest);
    }

    // The log stays whole, so the checkpoint needs no sync. A crash keeps a prefix of the writes, so their order matters.
    if later >= MIN_ENTRIES.max(stored.len()) {
        ctx.write(LAST_WRITES, &with_writes(last_writes(ctx), &writes));
        ctx.write(VALUES, &(ctx.log_len(), &stored));
    }
    (stored, writes)
}

/// Returns whether a write may be a copy of one before the checkpoint.
pub(super) fn covers(id: RequestId, ctx: &Context<Replica>) -> bool {
    last_writes(ctx).get(&id.client).is_some_and(|last| id.operation <= *last)
}

fn last_writes(ctx: &Context<Replica>) -> Map<NodeId, u64> {
    ctx.read(LAST_WRITES).expect("a checkpoint was written").unwrap_or_default()
}

fn with_writes(mut last_writes: Map<NodeId, u64>, writes: &LargeSet<RequestId>) -> Map<NodeId, u64> {
    for write in writes {
        let last = last_writes.entry(write.client).or_default();
        *last = write.operation.max(*last);
    }
    last_writes
}

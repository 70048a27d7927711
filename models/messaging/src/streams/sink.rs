//! The sink: writes results to a table that others read, each once.

use super::task::{Operator, TaskContext};
use super::{Checkpoint, DeliveryGuarantee, Element, Message, Pane};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use serde::{Deserialize, Serialize};

/// What was published together. The log of the sink's node is the table with the results, and does not belong to its state.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub struct Transaction {
    /// The checkpoint that it belongs to; 0 without one.
    pub checkpoint: Checkpoint,
    /// The results.
    pub panes: Vec<Pane>,
}

/// A sink that commits in two phases. The first is part of the checkpoint, the second follows when it is complete.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub struct Sink {
    guarantee: DeliveryGuarantee,
    /// The results since the last barrier.
    current: Vec<Pane>,
    /// Transactions that wait until their checkpoints are complete.
    pending: Map<Checkpoint, Vec<Pane>>,
}

impl Sink {
    /// Creates a sink.
    pub fn new(guarantee: DeliveryGuarantee) -> Self {
        Sink { guarantee, current: Vec::new(), pending: Map::new() }
    }

    fn publish(transaction: Transaction, ctx: &mut TaskContext<Self>) {
        ctx.append(&transaction);
        ctx.sync();
        for Pane { records, timing, .. } in transaction.panes {
            for id in records.into_iter().map(|record| record.id) {
                ctx.send(id.client, Message::Published { id, timing });
            }
        }
    }
}

impl Operator for Sink {
    fn process(&mut self, _: NodeId, element: Element, ctx: &mut TaskContext<Self>) -> Vec<Element> {
        match (element, self.guarantee) {
            (Element::Pane(pane), DeliveryGuarantee::ExactlyOnce) => self.current.push(pane),
            (Element::Pane(pane), DeliveryGuarantee::AtLeastOnce) => {
                Sink::publish(Transaction { checkpoint: 0, panes: vec![pane] }, ctx);
            }
            _ => {}
        }
        Vec::new()
    }

    /// The first phase: the transaction is stored with the state.
    fn snapshot_state(&mut self, checkpoint: Checkpoint) {
        self.pending.insert(checkpoint, std::mem::take(&mut self.current));
    }

    /// The second phase: commits the transactions up to this checkpoint. After a restart, the table may already have them.
    fn notify_checkpoint_complete(&mut self, checkpoint: Checkpoint, ctx: &mut TaskContext<Self>) {
        let committed = ctx.log::<Transaction>().rev().flatten().next().map_or(0, |last| last.checkpoint);
        let later = self.pending.split_off(&(checkpoint + 1));
        for (checkpoint, panes) in std::mem::replace(&mut self.pending, later) {
            if checkpoint > committed && !panes.is_empty() {
                Sink::publish(Transaction { checkpoint, panes }, ctx);
            }
        }
    }
}

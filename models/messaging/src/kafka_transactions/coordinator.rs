//! The transaction coordinator: gives producers their epochs, and decides how each transaction ends.

use super::{Cluster, Message, ProducerEpoch, TopicPartition};
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_models_common::transport::{self, Sockets};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The state of a producer. It is on disk before anybody hears of it.
#[derive(Clone, Debug, Default, Hash, Serialize, Deserialize)]
struct Transaction {
    /// The epoch of the open transaction, or of the next one.
    epoch: u64,
    /// The partitions with records of the transaction. While it ends, those without a marker.
    partitions: Set<TopicPartition>,
    /// Whether it commits (`PrepareCommit`) or aborts (`PrepareAbort`), once that is decided.
    commits: Option<bool>,
    /// The epoch of the last committed transaction.
    committed: u64,
}

/// The name of the record with all transactions.
const TRANSACTIONS: &str = "transactions";

/// The timers of the transaction coordinator.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum CoordinatorTimer {
    /// The transaction of this epoch has taken too long.
    Expire(ProducerEpoch),
    /// Sends the missing markers of this producer again.
    Markers(NodeId),
    /// A timer of its connections.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(CoordinatorTimer);

/// The transaction coordinator.
#[derive(Clone, Debug, Hash)]
pub struct TransactionCoordinator {
    cluster: Cluster,
    transaction_timeout: Duration,
    retry_interval: Duration,
    transactions: Map<NodeId, Transaction>,
    sockets: Sockets<Message>,
}

impl TransactionCoordinator {
    /// Creates a coordinator without transactions.
    pub fn new(
        cluster: Cluster,
        transaction_timeout: Duration,
        retry_interval: Duration,
        request_timeout: Duration,
    ) -> Self {
        let (transactions, sockets) = (Map::new(), Sockets::with_timeout(request_timeout));
        TransactionCoordinator { cluster, transaction_timeout, retry_interval, transactions, sockets }
    }

    fn save(&self, ctx: &mut Context<Self>) {
        ctx.write(TRANSACTIONS, &self.transactions);
        ctx.sync();
    }

    /// Gives a producer a new epoch. If it has left a transaction open, aborts that first, and the producer asks again.
    fn on_init(&mut self, id: NodeId, correlation_id: u64, ctx: &mut Context<Self>) {
        let known = self.transactions.entry(id).or_default();
        if known.partitions.is_empty() {
            known.epoch += 1;
            let epoch = known.epoch;
            self.save(ctx);
            self.sockets.answer(id, Message::InitProducerIdResponse { correlation_id, epoch }, ctx);
        } else if known.commits.is_none() {
            self.end(id, false, ctx);
        }
    }

    fn on_add_partitions(
        &mut self,
        id: NodeId,
        epoch: u64,
        partitions: Set<TopicPartition>,
        ctx: &mut Context<Self>,
    ) {
        let known = self.transactions.entry(id).or_default();
        if epoch != known.epoch {
            return self.sockets.answer(id, Message::Fenced { epoch }, ctx);
        }
        if known.commits.is_none() {
            if known.partitions.is_empty() {
                let timer = CoordinatorTimer::Expire(ProducerEpoch { id, epoch });
                ctx.set_timer(timer, self.transaction_timeout);
            }
            known.partitions.extend(partitions);
            self.save(ctx);
            self.sockets.answer(id, Message::AddPartitionsToTxnResponse { epoch }, ctx);
        }
    }

    fn on_end(&mut self, id: NodeId, epoch: u64, ctx: &mut Context<Self>) {
        let known = self.transactions.entry(id).or_default();
        if epoch == known.epoch && known.commits.is_none() {
            self.end(id, true, ctx);
        } else if epoch != known.committed {
            self.sockets.answer(id, Message::Fenced { epoch }, ctx);
        } else if known.commits.is_none() {
            self.sockets.answer(id, Message::EndTxnResponse { epoch, next_epoch: known.epoch }, ctx);
        }
    }

    /// Decides how the open transaction ends. That is final as soon as it is on disk.
    fn end(&mut self, id: NodeId, commits: bool, ctx: &mut Context<Self>) {
        let known = self.transactions.entry(id).or_default();
        ctx.cancel_timer(&CoordinatorTimer::Expire(ProducerEpoch { id, epoch: known.epoch }));
        known.commits = Some(commits);
        if commits {
            known.committed = known.epoch;
        }
        known.epoch += 1;
        self.save(ctx);
        self.write_markers(id, ctx);
    }

    fn write_markers(&mut self, id: NodeId, ctx: &mut Context<Self>) {
        let Transaction { epoch, partitions, commits, .. } = &self.transactions[&id];
        if let Some(commits) = *commits {
            for &partition in partitions {
                let producer = ProducerEpoch { id, epoch: *epoch };
                let message = Message::WriteTxnMarkers { partition, producer, commits };
                self.sockets.request(self.cluster.leader(partition), message, ctx);
            }
            ctx.set_timer(CoordinatorTimer::Markers(id), self.retry_interval);
        }
    }

    /// Tells the producer when the last marker of its committed transaction is written. A late answer may have the epoch of the
    /// transaction that is open now.
    fn on_marker(&mut self, partition: TopicPartition, producer: ProducerEpoch, ctx: &mut Context<Self>) {
        let ProducerEpoch { id, epoch } = producer;
        let known = self.transactions.entry(id).or_default();
        if epoch != known.epoch || known.commits.is_none() {
            return;
        }
        if !known.partitions.remove(&partition) || !known.partitions.is_empty() {
            return;
        }
        ctx.cancel_timer(&CoordinatorTimer::Markers(id));
        let (commits, committed) = (known.commits.take(), known.committed);
        self.save(ctx);
        if commits == Some(true) {
            self.sockets.answer(id, Message::EndTxnResponse { epoch: committed, next_epoch: epoch }, ctx);
        }
    }
}

impl Process for TransactionCoordinator {
    type Message = Message;
    type Timer = CoordinatorTimer;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        for message in self.sockets.requests(from, message, ctx) {
            match message {
                Message::InitProducerId { correlation_id } => self.on_init(from, correlation_id, ctx),
                Message::AddPartitionsToTxn { epoch, partitions } => {
                    self.on_add_partitions(from, epoch, partitions, ctx);
                }
                Message::EndTxn { epoch } => self.on_end(from, epoch, ctx),
                Message::WriteTxnMarkersResponse { partition, producer } => {
                    self.on_marker(partition, producer, ctx);
                }
                _ => {}
            }
        }
    }

    fn on_timer(&mut self, timer: CoordinatorTimer, ctx: &mut Context<Self>) {
        match timer {
            CoordinatorTimer::Expire(producer) => self.end(producer.id, false, ctx),
            CoordinatorTimer::Markers(id) => self.write_markers(id, ctx),
            CoordinatorTimer::Transport(timer) => _ = self.sockets.on_timer(timer, ctx),
        }
    }

    netsplit_models_common::close_on_kill!(sockets);

    /// Goes on with what was decided, and gives open transactions their full time again.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.sockets.restart(ctx);
        self.transactions =
            ctx.read(TRANSACTIONS).expect("the transactions were written as one").unwrap_or_default();
        for (id, known) in self.transactions.clone() {
            if known.commits.is_some() {
                self.write_markers(id, ctx);
            } else if !known.partitions.is_empty() {
                let timer = CoordinatorTimer::Expire(ProducerEpoch { id, epoch: known.epoch });
                ctx.set_timer(timer, self.transaction_timeout);
            }
        }
    }
}

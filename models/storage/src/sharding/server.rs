//! A server: has some of the shards.

use super::{Config, Message, Shard};
use crate::key_value::StateMachine;
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use serde::{Deserialize, Serialize};

/// What a server does to a shard. Its log has all of them.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Change {
    Write(RequestId, KeyValueOperation),
    Freeze,
    Install(StateMachine),
    Delete,
}

/// What a server knows of a shard.
#[derive(Clone, Debug, Default, Hash)]
struct Known {
    /// The last configuration for which it was frozen or installed.
    num: u64,
    is_frozen: bool,
    /// `None` if another server has it.
    state: Option<StateMachine>,
}

/// A server.
#[derive(Clone, Debug, Hash)]
pub struct Server {
    config: Config,
    shards: Map<Shard, Known>,
    /// Requests for shards that are not here yet.
    waiting: Vec<(RequestId, KeyValueOperation)>,
    /// Goes on serving a frozen shard, until it is deleted.
    serves_frozen: bool,
}

impl Server {
    /// Creates a server that has its shards of the first configuration.
    pub fn new(id: NodeId, config: Config, serves_frozen: bool) -> Self {
        let own = (0..config.shards.len()).filter(|shard| config.shards[*shard] == id);
        let known = || Known { num: config.num, is_frozen: false, state: Some(StateMachine::default()) };
        let shards = own.map(|shard| (shard, known())).collect();
        Server { config, shards, waiting: Vec::new(), serves_frozen }
    }

    /// Returns the shards whose requests it answers.
    pub fn serves(&self) -> impl Iterator<Item = Shard> {
        self.shards.iter().filter(|(_, known)| self.is_served(known)).map(|(shard, _)| *shard)
    }

    fn is_served(&self, known: &Known) -> bool {
        known.state.is_some() && (!known.is_frozen || self.serves_frozen)
    }

    fn apply(&mut self, num: u64, shard: Shard, change: Change) {
        let known = self.shards.entry(shard).or_default();
        known.num = num;
        match change {
            Change::Write(id, operation) => {
                known.state.as_mut().expect("a shard that is here").apply(id, operation);
            }
            Change::Freeze => known.is_frozen = true,
            Change::Install(state) => (known.is_frozen, known.state) = (false, Some(state)),
            Change::Delete => known.state = None,
        }
    }

    fn change(&mut self, num: u64, shard: Shard, change: Change, ctx: &mut Context<Self>) {
        ctx.append(&(num, shard, &change));
        ctx.sync();
        self.apply(num, shard, change);
    }

    /// Enabled for a shard that is here and not frozen. Other requests are passed on once, or wait.
    fn on_request(
        &mut self,
        from: NodeId,
        id: RequestId,
        operation: KeyValueOperation,
        ctx: &mut Context<Self>,
    ) {
        let (KeyValueOperation::Read { key } | KeyValueOperation::Write { key, .. }) = operation;
        let shard = key as usize % self.config.shards.len();
        let known = self.shards.get(&shard).filter(|known| self.is_served(known));
        if let Some(Known { num, state: Some(state), .. }) = known {
            let response = match operation {
                KeyValueOperation::Read { key } => state.read(key),
                KeyValueOperation::Write { .. } => {
                    self.change(*num, shard, Change::Write(id, operation), ctx);
                    KeyValueResponse::Written
                }
            };
            ctx.send(id.client, Message::Done(id, response));
        } else if self.config.shards[shard] == ctx.id() {
            self.waiting.push((id, operation));
        } else if from == id.client {
            ctx.send(self.config.shards[shard], Message::Request(id, operation));
        }
    }

    fn retry_waiting(&mut self, ctx: &mut Context<Self>) {
        for (id, operation) in std::mem::take(&mut self.waiting) {
            self.on_request(id.client, id, operation, ctx);
        }
    }
}

impl Process for Server {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let last = |server: &Self, shard| server.shards.get(&shard).map_or(0, |known| known.num);
        match message {
            Message::Request(id, operation) => self.on_request(from, id, operation, ctx),
            Message::Config(config) if config.num > self.config.num => {
                self.config = config;
                self.retry_waiting(ctx);
            }
            Message::FreezeShard { num, shard } => {
                if num > last(self, shard) {
                    self.change(num, shard, Change::Freeze, ctx);
                }
                if num == last(self, shard)
                    && let Some(state) = self.shards[&shard].state.clone()
                {
                    ctx.send(from, Message::ShardFrozen { num, shard, state });
                }
            }
            Message::InstallShard { num, shard, state } => {
                if num > last(self, shard) {
                    self.change(num, shard, Change::Install(state), ctx);
                    self.retry_waiting(ctx);
                }
                ctx.send(from, Message::ShardInstalled { num, shard });
            }
            Message::DeleteShard { num, shard } => {
                if num == last(self, shard) {
                    self.change(num, shard, Change::Delete, ctx);
                }
                ctx.send(from, Message::ShardDeleted { num, shard });
            }
            _ => {}
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let log: Vec<(u64, Shard, Change)> = ctx.log().flatten().collect();
        log.into_iter().for_each(|(num, shard, change)| self.apply(num, shard, change));
    }

    fn status(&self) -> Option<Status> {
        let count = self.serves().count();
        Some(Status::new(format_args!("serves {count} shards"), count as u64))
    }
}

//! The controller: moves shards from one configuration to the next.

use super::{Config, Message, Parameters, Shard};
use crate::hashing::{Hashing, Placement};
use crate::key_value::StateMachine;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The number of points of a server on a ring.
const POINTS: u32 = 100;

/// The gauge with the number of shards on the move.
const MOVING: &str = "shards on the move";

/// The name of the record with the configuration and the moves.
const STATE: &str = "state";

/// The timers of the controller.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// The next server leaves or joins.
    Change,
    /// Sends again what was not answered.
    Resend,
}

/// The next step of a move.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
enum Step {
    Freeze,
    Install(StateMachine),
    Delete,
}

/// The controller.
#[derive(Clone, Debug, Hash)]
pub struct Controller {
    servers: Vec<NodeId>,
    hashing: Hashing,
    change_interval: Duration,
    resend_interval: Duration,
    config: Config,
    /// The shards on the move, with their old servers.
    moves: Map<Shard, (NodeId, Step)>,
}

impl Controller {
    /// Creates a controller.
    pub fn new(servers: &[NodeId], parameters: &Parameters) -> Self {
        let &Parameters { hashing, shards, change_interval, resend_interval, .. } = parameters;
        let config = Config { num: 1, shards: place(shards, hashing, servers) };
        let servers = servers.to_vec();
        Controller { servers, hashing, change_interval, resend_interval, config, moves: Map::new() }
    }

    /// Returns the latest configuration.
    pub fn config(&self) -> &Config {
        &self.config
    }

    pub(super) fn is_moving(&self) -> bool {
        !self.moves.is_empty()
    }

    /// "ChangeConfigTo": enabled when the last change is complete. One server after the other leaves, and joins again.
    fn change_config(&mut self, ctx: &mut Context<Self>) {
        let num = self.config.num + 1;
        let leaves = num.is_multiple_of(2).then(|| self.servers[(num / 2 - 1) as usize % self.servers.len()]);
        let servers: Vec<NodeId> =
            self.servers.iter().copied().filter(|server| Some(*server) != leaves).collect();
        let next = Config { num, shards: place(self.config.shards.len(), self.hashing, &servers) };
        let before = std::mem::replace(&mut self.config, next).shards;
        let moved = before.into_iter().enumerate().filter(|(shard, old)| self.config.shards[*shard] != *old);
        self.moves = moved.map(|(shard, old)| (shard, (old, Step::Freeze))).collect();
        self.save(ctx);
        self.ask_all(ctx);
    }

    fn save(&self, ctx: &mut Context<Self>) {
        ctx.durable_gauge(MOVING, self.moves.len() as u64);
        ctx.write(STATE, &(&self.config, &self.moves));
        ctx.sync();
    }

    /// Tells all servers about the configuration, and asks for the next step of each move.
    fn ask_all(&self, ctx: &mut Context<Self>) {
        ctx.broadcast(&self.servers, Message::Config(self.config.clone()));
        self.moves.keys().for_each(|shard| self.ask(*shard, ctx));
    }

    fn ask(&self, shard: Shard, ctx: &mut Context<Self>) {
        let num = self.config.num;
        match self.moves.get(&shard).cloned() {
            Some((old, Step::Freeze)) => ctx.send(old, Message::FreezeShard { num, shard }),
            Some((_, Step::Install(state))) => {
                ctx.send(self.config.shards[shard], Message::InstallShard { num, shard, state });
            }
            Some((old, Step::Delete)) => ctx.send(old, Message::DeleteShard { num, shard }),
            None => {}
        }
    }
}

/// Returns the server of each shard.
fn place(shards: usize, hashing: Hashing, servers: &[NodeId]) -> Vec<NodeId> {
    let placement = Placement::new(hashing, servers, POINTS);
    (0..shards).map(|shard| placement.server(shard as u64)).collect()
}

impl Process for Controller {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(Timer::Change, self.change_interval);
        ctx.set_timer(Timer::Resend, self.resend_interval);
    }

    /// Enabled for answers to the current step of a move.
    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        let (num, shard, next) = match message {
            Message::ShardFrozen { num, shard, state } => (num, shard, Some(Step::Install(state))),
            Message::ShardInstalled { num, shard } => (num, shard, Some(Step::Delete)),
            Message::ShardDeleted { num, shard } => (num, shard, None),
            _ => return,
        };
        let Some((_, step)) = self.moves.get_mut(&shard).filter(|_| num == self.config.num) else { return };
        match (&step, next) {
            (Step::Freeze, Some(next @ Step::Install(_))) | (Step::Install(_), Some(next @ Step::Delete)) => {
                *step = next;
            }
            (Step::Delete, None) => drop(self.moves.remove(&shard)),
            _ => return,
        }
        self.save(ctx);
        self.ask(shard, ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Change if ctx.is_draining() => {}
            Timer::Change => {
                if !self.is_moving() {
                    self.change_config(ctx);
                }
                ctx.set_timer(Timer::Change, self.change_interval);
            }
            Timer::Resend => {
                self.ask_all(ctx);
                ctx.set_timer(Timer::Resend, self.resend_interval);
            }
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        if let Some(state) = ctx.read(STATE).expect("it was written with a configuration") {
            (self.config, self.moves) = state;
        }
        ctx.durable_gauge(MOVING, self.moves.len() as u64);
        self.on_start(ctx);
    }
}

//! How a coordinator asks replicas. Messages can be lost, so it repeats its questions until it gives up.

use super::backoff::Question;
use super::{Call, Node, Phase, Replica};
use crate::store::{Contact, Message};
use netsplit::client::{KeyValueOperation, RequestId};
use netsplit::prelude::*;

/// The timers of a coordinator.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Asks again for this operation.
    Resend(RequestId),
    /// Gives up this operation.
    GiveUp(RequestId),
}

impl Replica {
    /// Returns the replicas to ask, of which `quorum` must answer.
    pub(super) fn replicas_to_ask(&self, quorum: usize, ctx: &mut Context<impl Node>) -> Vec<NodeId> {
        let mut replicas = self.replicas.clone();
        if self.options.contact == Contact::Quorum {
            for place in 0..quorum {
                let chosen = place + ctx.choose((replicas.len() - place) as u32) as usize;
                replicas.swap(place, chosen);
            }
            replicas.truncate(quorum);
        }
        replicas
    }

    /// Asks the replicas that have not answered in this phase, and sets the timer to ask again. Does nothing if only
    /// read repair is left.
    pub(super) fn ask(&self, id: RequestId, ctx: &mut Context<impl Node>) {
        let Some(Call { operation, asked, phase }) = self.calls.get(&id) else { return };
        if let Phase::Query { answered: true, .. } = phase {
            return;
        }
        ctx.set_timer(Timer::Resend(id), self.options.resend_interval.saturating_mul(self.backoff.factor()));
        let key = key_of(*operation);
        for &replica in asked {
            match phase {
                Phase::Query { replies, .. } if !replies.contains_key(&replica) => {
                    ctx.send(replica, Message::Get { id, key });
                }
                Phase::Store { value, stored, .. } if !stored.contains(&replica) => {
                    ctx.send(replica, Message::Put { id, key, value: *value });
                }
                _ => {}
            }
        }
    }

    fn ask_again(&mut self, id: RequestId, ctx: &mut Context<impl Node>) {
        let Some(call) = self.calls.get(&id) else { return };
        self.backoff.on_resend(match call.phase {
            Phase::Query { .. } => Question::Get(id),
            Phase::Store { .. } => Question::Put(id),
        });
        self.ask(id, ctx);
    }

    pub(crate) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<impl Node>) {
        match timer {
            Timer::Resend(id) => self.ask_again(id, ctx),
            Timer::GiveUp(id) => self.finish(id, ctx),
        }
    }
}

pub(super) fn key_of(operation: KeyValueOperation) -> u64 {
    match operation {
        KeyValueOperation::Read { key } | KeyValueOperation::Write { key, .. } => key,
    }
}

//! Bugs that can be injected into a store, for `netsplit zoo`. Each replaces a rule of the protocol with a faulty one.

use super::protocol::{Node, Replica, Step};
use super::{Message, Numbered};
use netsplit::prelude::*;
use serde::{Deserialize, Serialize};

/// An injected bug.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A replica acknowledges a value before it is durable.
    AnnouncesFirst,
    /// Read repair gives the value that it has read a new number.
    RepairsAsNew,
}

impl Mistake {
    /// Lets a replica with this bug handle a message.
    pub(super) fn deliver(
        self,
        replica: &mut Replica,
        from: NodeId,
        message: Message,
        ctx: &mut Context<impl Node>,
    ) -> Option<Step> {
        match (self, &message) {
            (Mistake::AnnouncesFirst, &Message::Put { id, key, value }) => {
                ctx.send(from, Message::Stored { id, value });
                replica.store(key, value, ctx);
                None
            }
            _ => replica.on_message(from, message, ctx),
        }
    }

    /// Returns the step that a coordinator with this bug takes in place of the correct one.
    pub(super) fn step(self, correct: Step, ctx: &Context<impl Node>) -> Step {
        match (self, correct) {
            (Mistake::RepairsAsNew, Step::Repair { key, value }) => {
                Step::Repair { key, value: Numbered { number: ctx.now().as_nanoseconds(), ..value } }
            }
            _ => correct,
        }
    }
}

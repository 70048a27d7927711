//! Bugs that can be injected into two-phase commit, for `netsplit zoo`. Each replaces a rule of the protocol with a faulty one.

use super::protocol::{Coordinator, Node, VoteResult};
use super::{Decision, Message};
use netsplit::prelude::*;
use serde::{Deserialize, Serialize};

/// An injected bug.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None: this is two-phase commit.
    #[default]
    None,
    /// A participant that has been in doubt for too long aborts on its own.
    AbortsAlone,
    /// The coordinator announces its decision before it is in the log.
    AnnouncesFirst,
    /// The coordinator presumes that unknown transactions have committed.
    PresumesCommit,
}

impl Mistake {
    /// Lets a coordinator with this bug handle a message.
    pub(super) fn deliver_to_coordinator(
        self,
        coordinator: &mut Coordinator,
        from: NodeId,
        message: Message,
        ctx: &mut Context<impl Node>,
    ) -> Option<VoteResult> {
        let is_inquiry = matches!(message, Message::Inquire(_));
        let mut result = coordinator.on_message(from, message, ctx)?;

        // An inquiry has a result only if the transaction is unknown.
        if self == Mistake::PresumesCommit && is_inquiry {
            result.decision = Decision::Commit;
        }
        Some(result)
    }

    /// Lets a coordinator with this bug run phase 2.
    pub(super) fn decide(
        self,
        coordinator: &mut Coordinator,
        result: VoteResult,
        ctx: &mut Context<impl Node>,
    ) {
        if self != Mistake::AnnouncesFirst {
            return coordinator.decide(result, ctx);
        }

        coordinator.end_vote(result.transaction, ctx);
        ctx.broadcast(coordinator.uninformed(result), Message::Decided(result.transaction, result.decision));
        coordinator.log(result, ctx);
        coordinator.reply(result, ctx);
    }

    /// Returns what a participant with this bug decides after a long doubt, where a correct one asks again.
    pub(super) fn decision_in_doubt(self) -> Option<Decision> {
        match self {
            Mistake::AbortsAlone => Some(Decision::Abort),
            _ => None,
        }
    }
}

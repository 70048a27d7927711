//! Bugs that can be injected into two-phase commit, for `netsplit zoo`.

use super::{Coordinator, Decision, Message};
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
    /// Returns what the coordinator decides for a transaction that it has no record of.
    pub(super) fn outcome_of_unknown(self) -> Decision {
        if self == Mistake::PresumesCommit { Decision::Commit } else { Decision::Abort }
    }

    /// With that bug, informs all participants before the decision is in the log.
    pub(super) fn announce_first(
        self,
        decided: Message,
        uninformed: &mut Vec<NodeId>,
        ctx: &mut Context<Coordinator>,
    ) {
        if self == Mistake::AnnouncesFirst {
            ctx.broadcast(std::mem::take(uninformed), decided);
        }
    }
}

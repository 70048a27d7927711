//! Bugs that can be injected into two-phase commit, for `netsplit zoo`.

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

//! Bugs that can be injected into a store, for `netsplit zoo`.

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

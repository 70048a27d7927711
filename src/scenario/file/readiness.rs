//! The keys `ready`, `after` and `recovers` of a node.

use super::Scenario;
use super::keys::{section, some_span};
use crate::did_you_mean::unknown;
use anyhow::Result;
use serde::{Deserialize, Deserializer};
use std::collections::BTreeMap;
use std::time::Duration;

section! {
    /// The sign that a program is ready. Exactly one of `prints`, `port` and `command` must be given.
    #[derive(Clone, Debug)]
    pub struct ReadyEntry {
        /// The program prints a line with this text.
        pub prints: Option<String>,
        /// Or it listens on this TCP port.
        pub port: Option<u16>,
        /// Or this command succeeds on its node. It runs again and again, as a health check.
        pub command: Option<Vec<String>>,
        /// The time between two runs of `command`. Default: `"1s"`.
        #[serde(default, deserialize_with = "some_span")]
        pub interval: Option<Duration>,
        /// The time after which `command` is killed, and fails. Default: `"30s"`.
        #[serde(default, deserialize_with = "some_span")]
        pub timeout: Option<Duration>,
        /// The number of failures in a row after which the node is no longer ready. Default: 3.
        pub retries: Option<u32>,
        /// For this long after a start, until the first success, `start_interval` applies. Default: `"10s"`.
        #[serde(default, deserialize_with = "some_span")]
        pub start_period: Option<Duration>,
        /// The time between two runs in `start_period`. Default: `"100ms"`.
        #[serde(default, deserialize_with = "some_span")]
        pub start_interval: Option<Duration>,
        /// `true` enforces `start_period` as Docker does: `command` runs at its end, and `retries` failures from then on
        /// violate "no dependency fails" if another node waits.
        #[serde(default)]
        pub strict: bool,
    }
}

/// The stage of another node for which a node waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Awaited {
    Started,
    Ready,
    Exited,
    Settled,
}

/// The progress that the check `recovers` demands.
#[derive(Clone, Debug, Deserialize)]
#[serde(untagged, expecting = "expected true, or the text of a line that shows progress")]
pub enum Progress {
    Any(bool),
    Line(String),
}

/// Deserializes a name, a list of names, or a table of names and stages.
pub(super) fn awaited<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<String, Awaited>, D::Error> {
    #[derive(Deserialize)]
    #[serde(
        untagged,
        expecting = r#"expected names of nodes, or a table of names and "started", "ready", "settled" or "exited""#
    )]
    enum After {
        One(String),
        List(Vec<String>),
        Table(BTreeMap<String, Awaited>),
    }
    Ok(match After::deserialize(deserializer)? {
        After::One(name) => BTreeMap::from([(name, Awaited::Ready)]),
        After::List(names) => names.into_iter().map(|name| (name, Awaited::Ready)).collect(),
        After::Table(table) => table,
    })
}

impl ReadyEntry {
    fn flaw(&self) -> Option<&'static str> {
        let signs = [self.prints.is_some(), self.port.is_some(), self.command.is_some()];
        let intervals = [self.interval, self.timeout, self.start_interval];
        let has_timing =
            intervals.iter().chain([&self.start_period]).any(Option::is_some) || self.retries.is_some();
        if signs.iter().filter(|is_there| **is_there).count() != 1 {
            Some("ready: expected exactly one of `prints`, `port` and `command`")
        } else if self.command.as_ref().is_some_and(Vec::is_empty) {
            Some("ready: expected a program in `command`")
        } else if self.command.is_none() && has_timing {
            Some("ready: intervals, `timeout` and `retries` need a `command`")
        } else if self.command.is_none() && self.strict {
            Some("ready: `strict` needs a `command`")
        } else {
            intervals
                .contains(&Some(Duration::ZERO))
                .then_some("ready: expected intervals and a timeout above 0s")
        }
    }
}

impl Scenario {
    /// Checks the keys `ready` and `after` of all nodes.
    pub(super) fn check_readiness(&self) -> Result<()> {
        let mut waiting = self.nodes();
        let roles: Vec<&str> = waiting.iter().map(|(role, _)| *role).collect();
        for (role, node) in &waiting {
            if let Some(flaw) = node.ready.as_ref().and_then(ReadyEntry::flaw) {
                return Err(self.setting_error(&["nodes", role, "ready"], flaw));
            }
            if let Some(name) = node.after.keys().find(|name| !roles.contains(&name.as_str())) {
                let problem = format!("after: {}", unknown("node", name, &roles));
                return Err(self.setting_error(&["nodes", role, "after"], &problem));
            }
        }
        while let Some((first, _)) = waiting.first().copied() {
            let left: Vec<&str> = waiting.iter().map(|(role, _)| *role).collect();
            waiting.retain(|(_, node)| node.after.keys().any(|name| left.contains(&name.as_str())));
            if waiting.len() == left.len() {
                let problem = format!("after: a cycle keeps {} from starting", left.join(", "));
                return Err(self.setting_error(&["nodes", first, "after"], &problem));
            }
        }
        Ok(())
    }
}

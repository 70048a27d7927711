//! The limits of the simulation that the nodes of a run have met.

use crate::nodes::effect::Caveat;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The max number of texts of one kind that are printed.
const MAX_TEXTS: usize = 40;
/// The max number of nodes that are printed for one text.
const MAX_NODES: usize = 5;

/// The [caveats](crate::process::Context::caveat) of one or more runs, each with the names of its nodes.
///
/// `Display` prints an indented list for each kind, and ends each line with a newline.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Caveats(BTreeMap<Caveat, BTreeMap<String, BTreeSet<String>>>);

impl Caveats {
    /// Returns true if there are none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the texts of one kind in alphabetical order, each with the names of its nodes.
    pub fn of(&self, kind: Caveat) -> impl Iterator<Item = (&str, Vec<&str>)> {
        let texts = self.0.get(&kind).into_iter().flatten();
        texts.map(|(what, nodes)| (what.as_str(), nodes.iter().map(String::as_str).collect()))
    }

    /// Describes each [unreadable](Caveat::Unreadable) record: its node, and the cause.
    pub fn unreadable(&self) -> impl Iterator<Item = String> {
        self.of(Caveat::Unreadable).map(|(what, nodes)| format!("{}: {what}", nodes.join(", ")))
    }

    /// Adds the caveats of another run.
    pub fn merge(&mut self, other: &Caveats) {
        for &kind in other.0.keys() {
            for (what, nodes) in other.of(kind) {
                nodes.into_iter().for_each(|node| self.add(kind, what.to_string(), node));
            }
        }
    }

    pub(in crate::timed_simulation) fn add(&mut self, kind: Caveat, what: String, node: &str) {
        self.0.entry(kind).or_default().entry(what).or_default().insert(node.to_string());
    }
}

impl fmt::Display for Caveats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (&kind, texts) in &self.0 {
            writeln!(f, "  {kind}:")?;
            for (what, nodes) in self.of(kind).take(MAX_TEXTS) {
                let (named, others) = nodes.split_at(nodes.len().min(MAX_NODES));
                let more =
                    if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
                writeln!(f, "    {what} ({}{more})", named.join(", "))?;
            }
            if texts.len() > MAX_TEXTS {
                writeln!(f, "    ... and {} more", texts.len() - MAX_TEXTS)?;
            }
        }
        Ok(())
    }
}

//! The assertions that programs report, over one run or many.

use std::collections::BTreeMap;

/// The name of the check that all assertions share.
pub const CHECK: &str = "no assertion fails";

/// The assertions by their kind and their message. The order in which runs are added does not matter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Assertions(BTreeMap<String, BTreeMap<String, Seeds>>);

/// The runs in which an assertion has passed, and those in which it has failed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Seeds {
    pub passed: u64,
    pub failed: u64,
    /// Whether it is missed unless it passes in some run.
    pub must_pass: bool,
}

impl Seeds {
    fn is_missed(self) -> bool {
        self.must_pass && self.passed == 0 && self.failed == 0
    }

    pub fn verdict(self) -> &'static str {
        match self.failed {
            0 if self.is_missed() => "missed",
            0 => "holds",
            _ => "violated",
        }
    }
}

impl Assertions {
    pub fn add(&mut self, kind: &str, message: &str, more: Seeds) {
        let seeds = self.0.entry(kind.to_string()).or_default().entry(message.to_string()).or_default();
        seeds.passed = seeds.passed.saturating_add(more.passed);
        seeds.failed = seeds.failed.saturating_add(more.failed);
        seeds.must_pass |= more.must_pass;
    }

    pub(crate) fn merge(&mut self, others: &Assertions) {
        others.iter().for_each(|(kind, message, seeds)| self.add(kind, message, seeds));
    }

    /// Returns the kind, the message and the runs of each.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str, Seeds)> {
        self.0.iter().flat_map(|(kind, all)| {
            all.iter().map(|(message, seeds)| (kind.as_str(), message.as_str(), *seeds))
        })
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the messages of those that had to pass in some run, and never did.
    pub(crate) fn missed(&self) -> impl Iterator<Item = &str> {
        self.iter().filter(|(.., seeds)| seeds.is_missed()).map(|(_, message, _)| message)
    }
}

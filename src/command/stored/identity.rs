//! Decides whether two headers belong to the same sweep. The names of its files do not matter.

use super::header::{Header, Identity};
use crate::system::terminal::warn;
use anyhow::{Result, ensure};
use netsplit::ENGINE;
use serde_json::json;
use std::path::Path;

impl Header {
    /// Checks that this file at `path` is a part of the same sweep as `other`, which errors call `of`.
    pub(crate) fn check_same(&self, path: &Path, other: &Header, of: &str) -> Result<()> {
        self.sweep.check_same(path, &other.sweep, of)?;
        ensure!(
            !self.has_other_values(other),
            "{}: a part of another sweep: its defaults differ from those of {of}",
            path.display()
        );
        Ok(())
    }

    pub(super) fn has_other_values(&self, other: &Header) -> bool {
        let mut rows = (0..).map_while(|index| self.values_of(index).zip(other.values_of(index)));
        rows.any(|(own, others)| !own.changed(&others).is_empty())
    }

    /// Returns whether `now` differs only because a release has changed a default or a built-in scenario.
    pub(super) fn is_changed_by_release(&self, now: &Header) -> bool {
        // Saved scenarios are those before the flags, so other flags would give them other runs.
        if !self.scenarios.is_empty() && self.sweep.command != now.sweep.command {
            return false;
        }
        if self.sweep.fingerprints.matches(&now.sweep.fingerprints) {
            return self.has_other_values(now);
        }

        let mut scenarios = self.scenarios.iter().zip(&now.scenarios);
        !self.scenarios.is_empty()
            && self.scenarios.len() == now.scenarios.len()
            && scenarios.all(|(then, now)| then == now || (then.built_in && now.built_in))
    }

    /// Warns if another engine has run a part.
    pub(crate) fn warn_of_engine(&self, path: &Path) {
        let engine = self.sweep.engine;
        if engine != ENGINE {
            let versions = format!("was saved by engine {engine}, this is engine {ENGINE}");
            warn(&format!("{} {versions}; some runs may differ from those of today", path.display()));
        }
    }
}

impl Identity {
    /// Like [`Header::check_same`], but defaults may differ.
    pub(super) fn check_same(&self, path: &Path, other: &Identity, of: &str) -> Result<()> {
        let path = path.display();
        let [own, others] = [self, other].map(|identity| json!(identity));
        for key in ["parts", "seeds", "vary", "together"] {
            ensure!(
                own[key] == others[key],
                "{path}: a part of another sweep: its {key} is {}, and that of {of} is {}",
                own[key],
                others[key]
            );
        }

        ensure!(
            self.command.only_measures == other.command.only_measures,
            "{path}: the runs of `netsplit plot` are not checked, so they cannot be mixed with those of `netsplit sweep`"
        );
        ensure!(
            self.fingerprints.matches(&other.fingerprints),
            "{path}: a part of another sweep: its scenario or a --set differs from {of}"
        );
        Ok(())
    }
}

//! Decides whether two headers belong to the same sweep. The names of its files do not matter.

use super::header::{Header, Identity};
use anyhow::{Result, bail, ensure};
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::stored::Values;
use serde_json::json;
use std::path::Path;

impl Header {
    /// Checks that this file at `path` is a part of the same sweep as `other`, which errors call `of`.
    pub(crate) fn check_same(&self, path: &Path, other: &Header, of: &str) -> Result<()> {
        self.check_same_scenarios(path, other, of)?;
        ensure!(
            !self.has_other_values(other),
            "{}: a part of another sweep: its defaults differ from those of {of}",
            path.display()
        );
        Ok(())
    }

    /// Like [`check_same`](Self::check_same), but defaults may differ.
    pub(crate) fn check_same_scenarios(&self, path: &Path, other: &Header, of: &str) -> Result<()> {
        self.sweep.check_same_runs(path, &other.sweep, of)?;
        if self.has_scenarios_of(other) || self.has_built_in_scenarios_of(other) {
            return Ok(());
        }

        let has_same_rules = self.sweep.command.rules == other.sweep.command.rules;
        let cause =
            if has_same_rules { "its scenario or a --set" } else { "its scenario, a --set or a default" };
        bail!("{}: a part of another sweep: {cause} differs from {of}", path.display())
    }

    /// Built-in scenarios have changed since format 0. That changes their fingerprints, but not the runs under
    /// the rules of that time.
    fn has_built_in_scenarios_of(&self, other: &Header) -> bool {
        let is_built_in = |it: &Header| !it.scenarios.is_empty() && it.scenarios.iter().all(|it| it.built_in);
        let has_format_0 = self.format == 0 || other.format == 0;
        has_format_0 && self.sweep.command == other.sweep.command && (is_built_in(self) || is_built_in(other))
    }

    fn has_other_values(&self, other: &Header) -> bool {
        let mut rows = (0..).map_while(|index| self.values_of(index).zip(other.values_of(index)));
        rows.any(|(own, others)| !own.changed(&others).is_empty())
    }

    /// Returns whether `now` differs only because a release has changed a default or a built-in scenario.
    pub(crate) fn is_changed_by_release(&self, now: &Header) -> bool {
        // Saved scenarios are those before the flags, so other flags would give them other runs.
        if !self.scenarios.is_empty() && self.sweep.command != now.sweep.command {
            return false;
        }
        if self.has_scenarios_of(now) {
            return self.has_other_values(now);
        }

        let mut scenarios = self.scenarios.iter().zip(&now.scenarios);
        !self.scenarios.is_empty()
            && self.scenarios.len() == now.scenarios.len()
            && scenarios.all(|(then, now)| then == now || (then.built_in && now.built_in))
    }

    /// Gives a header of format 0 the `values` that the defaults of its engine give the sweep `now`.
    ///
    /// Its fingerprints include the times that have followed those defaults. So other defaults can explain
    /// other fingerprints, and the scenarios then count as unchanged.
    pub(crate) fn add_values(&mut self, values: Vec<Values>, now: &Header) {
        self.values = values;
        if self.sweep.command == now.sweep.command
            && self.has_other_values(now)
            && !self.has_scenarios_of(now)
        {
            self.scenarios.clone_from(&now.scenarios);
        }
    }

    pub(crate) fn has_scenarios_of(&self, other: &Header) -> bool {
        self.sweep.fingerprints.matches(&other.sweep.fingerprints)
    }

    /// Up to version 0.1.3, the times of `mm1` did not follow its service time.
    pub(crate) fn may_have_fixed_times(&self) -> bool {
        self.format == 0
    }

    /// Before engine 9, each table of recorded times had its own clock.
    pub(crate) fn may_have_other_times(&self, scenario: &Scenario) -> bool {
        let has_times = !scenario.requests.is_empty() || scenario.count_recorded_failures() != [0; 3];
        self.sweep.engine < 9 && has_times
    }
}

impl Identity {
    /// Checks that both have the same seeds and rows.
    fn check_same_runs(&self, path: &Path, other: &Identity, of: &str) -> Result<()> {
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
            self.command.chooses == other.command.chooses,
            "{path}: a part of another sweep: only one of it and {of} chooses the seeds or the duration of each row"
        );
        Ok(())
    }
}

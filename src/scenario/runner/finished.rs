//! The results of one run of a scenario.

use super::Folded;
use crate::executables::Ending;
use crate::file::file_fault::FileFault;
use netsplit::check::shrink::{Case, Origin};
use netsplit::fault::{Edit, FaultPlan};
use netsplit::internal::experiment::NO_PANIC;
use netsplit::internal::judge::{Breach, CheckKind, Checked, first_violated};
use netsplit::internal::shrink::Heard;
use netsplit::internal::tally::{Tally, Verdict};
use netsplit::observe::impact::Impact;
use netsplit::observe::metrics::Metrics;
use netsplit::simulation::page::Recording;
use netsplit::simulation::time::Time;

/// The results of a run.
pub struct Finished {
    /// Empty without `Observe::story`.
    pub digest: String,
    pub metrics: Metrics,
    /// Empty without `Observe::fold`.
    pub folded: Folded,
    /// The end of the scenario, or earlier if something panicked.
    pub end: Time,
    /// The end of the start-up, from which the faults of the file count.
    pub ready: Time,
    pub impact: Impact,
    pub tally: Tally,
    /// See [`Model::outcome`](crate::model::Model::outcome). Empty without `Observe::story`, and if the run
    /// has ended early.
    pub outcome: Vec<String>,
    /// The counts of the model at the end.
    pub counts: Vec<(&'static str, u64)>,
    /// See `AnyModel::printed`.
    pub printed: Vec<String>,
    /// See `AnyModel::ending`.
    pub ending: Option<Ending>,
    /// The number of unsynced writes at the end.
    pub unsynced: usize,
    /// All faults: those of the file and those of the nemesis.
    pub plan: FaultPlan,
    pub checks: Vec<Checked>,
    /// The checks of the model that the scenario does not ask for. Empty without `Observe::recording`.
    pub others: Vec<Checked>,
    /// The gauges of [`Model::anomaly_gauges`](crate::model::Model::anomaly_gauges).
    pub anomaly_gauges: Vec<&'static str>,
    /// The entries of `[[faults]]`, at their times in this run.
    pub(super) entries: Vec<FileFault>,
    /// The faults of the file without any effect, unless the file allows that.
    pub(super) inert: Vec<String>,
    /// The edits without any effect.
    pub stale: Vec<Edit>,
    pub heard: Heard,
    pub recording: Recording,
}

impl AsRef<Tally> for Finished {
    fn as_ref(&self) -> &Tally {
        &self.tally
    }
}

impl Finished {
    /// Adds a violated check if a fault of the file had no effect. A failure file can have such a run.
    pub(crate) fn with_inert_faults(mut self) -> Finished {
        // After a panic the run ends, and later faults cannot have an effect.
        let panicked = self.checks.iter().any(|check| check.name == NO_PANIC);
        if !self.inert.is_empty() && !panicked {
            let how = format!("{} had no effect", self.inert.join("; "));
            let at = self.plan.iter().map(|planned| planned.at).max().unwrap_or(Time::ZERO);
            let breach = Breach::new(Origin::default(), how, at);
            self.checks.push(Checked::violated("every fault has an effect", CheckKind::Faults, breach));
        }
        self
    }

    /// Returns the run of `seed` as a case.
    pub fn case(&self, seed: u64) -> Case {
        Case::new(seed, &self.plan, &[])
    }

    pub fn all_hold(&self) -> bool {
        self.checks.iter().all(Checked::holds)
    }

    /// Returns why a check is violated or not judged, or an empty string if it holds.
    pub fn reason(&self, check: &Checked) -> String {
        self.inconclusive(check).map_or_else(|| reason(check), str::to_string)
    }

    /// Returns why the run has not exercised a check.
    pub(crate) fn inconclusive(&self, check: &Checked) -> Option<&str> {
        match self.verdict(check) {
            Verdict::Inconclusive(unjudged) => Some(&unjudged.why),
            _ => None,
        }
    }

    pub fn verdict(&self, check: &Checked) -> Verdict<'_> {
        // Only the check of the faults has no tally, and it is only there if it is violated.
        let mut tallies = self.checks.iter().zip(&self.tally.checks);
        tallies.find(|(own, _)| *own == check).map_or(Verdict::Violated, |(_, tally)| tally.verdict())
    }

    /// Returns the check with this name if it is violated.
    pub fn violation_of(&self, name: &str) -> Option<&Checked> {
        self.checks.iter().find(|check| !check.holds() && check.name == name)
    }

    /// Returns the violated check to shrink and report first.
    pub fn violated(&self) -> Option<&Checked> {
        first_violated(&self.checks).filter(|check| check.when != CheckKind::Faults)
    }
}

/// Returns why a check is violated, or an empty string if it holds.
pub fn reason(check: &Checked) -> String {
    let Some(breach) = &check.breach else { return String::new() };
    match check.name.as_str() {
        NO_PANIC => format!("{}, at {}", breach.how, breach.at),
        _ => breach.how.clone(),
    }
}

//! Runs a [`Sweep`] as a Rust test.

mod escapes;
pub(crate) mod expected;
mod failure;
mod hangs;
mod keep;
pub(crate) mod kept;
mod once;
mod page;
mod place;
#[cfg(feature = "checker")]
mod promises;
pub(crate) mod replay;
pub(crate) mod script;
mod seeds;
mod summary;
mod warnings;

use crate::base::warning::warn;
use crate::observe::early_timers::EarlyTimer;
use crate::replay::finding::Finding;
use crate::replay::report::{Document, terminal};
use crate::run::variables::is_single_run;
use crate::sweep::driver::{Driver, FailFast, TimeLimit};
use crate::sweep::seeds::Part;
use crate::sweep::tally::{Allowed, Extent, Gap, Tally, Verdicts};
use crate::testing::Sweep;
pub(super) use hangs::hang_reporter;
use place::Place;
use replay::{Replay, Requested};
pub(super) use seeds::Swept;
use std::panic::Location;
pub(super) use summary::describe_stuck;

impl Sweep<'_> {
    /// Runs the sweep.
    ///
    /// With `NETSPLIT_PART=7/100`, only runs the seventh of a hundred equal parts of the seeds, so that several machines can
    /// share a test. Saved failures and the exhaustive search run in the first part. Parts do not ask for evidence that the checks
    /// have tested something, because this takes all seeds.
    ///
    /// # Panics
    /// Panics if a property is violated, and describes the failure of the lowest failing seed. Also panics if the sweep has
    /// [tested nothing](crate::guide::sweep#a-pass-needs-evidence), if the nemesis aims at an unknown target, if the scenario is
    /// not a function of its seed, or if a process [aborts](crate::process::Context::abort) a run.
    #[track_caller]
    pub fn run(mut self) {
        let Some(requested) = Requested::of_environment() else {
            match self.case.take() {
                Some(case) => self.run_given(&case, &Place::of(Location::caller())),
                None => _ = self.run_all(),
            }
            return;
        };

        // An expected violation must not fail the replay of another failure.
        if self.take_expected().is_some() {
            self.experiment.properties.clear();
            self.experiment.promises.clear();
        }
        self.run_once(requested, &Place::of(Location::caller()));
    }

    /// Runs all seeds. Returns the one that shows the result best.
    #[track_caller]
    fn run_all(&mut self) -> u64 {
        let place = Place::of(Location::caller());
        once::warn_of_unused_variables();
        if let Some(check) = self.take_expected() {
            return self.find_expected(&check, &place);
        }

        let first = self.seeds.start;
        self.assert_passes(&place);
        first
    }

    #[track_caller]
    fn assert_passes(&mut self, place: &Place) {
        let mut driver = self.driver();
        let part = Part::of_environment();
        let extent = if part == Part::WHOLE { Extent::Whole } else { Extent::Sample };
        self.seeds = part.share(self.seeds.clone());
        driver.skips_exhaustive = part.number > 1;
        if part.number == 1 {
            self.run_regressions(place);
        }
        if part != Part::WHOLE && self.seeds.is_empty() {
            return;
        }

        let Swept { tally, finding, remarks, stuck } = self.sweep(&driver);
        if finding.is_some() || !self.verdicts(&tally, extent).gaps.is_empty() {
            self.warn_of_early_timers(finding.as_ref());
        }
        if let Some(finding) = finding {
            self.fail(finding, place, driver.time);
        }
        if let Some(seed) = stuck {
            let mut report = Document::from(format!("netsplit: undecided: {}", describe_stuck(seed)));
            report.append(Replay::Seed(seed).document(None));
            terminal::fail(&report);
        }
        self.assert_evidence(&tally, extent, true);
        self.assert_no_escape(tally.seeds);

        // Under proptest, a test has hundreds of sweeps, and each has only a part of the evidence.
        if !replay::is_generated() {
            for warning in self.warnings(&tally, extent) {
                warn(&warning);
            }
        }
        if extent == Extent::Whole {
            terminal::say(&self.summary(&tally, &remarks));
        }
    }

    /// Names the timers that keep the system from serving its clients. A script holds messages back on purpose.
    fn warn_of_early_timers(&self, finding: Option<&Finding>) {
        if self.has_script {
            return;
        }

        let seed = finding.and_then(Finding::seed_stuck_without_faults);
        let timers = self.experiment.early_timers(seed.unwrap_or(self.seeds.start), seed.is_some());
        if !timers.is_empty() {
            terminal::say(&format!("netsplit: warning: {}", EarlyTimer::describe(&timers)).into());
        }
    }

    #[track_caller]
    fn assert_evidence(&self, tally: &Tally, extent: Extent, offers_replay: bool) {
        let gaps = self.verdicts(tally, extent).gaps;
        if !gaps.is_empty() {
            terminal::fail(&self.describe_gaps(&gaps, offers_replay));
        }
    }

    /// Returns whether it has one seed with a plan, as under proptest.
    fn is_one_given_run(&self) -> bool {
        self.seeds.end.wrapping_sub(self.seeds.start) == 1 && !self.experiment.faults.plan.is_empty()
    }

    /// Returns why the sweep runs its seeds alone, if it does.
    fn why_no_search(&self) -> Option<&'static str> {
        if self.budgets.search_states == 0 {
            Some("of search_states(0)")
        } else if self.has_script && self.experiment.faults.nemesis.is_none() {
            Some("no nemesis follows the script")
        } else if self.is_one_given_run() {
            Some("one seed with a plan is a single run")
        } else {
            None
        }
    }

    /// Returns the budgets of the sweep, and starts its clock.
    pub(super) fn driver(&self) -> Driver<'static> {
        Driver {
            search_states: if self.why_no_search().is_some() { 0 } else { self.budgets.search_states },
            time: self.time_limit.map(|limit| TimeLimit::start(limit, false)),
            ..Driver::new(self.threads, &|| false)
        }
    }

    /// Returns whether random faults may have hit some kind of request in each of the few seeds, while others are answered.
    fn may_lose_requests(&self, tally: &Tally) -> bool {
        tally.seeds < self.policy.min_seeds
            && self.experiment.faults.nemesis.is_some()
            && tally.requests.has_answer()
    }

    pub(crate) fn verdicts<'t>(&self, tally: &'t Tally, extent: Extent) -> Verdicts<'t> {
        let mut policy = self.policy.clone();
        let has_few_seeds = tally.seeds < policy.min_seeds;

        // The faults of a single run, such as a printed test or a case of proptest, may well cost all answers.
        let has_faults = || {
            !self.experiment.faults.plan.is_empty()
                || (self.experiment.scenario)(self.seeds.start).has_faults()
        };
        if replay::is_generated()
            || has_few_seeds && tally.seeds == 1 && !tally.requests.is_empty() && has_faults()
            || self.may_lose_requests(tally)
            || self.has_script
        {
            policy.allowed.push(Allowed::Unanswered);
        }

        // Under proptest, a sweep is one of many cases, and the others may have operations.
        let is_promise = |name: &str| self.experiment.promises.iter().any(|promise| promise.name() == name);
        let needs_operations = |name: &str| is_promise(name) || self.experiment.phase_of(name).is_some();
        for check in &tally.checks {
            let name = &check.name;
            let may_lack_operations =
                replay::is_generated() && needs_operations(name) && !tally.may_hide_violation(name);
            if may_lack_operations || self.experiment.is_optional(name) && !policy.named.contains(name) {
                policy.optional.push(name.clone());
            }
        }
        let mut verdicts = tally.verdicts(&policy, extent);

        if has_few_seeds {
            // Random faults may miss so few seeds, which gets a warning. Scripted ones must happen, unless
            // the sweep is one of many, or a single given run.
            let nemesis = self.experiment.faults.nemesis.as_ref();
            let may_miss = nemesis.is_some_and(|nemesis| nemesis.targets().next().is_some())
                || replay::is_generated()
                || self.is_one_given_run();
            verdicts.gaps.retain(|gap| match gap {
                Gap::InertFaults { .. } => false,
                Gap::UnmatchedTarget { .. } => !may_miss,
                _ => true,
            });
        }
        verdicts
    }
}

/// Like [`run`](Sweep::run), for a caller that has run the seeds itself and seen them pass.
#[track_caller]
pub fn run_without_seeds(sweep: Sweep<'_>) {
    if is_single_run() {
        return sweep.run();
    }
    sweep.run_regressions(&Place::of(Location::caller()));
}

/// Runs all seeds, also after a failure, and returns their tally, as the command does.
pub fn tally(sweep: &Sweep<'_>) -> Tally {
    sweep.sweep(&Driver { fail_fast: FailFast::None, ..sweep.driver() }).tally
}

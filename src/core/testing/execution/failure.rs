//! Fails a test with its finding.

use super::once;
use super::place::Place;
use super::replay::{Replay, Reported};
use crate::base::time::{Duration, Time};
use crate::faults::nemesis::Drawn;
use crate::properties::property::When;
use crate::replay::finding::{Finding, LeadUp};
use crate::replay::regressions::with_triggers;
use crate::replay::report::{Document, ProgressLog, terminal};
use crate::replay::shrink::{Options, Progress, Shrinking};
use crate::run::case::{Case, Failure, call_of_case};
use crate::run::experiment::Trial;
use crate::run::faults::FaultSchedule;
use crate::run::healed;
use crate::run::variables::{KEEP, is_set};
use crate::sweep::driver::TimeLimit;
use crate::testing::{Sweep, harness};
use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

const HOW_TO_PASTE: &str =
    "// For a test of only this run, copy the failing test, and add this before the last call of its sweep.";

impl Sweep<'_> {
    /// Shrinks a finding, saves it, and panics with it.
    #[track_caller]
    pub(super) fn fail(&self, mut finding: Finding, place: &Place, time: Option<TimeLimit>) -> ! {
        self.shrink_aloud(&mut finding, place, time);
        Self::assert_repeats(&finding);
        let replay = self.adopt_replay(&mut finding, place);
        if is_set(KEEP) {
            self.keep(&finding, place);
        }

        let mut report = finding.numbered().document(false).after("netsplit: ");
        if finding.shrunk.as_ref().is_some_and(|shrunk| !shrunk.is_minimal) {
            report.prose("  raise `shrink_runs` to continue");
        }
        let test = finding.shrunk.as_ref().map(|it| self.as_test(&it.case, &it.failure)).unwrap_or_default();

        let (caveats, engine) = (&finding.caveats, crate::ENGINE);
        let lowest =
            if self.seeds.end.abs_diff(self.seeds.start) > 1 { ", the lowest that fails" } else { "" };
        report.prose(match finding.seed() {
            Some(seed) if seed == finding.smallest_case().seed => {
                format!("\n{caveats}  seed    {seed}{lowest} (engine {engine})")
            }
            Some(_) => format!(
                "\n{caveats}  found   under another seed, which shrinking has replaced (engine {engine})"
            ),
            None => format!("\n{caveats}  found   {} (engine {engine})", finding.origin()),
        });
        if let Some(page) = self.write_page(&finding, test.clone(), place) {
            report.prose(format!("  viewer  {}", page.display()));

            let file = page.with_extension("rs");
            if !test.is_empty() && fs::write(&file, format!("{HOW_TO_PASTE}\n{test}")).is_ok() {
                report.prose(format!("  test    {}", file.display()));
            }
        }
        if harness::label().is_some()
            && !is_set(KEEP)
            && let Ok(directory) = place.regressions()
        {
            report
                .prose(format!("  keep    {KEEP}=1 saves it in `{}`, to be run first", directory.display()));
        }
        report.append(finding.how_to_replay(&replay));
        // The line ends here, because proptest appends its own text.
        report.prose("");
        terminal::fail(&report)
    }

    /// Returns the call that makes a copy of this sweep run only a case.
    pub(in crate::testing) fn as_test(&self, case: &Case, failure: &Failure) -> String {
        let case = &with_triggers(&self.experiment, case, &failure.property);
        call_of_case(case, &failure.property, None).join("\n") + "\n"
    }

    /// Panics if repetitions of the failing run have differed.
    #[track_caller]
    pub(crate) fn assert_repeats(finding: &Finding) {
        if finding.nondeterminism.is_some() {
            terminal::fail(&finding.document(false).after("netsplit: "));
        }
    }

    /// Shrinks a finding, and prints its progress.
    fn shrink_aloud(&self, finding: &mut Finding, place: &Place, time: Option<TimeLimit>) {
        finding.repeat(&self.experiment, 2, &|| false);
        // Without faults after it, a script is its own explanation.
        let is_told = self.has_script && finding.case.items() == 0;
        if self.budgets.shrink_runs == 0 || is_told || finding.nondeterminism.is_some() {
            return;
        }

        let found = format!("found a violation of `{}` {}", finding.check(), finding.origin());

        // Ctrl-C loses the captured output of a test, so slow shrinking prints its better cases, as their replay lines.
        let log = ProgressLog::of_test(harness::label());
        let (check, printed) = (finding.check().to_string(), AtomicUsize::new(usize::MAX));
        let progress = &|Progress { runs, items }, best: &Case| {
            let line = |_| {
                printed.store(items, Relaxed);
                let replay = Replay::Case(Box::new(self.reported(best, Some(&check), place))).in_progress();
                format!("{found}; faults left after {runs} runs: {items}\n{replay}")
            };
            if items < printed.load(Relaxed) { log.tick_soon(line) } else { log.tick(line) }
        };

        let is_stopped = &|| time.is_some_and(|time| time.is_overdue());
        let events = self.budgets.shrink_events(&self.experiment, finding);
        let shrinking =
            Shrinking { options: self.shrinking(), events, progress, is_stopped, is_cancelled: is_stopped };
        finding.shrink(&self.experiment, &shrinking);
    }

    pub(in crate::testing) fn shrinking(&self) -> Options {
        Options { runs: self.budgets.shrink_runs, threads: self.threads }
    }

    /// Returns the replay of a finding, and describes the finding by the run of that replay's text. So the two cannot differ.
    #[track_caller]
    pub(super) fn adopt_replay(&self, finding: &mut Finding, place: &Place) -> Replay {
        finding.adopt(&self.experiment);
        Self::assert_repeats(finding);

        let mut replay = Replay::Seed(finding.case.seed);
        if finding.trial().as_case().is_some() {
            // Without the check, a replay ends as a seed does: at a violation of safety, or else after all liveness phases.
            let needs_check = finding.is_preceded || finding.violated.must_hold(When::EventuallyAfterHeal);
            let check = needs_check.then(|| finding.check());
            replay = Replay::Case(Box::new(self.reported(finding.smallest_case(), check, place)));
        }

        finding.describe(&self.experiment);
        finding.memo.reuse(|| once::record(&self.experiment, &finding.up_to_violation(), &replay, place));
        replay
    }

    /// Returns the length of the first phase of a case.
    pub(in crate::testing) fn first_phase(&self, case: &Case) -> Duration {
        healed(&self.experiment, &case.plan(), &Drawn::default(), &Trial::case(case)) - Time::ZERO
    }

    pub(super) fn reported(&self, case: &Case, check: Option<&str>, place: &Place) -> Reported {
        let FaultSchedule { nemesis, plan, .. } = &self.experiment.faults;
        let replaces_faults = (nemesis.is_some() || !plan.is_empty())
            && case.redrawn_from().is_none()
            && self.experiment.end.repairs();
        Reported {
            case: case.clone(),
            sweep: place.number,
            duration: replaces_faults.then(|| self.first_phase(case)),
            check: check.map(str::to_string),
        }
    }
}

impl Finding {
    /// Makes its diagram show the numbers of events.
    pub(super) fn numbered(&mut self) -> &Finding {
        if let Some(LeadUp::CausalHistory(cause)) = &mut self.trace {
            cause.diagram.has_numbers = true;
        }
        self
    }

    /// Returns the line that replays it. Of a long run, that prints the events which end with the last news of the diagram.
    pub(super) fn how_to_replay(&self, replay: &Replay) -> Document {
        let last = match &self.trace {
            Some(LeadUp::CausalHistory(cause)) => cause.diagram.last_news.or(cause.diagram.last_event()),
            Some(LeadUp::Account(_)) | None => None,
        };
        replay.document(last.and_then(once::trace_up_to))
    }
}

//! Fails a test with its finding.

use super::kept::{KEEP, Place};
use super::replay;
use crate::check::driver::TimeLimit;
use crate::check::experiment::{Run, Stop, Trial};
use crate::check::finding::Finding;
use crate::check::report::{Document, ProgressLog, terminal};
use crate::check::shrink::{self, Case, Failure, Shrinking};
use crate::check::tally::{Extent, Tally};
use crate::check::{Sweep, harness};
use crate::observe::story::Story;
use crate::simulation::Engine;

/// By default, shrinking takes about this many events, but at least so many runs. One run of a retry storm has 100,000.
const SHRINK_EVENTS: u64 = 5_000_000;
const MIN_SHRINK_RUNS: u64 = 50;

impl Sweep<'_> {
    /// Shrinks a finding, saves it, and panics with it.
    #[track_caller]
    pub(super) fn fail(&self, mut finding: Finding, place: &Place, time: Option<TimeLimit>) -> ! {
        self.shrink_aloud(&mut finding, place, time);
        Self::assert_repeats(&finding);
        finding.describe(&self.experiment);

        let mut report = finding.document(replay::is_requested()).after("netsplit: ");
        let test = finding.shrunk.as_ref().map(|shrunk| self.as_test(&shrunk.case, &shrunk.failure));
        if let Some((shrunk, test)) = finding.shrunk.as_ref().zip(test.as_ref()) {
            self.keep(shrunk, place);
            if !shrunk.is_minimal {
                report.prose("  raise `shrink_runs` to continue");
            }
            report.prose("\n  as a test, to be pasted beside it:\n");
            report.code(test.trim_end());
        }

        let (caveats, engine) = (&finding.caveats, crate::ENGINE);
        report.prose(match finding.seed() {
            Some(seed) => format!("\n{caveats}  seed    {seed}, the lowest that fails (engine {engine})"),
            None => format!("\n{caveats}  found   {} (engine {engine})", finding.origin()),
        });
        if let Some(page) = self.write_page(&finding, test) {
            report.prose(format!("  viewer  {}", page.display()));
        }
        if finding.shrunk.is_some() && harness::is_test() {
            report.prose(format!(
                "  keep    {KEEP}=1 saves it in `regressions/` beside the test, to be run first"
            ));
        }
        report.command("  replay  ", replay::line(&finding.trial_to_replay(), place.number));
        // The line ends here, because proptest appends its own text.
        report.prose("");
        terminal::fail(&report)
    }

    /// Panics if repetitions of the failing run have differed.
    #[track_caller]
    pub(crate) fn assert_repeats(finding: &Finding) {
        if finding.nondeterminism.is_some() {
            terminal::fail(&finding.document(false).after("netsplit: "));
        }
    }

    /// Prints how to replay a finding, and then shrinks it.
    fn shrink_aloud(&self, finding: &mut Finding, place: &Place, time: Option<TimeLimit>) {
        finding.repeat(&self.experiment, 2, &|| false);
        if self.shrinking.runs == 0 || finding.nondeterminism.is_some() {
            return;
        }

        let options = shrink::Options { runs: self.runs_to_shrink(finding), ..self.shrinking };
        let found = format!("found a violation of `{}` {}", finding.check(), finding.origin());
        let replay = replay::line(&finding.original(), place.number);
        let mut news = Document::default();
        news.prose(format!("netsplit: {found}; shrinking it in at most {} runs", options.runs));
        news.command("  replay  ", &replay);
        terminal::say(&news);

        // The line has the replay command, because Ctrl-C loses the captured output of a test.
        let log = ProgressLog::of_test(harness::test()).early();
        let progress = &|shrink::Progress { runs, items }| {
            log.tick(|_| format!("{found}; {items} faults are left after {runs} runs\n  replay  {replay}"));
        };
        let is_stopped = &|| time.is_some_and(|time| time.is_overdue());
        let shrinking = Shrinking { options, progress, is_stopped, is_cancelled: is_stopped };
        finding.shrink(&self.experiment, &shrinking);
    }

    fn runs_to_shrink(&self, finding: &Finding) -> u64 {
        if self.has_shrink_runs {
            return self.shrinking.runs;
        }
        (SHRINK_EVENTS / (finding.events + 1)).clamp(MIN_SHRINK_RUNS, self.shrinking.runs)
    }

    /// Runs a case of the environment in place of the sweep.
    #[track_caller]
    pub(super) fn replay_case(&self, case: Case, place: &Place) {
        let trial = Trial { stop: Stop::AtFirst, ..Trial::case(&case) };
        let run = Tally::of_trial(&self.experiment, &trial, &mut Engine::detach_all);
        let (run, tally) =
            run.unwrap_or_else(|check| panic!("{}: {}", replay::CASE, Failure::of(&check).how));

        if let Some(violated) = run.violated() {
            self.fail(Finding::new(&self.experiment, None, case, violated.clone()), place, None);
        }
        self.assert_evidence(&tally, Extent::Sample, &|_| None);
        eprintln!("netsplit: the case of {} violates no check", replay::CASE);
    }

    /// Prints all events of a seed.
    pub(super) fn print_whole_run(&self, seed: u64) {
        eprintln!("netsplit: seed {seed} alone");
        let mut story = None;
        let run = self.run_seed(seed, &mut |sim| story = Some(sim.observe(Story::whole())));
        if let (Ok(Run { sim, .. }), Some(story)) = (run, story) {
            eprintln!("{}", sim.observer(story).draw());
        }
    }
}

impl Finding {
    /// A seed is shorter to type than a case, and shrinks to the same one.
    fn trial_to_replay(&self) -> Trial<'_> {
        self.seed().map_or(self.trial(), Trial::of)
    }
}

//! Looks for a sparse random walk that fails like a large case.
//!
//! In a protocol with random timeouts, each fault changes all later events, so hardly any can be removed. It is easier to find the
//! failure again, with walks that get shorter and sparser after each success.

use super::Reproduction;
use crate::base::random::Random;
use crate::faults::nemesis::table::Use;
use crate::properties::property::When;
use crate::replay::programs::memo::Memo;
use crate::replay::shrink::{Options, Progress, Shrinking, Shrunk};
use crate::run::case::{Case, Failure};
use crate::sweep::search::{Habits, Phases, Walks, Watchdog, violated_by};

/// A case with so many faults and edits is small enough to read.
const READABLE: usize = 10;
const MAX_WALKS: u64 = 4_000;
/// Multiples of the events of the first attempt.
const BUDGETS_FOR_WALKS: u64 = 5;
const BUDGETS_FOR_SHRINKING: u64 = 2;

impl Reproduction<'_> {
    /// Spends more effort on a shrunk case that is too large to read. Returns `None` unless that gives a smaller one.
    pub(in crate::replay) fn shrink_further(
        &self,
        shrunk: &Shrunk,
        shrinking: &Shrinking<'_>,
        memo: &Memo,
    ) -> Option<Shrunk> {
        // With a budget of events, the user has set no number of runs.
        let left = match shrinking.events {
            u64::MAX => shrinking.options.runs.saturating_sub(shrunk.runs),
            _ => 2 * MAX_WALKS,
        };
        if shrunk.case.items() <= READABLE || left == 0 {
            return None;
        }

        let with = |runs, events: u64| Shrinking {
            options: Options { runs, ..shrinking.options },
            events: shrinking.events.saturating_mul(events),
            ..*shrinking
        };
        let (case, walks) =
            self.sparsest_walk(shrunk, &with((left / 2).min(MAX_WALKS), BUDGETS_FOR_WALKS))?;

        // The runs of shrinking end soon after the violation, which now has another time.
        let violated =
            violated_by(self.experiment, &case, &self.violated.name, &|| !(shrinking.is_stopped)())?;

        let progress = &|Progress { runs, items }, case: &Case| {
            let best = if items < shrunk.case.items() { case } else { &shrunk.case };
            let runs = shrunk.runs + walks + runs;
            (shrinking.progress)(Progress { runs, items: items.min(shrunk.case.items()) }, best);
        };
        let again = Shrinking { progress, ..with(left - walks, BUDGETS_FOR_SHRINKING) };
        let smaller = Reproduction::new(self.experiment, &violated).shrink(&case, &again, memo)?;
        if smaller.case.items() >= shrunk.case.items() {
            return None;
        }
        Some(Shrunk { before: shrunk.before, runs: shrunk.runs + walks + smaller.runs, ..smaller })
    }

    /// Returns the case to go on with, and the number of walks. Returns `None` if the experiment has no walks.
    fn sparsest_walk(&self, shrunk: &Shrunk, shrinking: &Shrinking<'_>) -> Option<(Case, u64)> {
        let seed = shrunk.case.seed;
        let sim = (self.experiment.scenario)(seed);
        if sim.programs().are_costly || sim.is_in_spared_start_up() && sim.stage.is_none() {
            return None;
        }

        // A failure that needs no fault must not get one that the user has not asked for.
        if self.experiment.faults.nemesis.is_none() && shrunk.case.faults.is_empty() {
            return None;
        }

        let goes_on = || !(shrinking.is_stopped)();
        let habits = Habits::of_seed(self.experiment, seed, &goes_on)?;
        let phases =
            if self.violated.must_hold(When::EventuallyAfterHeal) { Phases::Always } else { Phases::IfStuck };
        let walks = Walks::new(self.experiment, &habits, phases)?;
        let target = self.repeat(&shrunk.case, false).0?;

        let random = Random::new(seed);
        let stream = &mut Use::Thinning.stream(&random);
        let mut best_style = walks.style(&random);
        let mut best: Option<Case> = None;
        let mut taken = 0;
        let mut events = 0;
        while taken < shrinking.options.runs && events < shrinking.events && goes_on() {
            let random = Random::new(stream.next());
            let is_new = stream.chance(if best.is_some() { 15 } else { 50 });
            let style = if is_new { walks.style(&random) } else { best_style }.thinned(stream);
            let walked = walks.take(seed, style, &random, &Watchdog::new(&goes_on))?;
            taken += 1;
            events += walked.events;

            let progress = Progress { runs: shrunk.runs + taken, items: shrunk.case.items() };
            (shrinking.progress)(progress, &shrunk.case);

            let Some((case, violated)) = walked.seen else { continue };
            if best.as_ref().is_none_or(|best| case.items() < best.items())
                && Failure::from(&violated).is_like(&target)
            {
                if case.items() <= READABLE {
                    return Some((case, taken));
                }
                best = Some(case);
                best_style = style;
            }
        }

        // A walk is not shrunk yet, so it may be larger.
        let best = best.filter(|best| best.items() < 2 * shrunk.case.items());
        Some((best.unwrap_or_else(|| shrunk.case.clone()), taken))
    }
}

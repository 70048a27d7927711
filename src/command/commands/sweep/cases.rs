//! The results of a sweep as test cases, for `--junit`. Some case has a failure or an error unless the exit status is 0.

use super::row::Row;
use super::state::SweepResults;
use super::verdicts::detail;
use crate::results::gaps;
use crate::results::junit::{Outcome, Suite};
use crate::system::terminal::program;
use netsplit::internal::tally::{CheckTally, Extent, Gap, Status, Verdict};

/// Returns a suite for each row.
pub(super) fn suites(sweep: &SweepResults) -> Vec<Suite> {
    sweep.rows.iter().map(|row| suite(sweep, row)).collect()
}

fn suite(sweep: &SweepResults, row: &Row) -> Suite {
    let tally = &row.tally;
    let gaps = sweep.verdicts(row).gaps;
    let case =
        |check: &CheckTally| (format!("{}: {}", check.when, check.name), of_check(sweep, row, check, &gaps));
    let mut cases: Vec<_> = tally.checks.iter().map(case).collect();

    let mut add = |name: &str, applies: bool, is_meant: fn(&Gap<'_>) -> bool| {
        let otherwise = match sweep.extent() {
            Extent::Whole => Outcome::Passed,
            _ => Outcome::Skipped("only all seeds can tell".to_string()),
        };
        let outcome = of_gaps(&gaps, &is_meant).or(applies.then_some(otherwise));
        cases.extend(outcome.map(|outcome| (name.to_string(), outcome)));
    };
    add("faults have an effect", !tally.faults.is_empty(), |gap| {
        matches!(gap, Gap::InertFaults { .. } | Gap::InertFault { .. } | Gap::MissedEvent { .. })
    });
    add("no assertion is missed", !tally.assertions.is_empty(), |gap| {
        matches!(gap, Gap::MissedAssertion { .. })
    });
    add("clients get answers", false, |gap| matches!(gap, Gap::Unanswered { .. }));
    add("all records are readable", false, |gap| matches!(gap, Gap::Unreadable { .. }));

    let unfinished = if sweep.extent() == Extent::Sample { Outcome::Skipped } else { Outcome::Error };
    cases.push(("all seeds are run".to_string(), sweep.shortfall().map_or(Outcome::Passed, unfinished)));

    let name = format!("{} {}", row.runner.scenario.name, row.settings()).trim_end().to_string();
    Suite { name, cases, output: tally.caveats.to_string() }
}

fn of_check(sweep: &SweepResults, row: &Row, tally: &CheckTally, gaps: &[Gap<'_>]) -> Outcome {
    let verdict = tally.verdict();
    let summary =
        format!("{} {}", verdict.word(), detail(row, tally).unwrap_or_else(|| "so far".to_string()));
    if let Some(failure) = row.failure_of(&tally.name) {
        let finding = &failure.found.finding;
        let replay =
            failure.replay(&program(), row).map(|line| format!("\nreplay  {line}")).unwrap_or_default();
        let again = sweep.again(row, failure).map(|line| format!("\nagain   {line}")).unwrap_or_default();
        let told = finding.document(false).render(None);
        return Outcome::Failure(format!("{summary} ({}){again}{replay}\n\n{told}", finding.summary()));
    }

    let is_own = |gap: &Gap<'_>| matches!(gap, Gap::Inconclusive { check, .. } | Gap::Unconfirmed { check, .. } | Gap::Unreached { check } if *check == tally.name);
    of_gaps(gaps, &is_own).unwrap_or(if verdict == Verdict::Holds {
        Outcome::Passed
    } else {
        Outcome::Skipped(summary)
    })
}

fn of_gaps(gaps: &[Gap<'_>], is_meant: &dyn Fn(&Gap<'_>) -> bool) -> Option<Outcome> {
    let meant = || gaps.iter().filter(|gap| is_meant(gap));
    let outcome = if meant().next()?.status() == Status::Failed { Outcome::Failure } else { Outcome::Error };
    Some(outcome(Vec::from_iter(meant().map(gaps::describe)).join("\n")))
}

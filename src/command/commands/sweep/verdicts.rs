//! The verdicts of a sweep, in the terminal.

use super::row::{FailedRun, Row, models};
use super::state::SweepResults;
use crate::results::{assertions, gaps};
use crate::system::terminal::{program, say, say_document, say_fitted};
use netsplit::internal::experiment::BECOMES_READY;
use netsplit::internal::report::Document;
use netsplit::internal::tally::{CheckTally, Extent, Gap, Status, Unjudged, Verdict};
use netsplit::plot::Measure;

/// The indentation of the details of a verdict.
const DETAIL: &str = "            ";

/// Prints the verdicts of all rows. The failures that are `told` above need no reason.
pub(super) fn print(sweep: &SweepResults, told: &[&FailedRun], is_verbose: bool) {
    for row in &sweep.rows {
        let document = of_row(sweep, row, told, is_verbose);
        if !document.is_empty() {
            if !row.values.is_empty() {
                say(&format!("  {}", row.settings()));
            }
            say_document(&document);
        }
        assertions::print(&row.tally.assertions, row.tally.seeds, &row.settings());
    }

    if sweep.plan.only_measures {
        say("  this only measures; `netsplit sweep` also checks the runs, and searches for bugs");
    } else {
        print_common(sweep, is_verbose);
        print_limits(sweep);
    }
    sweep.shortfall().iter().for_each(|shortfall| say(&format!("\n{shortfall}")));
}

/// Returns the verdicts of a row. Of several rows, it leaves out the checks that hold.
fn of_row(sweep: &SweepResults, row: &Row, told: &[&FailedRun], is_verbose: bool) -> Document {
    let verdicts = sweep.verdicts(row);
    let mut document = Document::default();
    let mut last_again = None;
    for &(check @ CheckTally { name, when, .. }, verdict) in &verdicts.checks {
        let (word, detail) = match verdict {
            Verdict::Holds | Verdict::NotRun if sweep.rows.len() > 1 => continue,
            _ if row.runner.is_moot(name, &row.tally) => continue,
            Verdict::Unreached if sweep.extent() == Extent::Whole => {
                ("violated", Some("no seed reaches it".to_string()))
            }
            _ => (verdict.word(), detail(row, check)),
        };
        let detail = detail.map(|detail| format!(" ({detail})")).unwrap_or_default();
        document.prose(format!("  {word:<9} {when}: {name}{detail}"));

        if let (Verdict::Holds, Some(Unjudged { lowest, why, .. })) = (verdict, &check.unjudged) {
            document.prose(format!("{DETAIL}inconclusive in seed {lowest}, for example: {why}"));
        }
        if let Some(failure) = row.failure_of(name) {
            if !told.iter().any(|told| std::ptr::eq(*told, failure)) {
                let finding = &failure.found.finding;
                for line in [finding.summary()].into_iter().chain(finding.broken_assumptions()) {
                    document.prose(format!("{DETAIL}{line}"));
                }
            }
            // One run often violates several checks.
            if let Some(again) = sweep.again(row, failure)
                && last_again.as_ref() != Some(&again)
            {
                document.command(format!("{DETAIL}again   "), &again);
                last_again = Some(again);
            }
            failure
                .replay(&program(), row)
                .iter()
                .for_each(|line| document.command(format!("{DETAIL}replay  "), line));
        }
    }

    if verdicts.status == Status::Passed && (sweep.rows.len() == 1 || is_verbose) {
        for line in row.tally.describe_rarest() {
            document.prose(format!("  {line}"));
        }
    }

    // A system that never starts has every gap, and their advice would distract from the cause.
    if row.tally.checks.iter().any(|check| check.name == BECOMES_READY && check.violated == row.tally.seeds) {
        return document;
    }

    // The gaps of checks have their reasons above.
    if let Some(gap) = verdicts.gaps.iter().find(|gap| matches!(gap, Gap::Inconclusive { .. })) {
        document.prose(format!("  undecided a check is inconclusive{}", gaps::advice(gap)));
    }
    let mut inert = Vec::new();
    for gap in &verdicts.gaps {
        match gap {
            Gap::Unreached { .. } | Gap::Inconclusive { .. } | Gap::MissedEvent { .. } => {}
            Gap::InertFaults { kind } => inert.push(*kind),
            _ => document.prose(gaps::line(gap)),
        }
    }
    if !inert.is_empty() {
        document.prose(gaps::line(&Gap::InertFaults { kind: &inert.join(", ") }));
    }
    document
}

/// Returns the seeds that a verdict rests on, unless it simply holds in all.
pub(super) fn detail(row: &Row, check: &CheckTally) -> Option<String> {
    let seeds = row.tally.seeds;
    match check.verdict() {
        Verdict::Violated => {
            let of_seeds = check
                .lowest_failing
                .map(|seed| format!("in {} of {seeds} seeds; the lowest is {seed}", check.violated));
            let searched = row
                .failures
                .iter()
                .rfind(|it| check.has_uncounted_violation && it.found.finding.check() == check.name);
            let searched = searched.map(|failure| format!("found {}", failure.found.finding.origin()));
            Some(Vec::from_iter(of_seeds.into_iter().chain(searched)).join("; also "))
        }
        Verdict::Inconclusive(Unjudged { lack, lowest, why, .. }) if lack.may_hide_violation() => {
            Some(format!("in seed {lowest}: {why}"))
        }
        Verdict::Inconclusive(Unjudged { why, .. }) => Some(format!("in every seed: {why}")),
        Verdict::Holds if check.unjudged.is_some() => {
            Some(format!("conclusive in {} of {seeds} seeds", check.exercised))
        }
        Verdict::Holds if check.is_reachable() && check.reached == 0 => {
            Some("reached by a random walk".to_string())
        }
        Verdict::Holds if check.is_reachable() => {
            Some(format!("reached in {} of {seeds} seeds", check.reached))
        }
        Verdict::Holds | Verdict::Unreached | Verdict::NotRun | Verdict::Unconfirmed(_) => None,
    }
}

/// Sums up the checks that hold in several rows.
fn print_common(sweep: &SweepResults, is_verbose: bool) {
    let rows = &sweep.rows;
    let checks = || rows.iter().flat_map(|row| &row.tally.checks);
    if rows.len() > 1 && sweep.extent() != Extent::Whole && rows.iter().all(|row| row.failures.is_empty()) {
        say("  no check is violated in any row so far");
    }

    let holds = |check: &CheckTally| check.verdict() == Verdict::Holds;
    let mut common: Vec<&CheckTally> = Vec::new();
    for check in checks() {
        let is_new = common.iter().all(|other| other.name != check.name);
        if is_new && checks().filter(|it| it.name == check.name).all(holds) {
            common.push(check);
        }
    }
    if rows.len() == 1 || common.is_empty() || sweep.status() != Status::Passed {
        return;
    }

    let (all, colon) =
        (if checks().all(holds) { "all" } else { "all other" }, if is_verbose { ":" } else { "" });
    match rows.iter().all(Row::has_checks) {
        true => say(&format!("  {all} checks hold in every row{colon}")),
        false => say(&format!("  some rows have no checks, and none is violated in the others{colon}")),
    }
    for CheckTally { name, when, .. } in common.into_iter().filter(|_| is_verbose) {
        let has = |row: &&Row| row.tally.checks.iter().any(|check| check.name == *name);
        let of = format!(" ({})", models(rows.iter().filter(has)).join(", "));
        say(&format!(
            "  holds     {when}: {name}{}",
            if rows.iter().all(|row| has(&row)) { "" } else { &of }
        ));
    }
}

/// Returns the models that pass although they have stale reads, if there are any.
pub(super) fn allowing_stale_reads(sweep: &SweepResults) -> Option<String> {
    let allows_stale_reads = |row: &&Row| {
        let has_stale_reads =
            row.measured.runs.value(&Measure::StaleReads).is_some_and(|it| it.value() > 0.0);
        has_stale_reads && row.has_checks() && sweep.verdicts(row).status == Status::Passed
    };
    Some(models(sweep.rows.iter().filter(allows_stale_reads)).join(", ")).filter(|models| !models.is_empty())
}

/// Says what a pass does not mean.
fn print_limits(sweep: &SweepResults) {
    let tolerant =
        sweep.rows.iter().filter(|row| row.tally.has_tolerated_faults() && row.failures.is_empty());
    for model in models(tolerant) {
        say_fitted(&format!(
            "  also searched under the faults that {model} tolerates; `{} list {model}` names them",
            program()
        ));
    }

    if let Some(stale) = allowing_stale_reads(sweep) {
        say_fitted(&format!("  the checks of {stale} allow stale reads"));
    }

    let timed =
        models(sweep.rows.iter().filter(|row| row.is_timed_only && row.failures.is_empty())).join(", ");
    if !timed.is_empty() {
        say_fitted(&format!("  with clocks in {timed}, random runs take the place of exhaustive search"));
    }
}

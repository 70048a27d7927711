//! The results of a sweep as test cases, for `--junit`. Some case has a failure or an error unless the exit status is 0.

use super::tally::{CheckTally, FailingCheck, Row, SweepResults};
use crate::results::failure::{describe_size, replay_line};
use crate::results::junit::{Outcome, Suite};

/// Returns a suite for each row.
pub(super) fn suites(sweep: &SweepResults<'_>) -> Vec<Suite> {
    sweep.rows.iter().map(|row| suite(sweep, row)).collect()
}

fn suite(sweep: &SweepResults<'_>, row: &Row) -> Suite {
    let (tally, is_complete) = (&row.tally, row.tally.seeds == sweep.count());
    let case = |check: &CheckTally| (format!("{}: {}", check.when, check.name), outcome(sweep, row, check));
    let mut cases: Vec<_> = tally.checks.iter().map(case).collect();
    // A panic is among the checks only if a seed has it.
    if let Some((_, found)) = &row.searched
        && tally.checks.iter().all(|check| check.name != found.check)
    {
        cases.push((found.check.clone(), searched(row, found)));
    }
    let unless_empty = |names: Vec<&str>, outcome: fn(String) -> Outcome, problem: &str| match () {
        () if names.is_empty() => Outcome::Passed,
        () if is_complete => outcome(format!("{problem}: {}", names.join(", "))),
        () => Outcome::Skipped(format!("{problem} so far: {}", names.join(", "))),
    };
    if !tally.faults.is_empty() {
        let outcome =
            unless_empty(tally.inert_kinds().collect(), Outcome::Failure, "no effect under any seed");
        cases.push(("faults have an effect".to_string(), outcome));
    }
    if !tally.assertions.is_empty() {
        let missed = tally.assertions.iter().filter(|(.., seeds)| seeds.verdict() == "missed");
        let outcome = unless_empty(missed.map(|(_, message, _)| message).collect(), Outcome::Error, "missed");
        cases.push(("no assertion is missed".to_string(), outcome));
    }
    let finished = format!("finished {} of {} seeds", tally.seeds, sweep.count());
    let outcome = match () {
        () if !sweep.missing.is_empty() => {
            Outcome::Error(format!("{finished}; missing parts: {}", sweep.missing))
        }
        () if is_complete => Outcome::Passed,
        () if sweep.failed_fast => Outcome::Skipped(format!("stopped after the first failure: {finished}")),
        () => Outcome::Error(format!("interrupted: {finished}")),
    };
    cases.push(("all seeds are run".to_string(), outcome));
    let values: String = row.values.iter().map(|(key, value)| format!(" {key}={value}")).collect();
    Suite { name: row.runner.scenario.name.clone() + &values, cases, output: tally.caveats.to_string() }
}

fn outcome(sweep: &SweepResults<'_>, row: &Row, check: &CheckTally) -> Outcome {
    let seeds = row.tally.seeds;
    if let Some(failure @ FailingCheck { seed, reason, .. }) =
        row.failures.iter().find(|it| it.check == check.name)
    {
        return Outcome::Failure(format!(
            "violated in {} of {seeds} seeds; the lowest is {seed} ({reason})\nreplay  {}{}",
            check.violated,
            sweep.plan.run_line(*seed, &row.values),
            saved(row, failure)
        ));
    }
    match (&row.searched, check.never_judged(seeds)) {
        (Some((_, found)), _) if found.check == check.name => searched(row, found),
        _ if check.is_unreached() && seeds == sweep.count() => {
            Outcome::Failure("no seed reaches it".to_string())
        }
        _ if check.is_unreached() => Outcome::Skipped("no seed has reached it so far".to_string()),
        _ if seeds == 0 => Outcome::Skipped("no seed has finished".to_string()),
        (_, Some(why)) => Outcome::Skipped(format!("inconclusive in every seed: {why}")),
        _ => Outcome::Passed,
    }
}

fn searched(row: &Row, found: &FailingCheck) -> Outcome {
    Outcome::Failure(format!(
        "violated in the search beside the seeds ({}){}",
        found.reason,
        saved(row, found)
    ))
}

/// Returns further lines with the failure file and the shrunk case.
fn saved(row: &Row, failure: &FailingCheck) -> String {
    let file = failure.file.iter().map(|file| format!("\nreplay  {}", replay_line(file)));
    let shrunk = failure.shrunk.iter().map(|shrunk| {
        let case = row.runner.names.nodes(&shrunk.case.to_string()).trim_end().to_string();
        format!("\nshrunk  to {}\n{case}", describe_size(&shrunk.after))
    });
    file.chain(shrunk).collect()
}

//! Converts the line of a row in a saved sweep, and says what it lacks.
//!
//! `tests/command/command_line/stored/format_1.txt` has the type of each key. A test compares it with the
//! types of the code, so a renamed field needs `serde(rename)`, and another change needs a new format and a
//! conversion here.

use super::header::Identity;
use netsplit::internal::figures::RunsOfSweep;
use netsplit::internal::tally::Tally;
use netsplit::plot::Runs;
use netsplit_scenario::internal::file::Scenario;
use serde_json::{Value as Json, json};
use std::time::Duration;

/// Gives a line the keys that its release lacked. Calls `flaw` if that hides something.
pub(crate) fn convert(line: &mut Json, sweep: &Identity, scenario: &Scenario, flaw: &dyn Fn(&str)) {
    if add_evidence(line, sweep.command.seeds.start) {
        add_answers(line, scenario);
        let why = "which did not count whether checks had anything to check, each client got an answer, \
                   or all records were readable; sweep again to check that";
        flaw(why);
    }
    for key in ["runs", "selected"] {
        if let Some(runs) = line.get_mut(key) {
            add_deadlines(runs);
        }
    }
}

/// Calls `flaw` for the measures that no conversion can correct. `tally` and `runs` were read from `line`.
pub(crate) fn find_flaws(line: &Json, tally: &Tally, runs: &Runs, flaw: &dyn Fn(&str)) {
    if runs.has_other_availability() {
        flaw("whose availability can hide outages; sweep again to correct it");
    } else if line["runs"]["pooled"]["all"]["drift"].is_null() && line["operations"]["ok"] != 0 {
        flaw("so the warning not-settled cannot appear; sweep again to check the warm-up");
    }

    // None of the releases in which a crashed node kept its gauges counted `fault_free`.
    if line["fault_free"].is_null() && !tally.faults.is_empty() && runs.gauges().next().is_some() {
        flaw("in which a crashed node kept its gauges; sweep again to correct them");
    }
}

/// Adds the range of deadlines. Earlier releases had one deadline for all operations, or none.
fn add_deadlines(runs: &mut Json) {
    if !runs["deadlines"].is_null() || runs["operations"].as_u64().is_none_or(|count| count == 0) {
        return;
    }
    let deadline = if runs["deadline"].is_null() { json!(Duration::MAX) } else { runs["deadline"].take() };
    runs["deadlines"] = json!({"shortest": deadline, "longest": deadline});
}

/// Adds the number of seeds that have exercised each check, and returns whether it was missing.
///
/// Earlier releases only counted the seeds in which a fault lasted to the end. The others count as exercised, except for a history
/// if no operation has finished in any seed. `first_seed` is that of the sweep.
fn add_evidence(tally: &mut Json, first_seed: u64) -> bool {
    let seeds = tally["seeds"].as_u64().unwrap_or(0);
    let is_silent = seeds > 0 && tally["operations"]["ok"] == 0 && tally["operations"]["failed"] == 0;

    let checks = tally.get_mut("checks").and_then(Json::as_array_mut).into_iter().flatten();
    let mut is_old = false;
    for check in checks.filter(|check| check.is_object() && check.get("exercised").is_none()) {
        if is_silent && check["when"] == "history" && check["violated"] == 0 {
            let why = "no operation has finished";
            check["unjudged"] =
                json!({"seeds": seeds, "lowest": first_seed, "lack": "operations", "why": why});
        }
        check["exercised"] = json!(seeds.saturating_sub(check["unjudged"]["seeds"].as_u64().unwrap_or(0)));
        is_old = true;
    }
    is_old
}

/// Adds the answers of client programs. Earlier releases only counted the operations of all roles together, so one success counts for
/// every role, and runs without operations give no evidence either way.
fn add_answers(tally: &mut Json, scenario: &Scenario) {
    let has = |outcome: &str| tally["operations"][outcome].as_u64().is_some_and(|count| count > 0);
    if !["ok", "failed", "unknown", "open"].into_iter().any(has) {
        return;
    }

    let seeds = tally["seeds"].as_u64().unwrap_or(0);
    let answers = json!({"": {"asked": seeds, "answered": if has("ok") { seeds } else { 0 }}});
    let clients = scenario.nodes().into_iter().filter(|(_, node)| node.client);
    tally["requests"] = clients.map(|(role, _)| (role, answers.clone())).collect();
}

//! Converts the rows that earlier releases have saved, and says what they lack.

use super::header::Identity;
use crate::system::terminal::say_aside;
use netsplit::internal::figures::RunsOfSweep;
use netsplit::internal::tally::Tally;
use netsplit::plot::Runs;
use netsplit_scenario::internal::file::Scenario;
use serde_json::{Value as Json, json};
use std::path::Path;
use std::sync::Once;

/// Gives a row of the file at `path` the keys that its release lacked.
pub(crate) fn convert(path: &Path, row: &mut Json, sweep: &Identity, scenario: &Scenario) {
    if add_evidence(row, sweep.command.seeds.start) {
        add_answers(row, scenario);

        static TOLD: Once = Once::new();
        let why = "which did not count whether checks had anything to check, each client got an answer, \
                   or all records were readable; sweep again to check that";
        say_earlier(&TOLD, path, why);
    }
}

/// Says which measures of a row no conversion can correct. `tally` and `runs` were read from it.
pub(crate) fn note_flaws(path: &Path, row: &Json, sweep: &Identity, tally: &Tally, runs: &Runs) {
    if runs.has_earlier_availability() {
        static TOLD: Once = Once::new();
        say_earlier(&TOLD, path, "whose availability can hide outages; sweep again to correct it");
    } else if sweep.engine < 10 && row["operations"]["ok"] != 0 {
        static TOLD: Once = Once::new();
        say_earlier(&TOLD, path, "so the warning start-bias cannot appear; sweep again to check the warm-up");
    }

    // None of the releases in which a crashed node kept its gauges counted `fault_free`.
    if row.get("fault_free").is_none() && !tally.faults.is_empty() && runs.gauges().next().is_some() {
        static TOLD: Once = Once::new();
        say_earlier(&TOLD, path, "in which a crashed node kept its gauges; sweep again to correct them");
    }
}

/// Says once what follows from a file being of an earlier version.
fn say_earlier(told: &Once, path: &Path, why: &str) {
    told.call_once(|| say_aside(&format!("note: {} was saved by an earlier version, {why}", path.display())));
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

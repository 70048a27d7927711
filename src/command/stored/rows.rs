//! The line of a row in a saved sweep.
//!
//! `tests/command/command_line/stored/format_1.txt` has the type of each key. A test compares it with the
//! types of the code, so a renamed field needs `serde(rename)`, and another change needs a new format and a
//! conversion here.

use super::header::Identity;
use crate::commands::sweep::measured::Measured;
use crate::system::terminal::{is_new, note};
use netsplit::internal::figures::{Examples, RunsOfSweep};
use netsplit::internal::tally::Tally;
use netsplit_scenario::internal::file::Scenario;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use std::path::Path;
use std::time::Duration;

#[derive(Serialize)]
pub(crate) struct Line<'r> {
    #[serde(flatten)]
    pub(crate) tally: &'r Tally,
    #[serde(flatten)]
    pub(crate) measured: &'r Measured,
    /// A finished sweep has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) examples: Option<&'r Examples>,
}

/// Reads the parts of a [`Line`] in the file at `path`, whichever release has saved it.
pub(crate) fn read(
    path: &Path,
    mut line: Json,
    sweep: &Identity,
    scenario: &Scenario,
) -> serde_json::Result<(Tally, Measured, Option<Examples>)> {
    if add_evidence(&mut line, sweep.command.seeds.start) {
        add_answers(&mut line, scenario);
        let why = "which did not count whether checks had anything to check, each client got an answer, \
                   or all records were readable; sweep again to check that";
        say_earlier(path, why);
    }
    for key in ["runs", "selected"] {
        if let Some(runs) = line.get_mut(key) {
            add_deadlines(runs);
        }
    }

    let tally = Tally::deserialize(&line)?;
    let measured = Measured::deserialize(&line)?;
    if measured.runs.has_other_availability() {
        say_earlier(path, "whose availability can hide outages; sweep again to correct it");
    } else if sweep.engine < 10 && measured.operations.ok > 0 {
        say_earlier(path, "so the warning start-bias cannot appear; sweep again to check the warm-up");
    }

    // None of the releases in which a crashed node kept its gauges counted `fault_free`.
    if line["fault_free"].is_null() && !tally.faults.is_empty() && measured.runs.gauges().next().is_some() {
        say_earlier(path, "in which a crashed node kept its gauges; sweep again to correct them");
    }

    // The seeds of another engine may give other runs.
    if sweep.engine != netsplit::ENGINE {
        return Ok((tally, measured, None));
    }
    Ok((tally, measured, Option::deserialize(&line["examples"])?))
}

/// Names a flaw that no conversion can correct, once for all files.
fn say_earlier(path: &Path, why: &str) {
    if is_new(why) {
        note(&format!("{} was saved by an earlier version, {why}", path.display()));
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

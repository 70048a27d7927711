//! Reads the parts of earlier releases.

use netsplit_scenario::internal::file::Scenario;
use serde_json::{Value as Json, json};

/// Returns whether this built-in scenario has got its `deadline` after version 0.1.3. Its saved runs keep their own.
pub(crate) fn has_new_deadline(scenario: &Scenario) -> bool {
    let is_own = scenario.text.find(&["deadline"]).is_some_and(|value| !scenario.text.is_set(value.start));
    is_own
        && ["multi_paxos_leader", "queue_outage", "redlock_wait", "tcp_router"]
            .contains(&scenario.name.as_str())
}

/// Returns whether a saved row is of a release in which a crashed node kept its gauges. None of these counted `fault_free`.
pub(crate) fn keeps_gauges_in_crashes(row: &Json) -> bool {
    row.get("fault_free").is_none()
}

/// Adds the number of seeds that have exercised each check, and returns whether it was missing.
///
/// Earlier releases only counted the seeds in which a fault lasted to the end. The others count as exercised, except for a history
/// if no operation has finished in any seed. `first_seed` is that of the sweep.
pub(crate) fn add_evidence(tally: &mut Json, first_seed: u64) -> bool {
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
pub(crate) fn add_answers(tally: &mut Json, scenario: &Scenario) {
    let has = |outcome: &str| tally["operations"][outcome].as_u64().is_some_and(|count| count > 0);
    if !["ok", "failed", "unknown", "open"].into_iter().any(has) {
        return;
    }

    let seeds = tally["seeds"].as_u64().unwrap_or(0);
    let answers = json!({"": {"asked": seeds, "answered": if has("ok") { seeds } else { 0 }}});
    let clients = scenario.nodes().into_iter().filter(|(_, node)| node.client);
    tally["requests"] = clients.map(|(role, _)| (role, answers.clone())).collect();
}

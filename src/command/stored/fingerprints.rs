//! The fingerprints by which a saved sweep recognizes its scenarios.

use super::header::Identity;
use netsplit::process::fingerprint;
use netsplit_scenario::internal::file::Scenario;

/// The setting under which times are as they were up to version 0.1.3, where those of `mm1` did not follow its service time.
pub(crate) const EARLIER_TIMES: &str = "times_follow={}";

/// Returns the fingerprint of the texts of scenarios.
pub(crate) fn of_texts(scenarios: &[&Scenario]) -> String {
    of_all(scenarios, |scenario| scenario.text_with_requests(str::to_string), str::to_string)
}

/// Returns the fingerprint of all that their runs depend on.
pub(crate) fn of_meanings(scenarios: &[&Scenario]) -> String {
    of_all(scenarios, |scenario| scenario.text_with_requests(meaning), with_line_feeds)
}

/// Like [`of_meanings`], for the built-in scenarios as they were released, and for tables with their own line ends.
pub(crate) fn of_earlier_meanings(scenarios: &[&Scenario]) -> String {
    of_all(scenarios, earlier_meaning, str::to_string)
}

/// Returns whether a fingerprint has recorded times as releases before engine 9 read them, each file with its own clock.
pub(crate) fn may_have_other_times(saved: &Identity, scenarios: &[&Scenario]) -> bool {
    let has_times = |it: &&Scenario| !it.requests.is_empty() || it.count_recorded_failures() != [0; 3];
    saved.engine < 9 && scenarios.iter().any(has_times)
}

fn of_all(scenarios: &[&Scenario], text: fn(&Scenario) -> String, table: fn(&str) -> String) -> String {
    let texts = scenarios.iter().map(|it| (text(it), it.matrix.as_ref().map(|matrix| table(&matrix.text))));
    format!("{:032x}", fingerprint(&Vec::from_iter(texts)))
}

/// The keys of a scenario that no run depends on.
const SHOWN: [&str; 5] = ["allow", "description", "moments", "plots", "point"];

/// Returns the text of a valid scenario without comments, layout, and keys that no run depends on.
fn meaning(scenario: &str) -> String {
    without(scenario, &SHOWN)
}

fn without(scenario: &str, keys: &[&str]) -> String {
    let mut table: toml::Table = scenario.parse().unwrap_or_default();
    keys.iter().for_each(|key| drop(table.remove(*key)));
    table.to_string()
}

/// Git on Windows changes the line ends of a table.
fn with_line_feeds(table: &str) -> String {
    table.replace("\r\n", "\n")
}

fn earlier_meaning(scenario: &Scenario) -> String {
    if has_new_deadline(scenario) {
        return scenario.text_with_requests(|text| without(&meaning(text), &["deadline"]));
    }
    scenario.text_with_requests(meaning)
}

/// Returns whether this built-in scenario has got its `deadline` after version 0.1.3. Its saved runs keep their own.
fn has_new_deadline(scenario: &Scenario) -> bool {
    let is_own = scenario.text.find(&["deadline"]).is_some_and(|value| !scenario.text.is_set(value.start));
    is_own
        && ["multi_paxos_leader", "queue_outage", "redlock_wait", "tcp_router"]
            .contains(&scenario.name.as_str())
}

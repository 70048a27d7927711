//! The fingerprints by which a saved sweep recognizes its scenarios.

use netsplit::process::fingerprint;
use netsplit_scenario::internal::file::Scenario;
use serde::{Deserialize, Serialize};

/// The fingerprints of the scenarios of all rows.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Fingerprints {
    #[serde(rename = "scenario_fingerprint")]
    text: String,
    /// Without comments and everything else that no run depends on. Version 0.1.0 did not save it.
    #[serde(rename = "meaning_fingerprint")]
    pub(crate) meaning: Option<String>,
    /// The same for the built-in scenarios as they were released, and for tables with their own line ends.
    #[serde(skip)]
    earlier_meaning: Option<String>,
}

impl Fingerprints {
    pub(crate) fn of(scenarios: &[&Scenario]) -> Fingerprints {
        let has_returns = scenarios.iter().flat_map(|it| &it.matrix).any(|it| it.text.contains('\r'));
        let has_changed = has_returns || scenarios.iter().copied().any(has_new_deadline);
        Fingerprints {
            text: of_all(scenarios, |it| it.text_with_requests(str::to_string), str::to_string),
            meaning: Some(of_all(scenarios, |it| it.text_with_requests(meaning), with_line_feeds)),
            earlier_meaning: has_changed.then(|| of_all(scenarios, earlier_meaning, str::to_string)),
        }
    }

    /// Returns whether these saved fingerprints are those of the same scenarios as `other`.
    pub(super) fn matches(&self, other: &Fingerprints) -> bool {
        let meanings = [&other.meaning, &other.earlier_meaning];
        self.text == other.text || (self.meaning.is_some() && meanings.contains(&&self.meaning))
    }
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

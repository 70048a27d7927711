//! The keys that `--set` takes, for suggestions.

use super::content::{Content, SECTIONS};
use super::overrides::path_of;
use crate::did_you_mean::closest;
use netsplit::internal::viewer::Parameter;

/// Words, and the keys that they can mean.
const SYNONYMS: [(&str, &str); 10] = [
    (
        "nodes servers replicas n cluster_size node_count",
        "nodes servers replicas acceptors participants members peers processes",
    ),
    ("delay latency", "network.delay"),
    ("loss loss_rate drop_rate packet_loss", "network.loss_probability"),
    ("duplication duplication_rate", "network.duplication_probability"),
    ("r", "read_quorum"),
    ("w", "write_quorum"),
    ("operations ops", "operations client.operations"),
    ("producers publishers", "producers publishers"),
    ("bug", "mistake"),
    ("invariants properties", "checks"),
];

/// Returns the parameters of a model and the keys of all scenarios, with those inside tables.
pub fn keys(parameters: &[Parameter]) -> Vec<String> {
    let mut keys = Vec::from_iter(parameters.iter().map(|parameter| parameter.name.clone()));
    for Parameter { name, value, .. } in parameters {
        if let Ok(toml::Value::Table(table)) = value.parse() {
            keys.extend(table.keys().map(|key| format!("{name}.{key}")));
        }
    }

    for (header, inner) in SECTIONS {
        if let section @ ("network" | "storage" | "nemesis") = header.trim_matches(['[', ']']) {
            keys.extend(inner.iter().map(|(key, _)| format!("{section}.{key}")));
        }
    }

    let top_level = Content::names();
    keys.extend(
        top_level.iter().filter(|key| path_of(key, &top_level).len() == 1).map(|key| key.to_string()),
    );
    keys
}

/// Returns the one of `keys` that an unknown key stands for, if there is exactly one.
pub fn meant<'k>(typed: &str, keys: &'k [String]) -> Option<&'k str> {
    let typed = typed.replace('-', "_");
    let word = typed.strip_prefix("num_").unwrap_or(&typed);
    let has = |list: &str, word: &str| list.split(' ').any(|other| other == word);
    let meanings = SYNONYMS.iter().find(|(words, _)| has(words, word)).map_or("", |(_, meanings)| meanings);

    match Vec::from_iter(keys.iter().filter(|key| *key == word || has(meanings, key)))[..] {
        [] => closest(word, keys),
        [only] => Some(only),
        ref several => several.iter().find(|key| **key == word).map(|key| key.as_str()),
    }
}

//! The keys that `--set` takes, for suggestions.

use super::content::{Content, SECTIONS};
use super::overrides::path_of;
use crate::did_you_mean::closest;
use netsplit::page::Parameter;

/// Words for the same thing. Each stands for the first of its list that is a key.
const SYNONYMS: [&str; 12] = [
    "nodes replicas acceptors participants brokers servers members peers processes consumers n size cluster_size node_count",
    "clients producers publishers proposers workers",
    "network.delay delay latency",
    "network.loss_probability loss drop loss_rate drop_rate",
    "network.duplication_probability duplicate duplicates duplication dup",
    "network.ordered fifo",
    "read_quorum r",
    "write_quorum w",
    "timeout client.timeout",
    "operations client.operations messages transactions ops requests",
    "mistake bug buggy broken",
    "checks check invariant property",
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

/// Returns the one of `keys` that an unknown key stands for.
pub fn meant<'k>(typed: &str, keys: &'k [String]) -> Option<&'k str> {
    let typed = typed.strip_prefix("num_").unwrap_or(typed);
    match SYNONYMS.iter().find(|words| words.split(' ').any(|word| word == typed)) {
        Some(words) => words.split(' ').find(|word| keys.iter().any(|key| key == word)),
        None => closest(typed, keys),
    }
}

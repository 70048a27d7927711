//! The outcome of a run: the fates of the messages.

use super::{Broker, count_lost, count_repeated};
use netsplit::process::Outcome;
use netsplit_models_common::words::{counted, down};
use netsplit_scenario::model::Ended;
use std::collections::BTreeSet;

pub(super) fn describe(run: &Ended<'_>) -> Vec<String> {
    let (world, metrics) = (run.world(), run.metrics());
    let processed = metrics.measures_of_processing().map_or(0, |measures| measures.latencies.len());
    let mut lines = vec![match metrics.operations().len() {
        0 => "no message was published".to_string(),
        published => {
            format!("consumers processed {processed} of {}", counted(published, "published message"))
        }
    }];

    let brokers = || world.each::<Broker>();
    let counts = [
        (count_lost(world).unwrap_or(0) as usize, "got lost after confirmation"),
        (count_repeated(world).unwrap_or(0) as usize, "took effect more than once"),
        (metrics.count(Outcome::Failed), "found the queue full"),
        (metrics.count(Outcome::Unknown), "got no confirmation"),
        (BTreeSet::from_iter(brokers().flat_map(Broker::line)).len(), "remained in the queue"),
        (brokers().map(|broker| broker.handed_out().len()).sum(), "awaited a consumer's acknowledgement"),
    ];
    let counts = counts.into_iter().filter(|(count, _)| *count > 0);
    lines.extend(counts.map(|(count, fate)| format!("{} {fate}", counted(count, "message"))));
    lines.extend(down(world));
    if world.ids().any(|node| !world.is_up(node)) {
        lines.push("lost messages cannot be counted while a node is down".to_string());
    }
    lines
}

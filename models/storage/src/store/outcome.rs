//! The outcome of a run: whether the store has answered, and whether its answers were current.

use super::{Replica, converged};
use netsplit::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit_models_common::words::{counted, down};
use netsplit_scenario::model::Ended;

pub(super) fn describe(run: &Ended<'_>) -> Vec<String> {
    let (world, metrics) = (run.world(), run.metrics());
    let mut lines = vec![requests(&metrics)];
    lines.extend(reads(&metrics));
    lines.extend(replicas(world));
    lines.extend(down(world));
    lines
}

fn requests(metrics: &Metrics) -> String {
    let operations = metrics.operations();
    if operations.is_empty() {
        return "no client sent a request".to_string();
    }

    let answered = metrics.count(Outcome::Ok);
    let open = operations.iter().filter(|operation| operation.responded.is_none()).count();
    let mut line = format!("the store answered {answered} of {}", counted(operations.len(), "request"));
    for (count, fate) in
        [(operations.len() - answered - open, "got no answer in time"), (open, "remained open")]
    {
        line.extend((count > 0).then(|| format!("; {count} {fate}")));
    }
    line
}

fn reads(metrics: &Metrics) -> Option<String> {
    let staleness = metrics.staleness();
    let reads = staleness.reads();
    let stale = reads.iter().filter(|read| read.stale.is_some()).count();
    (!reads.is_empty()).then(|| format!("{} missed a completed write", counted(stale, "read")))
}

fn replicas(world: &World) -> Option<String> {
    let up = Vec::from_iter(world.each::<Replica>().filter(|replica| replica.is_member()));
    let values = match converged(world) {
        true if up.iter().all(|replica| replica.all_stored().is_empty()) => "no values",
        true => "the same values",
        false => "different values",
    };
    (up.len() > 1).then(|| format!("the {} running replicas hold {values}", up.len()))
}

//! The outcome of a run: whether the store has answered, and whether its answers were current.

use super::{Replica, converged};
use netsplit::prelude::*;
use netsplit_models_common::words::{halted, store};
use netsplit_scenario::model::Ended;

pub(super) fn describe(run: &Ended<'_>) -> Vec<String> {
    let world = run.world();
    let mut lines = store::answers(&run.metrics());
    lines.extend(replicas(world));
    lines.extend(halted(world));
    lines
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

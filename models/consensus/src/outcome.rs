//! The outcome of a run of a replicated log: the answers of the store, and its leaders.

use netsplit::prelude::*;
use netsplit_models_common::words::{counted, halted, store};
use netsplit_scenario::model::Ended;

/// `leads` returns the number in which a replica leads, and `era` is the protocol's word for it.
pub(crate) fn describe<R: Process>(run: &Ended<'_>, era: &str, leads: fn(&R) -> Option<u64>) -> Vec<String> {
    let world = run.world();
    let replicas = || world.nodes_of::<R>().map(NodeId::from);
    let mut leaders = Vec::from_iter(replicas().filter_map(|node| Some((leads(world.get(node)?)?, node))));
    leaders.sort_unstable();

    let mut lines = store::answers(&run.metrics());
    lines.extend(leaders.is_empty().then(|| "no replica leads".to_string()));
    for (place, &(number, leader)) in leaders.iter().rev().enumerate() {
        let verb = if place == 0 { "leads" } else { "still believes that it leads" };
        let mut line = format!("{} {verb} in {era} {number}", world.name(leader));

        let others = || replicas().filter(|node| *node != leader);
        let (reached, all) = (others().filter(|node| run.reaches(leader, *node)).count(), others().count());
        line.extend(
            (reached < all).then(|| format!(", and reaches {reached} of {}", counted(all, "other replica"))),
        );
        lines.push(line);
    }
    lines.extend(halted(world));
    lines
}

//! The checks `prints` and `never_prints`. They are evaluated after each event, so they remember which lines they have read.

use netsplit::check::shrink::{Origin, ViolationKind};
use netsplit::check::{Property, When};
use netsplit::simulation::time::Time;
use netsplit::simulation::{Checkpoint, NodeId};
use netsplit_host::Host;
use netsplit_host::internal::Deployment;
use netsplit_host::internal::colors::{shows, without_colors};
use std::collections::BTreeMap;

/// Returns the property that no node of `role` prints a line that contains `text`, finished or not.
pub(super) fn never_prints(role: String, text: String) -> Property<'static> {
    let name = format!("{role} never prints \"{text}\"");
    // The number of lines of each node that were read.
    let start = (BTreeMap::<NodeId, usize>::new(), Checkpoint::default());
    Property::blaming(When::Always, &name, start, move |(read, seen), world| {
        let changed = world.changed::<Host>(seen).map(|node| node.id());
        for node in changed.filter(|node| world.role(&role).any(|other| other == *node)) {
            let Some(host) = world.get::<Host>(node) else {
                // The lines begin again with the restart.
                read.remove(&node);
                continue;
            };
            let first = read.insert(node, host.lines().len()).unwrap_or(0);
            let lines = host.lines().iter().skip(first).map(|line| line.text.as_str());
            if let Some(line) = lines.chain(host.unfinished_lines()).find(|line| shows(line, &text)) {
                let origin = Origin::new(ViolationKind::Error).blaming(node);
                return Err((origin, format!("{} printed: {}", world.name(node), without_colors(line))));
            }
        }
        Ok(())
    })
}

/// Returns the property that each node of `role` prints a line that contains `text` after the last fault has begun.
///
/// The line need not come after the repair: a client may well notice a fault while it lasts. An earlier line counts if all
/// programs had ended before the fault.
pub(super) fn prints(role: String, text: String) -> Property<'static> {
    let name = format!("{role} prints \"{text}\"");
    let start = (BTreeMap::<NodeId, Search>::new(), None);
    Property::blaming(When::EventuallyAfterHeal, &name, start, move |(searches, last_fault), world| {
        if *last_fault != world.last_fault() {
            (*searches, *last_fault) = (BTreeMap::new(), world.last_fault());
        }
        // A fault cannot disturb a system that has finished, such as a test of threads.
        let is_over_before = |fault: Time| {
            world.ids().all(|node| world.get::<Host>(node).is_some_and(|it| it.has_finished_before(fault)))
        };
        let mut has_printed = |node: NodeId| {
            let name = world.name(node);
            let host = world.get::<Host>(node).ok_or_else(|| format!("{name} is down"))?;
            match (searches.entry(node).or_default().latest(host, &text), *last_fault, host.restarted()) {
                (Some(at), Some(fault), _) if at < fault && !is_over_before(fault) => {
                    Err(format!("{name} last printed it at {at}, before the last fault began at {fault}"))
                }
                (Some(_), ..) => Ok(()),
                (None, ..) if host.unfinished_lines().any(|line| shows(line, &text)) => {
                    Err(format!("{name} printed it without a newline"))
                }
                (None, _, Some(restart)) => {
                    Err(format!("{name} has not printed it since its restart at {restart}"))
                }
                (None, _, None) => Err(format!("{name} never printed it")),
            }
        };
        world.role(&role).try_for_each(|node| {
            has_printed(node).map_err(|reason| (Origin::new(ViolationKind::Liveness).blaming(node), reason))
        })
    })
}

/// A search for a text in the lines of one start of a program.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Search {
    /// The number of lines that were read.
    read: usize,
    latest: Option<Time>,
}

impl Search {
    /// Reads the new lines, and returns the true time of the latest line that contains `text`.
    pub(super) fn latest(&mut self, host: &Host, text: &str) -> Option<Time> {
        let first = std::mem::replace(&mut self.read, host.lines().len());
        let found = host.lines().iter().skip(first).rfind(|line| shows(&line.text, text));
        self.latest = found.map(|line| line.true_time).or(self.latest);
        self.latest
    }
}

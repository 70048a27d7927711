//! The checks for which a run goes on after its `duration`.

use super::printed::Search;
use netsplit::check::Property;
use netsplit::internal::ending::{Quiet, Unmet, at_end};
use netsplit::simulation::time::Time;
use netsplit::simulation::{NodeId, World};
use netsplit_host::Restart;
use netsplit_host::internal::recovery;
use netsplit_host::internal::recovery::{all_ready_since, deadline, hosts_of, wait_until};
use netsplit_host::internal::test_commands::passes_final_check;
use netsplit_scenario::internal::file::nodes::NodeEntry;
use netsplit_scenario::internal::file::readiness::Progress;
use std::collections::BTreeMap;
use std::time::Duration;

/// The time that a node has to make progress if the faults leave less of the run.
const MIN_QUIET: Duration = Duration::from_secs(10);

pub(super) fn properties(nodes: &[(&str, &NodeEntry)]) -> Vec<Property<'static>> {
    let may_loop = |node: &NodeEntry| {
        !node.may_fail
            && node.restart.as_ref().is_some_and(|policy| policy.get_ref().parse() != Ok(Restart::No))
    };
    let mut properties =
        Vec::from_iter(nodes.iter().any(|(_, node)| may_loop(node)).then(recovery::no_crash_loop));

    for (role, node) in nodes {
        properties.extend(recovers(role, node));
        properties.extend((node.ends == Some(true)).then(|| recovery::ends(role)));
        properties.extend(node.implied_check(role).map(|name| recovery::ends_or_goes_on(&name, role)));
        properties.extend(node.final_check.as_ref().map(|_| passes_final_check(role)));
    }
    properties
}

/// Returns whether the check `recovers` of a node asks for progress, and not for health.
pub(super) fn needs_progress(node: &NodeEntry) -> bool {
    match node.recovers {
        Some(Progress::Line(_)) => true,
        Some(Progress::Any(true)) => node.client || node.ready.is_none(),
        Some(Progress::Any(false)) | None => false,
    }
}

fn recovers(role: &str, node: &NodeEntry) -> Option<Property<'static>> {
    let name = format!("{role} recovers");
    match node.recovers.clone()? {
        Progress::Any(false) => None,
        Progress::Line(text) => Some(makes_progress(&name, role.to_string(), Some(text))),
        Progress::Any(true) if needs_progress(node) => Some(makes_progress(&name, role.to_string(), None)),
        Progress::Any(true) => Some(recovery::is_healthy_again(&name, role)),
    }
}

/// Returns the check that each node of a role prints `text`, or else completes an operation.
///
/// Work that was under way may finish soon after the last repair although the node is stuck, so the first half of the quiet phase does
/// not count.
fn makes_progress(name: &str, role: String, text: Option<String>) -> Property<'static> {
    at_end(name, BTreeMap::<NodeId, Search>::new(), move |searches, world, quiet| {
        let late = quiet.since + quiet.end.since(quiet.since) / 2;
        hosts_of(&role, world).try_for_each(|(node, host)| {
            let (last, what) = match &text {
                Some(text) => {
                    (searches.entry(node).or_default().latest(host, text), format!("printed {text:?}"))
                }
                None => (host.last_success(), "completed an operation".to_string()),
            };
            let how = match last {
                Some(last) if last >= late => return Ok(()),
                Some(last) => format!("last {what} at {last}"),
                None => format!("never {what}"),
            };

            let waited = wait_until(deadline_of_progress(world, quiet), world, quiet)?;
            Err(Unmet::overdue(node, format!("{} {how}; {waited}", world.name(node))))
        })
    })
}

/// The time for which servers are starting again is added to the quiet phase.
fn deadline_of_progress(world: &World, quiet: Quiet) -> Time {
    let (latest, length) = (deadline(world, quiet), quiet.end.since(quiet.since).max(MIN_QUIET));
    let ready = all_ready_since(world).filter(|_| quiet.within.is_none());
    ready.map_or(latest, |ready| latest.min(ready.max(quiet.since) + length))
}

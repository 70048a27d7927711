//! The checks of programs that Rust tests and scenario files share.

use super::Host;
use crate::ending::Exit;
use crate::harness::{Harness, Selection};
use netsplit::check::shrink::{Origin, ViolationKind};
use netsplit::check::{Property, When};
use netsplit::internal::assertions::{Assertions, CHECK, Seeds};
use netsplit::simulation::time::seconds;
use netsplit::simulation::{NodeId, World};

/// Returns the check that no program ends with an unexpected status, unless its policy restarts it.
pub fn no_program_fails() -> Property<'static> {
    no_program_fails_with("")
}

pub(super) fn no_program_fails_with(advice: &'static str) -> Property<'static> {
    Property::blaming(When::Always, "no program fails", (), move |(), world| {
        let failed = hosts(world).find(|(_, host)| host.has_failed() && host.supervisor.due.is_none());
        let Some((node, host)) = failed else { return Ok(()) };
        let Exit { text, origin } = host.read_exit().unwrap_or_default();
        Err((origin.blaming(node), format!("{} {text}{advice}", world.name(node))))
    })
}

/// Fails if no program has run for a second, as when each prints its usage.
pub fn some_program_runs(world: &World) -> Result<(), String> {
    let has_run = |host: &Host| {
        let is_first_life = host.machine.is_some() && host.supervisor.last_life.is_none();
        let is_lasting =
            host.seen.ended.is_none() && host.restarted().is_some_and(|at| world.now() >= at + seconds(1));
        is_first_life || is_lasting || host.supervisor.last_life >= Some(seconds(1))
    };
    if world.each::<Host>().any(has_run) {
        return Ok(());
    }
    Err("all programs exit at once; --logs shows what they print".to_string())
}

/// Returns the check that a node, or each node of a role, ends with `status`.
pub fn ends_with_status(nodes: &str, status: i32) -> Property<'static> {
    let name = format!("{nodes} ends with status {status}");
    let nodes = nodes.to_string();
    Property::blaming(When::EventuallyAfterHeal, &name, (), move |(), world| {
        let single = world.ids().filter(|node| world.name(*node) == nodes);
        world.role(&nodes).chain(single).try_for_each(|node| {
            let (kind, state) = match world.get::<Host>(node).map(Host::exit_status) {
                Some(Some(actual)) if actual == status => return Ok(()),
                Some(Some(actual)) => (ViolationKind::Exit(actual), format!("ended with status {actual}")),
                Some(None) => (ViolationKind::Liveness, "has not ended".to_string()),
                None => (ViolationKind::Liveness, "is down".to_string()),
            };
            Err((Origin::new(kind).blaming(node), format!("{} {state}", world.name(node))))
        })
    })
}

/// Returns the check of all assertions.
pub fn no_assertion_fails() -> Property<'static> {
    of_harness(CHECK, Selection::Assertions)
}

/// Returns the check of all test commands.
pub fn no_test_command_fails() -> Property<'static> {
    of_harness("no test command fails", Selection::Commands)
}

/// Returns the check of the assertion with this message, or of the test command with this path.
pub fn assertion(message: &str) -> Property<'static> {
    of_harness(&format!("assertion {message}"), Selection::Named(message.to_string()))
}

fn of_harness(name: &str, selection: Selection) -> Property<'static> {
    let selected = selection.clone();
    let property = Property::blaming(When::Always, name, (), move |(), world| {
        harness(world).and_then(|harness| harness.first_failure(&selected, world)).map_or(Ok(()), Err)
    });

    property.exercised_if(move |world| {
        let mut results = harness(world).map(Harness::results).unwrap_or_default().into_iter();
        if results.any(|((kind, name), _)| selection.contains(kind, &name)) {
            return Ok(());
        }
        match selection {
            Selection::Assertions => Err("no program has reported an assertion".to_string()),
            Selection::Commands => Err("no test command has run".to_string()),
            Selection::Named(_) => Err("no program has reported it".to_string()),
        }
    })
}

/// Returns the assertions that programs have reported so far.
pub(super) fn assertions(world: &World) -> Assertions {
    let mut assertions = Assertions::default();
    for ((kind, message), results) in harness(world).map(Harness::results).unwrap_or_default() {
        let seeds = Seeds {
            passed: results.has_passed.into(),
            failed: results.has_failed.into(),
            must_pass: kind.must_pass(),
        };
        assertions.add(kind.word(), &message, seeds);
    }
    assertions
}

/// Returns the hosts of the nodes that are up.
pub(super) fn hosts(world: &World) -> impl Iterator<Item = (NodeId, &Host)> {
    world.ids().filter_map(|node| Some((node, world.get::<Host>(node)?)))
}

pub(super) fn harness(world: &World) -> Option<&Harness> {
    world.each::<Host>().find_map(Host::harness)
}

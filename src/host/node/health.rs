//! The check that the programs for which others wait become healthy in time.

use super::Host;
use super::checks::hosts;
use crate::startup::{Health, Stage};
use netsplit::check::shrink::{Origin, ViolationKind};
use netsplit::check::{Property, When};
use netsplit::simulation::{NodeId, World};

impl Host {
    /// Returns whether it waits for a node to become ready. Like Compose, it looks only once all its dependencies have started.
    fn watches(&self, dependency: NodeId) -> bool {
        let (after, startup) = (&self.readiness.after, &self.readiness.startup);
        after.contains(&(dependency, Stage::Ready))
            && !startup.has_reached(dependency, Stage::Ready)
            && after.iter().all(|(node, _)| startup.has_reached(*node, Stage::Started))
    }
}

/// Returns the check that `docker compose up` would not give up on a dependency.
///
/// A fault or a slow machine can make any start late. After one, nodes go on waiting, as if the command were repeated.
pub fn no_dependency_fails() -> Property<'static> {
    Property::blaming(When::Always, "no dependency fails", (), |(), world| {
        if world.last_fault().is_some() || world.ready_at().is_some() {
            return Ok(());
        }
        for (node, host) in hosts(world) {
            if let Some(why) = why_given_up(world, node, host) {
                return Err((Origin::new(ViolationKind::Error).blaming(node), why));
            }
        }
        Ok(())
    })
    .exercised_if(none_is_excused)
}

/// A dependency that is late on a slow machine may be so on any, so its run is no evidence for the check.
fn none_is_excused(world: &World) -> Result<(), String> {
    let is_awaited =
        |node| hosts(world).any(|(_, other)| other.readiness.after.contains(&(node, Stage::Ready)));
    let mut excused = hosts(world).filter(|(_, host)| host.readiness.was_late && host.program.call_time > 0);

    // This is also asked at the start of the run, and the first reason is the one that is shown.
    match world.ready_at().is_none() || excused.any(|(node, _)| is_awaited(node)) {
        true => Err("a dependency was late while `call_time` slowed it, or the start-up did not end".into()),
        false => Ok(()),
    }
}

fn why_given_up(world: &World, node: NodeId, host: &Host) -> Option<String> {
    let state = match host.readiness.life.health {
        _ if !host.readiness.is_strict() || host.program.call_time > 0 => return None,
        Health::Unhealthy => "is unhealthy",
        Health::Stopped if host.supervisor.is_finished => "has stopped",
        _ => return None,
    };

    let (waiting, _) = hosts(world).find(|(_, other)| other.watches(node))?;
    let missing = host.last_ready().err()?;
    let name = world.name(node);
    Some(format!("{name} {state}, so Compose would not start {}: it {missing}", world.name(waiting)))
}

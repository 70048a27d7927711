//! Decides whether programs have recovered at the end of a run, and for how long the run waits for that.

use super::Host;
use super::checks::hosts;
use crate::ending::Exit;
use crate::restart::STABLE;
use crate::startup::{Health, Ready};
use netsplit::check::Property;
use netsplit::internal::ending::{Quiet, Unmet, at_end};
use netsplit::internal::programs::NO_CRASH_LOOP;
use netsplit::internal::tally::Lack;
use netsplit::simulation::time::Time;
use netsplit::simulation::{NodeId, World};
use std::time::Duration;

/// The wait for a system that starts at once. It is Docker's longest delay of a restart, and a common timeout.
pub const PATIENCE: Duration = Duration::from_secs(60);
/// The max time that the start period and the retries of a health check add. Some files ask for thousands of retries.
const MAX_TOLERANCE: Duration = Duration::from_secs(600);
/// A program counts as staying healthy if it passes a probe this long after it has become so.
const CONFIRMATION: Duration = Duration::from_secs(5);

/// Returns the time by which all programs must have recovered.
///
/// The start-up counts twice: restarts are not ordered, and a program that backs off while it waits for another can lose as much again.
pub fn deadline(world: &World, quiet: Quiet) -> Time {
    let tolerance = |host: &Host| {
        let Some(Ready::Probe(probe)) = &host.readiness.sign else { return None };
        let retrying = probe.interval.saturating_mul(probe.retries);
        Some(probe.start_period.saturating_add(retrying).min(MAX_TOLERANCE).max(probe.interval))
    };
    let tolerance = world.each::<Host>().filter_map(tolerance).max().unwrap_or_default();
    let start_up = world.ready_at().unwrap_or(Time::ZERO) - Time::ZERO;
    quiet.end + quiet.within.unwrap_or(PATIENCE + 2 * start_up + tolerance)
}

/// Fails with [`Unmet::Pending`] before `deadline`. Then it returns a clause about the wait.
pub fn wait_until(deadline: Time, world: &World, quiet: Quiet) -> Result<String, Unmet> {
    if world.now() < deadline {
        return Err(Unmet::Pending);
    }
    let (since, now) = (quiet.since.as_seconds(), world.now().as_seconds());
    Ok(format!("waited without faults from {since:.1}s to {now:.1}s"))
}

/// Returns the hosts of a role. All are up in the quiet phase.
pub fn hosts_of<'w>(role: &'w str, world: &'w World) -> impl Iterator<Item = (NodeId, &'w Host)> {
    world.role(role).filter_map(|node| Some((node, world.get::<Host>(node)?)))
}

/// Returns the time since which all programs that have not finished are ready, if they are.
pub fn all_ready_since(world: &World) -> Option<Time> {
    let mut serving =
        world.each::<Host>().filter(|host| host.readiness.sign.is_some() && !host.has_finished());
    serving.try_fold(Time::ZERO, |since, host| {
        let life = &host.readiness.life;
        (life.health == Health::Healthy).then(|| since.max(life.changed))
    })
}

/// Returns the check that each node of a role is ready at the end.
pub fn is_healthy_again(name: &str, role: &str) -> Property<'static> {
    let role = role.to_string();
    at_end(name, (), move |(), world, quiet| {
        all(hosts_of(&role, world).map(|(node, host)| host.stays_healthy(node, world, quiet)))
    })
}

/// Returns the check that the programs which their policies restart stop failing.
pub fn no_crash_loop() -> Property<'static> {
    at_end(NO_CRASH_LOOP, (), |(), world, quiet| {
        all(hosts(world).map(|(node, host)| host.stays_up(node, world, quiet)))
    })
}

/// Returns the check that each node of a role ends.
pub fn ends(role: &str) -> Property<'static> {
    waits_for_end(&format!("{role} ends"), role, |_, _| false)
}

/// Like [`ends`], but accepts an endless load: a node whose requests still succeed in the second half of the wait.
pub fn ends_or_goes_on(name: &str, role: &str) -> Property<'static> {
    waits_for_end(name, role, |host, halfway| host.last_success() >= Some(halfway))
}

/// The check is never violated, since a test that hangs looks like one that is slow.
fn waits_for_end(name: &str, role: &str, is_endless: fn(&Host, Time) -> bool) -> Property<'static> {
    let role = role.to_string();
    at_end(name, (), move |(), world, quiet| {
        let deadline = deadline(world, quiet);
        for (node, host) in hosts_of(&role, world).filter(|(_, host)| !host.has_finished()) {
            let waited = wait_until(deadline, world, quiet)?;
            if !is_endless(host, quiet.end + deadline.since(quiet.end) / 2) {
                let advice =
                    format!("`within` gives it more time, and `nodes.{role}.ends=false` marks it as endless");
                let why = format!("{} still runs; {waited}; {advice}", world.name(node));
                return Err(Unmet::Inconclusive(Lack::Time, why));
            }
        }
        Ok(())
    })
}

/// Joins the results of several nodes. One that is pending does not hide another's violation.
pub(super) fn all(results: impl Iterator<Item = Result<(), Unmet>>) -> Result<(), Unmet> {
    results.filter_map(Result::err).min_by_key(|unmet| matches!(unmet, Unmet::Pending)).map_or(Ok(()), Err)
}

impl Host {
    /// Returns whether the program has exited, and no restart is due.
    pub(super) fn has_finished(&self) -> bool {
        self.seen.ended.is_some() && self.supervisor.due.is_none()
    }

    pub(super) fn stays_healthy(&self, node: NodeId, world: &World, quiet: Quiet) -> Result<(), Unmet> {
        let life = &self.readiness.life;
        let listens = |port: u16| self.running.as_ref().is_some_and(|running| running.is_listening(port));
        // A program that has become unhealthy without a fault may flap, so it must get further than it did then.
        let relapse = life.relapse.filter(|relapse| relapse.last_passed > quiet.since);
        let needed = CONFIRMATION + relapse.map(|relapse| relapse.healthy_for).unwrap_or_default();

        let missing = match (self.last_ready(), &self.readiness.sign) {
            // This needs no deadline: the next probes either pass, or make the program unhealthy.
            (Ok(passed), Some(Ready::Probe(_))) if passed < quiet.end.max(life.changed + needed) => {
                return Err(Unmet::Pending);
            }
            (Ok(_), Some(sign @ Ready::Port(port))) if !listens(*port) => sign.to_string(),
            (Ok(_), _) => return Ok(()),
            (Err(missing), _) => missing,
        };

        let mut how = format!("{} {missing}", world.name(node));
        if let Some(relapse) = relapse {
            how = format!("{how} since {:.1}s", relapse.last_passed.as_seconds());
        }
        if !self.has_finished() {
            how = format!("{how}; {}", wait_until(deadline(world, quiet), world, quiet)?);
        }
        Err(Unmet::overdue(node, how))
    }

    pub(super) fn stays_up(&self, node: NodeId, world: &World, quiet: Quiet) -> Result<(), Unmet> {
        let failures = &self.supervisor.failures;
        let Some(&last) = failures.last().filter(|_| !self.has_finished()) else { return Ok(()) };
        let count = failures.len() - failures.partition_point(|at| *at <= quiet.since);
        if count > 1 && last > deadline(world, quiet) {
            let name = world.name(node);
            let Exit { text, origin } = self.supervisor.last_failure.clone();
            let how = format!("{name} has failed {count} times while no fault was in force, and last {text}");
            return Err(Unmet::Violated(origin.blaming(node), how));
        }

        // A loop can be slow, so a program that has failed without a fault must get further than it did then.
        let needed = STABLE + self.supervisor.last_life.filter(|_| count > 0).unwrap_or_default();
        let is_stable = self.seen.ended.is_none() && world.now() >= self.restarted().unwrap_or(last) + needed;
        if is_stable { Ok(()) } else { Err(Unmet::Pending) }
    }
}

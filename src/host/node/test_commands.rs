//! Runs the test commands of a host, and checks that the last ones end and pass.

use super::Host;
use super::checks::hosts;
use super::recovery::{all, deadline, hosts_of, wait_until};
use crate::harness::{Ending, FinalCheck, Harness, Load, Member, Progress, TestCommands};
use netsplit::check::Property;
use netsplit::check::shrink::{Origin, ViolationKind};
use netsplit::internal::ending::{Quiet, Unmet, at_end};
use netsplit::internal::programs::Reach;
use netsplit::internal::tally::Lack;
use netsplit::prelude::*;

impl Host {
    pub(super) fn member_of(&mut self, harness: &Harness) -> &mut Member {
        self.member.get_or_insert_with(|| Member::new(harness.clone(), None))
    }

    pub(super) fn load(&self) -> Option<&Load> {
        self.member.as_ref()?.load.as_ref()
    }

    pub(super) fn final_check(&self) -> Option<&FinalCheck> {
        self.member.as_ref()?.final_check.as_ref()
    }

    pub(super) fn has_failed_final_check(&self) -> bool {
        self.final_check().is_some_and(|check| matches!(check.progress, Progress::Failed(_)))
    }

    /// Starts and kills the commands that are due.
    pub(super) fn run_commands(&mut self, ctx: &mut Context<Self>) {
        while let Some(event) = self.member.as_mut().and_then(|member| member.next(ctx.id(), ctx.true_time()))
        {
            self.turn(event, ctx);
        }

        // The requests of a final check in the same node are neither measured, nor evidence of a load.
        let is_answered = self.last_success().is_some() || self.wire.contact.reach == Reach::Answered;
        if let Some(load) = self.member.as_mut().and_then(|member| member.load.as_mut()) {
            self.operations.derives &= load.is_measured;
            if !load.is_over {
                load.was_answered |= is_answered && !self.operations.is_always_rejected();
                load.last_success = self.operations.last_accepted;
            }
        }
    }
}

/// Returns the check that the last test command ends, and a singleton, too.
pub fn test_commands_end() -> Property<'static> {
    at_end("the last test command ends", (), |(), world, quiet| have_commands_ended(world, quiet))
}

fn have_commands_ended(world: &World, quiet: Quiet) -> Result<(), Unmet> {
    let Some(ending) = world.each::<TestCommands>().find_map(TestCommands::unfinished) else { return Ok(()) };
    let after_waiting = |what: String| {
        let waited = wait_until(deadline(world, quiet), world, quiet)?;
        Ok(format!("{what}; {waited}; `within` gives it more time"))
    };

    let why = match ending {
        Ending::Last(node, path) => {
            let how = after_waiting(format!("{path} on {} has not ended", world.name(node)))?;
            return Err(Unmet::overdue(node, how));
        }
        Ending::Driver(path) => after_waiting(format!("{path} has not ended"))?,
        Ending::Due => after_waiting("it has not started".to_string())?,
        Ending::Lost(path) => format!("{path} has met a fault, or the end of its node's program"),
    };
    Err(Unmet::Inconclusive(Lack::Time, why))
}

/// Returns the check that the final check succeeds in each node of a role. Only a check sees all nodes, so it also gives the start.
pub fn passes_final_check(role: &str) -> Property<'static> {
    let role = role.to_string();
    at_end(&format!("{role} passes its final check"), (), move |(), world, quiet| {
        let harness = world.each::<Host>().find_map(Host::harness).expect("a final check has a harness");
        harness.begin_final_checks(|| is_settled(world, quiet)).map_err(|unmet| match unmet {
            Unmet::Violated(_, why) => Unmet::Inconclusive(Lack::Time, format!("it has not run: {why}")),
            other => other,
        })?;

        all(hosts_of(&role, world).map(|(node, host)| {
            let name = world.name(node);
            match &host.final_check().expect("the role has a final check").progress {
                Progress::Passed => Ok(()),
                Progress::Failed(how) => {
                    let origin = Origin::new(ViolationKind::Error).blaming(node);
                    Err(Unmet::Violated(origin, format!("the command on {name} {how}")))
                }
                _ if host.has_finished() => Err(Unmet::Inconclusive(
                    Lack::Time,
                    format!("it cannot run, since the program of {name} has ended"),
                )),
                _ => Err(Unmet::Pending),
            }
        }))?;

        // Most checks hold in a system that has done nothing.
        let idle = hosts(world).find(|(_, host)| host.load().is_some_and(|load| !load.was_answered));
        let Some((node, _)) = idle else { return Ok(()) };
        let why = format!("no request of the load on {} succeeds", world.name(node));
        Err(Unmet::Inconclusive(Lack::Operations, why))
    })
}

/// Succeeds once all loads and test commands have ended, and all programs but those that have ended well are healthy.
fn is_settled(world: &World, quiet: Quiet) -> Result<(), Unmet> {
    have_commands_ended(world, quiet)?;

    let serving = hosts(world).filter(|(_, host)| host.exit_status().is_none() || host.has_failed());
    all(serving.flat_map(|(node, host)| {
        let load = host.load().filter(|load| !load.is_over).map(|_| Err(Unmet::Pending));
        [host.stays_healthy(node, world, quiet), host.stays_up(node, world, quiet)].into_iter().chain(load)
    }))
}

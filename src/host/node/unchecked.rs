//! Says what the checks may have missed, such as output that is still in a buffer.

use super::Host;
use super::checks::hosts;
use netsplit::process::{Caveat, Context};
use netsplit::simulation::{NodeId, World};

const HAS_QUIT: &str =
    "a service that has ended with status 0; give it a health check, or `ends = true` if it is a job";
const HAS_STALLED: &str =
    "a load whose requests no longer succeed at its end; a `final_check` in a client can wait for that";
const IS_REJECTED: &str = "the server's work, since all its answers have a status of 4xx; check the URL";

impl Host {
    /// Reports the buffers that have ended with the last boot.
    pub(super) fn report_lost_buffers(&self, ctx: &mut Context<Self>) {
        self.buffers().for_each(|what| ctx.caveat(Caveat::NotChecked, what));
    }

    fn buffers(&self) -> impl Iterator<Item = String> {
        let programs = self.machine.iter().filter(|_| self.is_output_checked).flat_map(|it| it.buffering());
        programs.map(|name| {
            format!("output that {name} may hold in a buffer; flush each line, or print to stderr")
        })
    }
}

/// Describes what the checks miss in each node, at the end of a run.
pub(super) fn at_end(world: &World) -> Vec<(NodeId, String)> {
    let mut all = Vec::new();
    for (node, host) in hosts(world) {
        let mut add = |what: &str| all.push((node, what.to_string()));
        host.buffers().for_each(|what| add(&what));

        if host.is_service && host.is_finished_job() {
            add(HAS_QUIT);
        }
        if let Some((load, ready)) = host.load().zip(world.ready_at())
            && load.has_stalled(ready, world.now())
        {
            add(HAS_STALLED);
        }
        if world.is_client(node) && host.operations.is_always_rejected() {
            add(IS_REJECTED);
        }
    }
    all
}

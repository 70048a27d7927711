//! Says when a check of a program's output may have missed what is still in a buffer.

use super::Host;
use super::checks::hosts;
use netsplit::node::NodeId;
use netsplit::process::{Caveat, Context};
use netsplit::world::World;

impl Host {
    /// Declares that a check reads its output, so that the run says if some may be missing.
    #[doc(hidden)]
    #[must_use]
    pub fn with_checked_output(self) -> Host {
        Host { is_output_checked: true, ..self }
    }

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

/// Describes the buffers of all nodes at the end of a run.
pub(super) fn remaining(world: &World) -> Vec<(NodeId, String)> {
    hosts(world).flat_map(|(node, host)| host.buffers().map(move |what| (node, what))).collect()
}

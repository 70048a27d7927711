//! The faults that nodes carry out themselves: terminations with their grace periods, and throttles.

use super::Engine;
use super::pending::Pending;
use crate::base::node::NodeId;
use crate::nodes::process::Notice;
use crate::observe::record::What;
use crate::world::Event;
use std::num::NonZeroU32;
use std::time::Duration;

impl Engine {
    pub(super) fn begin_grace(&mut self, node: NodeId, grace: Duration) {
        self.faults.graces.insert(node, self.now + grace);
        self.scheduler.schedule(self.now + grace, Pending::GraceEnds(node));
    }

    /// Kills a terminated node, unless the grace period was that of an earlier process.
    pub(super) fn end_grace(&mut self, node: NodeId) {
        if self.world.is_terminating(node) && self.faults.graces.get(&node) == Some(&self.now) {
            self.record(What::Noted { node, text: "its grace period ends" });
            self.kill_terminated(node);
        }
    }

    /// The kill is a part of the termination, so it is not recorded as a fault.
    pub(super) fn kill_terminated(&mut self, node: NodeId) {
        self.cancel_events(node);
        self.transition(Event::Kill(node));
        self.reset_volatile_gauges(node);
    }

    /// Tells each node that is up the bandwidth of each of its links.
    pub(super) fn tell_bandwidths(&mut self) {
        for from in self.world.ids().filter(|node| self.world.is_up(*node)).collect::<Vec<_>>() {
            for to in self.world.ids().filter(|to| *to != from) {
                let bytes_per_second = self.world.bandwidth(from, to).and_then(NonZeroU32::new);
                self.transition(Event::Notice(from, Notice::Bandwidth { to, bytes_per_second }));
            }
        }
    }
}

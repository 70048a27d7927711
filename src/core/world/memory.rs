//! Replaces the memory that the functions of async servers capture, to find out whether a run depends on it.

use super::World;
use super::process::CowProcess;
use crate::base::node::NodeId;
use crate::nodes::mail::AnyMail;
use std::sync::Arc;

impl World {
    pub(crate) fn servers_may_keep_memory(&self) -> bool {
        !self.roster.groups_with_memory().is_empty()
    }

    /// Gives each group of servers its own memory, from a `twin` with the same nodes. If it `is_volatile`, restarts get another.
    pub(crate) fn isolate_memory(&mut self, twin: &dyn Fn() -> World, is_volatile: bool, mail: &dyn AnyMail) {
        for group in self.roster.groups_with_memory() {
            for node in Arc::make_mut(&mut self.roster).adopt(group, &twin().roster) {
                // The scenario may have started or crashed the node.
                let (own, process) = (self.roster.process(node), &mut self.nodes[node].process);
                if process.as_ref().is_some_and(|it| it.get().fingerprint().0 == own.fingerprint().0) {
                    *process = Some(CowProcess::Owned(own));
                    self.prepare(NodeId::new(node), mail);
                }
            }
            if is_volatile {
                Arc::make_mut(&mut self.roster).adopt(group, &twin().roster);
            }
        }
    }
}

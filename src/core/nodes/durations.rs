//! How a process reports the starts and ends of named durations.

use super::effect::Other;
use super::process::{Context, Process};
use super::request::RequestId;
use super::timing::{Edge, Replication, Timing};
use crate::base::node::NodeId;
use std::hash::Hash;

/// Named durations, which are [measured](crate::guide::measures) like latencies. They are recorded only if an observer is attached, and
/// are not part of a run's digest.
impl<P: Process> Context<'_, P> {
    /// Starts a duration of this node, unless it runs already: `ctx.start_duration("time in doubt", transaction)`.
    ///
    /// `subject` tells apart the durations of one name that can overlap; use `()` if there are none. A crash of the node ends them all.
    pub fn start_duration(&mut self, name: &'static str, subject: impl Hash) {
        self.time(name, subject, Edge::Start);
    }

    /// Ends a duration of this node, if it runs.
    pub fn end_duration(&mut self, name: &'static str, subject: impl Hash) {
        self.time(name, subject, Edge::End);
    }

    /// Says whether this node holds off a duration, which runs while no node does: `ctx.hold_off_duration("time without a leader", (),
    /// is_leader)`. A node that has crashed or is paused holds off nothing.
    pub fn hold_off_duration(&mut self, name: &'static str, subject: impl Hash, holds: bool) {
        self.time(name, subject, Edge::HoldOff(holds));
    }

    /// Reports that this node begins to replicate a client's write. The duration `time until visible` runs for each of the `replicas`,
    /// from the invocation of the write.
    ///
    /// `known` is the newest version of the key that this node knows of. The write [conflicts](crate::process::Mark::Conflicting) with
    /// the newer ones that other nodes have begun.
    pub fn report_write(
        &mut self,
        write: RequestId,
        key: u64,
        version: u64,
        known: Option<u64>,
        replicas: &[NodeId],
    ) {
        if self.core.environment.observed() {
            let replicas = replicas.to_vec();
            self.report_fact(Replication::Write { id: write, key, version, known, replicas });
        }
    }

    /// Reports that the [writes](Self::report_write) of a key are visible at this node, up to `version`.
    pub fn report_stored(&mut self, key: u64, version: u64) {
        self.report_fact(Replication::Stored { key, version });
    }

    #[inline]
    fn time(&mut self, name: &'static str, subject: impl Hash, edge: Edge) {
        if self.core.environment.observed() {
            self.core.request(Other::Timing(Timing::new(name, &subject, edge)));
        }
    }
}

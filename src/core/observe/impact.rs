//! Which faults of a run had an effect. A fault without an effect has tested nothing.
//!
//! A fault has an effect, or *touches* something, in these cases:
//!
//! - A partition drops a message.
//! - A slow link delays a message.
//! - A message is lost or duplicated on a link with that fault.
//! - A wipe erases data.
//! - A node makes a manual request, or its timer fires early.
//! - A crash loses a message, an unsynced write or the state of a process.
//! - An event waits for a paused node, or the pause suspends its work.
//! - A node reads a clock that has jumped.
//! - A node reads a clock that drifts, or sets a timer on it.
//! - A node is terminated, has a connection that is reset, or sends on a throttled link.
//! - A node syncs on a slow disk, or gets an error from a faulty or full one.
//! - A program looks up a name that has a fault, or has a packet on a silent connection or for a node with a new address.
//! - A thread stalls.
//!
//! Repairs, such as heal and restart, do not count as faults.

use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::faults::fault::{DiskFault, Fault, FaultKind, InForce, ThreadFault};
use crate::faults::nemesis::SampledFault;
use crate::network::Address;
use crate::nodes::disk::DiskEvent;
use crate::nodes::value::AnyValue;
use crate::observe::record::{DropReason, Observer, Record, What};

/// A fault that happened. Faults that changed nothing at their time, such as a crash of a crashed node, are left out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Applied {
    /// When it happened.
    pub at: Time,
    /// The fault.
    pub fault: Fault,
    /// Whether it had an effect.
    pub touched: bool,
}

/// The [fact](crate::process::Context::report_fact) that a fault has had an effect inside the host of a program.
#[derive(Clone, Debug, Hash)]
pub struct Hit(pub Fault);

/// An observer that records all faults and whether they had an effect.
#[derive(Clone, Debug, Default)]
pub struct Impact {
    applied: Vec<Applied>,
    /// Indices in `applied`, by time and node. Faults of links are under `None`.
    places: Map<(Time, Option<NodeId>), Vec<usize>>,
    /// The faults in force, with their indices in `applied`.
    in_force: InForce<usize>,
    /// Whether a reset or a throttle has happened. Only then do sent messages matter.
    watches_sends: bool,
}

impl Impact {
    /// Returns all faults that happened, in the order of time.
    pub fn applied(&self) -> &[Applied] {
        &self.applied
    }

    /// Returns whether `fault` happened at `at`. A fault that had nothing to do did not happen.
    pub fn took_place(&self, at: Time, fault: &Fault) -> bool {
        self.all(at, fault).next().is_some()
    }

    /// Returns whether `fault` happened at `at` and had an effect.
    pub fn touched(&self, at: Time, fault: &Fault) -> bool {
        self.all(at, fault).any(|applied| applied.touched)
    }

    /// Returns the faults at `at` that are equal to `fault`.
    fn all(&self, at: Time, fault: &Fault) -> impl Iterator<Item = &Applied> {
        let places = self.places.get(&(at, fault.node())).into_iter().flatten();
        places.map(|place| &self.applied[*place]).filter(move |applied| applied.fault == *fault)
    }

    /// Returns whether a fault drawn by a nemesis happened, and whether it had an effect.
    pub(crate) fn of_drawn(&self, SampledFault { at, kind, fault, .. }: &SampledFault) -> (bool, bool) {
        let is_it = |applied: &&Applied| {
            let same = fault.as_ref().is_none_or(|fault| applied.fault == *fault);
            same && applied.fault.kind() == Some(*kind)
        };
        let from_then = &self.applied[self.applied.partition_point(|applied| applied.at < *at)..];
        let mut found = from_then.iter().take_while(|applied| applied.at == *at).filter(is_it).peekable();
        let took_place = found.peek().is_some();
        (took_place, found.any(|applied| applied.touched))
    }

    #[inline(never)]
    fn follow(&mut self, record: Record<'_>) {
        match record.what {
            What::Fault { fault, lost_writes, lost_state } => {
                let runs_handler = matches!(
                    fault,
                    Fault::Terminate { .. }
                        | Fault::Request { .. }
                        | Fault::FireEarly { .. }
                        | Fault::Threads { fault: ThreadFault::Cpus(_) | ThreadFault::Schedule(_), .. }
                );
                self.fault(record.time, fault, lost_writes > 0 || lost_state || runs_handler);
                self.watches_sends |= matches!(fault, Fault::Reset(_) | Fault::Throttle { .. });
            }
            What::Sent { address, .. } if self.watches_sends => {
                if let Some(last) = self.applied.last_mut() {
                    last.touched |= last.at == record.time && last.fault == Fault::Reset(address.from);
                }
                self.touch_link(FaultKind::Throttle, address);
            }
            What::Dropped { address, reason: DropReason::Partition, .. } => {
                self.touch_link(FaultKind::Partition, address)
            }
            What::Dropped { address, reason: DropReason::Crash, .. } => {
                self.touch(Some(address.to), |fault| matches!(fault, Fault::Crash(_) | Fault::Kill(_)));
            }
            What::Dropped { address, reason: DropReason::Loss, .. } => {
                self.touch_link(FaultKind::Loss, address)
            }
            What::Duplicated { address } => self.touch_link(FaultKind::Duplication, address),
            What::Waits { node } => self.touch(Some(node), |fault| matches!(fault, Fault::Pause(_))),
            What::Misled { node, by_timer } => self.touch(Some(node), |fault| match fault {
                Fault::JumpClock { .. } => !by_timer,
                Fault::DriftClock { .. } => true,
                _ => false,
            }),
            What::Slowed { address } => self.touch_link(FaultKind::SlowLinks, address),
            _ => {}
        }
    }

    fn fault(&mut self, at: Time, fault: &Fault, touched: bool) {
        self.in_force.happen(fault, self.applied.len());
        if fault.kind().is_some() {
            self.places.entry((at, fault.node())).or_default().push(self.applied.len());
            self.applied.push(Applied { at, fault: fault.clone(), touched });
        }
    }

    fn touch_link(&mut self, kind: FaultKind, Address { from, to, .. }: Address) {
        self.touch(None, |fault| {
            fault.kind() == Some(kind) && fault.links().is_some_and(|it| it.contains(from, to))
        });
    }

    /// Marks the faults in force that match a condition, of a node or of links.
    fn touch(&mut self, node: Option<NodeId>, matches: impl Fn(&Fault) -> bool) {
        for (_, place) in self.in_force.of(node).filter(|(fault, _)| matches(fault)) {
            self.applied[*place].touched = true;
        }
    }
}

impl Observer for Impact {
    fn observe(&mut self, record: Record<'_>) {
        // Most records of most runs come before the first fault.
        if !self.applied.is_empty() || matches!(record.what, What::Fault { .. }) {
            self.follow(record);
        }
    }

    fn observe_fact(&mut self, _: Time, node: NodeId, fact: &dyn AnyValue) {
        // Each operation can have a fact, and many runs have no faults.
        if self.applied.is_empty() {
            return;
        }

        if let Some(&stall @ ThreadFault::Stall(_)) = fact.downcast_ref() {
            for Applied { fault, touched, .. } in &mut self.applied {
                let Fault::Threads { node: hit, fault } = *fault else { continue };
                *touched |=
                    hit == node && (fault == stall || matches!(fault, ThreadFault::RandomStalls { .. }));
            }
        }

        let Some(Hit(fault)) = fact.downcast_ref() else { return };
        if fault.repair().is_some() {
            self.touch(fault.node(), |other| other == fault);
        } else if let Some(last) = self.applied.iter_mut().rfind(|applied| applied.fault == *fault) {
            last.touched = true;
        }
    }

    fn observe_disk(&mut self, node: NodeId, event: DiskEvent) {
        self.touch(Some(node), |fault| {
            let Fault::Disk { fault, .. } = fault else { return false };
            match fault {
                DiskFault::Slow(_) => event == DiskEvent::Sync,
                DiskFault::WriteErrors => event == DiskEvent::WriteError,
                DiskFault::SyncErrors => event == DiskEvent::SyncError,
                DiskFault::Full => event == DiskEvent::NoSpace,
            }
        });
    }
}

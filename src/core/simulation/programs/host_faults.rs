//! The faults of names, addresses, connections and threads. The engine only lists them: the hosts of real programs carry them out.

use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::faults::fault::{Fault, FaultKind, ThreadFault};
use crate::observe::record::What;
use crate::simulation::Engine;
use crate::world::Event;

/// The faults that handlers can ask about. They share one reference, which each event copies.
#[derive(Clone, Default)]
pub(in crate::timed_simulation) struct HostFaults {
    /// See [`ip_faults`](crate::nodes::process::ip_faults).
    pub(in crate::timed_simulation) ip: Vec<Fault>,
    /// See [`thread_faults`](crate::nodes::process::thread_faults). A case can have thousands.
    pub(in crate::timed_simulation) threads: Vec<(NodeId, ThreadFault)>,
}

impl Engine {
    pub(in crate::timed_simulation) fn apply_host_fault(&mut self, fault: &Fault) {
        match *fault {
            Fault::Readdress(node) if !self.has_kernel(node) || self.is_finished_job(node) => {}
            Fault::Readdress(node) if self.world.is_up(node) => {
                [Fault::Kill, Fault::Readdress, Fault::Restart]
                    .iter()
                    .for_each(|step| self.apply(&step(node)));
            }
            Fault::RepairDns { node, .. } => {
                let is_repaired = |other: &Fault| other.repair().as_ref() == Some(fault);
                let Some(place) = self.programs.faults.ip.iter().position(is_repaired) else { return };
                self.record_fault(fault, 0, false);
                self.programs.faults.ip.remove(place);
                self.transition(Event::Repair(node, FaultKind::Dns));
            }
            // Nothing needs to recover from these, so the quiet phase does not begin anew.
            Fault::Threads { node, fault: mut listed } => {
                if let ThreadFault::RandomStalls { lasting, .. } = &mut listed {
                    *lasting = (self.now + *lasting).since(Time::ZERO);
                }
                self.record(What::Fault { fault, lost_writes: 0, lost_state: false });
                self.programs.faults.threads.push((node, listed));
            }
            _ => {
                self.record_fault(fault, 0, false);
                self.programs.faults.ip.push(fault.clone());
                if let Fault::Dns { node, .. } = *fault {
                    self.transition(Event::Impair(node, FaultKind::Dns));
                }
            }
        }
    }
}

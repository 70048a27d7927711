//! Faults that are never repaired, and that spare a random core of the system.
//!
//! A repair can rescue a protocol that is stuck, and so hides bugs of liveness. The idea is that of TigerBeetle's liveness mode.

use super::kind::{Kind, one_of, shuffled};
use super::table::Use;
use super::{Action, Nemesis};
use crate::base::node::NodeId;
use crate::base::random::{Random, Stream};
use crate::base::time::{Time, nanoseconds_of};
use crate::faults::fault::{Fault, FaultPlan};
use crate::faults::quorum::Quorum;
use crate::network::links::Links;

impl Nemesis {
    /// Generates the lasting faults of a seed. They begin in the second half of the nemesis, and hit the `victim` if the quorums allow that.
    pub(crate) fn draw_lasting(
        &self,
        seed: u64,
        servers: &[NodeId],
        quorums: &[Quorum],
        victim: Option<NodeId>,
    ) -> FaultPlan {
        let mut plan = FaultPlan::default();
        let random = Random::new(seed);
        let stream = &mut Use::LastingFaults.stream(&random);
        let whole = nanoseconds_of(self.until);
        for quorum in quorums {
            let mut nodes = shuffled(&quorum.nodes, stream);
            if let Some(place) = nodes.iter().position(|node| Some(*node) == victim) {
                nodes[place..].rotate_left(1);
            }

            for &node in &nodes[quorum.size..] {
                let mut choices = Vec::new();
                for action in self.actions.iter().filter(|action| action.target.is_none()) {
                    let faults = action.lasting(node, servers, stream);
                    choices.extend(faults.into_iter().filter(|fault| action.permits(fault, servers)));
                }

                if !choices.is_empty() {
                    let at = Time::from_nanoseconds(stream.between(whole / 2, whole));
                    plan.add(at, one_of(&Vec::from_iter(&choices), stream).normalized());
                }
            }
        }
        plan
    }
}

impl Action {
    /// Returns the faults of this kind that could last at `node`.
    fn lasting(&self, node: NodeId, servers: &[NodeId], stream: &mut Stream<'_>) -> Vec<Fault> {
        if !self.kind.samples_lasting_faults() {
            return Vec::new();
        }

        let mut others = shuffled(if self.splits_victims() { self.nodes(servers) } else { servers }, stream);
        others.retain(|other| *other != node);

        let cut = |from: &[NodeId], to: &[NodeId], one_way| {
            Fault::Partition(Links { from: from.to_vec(), to: to.to_vec(), one_way })
        };
        let count = stream.between(1, others.len().max(2) as u64 - 1) as usize;
        let some = &others[..count.min(others.len())];

        let (isolated, partial) = (cut(&[node], &others, false), cut(&[node], some, false));
        let (deaf, mute) = (cut(&others, &[node], true), cut(&[node], &others, true));
        match self.kind {
            Kind::Crashes => vec![Fault::Crash(node)],
            Kind::Kills => vec![Fault::Kill(node)],
            Kind::Pauses => vec![Fault::Pause(node)],
            _ if others.is_empty() => Vec::new(),
            Kind::Partitions => vec![isolated, deaf, mute],
            Kind::Isolations | Kind::Halves => vec![isolated],
            Kind::OneWayPartitions => vec![deaf, mute],
            Kind::Bridges => vec![partial],
            Kind::MajoritiesRing => vec![partial, cut(some, &[node], true), cut(&[node], some, true)],
            _ => Vec::new(),
        }
    }
}

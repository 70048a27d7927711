//! Profiles a scenario in a run without faults: its timeouts, its traffic, and whether a process reads its clock.

use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::time::{Time, nanoseconds_of};
use crate::check::experiment::{Experiment, Trial};
use crate::check::shrink::Case;
use crate::faults::fault::{Fault, FaultPlan};
use crate::faults::nemesis::LONGEST_TIMEOUT;
use crate::observe::record::{Observer, Record, What};
use std::collections::BTreeMap;
use std::time::Duration;

/// The observations of one run.
#[derive(Clone, Default)]
pub(crate) struct Habits {
    /// Longer timers are not timeouts that can expire several times during the faults.
    limit: Duration,
    /// The nodes that are not clients.
    pub(crate) nodes: Vec<NodeId>,
    /// The longest timer of these nodes.
    pub(crate) timeout: Option<Duration>,
    /// The longest timer of each order of magnitude, with those of clients, in nanoseconds.
    pub(crate) timers: BTreeMap<u32, u64>,
    /// The most messages on one link.
    pub(crate) messages: u64,
    pub(crate) reads_clock: bool,
    pub(crate) has_programs: bool,
}

impl Observer for Habits {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Set { node, after, .. } if !after.is_zero() && after <= self.limit => {
                let longest = self.timers.entry(nanoseconds_of(after).ilog2()).or_default();
                *longest = nanoseconds_of(after).max(*longest);
                if self.nodes.binary_search(&node).is_ok() {
                    self.timeout = self.timeout.max(Some(after));
                }
            }
            What::Sent { address, .. } => self.messages = self.messages.max(address.number),
            What::Misled { by_timer: false, .. } => self.reads_clock = true,
            _ => {}
        }
    }

    fn wants_states(&self) -> bool {
        true
    }
}

impl Experiment<'_> {
    /// Runs a seed without faults until the nemesis ends, and observes its timers up to `limit`. Returns `None` without a nemesis,
    /// or if the scenario cannot be set up.
    pub(crate) fn habits(&self, seed: u64, limit: Duration) -> Option<Habits> {
        let end = self.faults.nemesis.as_ref()?.end();
        let sim = caught(|| (self.scenario)(seed)).ok()?;
        let nodes: Vec<NodeId> = sim.world().ids().filter(|node| !sim.world().is_client(*node)).collect();
        // Only readings of a wrong clock are recorded.
        let mut plan = FaultPlan::default();
        for node in sim.world().ids() {
            plan.add(Time::ZERO, Fault::DriftClock { node, parts_per_million: 1 });
        }
        let (case, mut observed) = (Case::new(seed, &plan, &[]), None);
        let run = self.run(&Trial { limit: Time::ZERO + end, ..Trial::case(&case) }, &mut |sim| {
            sim.detach_all();
            observed = Some(sim.observe(Habits { limit, nodes: nodes.clone(), ..Habits::default() }));
        });
        let sim = run.ok()?.sim;
        Some(Habits { has_programs: sim.world().has_programs(), ..sim.observer(observed?).clone() })
    }

    /// Fits the faults of [`nemesis::all`](crate::nemesis::all) to the timeouts of seed 0. Does nothing for other nemeses.
    pub fn fit_nemesis(&mut self) {
        if !self.faults.nemesis.as_ref().is_some_and(|nemesis| nemesis.has_all()) {
            return;
        }
        let longest = self.habits(0, LONGEST_TIMEOUT).and_then(|habits| habits.timers.into_values().max());
        if let (Some(nemesis), Some(longest)) = (&mut self.faults.nemesis, longest) {
            nemesis.fit(Duration::from_nanos(longest));
        }
    }
}

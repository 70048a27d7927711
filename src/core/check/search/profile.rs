//! Profiles a scenario in a run without faults: its timeouts, its traffic, and whether a process reads its clock.

use super::runs::{GoesOn, Seen, Watchdog, is_flaky};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::{Time, nanoseconds_of};
use crate::check::experiment::{Experiment, Trial};
use crate::check::faults::servers;
use crate::check::shrink::Case;
use crate::faults::fault::{Fault, FaultPlan};
use crate::faults::nemesis::LONGEST_TIMEOUT;
use crate::judging::judge::Checked;
use crate::observe::record::{Observer, Record, What};
use crate::simulation::Engine;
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
    pub(crate) timers: Map<u32, u64>,
    /// The most messages on one link.
    pub(crate) messages: u64,
    pub(crate) reads_clock: bool,
    pub(crate) has_programs: bool,
    /// A check that the run violates, and that must hold at every moment.
    pub(crate) violated: Option<Checked>,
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
    /// or if the scenario cannot be set up or the run is interrupted.
    pub(super) fn habits(&self, seed: u64, limit: Duration, goes_on: GoesOn<'_>) -> Option<Habits> {
        self.habits_of(&caught(|| (self.scenario)(seed)).ok()?, seed, limit, goes_on)
    }

    /// Like [`habits`](Self::habits), for a caller that has the new simulation of `seed`.
    pub(super) fn habits_of(
        &self,
        sim: &Engine,
        seed: u64,
        limit: Duration,
        goes_on: GoesOn<'_>,
    ) -> Option<Habits> {
        let end = self.faults.nemesis.as_ref()?.end();
        let nodes = servers(sim.world());
        // Only readings of a wrong clock are recorded.
        let mut plan = FaultPlan::default();
        for node in sim.world().ids() {
            plan.add(Time::ZERO, Fault::DriftClock { node, parts_per_million: 1 });
        }
        let (case, mut observed) = (Case::new(seed, &plan, &[]), None);
        let trial = Trial { limit: Time::ZERO + end, ..Trial::case(&case) };
        let run = Watchdog::new(goes_on).run(self, &trial, &mut |sim| {
            sim.detach_all();
            observed = Some(sim.observe(Habits { limit, nodes: nodes.clone(), ..Habits::default() }));
        })?;

        Some(Habits {
            has_programs: run.sim.world().has_programs(),
            violated: run.checks.into_iter().find(|check| self.is_unsafe(check)),
            ..run.sim.observer(observed?).clone()
        })
    }

    /// Returns a run of the sweep for a violation in the profile of `seed`, unless that is due to the wrong clocks or the missing plan.
    pub(super) fn confirm_profile(&self, seed: u64, violated: Checked, goes_on: GoesOn<'_>) -> Option<Seen> {
        let case = Case::new(seed, &self.faults.plan, &[]);
        if let Some(confirmed) = self.first_unsafe(&case, goes_on) {
            return Some((case, confirmed));
        }

        let repeat = || self.habits(seed, Duration::ZERO, goes_on)?.violated;
        is_flaky(&violated, goes_on, &repeat).then_some((case, violated))
    }

    /// Fits the faults of [`nemesis::all`](crate::nemesis::all) to the timeouts of seed 0. Does nothing for other nemeses.
    pub fn fit_nemesis(&mut self) {
        if !self.faults.nemesis.as_ref().is_some_and(|nemesis| nemesis.has_all()) {
            return;
        }
        let longest =
            self.habits(0, LONGEST_TIMEOUT, &|| true).and_then(|habits| habits.timers.into_values().max());
        if let (Some(nemesis), Some(longest)) = (&mut self.faults.nemesis, longest) {
            nemesis.fit(Duration::from_nanos(longest));
        }
    }
}

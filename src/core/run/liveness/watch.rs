//! Watches liveness checks side by side. A check that holds may relapse, so it gets its verdict only when the watch ends.

use super::clients::Clients;
use super::clock::Clock;
use super::converges::Converging;
use super::finishing::Finishing;
use super::leads_to::Following;
use super::progress::{Growing, Serving};
use super::view::{Reference, View, Watcher, inconclusive};
use crate::base::time::Time;
use crate::properties::inconclusive::Lack;
use crate::properties::judge::{EarlyVerdict, Judge};
use crate::properties::property::Property;
use crate::properties::property::liveness::{Decision, Kind, Phase};
use crate::properties::stopwatch::Stopwatch;
use crate::simulation::Engine;

pub(crate) struct Watch<'p> {
    clock: Clock,
    clients: Clients,
    /// Whether the faults in force leave a core.
    has_core: bool,
    /// The start of the last fault before the current phase.
    last_fault: Option<Time>,
    checks: Vec<Watched<'p>>,
}

/// A check without a verdict.
struct Watched<'p> {
    /// Its index in the judge.
    index: usize,
    property: &'p Property<'p>,
    watcher: Box<dyn Watcher + 'p>,
    /// Whether it would hold if the run ended now.
    holds: bool,
    stopwatch: Stopwatch,
}

impl<'p> Watch<'p> {
    pub(in crate::run) fn new(sim: &mut Engine, judge: &Judge<'p>) -> Self {
        let core =
            if sim.world().is_whole() { Some(Vec::new()) } else { sim.world().core(&sim.checking.quorums) };
        let clock = Clock::new(sim, judge);
        let clients = Clients::new(sim, core.as_deref().unwrap_or_default(), clock.now);
        Watch { clock, clients, has_core: core.is_some(), last_fault: None, checks: Vec::new() }
    }

    /// Begins a phase with the checks that have these indices.
    pub(in crate::run) fn add(&mut self, sim: &mut Engine, judge: &mut Judge<'p>, indices: &[usize]) {
        // Checks that were stable under lasting faults only have to show that they survive the repair.
        let is_brief =
            judge.early_verdict != EarlyVerdict::Never || indices.iter().all(|index| judge.has_held(*index));
        self.clock.begin_phase(sim, is_brief);
        self.last_fault = sim.world().last_fault();
        // The checks of the last phase have seen them.
        self.clients.news.clear();
        self.checks.iter().for_each(|check| judge.note_held(check.index));

        for &index in indices {
            let property = judge.property(index);
            if let Some(inconclusive) = self.obstacle(property, sim) {
                judge.decide(index, inconclusive, sim.now());
                continue;
            }

            let start = self.clock.now;
            let watcher: Box<dyn Watcher> =
                match property.kind().expect("only liveness properties have a phase") {
                    Kind::Converges => Box::new(Converging::new(judge.relapses(index), start)),
                    Kind::LeadsTo(leads_to) => Box::new(Following::new(leads_to, start)),
                    Kind::Progress => Box::new(Serving::new(self.clients.open(sim), start)),
                    Kind::Grows(count) => Box::new(Growing::new(count, start)),
                    Kind::ClientsFinish(finish) => Box::new(Finishing::new(finish, sim.world(), start)),
                    Kind::AtEnd(_) => unreachable!("these have a phase of their own"),
                };
            judge.hand_over(index);
            let stopwatch = Stopwatch::default();
            self.checks.push(Watched { index, property, watcher, holds: false, stopwatch });

            if property.phase() == Some(Phase::Drain) && !property.awaits_clients() {
                sim.stop_clients();
            }
        }
    }

    /// Returns why a property cannot be decided from this state on.
    fn obstacle(&self, property: &Property<'_>, sim: &Engine) -> Option<Decision> {
        let tolerates_faults = property.phase() == Some(Phase::Faults) && !sim.checking.quorums.is_empty();
        match sim.world().lasting_faults() {
            // The last assertions of clients must run in any case.
            _ if property.awaits_clients() => None,
            Some(faults) if !tolerates_faults => Some(inconclusive(Lack::Repair, faults)),
            Some(faults) if !self.has_core => {
                let why = sim.world().why_no_core(&sim.checking.quorums);
                Some(inconclusive(Lack::Repair, format!("{faults}, and {why}")))
            }
            _ => property.unmet_precondition(sim.world()).map(|why| inconclusive(Lack::Precondition, why)),
        }
    }

    /// Shows the current state to all checks. Returns whether one of them has got its verdict.
    pub(in crate::run) fn look(
        &mut self,
        sim: &mut Engine,
        judge: &mut Judge<'p>,
        reference: Reference<'_>,
    ) -> bool {
        if self.checks.iter().any(|check| check.watcher.stops_clients()) {
            sim.stop_clients();
        }

        let pending = || self.checks.iter().filter(|check| !check.holds).map(|check| check.property);
        let awaits_clients = pending().any(Property::awaits_clients);
        let awaits_others = pending().any(|it| !matches!(it.kind(), Some(Kind::LeadsTo(_))));
        let is_disturbed = sim.world().last_fault() != self.last_fault;

        let Watch { clock, clients, checks, .. } = self;
        let before = checks.len();
        checks.retain_mut(|check| {
            let property = check.property;
            let view = View { sim, clock, clients, property, awaits_clients, awaits_others, reference };
            let Some(verdict) = check.look(&view, judge, is_disturbed) else { return true };
            judge.decide(check.index, verdict, sim.now());
            false
        });
        checks.len() < before
    }

    /// Returns whether all checks hold together.
    pub(in crate::run) fn is_stable(&self) -> bool {
        self.checks.iter().all(|check| check.holds)
    }

    /// Counts an event.
    pub(in crate::run) fn advance(&mut self, sim: &mut Engine) {
        self.clock.advance(sim);
        self.clients.advance(sim, self.clock.now);
    }

    /// Ends a watch that [is stable](Self::is_stable).
    pub(in crate::run) fn end(self, judge: &mut Judge<'p>, now: Time) {
        self.checks.iter().for_each(|check| judge.decide(check.index, Decision::Holds, now));
    }
}

impl Watched<'_> {
    /// Returns the verdict, if no later state can change it.
    fn look(&mut self, view: &View<'_>, judge: &mut Judge<'_>, is_disturbed: bool) -> Option<Decision> {
        // Progress has held under load, and cannot be expected without.
        if self.property.is_progress()
            && self.property.phase() != Some(Phase::Drain)
            && view.sim.are_clients_stopped()
        {
            return Some(Decision::Holds);
        }
        if is_disturbed && !self.property.awaits_clients() {
            let too_late = inconclusive(Lack::Repair, "a fault begins after the end of the run");
            return Some(if self.holds { Decision::Holds } else { too_late });
        }

        if self.watcher.is_due(view) || view.clock.is_at_rest() || !self.holds && view.is_spent() {
            let world = view.sim.world();
            let evaluate = || judge.with_memory(self.index, |memory| self.watcher.look(view, memory));
            match self.stopwatch.time(self.property, world, evaluate) {
                None => self.holds = false,
                Some(Decision::Holds) => self.holds = true,
                verdict => return verdict,
            }
        }
        (!self.holds && view.is_spent()).then(|| view.out_of_time())
    }
}

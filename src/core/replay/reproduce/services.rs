//! Shrinks the failures of scenarios with async nodes.
//!
//! Their code unwraps results and waits for other nodes. A missing server, a longer fault or a call that is skipped would fail a
//! correct system at the same line. So each candidate is a run that the sweep could have, and calls are removed by making the
//! violation happen earlier.

use super::Reproduction;
use crate::base::caught::caught;
use crate::base::time::{Duration, Time};
use crate::network::{Address, Fate};
use crate::properties::judge::{CheckKind, Checked};
use crate::properties::property::Phase;
use crate::replay::regressions::{Bounds, EARLIER, Kept};
use crate::replay::shrink::{Mode, Options, Ran, Shrinking, Shrunk, Size, Subject, shrink as minimize};
use crate::run::case::{Base, Case, Failure, FaultInterval};
use crate::run::experiment::{End, Experiment, Stop, Trial};
use crate::run::heard::Heard;
use crate::simulation::Engine;
use crate::sweep::search::is_unsafe;
use crate::world::World;

/// The max number of runs that look for an earlier violation.
const MAX_RUNS: u64 = 400;
/// The percentages of the events after which the first minimization and that search end. The last minimization gets the rest.
const FIRST_STAGE: u64 = 50;
const SECOND_STAGE: u64 = 85;
/// The number of samples that show the range of delays.
const DELAYS: u64 = 1_000;

/// Shrinks a case of a scenario that sets up `sim`. Returns `None` if it does not fail.
pub(in crate::replay) fn shrink(
    reproduction: Reproduction<'_>,
    subject: Subject<'_>,
    case: &Case,
    sim: &Engine,
    shrinking: &Shrinking<'_>,
) -> Option<Shrunk> {
    let Reproduction { experiment, violated } = reproduction;
    let world = sim.world();
    let Ran { failure: target, heard, .. } = subject.spend(case, Mode::Listening);
    let (target, bounds) = (target?, Bounds::of(experiment, case, world));
    let delays = delays(sim, &heard);
    let run = |candidate: &Case, mode| {
        if !is_possible(candidate, case, &bounds, &delays) {
            return Default::default();
        }
        (subject.run)(candidate, mode).only_if(|failure| failure.is_like(&target))
    };

    // An async client may wait for the operations of others, so all keep them.
    let has_clients = world.ids().any(|node| world.is_client(node) && world.is_async(node));
    let phase = if has_clients { Some(Phase::Load) } else { subject.phase };
    let subject = Subject { run: &run, phase, ..subject };

    let before = calls(&heard, &target);
    let best = Best { case: case.clone(), failure: target.clone(), calls: before };
    let mut search = Search { experiment, subject, violated, world, shrinking, best, runs: 0 };
    let budget = shrinking.options.runs;
    let may_shorten = has_clients && is_unsafe(experiment, violated);

    let first = match may_shorten {
        true => search.minimize(budget.div_ceil(2), FIRST_STAGE, Time::MAX)?,
        false => search.minimize(budget, 100, Time::MAX)?,
    };
    let mut last = first.clone();
    if may_shorten {
        search.shorten(&bounds, search.runs + MAX_RUNS.min(budget * 2 / 5));
        if search.best.case != first.case || !first.is_minimal {
            // It has no result if it is cancelled.
            last =
                search.minimize(budget, 100, search.limit()).unwrap_or(Shrunk { is_minimal: false, ..last });
        }
        last.after.clients -= search.remove_clients();
    }

    let Best { case, failure, calls } = search.best;
    let after = Size { faults: case.faults.len(), edits: case.edits.len(), operations: calls, ..last.after };
    let before = Size { operations: before, ..first.before };
    Some(Shrunk { case, failure, before, after, runs: search.runs, is_minimal: last.is_minimal })
}

/// Returns whether the sweep of the `original` case could have a run like `case`. Its network has these `delays`.
fn is_possible(case: &Case, original: &Case, bounds: &Bounds, delays: &[Duration]) -> bool {
    let is_bounded = |interval: &FaultInterval| {
        let lasted =
            |other: &FaultInterval| other.until.is_none() && other.fault.kind() == interval.fault.kind();
        bounds.contain(interval) && (interval.until.is_some() || original.faults.iter().any(lasted))
    };
    let is_usual = match (case.base, delays.first().zip(delays.last())) {
        (Base::Constant(delay), Some((min, max))) => (min..=max).contains(&&delay),
        _ => true,
    };
    case.absent == original.absent
        && case.faults.iter().all(is_bounded)
        && (is_usual || case.base == original.base)
}

/// Returns a sample of the delays on the links that a run has used, in ascending order.
fn delays(sim: &Engine, heard: &Heard) -> Vec<Duration> {
    let mut delays = Vec::new();
    for (number, message) in (1..=DELAYS).zip(heard.messages.iter().cycle()) {
        if let Fate::Arrives { after, .. } = sim.drawn_fate(Address { number, ..message.address }) {
            delays.push(Duration::from_nanos(after));
        }
    }
    delays.sort_unstable();
    delays
}

/// Counts the operations of clients up to a failure.
fn calls(heard: &Heard, failure: &Failure) -> usize {
    let operations = heard.clients.iter().filter_map(|client| heard.operations.get(client));
    operations.flatten().filter(|(_, at)| *at <= failure.time).count()
}

/// The smallest case so far.
struct Best {
    case: Case,
    failure: Failure,
    calls: usize,
}

struct Search<'s> {
    experiment: &'s Experiment<'s>,
    subject: Subject<'s>,
    violated: &'s Checked,
    world: &'s World,
    shrinking: &'s Shrinking<'s>,
    best: Best,
    runs: u64,
}

impl Search<'_> {
    /// Removes and simplifies faults and edits, up to run number `budget` and a `percent` of the events. The violation comes no
    /// later than `limit`.
    fn minimize(&mut self, budget: u64, percent: u64, limit: Time) -> Option<Shrunk> {
        let Search { experiment, subject, violated, runs: spent, .. } = *self;
        let &Shrinking { options, is_stopped, is_cancelled, .. } = self.shrinking;
        let reproduction = Reproduction::new(experiment, violated);
        let run = |case: &Case, mode: Mode| {
            // A history is checked at the end of its run, so a short run rules out most candidates faster.
            let short = Trial { limit, interrupted: Some(is_cancelled), ..reproduction.trial(case) };
            let mut events = 0;
            if limit < Time::MAX && mode != Mode::Listening {
                let ran = reproduction.repeat_trial(&short, mode, &|_| {});
                if ran.failure.is_none() {
                    return ran;
                }
                events = ran.events;
            }

            let ran = (subject.run)(case, mode).only_if(|failure| failure.time <= limit);
            Ran { events: events + ran.events, ..ran }
        };
        let options = Options { runs: budget.saturating_sub(spent), ..options };
        let is_stopped = || subject.budget.has_spent(percent) || is_stopped();

        let shrunk = minimize(&Subject { run: &run, ..subject }, &self.best.case, options, &is_stopped)?;
        let calls = calls(&subject.spend(&shrunk.case, Mode::Listening).heard, &shrunk.failure);
        self.best = Best { case: shrunk.case.clone(), failure: shrunk.failure.clone(), calls };
        self.runs += shrunk.runs;
        Some(shrunk)
    }

    /// Returns the time by which a smaller case fails. It leaves room for rounding.
    fn limit(&self) -> Time {
        let time = self.best.failure.time;
        time + time.since(Time::ZERO) / 20
    }

    /// Tries the faults at earlier events, under the same seed and then under others, up to run number `budget`.
    fn shorten(&mut self, bounds: &Bounds, budget: u64) {
        let (experiment, name) = (self.experiment, &self.violated.name);
        let Ok(kept) = Kept::new(experiment, &self.best.case, name) else { return };

        // At another time, a target may be another node, and a planned fault is not the user's any more.
        let allowed = experiment.faults.allowed(self.world);
        let is_planned = |interval: &FaultInterval| {
            experiment.faults.plan.iter().any(|it| it.fault.kind() == interval.fault.kind())
        };
        if kept.case.faults.iter().any(|interval| !allowed.permits(&interval.fault) || is_planned(interval)) {
            return;
        }

        for (attempt, percent) in (0..budget).zip(EARLIER.into_iter().cycle()) {
            let is_spent = self.runs >= budget || self.subject.budget.has_spent(SECOND_STAGE);
            if is_spent || self.best.calls <= 1 || (self.shrinking.is_stopped)() {
                return;
            }
            let other = kept.case.seed.wrapping_mul(1_000).wrapping_add(attempt);
            let seed = if attempt < EARLIER.len() as u64 { kept.case.seed } else { other };
            if seed != kept.case.seed && !self.allows(seed) {
                continue;
            }

            let (events, is_cancelled) = (self.subject.budget, self.shrinking.is_cancelled);
            let count = || {
                events.spend(1);
                is_cancelled()
            };
            let interrupted = Some(&count as _);
            let trial = Trial { stop: Stop::At(name), limit: self.limit(), interrupted, ..Trial::of(seed) };
            if let Some(case) = kept.run_earlier(experiment, bounds, percent, &trial, &mut self.runs) {
                let ran = self.subject.spend(&case, Mode::Listening);
                self.offer(case, (ran.failure, ran.heard), self.best.calls - 1);
            }
        }
    }

    /// Returns whether a case can change to this seed. The failure file of a command has only one.
    fn allows(&self, seed: u64) -> bool {
        let names = |world: &World| Vec::from_iter(world.ids().map(|node| world.name(node).to_string()));
        matches!(self.experiment.end, End::Settled { .. })
            && caught(|| names((self.experiment.scenario)(seed).world())) == Ok(names(self.world))
    }

    /// Removes whole clients, and returns how many. Only a consistency guarantee is known to hold for every workload.
    fn remove_clients(&mut self) -> usize {
        let Search { experiment, violated, world, .. } = *self;
        if violated.when != CheckKind::History {
            return 0;
        }

        let known = self.best.case.absent.len();
        for client in world.ids().filter(|node| world.is_client(*node)) {
            if self.runs + 2 > self.shrinking.options.runs || (self.shrinking.is_stopped)() {
                break;
            }
            let mut case = self.best.case.clone();
            case.absent.insert(client);

            // Another client may depend on this one.
            let run = experiment.run_with_ids(&Trial::case(&case), &mut Engine::detach_all);
            self.runs += 1;
            if run.is_ok_and(|(_, checks)| checks.iter().all(|it| it.holds() || it.name == violated.name)) {
                let run = Reproduction::new(experiment, violated).repeat(&case, true);
                self.offer(case, run, self.best.calls);
            }
        }
        self.best.case.absent.len() - known
    }

    /// Keeps a case if its run has failed in the same way, in time, and after at most `max` calls.
    fn offer(&mut self, case: Case, (failure, heard): (Option<Failure>, Heard), max: usize) {
        self.runs += 1;
        let Some(failure) = failure else { return };
        let calls = calls(&heard, &failure);
        if calls <= max && failure.time <= self.limit() && failure.is_like(&self.best.failure) {
            self.best = Best { case, failure, calls };
        }
    }
}

//! The timed runs of the strategies: how they are interrupted, and what becomes of a violation that one of them shows.

use super::remark::Remark;
use crate::base::caught::caught;
use crate::base::sorted::Map;
use crate::properties::judge::Checked;
use crate::properties::property::{Property, When};
use crate::run::case::Case;
use crate::run::experiment::{Experiment, NO_PANIC, Run, Stop, Trial};
use crate::simulation::Engine;
use crate::sweep::seeds::first_failing;
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

/// Returns whether the search goes on. Once it is false, it stays so.
pub(crate) type GoesOn<'g> = &'g (dyn Fn() -> bool + Sync);

/// A run, and the check that it violates.
pub(super) type Seen = (Case, Checked);

/// A run asks whether it goes on after so many events, because that may read a clock.
const EVENTS_PER_POLL: u64 = 256;
/// A violation counts as deterministic if it repeats so many times.
const REPEATS: usize = 10;

/// The caller of a search strategy.
#[derive(Clone, Copy)]
pub(crate) struct Caller<'c> {
    pub(crate) threads: usize,
    pub(crate) goes_on: GoesOn<'c>,
    pub(crate) say: &'c dyn Fn(Remark),
}

impl<'c> Caller<'c> {
    pub(crate) fn printing(threads: usize, goes_on: GoesOn<'c>) -> Self {
        Caller { threads, goes_on, say: &|why| eprintln!("netsplit: {why}") }
    }
}

/// Counts the events of one run, and ends it when the search ends.
pub(crate) struct Watchdog<'g> {
    goes_on: GoesOn<'g>,
    events: AtomicU64,
    has_fired: AtomicBool,
}

impl<'g> Watchdog<'g> {
    pub(crate) fn new(goes_on: GoesOn<'g>) -> Self {
        Watchdog { goes_on, events: AtomicU64::new(0), has_fired: AtomicBool::new(false) }
    }

    /// Counts an event. Returns whether the run must end.
    #[inline]
    pub(crate) fn tick(&self) -> bool {
        // A run has one thread, so it needs no atomic increment.
        let events = self.events() + 1;
        self.events.store(events, Relaxed);

        if events.is_multiple_of(EVENTS_PER_POLL) && !(self.goes_on)() {
            self.has_fired.store(true, Relaxed);
        }
        self.has_fired()
    }

    /// Returns [`tick`](Self::tick) for a generic caller, whose own closure would be compiled in a crate that is not optimized.
    #[inline(never)]
    pub(crate) fn ticker(&self) -> Box<dyn Fn() -> bool + Sync + '_> {
        Box::new(|| self.tick())
    }

    pub(crate) fn events(&self) -> u64 {
        self.events.load(Relaxed)
    }

    pub(crate) fn has_fired(&self) -> bool {
        self.has_fired.load(Relaxed)
    }

    /// Runs a trial. Returns `None` if it is interrupted or cannot be set up.
    pub(crate) fn run(
        &self,
        experiment: &Experiment<'_>,
        trial: &Trial<'_>,
        observe: &mut dyn FnMut(&mut Engine),
    ) -> Option<Run> {
        let run = experiment.run(&Trial { interrupted: Some(&|| self.tick()), ..*trial }, observe);
        run.ok().filter(|_| !self.has_fired())
    }
}

/// A strategy that samples runs, and cuts them short to save time.
pub(crate) trait Sampler: Sync {
    /// Takes the run of a seed. Returns its violation.
    fn sample(&self, seed: u64, goes_on: GoesOn<'_>) -> Option<Seen>;

    /// Returns a case whose complete run shows the violation of a sample.
    fn confirm(&self, seen: &Seen, goes_on: GoesOn<'_>) -> Option<Seen>;

    /// Returns the violation of the lowest seed that has one.
    ///
    /// A deterministic violation may be due to the cut: a later write can make a history sequentially consistent, and a checker
    /// can give up on open operations. So it needs a complete run. One that does not repeat is returned as it was seen.
    fn first_violation(&self, mut seeds: Range<u64>, caller: Caller<'_>) -> Option<Seen> {
        let Caller { threads, goes_on, say } = caller;
        let violations = Mutex::new(Map::new());
        let lock = || violations.lock().expect("nothing panics while it is locked");
        loop {
            let fails = |task| {
                let seed = seeds.start + task;
                let Some(seen) = self.sample(seed, goes_on) else { return false };
                lock().entry(seed).or_insert(seen);
                true
            };
            first_failing(seeds.end - seeds.start, threads, goes_on, &fails);
            let (seed, seen) = lock().pop_first()?;

            if let Some(confirmed) = self.confirm(&seen, goes_on) {
                return Some(confirmed);
            }
            if is_flaky(&seen.1, goes_on, &|| Some(self.sample(seed, goes_on)?.1)) {
                return Some(seen);
            }
            // There was no time to confirm it, but a violated state does not depend on the rest of its run.
            if !goes_on() && seen.1.must_hold(When::Always) {
                return Some(seen);
            }

            say(Remark::Unconfirmed { check: seen.1.name });
            seeds.start = seed + 1;
        }
    }
}

/// Returns whether some repetition of a run lacks its violation. An interrupted one does not count.
pub(super) fn is_flaky(
    violated: &Checked,
    goes_on: GoesOn<'_>,
    repeat: &dyn Fn() -> Option<Checked>,
) -> bool {
    let time = |check: &Checked| check.breach.as_ref().map(|breach| breach.at);
    let is_same = |again: Checked| again.name == violated.name && time(&again) == time(violated);
    (0..REPEATS).take_while(|_| goes_on()).any(|_| !repeat().is_some_and(is_same)) && goes_on()
}

/// Returns whether `check` is violated, and must hold at every moment. A run that was cut short says nothing about the others.
pub(crate) fn is_unsafe(experiment: &Experiment<'_>, check: &Checked) -> bool {
    let mut properties = experiment.properties.iter().filter(|it| it.when != When::EventuallyAfterHeal);
    !check.holds()
        && (check.name == NO_PANIC
            || check.must_hold(When::Always) && properties.any(|it| check.is_about(&it.name))
            || experiment.promises.iter().any(|it| it.holds_before() && it.name() == check.name))
}

/// Returns the verdict on the check called `name`, if a run of this case violates it.
pub(crate) fn violated_by(
    experiment: &Experiment<'_>,
    case: &Case,
    name: &str,
    goes_on: GoesOn<'_>,
) -> Option<Checked> {
    let trial = Trial { stop: Stop::At(name), ..Trial::case(case) };
    let run = Watchdog::new(goes_on).run(experiment, &trial, &mut Engine::detach_all)?;
    run.checks.into_iter().find(|check| !check.holds() && check.name == name)
}

/// Returns the properties that must hold in every state, without those that read the time.
pub(super) fn timeless<'e>(experiment: &'e Experiment<'e>, sim: &Engine) -> Vec<&'e Property<'e>> {
    let mut world = sim.world().clone();
    world.forget_time();
    let always = experiment.properties.iter().filter(|property| property.when == When::Always);
    always.filter(|property| !property.reads_time(&world)).collect()
}

/// Returns whether a property is about liveness, and must hold however late messages are.
pub(super) fn is_patient(property: &Property<'_>) -> bool {
    property.liveness.is_some() && !property.is_at_end() && property.limit().is_none()
}

/// The names of the checks that must hold however late messages are.
pub(super) struct Timeless(Vec<String>);

impl Timeless {
    pub(super) fn of(experiment: &Experiment<'_>) -> Option<Timeless> {
        let sim = caught(|| (experiment.scenario)(0)).ok()?;
        let patient = experiment.properties.iter().filter(|it| is_patient(it));
        let properties = timeless(experiment, &sim).into_iter().chain(patient).map(|it| &*it.name);
        let promises = experiment.promises.iter().filter(|it| it.holds_before()).map(|it| it.name());
        Some(Timeless(properties.chain(promises).chain([NO_PANIC]).map(str::to_string).collect()))
    }

    pub(super) fn contains(&self, check: &Checked) -> bool {
        self.0.iter().any(|name| check.is_about(name))
    }
}

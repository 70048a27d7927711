//! Notices a run whose handler does not return.
//!
//! A thread cannot be ended from outside, and the handler may only be slow. So the run goes on, and no verdict depends on this.

use crate::base::time::{Duration, Time};
use crate::faults::fault::{Edit, FaultPlan};
use crate::run::case::{Case, FaultInterval};
use crate::run::experiment::{Faults, Trial};
use crate::simulation::Engine;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError, Weak};
use std::thread;

/// A step is reported after so many seconds. They are counted one by one, so the time in a debugger does not count.
pub(crate) const SECONDS: u32 = 3;

/// Receives a run that hangs, and the simulated time before its last step.
pub(crate) type OnHang = Box<dyn Fn(&Subject, Time) + Send + Sync>;

/// The signs of life of one run, which a thread in the background watches.
pub(crate) struct Pulse {
    on_hang: Arc<OnHang>,
    subject: Mutex<Subject>,
    /// The faults and repairs that a walk has added to the case.
    added: Mutex<FaultPlan>,
    /// The starts and the ends of steps. The count is odd during a step.
    beats: AtomicU64,
    /// The simulated time before that step, in nanoseconds.
    time: AtomicU64,
}

#[derive(Clone)]
pub(crate) enum Subject {
    SetUp(u64),
    Seed(u64),
    Case {
        case: Case,
        healed: Time,
    },
    #[cfg(feature = "explorer")]
    ExhaustiveSearch,
}

struct Watched {
    pulse: Weak<Pulse>,
    beats: u64,
    /// The seconds since the last beat.
    seconds: u32,
}

static WATCHED: Mutex<Vec<Watched>> = Mutex::new(Vec::new());

impl Pulse {
    /// Watches a run until the result is dropped, if it belongs to a Rust test.
    pub(crate) fn of_run(sim: &Engine, trial: &Trial<'_>, healed: Time) -> Option<Arc<Pulse>> {
        let on_hang = on_hang_of(sim)?;
        let subject = match trial.faults {
            Faults::Scheduled => Subject::Seed(trial.seed),
            Faults::Plan(plan) => Subject::Case { case: Case::new(trial.seed, plan, &[]), healed },
            Faults::Case(case) => Subject::Case { case: case.clone(), healed },
        };
        Some(Pulse::watch(on_hang, subject))
    }

    pub(crate) fn of_set_up(on_hang: Arc<OnHang>, seed: u64) -> Arc<Pulse> {
        let pulse = Pulse::watch(on_hang, Subject::SetUp(seed));
        pulse.begin_step(Time::ZERO);
        pulse
    }

    #[cfg(feature = "explorer")]
    pub(crate) fn of_search(sim: &Engine) -> Option<Arc<Pulse>> {
        let pulse = Pulse::watch(on_hang_of(sim)?, Subject::ExhaustiveSearch);
        pulse.begin_step(Time::ZERO);
        Some(pulse)
    }

    fn watch(on_hang: Arc<OnHang>, subject: Subject) -> Arc<Pulse> {
        static START: Once = Once::new();
        START.call_once(|| _ = thread::Builder::new().spawn(monitor));

        let subject = Mutex::new(subject);
        let added = Mutex::default();
        let pulse = Arc::new(Pulse { on_hang, subject, added, beats: 0.into(), time: 0.into() });
        let mut watched = lock(&WATCHED);
        watched.retain(|it| it.pulse.strong_count() > 0);
        watched.push(Watched { pulse: Arc::downgrade(&pulse), beats: 0, seconds: 0 });
        pulse
    }

    #[inline]
    pub(crate) fn begin_step(&self, now: Time) {
        // A run has one thread, so it needs no atomic increment.
        self.beats.store((self.beats.load(Relaxed) + 1) | 1, Relaxed);
        self.time.store(now.as_nanoseconds(), Relaxed);
    }

    #[inline]
    pub(super) fn end_step(&self) {
        self.beats.store(self.beats.load(Relaxed) + 1, Relaxed);
    }

    /// Adds the new `faults` of a walk, and those of its `edits` that are new.
    pub(crate) fn follow(&self, faults: &FaultPlan, edits: &[Edit]) {
        lock(&self.added).extend(faults);
        if let Subject::Case { case, .. } = &mut *lock(&self.subject) {
            case.edits.extend_from_slice(&edits[case.edits.len()..]);
        }
    }

    fn report(&self) {
        let mut subject = lock(&self.subject).clone();
        if let Subject::Case { case, .. } = &mut subject {
            case.faults.extend(FaultInterval::of(&lock(&self.added)));
        }
        (self.on_hang)(&subject, Time::from_nanoseconds(self.time.load(Relaxed)));
    }
}

fn on_hang_of(sim: &Engine) -> Option<Arc<OnHang>> {
    let on_hang = sim.checking.attachment.clone()?;
    // The turns of programs may take long, and their kernel ends those that spin.
    if sim.programs().are_costly {
        return None;
    }
    on_hang.downcast().ok()
}

fn monitor() {
    loop {
        #[allow(clippy::disallowed_methods, reason = "a handler hangs in real time")]
        thread::sleep(Duration::from_secs(1));

        let mut hung = Vec::new();
        for watched in lock(&WATCHED).iter_mut() {
            let Some(pulse) = watched.pulse.upgrade() else { continue };
            let beats = pulse.beats.load(Relaxed);
            let is_same_step = beats == watched.beats && beats % 2 == 1;
            watched.seconds = if is_same_step { watched.seconds + 1 } else { 0 };
            watched.beats = beats;
            if watched.seconds == SECONDS {
                hung.push(pulse);
            }
        }
        for pulse in hung {
            pulse.report();
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

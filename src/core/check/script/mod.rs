//! Scripts: tests that tell a run step by step. This file has their time, and each of its modules one kind of step.

mod faults;
mod messages;
mod nodes;
mod requests;

use super::experiment::{End, Experiment};
use crate::base::time::{Duration, Time, format_span, seconds};
use crate::network::Address;
use crate::simulation::{Engine, Observed};
use crate::world::World;
use requests::Answers;
use std::fmt;
use std::sync::Arc;

/// The code of a script.
#[doc(hidden)]
pub type Steps = Arc<dyn Fn(&mut Script<'_>) + Send + Sync>;

/// Runs a simulation under its checks.
pub(super) trait Stepper {
    fn engine(&self) -> &Engine;
    fn engine_mut(&mut self) -> &mut Engine;
    /// Handles the next event if it is due by `end`. Returns whether there was one.
    fn step_before(&mut self, end: Time) -> bool;
}

/// A run that a test tells step by step. See [Test a scenario](crate::guide::stories).
///
/// A step that names something unknown, or matches nothing, panics at its line.
pub struct Script<'r> {
    stepper: &'r mut dyn Stepper,
    timeout: Duration,
    answers: Observed<Answers>,
    /// The messages of [`send`](Self::send).
    sent: Vec<Address>,
}

impl fmt::Debug for Script<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Script").field("engine", self.stepper.engine()).finish_non_exhaustive()
    }
}

impl Experiment<'_> {
    /// Begins each run with a script. Unless it `goes_on`, only the liveness phases follow.
    #[must_use]
    pub fn with_script(mut self, steps: Steps, goes_on: bool) -> Self {
        let set_up = self.scenario;
        let targets = self.faults.targets.clone();
        let steps = Arc::new(steps);
        self.scenario = Box::new(move |seed| {
            let mut sim = set_up(seed);
            assert!(!sim.stepped, "the set-up runs the simulation; move these steps into the script");
            targets.iter().for_each(|(name, find)| sim.add_target(name, Arc::new(*find)));
            sim.set_script(steps.clone());
            sim
        });

        if !goes_on {
            let (End::At(end) | End::Settled { heal: end, .. }) = &mut self.end;
            *end = Time::ZERO;
        }
        self
    }
}

impl Script<'_> {
    pub(super) fn play(stepper: &mut dyn Stepper) {
        let sim = stepper.engine_mut();
        let steps = sim.stage().script.downcast_ref::<Steps>().expect("a stage has steps").clone();
        let answers = sim.observe(Answers::default());
        let mut script = Script { stepper, timeout: seconds(10), answers, sent: Vec::new() };

        // The nodes start. Without delays, anything more would leave no time to hold their first messages.
        for node in script.world().ids() {
            script.advance(script.now(), &mut |sim| !sim.is_starting(node));
        }

        script.sim().stage().is_acting = true;
        steps(&mut script);
        script.end_messages();
        script.sim().end_script();
    }

    /// Returns the simulated time.
    pub fn now(&self) -> Time {
        self.stepper.engine().now()
    }

    /// Sets how long later steps wait for an event, a condition, a message or an answer. Ten simulated seconds by default.
    pub fn set_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout;
    }

    /// Lets simulated time pass.
    pub fn wait(&mut self, duration: Duration) {
        let end = self.now() + duration;
        while self.step(end) {}

        let rest = end - self.now();
        self.sim().run_for(rest);
    }

    /// Runs until an [event](crate::guide::faults#at-an-event) has happened, counting from now:
    /// `run.until("coordinator receives Prepared #2")`.
    #[track_caller]
    pub fn until(&mut self, event: &str) {
        let resolved = self.resolve_targets(event);
        or_fail(event, self.sim().push_awaited(&resolved));
        self.try_wait(&mut |sim| sim.has_awaited_occurred());

        let due = self.sim().pop_awaited().map_err(|why| format!("{}, {why}", self.within()));
        // A cue is due a nanosecond after its event, unless it says `later`.
        let delay = or_fail(event, due) - self.now();
        if delay > Duration::from_nanos(1) {
            self.wait(delay);
        }
    }

    /// Runs until a condition holds, which it may do already.
    #[track_caller]
    pub fn wait_until(&mut self, mut condition: impl FnMut(&World) -> bool) {
        let holds = self.try_wait(&mut |sim| condition(sim.world()));
        assert!(holds, "{}, the condition never holds,", self.within());
    }

    fn sim(&mut self) -> &mut Engine {
        self.stepper.engine_mut()
    }

    fn within(&self) -> String {
        format!("within the timeout of {}", format_span(self.timeout))
    }

    /// Runs until `is_done` or the timeout. Returns whether it is done.
    fn try_wait(&mut self, is_done: &mut dyn FnMut(&mut Engine) -> bool) -> bool {
        self.advance(self.now() + self.timeout, is_done)
    }

    fn advance(&mut self, end: Time, is_done: &mut dyn FnMut(&mut Engine) -> bool) -> bool {
        while !is_done(self.sim()) {
            if !self.step(end) {
                return false;
            }
        }
        true
    }

    fn step(&mut self, end: Time) -> bool {
        self.sim().stage().is_acting = false;
        let has_event = self.stepper.step_before(end);
        self.sim().stage().is_acting = true;
        has_event
    }
}

/// Returns the result of a step with this argument, or panics at its line.
#[track_caller]
fn or_fail<T>(argument: &str, result: Result<T, String>) -> T {
    match result {
        Ok(value) => value,
        Err(problem) => panic!("\"{argument}\": {problem},"),
    }
}

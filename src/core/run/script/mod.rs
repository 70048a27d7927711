//! Scripts: tests that tell a run step by step. This file has their time, and each of its modules one kind of step.

mod events;
mod faults;
mod log;
mod messages;
mod nodes;
mod probe;
mod report;
mod requests;

#[cfg(feature = "plot")]
pub(crate) use events::Matched;
pub use faults::{Applied, read_faults_with};
pub(crate) use report::Listing;

use super::experiment::{End, Experiment};
use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::time::{Duration, Time, format_span, seconds};
use crate::network::Address;
use crate::properties::property::Answer;
use crate::simulation::observers::number_writes_in_order;
use crate::simulation::{Engine, Observed};
use crate::world::World;
use faults::ReadFaults;
use log::{Event, Log};
use requests::Answers;
use std::fmt;
use std::panic::Location;
use std::sync::Arc;

/// The code of a script.
pub type Steps = Arc<dyn Fn(&mut Script<'_>) + Send + Sync>;

/// The fact that a step has begun.
#[derive(Clone, Debug, Hash)]
pub(crate) struct StepBegins {
    /// Whether it does something, or waits for an event. The steps before the first such one only wait for the start-up.
    pub(crate) acts: bool,
}

/// The fact that a [part](Script::part) has begun, with its caption.
#[derive(Clone, Debug, Hash)]
pub(crate) struct PartBegins(pub(crate) String);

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
    log: Observed<Log>,
    /// The sends and writes that the event of the previous step has caused, unless the run has gone on since.
    effects: Vec<Event>,
    /// The event that `@node`, `@sender` and `@receiver` refer to.
    last_event: Option<Event>,
    read_faults: Option<ReadFaults>,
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
        let steps = Arc::new(steps);
        let staged = move |seed| {
            let mut sim = set_up(seed);
            assert!(!sim.stepped, "the set-up runs the simulation; move these steps into the script");
            sim.set_script(steps.clone());
            number_writes_in_order(&mut sim);
            sim
        };
        self.scenario = Box::new(move |seed| probe::set_up(&|| staged(seed)));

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
        let log = sim.observe(Log::default());
        let names = sim.stage().names.clone();
        let mut script = Script {
            stepper,
            timeout: seconds(10),
            answers,
            sent: Vec::new(),
            log,
            effects: Vec::new(),
            last_event: None,
            read_faults: None,
        };

        // The nodes start. Without delays, anything more would leave no time to hold their first messages.
        for node in script.world().ids() {
            script.advance(script.now(), &mut |sim| !sim.is_starting(node));
        }

        script.sim().stage().is_acting = true;
        names.scope_in_run(|| steps(&mut script));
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
    #[track_caller]
    pub fn wait(&mut self, duration: Duration) {
        self.begin_step(format!("wait({})", format_span(duration)), false);
        self.pass_time(self.now() + duration);
    }

    /// Runs until a condition holds, which it may do already. Like a property, it returns `bool`, or a `Result` with a reason.
    #[track_caller]
    pub fn wait_until<A: Answer>(&mut self, mut condition: impl FnMut(&World) -> A) {
        self.await_condition(&mut |world| condition(world).into_result());
    }

    #[track_caller]
    fn await_condition(&mut self, condition: &mut dyn FnMut(&World) -> Result<(), String>) {
        self.begin_step("wait_until(..)".to_string(), false);
        let mut why = String::new();
        let holds = self.try_wait(&mut |sim| condition(sim.world()).map_err(|reason| why = reason).is_ok());

        let why = if why.is_empty() { "the condition never holds" } else { &why };
        assert!(holds, "{}, {why},", self.within());
    }

    /// Begins a part of the story. Reports and diagrams show its caption, and a diagram can be of one part.
    #[track_caller]
    pub fn part(&mut self, caption: &str) {
        self.sim().record_fact(NodeId::new(0), &PartBegins(caption.to_string()));
        self.begin_step(format!("part({caption:?})"), true);
    }

    /// Makes reports list the next steps as one, with this text, if they come from the same call. For your own step, which is a function
    /// with `#[track_caller]` that calls others.
    #[track_caller]
    pub fn name_step(&mut self, text: &str) {
        let now = self.now();
        self.log_mut().begin_named(Location::caller(), text, now);
    }

    /// Adds a step to the log. See [`StepBegins`].
    #[track_caller]
    fn begin_step(&mut self, text: String, acts: bool) {
        let now = self.now();
        self.log_mut().begin(Location::caller(), text, now);
        self.sim().record_fact(NodeId::new(0), &StepBegins { acts });
    }

    fn pass_time(&mut self, end: Time) {
        while self.step(end) {
            self.log_mut().close_events();
        }

        let rest = end - self.now();
        self.sim().run_for(rest);
    }

    fn log(&self) -> &Log {
        self.stepper.engine().observer(self.log)
    }

    fn log_mut(&mut self) -> &mut Log {
        self.stepper.engine_mut().observer_mut(self.log)
    }

    fn sim(&mut self) -> &mut Engine {
        self.stepper.engine_mut()
    }

    fn within(&self) -> String {
        format!("within the timeout of {}", format_span(self.timeout))
    }

    /// Runs until `is_done` or the timeout. Returns whether it is done.
    fn try_wait(&mut self, is_done: &mut dyn FnMut(&mut Engine) -> bool) -> bool {
        let is_done = self.advance(self.now() + self.timeout, is_done);
        if let Some(step) = self.log_mut().steps.last_mut() {
            step.has_timed_out = !is_done;
        }
        is_done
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
        self.effects.clear();
        self.sim().stage().is_acting = false;
        // Handlers never see names.
        let has_event = Names::default().scope_in_run(|| self.stepper.step_before(end));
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

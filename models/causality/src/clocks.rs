//! Logical clocks: Lamport's, which keep to what happened before, and vector clocks, which tell it.
//!
//! Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System" (CACM 1978). One event *happened before* another if
//! both are at the same process, in this order; if one sends a message and the other receives it; or if a chain of such steps leads
//! from one to the other. Otherwise they are *concurrent*. Nobody can tell from inside of the system which was first.
//!
//! ```text
//! process-0   1 ──────────── 2 ─────────────────── 5      a Lamport clock: later causes, greater times
//!              \                                  /
//! process-1     \──── 2 ──── 3 ──────────────── 4
//! ```
//!
//! *IR1:* a process increments its clock between two events. *IR2:* a message has the time of its sender, and its receiver sets its
//! own clock to a later one. So what happened before has a smaller time. The reverse is not true: 2 and 3 above may be concurrent.
//!
//! A *vector clock* has a number for each process: how many of its events happened before (Fidge, 1988; Mattern, 1989). One event
//! happened before another if, and only if, none of its numbers is greater. It costs a number for each process in each message.
//!
//! Each message has the time of day, too. If the clocks on the wall differ by more than a message takes, it seems to arrive before it
//! was sent.

use netsplit::check::Property;
use netsplit::distribution::{Distribution, exponential};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit::simulation::Checkpoint;
use netsplit_scenario::model::{Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};

/// The gauge with the number of messages that have arrived before they were sent, by the clocks on the wall.
pub const TOO_EARLY: &str = "received before they were sent";

/// A message, with the clocks of its sender.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct Message {
    /// Lamport's clock.
    time: u64,
    /// The vector clock.
    vector: Vec<u64>,
    /// The time of day in nanoseconds.
    wall: u64,
}

/// A process that sends messages to the others.
#[derive(Clone, Debug, Hash)]
pub struct Clocks {
    time: u64,
    /// By process. Its own entry is the number of its events.
    vector: Vec<u64>,
    /// The last event, if it was the arrival of a message: who has sent that, and in which of its events.
    cause: Option<(NodeId, u64)>,
    too_early: u64,
    interval: Distribution,
    keeps_own_time: bool,
    is_out: bool,
}

impl Clocks {
    /// IR1, and IR2 if the event is the arrival of a message.
    fn count(&mut self, own: NodeId, heard: Option<(NodeId, &Message)>) {
        if let Some((_, message)) = heard {
            if !self.keeps_own_time {
                self.time = self.time.max(message.time);
            }
            self.vector.iter_mut().zip(&message.vector).for_each(|(own, heard)| *own = (*own).max(*heard));
        }
        self.time += 1;
        self.vector[own.index()] += 1;
        self.cause = heard.map(|(from, message)| (from, message.vector[from.index()]));
    }
}

impl Process for Clocks {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        let wait = ctx.sample(&self.interval);
        ctx.set_timer((), wait);
    }

    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        if ctx.is_draining() {
            return;
        }

        self.count(ctx.id(), None);
        let others = self.vector.len() as u32 - 1;
        let to = (ctx.id().index() + 1 + ctx.choose(others) as usize) % self.vector.len();
        let wall = ctx.now().as_nanoseconds();
        ctx.send(NodeId::new(to), Message { time: self.time, vector: self.vector.clone(), wall });
        self.on_start(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        if self.is_out {
            return;
        }
        self.count(ctx.id(), Some((from, &message)));
        if message.wall > ctx.now().as_nanoseconds() {
            self.too_early += 1;
            ctx.durable_gauge(TOO_EARLY, self.too_early);
        }
    }

    /// It has forgotten its clocks, and takes no further part.
    fn on_restart(&mut self, _: &mut Context<Self>) {
        self.is_out = true;
    }
}

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A receiver counts the arrival with its own clock alone.
    KeepsOwnTime,
}

netsplit_scenario::parameters! {
    /// The parameters of [`LogicalClocks`].
    pub struct Parameters {
        /// number of processes
        processes: usize = 4,
        /// time between two messages of a process
        interval: Distribution = exponential(milliseconds(200)),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

/// Logical clocks; see the [module](self).
#[derive(Clone, Copy, Debug)]
pub struct LogicalClocks;

/// What is known of an event: its Lamport time, and the events that happened before it, counted from the messages alone.
#[derive(Clone, Debug, Default, Hash)]
struct Event {
    time: u64,
    before: Vec<u64>,
}

/// All events, by process and number.
#[derive(Clone, Debug, Default, Hash)]
struct History {
    events: Map<(NodeId, u64), Event>,
    seen: Checkpoint,
}

impl History {
    /// Adds the last events, and passes each on to `check` with its process and what caused it.
    fn follow(
        &mut self,
        world: &World,
        check: impl Fn(&Clocks, &Event, &[(NodeId, u64)], &History) -> Result<(), String>,
    ) -> Result<(), String> {
        for node in world.changed::<Clocks>(&mut self.seen) {
            let Some(process) = world.get::<Clocks>(node) else { continue };
            let (id, number) = (node.id(), process.vector[node.id().index()]);
            if number == 0 || self.events.contains_key(&(id, number)) {
                continue;
            }
            let causes: Vec<(NodeId, u64)> =
                (number > 1).then_some((id, number - 1)).into_iter().chain(process.cause).collect();
            let mut before = vec![0; process.vector.len()];
            for cause in causes.iter().filter_map(|cause| self.events.get(cause)) {
                before.iter_mut().zip(&cause.before).for_each(|(all, more)| *all = (*all).max(*more));
            }
            before[id.index()] = number;
            let event = Event { time: process.time, before };
            check(process, &event, &causes, self)?;
            self.events.insert((id, number), event);
        }
        Ok(())
    }
}

fn causes_have_smaller_times(history: &mut History, world: &World) -> Result<(), String> {
    history.follow(world, |_, event, causes, history| {
        let time = |cause: &(NodeId, u64)| history.events.get(cause).map_or(0, |cause| cause.time);
        match causes.iter().find(|cause| time(cause) >= event.time) {
            None => Ok(()),
            Some(cause) => {
                let (node, number) = cause;
                let (later, earlier) = (event.time, time(cause));
                Err(format!(
                    "an event has time {later}, but event {number} of {node}, which caused it, has {earlier}"
                ))
            }
        }
    })
}

fn vectors_tell_what_happened_before(history: &mut History, world: &World) -> Result<(), String> {
    history.follow(world, |process, event, _, _| match process.vector == event.before {
        true => Ok(()),
        false => Err(format!("the clock shows {:?}, but {:?} happened before", process.vector, event.before)),
    })
}

fn news_spread() -> Property<'static> {
    Property::progress_of("processes hear of each other's events", |world| {
        world.each::<Clocks>().filter_map(|process| process.cause).map(|(_, event)| event).max().unwrap_or(0)
    })
    .exercised_if(|world| match world.each::<Clocks>().filter(|process| !process.is_out).count() {
        0 | 1 => Err("fewer than two processes have never crashed".to_string()),
        _ => Ok(()),
    })
}

impl Model for LogicalClocks {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "logical-clocks";
    const TITLE: &'static str = "logical clocks";
    const ABOUT: &'static str = "Lamport clocks and vector clocks, compared with wall clocks";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        let Parameters { processes, interval, mistake } = parameters;
        crate::validate_count("processes", *processes, crate::MOST_PROCESSES)?;
        if *processes < 2 {
            return Err("processes is 1: expected 2 or more".to_string());
        }
        let mut sim = setup.simulation(seed);
        sim.add_group("process", *processes, |_, all| Clocks {
            time: 0,
            vector: vec![0; all.len()],
            cause: None,
            too_early: 0,
            interval: interval.clone(),
            keeps_own_time: *mistake == Mistake::KeepsOwnTime,
            is_out: false,
        });
        Ok(sim)
    }

    fn anomaly_gauges(&self) -> Vec<&'static str> {
        vec![TOO_EARLY]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        netsplit_models_common::with_optional_liveness([
            Property::always_remembering(
                "what happened before has a smaller Lamport time",
                History::default(),
                causes_have_smaller_times,
            ),
            Property::always_remembering(
                "vector clocks tell what happened before",
                History::default(),
                vectors_tell_what_happened_before,
            ),
            news_spread(),
        ])
    }
}

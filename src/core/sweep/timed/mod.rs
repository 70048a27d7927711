//! Converts a path of exhaustive search into a run of the timed simulation: a [`Case`], with a time for each step.
//! (Feature `explorer`.)
//!
//! The search has no time and makes every random choice; the simulation has durations for timers and syncs, and draws
//! choices from its seed. So the path is replayed under one seed after another (`walk.rs`), until the nodes pass
//! through the same states. Then times are assigned to its steps (`times.rs`): messages may take any time, timers fire
//! after their duration, and events that are not on the path must be due after its end. If this is impossible, timers
//! may also fire between the steps of the path, or one clock may be slow. The times are expressed as edits of single
//! messages and as faults, on top of a constant delay.
//!
//! Not every path has such a run: the search lets timers fire in any order, and can deliver a message more than
//! twice. The caller runs each case to check whether it is violated.

mod times;
mod walk;

use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::explorer::Counterexample;
use crate::faults::fault::{Change, Edit, Fault};
use crate::run::case::{Base, Case, FaultInterval};
use crate::simulation::Engine;
use std::fmt;
use std::time::Duration;
use times::{SLOWER, StepOrder};
use walk::{FaultSpan, Sent, Walk};

/// The number of seeds to replay the path with.
const SEEDS: u64 = 20_000;
/// The number of seeds with the right choices after which the search for times gives up.
const TRIES: usize = 20;
/// The minimum times between two steps to try, in nanoseconds.
const GAPS: [i64; 4] = [1_000_000, 100_000, 10_000, 1_000];
/// The delays to try if messages are duplicated, as multiples of the gap. An edit can only set the delay of the copy.
const DELAYS: [i64; 6] = [1, 2, 4, 8, 16, 32];
/// The drift of a slow clock, in parts per million.
const SLOW: i32 = -1_000_000 + 1_000_000 / SLOWER as i32;
/// A delay longer than any run, in nanoseconds: an hour.
const NEVER: i64 = 3_600_000_000_000;

/// Why no timed run was found for a path: the last obstacle on the way to one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Obstacle {
    /// The path is infinite.
    Endless,
    /// The scenario sends messages before the run.
    SentBefore,
    /// No seed makes the random choices of the path.
    Choices,
    /// A message arrives more than twice.
    Repetition,
    /// The durations of timers contradict the order of the steps.
    Timers,
    /// The timers allow the order of the steps, but the durations of syncs do not.
    Syncs,
    /// The timed runs do not violate the property.
    Otherwise,
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Obstacle::Endless => "the path is infinite",
            Obstacle::SentBefore => "the scenario sends messages before the run",
            Obstacle::Choices => "no seed was found that makes the same random choices",
            Obstacle::Repetition => "a message arrives more than twice",
            Obstacle::Timers => "the durations of timers do not allow this order of steps",
            Obstacle::Syncs => "the durations of syncs do not allow this order of steps",
            Obstacle::Otherwise => "the timed run does not violate the property",
        })
    }
}

impl std::error::Error for Obstacle {}

/// Returns a case that takes the steps of `path` in the simulation made by `scenario`, and for which `violates`
/// returns true. Returns the last obstacle if there is none, or when `goes_on` returns false.
pub(super) fn case(
    path: &Counterexample,
    scenario: impl Fn(u64) -> Engine,
    mut violates: impl FnMut(&Case) -> bool,
    goes_on: &dyn Fn() -> bool,
) -> Result<Case, Obstacle> {
    if path.cycle.is_some() {
        return Err(Obstacle::Endless);
    }
    let (mut obstacle, mut tries) = (Obstacle::Choices, 0);
    for seed in (0..SEEDS).take_while(|_| goes_on()) {
        let walk = match Walk::along(&path.trail, scenario(seed)) {
            Ok(walk) => walk,
            Err(Obstacle::Choices) => continue,
            Err(obstacle) => return Err(obstacle),
        };
        for case in cases(&walk).take_while(|_| goes_on()) {
            let case = Case { seed, ..case };
            if violates(&case) {
                return Ok(case);
            }
        }
        obstacle = obstacle.max(walk.times.obstacle());
        tries += 1;
        if tries == TRIES {
            break;
        }
    }
    Err(obstacle)
}

/// Returns cases for a walk, from the strictest order of steps to the loosest; first with correct clocks, and then
/// with each waiting node's clock slow.
fn cases(walk: &Walk) -> impl Iterator<Item = Case> {
    let clocks = [None].into_iter().chain(walk.times.waiting().into_iter().map(Some));
    let orders = [StepOrder::Total, StepOrder::Causal, StepOrder::Open, StepOrder::Loose];
    let attempts = clocks.flat_map(move |slow| orders.map(|order| (order, slow)));
    attempts.flat_map(|(order, slow)| {
        let solution = GAPS.into_iter().find_map(|gap| solve(walk, (order, slow), gap));
        let Some((times, delay)) = solution else { return Vec::new() };
        let mut cases = vec![to_case(walk, &times, delay)];
        if matches!(order, StepOrder::Open | StepOrder::Loose) && delay.is_none() {
            // Also without any message from the nodes that go on after the path.
            cases.push(to_case(walk, &times, Some(NEVER)));
        }
        if let Some(node) = slow {
            let fault = Fault::DriftClock { node, parts_per_million: SLOW };
            let drift = FaultInterval { at: Time::ZERO, until: None, fault };
            cases.iter_mut().for_each(|case| case.faults.insert(0, drift.clone()));
        }
        cases
    })
}

/// Returns times for the steps, and the delay of all messages if any are duplicated.
fn solve(walk: &Walk, order: (StepOrder, Option<NodeId>), gap: i64) -> Option<(Vec<i64>, Option<i64>)> {
    let duplicated = || {
        let duplicated = walk.messages.iter().filter(|message| message.arrivals.len() == 2);
        duplicated.map(|message| (message.sent, message.arrivals[0]))
    };
    if duplicated().next().is_none() {
        return Some((walk.times.solve(order, gap, 0, duplicated())?, None));
    }
    let mut delays = DELAYS.into_iter().map(|times| gap * times);
    delays.find_map(|delay| Some((walk.times.solve(order, gap, delay, duplicated())?, Some(delay))))
}

/// Returns the case in which the steps of a walk happen at `times`, in nanoseconds. Its constant delay is `delay`, or else
/// the most frequent delay of the walk; edits change the others.
fn to_case(walk: &Walk, times: &[i64], delay: Option<i64>) -> Case {
    let span = |nanoseconds: i64| Duration::from_nanos(nanoseconds.unsigned_abs());
    let at = |step: usize| Time::ZERO + span(times[step]);
    let delay_of = |message: &Sent| Some(times[*message.arrivals.first()?] - times[message.sent]);
    let mut counts: Map<i64, usize> = Map::new();
    walk.messages.iter().filter_map(delay_of).for_each(|delay| *counts.entry(delay).or_default() += 1);
    let most_frequent = counts.iter().max_by_key(|(delay, count)| (**count, -**delay));
    let usual = delay.or(most_frequent.map(|(delay, _)| *delay)).unwrap_or(GAPS[0]);
    let end = times.iter().copied().max().unwrap_or(0);
    let change = |message: &Sent| match message.arrivals[..] {
        [] if message.is_lost => Some(Change::Drop),
        [] if times[message.sent] + usual > end => None,
        [] => Some(Change::Delay(span(end - times[message.sent]) + Duration::from_secs(1))),
        [_, copy] => Some(Change::Duplicate(span(times[copy] - times[message.sent]))),
        [arrival, ..] => {
            let delay = times[arrival] - times[message.sent];
            (delay != usual).then(|| Change::Delay(span(delay)))
        }
    };
    let edit = |message: &Sent| {
        let (address, kind) = (message.address, Some(walk.kind(message)));
        Some(Edit { address, kind, change: change(message)? })
    };
    let interval = |(from, until, fault): &FaultSpan| FaultInterval {
        at: at(*from),
        until: until.map(at),
        fault: fault.clone(),
    };
    Case {
        base: Base::Constant(span(usual)),
        faults: walk.intervals.iter().map(interval).collect(),
        edits: walk.messages.iter().filter_map(edit).collect(),
        ..Case::default()
    }
}

//! Random walks: runs without time, in which links and clocks have random speeds.
//!
//! Each step delivers any message in flight, or lets the next timer of any node fire. The speeds span three orders of magnitude,
//! and one of them changes from time to time. So a walk has partitions, slow nodes and late messages without planning them. With
//! equal speeds it has none: every message soon arrives.

use super::walk::Walk;
use crate::base::node::NodeId;
use crate::base::random::{Domain, Random, Stream};
use crate::base::time::Time;
use crate::check::experiment::NO_PANIC;
use crate::explorer::PathEvent;
use crate::judging::judge::Judge;
use crate::judging::promise::{Ended, Promise};
use crate::judging::property::Property;
use crate::simulation::Engine;
use std::any::Any;

/// The number of steps of a walk.
pub(crate) const STEPS: u64 = 200;
/// Speeds are powers of two below this one.
const SPEEDS: u64 = 11;
/// The speed at which nodes come back from a sync or a crash. Otherwise, slow ones would be away for most of the walk.
const RETURN: u64 = 1 << (SPEEDS - 1);
/// One speed changes after so many steps, on average.
const STEADY: u64 = 8;
/// A node crashes after one of so many steps, and after one of so many if it writes or has just written: a crash between two writes,
/// or right after them, is what recovery forgets.
const CRASH: u64 = 256;
const CRASH_WRITING: u64 = 16;
/// Walks have fewer crashes than this.
const CRASHES: u64 = 4;

/// What must hold in a walk.
pub(crate) struct Conditions<'c> {
    /// The properties that must always hold.
    pub(crate) properties: Vec<Property<'c>>,
    /// The promises that hold at every moment.
    pub(crate) promises: Vec<Promise<'c>>,
    /// The number of nodes that may be down at once.
    pub(crate) most_down: usize,
}

impl Conditions<'_> {
    /// Returns the names of the properties and the promises.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.properties.iter().map(|property| &*property.name).chain(self.promises.iter().map(Promise::name))
    }
}

/// A walk that violates a condition.
pub(crate) struct Stray {
    /// The name of the condition, or [`NO_PANIC`].
    pub(crate) violated: String,
    pub(crate) steps: Vec<PathEvent>,
}

/// Judges a walk after each step.
struct Watch<'w> {
    conditions: &'w Conditions<'w>,
    judge: Judge<'w>,
}

impl<'w> Watch<'w> {
    /// Starts all nodes. Also returns what is violated then.
    fn start(sim: Engine, conditions: &'w Conditions<'w>) -> Option<(Walk, Self, Option<String>)> {
        let mut walk = Walk::new(sim).ok()?;
        walk.seen = conditions.promises.iter().map(Promise::observer).collect();
        let mut watch = Watch { conditions, judge: Judge::new(&conditions.properties, Time::MAX) };
        let mut nodes = (0..walk.world().count()).map(NodeId::new);
        let panics = nodes.any(|node| walk.start(node).is_err());
        let violated = if panics { Some(NO_PANIC.to_string()) } else { watch.ask(&walk) };
        Some((walk, watch, violated))
    }

    /// Returns the property that the last step has violated.
    fn ask(&mut self, walk: &Walk) -> Option<String> {
        let is_news = self.judge.ask(walk.world(), Time::ZERO);
        let mut names = self.conditions.properties.iter().map(|property| &property.name);
        is_news.then(|| names.find(|name| self.judge.is_violated(name)).cloned()).flatten()
    }

    /// Returns the promise that the whole walk has broken.
    fn conclude(&self, walk: &Walk) -> Option<String> {
        let ended = Ended { world: walk.world(), now: Time::ZERO, healed: Time::ZERO };
        let mut judged = self.conditions.promises.iter().zip(&walk.seen);
        let broken = judged.find(|(promise, seen)| promise.judge(&***seen as &dyn Any, &ended).is_some());
        broken.map(|(promise, _)| promise.name().to_string())
    }
}

/// Takes a random walk. Returns its steps if it violates a condition.
pub(crate) fn wander(sim: Engine, conditions: &Conditions<'_>, number: u64) -> Option<Stray> {
    let random = Random::new(number);
    let stream = &mut Stream::new(&random, Domain::Nemesis, u64::MAX);
    let (mut walk, mut watch, mut violated) = Watch::start(sim, conditions)?;
    let (count, mut steps) = (walk.world().count(), Vec::new());
    let nodes = || (0..count).map(NodeId::new);
    let mut crashes = stream.below(CRASHES);
    // The speed of each clock, and then of each link.
    let mut speeds: Vec<u64> = (0..count * (count + 1)).map(|_| 1 << stream.below(SPEEDS)).collect();
    // The messages in flight, by index.
    let (mut known, mut in_flight) = (0, Vec::new());
    for _ in 0..STEPS {
        if violated.is_some() {
            break;
        }
        in_flight.extend(known..walk.messages.len());
        known = walk.messages.len();
        if stream.below(STEADY) == 0 {
            let changed = stream.below(speeds.len() as u64) as usize;
            speeds[changed] = 1 << stream.below(SPEEDS);
        }
        let clock = |node: NodeId| {
            let world = walk.world();
            match world.is_ready(node) {
                true => walk.next_timer(node).map_or(0, |_| speeds[node.index()]),
                false => RETURN,
            }
        };
        let link = |message: &usize| {
            let address = walk.messages[*message].address;
            let can_arrive = !walk.world().is_syncing(address.to);
            if can_arrive { speeds[count * (address.from.index() + 1) + address.to.index()] } else { 0 }
        };
        let total = nodes().map(clock).sum::<u64>() + in_flight.iter().map(link).sum::<u64>();
        if total == 0 {
            break;
        }
        let mut pick = stream.below(total);
        let mut is_picked = |speed: u64| {
            let is_picked = pick < speed;
            pick = pick.wrapping_sub(speed);
            is_picked
        };
        let mut has_written = false;
        let happened = if let Some(node) = nodes().find(|node| is_picked(clock(*node))) {
            let event = if !walk.world().is_up(node) {
                PathEvent::Restart(node)
            } else if walk.world().is_syncing(node) {
                has_written = true;
                PathEvent::Sync(node)
            } else {
                let slot = walk.next_timer(node).expect("a node that waits for nothing has a timer");
                PathEvent::Fire(node, walk.timer(node, slot).expect("the timer is set"))
            };
            let happened = walk.take(&event, true).expect("the step is possible");
            steps.push(event);
            happened
        } else {
            let place = in_flight.iter().position(|message| is_picked(link(message)));
            let message = in_flight.swap_remove(place.expect("the speeds add up"));
            steps.push(PathEvent::Deliver(walk.fingerprint(message)));
            walk.deliver(message, true)
        };
        let Ok(node) = happened else { return Some(Stray { violated: NO_PANIC.to_string(), steps }) };
        let Some(node) = node else { continue };
        violated = watch.ask(&walk);
        let can_crash = || {
            let world = walk.world();
            let down = world.ids().filter(|other| !world.is_up(*other)).count();
            down < conditions.most_down && world.is_up(node) && !world.is_client(node)
        };
        if violated.is_none() && crashes > 0 && can_crash() {
            has_written |= walk.world().storage(node).unsynced() > 0;
            if stream.below(if has_written { CRASH_WRITING } else { CRASH }) == 0 {
                crashes -= 1;
                let crash = PathEvent::Crash(node);
                let _ = walk.take(&crash, true);
                steps.push(crash);
                violated = watch.ask(&walk);
            }
        }
    }
    violated.or_else(|| watch.conclude(&walk)).map(|violated| Stray { violated, steps })
}

/// Takes these steps, without those that are impossible. Returns the walk and what it violates, with the steps taken.
fn retrace(sim: Engine, conditions: &Conditions<'_>, steps: &[PathEvent]) -> Option<(Walk, Stray)> {
    let (mut walk, mut watch, mut violated) = Watch::start(sim, conditions)?;
    let mut taken = Vec::new();
    for step in steps {
        if violated.is_some() {
            break;
        }
        let Some(Ok(happened)) = walk.can_take(step).then(|| walk.take(step, true)) else { continue };
        taken.push(step.clone());
        violated = if happened.is_err() { Some(NO_PANIC.to_string()) } else { watch.ask(&walk) };
    }
    let violated = violated.or_else(|| watch.conclude(&walk))?;
    walk.end();
    Some((walk, Stray { violated, steps: taken }))
}

/// Leaves out steps while the walk still violates the same condition. Returns `None` if it does not do so twice.
pub(crate) fn shorten(
    scenario: &dyn Fn() -> Engine,
    conditions: &Conditions<'_>,
    Stray { violated, mut steps }: Stray,
) -> Option<(Walk, String)> {
    let fails = |steps: &[PathEvent]| {
        let (walk, stray) = retrace(scenario(), conditions, steps)?;
        (stray.violated == violated).then_some((walk, stray.steps))
    };
    let mut size = steps.len().next_power_of_two() / 2;
    while size > 0 {
        let before = steps.len();
        // From the end, since later steps depend on earlier ones.
        let mut end = steps.len();
        while end > 0 {
            let start = end.saturating_sub(size);
            let less = [&steps[..start], &steps[end..]].concat();
            if let Some((_, taken)) = fails(&less) {
                steps = taken;
            }
            end = start.min(steps.len());
        }
        // Steps that were needed may be so no longer.
        if size > 1 || steps.len() == before {
            size /= 2;
        }
    }
    let (walk, _) = fails(&steps)?;
    Some((walk, violated))
}

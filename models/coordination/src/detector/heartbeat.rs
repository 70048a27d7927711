//! Heartbeats: a monitor suspects a member from which it has heard nothing for too long.
//!
//! The time that the monitor waits is either fixed, or adapts to the network. The second is the φ accrual failure detector
//! (Hayashibara, Défago, Yared and Katayama, "The φ Accrual Failure Detector", SRDS 2004), which Akka uses. It takes the
//! intervals between the last heartbeats for normally distributed, and computes how likely it is that the next one is only late.
//! Cassandra 5 takes them for exponentially distributed, and waits much longer: 18 intervals with its threshold, 8.
//!
//! ```text
//! φ(t) = -log10( P(an interval is longer than t) )
//! ```
//!
//! A threshold φ means that one heartbeat in 10^φ leads to a wrong suspicion. If the network becomes slower or less regular, the
//! detector waits longer.
//!
//! Here the monitor does not compute φ again and again. It knows at each heartbeat when φ will reach the threshold, which is at
//! the mean plus a multiple of the standard deviation, and sets a timer.

use super::SUSPECTED;
use super::parameters::{Detector, HeartbeatMistake, HeartbeatParameters};
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use std::collections::VecDeque;
use std::time::Duration;

/// The gauge with the time in milliseconds after which a member that is silent is suspected, as a mean over all members.
pub const PATIENCE: &str = "time until a crash is detected, ms";

/// "I am alive."
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Heartbeat;

/// A member, which sends heartbeats.
#[derive(Clone, Debug, Hash)]
pub struct Member {
    pub(super) monitor: NodeId,
    pub(super) interval: Duration,
}

impl Process for Member {
    type Message = Heartbeat;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.send(self.monitor, Heartbeat);
        ctx.set_timer((), self.interval);
    }

    fn on_message(&mut self, _: NodeId, _: Heartbeat, _: &mut Context<Self>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.on_start(ctx);
    }
}

/// The number of intervals that the monitor remembers of each member, as in Akka and Cassandra.
const WINDOW: usize = 1000;

/// What the monitor knows about the heartbeats of a member. Times are in microseconds.
#[derive(Clone, Debug, Default, Hash)]
struct Arrivals {
    last: Option<u64>,
    intervals: VecDeque<u64>,
    sum: u64,
    sum_of_squares: u128,
}

impl Arrivals {
    /// Begins with two guesses that are far apart, as Akka does. A single interval can be far too short, if the clock jumps.
    fn guess(interval: Duration) -> Self {
        let mut arrivals = Arrivals::default();
        let interval = interval.as_micros() as u64;
        arrivals.add(interval * 3 / 4);
        arrivals.add(interval * 5 / 4);
        arrivals
    }

    /// Adds an interval, and forgets the oldest one.
    fn add(&mut self, interval: u64) {
        self.intervals.push_back(interval);
        self.sum += interval;
        self.sum_of_squares += u128::from(interval).pow(2);
        if self.intervals.len() > WINDOW
            && let Some(oldest) = self.intervals.pop_front()
        {
            self.sum -= oldest;
            self.sum_of_squares -= u128::from(oldest).pow(2);
        }
    }

    /// Returns the mean and the standard deviation.
    fn mean_and_deviation(&self) -> (u64, u64) {
        let count = self.intervals.len().max(1) as u64;
        let mean = self.sum / count;
        let variance = (self.sum_of_squares / u128::from(count)).saturating_sub(u128::from(mean).pow(2));
        (mean, variance.isqrt() as u64)
    }
}

/// The quantiles of the normal distribution at 1 - 10^-φ, in thousandths, for φ from 1.
const QUANTILES: [u64; 12] = [1282, 2326, 3090, 3719, 4265, 4753, 5199, 5612, 5998, 6361, 6706, 7034];

/// The natural logarithm of 10, in thousandths: an exponential interval is longer than its mean times φ ln 10 with probability 10^-φ.
const LN_10: u32 = 2303;

/// The highest threshold φ.
pub const MOST_PHI: u32 = QUANTILES.len() as u32;

/// The monitor.
#[derive(Clone, Debug, Hash)]
pub struct Monitor {
    pub(super) members: Vec<NodeId>,
    parameters: HeartbeatParameters,
    arrivals: Map<NodeId, Arrivals>,
    suspects: Set<NodeId>,
    /// The sum of its patience with each member.
    patience: Duration,
}

impl Monitor {
    /// Creates a monitor of these members.
    pub fn new(members: &[NodeId], parameters: &HeartbeatParameters) -> Self {
        let (members, parameters) = (members.to_vec(), parameters.clone());
        let (arrivals, suspects, patience) = (Map::new(), Set::new(), Duration::ZERO);
        let mut monitor = Monitor { members, parameters, arrivals, suspects, patience };
        monitor.patience = monitor.members.iter().map(|member| monitor.patience(*member)).sum();
        monitor
    }

    /// Returns the members that it believes to be down.
    pub fn suspects(&self) -> &Set<NodeId> {
        &self.suspects
    }

    /// Returns whether it has heard of a member, and does not suspect it.
    pub(super) fn trusts(&self, member: NodeId) -> bool {
        self.arrivals.contains_key(&member) && !self.suspects.contains(&member)
    }

    /// Returns how long it waits for the next heartbeat of a member.
    pub fn patience(&self, member: NodeId) -> Duration {
        let HeartbeatParameters { interval, detector, least_deviation, .. } = self.parameters;
        match (detector, self.arrivals.get(&member)) {
            (Detector::Timeout(timeout), _) => timeout,
            (Detector::Phi(phi), Some(arrivals)) => {
                let (mean, deviation) = arrivals.mean_and_deviation();
                let deviation = deviation.max(least_deviation.as_micros() as u64);
                microseconds(mean + deviation * QUANTILES[phi as usize - 1] / 1000)
            }
            (Detector::PhiExponential(phi), Some(arrivals)) => {
                microseconds(arrivals.mean_and_deviation().0) * phi * LN_10 / 1000
            }
            // It knows nothing yet.
            (Detector::Phi(_) | Detector::PhiExponential(_), None) => 10 * interval,
        }
    }

    fn suspect(&mut self, member: NodeId, ctx: &mut Context<Self>) {
        self.suspects.insert(member);
        ctx.gauge(SUSPECTED, self.suspects.len() as u64);
    }
}

impl Process for Monitor {
    type Message = Heartbeat;
    /// A heartbeat of this member is overdue.
    type Timer = NodeId;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        for member in self.members.clone() {
            ctx.set_timer(member, self.patience(member));
        }
        ctx.gauge(SUSPECTED, 0);
    }

    fn on_message(&mut self, from: NodeId, _: Heartbeat, ctx: &mut Context<Self>) {
        let (now, interval) = (ctx.now().as_nanoseconds() / 1000, self.parameters.interval);
        let others = self.patience - self.patience(from);
        let arrivals = self.arrivals.entry(from).or_insert_with(|| Arrivals::guess(interval));
        let since = arrivals.last.replace(now).and_then(|last| now.checked_sub(last));
        // After a crash, or a jump of the clock, the interval says nothing about the network.
        if let Some(since) = since.filter(|since| (1..10 * interval.as_micros() as u64).contains(since)) {
            arrivals.add(since);
        }
        self.suspects.remove(&from);
        ctx.gauge(SUSPECTED, self.suspects.len() as u64);
        ctx.set_timer(from, self.patience(from));
        self.patience = others + self.patience(from);
        ctx.gauge(PATIENCE, self.patience.as_millis() as u64 / self.members.len() as u64);

        if self.parameters.mistake == HeartbeatMistake::ComparesTimes {
            let is_late = |member: &NodeId| {
                let last = self.arrivals.get(member).and_then(|arrivals| arrivals.last);
                last.is_some_and(|last| now.saturating_sub(last) > self.patience(*member).as_micros() as u64)
            };
            let late: Vec<NodeId> = self.members.iter().copied().filter(is_late).collect();
            late.into_iter().for_each(|member| self.suspect(member, ctx));
        }
    }

    fn on_timer(&mut self, member: NodeId, ctx: &mut Context<Self>) {
        self.suspect(member, ctx);
    }
}

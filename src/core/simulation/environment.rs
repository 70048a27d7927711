//! The environment that handlers see in simulation: clocks, random numbers, disks and schedules.

use super::disks::Disks;
use super::pauses::Pauses;
use super::programs::host_faults::HostFaults;
use crate::base::clock::Offset;
use crate::base::distribution::Distribution;
use crate::base::node::{NodeId, NodeKey};
use crate::base::random::{Domain, Random, scale};
use crate::base::sorted::LargeMap;
use crate::base::time::Time;
use crate::faults::fault::{Fault, ThreadFault};
use crate::nodes::disk::Disk;
use crate::nodes::effect::Environment;
use crate::nodes::forecast::{Forecast, Numbers};
use crate::nodes::schedule::{Scheduled, Schedules};
use crate::world::World;
use std::cell::Cell;
use std::time::Duration;

/// State outside of the nodes that their handlers can read. It is one struct because each event builds a
/// [`NodeEnvironment`], and pays for each reference in it.
#[derive(Clone)]
pub(super) struct External {
    pub(super) disks: Disks,
    pub(super) schedules: Schedules,
}

impl External {
    pub(super) fn new() -> External {
        External { disks: Disks::new(), schedules: Schedules::default() }
    }
}

pub(super) struct NodeEnvironment<'a> {
    node: NodeId,
    now: Time,
    /// The wall clock minus `monotonic_clock`.
    wall_offset: Offset,
    monotonic_clock: Time,
    /// The offset that past drifts have left on the monotonic clock. It does not set `misled`: spans stay correct.
    gain: Offset,
    /// Whether the process has read a wall clock that is wrong.
    pub(super) misled: Cell<bool>,
    random: &'a Random,
    external: &'a External,
    pub(super) host_faults: Option<&'a HostFaults>,
    pub(super) pauses: Option<&'a LargeMap<NodeId, Pauses>>,
    key: NodeKey,
    /// The number of random numbers that the node has drawn.
    pub(super) draws: u64,
    /// The latest random number of the node, or its next one.
    next_draw: NextDraw,
    observed: bool,
    pub(super) compared: bool,
    pub(super) traced: bool,
    /// Whether the node follows a path of the explorer.
    pub(super) is_rehearsal: bool,
}

/// A random number of a node, drawn before it is needed. It depends only on its address, and drawing it early
/// hides the latency of the generator.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct NextDraw {
    /// The position among the node's random numbers, counted from one.
    count: u64,
    number: u64,
}

impl<'a> NodeEnvironment<'a> {
    #[inline(always)]
    pub(super) fn new(
        node: NodeId,
        now: Time,
        world: &World,
        random: &'a Random,
        external: &'a External,
        next_draw: NextDraw,
        observed: bool,
    ) -> Self {
        NodeEnvironment {
            node,
            wall_offset: world.wall_offset(node),
            monotonic_clock: world.monotonic_clock(node, now),
            key: world.own_key(node),
            draws: world.counters(node).draws,
            gain: world.gain(node),
            next_draw,
            observed,
            ..NodeEnvironment::of_no_node(now, random, external)
        }
    }

    /// Returns the environment of events that no node handles.
    #[inline(always)]
    pub(super) fn of_no_node(now: Time, random: &'a Random, external: &'a External) -> Self {
        NodeEnvironment {
            node: NodeId::new(0),
            now,
            wall_offset: Offset::default(),
            monotonic_clock: now,
            gain: Offset::default(),
            misled: Cell::new(false),
            random,
            external,
            host_faults: None,
            pauses: None,
            key: NodeKey::default(),
            draws: 0,
            next_draw: NextDraw::default(),
            observed: false,
            compared: false,
            traced: false,
            is_rehearsal: false,
        }
    }

    #[inline]
    fn draw(&mut self) -> u64 {
        self.draws += 1;
        if self.next_draw.count != self.draws {
            self.next_draw = self.number(self.draws);
        }
        self.next_draw.number
    }

    /// Sets `next_draw` to the node's next random number, if the node has just drawn one: it will probably draw
    /// another.
    #[inline(always)]
    pub(super) fn draw_ahead(&self, next_draw: &mut NextDraw) {
        if self.draws > 0 && self.next_draw.count == self.draws {
            *next_draw = self.number(self.draws + 1);
        }
    }

    #[inline(always)]
    fn number(&self, count: u64) -> NextDraw {
        NextDraw { count, number: self.random.of_process(self.key.place(), count) }
    }
}

impl Environment for NodeEnvironment<'_> {
    fn now(&self) -> Option<Time> {
        let wall_clock = self.wall_offset.added_to(self.monotonic_clock);
        self.misled.set(self.misled.get() || wall_clock != self.now);
        Some(wall_clock)
    }
    fn signed_now(&self) -> Option<i128> {
        let wall_clock = self.wall_offset.signed_reading(self.monotonic_clock);
        self.misled.set(self.misled.get() || wall_clock != self.now.as_nanoseconds().into());
        Some(wall_clock)
    }
    fn disk(&self) -> Disk {
        // `Context::sync` uses the first number of each pair.
        let [_, number] = self.random.at(Domain::Sync, self.key.place(), self.now.as_nanoseconds());
        self.external.disks.of(self.node, number)
    }
    fn ip_faults(&self) -> &[Fault] {
        self.host_faults.map_or(&[], |faults| &faults.ip)
    }
    fn thread_faults(&self) -> &[(NodeId, ThreadFault)] {
        self.host_faults.map_or(&[], |faults| &faults.threads)
    }
    fn monotonic(&self) -> Option<Time> {
        self.misled.set(self.misled.get() || self.monotonic_clock != self.now);
        Some(self.gain.added_to(self.monotonic_clock))
    }
    fn paused(&self) -> Duration {
        let pauses = self.pauses.and_then(|pauses| pauses.get(&self.node));
        pauses.map_or(Duration::ZERO, |pauses| pauses.total)
    }
    fn choose(&mut self, bound: u32) -> u32 {
        if bound == 1 {
            self.draws += 1;
            return 0;
        }
        scale(self.draw(), u64::from(bound)) as u32
    }
    fn sample(&mut self, distribution: &Distribution) -> Duration {
        distribution.sample(self.draw())
    }
    fn client_number(&mut self, address: u64) -> Option<u64> {
        Some(self.random.of_client(self.key.place(), address))
    }
    fn next_operation(&self, first: u64) -> Scheduled {
        self.external.schedules.next(self.node, first)
    }
    fn replays_requests(&self) -> bool {
        self.external.schedules.is_open_loop(self.node)
    }
    fn position(&self) -> Option<(u64, Time)> {
        Some((self.random.seed(), self.now))
    }
    fn is_draining(&self) -> bool {
        self.external.schedules.is_draining
    }
    fn observed(&self) -> bool {
        self.observed
    }
    fn traced(&self) -> bool {
        self.traced
    }
    fn compared(&self) -> bool {
        self.compared
    }
    fn forecast(&self, forecast: &mut Forecast) {
        forecast.clocks = Some((self.monotonic_clock, [self.wall_offset, self.gain]));
        forecast.is_observed = self.observed;
        forecast.is_search = self.is_rehearsal;
        forecast.is_draining = self.is_draining();
        forecast.paused = self.paused();
        match &mut forecast.numbers {
            Numbers::Seeded(numbers, used) if self.random.still_has(numbers) => *used = self.draws,
            numbers => *numbers = Numbers::Seeded(self.random.all_of_process(self.key.place()), self.draws),
        }
    }
}

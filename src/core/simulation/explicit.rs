//! Hooks that let the shrinker record a run and replay it, and requests that were recorded elsewhere.

use super::Engine;
use super::pending::Pending;
use crate::base::node::{NodeId, Nodes};
use crate::base::random::Domain;
use crate::base::time::{Time, nanoseconds_of};
use crate::faults::fault::Fault;
use crate::network::{Address, Block, Fate, drawn};
use std::time::Duration;

impl Engine {
    /// Keeps [shrinking](crate::guide::shrinking) from leaving out these nodes, or their restarts. Use it for servers without which a
    /// correct system would fail in the same way. Scenarios with async nodes keep all their servers.
    ///
    /// `sim.keep_in_shrinking(&replicas)`
    pub fn keep_in_shrinking(&mut self, nodes: impl Nodes) {
        self.checking.kept_in_shrinking.extend(nodes.ids());
    }

    /// Keeps a node down for the whole run: it never starts, and no repair or restart applies to it. Shrinking does so with the
    /// nodes that a failure does not need.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub(crate) fn leave_out(&mut self, node: impl Into<NodeId>) {
        let node = node.into();
        self.schedule(Duration::ZERO, Fault::Crash(node));
        self.faults.left_out.push(node);
    }

    /// Restricts a client to these operations, given by their numbers and times since the start.
    ///
    /// Each operation is invoked at its time, or when the one before has an outcome if that is later. The operations
    /// themselves do not change. This works with [`Client`](crate::client::Client) and with processes that ask
    /// for the [`NextOperation`](crate::client::NextOperation); others ignore it.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn only_operations(&mut self, client: impl Into<NodeId>, operations: &[(u64, Duration)]) {
        let client = client.into();
        self.assert_exists(client);
        let times = operations.iter().map(|&(number, at)| (number, Time::ZERO + at)).collect();
        self.external.schedules.restrict(client).times = times;
    }

    /// Lets clients invoke their operations at recorded times since the start, in turn: the first client at the first time,
    /// the second one at the second time, and so on. They do not wait for responses.
    ///
    /// The operations themselves do not change. This works with the same processes as
    /// [`only_operations`](Self::only_operations).
    ///
    /// # Panics
    /// Panics if there is no such node, or if there are times but no clients.
    #[track_caller]
    pub fn replay_requests(&mut self, clients: &[NodeId], times: &[Duration]) {
        assert!(!clients.is_empty() || times.is_empty(), "replay_requests: there are no clients");
        let mut times = times.to_vec();
        times.sort_unstable();
        for (index, &client) in clients.iter().enumerate() {
            let own = times.iter().skip(index).step_by(clients.len()).copied();
            self.only_operations(client, &(1..).zip(own).collect::<Vec<_>>());
            self.external.schedules.restrict(client).is_open_loop = true;
        }
    }

    /// Draws random numbers from another seed, starting `after` from now. Earlier events do not change, and neither do
    /// faults that were drawn before the run.
    pub(crate) fn redraw_from(&mut self, after: Duration, seed: u64) {
        self.scheduler.plan(self.now + after, Pending::Reseed(seed));
    }

    /// Draws random number `number` of the process on `node`, counted from one, from another seed. All others stay as they
    /// are.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn redraw_number(&mut self, node: impl Into<NodeId>, number: u64, seed: u64) {
        let node = node.into();
        self.assert_exists(node);
        self.random.redraw(Domain::Process, self.world.key(node).place(), number, seed);
        self.backlogs.forget_draws();
    }

    /// Draws operation `operation` of a [`Client`](crate::client::Client) from another seed: what it asks for, and when.
    /// All others stay as they are.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub(crate) fn redraw_operation(&mut self, client: impl Into<NodeId>, operation: u64, seed: u64) {
        let client = client.into();
        self.assert_exists(client);
        self.random.redraw(Domain::Client, self.world.key(client).place(), operation, seed);
    }

    #[cold]
    pub(super) fn send_periodic(&mut self, interval: u64) {
        for from in self.world.ids() {
            for to in self.world.ids().filter(|to| *to != from) {
                self.next_number(from, to);
            }
        }
        self.scheduler.schedule(self.now.after(interval), Pending::Periodic(interval));
    }

    /// Takes random numbers from another seed from now on.
    pub(super) fn reseed(&mut self, seed: u64) {
        self.random.reseed(seed);
        self.backlogs.forget_draws();
        let world = &self.world;
        self.transmission.counters.redraw(&self.random, |from, to| world.key(from).link(world.key(to)));
    }

    /// Returns the fate that the network draws for a message, before slow links and edits.
    pub(crate) fn drawn_fate(&self, address: Address) -> Fate {
        let Address { from, to, number } = address;
        let link = self.world.key(from).link(self.world.key(to));
        let block = |block| drawn(&self.random, link, number, block);
        self.apply_kind(address, self.network.fate(from, to, block(Block::First), || block(Block::Second)))
    }

    /// Returns the delay that the network draws for the copy of a message, if it is duplicated.
    pub(crate) fn delay_of_copy(&self, address: Address) -> u64 {
        let Address { from, to, number } = address;
        let link = self.world.key(from).link(self.world.key(to));
        let of_link =
            || self.network.delay_of_copy(from, to, drawn(&self.random, link, number, Block::Second));
        self.delay_of_kind(address, Block::Second).unwrap_or_else(of_link)
    }
}

/// Acts as if every node sent every other one a message at this interval, which that ignores: all later messages get other
/// numbers, and so other delays and losses. For measuring how kept failures survive edits.
pub fn add_periodic_message(sim: &mut Engine, interval: Duration) {
    sim.scheduler.schedule(sim.now, Pending::Periodic(nanoseconds_of(interval)));
}

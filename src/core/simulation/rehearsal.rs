//! Applies events outside of the schedule, to find times for a path of the explorer.

use super::Engine;
use super::environment::NodeEnvironment;
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::network::{Address, Fate};
use crate::nodes::effect::Effect;
use crate::nodes::mail::Letter;
use crate::nodes::process::AnyValue;
use crate::world::Event;
use std::ops::RangeInclusive;
use std::time::Duration;

/// The number of delays that are drawn to find their range.
const SAMPLES: u64 = 1_000;

impl Engine {
    /// Returns whether the network loses messages of this link.
    pub(crate) fn is_lossy(&self, from: NodeId, to: NodeId) -> bool {
        self.network.fate(from, to, [0; 2], || [0; 2]) == Fate::Lost
    }

    /// Returns whether nobody has chosen the delay of this link.
    pub(crate) fn has_default_delay(&self, from: NodeId, to: NodeId) -> bool {
        self.network.has_default_delay(from, to)
    }

    /// Returns about the shortest and the longest delay that the network can draw for a message.
    pub(crate) fn delays(&self, from: NodeId, to: NodeId) -> RangeInclusive<Duration> {
        let drawn = |delay| match self.network.fate(from, to, [u64::MAX, delay], || [u64::MAX; 2]) {
            Fate::Arrives { after, .. } => Duration::from_nanos(after),
            Fate::Lost => Duration::ZERO,
        };
        // In a mixture, the extremes can belong to any random number.
        let delays = || (0..=SAMPLES).map(|sample| drawn(u64::MAX / SAMPLES * sample));
        delays().min().unwrap_or_default()..=delays().max().unwrap_or_default()
    }

    /// Sets the time that the next handler reads.
    pub(crate) fn turn_to(&mut self, now: Time) {
        self.now = now;
    }

    /// Applies an event outside of the schedule, with the random numbers that the node would draw next. Returns
    /// the effects without performing them.
    ///
    /// # Errors
    /// Returns the panic message if the handler panics.
    pub(crate) fn rehearse(&mut self, node: NodeId, event: Event) -> Result<Vec<Effect>, String> {
        let mut effects = Vec::new();
        let mut environment = NodeEnvironment::new(
            node,
            self.now,
            &self.world,
            &self.random,
            &self.external,
            Default::default(),
            false,
        );
        environment.is_rehearsal = true;
        let happened = caught(|| self.world.apply(event, &mut *self.mail, &mut environment, &mut effects));
        self.world.counters_mut(node).draws = environment.draws;
        happened.map(|()| effects).map_err(|panic| panic.text)
    }

    pub(crate) fn message(&self, letter: Letter) -> &dyn AnyValue {
        self.mail.stored(letter)
    }

    pub(crate) fn copy_letter(&mut self, letter: Letter) -> Letter {
        self.mail.copy(letter)
    }

    pub(crate) fn node_fingerprint(&self, node: NodeId) -> u128 {
        self.world.node_fingerprint(node, &*self.mail)
    }

    /// Like [`rehearse`](Self::rehearse) for a crash. Draws which writes survive.
    pub(crate) fn rehearse_crash(&mut self, node: NodeId) -> Result<Vec<Effect>, String> {
        let (kept, torn) = self.draw_crash(node);
        self.rehearse(node, Event::Crash { node, kept, torn })
    }

    /// Returns how long the next sync of `node` takes.
    pub(crate) fn rehearse_sync(&mut self, node: NodeId) -> Duration {
        self.draw_sync_latency(node)
    }

    /// Returns the address of the next message from `from` to `to`.
    pub(crate) fn rehearse_send(&mut self, from: NodeId, to: NodeId) -> Address {
        let number = self.next_number(from, to).0;
        Address { from, to, number }
    }
}

//! Bounds on a run. A run that exceeds them panics and names what is pending.

use super::Engine;
use super::pending::Pending;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::nodes::process::AnyValue;
use crate::observe::record::kind_of;

/// Bounds on what is pending, and on the events that are handled.
#[derive(Clone, Copy)]
pub(super) struct Bounds {
    /// The number of events that may be pending, plus some for each node. An event takes about 150 bytes.
    most_events: usize,
    /// The bytes that pending messages may contain. An integer counts as eight.
    most_bytes: u64,
    /// Both bounds are checked when more events than this are pending.
    check_above: usize,
    /// The number of events at the current instant.
    pub(super) events_now: u64,
}

impl Default for Bounds {
    fn default() -> Self {
        Bounds { most_events: 5_000_000, most_bytes: 1 << 30, check_above: 10_000, events_now: 0 }
    }
}

/// The number of events after which [`Engine::run`] gives up.
pub(super) const STEP_LIMIT: u64 = 10_000_000;

/// The number of events that may happen at one instant, plus some for each node.
pub(super) const MOST_NOW: u64 = 1_000_000;
const MORE_PER_NODE: usize = 100;

/// A node with more deferred events than this is overloaded.
const MOST_WAITING: usize = 50;

/// The number of kinds of pending events that a panic lists.
const LISTED: usize = 5;

impl Engine {
    #[cold]
    pub(super) fn check_progress(&self) {
        let (events, now) = (self.bounds.events_now, self.now);
        let most = MOST_NOW + (MORE_PER_NODE * self.backlogs.len()) as u64;
        let pending = || self.describe_pending();
        assert!(events <= most, "{events} events at {now}: time stands still; pending: {}", pending());
    }

    /// Checks what is pending. Called wherever it can grow without bound.
    #[inline(always)]
    pub(super) fn check_pending(&mut self) {
        if self.scheduler.len() + self.backlogs.deferred() > self.bounds.check_above {
            self.check_many_pending();
        }
    }

    #[cold]
    fn check_many_pending(&mut self) {
        let events = self.scheduler.len() + self.backlogs.deferred();
        let most = self.bounds.most_events + MORE_PER_NODE * self.backlogs.len();
        let (now, pending) = (self.now, || self.describe_pending());
        assert!(
            events <= most,
            "{events} events are pending at {now}, but the limit is {most}: {}",
            pending()
        );
        let (bytes, most_bytes) = (self.pending_bytes(), self.bounds.most_bytes);
        assert!(
            bytes <= most_bytes,
            "{events} events are pending at {now}, with messages of {bytes} bytes, but the limit is {most_bytes}: {}",
            pending()
        );
        // Each message is measured a few times at most.
        self.bounds.check_above = most.min(events + events / 4);
    }

    /// Returns the size of all pending messages.
    fn pending_bytes(&self) -> u64 {
        let size = |pending: &Pending| match pending {
            Pending::Message(message) => self.mail.message(message.letter).size(),
            _ => 0,
        };
        self.all_pending().map(size).sum()
    }

    pub(super) fn all_pending(&self) -> impl Iterator<Item = &Pending> {
        self.scheduler.pending().chain(self.backlogs.all_deferred())
    }

    /// Describes the node with the most deferred events, if it is overloaded.
    pub(crate) fn overload(&self) -> Option<String> {
        let (node, waiting) = self.backlogs.longest().filter(|(_, waiting)| *waiting > MOST_WAITING)?;
        Some(format!("{} is overloaded: {waiting} events wait for it", self.world.name(node)))
    }

    /// Lists the most frequent kinds of pending events, with their nodes and numbers.
    pub(super) fn describe_pending(&self) -> String {
        let mut counts: Map<String, u64> = Map::new();
        for pending in self.all_pending() {
            *counts.entry(self.describe(pending)).or_default() += 1;
        }
        let mut counts: Vec<(String, u64)> = counts.into_iter().collect();
        counts.cold_sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        let others: u64 = counts.iter().skip(LISTED).map(|(_, count)| count).sum();
        let listed = counts.iter().take(LISTED).map(|(kind, count)| format!("{kind}: {count}"));
        let others = (others > 0).then(|| format!("others: {others}"));
        listed.chain(others).collect::<Vec<_>>().join(", ")
    }

    fn describe(&self, pending: &Pending) -> String {
        let name = |node: NodeId| format!("{} ({node})", self.world.name(node));
        let kind = |value: &dyn AnyValue| match kind_of(value) {
            kind if kind.is_empty() => format!("{value:?}"),
            kind => kind,
        };
        match pending {
            Pending::Message(message) => {
                let kind = kind(self.mail.message(message.letter));
                format!("message {kind} to {}", name(message.address.to))
            }
            Pending::Fire { node, slot, .. } => match self.world.timer(*node, *slot) {
                Some(timer) => format!("timer {} of {}", kind(timer), name(*node)),
                // The node has cancelled it, and a sync holds the cancellation back.
                None => format!("cancelled timer of {}", name(*node)),
            },
            Pending::Start(node) => format!("start of {}", name(*node)),
            Pending::Synced(node) => format!("sync of {}", name(*node)),
            Pending::Processed(node) => format!("processing at {}", name(*node)),
            Pending::Periodic(_) => "periodic message".to_string(),
            Pending::Fault(_)
            | Pending::Aim(_)
            | Pending::AdaptiveFault(_)
            | Pending::GraceEnds(_)
            | Pending::Reseed(_) => "scheduled fault".to_string(),
        }
    }
}

// These tests need the event loop, which takes long to optimize. So only debug builds have them, as in `.ci/run assertions`.
#[cfg(all(test, debug_assertions))]
mod tests {
    use super::Bounds;
    use crate::prelude::*;
    use std::time::Duration;

    #[derive(Clone, Debug, Hash)]
    struct Work(Vec<u64>);

    /// A process that sends ever more work to the first node.
    #[derive(Clone, Debug, Hash)]
    struct Flooder {
        size: usize,
    }

    impl Process for Flooder {
        type Message = Work;
        type Timer = &'static str;
        fn on_start(&mut self, ctx: &mut Context<Self>) {
            (0..100).for_each(|_| ctx.send(NodeId::new(0), Work(vec![0; self.size])));
            ctx.set_timer("more", nanoseconds(1));
        }
        fn on_message(&mut self, _: NodeId, _: Work, _: &mut Context<Self>) {}
        fn on_timer(&mut self, _: &'static str, ctx: &mut Context<Self>) {
            self.on_start(ctx);
        }
    }

    fn overload(delay: Duration, processing: Duration, size: usize) {
        let mut sim = Simulation::new(1);
        sim.bounds = Bounds { most_events: 800, most_bytes: 100_000, check_above: 0, ..Bounds::default() };
        sim.set_delay(delay);
        let sink = sim.add_mailbox("sink");
        sim.set_processing_time(sink, processing);
        sim.add("source", Flooder { size });
        sim.run_for(seconds(1));
    }

    #[test]
    #[should_panic(
        expected = "the limit is 1000: message Work to sink (n0): 1000, timer \"more\" of source (n1): 1"
    )]
    fn a_run_that_creates_events_without_end_names_what_is_pending() {
        overload(seconds(1), seconds(0), 0);
    }

    #[test]
    #[should_panic(expected = "the limit is 1000: message Work to sink (n0): 999, ")]
    fn messages_that_wait_for_a_busy_node_are_pending() {
        overload(seconds(0), seconds(1), 0);
    }

    #[test]
    #[should_panic(expected = "bytes, but the limit is 100000: message Work to sink (n0): ")]
    fn a_few_large_messages_can_be_too_many() {
        overload(seconds(1), seconds(0), 100);
    }
}

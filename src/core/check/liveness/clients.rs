//! The nodes whose operations count in the liveness phases, and how long each has gone unserved.

use super::clock::{Clock, Moment};
use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, Set};
use crate::base::time::Time;
use crate::simulation::Engine;
use crate::simulation::operations::{Ended, Operation, Operations, Step};

pub(super) struct Clients {
    /// The clients that reach the core. Other nodes count if no client has invoked anything.
    counted: Set<NodeId>,
    /// The nodes that have invoked something.
    callers: Set<NodeId>,
    /// The steps of the last event.
    pub(super) news: Vec<(Step, Operation)>,
    /// The clients that have invoked an operation since the start. Those that were served since then have no wait.
    waits: LargeMap<NodeId, Option<Wait>>,
}

/// The time for which a client has asked without being served.
pub(super) struct Wait {
    /// Its first operation since it was served.
    pub(super) since: Moment,
    /// Whether it has not been served in these phases at all.
    is_first: bool,
    failures: usize,
    pub(super) last: Operation,
    last_invoked: Moment,
}

impl Wait {
    fn new(operation: &Operation, now: Moment, is_first: bool) -> Wait {
        Wait { since: now, is_first, failures: 0, last: operation.clone(), last_invoked: now }
    }

    /// Returns whether it counts as endless. A client that seldom asks needs more than a few failures for that.
    pub(super) fn is_endless(&self, sim: &Engine, clock: &Clock) -> bool {
        clock.has_waited(if self.failures > sim.world().count() { self.since } else { self.last_invoked })
    }
}

impl Clients {
    pub(super) fn new(sim: &mut Engine, core: &[NodeId], start: Moment) -> Self {
        let operations = sim.operations.get_or_insert_default();
        operations.take_news();
        let callers: Set<NodeId> = operations.callers().collect();

        let world = sim.world();
        let has_clients = callers.iter().any(|node| world.is_client(*node));
        let counts = |node: &NodeId| (world.is_client(*node) || !has_clients) && world.can_join(*node, core);
        let counted = world.ids().filter(counts).collect();

        let mut clients = Clients { counted, callers, news: Vec::new(), waits: LargeMap::new() };
        for last in Vec::from_iter(clients.open(sim).cloned()) {
            clients.waits.insert(last.client, Some(Wait::new(&last, start, true)));
        }
        clients
    }

    /// Reads the steps of an event.
    pub(super) fn advance(&mut self, sim: &mut Engine, now: Moment) {
        self.news = sim.operations.get_or_insert_default().take_news();
        self.news.retain(|(_, operation)| self.counted.contains(&operation.client));

        for (step, operation) in &self.news {
            let client = operation.client;
            self.callers.insert(client);
            let is_first = !self.waits.contains_key(&client);
            match (step, self.waits.get_mut(&client).and_then(Option::as_mut)) {
                (Step::Invoked, None) => {
                    _ = self.waits.insert(client, Some(Wait::new(operation, now, is_first)))
                }
                (Step::Invoked, Some(wait)) => {
                    wait.last = operation.clone();
                    wait.last_invoked = now;
                }
                (Step::Failed | Step::Erred | Step::TimedOut, wait) => {
                    wait.into_iter().for_each(|wait| wait.failures += 1)
                }
                (Step::Succeeded | Step::Refused | Step::Late, _) => _ = self.waits.insert(client, None),
            }
        }
    }

    /// Returns the wait of a client that still asks, if it was never served in these phases or has long gone unserved.
    pub(super) fn long_wait(&self, client: NodeId, sim: &Engine, clock: &Clock) -> Option<&Wait> {
        let wait =
            self.waits.get(&client)?.as_ref().filter(|wait| wait.is_first || clock.is_stable(wait.since))?;
        let may_retry = || !clock.has_waited(wait.last_invoked) && !self.is_idle(client, sim);
        (operations(sim).has_open(client) || may_retry()).then_some(wait)
    }

    /// Returns the [long waits](Self::long_wait) of all clients.
    pub(super) fn long_waits<'s>(
        &'s self,
        sim: &'s Engine,
        clock: &'s Clock,
    ) -> impl Iterator<Item = &'s Wait> {
        self.waits.keys().filter_map(|client| self.long_wait(*client, sim, clock))
    }

    /// Returns whether there was a workload, and it is over.
    pub(super) fn have_ended(&self, sim: &Engine) -> bool {
        !self.callers.is_empty() && self.are_idle(sim)
    }

    pub(super) fn get_only_errors(&self, sim: &Engine) -> bool {
        operations(sim).failing.values().any(|it| it.step == Step::Erred)
    }

    pub(super) fn open<'s>(&self, sim: &'s Engine) -> impl Iterator<Item = &'s Operation> {
        operations(sim).open().filter(|operation| self.counted.contains(&operation.client))
    }

    /// Returns the kinds whose last operation has failed or timed out.
    pub(super) fn failing<'s>(&self, sim: &'s Engine) -> impl Iterator<Item = &'s str> {
        let own = operations(sim).failing.iter().filter(|(_, ended)| self.counts(ended));
        own.map(|(kind, _)| kind.as_str())
    }

    /// Returns the failures that nothing explains, and after which their clients have not been served.
    pub(super) fn unexplained_failures<'s>(&self, sim: &'s Engine) -> impl Iterator<Item = &'s Ended> {
        operations(sim).unexplained_failures().filter(|it| self.counts(it))
    }

    /// Returns the last outcome of any of them.
    pub(super) fn last_outcome(&self, sim: &Engine) -> Option<(Time, Step)> {
        let own = operations(sim).last.values().filter(|it| self.counts(it));
        own.map(|it| (it.at, it.step)).max()
    }

    /// Returns whether none of them waits for an outcome, a timer or a message.
    pub(super) fn are_idle(&self, sim: &Engine) -> bool {
        let is_own = |node| {
            self.counted.contains(&node) && (self.callers.contains(&node) || sim.world().is_client(node))
        };
        self.open(sim).next().is_none() && !sim.busy_nodes().any(is_own)
    }

    pub(super) fn is_idle(&self, client: NodeId, sim: &Engine) -> bool {
        !operations(sim).has_open(client) && sim.busy_nodes().all(|node| node != client)
    }

    fn counts(&self, ended: &Ended) -> bool {
        self.counted.contains(&ended.operation.client)
    }
}

fn operations(sim: &Engine) -> &Operations {
    sim.operations.as_ref().expect("`Clients::new` has turned them on")
}

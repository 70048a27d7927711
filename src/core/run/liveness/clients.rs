//! The nodes whose operations count in the liveness phases, and how long each has gone unserved.

use super::clock::Moment;
use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, Set};
use crate::base::time::{Duration, Time};
use crate::simulation::Engine;
use crate::simulation::operations::{Ended, Operation, Operations, Step};

#[derive(Default)]
pub(super) struct Clients {
    /// The clients that reach the core. Other nodes count if no client has invoked anything.
    counted: Set<NodeId>,
    /// The nodes that have invoked something.
    callers: Set<NodeId>,
    /// The steps of the last event.
    pub(super) news: Vec<(Step, Operation)>,
    /// The clients that have invoked an operation since the start. Those that were served since then have no wait.
    waits: LargeMap<NodeId, Option<Wait>>,
    start: Moment,
    /// The last step of each client that has had one since the start, and its longest pause between two.
    last_steps: LargeMap<NodeId, (Moment, Duration)>,
}

/// A client that still runs without an open operation, and has failed or let a timer pass since it last asked.
#[derive(Clone, Copy)]
pub(super) struct Silence<'s> {
    pub(super) last: &'s Ended,
    pub(super) since: Moment,
    /// The longest pause after which it has gone on.
    pub(super) longest: Duration,
}

/// The time for which a client has asked without being served.
pub(super) struct Wait {
    /// Its first operation since it was served.
    pub(super) since: Moment,
    /// Whether it has not been served in these phases at all.
    pub(super) is_first: bool,
    failures: usize,
    /// The time between its operations.
    pauses: Duration,
    pub(super) last: Operation,
    pub(super) last_invoked: Moment,
}

impl Wait {
    fn new(operation: &Operation, now: Moment, is_first: bool) -> Wait {
        let last = operation.clone();
        Wait { since: now, is_first, failures: 0, pauses: Duration::ZERO, last, last_invoked: now }
    }

    /// Returns the start of the time for which the system is to blame. After only a few failures, the client's pauses do not count.
    pub(super) fn counts_from(&self, sim: &Engine) -> Option<Moment> {
        if self.failures > sim.world().count() {
            return Some(self.since);
        }
        if !operations(sim).has_open(self.last.client) {
            return None;
        }
        Some(Moment { time: self.since.time + self.pauses, ..self.last_invoked })
    }
}

impl Clients {
    pub(super) fn new(sim: &mut Engine, core: &[NodeId], start: Moment) -> Self {
        let operations = sim.checking.operations.get_or_insert_default();
        operations.take_news();
        let callers: Set<NodeId> = operations.callers().collect();

        let world = sim.world();
        let has_clients = callers.iter().any(|node| world.is_client(*node));
        let counts = |node: &NodeId| (world.is_client(*node) || !has_clients) && world.can_join(*node, core);
        let counted = world.ids().filter(counts).collect();

        let mut clients = Clients { counted, callers, start, ..Clients::default() };
        for last in Vec::from_iter(clients.open(sim).cloned()) {
            clients.waits.insert(last.client, Some(Wait::new(&last, start, true)));
        }
        clients
    }

    /// Reads the steps of an event.
    pub(super) fn advance(&mut self, sim: &mut Engine, now: Moment) {
        self.news = sim.checking.operations.get_or_insert_default().take_news();
        self.news.retain(|(_, operation)| self.counted.contains(&operation.client));

        for (step, operation) in &self.news {
            let client = operation.client;
            self.callers.insert(client);
            let (before, longest) = self.last_step(client);
            self.last_steps.insert(client, (now, longest.max(now.time - before.time)));

            let is_first = !self.waits.contains_key(&client);
            match (step, self.waits.get_mut(&client).and_then(Option::as_mut)) {
                (Step::Invoked, None) => {
                    _ = self.waits.insert(client, Some(Wait::new(operation, now, is_first)))
                }
                (Step::Invoked, Some(wait)) => {
                    wait.last = operation.clone();
                    wait.last_invoked = now;
                    wait.pauses += now.time - before.time;
                }
                (Step::Failed | Step::Erred | Step::TimedOut, Some(wait)) => wait.failures += 1,
                (Step::Failed | Step::Erred | Step::TimedOut, None) => {}
                (Step::Succeeded | Step::Refused | Step::Late, _) => _ = self.waits.insert(client, None),
            }
        }
    }

    pub(super) fn wait(&self, client: NodeId) -> Option<&Wait> {
        self.waits.get(&client)?.as_ref()
    }

    pub(super) fn waits(&self) -> impl Iterator<Item = &Wait> {
        self.waits.values().flatten()
    }

    pub(super) fn silences<'s>(&self, sim: &'s Engine) -> Vec<Silence<'s>> {
        let world = sim.world();
        let mut silences = Vec::new();
        for (&client, last) in &operations(sim).last {
            // A client that only sleeps between two operations is not silent.
            let is_due = last.has_woken || last.has_failed();
            if !is_due || !world.is_client(client) || !self.counts(last) {
                continue;
            }

            // After a success, a task that only waits for messages may be a subscriber.
            let is_blocked = || last.has_failed() && world.running_client(client).is_some();
            let runs = || !world.timers(client).is_empty() || is_blocked();
            if !operations(sim).has_open(client) && runs() {
                let (since, longest) = self.last_step(client);
                silences.push(Silence { last, since, longest });
            }
        }
        silences
    }

    /// Returns whether there was a workload, and it is over.
    pub(super) fn have_ended(&self, sim: &Engine) -> bool {
        !self.callers.is_empty() && self.are_idle(sim)
    }

    pub(super) fn end_in_errors(&self, sim: &Engine) -> bool {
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

    fn last_step(&self, client: NodeId) -> (Moment, Duration) {
        self.last_steps.get(&client).copied().unwrap_or((self.start, Duration::ZERO))
    }

    fn counts(&self, ended: &Ended) -> bool {
        self.counted.contains(&ended.operation.client)
    }
}

pub(super) fn operations(sim: &Engine) -> &Operations {
    sim.checking.operations.as_ref().expect("`Clients::new` has turned them on")
}

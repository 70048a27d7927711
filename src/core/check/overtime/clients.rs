//! The nodes whose operations count in a stage of overtime.

use crate::base::node::NodeId;
use crate::base::sorted::Set;
use crate::base::time::Time;
use crate::simulation::Engine;
use crate::simulation::operations::{Operation, Operations, Step};

pub(super) struct Clients {
    /// The clients that reach the core. Other nodes count if no client has invoked anything.
    counted: Set<NodeId>,
    /// The nodes that have invoked something.
    callers: Set<NodeId>,
    /// The steps of the last event.
    pub(super) news: Vec<(Step, Operation)>,
}

impl Clients {
    pub(super) fn new(sim: &mut Engine, core: &[NodeId]) -> Self {
        let operations = sim.operations.get_or_insert_default();
        operations.take_news();
        let callers: Set<NodeId> = operations.callers().collect();

        let world = sim.world();
        let has_clients = callers.iter().any(|node| world.is_client(*node));
        let counts = |node: &NodeId| (world.is_client(*node) || !has_clients) && world.can_join(*node, core);
        Clients { counted: world.ids().filter(counts).collect(), callers, news: Vec::new() }
    }

    /// Reads the steps of an event.
    pub(super) fn advance(&mut self, sim: &mut Engine) {
        self.news = sim.operations.get_or_insert_default().take_news();
        self.news.retain(|(_, operation)| self.counted.contains(&operation.client));
        self.callers.extend(self.news.iter().map(|(_, operation)| operation.client));
    }

    pub(super) fn have_invoked(&self) -> bool {
        !self.callers.is_empty()
    }

    pub(super) fn open<'s>(&self, sim: &'s Engine) -> impl Iterator<Item = &'s Operation> {
        operations(sim).open().filter(|operation| self.counted.contains(&operation.client))
    }

    /// Returns the kinds whose last operation has failed or timed out.
    pub(super) fn failing<'s>(&self, sim: &'s Engine) -> impl Iterator<Item = &'s str> {
        operations(sim)
            .failing
            .iter()
            .filter(|(_, client)| self.counted.contains(client))
            .map(|(kind, _)| kind.as_str())
    }

    /// Returns the last outcome of any of them.
    pub(super) fn last_outcome(&self, sim: &Engine) -> Option<(Time, Step)> {
        let own = operations(sim).last.iter().filter(|(client, _)| self.counted.contains(client));
        own.map(|(_, last)| *last).max()
    }

    /// Returns whether none of them waits for an outcome, a timer or a message.
    pub(super) fn are_idle(&self, sim: &Engine) -> bool {
        let is_own = |node| {
            self.counted.contains(&node) && (self.callers.contains(&node) || sim.world().is_client(node))
        };
        self.open(sim).next().is_none() && !sim.busy_nodes().any(is_own)
    }
}

fn operations(sim: &Engine) -> &Operations {
    sim.operations.as_ref().expect("`Clients::new` has turned them on")
}

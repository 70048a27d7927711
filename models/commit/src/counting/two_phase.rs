//! Two-phase commit as in TLA+: resource managers decide on their own to prepare or to abort, and a transaction
//! manager collects their messages.
//!
//! This is `TwoPhase.tla` of Gray and Lamport, "Consensus on Transaction Commit", TODS 2006, section 4 and the
//! TLA+ examples: it has no log, no timeouts and no failures. An action that is always enabled there is a timer
//! here: it fires after a random time in timed simulation, and at any moment in exhaustive search. For a protocol
//! that survives crashes see [`two_phase_commit`](crate::two_phase_commit).

use netsplit::explorer::{Rename, Renaming};
use netsplit::prelude::*;
use std::collections::BTreeSet;

/// The messages between the two roles.
#[derive(Clone, Debug, Hash, PartialEq)]
pub enum Message {
    /// A resource manager is prepared.
    Prepared,
    /// Tells a resource manager to commit.
    Commit,
    /// Tells a resource manager to abort.
    Abort,
}

/// The timers: decisions that a node may take at any moment.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Decision {
    /// A resource manager prepares.
    Prepare,
    /// The transaction manager commits.
    Commit,
    /// A resource manager or the transaction manager aborts.
    Abort,
}

/// The longest time until a resource manager decides, in timed simulation.
const PATIENCE: std::time::Duration = milliseconds(100);

/// The state of a resource manager.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum ResourceState {
    /// It may still decide on its own.
    Working,
    /// It waits for the decision of the transaction manager.
    Prepared,
    /// It has committed.
    Committed,
    /// It has aborted.
    Aborted,
}

/// A resource manager.
#[derive(Clone, Debug, Hash)]
pub struct ResourceManager {
    /// Its state.
    pub state: ResourceState,
    manager: NodeId,
}

impl ResourceManager {
    /// Creates a resource manager that works on a transaction of `manager`.
    pub fn new(manager: impl Into<NodeId>) -> Self {
        ResourceManager { state: ResourceState::Working, manager: manager.into() }
    }

    fn enter(&mut self, state: ResourceState, ctx: &mut Context<Self>) {
        self.state = state;
        ctx.cancel_timer(&Decision::Prepare);
        ctx.cancel_timer(&Decision::Abort);
    }
}

impl Process for ResourceManager {
    type Message = Message;
    type Timer = Decision;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        for decision in [Decision::Prepare, Decision::Abort] {
            let after = ctx.span_between(milliseconds(0), PATIENCE);
            ctx.set_timer(decision, after);
        }
    }

    /// `RMRcvCommitMsg` and `RMRcvAbortMsg`: always enabled.
    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Commit => self.enter(ResourceState::Committed, ctx),
            Message::Abort => self.enter(ResourceState::Aborted, ctx),
            Message::Prepared => {}
        }
    }

    /// `RMPrepare` and `RMChooseToAbort`: enabled while working.
    fn on_timer(&mut self, decision: Decision, ctx: &mut Context<Self>) {
        if decision == Decision::Prepare {
            self.enter(ResourceState::Prepared, ctx);
            ctx.send(self.manager, Message::Prepared);
        } else {
            self.enter(ResourceState::Aborted, ctx);
        }
    }
}

/// The transaction manager.
#[derive(Clone, Debug, Hash)]
pub struct TransactionManager {
    /// Its decision, if it has decided: true to commit.
    pub decided: Option<bool>,
    prepared: BTreeSet<NodeId>,
    resources: Vec<NodeId>,
}

impl TransactionManager {
    /// Creates a transaction manager for `resources`.
    pub fn new(resources: Vec<NodeId>) -> Self {
        TransactionManager { decided: None, prepared: BTreeSet::new(), resources }
    }
}

impl Process for TransactionManager {
    type Message = Message;
    type Timer = Decision;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        let after = ctx.span_between(PATIENCE, 2 * PATIENCE);
        ctx.set_timer(Decision::Abort, after);
    }

    /// `TMRcvPrepared`: enabled while undecided.
    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        if message == Message::Prepared && self.decided.is_none() {
            self.prepared.insert(from);
            if self.prepared.len() == self.resources.len() {
                ctx.set_timer(Decision::Commit, milliseconds(0));
            }
        }
    }

    /// `TMCommit`, enabled when all are prepared; `TMAbort`, enabled while undecided.
    fn on_timer(&mut self, decision: Decision, ctx: &mut Context<Self>) {
        let commit = decision == Decision::Commit;
        self.decided = Some(commit);
        ctx.cancel_timer(&Decision::Commit);
        ctx.cancel_timer(&Decision::Abort);
        ctx.broadcast(&self.resources, if commit { Message::Commit } else { Message::Abort });
    }
}

/// Returns a simulation of `resources` resource managers and their transaction manager.
pub fn cluster(resources: usize, seed: u64) -> Simulation<Message> {
    cluster_in(Simulation::new(seed), resources)
}

/// Adds `resources` resource managers and their transaction manager to an empty simulation.
pub fn cluster_in(mut sim: Simulation<Message>, resources: usize) -> Simulation<Message> {
    let manager = NodeId::new(resources);
    let resources = sim.add_group("resource", resources, |_, _| ResourceManager::new(manager));
    let ids = resources.iter().map(|resource| resource.id()).collect();
    sim.add("manager", TransactionManager::new(ids));
    sim
}

/// `TCConsistent`: no resource manager has committed while another has aborted.
pub fn consistent(world: &World) -> bool {
    let any = |state| world.each::<ResourceManager>().any(|resource| resource.state == state);
    !(any(ResourceState::Committed) && any(ResourceState::Aborted))
}

/// Returns true if every resource manager has committed or aborted.
pub fn all_decided(world: &World) -> bool {
    let decided = [ResourceState::Committed, ResourceState::Aborted];
    world.each::<ResourceManager>().all(|resource| decided.contains(&resource.state))
}

// Resource managers are symmetric. `TransactionManager::resources` has all of them, so renaming does not change it.

impl Rename for Message {
    fn rename(&self, _: &Renaming) -> Self {
        self.clone()
    }
}

impl Rename for Decision {
    fn rename(&self, _: &Renaming) -> Self {
        self.clone()
    }
}

impl Rename for ResourceManager {
    fn rename(&self, renaming: &Renaming) -> Self {
        ResourceManager { manager: renaming.of(self.manager), ..self.clone() }
    }
}

impl Rename for TransactionManager {
    fn rename(&self, renaming: &Renaming) -> Self {
        TransactionManager { prepared: self.prepared.rename(renaming), ..self.clone() }
    }
}

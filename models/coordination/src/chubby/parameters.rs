//! The parameters of the lock service, and its injected bug.

use super::Locks;
use crate::raft::{self, Index, Message, Server};
use netsplit::check::Property;
use netsplit::prelude::*;
use netsplit::simulation::Checkpoint;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A worker takes the lock even if its session is over when it hears of it.
    IgnoresLease,
}

/// A lock by consensus; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Chubby;

netsplit_models_common::parameters! {
    /// The parameters of [`Chubby`].
    #[derive(Hash)]
    pub struct Parameters {
        /// number of replicas of the lock service
        replicas: usize = 5,
        /// number of workers that want the lock
        workers: usize = 3,
        /// whether workers queue for the lock, or retry after a pause
        fair: bool = true,
        /// time after which the session of a silent worker is over
        lease: Duration = seconds(1),
        /// time for which the lock stays taken after the session of its holder is over; Chubby allows up to a minute
        lock_delay: Duration = Duration::ZERO,
        /// time for which a worker whose lease is over waits to hear that it still has the lock
        grace_period: Duration = seconds(4),
        /// interval between the calls of a worker
        keep_alive_interval: Duration = milliseconds(100),
        /// longest pause of a worker before it asks again
        pause: Duration = milliseconds(100),
        /// number of nested critical sections that a worker enters under the lock
        depth: u32 = 1,
        /// time that a worker spends in a critical section
        work: Duration = milliseconds(50),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    pub(super) fn add_replicas(&self, sim: &mut Simulation<Message<Locks>>, role: &str) -> Vec<NodeId> {
        let locks = Locks::with_lock_delay(self.lock_delay);
        let add = |_, all: &[NodeId]| Server::of(locks.clone(), all, &raft::Parameters::default());
        sim.add_group(role, self.replicas, add).into_iter().map(NodeId::from).collect()
    }

    pub(super) fn validate(&self) -> Result<(), String> {
        let &Parameters { replicas, workers, lease, keep_alive_interval, pause, depth, .. } = self;
        crate::validate_count("replicas", replicas, 1000)?;
        crate::validate_count("workers", workers, crate::MOST_MEMBERS)?;
        if depth == 0 {
            return Err("depth is 0: expected at least 1".to_string());
        }
        for (name, span) in [("keep_alive_interval", keep_alive_interval), ("pause", pause)] {
            if span < milliseconds(1) || span >= lease {
                return Err(format!(
                    "{name} is {span:?}: expected 1ms or more, and less than lease, {lease:?}"
                ));
            }
        }
        Ok(())
    }
}

/// The lock service, as the replica shows it that has committed most.
#[derive(Clone, Debug, Default, Hash)]
struct Line {
    commit_index: Index,
    sequencer: u64,
    /// The first worker that waits.
    first: Option<(NodeId, u64)>,
    seen: Checkpoint,
}

/// Checks that the first worker in line gets the lock next.
fn served_in_turn(known: &mut Line, is_own: impl Fn(NodeId) -> bool, world: &World) -> Result<(), String> {
    for replica in world.changed::<Server<Locks>>(&mut known.seen).filter(|node| is_own(node.id())) {
        let replica = world.get::<Server<Locks>>(replica);
        let Some(replica) = replica.filter(|replica| replica.commit_index() > known.commit_index) else {
            continue;
        };
        let (sequencer, line) = replica.state_machine().line();
        let first = known.first.filter(|_| sequencer > known.sequencer);
        known.commit_index = replica.commit_index();
        (known.sequencer, known.first) = (sequencer, line.get(1).copied());
        if let Some(first) = first.filter(|first| line.iter().skip(1).any(|waits| waits == first)) {
            return Err(format!("{} has overtaken {}", line[0].0, first.0));
        }
    }
    Ok(())
}

/// Returns that property for the replicas for which `is_own` is true.
pub(super) fn fairness(is_own: impl Fn(NodeId) -> bool + Send + Sync + 'static) -> Property<'static> {
    Property::always_remembering("workers are served in turn", Line::default(), move |known, world| {
        served_in_turn(known, &is_own, world)
    })
}

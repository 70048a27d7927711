//! The model of locks in Redis: its parameters, its nodes, its properties and its injected bugs.

use super::{Message, Owner, Sentinel, Store, Worker};
use crate::lock::parameters::one_holds;
use netsplit::check::Property;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::process::sorted::Set;
use netsplit::simulation::Target;
use netsplit_scenario::model::{Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

/// How a store writes its keys to disk.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Persistence {
    /// Not at all: the default of Redis, `appendonly no`.
    #[default]
    None,
    /// All keys but those of the last second: `appendonly yes` and its default, `appendfsync everysec`.
    Everysec,
    /// All keys: `appendonly yes` and `appendfsync always`.
    Always,
}

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A store loses its key in a crash, as with [`Persistence::None`].
    ForgetsKeys,
    /// A store deletes the key whatever its value.
    ReleasesAny,
    /// A worker with a watchdog does not stop when its lease is over.
    TrustsWatchdog,
}

/// Locks in Redis; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Redlock;

netsplit_scenario::parameters! {
    /// The parameters of [`Redlock`].
    #[derive(Hash)]
    pub struct Parameters {
        /// number of stores; a majority must agree
        stores: usize = 1,
        /// number of workers that want the lock
        workers: usize = 3,
        /// whether workers get the lock in the order in which they ask; needs a single store
        fair: bool = false,
        /// time after which a key expires
        lease: Duration = seconds(1),
        /// time for which a worker waits for the answers of all stores
        patience: Duration = milliseconds(50),
        /// what a store keeps in a crash, as in Redis: "none", "everysec" or "always"
        persistence: Persistence = Persistence::None,
        /// whether a store grants nothing for the length of a lease after a crash
        delayed_restart: bool = false,
        /// number of replicas; one of them takes over when the only store fails
        replicas: usize = 0,
        /// number of replicas that must have the key before a worker has the lock, as with WAIT
        wait: usize = 0,
        /// time without an answer after which a replica takes over
        down_after: Duration = seconds(30),
        /// whether a worker renews its lease while it works
        watchdog: bool = false,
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
    fn validate(&self) -> Result<(), String> {
        let &Parameters { stores, workers, replicas, wait, lease, patience, pause, depth, .. } = self;
        crate::validate_count("stores", stores, 1000)?;
        crate::validate_count("workers", workers, crate::MOST_MEMBERS)?;
        if self.fair && stores > 1 {
            return Err(format!(
                "stores is {stores}: expected 1 with fair=true, as their queues would differ"
            ));
        }
        if replicas > 0 {
            crate::validate_count("replicas", replicas, 1000)?;
            if self.fair || stores > 1 {
                return Err(format!("replicas is {replicas}: expected 0 with fair=true or several stores"));
            }
        }
        if wait > replicas {
            return Err(format!("wait is {wait}: expected at most replicas, {replicas}"));
        }
        if depth == 0 {
            return Err("depth is 0: expected at least 1".to_string());
        }
        for (name, span) in [("patience", patience), ("pause", pause), ("down_after", self.down_after)] {
            if span < milliseconds(1) {
                return Err(format!("{name} is {span:?}: expected 1ms or more"));
            }
        }
        if lease <= patience {
            return Err(format!("lease is {lease:?}: expected more than patience, {patience:?}"));
        }
        Ok(())
    }
}

/// Whoever is first in line gets the lock next, if there is a line.
fn served_in_turn(before: &mut (Option<Owner>, Option<NodeId>), world: &World) -> Result<(), String> {
    // A store that restarts may have lost its last write.
    let Some(store) = world.each::<Store>().next() else {
        *before = (None, None);
        return Ok(());
    };
    let (last, first) = std::mem::replace(before, store.line());
    match (store.line(), first) {
        ((Some(owner), still), Some(first))
            if last != Some(owner) && owner.0 != first && still == Some(first) =>
        {
            Err(format!("{} has overtaken {first}", owner.0))
        }
        _ => Ok(()),
    }
}

/// Returns the store that became the master last, if it is up.
fn master_of(world: &World) -> Option<NodeId> {
    let masters = world.each::<Store>().map(Store::master);
    masters.max_by_key(|master| master.epoch).map(|master| master.node).filter(|node| world.is_up(*node))
}

impl Model for Redlock {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "redlock";
    const TITLE: &'static str = "Redis locks";
    const ABOUT: &'static str = "Redis locks: one store with expiring keys, or Redlock over several";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let mut options = parameters.clone();
        if options.mistake == Mistake::ForgetsKeys {
            options.persistence = Persistence::None;
        }
        let options = Arc::new(options);
        let mut sim = setup.simulation(seed);
        let has_replicas = parameters.replicas > 0;
        let stores = sim.add_group("store", parameters.stores + parameters.replicas, |id, all| {
            let others = all.iter().copied().filter(|other| has_replicas && *other != id).collect();
            Store::new(options.clone(), if has_replicas { all[0] } else { id }, others)
        });
        let mut stores: Vec<NodeId> = stores.into_iter().map(NodeId::from).collect();
        let mut others = stores.clone();
        stores.truncate(parameters.stores);
        let workers = sim.add_group("worker", parameters.workers, |_, _| Worker {
            options: options.clone(),
            stores: stores.clone(),
            epoch: 0,
            request: 0,
            answers: None,
            wanted: None,
            renewed: (0, Set::new()),
            depth: 0,
        });
        sim.add_quorum(&workers, 1);

        if has_replicas {
            others.extend(workers.into_iter().map(NodeId::from));
            sim.add("sentinel", Sentinel::new(options, others));
        } else {
            sim.add_quorum(&stores, stores.len() / 2 + 1);
        }
        Ok(sim)
    }

    fn tolerance(&self, parameters: &Parameters) -> Option<Tolerance> {
        let mut tolerance = Tolerance::all()
            .without(nemesis::pauses(), "a paused worker outlasts its lease")
            .without(nemesis::clock_jumps(), "keys expire by the wall clock")
            .without(nemesis::clock_drifts(), "a lease allows for a drift of 2 %");
        if parameters.persistence != Persistence::Always && !parameters.delayed_restart {
            tolerance = tolerance.without(
                nemesis::crashes().and(nemesis::kills()),
                "a store that forgets its key grants the lock again",
            );
        }
        Some(tolerance)
    }

    /// The first one holds only while no worker pauses, and all clocks are steady.
    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            one_holds(Worker::holds),
            Property::always_remembering("workers are served in turn", (None, None), served_in_turn),
            Property::always_of_each("no worker waits for itself", |worker: &Worker| {
                !(worker.holds() && worker.waits())
            }),
            Property::progress("somebody gets the lock"),
        ])
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("master", master_of)]
    }

    fn latency(&self, _: &Self::Parameters) -> &'static str {
        "request to lock"
    }
}

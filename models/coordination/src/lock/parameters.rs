//! The lock model: its parameters, its nodes, its properties and its injected bugs.

use super::{Lock, Message, Store, Worker};
use netsplit::check::Property;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit_scenario::model::{Model, Setup, Timer, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const ONE_HOLDS: &str = "no two workers hold the lock at once";

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// The store ignores tokens.
    NoFencing,
    /// The lease ends at a time of day, by the worker's own clock.
    TrustsClock,
}

/// A store that accepts every write, whatever its token.
#[derive(Clone, Debug, Hash)]
struct StoreWithoutFencing;

impl Process for StoreWithoutFencing {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        if let Message::Write { token } = message {
            ctx.append(&token);
            ctx.sync();
        }
    }
}

/// A lock service; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct LockService;

netsplit_scenario::parameters! {
    /// The parameters of [`LockService`].
    pub struct Parameters {
        /// number of workers that want the lock
        workers: usize = 2,
        /// time for which the lock is granted
        lease: Duration = milliseconds(500),
        /// interval between two writes of the lock's holder
        write_interval: Duration = milliseconds(100),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

/// At most one worker believes that it holds the lock.
pub(crate) fn one_holds<W: Process>(holds: fn(&W) -> bool) -> Property<'static> {
    let shows = move |worker: &W| holds(worker).then_some(());
    Property::always_of_all(ONE_HOLDS, shows, |holders| {
        let names: Vec<String> = holders.keys().map(NodeId::to_string).collect();
        if names.len() <= 1 { Ok(()) } else { Err(format!("{} hold it", names.join(" and "))) }
    })
}

/// The store's log has the token of each write. The property remembers how much of it was read, and the last token.
pub(crate) fn tokens_never_fall((read, last): &mut (usize, u64), world: &World) -> Result<(), String> {
    let store = world.role("store").next().expect("there is a store");
    for token in world.log_from::<u64>(store, read).flatten() {
        if token < *last {
            return Err(format!("the holder of token {token} has written after that of token {last}"));
        }
        *last = token;
    }
    Ok(())
}

pub(crate) fn somebody_writes() -> Property<'static> {
    Property::progress_of("somebody writes", |world| {
        world.role("store").map(|store| world.storage(store).log_len() as u64).sum()
    })
}

/// Returns the faults that a lock with leases tolerates. Its fencing tokens need no assumption.
pub(crate) fn tolerance_of_leases() -> Tolerance {
    Tolerance::all()
        .without_for(ONE_HOLDS, nemesis::pauses(), "a paused worker outlasts its lease")
        .without_for(ONE_HOLDS, nemesis::clock_drifts(), "a worker with a slow clock outlasts its lease")
}

impl Model for LockService {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "lock";
    const TITLE: &'static str = "lock with leases";
    const ABOUT: &'static str =
        "a lock with leases and fencing tokens, and a store that its holder writes to";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        let &Parameters { workers, lease, write_interval, mistake } = parameters;
        crate::validate_count("workers", workers, crate::MOST_NODES)?;
        for (name, span) in [("lease", lease), ("write_interval", write_interval)] {
            if span < milliseconds(1) {
                return Err(format!("{name} is {span:?}: expected 1ms or more"));
            }
        }
        let mut sim = setup.simulation(seed);
        let lock = sim.add("lock", Lock { lease, token: 0, is_held: false }).id();
        let store = match mistake {
            Mistake::NoFencing => sim.add("store", StoreWithoutFencing).id(),
            _ => sim.add("store", Store::default()).id(),
        };
        let workers = sim.add_group("worker", workers, |_, _| Worker {
            lock,
            store,
            lease,
            write_interval,
            trusts_clock: mistake == Mistake::TrustsClock,
            request: 0,
            token: None,
        });
        sim.add_quorum(&workers, 1);
        Ok(sim)
    }

    fn timers(&self, _: &Parameters) -> Vec<Timer> {
        vec![Timer::new("lease").messages(2).syncs(1), Timer::new("write_interval").within("lease")]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(tolerance_of_leases())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "nothing is written under an older token than before",
                (0, 0),
                tokens_never_fall,
            ),
            one_holds(Worker::holds),
            somebody_writes(),
        ])
    }
}

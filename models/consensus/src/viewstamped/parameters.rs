//! The model of Viewstamped Replication: its parameters, its nodes, its properties and its injected bugs.

use super::{Log, Message, Operation, Replica, Status};
use crate::majority;
use crate::preconditions::{can_recover, has_no_partial_partition};
use netsplit::check::{Phase, Property};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit_scenario::model::{Model, Setup, Timer, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`. Both are errors of the paper.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A replica that hears of a later view removes what it does not know to be committed before it asks for the rest.
    TruncatesLog,
    /// A replica forgets in a crash which view it has left.
    ForgetsView,
}

/// Viewstamped Replication; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Viewstamped;

netsplit_scenario::parameters! {
    /// The parameters of [`Viewstamped`].
    pub struct Parameters {
        /// number of replicas
        replicas: usize = 3,
        /// interval at which the primary prepares an operation
        interval: Duration = milliseconds(50),
        /// shortest time without the primary before the view changes; the longest is twice as long
        timeout: Duration = milliseconds(150),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Model for Viewstamped {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "viewstamped";
    const TITLE: &'static str = "Viewstamped Replication";
    const ABOUT: &'static str =
        "Viewstamped Replication: an in-memory replicated log with rotating primaries";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        let &Parameters { replicas, interval, timeout, mistake } = parameters;
        crate::validate_count("replicas", replicas, crate::MOST_MEMBERS)?;
        if replicas < 3 {
            return Err(format!("replicas is {replicas}: expected at least 3"));
        }
        crate::validate_span("interval", interval)?;
        if timeout <= interval {
            return Err(format!("timeout is {timeout:?}: expected more than interval, {interval:?}"));
        }
        let mut sim = setup.simulation(seed);
        let replicas = sim.add_group("replica", replicas, |_, all| Replica {
            replicas: all.to_vec(),
            interval,
            timeout,
            mistake,
            view: 0,
            status: Status::Normal,
            last_normal: 0,
            log: Log::default(),
            prepared: Map::new(),
            changes: Map::new(),
        });
        sim.add_quorum(&replicas, majority(replicas.len()));
        Ok(sim)
    }

    fn timers(&self, _: &Parameters) -> Vec<Timer> {
        vec![Timer::new("timeout").messages(2), Timer::new("interval").within("timeout")]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "what is committed stays committed",
                Vec::<Operation>::new(),
                |known, world| {
                    for node in world.nodes_of::<Replica>() {
                        let Some(replica) = world.get::<Replica>(node) else { continue };
                        let committed = replica.log().committed();
                        let both = known.iter().zip(committed).position(|(one, other)| one != other);
                        if let Some(place) = both {
                            let (first, second) = (known[place], committed[place]);
                            return Err(format!(
                                "{} has committed {second:?} as operation {}, after {first:?} was",
                                node.id(),
                                place + 1
                            ));
                        }
                        known.extend(committed.iter().skip(known.len()).copied().collect::<Vec<_>>());
                    }
                    Ok(())
                },
            ),
            // The paper allows that at most a minority recovers at the same time. More of them would wait for each other.
            Property::converges("all replicas are normal, unless a majority has lost its log", |world| {
                let count = |is: fn(&Replica) -> bool| world.each().filter(|replica| is(replica)).count();
                let all = count(|_| true);
                count(Replica::is_normal) == all || all - count(Replica::is_recovering) < majority(all)
            })
            .during(Phase::Load),
            Property::progress_of("operations are committed", |world| {
                world.each::<Replica>().map(|replica| replica.log.committed as u64).max().unwrap_or(0)
            })
            .exercised_if(|world| {
                has_no_partial_partition(world).and(can_recover(world, Replica::is_recovering))
            }),
        ])
    }
}

//! The model of Fast-HotStuff: its parameters, its nodes and its properties.

use super::{Block, Message, Name, Replica, View};
use netsplit::check::{Phase, Property};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit::simulation::Checkpoint;
use netsplit_scenario::model::{Model, Setup, Timer, Tolerance};
use std::time::Duration;

/// Fast-HotStuff; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct HotStuff;

netsplit_scenario::parameters! {
    /// The parameters of [`HotStuff`].
    pub struct Parameters {
        /// number of replicas
        replicas: usize = 4,
        /// time that a leader takes to fill its block
        interval: Duration = milliseconds(20),
        /// time without a block before a replica gives up its view
        timeout: Duration = milliseconds(100),
        /// whether only a child from the next view commits a block; false is the first version of the protocol
        consecutive_views: bool = true,
    }
}

/// The certified blocks so far, and the highest committed one.
#[derive(Clone, Debug, Default, Hash)]
struct Tree {
    parents: Map<Name, Name>,
    committed: Option<(Name, NodeId)>,
    seen: Checkpoint,
}

impl Tree {
    /// Checks that of any two committed blocks, one extends the other.
    fn check(&mut self, world: &World) -> Result<(), String> {
        for node in world.changed::<Replica>(&mut self.seen) {
            let Some(replica) = world.get::<Replica>(node) else { continue };
            let Block { name, parent } = replica.certified();
            self.parents.insert(name, parent);
            let own = (replica.committed(), node.id());
            let known = self.committed.unwrap_or(own);
            let (low, high) = (own.min(known), own.max(known));
            let mut ancestor = high.0;
            while ancestor > low.0 {
                ancestor = self.parents[&ancestor];
            }
            if ancestor != low.0 {
                let ((first, one), (second, other)) = (known, own);
                return Err(format!(
                    "{one} has committed {first:?}, and {other} {second:?} on another branch"
                ));
            }
            self.committed = Some(if own.0 > known.0 { own } else { known });
        }
        Ok(())
    }
}

/// Returns the view of each replica's highest committed block.
fn committed(world: &World) -> impl Iterator<Item = View> {
    world.each::<Replica>().map(|replica| replica.committed.0)
}

impl Model for HotStuff {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "hotstuff";
    const TITLE: &'static str = "Fast-HotStuff";
    const ABOUT: &'static str = "Fast-HotStuff: a chain of blocks with rotating leaders";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        let &Parameters { replicas, interval, timeout, consecutive_views } = parameters;
        crate::validate_count("replicas", replicas, crate::MOST_MEMBERS)?;
        crate::validate_span("interval", interval)?;
        if timeout <= interval {
            return Err(format!("timeout is {timeout:?}: expected more than interval, {interval:?}"));
        }
        let mut sim = setup.simulation(seed);
        let replicas = sim.add_group("replica", replicas, |_, all| Replica {
            replicas: all.to_vec(),
            interval,
            timeout,
            consecutive_views,
            view: 0,
            certified: Block::default(),
            committed: Name::default(),
            led: 0,
            votes: Map::new(),
            new_views: Map::new(),
        });

        let quorum = sim[replicas[0]].quorum();
        sim.add_quorum(&replicas, quorum);
        Ok(sim)
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        vec![Timer::new("timeout").messages(2).syncs(1).work(1, parameters.interval)]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "all committed blocks are on one chain",
                Tree::default(),
                Tree::check,
            ),
            Property::progress_of("all replicas commit recent blocks", |world| {
                committed(world).min().unwrap_or(0)
            })
            .during(Phase::Load),
            Property::progress_of("the committed chain grows", |world| committed(world).max().unwrap_or(0)),
        ])
    }
}

//! The model of Scuttlebutt: its parameters, its nodes and its properties.

use super::{Copy, Message, Peer};
use netsplit::check::Property;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit_scenario::model::{Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// During a reset, a peer takes changes from others that have not removed the same tombstones.
    ListensToAll,
}

/// Scuttlebutt reconciliation; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Scuttlebutt;

netsplit_scenario::parameters! {
    /// The parameters of [`Scuttlebutt`].
    #[derive(Hash)]
    pub struct Parameters {
        /// number of peers
        peers: usize = 3,
        /// number of keys of each peer
        keys: u32 = 4,
        /// number of changes that each peer makes to its keys
        changes: u64 = 40,
        /// interval between two changes of a peer
        interval: Duration = milliseconds(100),
        /// interval at which a peer asks another one for changes
        gossip_interval: Duration = milliseconds(50),
        /// max number of changes of one peer in a message
        message_size: usize = 2,
        /// shortest time for which a peer keeps tombstones; the longest is twice that
        grace: Duration = seconds(1),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

/// Checks that each peer that knows the latest change of another one has the same keys.
fn copies_are_equal(world: &World) -> Result<(), String> {
    for (owner, peer) in world.nodes_of::<Peer>().enumerate() {
        let Some(own) = world.get::<Peer>(peer).map(|peer| &peer.copies()[owner]) else { continue };
        for other in world.nodes_of::<Peer>() {
            let Some(copy) = world.get::<Peer>(other).map(|other| &other.copies()[owner]) else { continue };
            if copy.latest == own.latest && !copy.alive().eq(own.alive()) {
                let only_in = |one: &Copy, other: &Copy| {
                    let (key, _) = one.alive().find(|entry| !other.alive().any(|it| it == *entry))?;
                    Some(format!("{key}: {:?}", one.keys[&key]))
                };
                let wrong = only_in(copy, own).map(|entry| format!("still has its key {entry}"));
                let wrong =
                    wrong.or_else(|| only_in(own, copy).map(|entry| format!("lacks its key {entry}")));
                return Err(format!(
                    "{} has all changes of {}, but {}",
                    other.id(),
                    peer.id(),
                    wrong.unwrap_or_default()
                ));
            }
        }
    }
    Ok(())
}

impl Model for Scuttlebutt {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "scuttlebutt";
    const TITLE: &'static str = "Scuttlebutt";
    const ABOUT: &'static str = "Scuttlebutt: anti-entropy gossip, as in Cassandra";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        crate::validate_count("peers", parameters.peers, crate::MOST_MEMBERS)?;
        if parameters.peers < 2 {
            return Err("peers is 1: expected at least 2".into());
        }
        crate::validate_count("keys", parameters.keys as usize, crate::MOST_MEMBERS)?;
        crate::validate_count("message_size", parameters.message_size, crate::MOST_MEMBERS)?;
        let spans = [
            ("interval", parameters.interval),
            ("gossip_interval", parameters.gossip_interval),
            ("grace", parameters.grace),
        ];
        spans.into_iter().try_for_each(|(name, span)| crate::validate_span(name, span))?;
        let mut sim = setup.simulation(seed);
        sim.add_group("peer", parameters.peers, |_, all| Peer {
            parameters: parameters.clone(),
            copies: vec![Copy::default(); all.len()],
            old: vec![0; all.len()],
        });
        Ok(sim)
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all().without(
            nemesis::crashes().and(nemesis::kills()),
            "a peer has no disk, and would reuse its versions",
        ))
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always("who knows all changes of a peer has its keys", copies_are_equal),
            Property::converges("all know all changes", |world| {
                let mut all = world.each::<Peer>().map(|peer| peer.copies().iter().map(|copy| copy.latest));
                all.next().is_none_or(|first| all.all(|other| other.eq(first.clone())))
            }),
        ])
    }
}

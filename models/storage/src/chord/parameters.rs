//! The model of Chord's ring: its parameters, its nodes and its properties.

use super::{Message, Node};
use netsplit::check::Property;
use netsplit::prelude::*;
use netsplit_scenario::model::{Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None: these are the rules that keep the ring whole.
    #[default]
    None,
    /// A new member begins with one successor, and learns the others later.
    JoinsWithOneSuccessor,
}

/// Chord's ring; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Chord;

netsplit_scenario::parameters! {
    /// The parameters of [`Chord`].
    pub struct Parameters {
        /// number of members that never leave; more than successors
        residents: usize = 4,
        /// number of nodes that come and go; fewer than successors
        guests: usize = 2,
        /// max length of a member's successor list
        successors: usize = 3,
        /// interval at which a member looks for its neighbours
        interval: Duration = milliseconds(100),
        /// longest time that a guest stays or is away; the shortest is a tenth of it
        stay: Duration = seconds(1),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

/// Checks that every member can reach the first one over successors that are members, and that the ring through the first one has
/// all members that stay, in order. Promises nothing while one of those is down.
fn one_ring(world: &World) -> Result<(), String> {
    let Some(node) = world.each::<Node>().next() else { return Ok(()) };
    let residents = node.residents.clone();
    if !residents.iter().all(|resident| world.is_up(*resident)) {
        return Ok(());
    }
    let first = residents[0];
    let successors = |node: NodeId| world.get::<Node>(node).and_then(Node::successors);
    let next = |node| successors(node)?.iter().copied().find(|node| successors(*node).is_some());
    for member in world.ids().filter(|node| successors(*node).is_some()) {
        let mut last = member;
        loop {
            let Some(node) = next(last) else { return Err(format!("all successors of {last} have left")) };
            if node == first {
                break;
            }
            if node <= last {
                return Err(format!("{member} does not reach {first}: {node} follows {last}"));
            }
            last = node;
        }
    }
    let mut ring = std::iter::successors(next(first), |node| next(*node)).take_while(|node| *node != first);
    match residents[1..].iter().find(|resident| !ring.any(|node| node == **resident)) {
        Some(resident) => Err(format!("{resident} is not in the ring of {first}")),
        None => Ok(()),
    }
}

/// Checks for Zave's *ideal* state: all successors and predecessors are correct. Guests that want to join count as members.
fn is_ideal(world: &World) -> Result<(), String> {
    let nodes = world.ids().filter_map(|id| Some((id, world.get::<Node>(id)?)));
    let ring = Vec::from_iter(nodes.filter(|(_, node)| node.is_member || node.is_coming));

    for (place, (id, node)) in ring.iter().enumerate() {
        let ahead = |steps: usize| ring[(place + steps) % ring.len()].0;
        if !node.successors.iter().copied().eq((1..=node.length).map(ahead)) {
            return Err(format!("the successors of {id} are {:?}", node.successors));
        }
        let predecessor = ahead(ring.len() - 1);
        if node.predecessor != Some(predecessor) {
            return Err(format!("{id} does not know its predecessor {predecessor}"));
        }
    }
    Ok(())
}

impl Model for Chord {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "chord";
    const TITLE: &'static str = "Chord";
    const ABOUT: &'static str = "Chord: the ring of a distributed hash table under churn";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        let &Parameters { residents, guests, successors: length, interval, stay, mistake } = parameters;
        crate::validate_count("residents", residents, crate::MOST_MEMBERS)?;
        if guests >= length {
            return Err(format!("successors is {length}: expected more than guests, {guests}"));
        }
        if residents <= length {
            return Err(format!("residents is {residents}: expected more than successors, {length}"));
        }
        crate::validate_span("interval", interval)?;
        crate::validate_span("stay", stay)?;
        let mut sim = setup.simulation(seed);
        sim.add_group("node", residents + guests, |own, all| {
            let staying = &all[..residents];
            let place = own.index() - all[0].index();
            let is_member = place < residents;
            Node {
                residents: staying.to_vec(),
                length,
                interval,
                stay,
                mistake,
                is_member,
                is_coming: false,
                successors: staying
                    .iter()
                    .cycle()
                    .skip(place + 1)
                    .take(length)
                    .copied()
                    .filter(|_| is_member)
                    .collect(),
                predecessor: is_member.then(|| staying[(place + residents - 1) % residents]),
            }
        });
        Ok(sim)
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always("all members reach each other along one ring", one_ring),
            Property::converges("every member knows its neighbours", is_ideal),
        ])
    }
}

//! Shared code of the models that can be a part of a user's simulation.

mod carrier;

pub use carrier::{Carrier, Parcel, Relay};

use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::simulation::Group;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// A key, value or message in a part: `Clone`, `Debug` and `Hash` like any message, and serde's traits, because parts write it to disk.
pub trait Data: Value + Serialize + DeserializeOwned {}
impl<T: Value + Serialize + DeserializeOwned> Data for T {}

/// Panics if the parameters of the part `name` are not valid.
#[track_caller]
pub fn expect_valid(name: &str, validated: Result<(), String>) {
    if let Err(error) = validated {
        panic!("{name}: {error}");
    }
}

/// Returns the nodes of the part `name`, which run `P`.
///
/// # Panics
/// Panics if there are none. The message names the type `H` of the part's handle.
#[track_caller]
pub fn find<H, P: Process>(world: &World, name: &str) -> Group {
    let is_named = |node: NodeId| world.role(name).any(|named| named == node);
    let nodes: Vec<_> = world.nodes_of::<P>().filter(|node| is_named(node.id())).collect();
    assert!(!nodes.is_empty(), "there is no part `{name}` of type `{}`", std::any::type_name::<H>());
    Group::new(nodes)
}

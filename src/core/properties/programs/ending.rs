//! Properties of the state in which a run of programs ends. The run goes on while one of them is pending.

pub use crate::properties::property::liveness::Quiet;

use crate::base::node::NodeId;
use crate::nodes::process::Value;
use crate::properties::blame::blame;
use crate::properties::inconclusive::Lack;
use crate::properties::property::liveness::{Decision, Kind};
use crate::properties::property::{Memory, Property, When};
use crate::world::World;

/// The reason why a property does not hold in a state.
#[derive(Debug)]
#[non_exhaustive]
pub enum Unmet {
    /// The run must go on. A property may answer this only for a limited time.
    Pending,
    /// With the node that is at fault.
    Violated(NodeId, String),
    Inconclusive(Lack, String),
}

impl<'a> Property<'a> {
    pub(crate) fn is_at_end(&self) -> bool {
        matches!(self.kind(), Some(Kind::AtEnd(_)))
    }
}

/// Creates a property that is evaluated from the planned end of a run on, and must hold at its actual end.
pub fn at_end<'a, T: Value>(
    name: &str,
    start: T,
    holds: impl Fn(&mut T, &World, Quiet) -> Result<(), Unmet> + Send + Sync + 'a,
) -> Property<'a> {
    let own_name = name.to_string();
    let decide = move |memory: &mut Memory, world: &World, quiet| match holds(memory.value(), world, quiet) {
        Ok(()) => Some(Decision::Holds),
        Err(Unmet::Pending) => None,
        Err(Unmet::Inconclusive(lack, why)) => Some(Decision::Inconclusive(lack.because(why))),
        Err(Unmet::Violated(node, how)) => {
            blame(&own_name, node);
            Some(Decision::Violated(how))
        }
    };

    let property = Property::remembering(When::EventuallyAfterHeal, name, start, |_, _| true);
    property.of_kind(Kind::AtEnd(Box::new(decide)))
}

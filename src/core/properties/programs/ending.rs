//! Properties of the state in which a run of programs ends. The run goes on while one of them is pending.

pub use crate::properties::property::liveness::Quiet;

use crate::base::node::NodeId;
use crate::nodes::process::Value;
use crate::properties::inconclusive::Lack;
use crate::properties::origin::{Origin, ViolationKind};
use crate::properties::property::liveness::{Decision, Kind};
use crate::properties::property::{Memory, Property, When};
use crate::world::World;

/// The reason why a property does not hold in a state.
#[derive(Debug)]
#[non_exhaustive]
pub enum Unmet {
    /// The run must go on. A property may answer this only for a limited time.
    Pending,
    Violated(Origin, String),
    Inconclusive(Lack, String),
}

impl Unmet {
    /// Returns the violation that `node` has not done something in time.
    pub fn overdue(node: NodeId, how: String) -> Unmet {
        Unmet::Violated(Origin::new(ViolationKind::Liveness).blaming(node), how)
    }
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
    let decide = move |memory: &mut Memory, world: &World, quiet| match holds(memory.value(), world, quiet) {
        Ok(()) => Some(Decision::Holds),
        Err(Unmet::Pending) => None,
        Err(Unmet::Inconclusive(lack, why)) => Some(Decision::Inconclusive(lack.because(why))),
        Err(Unmet::Violated(origin, how)) => Some(Decision::Violated(origin, how)),
    };

    let property = Property::remembering(When::EventuallyAfterHeal, name, start, |_, _| true);
    property.of_kind(Kind::AtEnd(Box::new(decide)))
}

//! The hook by which real programs bring their checks and their account of a failure into any simulation that has one.

use super::{Caveats, Checks, Engine};
use crate::base::node::NodeId;
use crate::judging::assertions::Assertions;
use crate::judging::judge::Checked;
use crate::judging::property::Property;
use crate::observe::record::Observer;
use crate::page::Entry;
use crate::protocol::process::{Caveat, Style};
use crate::world::World;
use std::any::Any;
use std::time::Duration;

pub use crate::faults::nemesis::ambush::Moment;

/// The name of the check that comes with a restart policy.
pub const NO_CRASH_LOOP: &str = "no program is in a crash loop";

/// The hooks of a type of process that runs real programs.
pub struct Programs {
    /// Returns the default checks for the nodes of a new simulation.
    pub checks: fn(&World) -> Vec<Property<'static>>,
    /// Returns the assertions that programs have reported so far.
    pub assertions: fn(&World) -> Assertions,
    /// Returns what the checks would miss if the run ended now, for each node.
    pub not_checked: fn(&World) -> Vec<(NodeId, String)>,
    /// Returns whether a node is a container that has ended well and for good.
    pub is_finished_job: fn(&World, NodeId) -> bool,
    /// Returns whether a search may stall the threads of a node.
    pub may_stall: fn(&World, NodeId) -> bool,
    /// Returns the duration of all stalls so far.
    pub stalled: fn(&World) -> Duration,
    /// Describes a thread that spins.
    pub spinner: fn(&World) -> Option<String>,
    /// Returns the observer that an account needs, or `None` if a diagram suits these nodes better.
    pub observer: fn(&World) -> Option<Box<dyn Observer>>,
    /// Returns the account of a violation, in the order of time.
    pub account: fn(&Violated<'_>) -> Vec<Entry>,
    /// Returns whether all programs were stopped from outside.
    pub is_cancelled: fn() -> bool,
}

/// A run up to a violation.
#[non_exhaustive]
pub struct Violated<'a> {
    pub world: &'a World,
    /// The result of [`Programs::observer`].
    pub observer: &'a dyn Any,
    pub check: &'a Checked,
    /// The node that is at fault, or the client that has seen the violation.
    pub subject: Option<NodeId>,
}

/// The [fact](crate::process::Context::report_fact) that a program has got further in talking to other nodes. Its last one counts.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Contact {
    pub reach: Reach,
    /// Why it has got no further, such as "server:80: connection refused".
    pub why: String,
}

/// The steps from no traffic to an answer. A program is judged by the max, so a port probe does not hide a request that fails.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Reach {
    #[default]
    Isolated,
    Connecting,
    NotConnected,
    /// It has traffic that needs no answer: a port probe, or a connection from another node.
    Connected,
    Waiting,
    Failed,
    /// It has an answer, or has closed a connection without waiting for one.
    Answered,
}

impl Contact {
    pub fn new(reach: Reach, why: impl Into<String>) -> Contact {
        Contact { reach, why: why.into() }
    }
}

impl Programs {
    pub(crate) fn of(world: &World) -> Option<&'static Programs> {
        world.styles().find_map(|style| match style {
            Style::Program(programs) => programs.downcast_ref(),
            _ => None,
        })
    }
}

impl Engine {
    /// Returns the assertions that programs have reported so far.
    #[doc(hidden)]
    pub fn assertions(&self) -> Assertions {
        Programs::of(self.world()).map(|programs| (programs.assertions)(self.world())).unwrap_or_default()
    }

    /// Returns whether a node has no process that a fault could hit, and never gets one again.
    pub(super) fn is_finished_job(&self, node: NodeId) -> bool {
        Programs::of(self.world()).is_some_and(|programs| (programs.is_finished_job)(self.world(), node))
    }

    /// Returns the caveats of a run that ends now.
    pub(crate) fn final_caveats(&self) -> Caveats {
        let (world, mut caveats) = (self.world(), self.caveats().clone());
        for (node, what) in Programs::of(world).map(|it| (it.not_checked)(world)).unwrap_or_default() {
            caveats.add(Caveat::NotChecked, what, world.name(node));
        }
        caveats
    }

    /// Returns the checks of the parts, followed by the default checks of programs.
    pub(crate) fn checks_with_defaults(&self) -> Checks {
        let mut checks = self.checks();
        let defaults = Programs::of(self.world()).map(|programs| (programs.checks)(self.world()));
        for mut property in defaults.unwrap_or_default() {
            property.is_default = true;
            if checks.properties.iter().all(|other| other.name != property.name) {
                checks.properties.push(property);
            }
        }
        checks
    }
}

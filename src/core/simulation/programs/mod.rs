//! The one interface between the core and real programs. A simulation without them has hooks that do nothing, so callers ask what the
//! nodes need, and not what they are.

pub(super) mod adaptive_faults;
pub(super) mod caveats;
pub(super) mod host_faults;

use super::{Caveats, Checks, Engine};
use crate::base::node::NodeId;
use crate::nodes::process::{Caveat, Style};
use crate::observe::account::Entry;
use crate::observe::record::Observer;
use crate::properties::judge::Checked;
use crate::properties::programs::assertions::Assertions;
use crate::properties::property::Property;
use crate::world::World;
use adaptive_faults::AdaptiveFaults;
use host_faults::HostFaults;
use std::any::Any;
use std::time::Duration;

pub use crate::faults::nemesis::programs::adaptive::Moment;

/// The name of the check that comes with a restart policy.
pub const NO_CRASH_LOOP: &str = "no program is in a crash loop";

/// The hooks of a type of process that runs real programs.
pub struct Programs {
    /// Whether a run costs so much more than its events that searches and shrinking must save runs.
    pub are_costly: bool,
    /// Whether the nodes have a kernel. It reports the moments that faults aim at, runs threads, and keeps the steps of its clock.
    pub have_kernel: bool,
    /// Whether answers count by [`Contact`], since an operation also fails if nobody listens.
    pub report_contacts: bool,
    /// The usual sources of nondeterminism, and their remedies.
    pub nondeterminism: &'static str,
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

/// The part of a simulation that only real programs need.
#[derive(Clone, Default)]
pub(super) struct ProgramState {
    pub(super) faults: HostFaults,
    pub(super) adaptive_faults: AdaptiveFaults,
    pub(super) caveats: Caveats,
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
    /// The hooks of state machines and async nodes.
    pub(crate) const NONE: Programs = Programs {
        are_costly: false,
        have_kernel: false,
        report_contacts: false,
        nondeterminism: "a process must not read the system's clock or randomness, a static variable, nor the order of a HashMap, \
            of an unbiased select! or of the waiters of tokio::sync::watch; use now() and choose() of its ctx or node, and BTreeMap",
        checks: |_| Vec::new(),
        assertions: |_| Assertions::default(),
        not_checked: |_| Vec::new(),
        is_finished_job: |_, _| false,
        may_stall: |_, _| false,
        stalled: |_| Duration::ZERO,
        spinner: |_| None,
        observer: |_| None,
        account: |_| Vec::new(),
        is_cancelled: || false,
    };

    pub(crate) fn of(world: &World) -> &'static Programs {
        world.styles().find_map(Programs::of_style).unwrap_or(&Programs::NONE)
    }

    fn of_style(style: Style) -> Option<&'static Programs> {
        match style {
            Style::Program(programs) => programs.downcast_ref(),
            _ => None,
        }
    }
}

/// Returns whether some node has writes and timers that are events of the simulation.
pub(super) fn has_local_events(world: &World) -> bool {
    world.styles().any(|style| Programs::of_style(style).is_none())
}

impl Engine {
    pub(crate) fn programs(&self) -> &'static Programs {
        Programs::of(self.world())
    }

    /// Returns whether a node has a kernel, which has an address and must be told when its clock changes.
    pub(super) fn has_kernel(&self, node: NodeId) -> bool {
        Programs::of_style(self.world().style_of(node)).is_some()
    }

    /// Returns whether a node has no process that a fault could hit, and never gets one again.
    pub(super) fn is_finished_job(&self, node: NodeId) -> bool {
        (self.programs().is_finished_job)(self.world(), node)
    }

    /// Returns the caveats of a run that ends now.
    pub(crate) fn final_caveats(&self) -> Caveats {
        let mut caveats = self.caveats().clone();
        for (node, what) in (self.programs().not_checked)(self.world()) {
            caveats.add(Caveat::NotChecked, what, self.world().name(node));
        }
        caveats
    }
}

/// Returns the assertions that programs have reported so far.
pub fn assertions(sim: &Engine) -> Assertions {
    (sim.programs().assertions)(sim.world())
}

/// Returns the checks of the parts, followed by the default checks of programs and of async nodes.
pub fn checks_with_defaults(sim: &Engine) -> Checks {
    let mut checks = sim.checks();
    let mut defaults = (sim.programs().checks)(sim.world());
    defaults.extend(sim.world().has_async_nodes().then(Property::clients_finish));
    for mut property in defaults {
        property.is_default = true;
        if checks.properties.iter().all(|other| other.name != property.name) {
            checks.properties.push(property);
        }
    }
    checks
}

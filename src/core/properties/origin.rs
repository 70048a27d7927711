//! The kind and the site of a violation. They are set where it arises, so no decision depends on its words.

use crate::base::caught::Panic;
use crate::base::node::NodeId;
use crate::base::site::Site;

/// How and where a violation arises.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Origin {
    /// How it arises.
    pub kind: ViolationKind,
    /// Where it arises, if the name of the check does not say that.
    pub site: Option<Site>,
    /// The node at fault, if the check knows it.
    pub culprit: Option<NodeId>,
}

/// The ways in which a check can be violated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum ViolationKind {
    /// A property that must always hold returns `false`, and so gives no reason.
    False,
    /// A property returns an error.
    Error,
    /// A history breaks a consistency guarantee.
    History,
    /// Something that must happen eventually does not.
    Liveness,
    /// A client gives up on an operation that no fault has touched.
    GivenUp,
    /// Rust code panics.
    Panic,
    /// A real program or a test command exits with this status.
    Exit(i32),
    /// A real program computes without end.
    EndlessLoop,
    /// An assertion of a real program fails.
    Assertion,
    /// No run shows the violation: it is stored, or the run could not begin.
    #[default]
    Other,
}

impl Origin {
    /// Returns an origin without a site or a culprit.
    pub fn new(kind: ViolationKind) -> Origin {
        Origin { kind, site: None, culprit: None }
    }

    pub(crate) fn of_panic(panic: &Panic) -> Origin {
        Origin::new(ViolationKind::Panic).at(panic.site.clone())
    }

    /// Sets the site.
    #[must_use]
    pub fn at(self, site: Option<Site>) -> Origin {
        Origin { site, ..self }
    }

    /// Sets the culprit.
    #[must_use]
    pub fn blaming(self, node: NodeId) -> Origin {
        Origin { culprit: Some(node), ..self }
    }
}

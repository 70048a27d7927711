//! The faults that a protocol tolerates, and those that it assumes away.

use super::{Nemesis, all, wipes};
use crate::faults::fault::{Fault, FaultKind};
use std::fmt;

/// The faults under which the checks of a protocol must hold.
///
/// ```
/// use netsplit::nemesis::{self, Tolerance};
///
/// let lease = Tolerance::all().without(nemesis::pauses(), "a paused leader still believes that it leads");
/// assert!(!lease.nemesis().kinds().contains("pauses"));
/// ```
#[derive(Clone, Debug)]
pub struct Tolerance {
    nemesis: Nemesis,
    assumptions: Vec<Assumption>,
}

/// Kinds of fault that a protocol assumes away, with the reason.
#[derive(Clone, Debug)]
pub struct Assumption {
    faults: Nemesis,
    why: &'static str,
    /// The only check that relies on it, if not all do.
    check: Option<&'static str>,
}

impl Tolerance {
    /// Tolerates the faults of [`all`]. These do not include [`wipes`].
    pub fn all() -> Tolerance {
        let why = "a node finds its synced writes after a restart";
        Tolerance { nemesis: all(), assumptions: vec![Assumption { faults: wipes(), why, check: None }] }
    }

    /// Assumes that these `faults` never happen.
    ///
    /// # Panics
    /// Panics like [`Nemesis::without`].
    #[must_use]
    #[track_caller]
    pub fn without(self, faults: Nemesis, why: &'static str) -> Tolerance {
        self.assuming(Assumption { faults, why, check: None })
    }

    /// Like [`without`](Self::without), if only this `check` relies on that. The others must hold under these faults.
    #[must_use]
    #[track_caller]
    pub fn without_for(self, check: &'static str, faults: Nemesis, why: &'static str) -> Tolerance {
        self.assuming(Assumption { faults, why, check: Some(check) })
    }

    #[track_caller]
    fn assuming(mut self, assumption: Assumption) -> Tolerance {
        self.nemesis = self.nemesis.without(assumption.faults.clone());
        self.assumptions.push(assumption);
        self
    }

    /// Returns the tolerance of a run that has only these `checks`.
    #[must_use]
    pub fn of_checks(self, checks: &[&str]) -> Tolerance {
        // The first one is that of `all`.
        let declared = self.assumptions.into_iter().skip(1);
        let needed =
            declared.filter(|assumption| assumption.check.is_none_or(|check| checks.contains(&check)));
        needed.fold(Tolerance::all(), Tolerance::assuming)
    }

    /// Returns a generator of the tolerated faults.
    pub fn nemesis(&self) -> &Nemesis {
        &self.nemesis
    }

    /// Returns the faults that are assumed away.
    pub fn assumptions(&self) -> &[Assumption] {
        &self.assumptions
    }
}

impl Assumption {
    pub(crate) fn applies_to(&self, check: &str) -> bool {
        self.check.is_none_or(|own| own == check)
    }

    pub(crate) fn excludes(&self, fault: &Fault) -> bool {
        self.faults.actions.iter().any(|action| action.has_kind_of(fault))
    }

    pub(crate) fn excludes_kind(&self, kind: FaultKind) -> bool {
        self.faults.actions.iter().any(|action| action.kind.fault() == kind)
    }
}

/// Writes `no crashes or kills: a peer has no disk`.
impl fmt::Display for Assumption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut kinds = Vec::from_iter(self.faults.kinds());
        let last = kinds.pop().expect("a nemesis has a kind");
        match kinds.is_empty() {
            true => write!(f, "no {last}")?,
            false => write!(f, "no {} or {last}", kinds.join(", "))?,
        }
        if let Some(check) = self.check {
            write!(f, " for `{check}`")?;
        }
        write!(f, ": {}", self.why)
    }
}

//! The three kinds of liveness. They are decided in `run/liveness`.

use super::{Answer, Memory, Property, When};
use crate::base::sorted::Set;
use crate::base::time::{Duration, Time};
use crate::nodes::process::{Process, Value};
use crate::properties::inconclusive::Inconclusive;
use crate::properties::origin::Origin;
use crate::world::World;
use std::sync::OnceLock;

/// The conditions under which a liveness property must hold. See [`liveness`](crate::guide::liveness).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Phase {
    /// Clients go on, and faults may last if they leave a [quorum](crate::simulation::Engine::add_quorum).
    Faults,
    /// Clients go on, and all faults are repaired.
    Load,
    /// All faults are repaired, and clients [stop](crate::process::Context::is_draining).
    Drain,
}

/// The part of a [`Property`] that makes it one of the three kinds.
pub(crate) struct Liveness<'a> {
    pub(crate) kind: Kind<'a>,
    pub(crate) phase: Phase,
    pub(crate) within: Option<Duration>,
    /// The limit of the sweep, for a property without its own.
    pub(crate) default_within: Option<Duration>,
}

pub(crate) enum Kind<'a> {
    Converges,
    LeadsTo(LeadsTo<'a>),
    /// Progress of the operations of clients.
    Progress,
    /// Progress of a number.
    Grows(Box<Count<'a>>),
    /// See [`at_end`](crate::properties::programs::ending::at_end).
    AtEnd(Box<Decide<'a>>),
    ClientsFinish(ClientsFinish),
}

/// The settings of the property that the functions of async clients return.
pub(crate) struct ClientsFinish {
    /// Whether a client that is never served must return all the same.
    pub(crate) needs_answers: bool,
    /// The names of the clients that return in a run without faults, once a run has needed them.
    pub(crate) finite: OnceLock<Set<String>>,
}

/// The part of a run that follows its faults.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Quiet {
    /// The last repair, or the end of the start-up if that is later.
    pub since: Time,
    /// The planned end of the run.
    pub end: Time,
    /// The limit that the user has set on waiting.
    pub within: Option<Duration>,
}

/// Returns `None` while the property is pending.
pub(crate) type Decide<'a> = dyn Fn(&mut Memory, &World, Quiet) -> Option<Decision> + Send + Sync + 'a;

pub(crate) type Count<'a> = dyn Fn(&World) -> u64 + Send + Sync + 'a;
type Update<'a> = dyn Fn(&mut Memory, &World) + Send + Sync + 'a;

/// A property of the kind "leads to", without the type of its items.
pub(crate) struct LeadsTo<'a> {
    /// Notes the items that have begun or ended.
    pub(crate) update: Box<Update<'a>>,
    /// Returns the outstanding items that began at this time or before, or `None` if no item has ever begun.
    pub(crate) outstanding: fn(&mut Memory, Time) -> Option<Outstanding>,
    /// Whether the state keeps all items, so that `update` may miss events.
    pub(crate) is_recorded: bool,
}

pub(crate) struct Outstanding {
    pub(crate) count: usize,
    pub(crate) oldest: Option<Time>,
}

/// The verdict of one run on a liveness property.
#[derive(Clone)]
pub(crate) enum Decision {
    Holds,
    Violated(Origin, String),
    Inconclusive(Inconclusive),
}

impl Decision {
    /// Returns whether the run has failed, or may have. No other phase or seed makes up for that.
    pub(crate) fn is_bad(&self) -> bool {
        match self {
            Decision::Holds => false,
            Decision::Violated(..) => true,
            Decision::Inconclusive(inconclusive) => inconclusive.kind.may_hide_violation(),
        }
    }
}

impl Kind<'_> {
    pub(crate) fn default_phase(&self) -> Phase {
        match self {
            Kind::Converges | Kind::LeadsTo(_) | Kind::ClientsFinish(_) => Phase::Drain,
            Kind::Progress | Kind::Grows(_) => Phase::Faults,
            Kind::AtEnd(_) => Phase::Load,
        }
    }
}

impl<'a> Property<'a> {
    /// Creates a property that must become true and stay true, after faults end and clients stop. See
    /// [`liveness`](crate::guide::liveness).
    ///
    /// [`Sweep::converges_to`](crate::check::Sweep::converges_to) adds this property in one call. Create it here to set an option,
    /// such as [`during`](Self::during).
    pub fn converges<A: Answer>(name: &str, holds: impl Fn(&World) -> A + Send + Sync + 'a) -> Self {
        Property::new(When::EventuallyAfterHeal, name, holds).of_kind(Kind::Converges)
    }

    /// Like [`converges`](Self::converges), for a condition that depends only on what processes of type `P` show, and on which of them are up.
    /// It is evaluated only after an event that changes this.
    pub fn converges_on<P: Process, T: Value + PartialEq, A: Answer>(
        name: &str,
        shows: impl Fn(&P) -> T + Send + Sync + 'a,
        holds: impl Fn(&World) -> A + Send + Sync + 'a,
    ) -> Self {
        let property =
            Property::of_shown(name, move |process| Some(shows(process)), move |_, world| holds(world));
        Property { when: When::EventuallyAfterHeal, ..property }.of_kind(Kind::Converges)
    }

    /// Creates a property that operations of each kind keep succeeding, also while faults last that leave a
    /// [quorum](crate::simulation::Engine::add_quorum). See [`liveness`](crate::guide::liveness).
    pub fn progress(name: &str) -> Self {
        Property::new(When::EventuallyAfterHeal, name, |_| true).of_kind(Kind::Progress)
    }

    /// Like [`progress`](Self::progress), for a number that must keep growing, such as the highest committed index.
    pub fn progress_of(name: &str, count: impl Fn(&World) -> u64 + Send + Sync + 'a) -> Self {
        Property::progress(name).of_kind(Kind::Grows(Box::new(count)))
    }

    /// Creates the property that the function of each async client returns, unless the client is endless.
    pub(crate) fn clients_finish() -> Self {
        let have_returned = |world: &World| world.ids().all(|node| world.unfinished_client(node).is_none());
        let property =
            Property::eventually_after_heal("all clients finish", have_returned).allow_absent_types();
        property.of_kind(Kind::ClientsFinish(ClientsFinish { needs_answers: true, finite: OnceLock::new() }))
    }

    /// Sets the conditions under which a liveness property must hold. The default is [`Phase::Faults`] for progress, and
    /// [`Phase::Drain`] for the other kinds.
    ///
    /// # Panics
    /// Panics unless the property is one of the three kinds of [liveness](crate::guide::liveness).
    #[must_use]
    #[track_caller]
    pub fn during(mut self, phase: Phase) -> Self {
        self.expect_liveness("during").phase = phase;
        self
    }

    /// Sets how long a liveness property may take. By default, the [limit](crate::guide::liveness#how-long-a-check-waits) adapts
    /// to the system.
    ///
    /// # Panics
    /// Panics unless the property is one of the three kinds of [liveness](crate::guide::liveness).
    #[must_use]
    #[track_caller]
    pub fn within(mut self, limit: Duration) -> Self {
        self.expect_liveness("within").within = Some(limit);
        self
    }

    /// Returns the conditions under which it must hold, if it is one of the three kinds of [liveness](crate::guide::liveness).
    pub fn phase(&self) -> Option<Phase> {
        self.liveness.as_ref().map(|liveness| liveness.phase)
    }

    pub(crate) fn kind(&self) -> Option<&Kind<'a>> {
        self.liveness.as_ref().map(|liveness| &liveness.kind)
    }

    /// Returns the limit of a liveness property, if the user has set one.
    pub(crate) fn limit(&self) -> Option<Duration> {
        self.liveness.as_ref().and_then(|liveness| liveness.within.or(liveness.default_within))
    }

    /// Returns whether it is about progress, which no single state shows.
    pub(crate) fn is_progress(&self) -> bool {
        matches!(self.kind(), Some(Kind::Progress | Kind::Grows(_)))
    }

    pub(crate) fn awaits_clients(&self) -> bool {
        matches!(self.kind(), Some(Kind::ClientsFinish(_)))
    }

    /// Returns whether it is one of the three kinds, which a run that ends before its first event does not exercise.
    pub(crate) fn needs_activity(&self) -> bool {
        self.is_progress() || matches!(self.kind(), Some(Kind::Converges | Kind::LeadsTo(_)))
    }

    pub(in crate::properties) fn of_kind(mut self, kind: Kind<'a>) -> Self {
        self.liveness =
            Some(Liveness { phase: kind.default_phase(), kind, within: None, default_within: None });
        self
    }

    #[track_caller]
    fn expect_liveness(&mut self, method: &str) -> &mut Liveness<'a> {
        let Some(liveness) = &mut self.liveness else {
            panic!("{method}: `{}` is not a property of `converges`, `leads_to` or `progress`", self.name);
        };
        liveness
    }
}

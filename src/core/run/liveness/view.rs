//! The state of a liveness phase as one check sees it, and the wording of verdicts.

use super::clients::{Clients, Wait, operations};
use super::clock::{Clock, Moment};
use crate::base::names::Names;
use crate::base::sorted::Set;
use crate::base::time::{Duration, format_span};
use crate::observe::record::text_up_to;
use crate::properties::inconclusive::Lack;
use crate::properties::involved::Reason;
use crate::properties::judge::NAMES_LIMIT;
use crate::properties::origin::{Origin, ViolationKind};
use crate::properties::property::liveness::{Decision, Phase};
use crate::properties::property::{Memory, Property};
use crate::simulation::Engine;
use crate::simulation::operations::{Ended, Operation, Step};

/// The max length of an operation in a reason.
const LONGEST_OPERATION: usize = 60;

/// Follows one check.
pub(super) trait Watcher {
    /// Notes the first state of a phase, or that after an event. Returns whether it is worth a [`look`](Self::look).
    fn is_due(&mut self, view: &View<'_>) -> bool;

    /// Returns the verdict if the run ended now, or `None` if it must go on. A system at rest must get a verdict.
    fn look(&mut self, view: &View<'_>, memory: &mut Memory) -> Option<Decision>;

    /// Returns whether it needs clients to stop from now on.
    fn stops_clients(&self) -> bool {
        false
    }
}

/// Makes a run without faults, and returns the names of the clients that return in it. `None` in that run itself.
pub(in crate::run) type Reference<'r> = Option<&'r dyn Fn() -> Set<String>>;

/// One state of a phase, for one check.
pub(super) struct View<'v> {
    pub(super) sim: &'v Engine,
    pub(super) clock: &'v Clock,
    pub(super) clients: &'v Clients,
    pub(super) property: &'v Property<'v>,
    /// Whether the run waits for async clients to return.
    pub(super) awaits_clients: bool,
    /// Whether it waits for those, or for any check that follows no items.
    pub(super) awaits_others: bool,
    pub(super) reference: Reference<'v>,
}

pub(super) fn inconclusive(lack: Lack, why: impl Into<String>) -> Decision {
    Decision::Inconclusive(lack.because(why))
}

pub(super) fn violated(how: String) -> Decision {
    Decision::Violated(Origin::new(ViolationKind::Liveness), how)
}

impl View<'_> {
    /// Returns the limit that the user has set.
    pub(super) fn within(&self) -> Option<Duration> {
        self.property.limit()
    }

    pub(super) fn is_draining(&self) -> bool {
        self.property.phase() == Some(Phase::Drain)
    }

    /// Returns whether something that has been awaited `since` then is not going to happen in time. Every wait ends by this
    /// rule.
    pub(super) fn is_overdue(&self, since: Moment) -> bool {
        match self.within() {
            _ if self.clock.is_at_rest() => true,
            Some(within) => self.clock.next.since(since.time) > self.clock.early_verdict.shorten(within),
            None => self.clock.has_waited(since) && !(self.is_draining() && self.sim.overload().is_some()),
        }
    }

    /// Like [`is_overdue`](Self::is_overdue), for the next step of a client. It has its own pace, so a limit only lengthens this wait.
    pub(super) fn has_stopped(&self, since: Moment) -> bool {
        self.clock.has_waited(since) && self.is_overdue(since)
    }

    /// Returns whether a client still asks, and was never served in these phases or has long gone unserved.
    pub(super) fn is_long(&self, wait: &Wait) -> bool {
        if !wait.is_first && !self.clock.is_stable(wait.since) {
            return false;
        }
        let client = wait.last.client;
        let may_retry = || !self.has_stopped(wait.last_invoked) && !self.clients.is_idle(client, self.sim);
        operations(self.sim).has_open(client) || may_retry()
    }

    /// Returns whether the phase has had its events. A limit is awaited however many it takes.
    pub(super) fn is_spent(&self) -> bool {
        self.clock.is_spent() && (self.within().is_none() || self.is_overdue(self.clock.start))
    }

    /// Returns the verdict on a property that needs load, if there is none.
    pub(super) fn lacks_load(&self) -> Option<Decision> {
        let needs_load = self.property.phase() == Some(Phase::Load) || self.property.is_progress();
        if !needs_load || !self.clients.have_ended(self.sim) {
            return None;
        }
        if self.property.is_progress()
            && let Some(verdict) = self.gave_up(&|_| true)
        {
            return Some(verdict);
        }
        Some(inconclusive(Lack::Operations, "it needs load, and no client has operations left"))
    }

    /// Returns the verdict if a failed operation `is_given_up`, although no fault or loss touched it.
    pub(super) fn gave_up(&self, is_given_up: &dyn Fn(&Operation) -> bool) -> Option<Decision> {
        let mut failures = self.clients.unexplained_failures(self.sim);
        let Ended { operation, step, .. } = failures.find(|it| is_given_up(&it.operation))?;

        let client = self.sim.world().name(operation.client);
        let outcome = match step {
            Step::TimedOut if operation.is_answered => "has an unknown outcome",
            Step::TimedOut => "times out",
            _ => "fails",
        };
        Some(self.ends_badly(ViolationKind::GivenUp, format!(
            "{client} gives up: {} of {} {outcome}, although no fault or loss touches it{}; if that is correct, let it retry, or call allow_inconclusive() on the `Property`",
            self.describe(operation),
            operation.invoked.brief(),
            self.about_errors(),
        )))
    }

    /// Returns the verdict on a run in which one client fares badly. A model under overload does so, and is only inconclusive.
    pub(super) fn ends_badly(&self, kind: ViolationKind, how: String) -> Decision {
        if self.property.is_optional {
            return inconclusive(Lack::Time, how);
        }
        Decision::Violated(Origin::new(kind), how)
    }

    /// Returns the property's own reason, with the names of nodes.
    pub(super) fn reason(&self, memory: &Memory) -> String {
        Reason::of(self.property, memory, self.sim.world()).unwrap_or_default().with_names
    }

    pub(super) fn describe(&self, operation: &Operation) -> String {
        Names::of(self.sim.world()).scope(|| text_up_to(&operation.value, LONGEST_OPERATION))
    }

    /// Returns a clause that says why responses have not counted as successes, or an empty string.
    pub(super) fn about_errors(&self) -> &'static str {
        if !self.clients.end_in_errors(self.sim) {
            return "";
        }
        "; an `Err` is no success, and a correct one needs `Request::is_failure` and `is_refusal`"
    }

    pub(super) fn lasting_faults(&self) -> Option<String> {
        self.sim.world().lasting_faults().map(|faults| faults + ", but a quorum is left")
    }

    /// Says how long something was awaited.
    pub(super) fn waited(&self, since: Moment) -> String {
        match self.clock.is_at_rest() {
            true => format!("nothing is pending at {}", self.sim.now().brief()),
            false => format!("waited from {} to {}{NAMES_LIMIT}", since.time.brief(), self.sim.now().brief()),
        }
    }

    /// Returns a violation: what is wrong, how long it was awaited, and the circumstances.
    pub(super) fn violation(&self, what: &str, since: Moment) -> Decision {
        let waited = match self.within().filter(|_| !self.clock.is_at_rest()) {
            Some(within) => {
                format!("waited {} from {}{NAMES_LIMIT}", format_span(within), since.time.brief())
            }
            None => self.waited(since),
        };

        let clauses =
            [Some(what.to_string()), Some(waited), self.lasting_faults().or_else(|| self.sim.overload())];
        violated(Vec::from_iter(clauses.into_iter().flatten()).join("; "))
    }

    pub(super) fn out_of_time(&self) -> Decision {
        let Moment { time, events } = self.clock.now;
        let why = format!("undecided at {time}, after {events} more events; `within` sets another limit");
        inconclusive(Lack::Time, why)
    }
}

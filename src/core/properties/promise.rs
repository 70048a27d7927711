//! Promises: conditions on the history that clients observe.

use super::inconclusive::Inconclusive;
use super::judge::Breach;
use super::origin::{Origin, ViolationKind};
use crate::base::time::{Duration, Time};
use crate::nodes::client::KeyValueOperation;
use crate::observe::record::Observer;
use crate::observe::staleness::Staleness;
use crate::world::World;
use std::any::Any;
use std::fmt;
use std::sync::Arc;

type Decide<'a> = Box<dyn Fn(&dyn Any, &Ended<'_>) -> Decision + Send + Sync + 'a>;
pub(super) type HasEnough<'a> = Arc<dyn Fn(&dyn Any, Time) -> bool + Send + Sync + 'a>;

/// The violation of a promise, if there is one, or why the checker cannot tell.
pub(super) type Decision = Result<Option<Breach>, Inconclusive>;

/// The end of a run.
pub(crate) struct Ended<'e> {
    pub(crate) world: &'e World,
    pub(crate) now: Time,
    /// When all faults were repaired.
    pub(crate) healed: Time,
    /// Whether a rough reason for a violation will do. Reducing a witness may take much longer than the run.
    pub(crate) skips_minimizing: bool,
}

/// A condition on the history of a run, judged when the run is over.
pub struct Promise<'a> {
    pub(crate) name: String,
    /// The name of the part that brings it.
    pub(crate) part: Option<String>,
    /// Whether it must hold for every prefix of the run, and not only at the end.
    pub(super) holds_before: bool,
    /// How long a run must go on after everything has healed. [`Duration::MAX`]: to its end.
    pub(crate) watch: Duration,
    /// Creates the observer whose records are judged, with or without the calls of servers.
    pub(super) observer: fn(bool) -> Box<dyn Observer>,
    pub(super) keeps_server_calls: bool,
    /// Copies the observer.
    pub(super) copy: fn(&dyn Any) -> Box<dyn Observer>,
    pub(super) verdict: Decide<'a>,
    /// The kind of operation that a history needs for the promise to check anything, such as "completed read".
    pub(crate) needs: String,
    /// Returns whether the observer has seen that, given the time of the last repair.
    pub(super) has_enough: HasEnough<'a>,
    pub(super) may_be_empty: bool,
    /// See [`allow_inconclusive`](Self::allow_inconclusive).
    pub(crate) is_optional: bool,
}

impl fmt::Debug for Promise<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Promise").field("name", &self.name).finish_non_exhaustive()
    }
}

impl Promise<'_> {
    /// Promises that no read of a key-value store is [stale](crate::observe::staleness): no client reads a value that
    /// was overwritten before the read began.
    pub fn no_read_is_stale() -> Self {
        let breach = |seen: &dyn Any, ended: &Ended<'_>| {
            let reads = seen.downcast_ref::<Staleness>()?.reads();
            let (read, stale) = reads.iter().find_map(|read| Some((read, read.stale?)))?;
            let (at, client) = (read.responded, ended.world.name(read.client));
            let key = KeyValueOperation::variable(read.key);
            let value = read.value.map_or("nothing".to_string(), |value| format!("{value:?}"));
            let (newer, overwritten) = (stale.first, Time::ZERO + (read.invoked - Time::ZERO - stale.age));
            let how = format!(
                "{client} read {key} as {value} at {}, but {key} = {newer:?} had overwritten that by {}",
                at.brief(),
                overwritten.brief()
            );
            let moments = Box::new([(newer.client, overwritten), (read.client, at)]);
            Some(Breach { moments, ..Breach::new(Origin::new(ViolationKind::History), how, at) })
        };
        let observer = |_| Box::new(Staleness::default()) as Box<dyn Observer>;
        Promise {
            name: "no read is stale".to_string(),
            part: None,
            holds_before: false,
            watch: Duration::ZERO,
            observer,
            keeps_server_calls: false,
            copy: copy_of::<Staleness>,
            verdict: Box::new(move |seen, ended| Ok(breach(seen, ended))),
            needs: "completed read of a key-value store".to_string(),
            has_enough: Arc::new(|seen, _| {
                seen.downcast_ref::<Staleness>().is_some_and(|seen| !seen.reads().is_empty())
            }),
            may_be_empty: false,
            is_optional: false,
        }
    }

    /// Also checks the operations of nodes that are not [clients](World::is_client), such as the calls of a gateway to its store. By
    /// default, a history has them only if the simulation has no clients.
    #[must_use]
    pub fn with_server_calls(self) -> Self {
        Promise { keeps_server_calls: true, ..self }
    }

    /// Replaces the name that reports have for it.
    #[must_use]
    pub fn named(self, name: &str) -> Self {
        Promise { name: name.to_string(), ..self }
    }

    /// Returns whether the records of `replay` have an operation to check if the calls of servers count.
    #[cfg(feature = "explorer")]
    pub(crate) fn has_enough_with_server_calls(&self, replay: impl FnOnce(&mut dyn Observer)) -> bool {
        let mut observer = (self.observer)(true);
        replay(&mut *observer);
        (self.has_enough)(&*observer, Time::ZERO)
    }

    /// Accepts that no run has an operation to check. By default, a sweep then fails, because the promise checks nothing.
    #[must_use]
    pub fn allow_empty_history(self) -> Self {
        Promise { may_be_empty: true, ..self }
    }

    /// Like [`allow_empty_history`](Self::allow_empty_history), but reports call the promise inconclusive, and do not say that it holds.
    #[must_use]
    pub fn allow_inconclusive(self) -> Self {
        Promise { is_optional: true, ..self }
    }

    /// Returns whether its observer has seen an operation to check, or need not.
    pub(crate) fn is_exercised(&self, seen: &dyn Any, healed: Time) -> bool {
        self.may_be_empty || (self.has_enough)(seen, healed)
    }

    /// Returns the name, such as "the history is linearizable".
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns whether it must hold at every moment of a run, and not only at the end.
    pub fn holds_before(&self) -> bool {
        self.holds_before
    }

    pub(crate) fn observer(&self) -> Box<dyn Observer> {
        (self.observer)(self.keeps_server_calls)
    }

    /// Returns a promise with the same condition, which it borrows.
    #[cfg(feature = "explorer")]
    pub(crate) fn borrowed(&self) -> Promise<'_> {
        let verdict = Box::new(|seen: &dyn Any, ended: &Ended<'_>| (self.verdict)(seen, ended));
        let name = self.name.clone();
        let needs = self.needs.clone();
        let (part, has_enough) = (self.part.clone(), self.has_enough.clone());
        Promise { name, part, needs, has_enough, verdict, may_be_empty: true, ..*self }
    }

    /// Returns a copy of its observer.
    pub(crate) fn copy(&self, seen: &dyn Any) -> Box<dyn Observer> {
        (self.copy)(seen)
    }

    /// Judges the records of its [`observer`](Self::observer).
    pub(crate) fn judge(&self, seen: &dyn Any, ended: &Ended<'_>) -> Decision {
        (self.verdict)(seen, ended)
    }
}

pub(super) fn copy_of<O: Observer + Clone>(seen: &dyn Any) -> Box<dyn Observer> {
    Box::new(seen.downcast_ref::<O>().expect("the observer of this promise").clone())
}

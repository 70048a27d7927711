//! Decides whether each item that has begun also ends.

use super::clock::Moment;
use super::view::{View, Watcher, inconclusive};
use crate::base::time::Time;
use crate::properties::inconclusive::Lack;
use crate::properties::property::Memory;
use crate::properties::property::liveness::{Decision, LeadsTo, Outstanding};

pub(super) struct Following<'p> {
    leads_to: &'p LeadsTo<'p>,
    start: Moment,
    /// Items that begin later do not count: under load, there always are new ones.
    cutoff: Option<Time>,
    /// When an operation of the run itself has last ended. A backlog of them may still begin items.
    backlog: Moment,
    /// The number of outstanding items when it was last read.
    count: usize,
    /// When the oldest of them began.
    oldest: Option<Time>,
    /// When one of these has last changed, or with a limit, when the oldest item began to wait.
    since: Moment,
    /// The number of events at which records are read next.
    next_read: usize,
}

impl<'p> Following<'p> {
    pub(super) fn new(leads_to: &'p LeadsTo<'p>, start: Moment) -> Self {
        Following {
            leads_to,
            start,
            cutoff: None,
            backlog: start,
            count: 0,
            oldest: None,
            since: start,
            next_read: 0,
        }
    }
}

impl Watcher for Following<'_> {
    fn is_due(&mut self, view: &View<'_>) -> bool {
        let now = view.clock.now;
        if view.clients.news.iter().any(|(_, operation)| operation.invoked <= self.start.time) {
            self.backlog = now;
        }

        // All items count that begin while the run goes on for another reason.
        let is_cutoff = self.cutoff.is_none() && !view.awaits_others && view.clock.is_stable(self.backlog);
        if is_cutoff {
            self.cutoff = Some(now.time);
        }

        // Records in which all items are done need no further reading.
        let is_overdue = || (self.count > 0 || self.cutoff.is_none()) && view.is_overdue(self.since);
        !self.leads_to.is_recorded || is_cutoff || now.events >= self.next_read || is_overdue()
    }

    fn look(&mut self, view: &View<'_>, memory: &mut Memory) -> Option<Decision> {
        let now = view.clock.now;
        if view.clock.is_at_rest() {
            self.cutoff.get_or_insert(now.time);
        }
        self.next_read =
            self.cutoff.map_or(usize::MAX, |_| now.events + (now.events - self.start.events) / 2);

        (self.leads_to.update)(memory, view.sim.world());
        let Some(Outstanding { count, oldest }) =
            (self.leads_to.outstanding)(memory, self.cutoff.unwrap_or(now.time))
        else {
            self.since = now;
            let why = "the run has no item for it to follow";
            return self.cutoff.map(|_| inconclusive(Lack::Precondition, why));
        };

        // A backlog that shrinks is slow, and not stuck. Between two readings, as many items can begin as end.
        let has_changed = count != self.count || oldest > self.oldest;
        self.count = count;
        self.oldest = oldest;
        if view.within().is_some() {
            self.since.time = oldest.unwrap_or(now.time).max(self.start.time);
        } else if has_changed {
            self.since = now;
        }

        if count == 0 {
            self.since = now;
            return self.cutoff.map(|_| Decision::Holds);
        }
        view.is_overdue(self.since).then(|| {
            let others = if count > 1 { format!(", as the first of {count}") } else { String::new() };
            view.lacks_load().unwrap_or_else(|| view.violation(&(view.reason(memory) + &others), self.since))
        })
    }
}

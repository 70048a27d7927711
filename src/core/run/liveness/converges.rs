//! Decides whether a condition becomes true and stays true.

use super::clock::{Clock, Moment};
use super::view::{View, Watcher, inconclusive};
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::properties::inconclusive::Lack;
use crate::properties::property::Memory;
use crate::properties::property::liveness::Decision;
use crate::properties::relapses::Relapses;
use crate::simulation::operations::Step;

pub(super) struct Converging {
    /// The start of the wait for it.
    since: Moment,
    holds_since: Option<Moment>,
    relapses: Relapses,
    /// When it has last ceased to hold in this phase.
    last_relapse: Option<Time>,
    /// When the latest operation that has succeeded was invoked, and its client.
    last_served: Option<(Time, NodeId)>,
}

impl Converging {
    /// `relapses` are those of the run so far.
    pub(super) fn new(relapses: Relapses, start: Moment) -> Self {
        Converging { since: start, holds_since: None, relapses, last_relapse: None, last_served: None }
    }

    fn note_relapse(&mut self, held_since: Moment, view: &View<'_>) {
        let View { clock, clients, .. } = view;
        self.last_relapse = Some(clock.now.time);

        // It may have been stable for longer than the whole wait. The next stable state takes longer, so this cannot go on for ever.
        if self.is_stable(held_since, clock) {
            self.since = clock.now;
        }

        // The first work after a pause explains a relapse, which then says nothing about the rhythm of the system.
        let was_idle = self.last_served.is_none_or(|(invoked, _)| invoked < held_since.time);
        if was_idle && clients.open(view.sim).next().is_some() {
            self.relapses.excuse();
        }
    }

    fn is_stable(&self, since: Moment, clock: &Clock) -> bool {
        clock.is_stable(since) && clock.outlasts(since, self.relapses.longest)
    }

    fn give_up(&self, view: &View<'_>, memory: &Memory) -> Decision {
        if let Some((invoked, client)) = self.last_served
            && view.is_draining()
            && view.within().is_none()
            && view.clock.is_recent(invoked, self.since)
        {
            let client = view.sim.world().name(client);
            let why =
                format!("{client} goes on with new operations; it must stop when `is_draining()` is true");
            return inconclusive(Lack::Time, why);
        }

        let mut what = match self.last_relapse {
            Some(at) => format!("the condition does not stay true, and is false again at {}", at.brief()),
            None => "the condition does not become true".to_string(),
        };
        let reason = view.reason(memory);
        if !reason.is_empty() {
            what = format!("{reason}; {what}");
        }
        view.lacks_load().unwrap_or_else(|| view.violation(&what, self.since))
    }
}

impl Watcher for Converging {
    fn is_due(&mut self, view: &View<'_>) -> bool {
        for (_, operation) in view.clients.news.iter().filter(|(step, _)| *step == Step::Succeeded) {
            self.last_served = self.last_served.max(Some((operation.invoked, operation.client)));

            // A client that is going to finish may keep the system busy until then.
            if view.awaits_clients && view.within().is_none() && operation.invoked > self.since.time {
                self.since = view.clock.now;
            }
        }
        !view.property.skips(view.clock.now.events)
    }

    fn look(&mut self, view: &View<'_>, memory: &mut Memory) -> Option<Decision> {
        let clock = view.clock;
        let holds = view.property.ask(memory, view.sim.world()).is_ok();
        if let Some(held_since) = self.holds_since.take_if(|_| !holds) {
            self.note_relapse(held_since, view);
        }
        self.relapses.note(holds, clock.now.time);
        if !holds {
            return view.is_overdue(self.since).then(|| self.give_up(view, memory));
        }

        let since = *self.holds_since.get_or_insert(clock.now);
        if !self.is_stable(since, clock) {
            return None;
        }
        Some(match view.sim.has_been_active() {
            true => Decision::Holds,
            false => inconclusive(Lack::Precondition, "no node sends a message or sets a timer"),
        })
    }
}

//! Decides whether operations keep succeeding, or a number keeps growing.
//!
//! Only progress after the phase has become stable counts: a system that is stuck may still finish what it had begun.

use super::clock::Moment;
use super::view::{View, Watcher, inconclusive};
use crate::base::time::Time;
use crate::judging::inconclusive::Lack;
use crate::judging::judge::is_sampled;
use crate::judging::property::Memory;
use crate::judging::property::liveness::{Count, Decision};
use crate::simulation::operations::{Operation, Step};
use std::collections::{BTreeMap, BTreeSet};

/// Watches each kind of operation, so that reads cannot make up for writes.
pub(super) struct Serving {
    start: Moment,
    /// The kinds that clients wait for.
    kinds: BTreeMap<String, Demand>,
    is_stable: bool,
    /// The kinds that have succeeded since then.
    served: BTreeSet<String>,
    /// The kinds that were refused for a whole wait.
    excused: BTreeSet<String>,
}

/// The operations of one kind since its last success.
struct Demand {
    since: Moment,
    open: usize,
    failed: usize,
    timed_out: usize,
    last_refusal: Option<Time>,
    has_late: bool,
    /// The operation that was invoked last, or the success.
    last: Operation,
}

impl Demand {
    fn new(since: Moment, open: usize, last: &Operation) -> Self {
        let last = last.clone();
        Demand { since, open, failed: 0, timed_out: 0, last_refusal: None, has_late: false, last }
    }

    /// Returns whether it has failed so often and for so long that neither a faulty server nor a failover explains that.
    fn keeps_failing(&self, view: &View<'_>) -> bool {
        let duration = self.last.invoked.since(self.since.time);
        self.failed + self.timed_out > view.sim.world().count() && view.clock.is_long(duration)
    }

    /// Returns the verdict on a kind that is overdue, unless no client wants it any more or it is correctly refused.
    fn verdict(&self, kind: &str, view: &View<'_>) -> Option<Decision> {
        let Demand { since, open, failed, timed_out, .. } = *self;
        let is_recent = |time| view.clock.is_recent(time, since);
        let misses_limit =
            view.within().is_some() && failed + timed_out > 0 && !view.clients.are_idle(view.sim);
        let is_wanted = open > 0 || is_recent(self.last.invoked) || misses_limit;
        if !is_wanted || self.last_refusal.is_some_and(is_recent) {
            return None;
        }

        let name = name_of(kind);
        if self.has_late && view.within().is_none() {
            let why = format!(
                "no {name} succeeds before its timeout, but some do later; `within` makes that a violation"
            );
            return Some(inconclusive(Lack::Time, why));
        }

        let waiting = view.clients.open(view.sim).filter(|operation| operation.kind() == kind);
        let example = waiting.min_by_key(|operation| operation.invoked).unwrap_or(&self.last);
        let client = view.sim.world().name(example.client);
        let operation = view.describe(example);
        let details = match failed + timed_out {
            0 => format!("{client} waits for {operation} since {}", example.invoked.brief()),
            _ if operation == "()" => format!("{timed_out} timed out and {failed} failed"),
            _ => format!("{timed_out} timed out and {failed} failed, and {client} last tries {operation}"),
        };
        Some(view.violation(&format!("no {name} succeeds: {details}{}", view.about_errors()), since))
    }
}

impl Serving {
    pub(super) fn new<'o>(open: impl Iterator<Item = &'o Operation>, start: Moment) -> Self {
        let mut serving = Serving {
            start,
            kinds: BTreeMap::new(),
            is_stable: false,
            served: BTreeSet::new(),
            excused: BTreeSet::new(),
        };
        open.for_each(|operation| serving.count(Step::Invoked, operation, start));
        serving
    }

    fn count(&mut self, step: Step, operation: &Operation, now: Moment) {
        let kind = operation.kind();
        if step == Step::Invoked && !self.excused.contains(&kind) {
            self.kinds.entry(kind.clone()).or_insert_with(|| Demand::new(now, 0, operation));
        }
        let Some(demand) = self.kinds.get_mut(&kind) else { return };

        demand.open = match step {
            Step::Invoked => demand.open + 1,
            Step::Late => demand.open,
            _ => demand.open.saturating_sub(1),
        };
        match step {
            Step::Invoked => demand.last = operation.clone(),
            Step::Failed | Step::Erred => demand.failed += 1,
            Step::TimedOut => demand.timed_out += 1,
            Step::Late => demand.has_late = true,
            Step::Refused if demand.open == 0 && demand.failed + demand.timed_out == 0 => {
                drop(self.kinds.remove(&kind))
            }
            Step::Refused => demand.last_refusal = Some(now.time),
            Step::Succeeded if !self.is_stable && demand.open > 0 => {
                *demand = Demand::new(now, demand.open, operation)
            }
            Step::Succeeded => {
                self.kinds.remove(&kind);
                self.served.extend(self.is_stable.then_some(kind));
            }
        }
    }

    /// Returns the verdict if clients have given up on a kind after a long series of failures.
    fn after_long_series(&self, view: &View<'_>) -> Option<Decision> {
        let (kind, demand) =
            self.kinds.iter().find(|(_, it)| it.last_refusal.is_none() && it.keeps_failing(view))?;
        if !view.clients.are_idle(view.sim) {
            return None;
        }

        let failures = demand.failed + demand.timed_out;
        let mut how = format!("no {} succeeds: clients give up after {failures} failures", name_of(kind));
        how += &format!(" since {}{}", demand.since.time.brief(), view.about_errors());
        how.extend(view.lasting_faults().map(|faults| format!("; {faults}")));
        Some(view.ends_badly(how))
    }

    /// Returns whether clients wait for a kind that has not succeeded yet, or that has since ceased to.
    fn is_waiting(&self, view: &View<'_>) -> bool {
        self.kinds.iter().any(|(kind, demand)| {
            !self.served.contains(kind)
                || demand.failed + demand.timed_out > 0
                || view.clock.is_stable(demand.since)
        })
    }
}

impl Watcher for Serving {
    fn is_due(&mut self, view: &View<'_>) -> bool {
        let clock = view.clock;
        view.clients.news.iter().for_each(|(step, operation)| self.count(*step, operation, clock.now));

        let was_stable = self.is_stable;
        self.is_stable |= clock.is_stable(self.start);
        let is_overdue = self.kinds.values().any(|demand| view.is_overdue(demand.since));
        is_overdue || self.is_stable && (!was_stable || clock.polls())
    }

    fn look(&mut self, view: &View<'_>, _: &mut Memory) -> Option<Decision> {
        let View { sim, clients, clock, .. } = view;
        if let Some(verdict) = self.after_long_series(view) {
            return Some(verdict);
        }

        for (kind, demand) in self.kinds.extract_if(.., |_, demand| view.is_overdue(demand.since)) {
            match demand.verdict(&kind, view) {
                Some(verdict) => return Some(verdict),
                // Without this, overlapping refusals would be watched again and again.
                None => self.excused.extend(demand.last_refusal.map(|_| kind)),
            }
        }
        if !self.is_stable {
            return None;
        }

        let has_waited = self.kinds.is_empty() && clock.has_waited(self.start);
        let failing = clients.failing(sim).find(|kind| !self.served.contains(*kind));
        if !self.is_waiting(view) && failing.is_none() && !self.served.is_empty() {
            return while_others_are_served(view);
        }

        let are_idle = clients.are_idle(sim);
        if !are_idle && !has_waited {
            return None;
        }
        let without_retry = |kind| {
            let why = format!("the last {} does not succeed, and no client tries again", name_of(kind));
            inconclusive(Lack::Operations, why + view.about_errors())
        };
        let verdict = view.gave_up(&|_| true).or_else(|| failing.map(without_retry));
        verdict.or_else(|| Some(without_load(view, are_idle, self.start)))
    }
}

/// Returns the verdict if each kind succeeds for some client. Once all faults are repaired, no other client may be left out.
fn while_others_are_served(view: &View<'_>) -> Option<Decision> {
    let View { sim, clients, clock, .. } = view;
    if let Some(verdict) = view.gave_up(&|client| clients.is_idle(client, sim)) {
        return Some(verdict);
    }

    let mut waits = clients.long_waits(sim, clock).filter(|_| sim.world().is_whole()).peekable();
    if waits.peek().is_none() {
        return Some(Decision::Holds);
    }
    waits.find(|wait| wait.is_endless(sim, clock)).map(|wait| {
        let client = sim.world().name(wait.last.client);
        let operation = view.describe(&wait.last);
        let waited = view.waited(wait.since);
        view.ends_badly(format!(
            "{client} is never served, although others are: it last tries {operation}; {waited}"
        ))
    })
}

fn name_of(kind: &str) -> String {
    if kind.is_empty() { "operation".to_string() } else { format!("`{kind}`") }
}

/// Returns the verdict if no client waits for a success. A workload that has ended is evidence if it has ended well.
fn without_load(view: &View<'_>, are_idle: bool, start: Moment) -> Decision {
    let world = view.sim.world();
    let why = match view.clients.last_outcome(view.sim) {
        None if !world.is_whole() => "no client with operations reaches the quorum",
        None => "no client invokes an operation",
        Some((_, Step::Refused)) => "the last operations are refused",
        // Back pressure looks like a workload that has ended.
        Some(_) if !are_idle => {
            let what = "clients still run, but invoke no more operations";
            return match view.within() {
                Some(_) => view.violation(what, start),
                None => inconclusive(Lack::Time, format!("{what}; `within` makes that a violation")),
            };
        }
        Some((time, _)) if Some(time) < world.last_fault() => "no operation ends after the last fault",
        Some((_, Step::Succeeded)) => return Decision::Holds,
        Some(_) => "the last operation does not succeed, and no client tries again",
    };
    inconclusive(Lack::Operations, why)
}

/// Watches a number.
pub(super) struct Growing<'p> {
    count: &'p Count<'p>,
    start: Moment,
    highest: Option<u64>,
    /// When it has last grown.
    since: Moment,
    is_stable: bool,
    /// Whether it has grown since the phase became stable.
    has_grown: bool,
}

impl<'p> Growing<'p> {
    pub(super) fn new(count: &'p Count<'p>, start: Moment) -> Self {
        Growing { count, start, highest: None, since: start, is_stable: false, has_grown: false }
    }
}

impl Watcher for Growing<'_> {
    fn is_due(&mut self, view: &View<'_>) -> bool {
        is_sampled(view.clock.now.events, view.sim.world())
    }

    fn look(&mut self, view: &View<'_>, _: &mut Memory) -> Option<Decision> {
        let clock = view.clock;
        let count = (self.count)(view.sim.world());
        let highest = self.highest.get_or_insert(count);
        let grows = count > *highest;
        if grows {
            *highest = count;
            self.since = clock.now;
            self.has_grown |= self.is_stable;
        }
        self.is_stable |= clock.is_stable(self.start);

        if self.has_grown && (grows || !clock.is_stable(self.since) || view.clients.have_ended(view.sim)) {
            return Some(Decision::Holds);
        }
        view.is_overdue(self.since).then(|| {
            let what = format!("the count does not grow beyond {highest}");
            view.lacks_load().unwrap_or_else(|| view.violation(&what, self.since))
        })
    }
}

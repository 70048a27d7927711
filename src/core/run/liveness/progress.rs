//! Decides whether operations keep succeeding, or a number keeps growing.
//!
//! Only progress after the phase has become stable counts: a system that is stuck may still finish what it had begun.

use super::clients::{Silence, Wait, operations};
use super::clock::Moment;
use super::view::{View, Watcher, inconclusive};
use crate::base::time::Time;
use crate::properties::inconclusive::Lack;
use crate::properties::origin::ViolationKind;
use crate::properties::property::Memory;
use crate::properties::property::liveness::{Count, Decision};
use crate::simulation::operations::{Operation, Step};
use std::collections::{BTreeMap, BTreeSet};

/// Watches each kind of operation, so that reads cannot make up for writes.
#[derive(Default)]
pub(super) struct Serving {
    /// The start of the phase, or of the recovery if that came late.
    start: Moment,
    has_recovered: bool,
    /// The kinds that clients wait for.
    kinds: BTreeMap<String, Demand>,
    /// When the phase has become stable.
    stable_at: Option<Time>,
    /// The kinds that have succeeded since then.
    served: BTreeSet<String>,
    /// The kinds that were refused for a whole wait.
    excused: BTreeSet<String>,
    /// The kinds that have failed and were not tried again in time, each with the start of its demand.
    abandoned: BTreeMap<String, Moment>,
}

/// The operations of one kind since its last success.
struct Demand {
    since: Moment,
    open: usize,
    failed: usize,
    timed_out: usize,
    /// Whether some of those got an answer, which left their outcome unknown.
    has_unknown: bool,
    last_refusal: Option<Time>,
    has_late: bool,
    /// The operation that was invoked last, or the success.
    last: Operation,
}

impl Demand {
    fn new(since: Moment, open: usize, last: &Operation) -> Self {
        let last = last.clone();
        Demand {
            since,
            open,
            failed: 0,
            timed_out: 0,
            has_unknown: false,
            last_refusal: None,
            has_late: false,
            last,
        }
    }

    /// Returns whether it has failed so often and for so long that neither a faulty server nor a failover explains that.
    fn keeps_failing(&self, view: &View<'_>) -> bool {
        let duration = self.last.invoked.since(self.since.time);
        self.failed + self.timed_out > view.sim.world().count() && view.clock.is_long(duration)
    }

    /// Returns the verdict on a kind that is overdue, unless no client wants it any more or it is correctly refused.
    fn verdict(&self, kind: &str, was_abandoned: bool, view: &View<'_>) -> Option<Decision> {
        let Demand { since, open, failed, timed_out, .. } = *self;
        let is_recent = |time| view.clock.is_recent(time, since);
        // A single request may be optional. A kind that comes back is wanted, however seldom.
        let fails_again = was_abandoned && failed + timed_out > 0;
        let misses_limit = view.within().is_some() && fails_again && !view.clients.are_idle(view.sim);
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
        let ending = if self.has_unknown { "had an unknown outcome" } else { "timed out" };
        let details = match failed + timed_out {
            0 => format!("{client} waits for {operation} since {}", example.invoked.brief()),
            _ if operation == "()" => format!("{timed_out} {ending} and {failed} failed"),
            _ => format!("{timed_out} {ending} and {failed} failed, and {client} last tries {operation}"),
        };
        Some(view.violation(&format!("no {name} succeeds: {details}{}", view.about_errors()), since))
    }
}

impl Serving {
    pub(super) fn new<'o>(open: impl Iterator<Item = &'o Operation>, start: Moment) -> Self {
        let mut serving = Serving { start, ..Serving::default() };
        open.for_each(|operation| serving.count(Step::Invoked, operation, start));
        serving
    }

    fn count(&mut self, step: Step, operation: &Operation, now: Moment) {
        let kind = operation.kind();
        if step == Step::Invoked && !self.excused.contains(&kind) {
            self.kinds.entry(kind.clone()).or_insert_with(|| Demand::new(now, 0, operation));
        }
        if matches!(step, Step::Succeeded | Step::Refused) {
            self.abandoned.remove(&kind);
        }
        let Some(demand) = self.kinds.get_mut(&kind) else { return };

        // A system that recovers late must become stable, too: one success may be its last.
        let recovers =
            step == Step::Succeeded && self.served.is_empty() && demand.failed + demand.timed_out > 0;
        if recovers && self.stable_at.is_some() && !self.has_recovered {
            self.has_recovered = true;
            self.start = now;
            self.stable_at = None;
        }

        demand.open = match step {
            Step::Invoked => demand.open + 1,
            Step::Late => demand.open,
            _ => demand.open.saturating_sub(1),
        };
        match step {
            Step::Invoked => demand.last = operation.clone(),
            Step::Failed | Step::Erred => demand.failed += 1,
            Step::TimedOut => {
                demand.timed_out += 1;
                demand.has_unknown |= operation.is_answered;
            }
            Step::Late => demand.has_late = true,
            Step::Refused if demand.open == 0 && demand.failed + demand.timed_out == 0 => {
                drop(self.kinds.remove(&kind))
            }
            Step::Refused => demand.last_refusal = Some(now.time),
            Step::Succeeded if self.stable_at.is_none() && demand.open > 0 => {
                *demand = Demand::new(now, demand.open, operation)
            }
            Step::Succeeded => {
                self.kinds.remove(&kind);
                if self.stable_at.is_some() {
                    self.served.insert(kind);
                }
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
        Some(view.ends_badly(ViolationKind::Liveness, how))
    }

    /// Returns whether clients wait for a kind that has not succeeded yet, or that has since ceased to.
    fn is_waiting(&self, view: &View<'_>) -> bool {
        self.kinds.iter().any(|(kind, demand)| {
            !self.served.contains(kind)
                || demand.failed + demand.timed_out > 0
                || view.clock.is_stable(demand.since)
        })
    }

    /// Returns the verdict on the first overdue kind that has one, and stops waiting for the others.
    fn on_overdue_kinds(&mut self, view: &View<'_>) -> Option<Decision> {
        for (kind, demand) in self.kinds.extract_if(.., |_, demand| view.is_overdue(demand.since)) {
            if let Some(verdict) = demand.verdict(&kind, self.abandoned.contains_key(&kind), view) {
                return Some(verdict);
            }
            if demand.last_refusal.is_some() {
                // Without this, overlapping refusals would be watched again and again.
                self.excused.insert(kind);
            } else {
                self.abandoned.insert(kind, demand.since);
            }
        }
        None
    }

    /// Returns the silent clients that have yet to show that they go on.
    fn silences<'v>(&self, view: &View<'v>, stable_at: Time) -> Vec<Silence<'v>> {
        // While faults last, it is enough that some client is served.
        if !view.sim.world().is_whole() && !self.served.is_empty() {
            return Vec::new();
        }

        // A pause that fits the rhythm of a client is no cause to wait, or many clients would never be active together.
        let is_unusual = |it: &Silence<'_>| it.last.has_failed() || view.clock.outlasts(it.since, it.longest);
        let mut silences = view.clients.silences(view.sim);
        silences.retain(|it| it.last.at < stable_at || view.clock.is_stable(it.since) && is_unusual(it));
        if view.clock.is_at_rest() {
            // A timer that is meant never to fire does not keep a client running.
            silences.retain(|it| it.last.has_failed());
        }
        silences
    }

    /// Returns whether no client has tried a failed kind again, for a whole wait.
    fn is_unwanted(&self, kind: &str, view: &View<'_>) -> bool {
        view.has_stopped(self.abandoned.get(kind).copied().unwrap_or(self.start))
    }
}

impl Watcher for Serving {
    fn is_due(&mut self, view: &View<'_>) -> bool {
        let clock = view.clock;
        view.clients.news.iter().for_each(|(step, operation)| self.count(*step, operation, clock.now));

        if self.stable_at.is_none() && clock.is_stable(self.start) {
            self.stable_at = Some(clock.now.time);
            return true;
        }

        // Polls may keep step with a client, and then never see it between two operations.
        let is_between_operations = self.kinds.is_empty() && !view.clients.news.is_empty();
        let is_worth_a_look = clock.polls() || is_between_operations && self.served.is_empty();
        let is_overdue = self.kinds.values().any(|demand| view.is_overdue(demand.since));
        is_overdue || is_worth_a_look && (self.stable_at.is_some() || view.within().is_some())
    }

    fn look(&mut self, view: &View<'_>, _: &mut Memory) -> Option<Decision> {
        let View { sim, clients, .. } = view;
        if let Some(verdict) = self.after_long_series(view).or_else(|| self.on_overdue_kinds(view)) {
            return Some(verdict);
        }

        // A limit may be over before the phase is stable.
        if view.within().is_some()
            && let Some(verdict) = on_starvation(view)
        {
            return Some(verdict);
        }

        // Neither other clients nor earlier successes make up for a client that falls silent.
        let silences = self.silences(view, self.stable_at?);
        if !silences.is_empty() {
            return silences.iter().find_map(|silence| on_silence(silence, view));
        }

        let are_idle = clients.are_idle(sim);
        let mut failing = Vec::from_iter(clients.failing(sim).filter(|kind| !self.served.contains(*kind)));
        if are_idle {
            failing.retain(|kind| !operations(sim).has_done_without(kind));
        }
        let are_unwanted = failing.iter().all(|kind| !are_idle && self.is_unwanted(kind, view));
        if !self.is_waiting(view) && are_unwanted && !self.served.is_empty() {
            return while_others_are_served(view, &failing);
        }

        let lacks_load = self.kinds.is_empty() && self.served.is_empty() && view.has_stopped(self.start);
        if !are_idle && !lacks_load {
            return None;
        }

        // A failure does not excuse clients that run on without asking.
        let failing = failing.into_iter().find(|kind| are_idle || self.excused.contains(*kind));
        let without_retry = |kind| {
            let why = format!("the last {} does not succeed, and no client tries again", name_of(kind));
            inconclusive(Lack::Operations, why + view.about_errors())
        };
        let verdict = view.gave_up(&|_| true).or_else(|| failing.map(without_retry));
        verdict.or_else(|| Some(without_load(view, are_idle, self.start)))
    }
}

/// Returns the verdict on a silent client, once it has had its time.
fn on_silence(silence: &Silence<'_>, view: &View<'_>) -> Option<Decision> {
    let Silence { last, since, .. } = *silence;
    let is_late = match view.within() {
        // It is awake, and has not recovered from a failure in time.
        Some(_) if last.has_failed() && last.has_woken => view.is_overdue(since),
        Some(_) => view.has_stopped(since),
        // Its own ticks would shorten the usual wait, and a circuit breaker may stay open for minutes.
        None => view.has_stopped(since) && view.clock.has_waited_longest(since),
    };
    if !is_late {
        return None;
    }

    let client = last.operation.client;
    let what = format!(
        "{} still runs, but invokes no more operations after {} of {}",
        view.sim.world().name(client),
        view.describe(&last.operation),
        last.operation.invoked.brief()
    );
    view.gave_up(&|operation| operation.client == client).or_else(|| Some(falls_silent(&what, since, view)))
}

/// Back pressure looks like a workload that has ended, so only a limit makes silence a violation.
fn falls_silent(what: &str, since: Moment, view: &View<'_>) -> Decision {
    if view.within().is_some() {
        return view.violation(what, since);
    }
    inconclusive(Lack::Time, format!("{what}; a client that has finished must return, or stop its timers"))
}

/// Returns the verdict if each kind succeeds for some client, or is `unwanted`. Once all faults are repaired, no other client may be
/// left out.
fn while_others_are_served(view: &View<'_>, unwanted: &[&str]) -> Option<Decision> {
    let View { sim, clients, .. } = view;
    let is_given_up = |it: &Operation| clients.is_idle(it.client, sim) || unwanted.contains(&&*it.kind());
    if let Some(verdict) = view.gave_up(&is_given_up) {
        return Some(verdict);
    }

    if !sim.world().is_whole() || !clients.waits().any(|wait| view.is_long(wait)) {
        return Some(Decision::Holds);
    }
    on_starvation(view)
}

/// Returns the verdict if a client is overdue after all repairs, although no kind is.
fn on_starvation(view: &View<'_>) -> Option<Decision> {
    let View { sim, clients, .. } = view;
    if !sim.world().is_whole() {
        return None;
    }
    let is_overdue = |wait: &Wait| wait.counts_from(sim).is_some_and(|since| view.is_overdue(since));
    let wait = clients.waits().find(|wait| is_overdue(wait) && view.is_long(wait))?;

    let client = sim.world().name(wait.last.client);
    let operation = view.describe(&wait.last);
    let waited = view.waited(wait.since);
    let how = format!("{client} is never served, although others are: it last tries {operation}; {waited}");
    Some(view.ends_badly(ViolationKind::Liveness, how))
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
        Some(_) if !are_idle => {
            return falls_silent("clients still run, but invoke no more operations", start, view);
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
        !view.property.skips(view.clock.now.events)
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

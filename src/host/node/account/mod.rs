//! The account of a failure of programs: the faults and their damage, the events that followed, and the violation. It fits on a screen.

mod damage;
mod events;
mod exchanges;
mod interrupted;
mod output;
mod stalls;

use super::Host;
use super::checks::hosts;
use crate::wire::Topic;
use events::{Events, Line, Message};
use netsplit::check::When;
use netsplit::fault::Fault;
use netsplit::internal::experiment::BECOMES_READY;
use netsplit::internal::programs::Violated;
use netsplit::internal::viewer::{Entry, EntryKind, cut};
use netsplit::observe::record::Observer;
use netsplit::process::sorted::Map;
use netsplit::simulation::time::Time;
use netsplit::simulation::{NodeId, World};
use std::cmp::Reverse;

/// The lines of an account. With the heading of a report, they fill a screen of 25.
const LINES: usize = 20;
/// Requests and lines of output each get this many rows, even if the faults fill the account.
const MIN_ROWS: usize = 2;
/// The max number of rows of each sort.
const MAX_OPERATIONS: usize = 10;
const MAX_REQUESTS: usize = 4;
const MAX_FAILURES: usize = 2;
const MAX_WAITS: usize = 4;

struct Account<'a> {
    events: &'a Events,
    world: &'a World,
    /// The reason of the violation, and its time.
    how: &'a str,
    end: Time,
    /// The times at which faults begin. Slow links count only if there is no other fault, since they often last from the start.
    strikes: Vec<Time>,
    /// The node that the violation is about.
    subject: Option<NodeId>,
}

/// Returns the observer for an account. Programs that exchange messages over stdin and stdout get a diagram instead.
pub(super) fn observer(world: &World) -> Option<Box<dyn Observer>> {
    world.each::<Host>().all(|host| host.streams.is_none()).then(|| Box::new(Events::default()) as _)
}

/// Returns the account of a violation, in the order of time.
pub(super) fn account(&Violated { world, observer, check, subject, .. }: &Violated<'_>) -> Vec<Entry> {
    let events: &Events = observer.downcast_ref().expect("it is the observer of this module");
    let breach = check.breach.as_ref().expect("the check is violated");
    let subject = if check.name == BECOMES_READY { unready(world) } else { subject };

    let faults = events.faults.iter().filter(|(at, fault)| *at <= breach.at && fault.kind().is_some());
    let (slow, others): (Vec<_>, Vec<_>) =
        faults.partition(|(_, fault)| matches!(fault, Fault::SlowLinks { .. }));
    let strikes = if others.is_empty() { slow } else { others }.into_iter().map(|(at, _)| *at).collect();
    let account = Account { events, world, how: &breach.how, end: breach.at, strikes, subject };

    let mut entries = account.faults();
    entries.extend(account.stalls());
    entries.extend(account.spins());
    entries.extend(account.operations(&breach.moments));
    entries.extend(account.failures());
    let may_hang = |node: &NodeId| !world.get::<Host>(*node).is_some_and(Host::has_failed_final_check);
    let silent = subject.filter(|_| check.must_hold(When::EventuallyAfterHeal)).filter(may_hang);
    let last_line = silent.and_then(|node| account.last_line(node));
    entries.extend(last_line.clone());
    entries.extend(silent.and_then(|node| account.waits(node)));

    let room = |entries: &[Entry]| {
        (LINES - 1).saturating_sub(entries.iter().map(|entry| 1 + entry.details.len()).sum())
    };
    for (index, request) in account.interrupted().into_iter().enumerate() {
        // If a history is violated, its operations say more.
        let is_needed = index == 0 && breach.moments.is_empty();
        if is_needed || room(&entries) > request.details.len() + 2 * MIN_ROWS {
            entries.push(request);
        }
    }
    entries.extend(account.requests(room(&entries).saturating_sub(MIN_ROWS).clamp(MIN_ROWS, MAX_REQUESTS)));
    entries.extend(account.new_lines(room(&entries).max(MIN_ROWS), last_line.map(|line| line.at)));

    entries.sort_by_key(|entry| entry.at);
    let node = subject.map_or("", |node| world.name(node));
    let text = format!("VIOLATES `{}`: {}", check.name, account.how);
    entries.push(Entry::new(account.end, EntryKind::Violation, node, text));
    entries
}

/// Returns a node that holds up the start-up, if possible one that waits for no other.
fn unready(world: &World) -> Option<NodeId> {
    let late = hosts(world).filter(|(node, host)| host.readiness.startup.waits_for(*node));
    late.min_by_key(|(node, host)| (host.awaited().is_some(), world.name(*node))).map(|(node, _)| node)
}

/// Returns the number of lines that each node has printed since its last start, and the last of them.
pub fn last_lines(world: &World) -> Vec<String> {
    let describe = |node: NodeId| {
        let (name, lines) = (world.name(node), world.get::<Host>(node)?.lines());
        let last = cut(&output::quote(&lines.last()?.text), 70);
        Some(format!("{name}: {last} (line {})", lines.len()))
    };
    world.ids().filter_map(describe).collect()
}

impl Account<'_> {
    /// Zero without faults.
    fn first_fault(&self) -> Time {
        self.strikes.first().copied().unwrap_or(Time::ZERO)
    }

    fn event(&self, at: Time, node: NodeId, text: String) -> Entry {
        Entry::new(at, EntryKind::Event, self.world.name(node), text)
    }

    /// Returns the events of the history that violate the check, and the latest ones before the violation.
    fn operations(&self, moments: &[(NodeId, Time)]) -> Vec<Entry> {
        let all = self.events.operations.iter().filter(|it| it.at <= self.end && !moments.is_empty());
        let mut all: Vec<_> = all.enumerate().collect();
        all.sort_by_key(|(index, it)| Reverse((moments.contains(&(it.node, it.at)), *index)));
        all.truncate(MAX_OPERATIONS);
        all.sort_by_key(|(index, _)| *index);
        all.into_iter().map(|(_, it)| self.event(it.at, it.node, it.text.clone())).collect()
    }

    /// Returns the last message of each kind that the subject has sent to each peer: its very last one, those that a fault stopped,
    /// and the most frequent ones. They show when it stopped doing something, or turned to another node.
    fn requests(&self, room: usize) -> Vec<Entry> {
        let mut kinds = Map::<_, Vec<&Message>>::new();
        let requests = self.events.sent.iter().filter(|it| it.has_data && it.topic != Topic::Body);
        let own = requests.filter(|it| it.at <= self.end && self.subject == Some(it.from));
        own.for_each(|message| kinds.entry((message.to, &message.kind)).or_default().push(message));
        let mut kinds: Vec<_> = kinds.into_values().filter_map(|all| Some((*all.last()?, all))).collect();
        let latest = kinds.iter().map(|(last, _)| last.at).max();
        let next_fault = |last: &Message| self.strikes.iter().copied().find(|at| last.at < *at);
        kinds.sort_by_key(|(last, all)| {
            let has_stopped = next_fault(last).is_some_and(|at| last.at.since(all[0].at) > at.since(last.at));
            Reverse((Some(last.at) == latest, has_stopped, all.len(), last.at))
        });
        let entry = |(last, all): (&Message, Vec<&Message>)| {
            let (to, count, first) = (self.world.name(last.to), all.len(), self.first_fault());
            let before = all.iter().filter(|message| message.at < first).count();
            let counts = match next_fault(last) {
                Some(at) => format!("  [{count} of this kind before the fault at {}, NONE after]", clock(at)),
                None if count == 1 => String::new(),
                None if before == 0 => format!("  [{count} of this kind]"),
                None => {
                    format!("  [{before} of this kind before {}, {} after]", clock(first), count - before)
                }
            };
            let verb = if count == 1 { "sends" } else { "last sends" };
            self.event(last.at, last.from, format!("{verb} to {to}: {}{counts}", last.text))
        };
        kinds.into_iter().take(room).map(entry).collect()
    }

    /// Returns the most frequent reasons for which requests of the subject have failed, each at its last time.
    fn failures(&self) -> Vec<Entry> {
        let mut reasons = Map::<_, Vec<&Line>>::new();
        let own = self.events.failures.iter().filter(|it| it.at <= self.end && self.subject == Some(it.node));
        own.for_each(|failure| reasons.entry(&failure.text).or_default().push(failure));
        let mut reasons: Vec<_> = reasons.into_values().collect();
        reasons.sort_by_key(|all| Reverse(all.len()));
        let entry = |all: Vec<&Line>| {
            let (first, last) = (all[0], all[all.len() - 1]);
            let which = match all.len() {
                1 => "a request fails".to_string(),
                count => format!("the last of {count} requests since {} fails", clock(first.at)),
            };
            self.event(last.at, last.node, format!("{which}: {}", last.text))
        };
        reasons.into_iter().take(MAX_FAILURES).map(entry).collect()
    }

    fn last_line(&self, node: NodeId) -> Option<Entry> {
        let line = self.events.lines.iter().rfind(|line| line.node == node && output::is_output(line))?;
        Some(self.event(line.at, node, format!("prints its last line: {}", output::quote(&line.text))))
    }

    /// Returns the waits of the threads of a program that hangs.
    fn waits(&self, node: NodeId) -> Option<Entry> {
        let host = self.world.get::<Host>(node)?;
        let mut entry = self.event(self.end, node, "is still running:".to_string());
        entry.details = host.waits();
        if let Some(status) = host.exit_status() {
            (entry.text, entry.details) = (format!("has ended with status {status}"), Vec::new());
        }
        if entry.details.len() > MAX_WAITS {
            let others = entry.details.drain(MAX_WAITS - 1..entry.details.len() - 1).count();
            entry.text = format!("is still running (waits left out: {others}):");
        }
        let sent = self.events.sent.iter().rfind(|it| it.from == node).map(|it| it.at);
        if let Some(at) = sent.filter(|at| self.end.since(*at) > self.end.since(self.first_fault()) / 2) {
            let silence = format!("has sent nothing, and tried no connection, since {}", clock(at));
            entry.details.insert(0, silence);
        }
        Some(entry)
    }
}

/// Formats a time to the millisecond.
fn clock(time: Time) -> String {
    format!("{:.3}s", time.as_seconds())
}

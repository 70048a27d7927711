//! Lists the steps of a script for a report, each with its events.

use super::log::{Action, Event, Log, Step};
use crate::base::names::Names;
use crate::base::sort::ColdSort;
use crate::base::sorted::LargeSet;
use crate::base::time::Time;
use crate::faults::event::Verb;
use crate::nodes::process::{AnyValue, Outcome};
use crate::observe::record::DropReason;
use crate::observe::trace::shortened;
use crate::simulation::Engine;
use crate::simulation::pattern::Pattern;

/// The max numbers of rows for the events of a step, for those during a step that has timed out, and for its nearest misses.
const MATCHED: usize = 5;
const INSTEAD: usize = 12;
const MISSES: usize = 4;
/// The max length of a message, a timer or a response.
const LONGEST: usize = 100;

/// The steps of a script so far.
#[derive(Default)]
pub(crate) struct Listing {
    /// Empty without a script.
    pub(crate) text: String,
    /// Whether the last step has timed out, so that the last events of the run are long after the steps.
    pub(crate) has_timed_out: bool,
}

impl Listing {
    pub(crate) fn of(sim: &Engine) -> Listing {
        let Some(log) = sim.find_observer::<Log>() else { return Listing::default() };
        let Some(last) = log.steps.last() else { return Listing::default() };

        // A request that gets no answer is no failure, and the script goes on.
        let has_timed_out = last.has_timed_out && sim.stage.is_some();
        let lines = Names::of(sim.world()).scope(|| {
            let mut lines = log.describe_steps();
            if has_timed_out {
                lines.extend(log.explain_timeout(last));
            }
            lines
        });
        Listing { text: lines.join("\n"), has_timed_out }
    }
}

impl Log {
    fn describe_steps(&self) -> Vec<String> {
        let mut lines = Vec::new();
        let mut file = "";
        for calls in self.steps.chunk_by(|one, other| one.line == other.line && one.text == other.text) {
            if calls[0].line.file() != file {
                file = calls[0].line.file();
                lines.push(format!("  the steps, in {file}:"));
            }

            match calls {
                [first, between @ .., last] if between.len() > 1 => {
                    lines.extend(self.describe_step(first));
                    lines.push(format!("{:25}({} more times)", "", between.len()));
                    lines.extend(self.describe_step(last));
                }
                _ => lines.extend(calls.iter().flat_map(|step| self.describe_step(step))),
            }
        }
        lines
    }

    fn describe_step(&self, step: &Step) -> Vec<String> {
        let end = if step.has_timed_out { " times out" } else { "" };
        let line = format!("line {}", step.line.line());
        let mut lines = vec![format!("    {line:<9}{}  {}{end}", clock(step.time), step.text)];
        lines.extend(self.rows(step.matched.iter(), MATCHED));
        lines
    }

    fn explain_timeout(&self, step: &Step) -> Vec<String> {
        let instead = self.events_of_step().iter().filter(|event| match event.action {
            Action::Sends(..) | Action::Writes(_) | Action::Syncs(_) => false,
            Action::Fault(_) => event.time > step.time,
            _ => true,
        });
        let mut lines = self.rows(instead, INSTEAD);
        if lines.is_empty() {
            lines.push("  no node handles an event after the previous step".to_string());
        } else {
            lines.insert(0, "  after the previous step:".to_string());
        }

        let misses = step.awaited.as_ref().map(|pattern| self.nearest_misses(pattern)).unwrap_or_default();
        if !misses.is_empty() {
            lines.push("  the nearest misses:".to_string());
            lines.extend(self.rows(misses.into_iter(), MISSES));
        }
        lines
    }

    /// Returns the events that differ from the pattern in at most one word, the nearest first. Those that match came too early.
    fn nearest_misses(&self, pattern: &Pattern) -> Vec<&Event> {
        let mut misses = Vec::new();
        for (index, event) in self.events.iter().enumerate() {
            let names = event.names(pattern);
            let (verb, peer) = match (event.verb(), event.address()) {
                (Some(parts), _) => parts,
                (None, Some(lost)) => (Verb::Receives, lost.from),
                (None, None) => continue,
            };

            // The awaited message may have been sent, and then held or lost.
            let is_same_message =
                event.address().is_some_and(|it| pattern.watches_link(it)) && pattern.has_name(&names);
            let distance = if is_same_message { 0 } else { pattern.distance(event.node, verb, peer, &names) };
            if distance <= 1 {
                misses.push((distance, index.abs_diff(self.first_of_step), event));
            }
        }

        misses.cold_sort_by_key(|(distance, apart, _)| (*distance, *apart));
        misses.into_iter().map(|(.., event)| event).collect()
    }

    /// Returns a row for each event that is not like an earlier one, and counts the others.
    fn rows<'e>(&self, events: impl Iterator<Item = &'e Event>, max: usize) -> Vec<String> {
        let mut rows = Vec::new();
        let mut seen = LargeSet::new();
        let mut left_out = 0;
        for event in events {
            if rows.len() < max
                && let Some(sentence) = Some(self.sentence(event)).filter(|it| seen.insert(it.clone()))
            {
                rows.push(format!("{:13}{}    {sentence}", "", clock(event.time)));
            } else {
                left_out += 1;
            }
        }

        if left_out > 0 {
            rows.push(format!("{:27}(and {left_out} more)", ""));
        }
        rows
    }

    /// Tells an event in the words of steps.
    fn sentence(&self, Event { node, action, .. }: &Event) -> String {
        let value = |value: &dyn AnyValue| shortened(&format!("{value:?}"), LONGEST).into_owned();
        let message = |it: &dyn AnyValue| self.label.and_then(|label| label(it)).unwrap_or_else(|| value(it));
        match action {
            Action::Sends(address, it) => format!("{node} sends {} to {}", message(&**it), address.to),
            Action::Receives(address, it) => {
                format!("{node} receives {} from {}", message(&**it), address.from)
            }
            Action::Loses(address, it, reason) => {
                let cause = match reason {
                    DropReason::Edit => "the script",
                    DropReason::Partition => "a partition",
                    DropReason::Loss => "the network",
                    DropReason::Crash => "a crash",
                };
                format!("{cause} drops {} from {} to {node}", message(&**it), address.from)
            }
            Action::Fires(timer) if timer.downcast_ref::<()>().is_some() => format!("{node} fires its timer"),
            Action::Fires(timer) => format!("{node} fires {}", value(&**timer)),
            Action::Writes(record) => format!("{node} writes {record}"),
            Action::Syncs(record) => format!("{node} syncs {record}"),
            Action::Responds(_, Outcome::Ok, response) => {
                format!("{node} gets the answer {}", value(&**response))
            }
            Action::Responds(_, Outcome::Failed, response) => {
                format!("{node} fails with {}", value(&**response))
            }
            Action::Responds(_, Outcome::Unknown, _) => format!("{node} gives up"),
            Action::Fault(fault) => fault.to_string(),
        }
    }
}

/// Cuts off the fraction of a millisecond, as the other rows of a report do.
fn clock(time: Time) -> String {
    let milliseconds = time.as_nanoseconds() / 1_000_000;
    format!("{:>5}.{:03}s", milliseconds / 1_000, milliseconds % 1_000)
}

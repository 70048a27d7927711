//! Prints the events of a replay before their handlers run, so that the user's own lines follow the event that causes them.

use super::selection::{SHORT, Selection, TRACE};
use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::nodes::process::AnyValue;
use crate::observe::record::{Observer, Record, What};
use crate::observe::trace::{Detail, Trace};
use crate::replay::finding::MAX_STATE_BYTES;
use std::env;
use std::io::{self, Write};

// Environment: `NETSPLIT_BREAK=N` makes a replay stop in gdb just before the handler of event N.
pub(super) const BREAK: &str = "NETSPLIT_BREAK";

/// The max length of a message or a timer.
const LONGEST: usize = 300;
/// The width of the number and the time of an event.
const MARGIN: usize = 22;

pub(super) struct Printer {
    pub(super) trace: Trace,
    selection: Selection,
    /// The event at which a debugger stops.
    stop: Option<u64>,
    printed: u64,
    /// The number of events that are not printed. Minor ones count only in an interval.
    left_out: u64,
    /// Whether the event whose handler runs is printed.
    is_printing: bool,
}

impl Printer {
    #[track_caller]
    pub(super) fn of_environment(names: &Names) -> Printer {
        let trace = env::var(TRACE).unwrap_or_default();
        let mut selection = match Selection::parse(&trace, names) {
            Ok(selection) => selection,
            Err(problem) => panic!("{TRACE}={trace}: {problem}"),
        };

        let text = env::var(BREAK).unwrap_or_default();
        let stop = text.trim_start_matches('#').parse::<u64>().ok().filter(|number| *number > 0);
        let is_valid = stop.is_some() || text.is_empty();
        assert!(is_valid, "{BREAK}={text}: expected the number of an event, counted from 1");
        if let Some(stop) = stop.filter(|_| !selection.has_interval) {
            selection.numbers = stop.saturating_sub(SHORT / 2)..=u64::MAX;
        }

        Printer { trace: Trace::default(), selection, stop, printed: 0, left_out: 0, is_printing: false }
    }

    /// Takes the names of the run itself, which also number its writes.
    pub(super) fn with_names(self, names: Names) -> Printer {
        Printer { trace: Trace::new(Detail::Whole { names, max_bytes: 10 * MAX_STATE_BYTES }), ..self }
    }

    /// Says what the user has asked for or may expect, and has not got.
    pub(super) fn left_out(&self) -> Option<String> {
        let events = self.trace.events.len() as u64;
        if let Some(stop) = self.stop.filter(|stop| *stop > events) {
            return Some(format!("{BREAK}={stop} has no effect: the run ends with event #{events}"));
        }
        let choice = format!("{TRACE} takes `all`, `100..200`, `1s..2s` or the names of nodes");
        (self.left_out > 0).then(|| format!("{} of {events} events are printed; {choice}", self.printed))
    }

    fn is_full(&self) -> bool {
        !self.selection.has_interval && self.printed >= SHORT
    }

    fn event(&mut self, row: usize) {
        let number = self.trace.number(row);
        let time = self.trace.rows[row].time;
        let is_stop = self.stop == Some(number);
        let is_minor = !self.selection.has_interval && self.trace.is_minor(row);
        let is_selected = !self.is_full() && self.selection.contains(number, time, &self.trace.nodes_of(row));
        let is_printed = is_stop || is_selected && !is_minor;
        self.left_out += u64::from(!is_printed && !is_minor);

        if self.trace.rows[row].event == row {
            self.is_printing = is_printed;
        }
        if is_printed {
            self.printed += 1;
            let sentence = self.trace.sentence(row, LONGEST);
            eprintln!("{:>7} {:>11.6}s  {sentence}", format!("#{number}"), time.as_seconds());
            if self.is_full() {
                let next = number + 1;
                eprintln!("{:MARGIN$}(later events are not printed; {TRACE}={next}.. prints them)", "");
            }
        }
        if is_stop {
            eprintln!("{:MARGIN$}({BREAK}: this event is handled next; a harmless SIGPIPE stops gdb)", "");
            netsplit_break();
        }
    }

    fn changes(&self, node: NodeId, event: usize) {
        let changes = self.trace.changes(node, event..=event);
        let changes = Vec::from_iter(self.trace.describe_loss(event).into_iter().chain(changes));
        if !changes.is_empty() {
            eprintln!("{:MARGIN$}=> {}", "", changes.join(", "));
        }
    }
}

impl Observer for Printer {
    fn observe(&mut self, record: Record<'_>) {
        // Large states take long to format, and are no longer shown.
        if matches!(record.what, What::State { .. }) && self.is_full() && self.trace.forgets_states() {
            return;
        }

        // After a panic, all states are recorded again.
        let is_told =
            self.trace.rows.last().is_some_and(|last| self.is_printing && self.trace.has_changed(last.event));
        self.trace.observe(record);
        let Some(last) = self.trace.rows.len().checked_sub(1) else { return };
        match record.what {
            what if what.is_event() => self.event(last),
            What::State { node, .. } if self.is_printing && !is_told => {
                self.changes(node, self.trace.rows[last].event)
            }
            What::Noted { text, .. } if self.is_printing => eprintln!("{:MARGIN$}\"{text}\"", ""),
            _ => {}
        }
    }

    fn observe_fact(&mut self, time: Time, node: NodeId, fact: &dyn AnyValue) {
        self.trace.observe_fact(time, node, fact);
    }

    fn wants_logs(&self) -> bool {
        true
    }

    fn wants_states(&self) -> bool {
        true
    }
}

/// Stops gdb without a breakpoint, whose syntax depends on the debug information: a write to a closed pipe raises SIGPIPE, which
/// Rust programs ignore. Other debuggers can break at this function, whose name the manual has.
#[inline(never)]
fn netsplit_break() {
    if let Ok((reader, mut writer)) = io::pipe() {
        drop(reader);
        _ = writer.write(&[0]);
    }
}

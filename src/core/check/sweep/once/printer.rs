//! Prints the events of a replay before their handlers run, so that the user's own lines follow the event that causes them.

use super::selection::{SHORT, Selection, TRACE};
use crate::base::node::{Names, NodeId};
use crate::base::sorted::Map;
use crate::observe::named::{nodes_of, sentence};
use crate::observe::record::{Observer, Record, What, is_minor, text_up_to};
use crate::observe::state;
use crate::simulation::{Engine, Observed};
use std::env;
use std::io::{self, Write};

// Environment: `NETSPLIT_BREAK=N` makes a replay stop in gdb just before the handler of event N.
pub(super) const BREAK: &str = "NETSPLIT_BREAK";

/// States are compared up to this length.
const LONGEST_STATE: usize = 100_000;
/// The max length of the changes of an event.
const LONGEST_CHANGES: usize = 240;
/// The width of the number and the time of an event.
const MARGIN: usize = 22;

pub(super) struct Printer {
    names: Names,
    selection: Selection,
    /// The event at which a debugger stops.
    stop: Option<u64>,
    events: u64,
    printed: u64,
    /// The number of events that are not printed. Minor ones count only in an interval.
    left_out: u64,
    /// Whether the event whose handler runs is printed.
    is_printing: bool,
    /// The last state of each node.
    states: Map<NodeId, String>,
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
        assert!(
            stop.is_some() || text.is_empty(),
            "{BREAK}={text}: expected the number of an event, counted from 1"
        );
        if let Some(stop) = stop.filter(|_| !selection.has_interval) {
            selection.numbers = stop.saturating_sub(SHORT / 2)..=u64::MAX;
        }

        let names = names.clone();
        Printer {
            names,
            selection,
            stop,
            events: 0,
            printed: 0,
            left_out: 0,
            is_printing: false,
            states: Map::new(),
        }
    }

    pub(super) fn attach(mut self, sim: &mut Engine) -> Observed<Printer> {
        let world = sim.world();
        self.states =
            self.names.scope(|| world.ids().filter_map(|node| Some((node, world.state(node)?))).collect());
        eprintln!("netsplit: a replay of seed {} begins", sim.seed());
        sim.observe(self)
    }

    /// Says what the user has asked for or may expect, and has not got.
    pub(super) fn left_out(&self) -> Option<String> {
        let Printer { events, printed, .. } = self;
        if let Some(stop) = self.stop.filter(|stop| stop > events) {
            return Some(format!("{BREAK}={stop} has no effect: the run ends with event #{events}"));
        }
        let choice = format!("{TRACE} takes `all`, `100..200`, `1s..2s` or the names of nodes");
        (self.left_out > 0).then(|| format!("{printed} of {events} events are printed; {choice}"))
    }

    fn is_full(&self) -> bool {
        !self.selection.has_interval && self.printed >= SHORT
    }

    fn event(&mut self, record: Record<'_>) {
        self.events += 1;
        let is_stop = self.stop == Some(self.events);
        let is_minor = match record.what {
            _ if self.selection.has_interval => false,
            What::Delivered { message: value, .. } | What::Fired { timer: value, .. } => is_minor(value),
            _ => false,
        };
        let is_selected =
            !self.is_full() && self.selection.contains(self.events, record.time, &nodes_of(record.what));
        let is_printed = is_stop || is_selected && !is_minor;
        self.left_out += u64::from(!is_printed && !is_minor);

        // A message can be lost while its sender's event goes on.
        if !matches!(record.what, What::Dropped { .. }) {
            self.is_printing = is_printed;
        }
        if is_printed {
            self.printed += 1;
            let number = format!("#{}", self.events);
            eprintln!(
                "{number:>7} {:>11.6}s  {}",
                record.time.as_seconds(),
                self.names.scope(|| sentence(record.what))
            );
            if self.is_full() {
                eprintln!(
                    "{:MARGIN$}(later events are not printed; {TRACE}={}.. prints them)",
                    "",
                    self.events + 1
                );
            }
        }
        if is_stop {
            eprintln!("{:MARGIN$}({BREAK}: this event is handled next; a harmless SIGPIPE stops gdb)", "");
            netsplit_break();
        }
    }

    fn state(&mut self, node: NodeId, state: String) {
        if let Some(before) = self.states.get(&node).filter(|_| self.is_printing) {
            let changes =
                Vec::from_iter(state::changes(before, &state).into_iter().map(|change| change.text));
            if !changes.is_empty() {
                eprintln!("{:MARGIN$}=> {}", "", state::fitting(&changes, LONGEST_CHANGES));
            }
        }
        self.states.insert(node, state);
    }
}

impl Observer for Printer {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            what if what.is_event() => self.event(record),
            What::State { node, state, .. } if self.is_printing || !self.is_full() => {
                self.state(node, self.names.scope(|| text_up_to(state, LONGEST_STATE)));
            }
            What::Noted { text, .. } if self.is_printing => eprintln!("{:MARGIN$}\"{text}\"", ""),
            _ => {}
        }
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

//! A text drawing of a run or of a part of it: a column for each node, time downward, an arrow for each message.

use super::cause::Lines;
use super::diagram::{Diagram, Line, Row};
use super::record::{Observer, Record, What, is_minor};
use super::state::cut;
use super::trace::{Kept, Label, Message, Trace};
use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::base::time::Time;
use crate::nodes::process::AnyValue;
use std::collections::VecDeque;

/// The number of lines that are kept, unless the whole run is.
const LINES: usize = 24;
/// The number of earlier faults that are kept, too.
const FAULTS: usize = 8;
/// The distance of two lanes in characters.
const SPACING: usize = 14;
/// The width of a lane without the space after it.
const NAME: usize = SPACING - 1;
/// The max length of the text of a row.
const MAX_TEXT: usize = 90;

/// An observer that draws the end of a run.
// Each simulation has one, so it formats nothing until it is drawn.
#[derive(Clone, Debug, Default)]
pub struct Story {
    names: Vec<(NodeId, String)>,
    label: Option<Label>,
    /// Each has the number of its event, or of the one before it.
    lines: VecDeque<(u64, Time, Kept)>,
    /// The last faults and repairs before these lines.
    faults: VecDeque<(u64, Time, Kept)>,
    /// Whether all lines are kept, and not only the last ones.
    is_whole: bool,
    /// The number of [events](What::is_event) so far.
    events: u64,
    /// The number of lines that were not kept.
    forgotten: usize,
}

impl Observer for Story {
    fn wants_logs(&self) -> bool {
        true
    }

    fn observe(&mut self, record: Record<'_>) {
        self.events += u64::from(record.what.is_event());
        let line = match record.what {
            What::Added { node, name, .. } => return self.names.push((node, name.to_string())),
            What::Delivered { message: value, .. } | What::Fired { timer: value, .. } if is_minor(value) => {
                return;
            }
            What::Sent { address, .. } if self.is_whole => Kept::Sent(address),
            What::Delivered { address, copy, message } => {
                Kept::Ended(address, copy, message.to_shared(), None)
            }
            What::Dropped { address, copy, message, reason } => {
                Kept::Ended(address, copy, message.to_shared(), Some(reason))
            }
            What::Fired { node, timer } => Kept::Fired(node, timer.to_shared()),
            What::Synced { node } => Kept::Synced(node),
            What::Noted { node, text } => Kept::Noted(node, text.to_string()),
            What::Fault { fault, lost_writes, .. } => Kept::Fault(Box::new(fault.clone()), lost_writes),
            _ => return,
        };
        if self.lines.len() == LINES && !self.is_whole {
            self.forget_line();
        }
        self.lines.push_back((self.events, record.time, line));
    }

    fn observe_fact(&mut self, _: Time, _: NodeId, fact: &dyn AnyValue) {
        self.label = fact.downcast_ref().copied().or(self.label);
    }
}

impl Story {
    /// Creates a story that keeps the whole run.
    pub fn whole() -> Self {
        Story { is_whole: true, ..Story::default() }
    }

    fn forget_line(&mut self) {
        self.forgotten += 1;
        if let Some(fault @ (.., Kept::Fault(..))) = self.lines.pop_front() {
            if self.faults.len() == FAULTS {
                self.faults.pop_front();
            }
            self.faults.push_back(fault);
        }
    }

    /// Returns the drawing, in which messages have their addresses.
    pub fn draw(&self) -> String {
        let trace = self.trace(self.lines.iter());
        let lines = Lines::new(&trace);
        let lanes = lines.lanes(lines.shown(), &Set::new());
        let heading =
            |node: &NodeId| format!("{:.NAME$}", format!("{node} {}", trace.nodes[node.index()].name));

        // The text begins to the right of the last heading.
        let gap = if lanes.is_empty() { 0 } else { SPACING - 2 };
        let row = |line: usize| {
            let text = trace.message(line).map_or_else(|| lines.sentence(line), with_address);
            let shape = lines.shape(&[line], &lanes, trace.kind_of(line));
            Row::new(trace.rows[line].time, shape, " ".repeat(gap) + &cut(&text, MAX_TEXT))
        };
        let diagram = Diagram {
            lanes: lanes.keys().map(heading).collect(),
            spacing: SPACING,
            rows: lines.shown().map(row).collect(),
            ..Diagram::default()
        };

        let mut lines: Vec<String> = diagram.lines(usize::MAX, usize::MAX).iter().map(Line::joined).collect();
        match self.forgotten {
            0 => {}
            1 => lines.insert(1, "          ... 1 earlier event is left out".to_string()),
            more => lines.insert(1, format!("          ... {more} earlier events are left out")),
        }
        lines.join("\n")
    }

    /// Draws its faults and lines as a report does, without their changes.
    pub(crate) fn diagram(&self) -> Diagram {
        let all = self.faults.iter().chain(&self.lines);
        let trace = self.trace(all.clone());
        let lines = Lines::new(&trace);
        let mut diagram = lines.draw(&lines.shown().collect(), &Map::new(), &Set::new(), &|_, _| Vec::new());

        // The trace lacks some events, and so counts too few.
        let kept = all.filter(|(.., line)| !matches!(line, Kept::Sent(_)));
        for (shown, (number, ..)) in diagram.rows.iter_mut().flat_map(|row| &mut row.events).zip(kept) {
            *shown = *number;
        }
        diagram
    }

    fn trace<'l>(&self, lines: impl Iterator<Item = &'l (u64, Time, Kept)>) -> Trace {
        let mut trace = Trace::whole(Names::current());
        trace.label = self.label;
        for (node, name) in &self.names {
            trace
                .observe(Record { time: Time::ZERO, what: What::Added { node: *node, name, client: false } });
        }
        for (_, time, line) in lines {
            line.add_to(&mut trace, *time);
        }
        trace
    }
}

/// Returns a message with the address by which an edit refers to it.
fn with_address(Message { address, text, is_copy, lost, .. }: Message<'_>) -> String {
    let copy = if is_copy { "'" } else { "" };
    let why = lost.map(|reason| format!(" lost: {}", reason.word()));
    format!("{address}{copy} {text}{}", why.unwrap_or_default())
}

//! Draws all lines of a story, with the ids and addresses that edits refer to.

use super::{Story, StoryEvent, StoryLine};
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::observe::diagram::{Diagram, Line, Row, Shape};
use crate::observe::record::kind_of;
use crate::observe::state::cut;

/// The distance of two lanes in characters.
const SPACING: usize = 14;
/// The width of a lane without the space after it.
const NAME: usize = SPACING - 1;
/// The max length of the text of a row.
const MAX_TEXT: usize = 90;

impl Story {
    /// Returns the drawing.
    pub fn draw(&self) -> String {
        let drawn = self.lines.iter().filter(|line| !line.is_minor);
        let lanes = lanes(drawn.clone(), &Set::new());
        let heading = |node: &NodeId| format!("{:.NAME$}", format!("{node} {}", self.names[node]));
        // The text begins to the right of the last heading.
        let gap = if lanes.is_empty() { 0 } else { SPACING - 2 };
        let row = |line: &StoryLine| {
            let text = " ".repeat(gap) + &cut(&line.event.with_address(), MAX_TEXT);
            Row::new(line.time, line.event.shape(&lanes), text)
        };
        let diagram = Diagram {
            lanes: lanes.keys().map(heading).collect(),
            spacing: SPACING,
            rows: drawn.map(row).collect(),
            ..Diagram::default()
        };

        let mut lines: Vec<String> = diagram.lines(None).iter().map(Line::joined).collect();
        match self.forgotten {
            0 => {}
            1 => lines.insert(1, "          ... 1 earlier event is left out".to_string()),
            more => lines.insert(1, format!("          ... {more} earlier events are left out")),
        }
        lines.join("\n")
    }
}

/// Returns the lane of each node that takes part in these lines, and of the `others`.
pub(super) fn lanes<'l>(
    lines: impl Iterator<Item = &'l StoryLine>,
    others: &Set<NodeId>,
) -> Map<NodeId, usize> {
    let mut nodes = others.clone();
    for StoryLine { event, .. } in lines {
        match event {
            StoryEvent::Arrow { address, .. } => nodes.extend([address.from, address.to]),
            StoryEvent::Timer { node, .. } | StoryEvent::Note { node, .. } => nodes.extend([*node]),
            StoryEvent::Synced { node, .. } => nodes.extend([*node]),
            StoryEvent::Fault { .. } => {}
        }
    }
    nodes.into_iter().zip(0..).collect()
}

impl StoryEvent {
    pub(super) fn shape(&self, lanes: &Map<NodeId, usize>) -> Shape {
        match self {
            StoryEvent::Arrow { address, message, lost, .. } => Shape::Arrows {
                ends: vec![(lanes[&address.from], lanes[&address.to])],
                label: kind_of(&**message),
                is_lost: lost.is_some(),
            },
            StoryEvent::Timer { node, .. }
            | StoryEvent::Note { node, .. }
            | StoryEvent::Synced { node, .. } => Shape::Point(lanes[node]),
            StoryEvent::Fault { .. } => Shape::Fault,
        }
    }

    pub(super) fn with_address(&self) -> String {
        match self {
            StoryEvent::Arrow { address, copy, message, lost } => {
                let copy = if *copy { "'" } else { "" };
                let why = lost.map(|reason| format!(" lost: {reason:?}").to_lowercase());
                format!("{address}{copy} {message:?}{}", why.unwrap_or_default())
            }
            StoryEvent::Timer { node, timer } => format!("{node} timer {timer:?}"),
            StoryEvent::Note { node, text } => format!("{node} {text}"),
            StoryEvent::Synced { node, .. } => format!("{node} writes are durable"),
            StoryEvent::Fault { fault, lost } if lost.is_empty() => fault.to_string(),
            StoryEvent::Fault { fault, lost } => format!("{fault} (lost {lost})"),
        }
    }
}

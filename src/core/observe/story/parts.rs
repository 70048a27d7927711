//! Draws the nodes of a part in one lane, without the events among them.

use super::{Story, StoryEvent};
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::observe::record::DropReason;

impl Story {
    /// Folds these nodes into their parts. Faults, messages that an edit drops and the lines in `kept` stay visible.
    pub(crate) fn fold(&mut self, parts: Map<NodeId, String>, kept: &Set<usize>) {
        for (place, line) in self.lines.iter_mut().enumerate() {
            let is_inner = match &line.event {
                StoryEvent::Fault { .. } | StoryEvent::Arrow { lost: Some(DropReason::Edit), .. } => false,
                StoryEvent::Arrow { address, .. } => {
                    parts.get(&address.from).is_some_and(|part| parts.get(&address.to) == Some(part))
                }
                StoryEvent::Timer { node, .. }
                | StoryEvent::Synced { node, .. }
                | StoryEvent::Note { node, .. } => parts.contains_key(node),
            };
            line.is_minor |= is_inner && !kept.contains(&place);
        }
        self.parts = parts;
    }

    /// Gives the nodes of each part the same lane. Returns the heading of each lane.
    pub(super) fn merge_lanes(&self, lanes: &mut Map<NodeId, usize>) -> Vec<String> {
        let mut headings: Vec<String> = Vec::new();
        let mut of_parts: Map<&String, usize> = Map::new();
        for (node, lane) in lanes.iter_mut() {
            let part = self.parts.get(node);
            *lane = part.map_or(headings.len(), |part| *of_parts.entry(part).or_insert(headings.len()));
            if *lane == headings.len() {
                headings.push(part.unwrap_or(&self.names[node]).clone());
            }
        }
        headings
    }
}

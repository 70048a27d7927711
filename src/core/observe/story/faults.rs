//! Selects the faults of a story that a report draws.

use super::past::Moment;
use super::{Story, StoryEvent};
use crate::base::sort::ColdSort;
use crate::faults::fault::{Edit, Fault};
use crate::observe::diagram::{Diagram, Row, Shape};

/// The max number of faults and repairs that are drawn although no case lists them.
const MAX_UNLISTED: usize = 4;

impl Story {
    /// Returns the lines of the faults and edits that the case of the run lists. Each of them decides, however early it comes.
    pub(super) fn listed_faults(&self, moment: &Moment<'_>) -> Vec<usize> {
        let faults = Vec::from_iter(moment.plan.iter().map(|planned| planned.fault.normalized()));
        let is_listed = |line: &usize| match self.lines[*line].address() {
            Some(address) => moment.edits.iter().any(|edit| edit.address == address),
            None => self.fault(*line).is_some_and(|fault| faults.contains(&fault.normalized())),
        };
        (0..self.len()).filter(is_listed).collect()
    }

    /// Returns the lines of the faults to draw: the listed ones, and a few `candidates`. Those come first that have cost a node a
    /// value of the violation or last to the end, and then the nearest before the line `focus`.
    pub(super) fn faults(&self, moment: &Moment<'_>, candidates: &[usize], focus: usize) -> Vec<usize> {
        let mut faults = self.listed_faults(moment);
        let rank = |line: &usize| {
            let is_topical = moment.lost(*line).is_some_and(|lost| moment.topic.is_in(&lost));
            let lasts = moment.is_blocked && self.lasts(*line, candidates);
            (!is_topical, !lasts, *line > focus, line.abs_diff(focus), *line)
        };
        let mut ranks = Vec::from_iter(candidates.iter().filter(|line| !faults.contains(line)).map(rank));
        ranks.cold_sort();
        faults.extend(ranks.into_iter().take(MAX_UNLISTED).map(|(.., line)| line));
        faults
    }

    /// Adds a row for each edited message that has no line, because it arrives after the violation.
    pub(crate) fn add_messages_in_flight(&self, moment: &Moment<'_>, diagram: &mut Diagram) {
        let has_ended = |edit: &&Edit| self.lines.iter().any(|line| line.address() == Some(edit.address));
        for edit in moment.edits.iter().filter(|edit| !has_ended(edit)) {
            let Some(&sent) = self.sent_at.get(&edit.address) else { continue };
            let row =
                Row::new(sent, Shape::Fault, format!("{}, and has not arrived by the end", edit.describe()));
            diagram.rows.insert(diagram.rows.partition_point(|other| other.time <= sent), row);
        }
    }

    /// Returns the fault or repair of a line, unless it only ends the faults of a sweep.
    pub(super) fn fault(&self, line: usize) -> Option<&Fault> {
        match &self.lines[line].event {
            StoryEvent::Fault { fault, .. } if !fault.nodes().is_empty() => Some(fault),
            _ => None,
        }
    }

    /// Returns whether a line begins a fault that none of the `others` repairs.
    fn lasts(&self, line: usize, others: &[usize]) -> bool {
        let Some(repair) = self.fault(line).and_then(Fault::repair) else { return false };
        others.iter().all(|other| *other <= line || self.fault(*other) != Some(&repair))
    }
}

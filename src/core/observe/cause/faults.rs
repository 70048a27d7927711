//! Selects the faults that a report draws.

use super::Lines;
use super::past::{MAX_UNLISTED, Moment};
use crate::base::sort::ColdSort;
use crate::faults::fault::Fault;
use crate::observe::diagram::{Diagram, Row, Shape};
use crate::observe::trace::Kind;

impl Lines<'_> {
    /// Returns the lines of the faults and edits that the case of the run lists. Each of them decides, however early it comes.
    pub(super) fn listed_faults(&self, moment: &Moment<'_>) -> Vec<usize> {
        let faults = Vec::from_iter(moment.plan.iter().map(|planned| planned.fault.normalized()));
        let is_listed = |line: &usize| match self.trace.fate(*line) {
            Some(message) => moment.edits.iter().any(|edit| edit.address == message.address),
            None => self.fault(*line).is_some_and(|fault| faults.contains(&fault.normalized())),
        };
        (0..self.len).filter(is_listed).collect()
    }

    /// Returns the lines of the faults to draw: the listed ones, and a few `candidates`. Those come first that have cost a node a
    /// value of the violation or last to the end, and then the nearest before the line `focus`.
    pub(super) fn faults(&self, moment: &Moment<'_>, candidates: &[usize], focus: usize) -> Vec<usize> {
        let mut faults = self.listed_faults(moment);
        let rank = |line: &usize| {
            let is_topical = self.trace.describe_loss(*line).is_some_and(|lost| moment.topic.is_in(&lost));
            let is_open = self.trace.rows[*line].end.is_none_or(|end| end >= self.len);
            let lasts = moment.is_blocked && is_open && self.trace.faults[line].repair().is_some();
            (!is_topical, !lasts, *line > focus, line.abs_diff(focus), *line)
        };
        let mut ranks = Vec::from_iter(candidates.iter().filter(|line| !faults.contains(line)).map(rank));
        ranks.cold_sort();
        faults.extend(ranks.into_iter().take(MAX_UNLISTED).map(|(.., line)| line));
        faults
    }

    /// Adds a row for each edited message that has no line, because it arrives after the violation.
    pub(crate) fn add_messages_in_flight(&self, moment: &Moment<'_>, diagram: &mut Diagram) {
        for (line, begun) in self.trace.rows_of(Kind::Sent).take_while(|(line, _)| *line < self.len) {
            let in_flight = self.trace.message(line).filter(|it| it.end.is_none_or(|end| end >= self.len));
            let Some(message) = in_flight else { continue };
            let Some(edit) = moment.edits.iter().find(|it| it.address == message.address) else { continue };
            let sent = begun.time;
            let row =
                Row::new(sent, Shape::Fault, format!("{}, and has not arrived by the end", edit.describe()));
            diagram.rows.insert(diagram.rows.partition_point(|other| other.time <= sent), row);
        }
    }

    /// Returns the fault or repair of a line, unless it only ends the faults of a sweep.
    pub(super) fn fault(&self, line: usize) -> Option<&Fault> {
        self.trace.faults.get(&line).filter(|fault| !fault.nodes().is_empty())
    }
}

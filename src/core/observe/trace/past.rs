//! Causes and effects among the rows of a trace.

use super::{Kind, Row, Trace};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::base::time::Duration;
use crate::faults::fault::FaultKind;
use crate::observe::record::DropReason;
use std::ops::Range;

/// A message is late if it takes this many times the median delay.
const LATE: u32 = 4;

impl Trace {
    /// Returns the rows of an event and its effects.
    pub(crate) fn effects(&self, event: usize) -> Range<usize> {
        event..self.rows.partition_point(|row| row.event <= event)
    }

    /// Returns the first invocation from a row to the end of its event.
    pub(super) fn invocation(&self, row: usize) -> Option<usize> {
        self.effects(row).find(|row| self.rows[*row].kind == Kind::Invoked)
    }

    /// Returns the delay beyond which a message is late. The first call fixes it.
    pub(crate) fn late(&self) -> Duration {
        let delay = |(_, row): (usize, &Row)| Some(row.time.since(self.rows[row.of?].time));
        *self.late.get_or_init(|| {
            let mut delays = Vec::from_iter(self.rows_of(Kind::Delivered).filter_map(delay));
            delays.cold_sort();
            delays.get(delays.len() / 2).map_or(Duration::ZERO, |median| *median * LATE)
        })
    }

    /// Returns the row that has sent the message of an event, set its timer, or begun its sync.
    pub(super) fn trigger(&self, event: usize) -> Option<usize> {
        match self.rows[event].kind {
            Kind::Delivered | Kind::Dropped | Kind::Fired | Kind::Synced => self.rows[event].of,
            _ => None,
        }
    }

    /// Returns the event that has caused another.
    pub(crate) fn cause(&self, event: usize) -> Option<usize> {
        Some(self.origin(self.trigger(event)?))
    }

    /// Returns the event of a row. A sync that changes nothing only completes the event that began it.
    pub(crate) fn origin(&self, row: usize) -> usize {
        let mut event = self.rows[row].event;
        while let Row { kind: Kind::Synced, of: Some(begun), .. } = self.rows[event]
            && !self.has_changed(event)
        {
            event = self.rows[begun].event;
        }
        event
    }

    /// Takes a row for each of some nodes, and extends these bounds to all events that happened before, in Lamport's sense.
    pub(crate) fn past(&self, mut ends: Map<NodeId, usize>) -> Map<NodeId, usize> {
        for (index, row) in self.rows.iter().enumerate().rev() {
            if let Row { kind: Kind::Delivered, of: Some(sent), node, .. } = *row
                && ends.get(&node).is_some_and(|end| index < *end)
            {
                let end = ends.entry(self.rows[sent].node).or_default();
                *end = self.effects(self.rows[sent].event).end.max(*end);
            }
        }
        ends
    }

    /// Returns the row of the fault that has dropped the message of a row.
    pub(crate) fn fault_of(&self, row: usize) -> Option<usize> {
        let message = self.fate(row)?;
        let kinds: &[FaultKind] = match message.lost? {
            DropReason::Partition => &[FaultKind::Partition],
            DropReason::Loss if self.hit.contains(&message.sent) => &[FaultKind::Loss],
            DropReason::Crash => &[FaultKind::Crash, FaultKind::Kill, FaultKind::Terminate],
            DropReason::Loss | DropReason::Edit => &[],
        };
        self.fault_on([message.address.from, message.address.to], kinds, row..row)
    }

    /// Returns the row of the latest fault of a link or its receiver that is in force during some rows.
    pub(super) fn fault_on(
        &self,
        [from, to]: [NodeId; 2],
        kinds: &[FaultKind],
        rows: Range<usize>,
    ) -> Option<usize> {
        let found = self.faults.range(..rows.end).rfind(|(row, fault)| {
            fault.kind().is_some_and(|kind| kinds.contains(&kind))
                && fault.links().map_or(fault.node() == Some(to), |links| links.contains(from, to))
                && self.rows[**row].end.is_none_or(|end| end > rows.start)
        });
        found.map(|(row, _)| *row)
    }

    /// Returns the first of some rows that ends the process of a node.
    pub(crate) fn crash_of(&self, node: NodeId, rows: Range<usize>) -> Option<usize> {
        let mut faults = self.faults.range(rows).filter(|(_, fault)| fault.node() == Some(node));
        let crash = faults.find(|(_, it)| matches!(it.kind(), Some(FaultKind::Crash | FaultKind::Kill)));
        crash.map(|(row, _)| *row)
    }
}

//! The window operator: counts events by key and window.

use super::task::{Operator, TaskContext};
use super::{Element, Pane, Parameters, Record, Timestamp, Timing};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A window of event time, without its end. They are ordered by their ends.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub struct TimeWindow {
    pub end: Timestamp,
    pub start: Timestamp,
}

impl TimeWindow {
    /// Returns the *tumbling* window of this time: windows of equal size, one after the other.
    pub fn tumbling(at: Timestamp, size: Duration) -> TimeWindow {
        let start = Duration::from_nanos((at.as_nanos() / size.as_nanos() * size.as_nanos()) as u64);
        TimeWindow { start, end: start + size }
    }
}

/// The state of the window operator.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub struct WindowOperator {
    size: Duration,
    allowed_lateness: Duration,
    /// The last watermark of each source.
    watermarks: Map<NodeId, Timestamp>,
    /// The events of each window and key, until the window takes no more.
    panes: Map<(TimeWindow, u64), Vec<Record>>,
}

impl WindowOperator {
    /// Creates a window operator that reads from `sources`.
    pub fn new(sources: &[NodeId], options: &Parameters) -> Self {
        WindowOperator {
            size: options.window,
            allowed_lateness: options.allowed_lateness,
            watermarks: sources.iter().map(|&source| (source, Timestamp::ZERO)).collect(),
            panes: Map::new(),
        }
    }

    /// Returns its own watermark: that of the slowest source.
    fn watermark(&self) -> Timestamp {
        self.watermarks.values().copied().min().unwrap_or_default()
    }

    /// Takes an event. If its window was counted before, emits the whole updated result: in the words of the paper, panes are
    /// *accumulating*, as they are by default in Flink.
    fn on_record(&mut self, record: Record) -> Vec<Element> {
        let (window, key) = (TimeWindow::tumbling(record.timestamp, self.size), record.key);
        let watermark = self.watermark();
        if window.end + self.allowed_lateness <= watermark {
            return vec![Element::Pane(Pane { window, key, records: vec![record], timing: Timing::Late })];
        }
        let records = self.panes.entry((window, key)).or_default();
        records.push(record);
        if window.end > watermark {
            return Vec::new();
        }
        vec![Element::Pane(Pane { window, key, records: records.clone(), timing: Timing::InTime })]
    }

    /// Emits a pane for each window whose end the watermark passes, and forgets the events of those that take no more.
    fn on_watermark(&mut self, source: NodeId, timestamp: Timestamp) -> Vec<Element> {
        let before = self.watermark();
        self.watermarks.insert(source, timestamp);
        let watermark = self.watermark();
        let pane = |(&(window, key), records): (&(TimeWindow, u64), &Vec<Record>)| {
            Element::Pane(Pane { window, key, records: records.clone(), timing: Timing::InTime })
        };
        let passed = self.panes.iter().take_while(|((window, _), _)| window.end <= watermark);
        let panes = passed.filter(|((window, _), _)| window.end > before).map(pane).collect();
        while self
            .panes
            .keys()
            .next()
            .is_some_and(|(window, _)| window.end + self.allowed_lateness <= watermark)
        {
            self.panes.pop_first();
        }
        panes
    }
}

impl Operator for WindowOperator {
    fn process(&mut self, from: NodeId, element: Element, _: &mut TaskContext<Self>) -> Vec<Element> {
        match element {
            Element::Record(record) => self.on_record(record),
            Element::Watermark(timestamp) => self.on_watermark(from, timestamp),
            Element::Barrier(_) | Element::Pane(_) => Vec::new(),
        }
    }
}

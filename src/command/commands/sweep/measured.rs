//! The measures of a row, summed over its seeds in any order.

use crate::results::operations::Operations;
use crate::results::received::Received;
use netsplit::metrics::Outcomes;
use netsplit::plot::sweep::{Runs, Wanted};
use netsplit::time::Time;
use netsplit_scenario::runner::Finished;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The files of parts store it, so its serialized form is released.
#[derive(Serialize, Deserialize)]
pub(crate) struct Measured {
    pub(crate) operations: Operations,
    pub(crate) runs: Runs,
    /// The same for the types of operation that figures show, unless they show all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) selected: Option<Runs>,
    /// The model's counts at the end of each run, summed.
    pub(crate) counts: BTreeMap<String, u64>,
    pub(crate) sent: u64,
    pub(crate) dropped: u64,
    /// `None` if some of the runs were saved by an earlier version, which did not count this.
    #[serde(default)]
    pub(crate) received: Option<Received>,
}

impl Measured {
    pub(super) fn new(runs: Runs, has_selection: bool) -> Measured {
        Measured {
            operations: Operations::default(),
            selected: has_selection.then(|| runs.clone()),
            runs,
            counts: BTreeMap::new(),
            sent: 0,
            dropped: 0,
            received: Some(Received::default()),
        }
    }

    /// Adds a run. `types` are those of [`selected`](Self::selected).
    pub(super) fn add(&mut self, finished: &Finished, wanted: Wanted, types: &[String]) {
        let Outcomes { ok, failed, unknown, open, .. } = finished.folded.outcomes;
        self.operations.add(Operations { ok, failed, unknown, open });
        for (name, count) in &finished.counts {
            *self.counts.entry(name.to_string()).or_default() += count;
        }

        self.sent += finished.metrics.sent();
        self.dropped += finished.metrics.dropped();
        if let Some(received) = &mut self.received {
            received.add_run(&finished.metrics);
        }

        self.runs.merge(&finished.folded.runs);
        if let Some(selected) = &mut self.selected {
            selected.merge(&wanted.fold(&finished.metrics.of_types(types), finished.ready - Time::ZERO));
        }
    }

    /// Adds the runs of another part of the sweep.
    pub(super) fn merge(&mut self, others: &Measured) {
        self.operations.add(others.operations);
        for (name, count) in &others.counts {
            *self.counts.entry(name.clone()).or_default() += count;
        }

        self.sent += others.sent;
        self.dropped += others.dropped;
        match (&mut self.received, &others.received) {
            (Some(received), Some(others)) => received.merge(others),
            _ => self.received = None,
        }

        self.runs.merge(&others.runs);
        match (&mut self.selected, &others.selected) {
            (Some(selected), Some(others)) => selected.merge(others),
            _ => self.selected = None,
        }
    }
}

//! The measures of a row, summed over its seeds in any order.

use crate::results::operations::Operations;
use crate::results::received::Received;
use netsplit::internal::figures::Wanted;
use netsplit::observe::metrics::Outcomes;
use netsplit::plot::Runs;
use netsplit::simulation::time::Time;
use netsplit_scenario::internal::runner::Finished;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The files of parts store it, so its keys are part of [their format](crate::stored::header::FORMAT).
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
    /// `None` if some of the runs were saved without it.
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

    /// Returns the measures of one run. `types` are those of [`selected`](Self::selected).
    pub(super) fn of_run(finished: Finished, wanted: Wanted, types: Option<&[String]>) -> Measured {
        let Finished { metrics, folded, counts: of_model, ready, .. } = finished;
        let Outcomes { ok, failed, unknown, open, .. } = folded.outcomes;
        let mut counts = BTreeMap::new();
        for (name, count) in of_model {
            *counts.entry(name.to_string()).or_default() += count;
        }

        Measured {
            operations: Operations { ok, failed, unknown, open },
            runs: folded.runs,
            selected: types.map(|types| wanted.fold(&metrics.of_types(types), ready - Time::ZERO)),
            counts,
            sent: metrics.sent(),
            dropped: metrics.dropped(),
            received: Some(Received::of(&metrics)),
        }
    }

    /// Adds a run, or those of another part of the sweep.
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

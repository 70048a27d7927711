//! The trace of a run, with all else that its page shows.

use super::annotations::Annotations;
use super::station::Schedule;
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::faults::fault::describe;
use crate::nodes::client::RequestId;
use crate::nodes::process::{AnyValue, Mark};
use crate::nodes::station::Snapshot;
use crate::observe::cause::CausalHistory;
use crate::observe::metrics::{Band, BandKind, BandTarget, Metrics};
use crate::observe::record::{Observer, Record, What};
use crate::observe::trace::{Detail, Explanation, Kind, LONGEST, Symptom, Trace, shortened};
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

/// A recorded run.
///
/// The [module](crate::simulation::page) describes its JSON.
#[derive(Clone, Default)]
pub struct Recording {
    /// It is large, and a finished recording is cloned for its page.
    pub(crate) trace: Arc<Trace>,
    /// The messages and timers of the first events, by their rows, as the steps of scenarios name them: with ids and without labels.
    pub(super) with_ids: Map<usize, String>,
    /// The faults and edits of its case, each with its sentence.
    pub(crate) case: Map<String, String>,
    pub(crate) annotations: Annotations,
    /// The JSON of the space-time diagram, which `plot/spacetime/screen.rs` writes.
    pub(crate) sketch: Option<String>,
    /// The start of an excerpt.
    pub(super) since: Option<Time>,
    pub(super) schedule: Arc<Schedule>,
    pub(crate) cause: Option<CausalHistory>,
    pub(super) hides_ids: bool,
    pub(super) metrics: Metrics,
}

impl fmt::Debug for Recording {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Recording")
            .field("events", &self.trace.rows.len())
            .field("end", &self.trace.end)
            .finish_non_exhaustive()
    }
}

/// The steps of a scenario describe its first events, which are among so many rows.
const ROWS_WITH_STEPS: usize = 20_000;

impl Recording {
    /// Creates a recording without the states of nodes. It takes less time and space.
    pub fn without_states() -> Self {
        Recording::of(Trace::new(Detail::Statuses))
    }

    pub(super) fn of(trace: Trace) -> Self {
        Recording { trace: Arc::new(trace), ..Recording::default() }
    }

    /// Makes the page state the measures of these metrics, which can have a deadline, a warm-up and a drain.
    pub fn set_metrics(&mut self, metrics: Metrics) {
        self.metrics = metrics;
    }

    /// Makes the page call nodes only by their names, and never `n0`.
    pub fn hide_ids(&mut self) {
        self.hides_ids = true;
    }

    /// Returns the names of the nodes, in the order of their numbers.
    pub fn names(&self) -> Vec<&str> {
        self.trace.names()
    }

    /// Returns when the recording was full, if the run went on after that. What happened later is missing.
    pub fn full_since(&self) -> Option<Time> {
        self.trace.full.filter(|full| *full < self.trace.end)
    }

    /// Returns the faults that last to the end, as [`World::lasting_faults`](crate::world::World::lasting_faults) does.
    pub(super) fn lasting_faults(&self) -> Option<String> {
        describe(self.trace.in_force.lasting(), &|node| self.trace.nodes[node.index()].name.clone())
    }

    /// Returns when which node led: as long as its [status](crate::process::Status) began with "leads".
    pub fn leaders(&self) -> Vec<Band> {
        let trace = &self.trace;
        let mut leaders: Vec<Band> = Vec::new();
        // The bands by the rows that end them. A leader stays one if only the rest of its status changes.
        let mut ending: Map<usize, usize> = Map::new();
        let statuses = trace.rows_of(Kind::Status);
        for (index, row) in statuses.filter(|(row, _)| trace.text(*row).starts_with("leads")) {
            let band = ending.remove(&index).unwrap_or_else(|| {
                let label = format!("leader {}", trace.nodes[row.node.index()].name);
                let kind = BandKind::Leader;
                leaders.push(Band { from: row.time, to: None, label, kind, target: BandTarget::Node });
                leaders.len() - 1
            });
            leaders[band].to = row.end.map(|end| trace.rows[end].time);
            ending.extend(row.end.map(|end| (end, band)));
        }
        leaders
    }
}

/// Returns the annotations of a run, to read or to change them.
pub fn annotations(recording: &mut Recording) -> &mut Annotations {
    &mut recording.annotations
}

/// Returns the messages of the operation that a client has waited for `during` some time, and the reason for its symptom.
pub fn explain(
    recording: &Recording,
    client: NodeId,
    during: Range<Time>,
    symptom: Option<Symptom>,
) -> Option<Explanation> {
    recording.trace.explain(client, during, symptom)
}

/// Returns whether a station has shown its jobs.
pub fn has_station(recording: &Recording) -> bool {
    recording.schedule.has_jobs()
}

impl Observer for Recording {
    fn wants_logs(&self) -> bool {
        true
    }

    fn observe(&mut self, record: Record<'_>) {
        // Counting messages by kind takes time, and the page does not need it.
        if !matches!(record.what, What::Sent { .. } | What::Delivered { .. }) {
            self.metrics.observe(record);
        }
        Arc::make_mut(&mut self.trace).observe(record);
        if matches!(record.what, What::Invoked { .. } | What::Responded { .. }) {
            Arc::make_mut(&mut self.schedule).observe(record);
        }

        let rows = self.trace.rows.len();
        if let What::Delivered { message, .. }
        | What::Dropped { message, .. }
        | What::Fired { timer: message, .. } = record.what
            && rows < ROWS_WITH_STEPS
        {
            self.with_ids.insert(rows - 1, shortened(&format!("{message:?}"), LONGEST).into());
        }
    }

    fn observe_mark(&mut self, time: Time, operation: RequestId, mark: Mark) {
        self.metrics.observe_mark(time, operation, mark);
        Arc::make_mut(&mut self.trace).observe_mark(time, operation, mark);
    }

    fn observe_fact(&mut self, time: Time, node: NodeId, fact: &dyn AnyValue) {
        if fact.downcast_ref::<Option<Snapshot>>().is_some() {
            return Arc::make_mut(&mut self.schedule).observe_fact(time, node, fact);
        }
        match fact.downcast_ref() {
            Some(timeout) => self.metrics.add_timeout(node, timeout),
            None => Arc::make_mut(&mut self.trace).observe_fact(time, node, fact),
        }
    }

    fn wants_states(&self) -> bool {
        true
    }
}

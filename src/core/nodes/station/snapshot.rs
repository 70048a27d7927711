//! The jobs of a station at one moment, for the trace viewer.

use super::Station;
use crate::base::time::Duration;
use crate::nodes::client::RequestId;
use crate::nodes::process::{Context, Process};

/// Bounds the time that a snapshot takes.
const MAX_JOBS: usize = 500;

/// The fact behind [`Station::show`].
#[derive(Clone, Debug, Hash)]
pub(crate) struct Snapshot {
    pub(crate) servers: usize,
    /// If there are more jobs than servers, they share these equally.
    pub(crate) serving: Vec<RequestId>,
    /// The next job is first. Each has the work that it still needs.
    pub(crate) waiting: Vec<(RequestId, Duration)>,
}

impl Station<RequestId> {
    /// Shows the jobs to the trace viewer. Call it after a job has arrived with its work, and after jobs have started or left.
    #[inline]
    pub fn show<P: Process>(&self, ctx: &mut Context<P>) {
        if ctx.core.environment.traced() {
            ctx.report_fact(self.snapshot());
        }
    }

    /// Returns `None` if the viewer cannot draw the jobs.
    fn snapshot(&self) -> Option<Snapshot> {
        if self.jobs() > MAX_JOBS || self.batch_size > 1 {
            return None;
        }

        let preempted = self.preempted.iter().map(|(work, job)| Some((*job, Duration::from_nanos(*work))));
        let fresh = self.waiting.entries().map(|(job, demand)| Some((*job, demand.work?)));
        let mut waiting: Vec<_> = preempted.chain(fresh).collect::<Option<_>>()?;
        if !self.preempted.is_empty() {
            // The sort is stable: among equals, a preempted job resumes first.
            waiting.sort_by_key(|(_, work)| *work);
        }

        let serving = self.serving.iter().filter(|(job, key)| !self.preempted.contains(&(**key, **job)));
        Some(Snapshot { servers: self.servers, serving: serving.map(|(job, _)| *job).collect(), waiting })
    }
}

//! The jobs of a run's station over time, which `web/run/station.js` reads.

use super::json::Json;
use crate::base::time::{Duration, Time};
use crate::protocol::client::RequestId;
use crate::protocol::station::Snapshot;
use std::collections::BTreeMap;

/// The max number of jobs in all phases together. It bounds the size of a page.
const MAX_ENTRIES: usize = 200_000;

/// Which jobs were served when. Jobs are numbered in the order of their arrival.
#[derive(Clone, Default)]
pub(super) struct Schedule {
    servers: usize,
    numbers: BTreeMap<RequestId, usize>,
    /// The service time of each job.
    work: Vec<Duration>,
    phases: Vec<Phase>,
    entries: usize,
    is_incomplete: bool,
}

/// The jobs from one change to the next.
#[derive(Clone)]
struct Phase {
    from: Time,
    serving: Vec<usize>,
    waiting: Vec<usize>,
}

impl Schedule {
    pub(super) fn add(&mut self, time: Time, snapshot: Option<&Snapshot>) {
        let has_room = !self.is_incomplete && self.entries < MAX_ENTRIES;
        match snapshot {
            Some(snapshot) if has_room => self.add_phase(time, snapshot),
            _ => *self = Schedule { is_incomplete: true, ..Schedule::default() },
        }
    }

    fn add_phase(&mut self, from: Time, snapshot: &Snapshot) {
        self.servers = snapshot.servers;
        let waiting = Vec::from_iter(snapshot.waiting.iter().map(|(job, work)| self.number(*job, *work)));
        let serving = Vec::from_iter(snapshot.serving.iter().map(|job| self.number(*job, Duration::ZERO)));

        // The timer of a job that was delayed changes nothing.
        if self.phases.last().is_some_and(|last| last.serving == serving && last.waiting == waiting) {
            return;
        }

        // Only the last snapshot of an instant lasts for any time.
        if self.phases.pop_if(|last| last.from == from).is_none() {
            self.entries += serving.len() + waiting.len();
        }
        self.phases.push(Phase { from, serving, waiting });
    }

    /// Returns the number of a job. A new job first appears in the queue, with all its `work`.
    fn number(&mut self, job: RequestId, work: Duration) -> usize {
        *self.numbers.entry(job).or_insert_with(|| {
            self.work.push(work);
            self.work.len() - 1
        })
    }

    /// Only the plain pages of short runs and of sliders draw a station.
    pub(super) fn write(&self, json: &mut Json, is_plain: bool) {
        let Schedule { servers, work, phases, .. } = self;
        if !is_plain || work.is_empty() {
            return json.plain("null");
        }
        json.object(&[
            ("servers", &|json| json.plain(servers)),
            ("work", &|json| json.list(work, |json, work| json.plain(work.as_nanos()))),
            ("phases", &|json| json.list(phases, write_phase)),
        ]);
    }
}

fn write_phase(json: &mut Json, phase: &Phase) {
    json.object(&[
        ("from", &|json| json.plain(phase.from.as_nanoseconds())),
        ("serving", &|json| json.list(&phase.serving, Json::plain)),
        ("waiting", &|json| json.list(&phase.waiting, Json::plain)),
    ]);
}

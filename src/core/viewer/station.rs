//! The jobs of a run's station over time, which `web/run/station.js` reads.

use super::json::Json;
use crate::base::node::NodeId;
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::nodes::client::RequestId;
use crate::nodes::process::{AnyValue, Outcome};
use crate::nodes::station::Snapshot;
use crate::observe::record::{Observer, Record, What};
use std::collections::BTreeMap;

/// The max number of jobs in all phases together. It bounds the size of a page.
const MAX_ENTRIES: usize = 200_000;

/// Which jobs were served when, and how they ended for their clients.
#[derive(Clone, Debug, Default)]
pub(super) struct Schedule {
    /// The phases and the jobs that end before this time are left out.
    pub(super) since: Time,
    /// Zero unless there is a station that the viewer can draw.
    servers: usize,
    numbers: BTreeMap<RequestId, usize>,
    /// In the order of their arrival.
    jobs: Vec<Job>,
    phases: Vec<Phase>,
    entries: usize,
    is_incomplete: bool,
}

#[derive(Clone, Debug, Default)]
struct Job {
    arrived: Time,
    /// Its service time. Zero if it was refused.
    work: Duration,
    /// The service that it has had before the first phase.
    done: Duration,
    /// A job stays at the station after its client's timeout.
    ending: Option<(Time, Outcome)>,
}

/// The jobs from one change to the next.
#[derive(Clone, Debug)]
struct Phase {
    from: Time,
    serving: Vec<usize>,
    waiting: Vec<usize>,
}

impl Schedule {
    pub(super) fn since(since: Time) -> Schedule {
        Schedule { since, ..Schedule::default() }
    }

    pub(super) fn has_jobs(&self) -> bool {
        !self.jobs.is_empty()
    }

    fn add_phase(&mut self, from: Time, snapshot: &Snapshot) {
        self.servers = snapshot.servers;
        let waiting =
            Vec::from_iter(snapshot.waiting.iter().map(|(job, work)| self.number(*job, from, *work)));
        let serving =
            Vec::from_iter(snapshot.serving.iter().map(|job| self.number(*job, from, Duration::ZERO)));

        // The timer of a job that was delayed changes nothing.
        if self.phases.last().is_some_and(|last| last.serving == serving && last.waiting == waiting) {
            return;
        }

        // Only the last snapshot of an instant lasts for any time.
        match self.phases.pop_if(|last| last.from == from || from <= self.since) {
            Some(last) => self.skip(&last, from),
            None => self.entries += serving.len() + waiting.len(),
        }
        self.phases.push(Phase { from, serving, waiting });
    }

    /// Accounts for the service in a phase that is left out.
    fn skip(&mut self, phase: &Phase, until: Time) {
        let sharers = phase.serving.len() as u32;
        for job in &phase.serving {
            self.jobs[*job].done += (until - phase.from) * sharers.min(self.servers as u32) / sharers;
        }
    }

    /// Returns the number of a job. A job that is admitted first appears in the queue, with all its `work`.
    fn number(&mut self, id: RequestId, now: Time, work: Duration) -> usize {
        let number = *self.numbers.entry(id).or_insert_with(|| {
            self.jobs.push(Job { arrived: now, ..Job::default() });
            self.jobs.len() - 1
        });
        let job = &mut self.jobs[number];
        job.work = job.work.max(work);
        number
    }

    /// Only the plain pages of short runs and of sliders draw a station.
    pub(super) fn write(&self, json: &mut Json, is_plain: bool) {
        let Schedule { since, servers, jobs, phases, .. } = self;
        let Some(first) = phases.first() else { return json.plain("null") };
        let is_shown = |job: &usize| {
            jobs[*job].arrived >= *since || first.serving.contains(job) || first.waiting.contains(job)
        };
        let shown = Vec::from_iter((0..jobs.len()).filter(is_shown));
        if !is_plain || shown.is_empty() {
            return json.plain("null");
        }

        json.object(&[
            ("servers", &|json| json.plain(servers)),
            ("jobs", &|json| json.list(&shown, |json, job| write_job(json, &jobs[*job]))),
            ("phases", &|json| json.list(phases, |json, phase| write_phase(json, phase, &shown))),
        ]);
    }
}

impl Observer for Schedule {
    fn observe(&mut self, Record { time, what }: Record<'_>) {
        match what {
            What::Invoked { client, operation, .. } if self.servers > 0 => {
                self.number(RequestId { client, operation }, time, Duration::ZERO);
            }
            What::Responded { client, operation, outcome, .. } => {
                // A late response is not the end of its operation.
                if let Some(job) = self.numbers.get(&RequestId { client, operation }) {
                    self.jobs[*job].ending.get_or_insert((time, outcome));
                }
            }
            _ => {}
        }
    }

    fn observe_fact(&mut self, time: Time, _: NodeId, fact: &dyn AnyValue) {
        let Some(snapshot) = fact.downcast_ref::<Option<Snapshot>>() else { return };
        let has_room = !self.is_incomplete && self.entries < MAX_ENTRIES;
        match snapshot {
            Some(snapshot) if has_room => self.add_phase(time, snapshot),
            _ => *self = Schedule { is_incomplete: true, ..Schedule::since(self.since) },
        }
    }
}

/// A page has thousands of jobs and phases, so their fields have no names.
fn write_job(json: &mut Json, job: &Job) {
    let times = [nanoseconds_of(job.work), nanoseconds_of(job.done), job.arrived.as_nanoseconds()];
    let ending = job.ending.map(|(time, outcome)| [time.as_nanoseconds(), outcome as u64]);
    json.list(times.into_iter().chain(ending.into_iter().flatten()), Json::plain);
}

/// Writes a job as its place among those that are `shown`.
fn write_phase(json: &mut Json, phase: &Phase, shown: &[usize]) {
    let place = |json: &mut Json, job: &usize| json.plain(shown.partition_point(|other| other < job));
    let fields: [&dyn Fn(&mut Json); 3] = [
        &|json| json.plain(phase.from.as_nanoseconds()),
        &|json| json.list(&phase.serving, place),
        &|json| json.list(&phase.waiting, place),
    ];
    json.list(fields, |json, write| write(json));
}

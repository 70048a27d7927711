//! The workers of servers, and the requests that wait for one.

use super::node::{Node, timer};
use super::runtime::{Action, BoxFuture, Kind, Place, Purpose, Runtime, Waiting, Wakeup, Workers, with};
use crate::base::sorted::LargeMap;
use crate::base::time::Time;
use crate::nodes::effect::Other;
use crate::nodes::station::Station;
use std::future::poll_fn;
use std::task::{Context, Waker};
use std::time::Duration;

/// A request in a pool of workers.
#[derive(Clone, Copy)]
struct Job {
    pool: usize,
    number: u64,
    at: Place,
}

/// Returns `task` after the wait for a worker and the service time. Only a crash drops it, so all requests in a queue still wait.
pub(super) fn with_worker(
    pool: usize,
    class: u32,
    work: Option<Duration>,
    task: BoxFuture,
    at: Place,
) -> BoxFuture {
    // The request queues at once, since the seed decides the order in which tasks begin.
    let now = clock(pool);
    let (job, queued) = with(|runtime| runtime.enqueue(pool, class, work.unwrap_or_default(), now, at));

    Box::pin(async move {
        if let Some(queued) = queued {
            wait(queued, Kind::Worker, at).await;
        }
        let granted = with(|runtime| runtime.pools[pool].granted.remove(&job.number)).unwrap_or_default();
        if now.is_some() {
            share(job).await;
        } else if work.is_some() || !granted.is_zero() {
            timer(Purpose::Work, granted, at).await;
        }
        task.await;
        with(|runtime| runtime.release(job));
    })
}

/// Reads the clock of work if the order of a pool preempts. Exhaustive search applies to the others.
fn clock(pool: usize) -> Option<Time> {
    let preempts = with(|runtime| runtime.pools[pool].station.order().preempts());
    if !preempts {
        return None;
    }

    let paused = with(|runtime| runtime.forecast.paused);
    Some(Node::<()>::new().monotonic().before(paused))
}

async fn wait(mut waiting: Waiting, kind: Kind, at: Place) {
    poll_fn(|cx| with(|runtime| runtime.poll(&mut waiting, (kind, at), cx, &mut |_, _| {}))).await;
}

/// Waits for the end of a job that others can delay.
async fn share(job: Job) {
    loop {
        let work = with(|runtime| {
            let work = runtime.begin_wait(job, Kind::Timer(Purpose::Work));
            runtime.time_next(job);
            work
        });
        wait(work, Kind::Timer(Purpose::Work), job.at).await;

        let now = clock(job.pool);
        if with(|runtime| runtime.try_finish(job, now)) {
            return;
        }
    }
}

impl Runtime {
    /// Adds a pool of workers, and returns its number.
    pub(super) fn add_workers(&mut self, count: usize) -> usize {
        let station = Station::new(count);
        self.pools.push(Workers { station, requests: 0, waits: LargeMap::new(), granted: LargeMap::new() });
        self.report_queue_length();
        self.pools.len() - 1
    }

    /// Adds a request, and returns it with its wait for a worker, unless one is idle.
    fn enqueue(
        &mut self,
        pool: usize,
        class: u32,
        work: Duration,
        now: Option<Time>,
        at: Place,
    ) -> (Job, Option<Waiting>) {
        let workers = &mut self.pools[pool];
        workers.requests += 1;
        let job = Job { pool, number: workers.requests, at };
        workers.station.advance(|| now.unwrap_or_default());
        workers.station.arrive(job.number, class, Some(work));

        let has_started = self.start_requests(pool);
        let queued = (!has_started).then(|| self.begin_wait(job, Kind::Worker));
        if !has_started || now.is_some() {
            self.report_queue_length();
        }
        (job, queued)
    }

    fn begin_wait(&mut self, job: Job, kind: Kind) -> Waiting {
        let mut waiting = Waiting::default();
        let wait = self.wait(&mut waiting, kind, job.at, &Context::from_waker(Waker::noop()));
        self.pools[job.pool].waits.insert(job.number, wait);
        waiting
    }

    /// Gives requests to idle workers, and returns whether there were any.
    fn start_requests(&mut self, pool: usize) -> bool {
        let mut has_started = false;
        while let Some((number, work)) = self.pools[pool].station.start(Duration::default) {
            self.pools[pool].granted.insert(number, work);
            self.pools[pool].waits.remove(&number).into_iter().for_each(|wait| self.finish(wait, None));
            has_started = true;
        }
        has_started
    }

    /// Sets the timer of the request that shares the workers with `job`, and finishes next.
    fn time_next(&mut self, job: Job) {
        let workers = &self.pools[job.pool];
        let next = workers.station.next_to_finish();
        if let Some((wait, after)) =
            next.and_then(|(number, after)| Some((*workers.waits.get(&number)?, after)))
        {
            self.actions.push(Action::SetTimer(Wakeup::new(wait, Purpose::Work, job.at), after));
        }
    }

    fn try_finish(&mut self, job: Job, now: Option<Time>) -> bool {
        let workers = &mut self.pools[job.pool];
        workers.waits.remove(&job.number);
        workers.station.advance(|| now.unwrap_or_default());

        let is_finished = workers.station.finish(job.number);
        if is_finished {
            self.start_requests(job.pool);
            self.time_next(job);
            self.report_queue_length();
        }
        is_finished
    }

    /// Passes the worker of a request on.
    fn release(&mut self, job: Job) {
        self.pools[job.pool].station.leave(job.number);
        if self.start_requests(job.pool) {
            self.report_queue_length();
        }
    }

    fn report_queue_length(&mut self) {
        if self.forecast.is_observed {
            let value = self.pools.iter().map(|pool| pool.station.queue_length() as u64).sum();
            let gauge = Other::Gauge { name: "queue length", value, is_durable: false };
            self.actions.push(Action::Other(Box::new(gauge)));
        }
    }
}

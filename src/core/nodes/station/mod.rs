//! Servers with a queue: which job is served next, and for how long.
//!
//! A [`Station`] has no timers of its own. After each change, its process calls [`start_work`](crate::process::Context::start_work) for
//! each job that [starts](Station::start), and for the [next one to finish](Station::next_to_finish). When such a timer expires, it asks
//! whether the job is [finished](Station::finish).
//! [`Server`](crate::service::server::Server) does all this for an async node.

mod snapshot;
mod tree;
mod waiting;

pub(crate) use snapshot::Snapshot;

use crate::base::sorted::LargeMap;
use crate::base::time::{Duration, Time, nanoseconds_of};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use waiting::Waiting;

/// An order of service, or queueing discipline.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Order {
    /// First come, first served (FCFS, FIFO).
    #[default]
    #[cfg_attr(feature = "data", serde(alias = "fcfs", alias = "fifo"))]
    FirstCome,
    /// Last come, first served (LCFS, LIFO).
    #[cfg_attr(feature = "data", serde(alias = "lcfs", alias = "lifo"))]
    LastCome,
    /// All jobs are served at once, and share the servers equally (PS).
    #[cfg_attr(feature = "data", serde(alias = "ps"))]
    ProcessorSharing,
    /// The job with the least work is next (SJF).
    #[cfg_attr(feature = "data", serde(alias = "sjf"))]
    ShortestFirst,
    /// The oldest job of the lowest class is next.
    Priority,
    /// The jobs with the least remaining work are served, and a shorter one preempts the longest of them (SRPT).
    #[cfg_attr(feature = "data", serde(alias = "srpt", alias = "srtf"))]
    ShortestRemaining,
}

impl Order {
    /// Returns whether a later job can delay one that has started.
    pub(crate) fn preempts(self) -> bool {
        matches!(self, Order::ProcessorSharing | Order::ShortestRemaining)
    }

    /// Returns whether the work of a job must be known when it arrives.
    pub fn is_by_size(self) -> bool {
        matches!(self, Order::ShortestFirst | Order::ShortestRemaining)
    }
}

/// The needs of a waiting job.
#[derive(Clone, Copy, Hash)]
struct Demand {
    /// Lower ranks are served first.
    rank: u64,
    work: Option<Duration>,
}

/// The jobs that one server has taken together.
#[derive(Clone, Copy, Default, Hash)]
struct Batch {
    number: u64,
    /// The number of waiting jobs that are still to join.
    joining: usize,
    work: Duration,
}

/// The jobs of type `J` that some servers work on, and those that wait for one. It prints as the list of the latter.
#[derive(Clone, Hash)]
pub struct Station<J> {
    servers: usize,
    order: Order,
    batch_size: usize,
    waiting: Waiting<J>,
    /// The jobs that have started, each with the number of its batch. If the order preempts, with its key in `ends` or `preempted`.
    serving: LargeMap<J, u64>,
    /// The number of jobs that are left of each batch, beside the last one.
    companions: BTreeMap<u64, usize>,
    latest: Batch,
    busy: usize,
    /// The nanoseconds of service that a job would have got by being in `ends` since the start, as of `now`.
    attained: u64,
    now: Time,
    /// If the order preempts, the jobs in service, by the value of `attained` at which they are finished.
    ends: BTreeSet<(u64, J)>,
    /// The jobs that have lost their server, by the nanoseconds of work that remain.
    preempted: BTreeSet<(u64, J)>,
}

impl<J: fmt::Debug> fmt::Debug for Station<J> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.waiting.entries().map(|(job, _)| job)).finish()
    }
}

impl<J: Copy + Ord> Station<J> {
    /// Creates a station without jobs.
    ///
    /// # Panics
    /// Panics if `servers` is zero.
    #[track_caller]
    pub fn new(servers: usize) -> Self {
        assert!(servers > 0, "servers is 0: expected at least 1");
        Station {
            servers,
            order: Order::FirstCome,
            batch_size: 1,
            waiting: Waiting::new(),
            serving: LargeMap::new(),
            companions: BTreeMap::new(),
            latest: Batch::default(),
            busy: 0,
            attained: 0,
            now: Time::ZERO,
            ends: BTreeSet::new(),
            preempted: BTreeSet::new(),
        }
    }

    /// Sets the order, and how many waiting jobs a server takes at once. A batch takes as long as its first job would alone.
    /// Call it before the first job arrives.
    ///
    /// # Errors
    /// If `batch_size` is zero, or above one with an order that preempts.
    pub fn configure(&mut self, order: Order, batch_size: usize) -> Result<(), String> {
        let expected = match (order, batch_size) {
            (_, 0) => Some("at least 1"),
            (Order::ProcessorSharing, 2..) => Some("1, as no job waits with processor sharing"),
            (Order::ShortestRemaining, 2..) => Some("1, as a batch cannot be preempted"),
            _ => None,
        };
        if let Some(expected) = expected {
            return Err(format!("batch_size is {batch_size}: expected {expected}"));
        }
        self.order = order;
        self.batch_size = batch_size;
        Ok(())
    }

    /// Returns the order of service.
    pub fn order(&self) -> Order {
        self.order
    }

    /// Returns the largest number of jobs that a server takes at once.
    pub(crate) fn batch_size(&self) -> usize {
        self.batch_size
    }

    /// Returns the jobs that have not started, the next one first. It may have to copy a long queue that has changed in the middle, unlike
    /// [`queue_length`](Self::queue_length).
    pub fn waiting(&self) -> &VecDeque<J> {
        self.waiting.list()
    }

    /// Returns the number of jobs that wait or are served.
    pub fn jobs(&self) -> usize {
        self.waiting.len() + self.serving.len()
    }

    /// Returns the number of busy servers.
    pub fn busy(&self) -> usize {
        self.busy + self.ends.len().min(self.servers)
    }

    /// Returns the number of jobs that wait, to start or to resume. With processor sharing, it is the number beyond one for each server.
    pub fn queue_length(&self) -> usize {
        self.waiting.len() + self.preempted.len() + self.ends.len().saturating_sub(self.servers)
    }

    /// Returns whether one more job would make the queue longer than `max`.
    pub fn is_queue_full(&self, max: usize) -> bool {
        self.busy() == self.servers && self.queue_length() >= max
    }

    /// Accounts for the service up to now. Call it before each change. Only an order that preempts reads the `clock`, which is
    /// [`work_clock`](crate::process::Context::work_clock) so that a pause serves nobody.
    #[inline]
    pub fn advance(&mut self, clock: impl FnOnce() -> Time) {
        if self.order.preempts() {
            let now = clock();
            let elapsed = u128::from(nanoseconds_of(now.since(self.now)));
            self.attained += (elapsed * self.busy() as u128 / self.ends.len().max(1) as u128) as u64;
            self.now = now;
        }
    }

    /// Adds a job to the queue. Its `work` can be left open until it starts, unless the order is [by size](Order::is_by_size).
    #[inline]
    pub fn arrive(&mut self, job: J, class: u32, work: Option<Duration>) {
        let rank = match self.order {
            order if order.is_by_size() => work.map_or(0, nanoseconds_of),
            Order::Priority => class.into(),
            _ => 0,
        };
        self.latest.joining = 0;
        self.waiting.insert(job, Demand { rank, work }, self.order == Order::LastCome);
    }

    /// Returns the job that can start now.
    #[inline]
    pub fn upcoming(&self) -> Option<J> {
        if self.order == Order::ShortestRemaining && self.ends.len() == self.servers {
            let (job, demand) = self.waiting.entries().next()?;
            let (last_end, _) = self.ends.last()?;
            return if self.attained + demand.rank < *last_end { Some(*job) } else { None };
        }
        if self.busy < self.servers || self.latest.joining > 0 { self.waiting.first() } else { None }
    }

    /// Starts the upcoming job, and returns it with its work. Call it until it returns `None`. It takes open work from `sample`, and drops
    /// copies of the jobs that are being served.
    #[inline]
    pub fn start(&mut self, sample: impl FnOnce() -> Duration) -> Option<(J, Duration)> {
        let (job, demand) = loop {
            let job = self.upcoming()?;
            let demand = self.waiting.pop()?;
            if !self.serving.contains_key(&job) {
                break (job, demand);
            }
        };

        if self.latest.joining > 0 {
            self.latest.joining -= 1;
            *self.companions.entry(self.latest.number).or_default() += 1;
            self.serving.insert(job, self.latest.number);
            return Some((job, self.latest.work));
        }

        let work = demand.work.unwrap_or_else(sample);
        if self.order.preempts() {
            self.preempt();
            self.run(job, nanoseconds_of(work));
            return Some((job, work));
        }

        // Without batches, a counter would only multiply the states of a search.
        if self.batch_size > 1 {
            let joining = self.waiting.len().min(self.batch_size - 1);
            self.latest = Batch { number: self.latest.number + 1, joining, work };
        }
        self.busy += 1;
        self.serving.insert(job, self.latest.number);
        Some((job, work))
    }

    fn run(&mut self, job: J, remaining: u64) {
        let end = self.attained + remaining;
        self.ends.insert((end, job));
        self.serving.insert(job, end);
    }

    /// Frees a server for a shorter job, if all are busy.
    fn preempt(&mut self) {
        if self.order == Order::ShortestRemaining
            && self.ends.len() == self.servers
            && let Some((end, job)) = self.ends.pop_last()
        {
            let remaining = end - self.attained;
            self.preempted.insert((remaining, job));
            self.serving.insert(job, remaining);
        }
    }

    /// Ends the service of a job, and returns whether it was in service.
    fn stop(&mut self, job: J, end: u64) -> bool {
        let was_running = self.ends.remove(&(end, job));
        // If a job that has not started is shorter still, it preempts this one before any time passes.
        if was_running && let Some((remaining, next)) = self.preempted.pop_first() {
            self.run(next, remaining);
        }
        was_running
    }

    /// If the order preempts, returns the job that finishes next, and the time until then.
    #[inline]
    pub fn next_to_finish(&self) -> Option<(J, Duration)> {
        let &(end, job) = self.ends.first()?;
        let left = u128::from(end.saturating_sub(self.attained));
        let time = (left * self.ends.len() as u128).div_ceil(self.busy() as u128);
        Some((job, Duration::from_nanos(time as u64)))
    }

    /// Returns whether the work of a job is done, when its timer has expired. Other jobs can have delayed it since.
    ///
    /// The job keeps its server until it [leaves](Self::leave), unless the order preempts.
    #[inline]
    pub fn finish(&mut self, job: J) -> bool {
        if !self.order.preempts() {
            return true;
        }
        let Some(&end) = self.serving.get(&job) else { return false };
        end <= self.attained && self.stop(job, end)
    }

    /// Removes a job that has started, finished or not. Returns whether there was one.
    #[inline]
    pub fn leave(&mut self, job: J) -> bool {
        let Some(key) = self.serving.remove(&job) else { return false };
        if self.order.preempts() {
            self.preempted.remove(&(key, job));
            self.stop(job, key);
            return true;
        }

        match self.companions.get_mut(&key) {
            None => self.busy -= 1,
            Some(1) => _ = self.companions.remove(&key),
            Some(more) => *more -= 1,
        }
        true
    }

    /// Removes a job from the queue, and returns whether it was there. Of several copies, it removes the next one.
    pub fn withdraw(&mut self, job: J) -> bool {
        self.waiting.remove(job)
    }
}

//! The workers of servers, and the requests that wait for one.

use super::runtime::{Action, Kind, Place, Runtime, Waiting, Workers};
use crate::protocol::effect::Other;
use std::collections::VecDeque;
use std::task::{Context, Waker};

impl Runtime {
    /// Adds a pool of workers, and returns its number.
    pub(super) fn add_workers(&mut self, count: usize) -> usize {
        self.pools.push(Workers { idle: count, queue: VecDeque::new() });
        self.report_queue_length();
        self.pools.len() - 1
    }

    /// Returns whether one more request would make the queue longer than `max`.
    pub(super) fn is_queue_full(&self, pool: usize, max: usize) -> bool {
        self.pools[pool].idle == 0 && self.pools[pool].queue.len() >= max
    }

    /// Takes an idle worker, or returns the wait for one.
    pub(super) fn take_worker(&mut self, pool: usize, at: Place) -> Option<Waiting> {
        if self.pools[pool].idle > 0 {
            self.pools[pool].idle -= 1;
            return None;
        }

        let mut waiting = Waiting::default();
        let wait = self.wait(&mut waiting, Kind::Worker, at, &Context::from_waker(Waker::noop()));
        self.pools[pool].queue.push_back(wait);
        self.report_queue_length();
        Some(waiting)
    }

    /// Passes a worker on to the next request. Only a crash drops the task of a request, so all in the queue still wait.
    pub(super) fn release_worker(&mut self, pool: usize) {
        match self.pools[pool].queue.pop_front() {
            Some(wait) => {
                self.finish(wait, None);
                self.report_queue_length();
            }
            None => self.pools[pool].idle += 1,
        }
    }

    fn report_queue_length(&mut self) {
        if self.forecast.is_observed {
            let value = self.pools.iter().map(|pool| pool.queue.len() as u64).sum();
            self.actions.push(Action::Other(Box::new(Other::Gauge { name: "queue length", value })));
        }
    }
}

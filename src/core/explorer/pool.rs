//! A thread pool that lasts as long as a search.
//!
//! Starting and joining a thread takes as long as expanding 500 states, and a search would do so hundreds of times.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::mpsc::{Receiver, RecvError, Sender, channel};
use std::thread::{Scope, yield_now};

/// How often a thread polls before it blocks. Waking a blocked thread takes longer than most waits.
const POLLS: usize = 1 << 10;

type Job<'scope> = Box<dyn FnOnce() + Send + 'scope>;

/// A pool of threads, each with its own queue.
pub(super) struct ThreadPool<'scope, 'env> {
    scope: &'scope Scope<'scope, 'env>,
    queues: Vec<Sender<Job<'scope>>>,
}

impl<'scope, 'env> ThreadPool<'scope, 'env> {
    /// Creates an empty pool; threads start on demand.
    pub(super) fn new(scope: &'scope Scope<'scope, 'env>) -> Self {
        ThreadPool { scope, queues: Vec::new() }
    }

    /// Runs each job on a thread of its own, and the last one on this thread. Returns their results in order.
    pub(super) fn run<R, J>(&mut self, jobs: impl IntoIterator<Item = J>) -> Vec<R>
    where
        R: Send + 'scope,
        J: FnOnce() -> R + Send + 'scope,
    {
        let mut jobs: Vec<J> = jobs.into_iter().collect();
        let Some(last) = jobs.pop() else { return Vec::new() };
        while self.queues.len() < jobs.len() {
            let (queue, own) = channel::<Job<'scope>>();
            self.scope.spawn(move || {
                while let Ok(job) = receive(&own) {
                    job();
                }
            });
            self.queues.push(queue);
        }
        let submit = |(job, queue): (J, &Sender<Job<'scope>>)| {
            let (sender, result) = channel();
            let job = move || drop(sender.send(catch_unwind(AssertUnwindSafe(job))));
            queue.send(Box::new(job)).expect("the thread waits for jobs");
            result
        };
        let submitted: Vec<_> = jobs.into_iter().zip(&self.queues).map(submit).collect();
        let last = last();
        let results = submitted.into_iter().map(|result| receive(&result).expect("the job sends its result"));
        results.map(|result| result.unwrap_or_else(|panic| resume_unwind(panic))).chain([last]).collect()
    }
}

fn receive<T>(from: &Receiver<T>) -> Result<T, RecvError> {
    for _ in 0..POLLS {
        if let Ok(value) = from.try_recv() {
            return Ok(value);
        }
        yield_now();
    }
    from.recv()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_come_in_the_order_of_jobs_and_a_panic_is_passed_on() {
        let panic = std::thread::scope(|scope| {
            let mut pool = ThreadPool::new(scope);
            let job = |number: usize| move || number * number;
            let mut squares = |count| pool.run((0..count).map(job));
            assert_eq!((squares(3), squares(0), squares(1)), (vec![0, 1, 4], vec![], vec![0]));
            assert_eq!(squares(5), vec![0, 1, 4, 9, 16]);
            let job = |number: usize| move || assert!(number != 1, "the second job panics");
            catch_unwind(AssertUnwindSafe(|| pool.run((0..3).map(job)))).expect_err("a panic")
        });
        assert_eq!(panic.downcast_ref(), Some(&"the second job panics"));
    }
}

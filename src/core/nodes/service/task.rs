//! Concurrency within an async node: spawned tasks, and two futures at once. The combinators of the crate `futures` work as well.

use super::runtime::{Kind, Place, Waiting, with};
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};

/// A task that was [spawned](super::Node::spawn). Await it to get its output. Dropping the handle lets the task run on.
#[derive(Debug)]
pub struct Task<T> {
    number: usize,
    progress: Arc<Mutex<Progress<T>>>,
    at: Place,
    waiting: Waiting,
}

#[derive(Debug)]
enum Progress<T> {
    Running,
    /// The output, until it is taken.
    Ended(Option<T>),
}

impl<T: Send + 'static> Task<T> {
    #[track_caller]
    pub(super) fn spawn(future: impl Future<Output = T> + Send + 'static, at: Place) -> Self {
        let progress = Arc::new(Mutex::new(Progress::Running));
        let shared = progress.clone();
        let future = Box::pin(async move {
            let output = future.await;
            *shared.lock().unwrap_or_else(PoisonError::into_inner) = Progress::Ended(Some(output));
        });
        Task { number: with(|runtime| runtime.spawn(future, at)), progress, at, waiting: Waiting::default() }
    }

    /// Drops the task where it waits, unless it has ended.
    #[track_caller]
    pub fn abort(self) {
        if let Progress::Running = *self.progress.lock().unwrap_or_else(PoisonError::into_inner) {
            with(|runtime| {
                runtime.tasks.get_mut(self.number).into_iter().for_each(|task| task.is_aborted = true);
                runtime.schedule(self.number);
            });
        }
    }
}

impl<T> Future for Task<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<T> {
        let Task { number, progress, at, waiting } = &mut *self;
        if let Progress::Ended(output) = &mut *progress.lock().unwrap_or_else(PoisonError::into_inner) {
            *waiting = Waiting::default();
            with(|runtime| runtime.checkpoint = None);
            return Poll::Ready(output.take().expect("a task is awaited only once"));
        }
        with(|runtime| {
            let wait = runtime.wait(waiting, Kind::Join(*number), at, cx);
            runtime.tasks.get_mut(*number).into_iter().for_each(|task| task.joiner = Some(wait));
        });
        Poll::Pending
    }
}

/// Returns the output of the future that ends first, and drops the other one. If both can end, `a` does.
pub async fn select<T>(a: impl Future<Output = T>, b: impl Future<Output = T>) -> T {
    let (mut a, mut b) = (pin!(a), pin!(b));
    poll_fn(|cx| match a.as_mut().poll(cx) {
        Poll::Pending => b.as_mut().poll(cx),
        ready => ready,
    })
    .await
}

/// Runs two futures concurrently in one task, and returns both outputs.
pub async fn join<A, B>(a: impl Future<Output = A>, b: impl Future<Output = B>) -> (A, B) {
    let (mut a, mut b, mut outputs) = (pin!(a), pin!(b), (None, None));
    poll_fn(|cx| {
        if outputs.0.is_none()
            && let Poll::Ready(output) = a.as_mut().poll(cx)
        {
            outputs.0 = Some(output);
        }
        if outputs.1.is_none()
            && let Poll::Ready(output) = b.as_mut().poll(cx)
        {
            outputs.1 = Some(output);
        }
        let both = outputs.0.take_if(|_| outputs.1.is_some()).and_then(|a| Some((a, outputs.1.take()?)));
        both.map_or(Poll::Pending, Poll::Ready)
    })
    .await
}

//! [`Task`]: the handle of a spawned task.

use super::runtime::{Kind, Place, Waiting, with};
use std::pin::Pin;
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

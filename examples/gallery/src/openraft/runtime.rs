//! An asynchronous runtime for `openraft`, on the simulator's clock and timers. Each node has tasks of its own, which run in one
//! thread, in the order in which they are woken.

use netsplit::simulation::time::Time;
use openraft::async_runtime::{AsyncRuntime, TokioOneShotSender};
use rand::rngs::SmallRng;
use rand::{RngCore, SeedableRng};
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::future::Future;
use std::ops::{Add, AddAssign, Sub, SubAssign};
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;
use tokio::sync::oneshot;

type Task = Pin<Box<dyn Future<Output = ()> + Send>>;

/// What tasks of the current node see. `openraft` asks for it by functions without a receiver.
#[derive(Default)]
struct Surroundings {
    now: Time,
    random: Option<SmallRng>,
    spawned: Vec<Task>,
    /// The wakers of sleeping tasks, by time and number.
    sleeping: BTreeMap<(Time, u64), Waker>,
    sleeps: u64,
}

thread_local! {
    static CURRENT: RefCell<Surroundings> = RefCell::default();
}

fn current<T>(ask: impl FnOnce(&mut Surroundings) -> T) -> T {
    CURRENT.with_borrow_mut(ask)
}

/// The tasks of a node.
pub struct Tasks {
    surroundings: Surroundings,
    tasks: BTreeMap<u64, Task>,
    started: u64,
    woken: Arc<Mutex<VecDeque<u64>>>,
}

struct TaskWaker {
    task: u64,
    woken: Arc<Mutex<VecDeque<u64>>>,
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.woken.lock().expect("no task panics").push_back(self.task);
    }
}

impl Tasks {
    pub fn new(seed: u64) -> Self {
        let surroundings =
            Surroundings { random: Some(SmallRng::seed_from_u64(seed)), ..Surroundings::default() };
        Tasks { surroundings, tasks: BTreeMap::new(), started: 0, woken: Arc::default() }
    }

    pub fn spawn(&mut self, future: impl Future<Output = ()> + Send + 'static) {
        self.surroundings.spawned.push(Box::pin(future));
    }

    /// Runs all tasks that can go on at this time. Returns when the next one wakes by itself.
    pub fn run(&mut self, now: Time) -> Option<Time> {
        self.surroundings.now = now;
        current(|current| std::mem::swap(current, &mut self.surroundings));
        while let Some(entry) = current(|current| {
            current.sleeping.first_entry().filter(|entry| entry.key().0 <= now).map(|entry| entry.remove())
        }) {
            entry.wake();
        }
        loop {
            for task in current(|current| std::mem::take(&mut current.spawned)) {
                self.started += 1;
                self.tasks.insert(self.started, task);
                self.woken.lock().expect("no task panics").push_back(self.started);
            }
            let Some(number) = self.woken.lock().expect("no task panics").pop_front() else { break };
            let Some(task) = self.tasks.get_mut(&number) else { continue };
            let waker = Waker::from(Arc::new(TaskWaker { task: number, woken: self.woken.clone() }));
            if task.as_mut().poll(&mut Context::from_waker(&waker)).is_ready() {
                self.tasks.remove(&number);
            }
        }
        current(|current| std::mem::swap(current, &mut self.surroundings));
        self.surroundings.sleeping.first_key_value().map(|((time, _), _)| *time)
    }
}

/// Ends at a time.
pub struct Sleep {
    until: Time,
    number: Option<u64>,
}

impl Future for Sleep {
    type Output = ();
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        current(|current| {
            if current.now >= self.until {
                return Poll::Ready(());
            }
            let number = *self.number.get_or_insert_with(|| {
                current.sleeps += 1;
                current.sleeps
            });
            current.sleeping.insert((self.until, number), context.waker().clone());
            Poll::Pending
        })
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        if let Some(number) = self.number {
            // A waker that is dropped must not find the surroundings in use.
            let _waker = current(|current| current.sleeping.remove(&(self.until, number)));
        }
    }
}

/// Ends when a future ends, or at a time.
pub struct Timeout<F> {
    future: Pin<Box<F>>,
    sleep: Sleep,
}

#[derive(Debug)]
pub struct TimedOut;

impl fmt::Display for TimedOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("timed out")
    }
}

impl<F: Future> Future for Timeout<F> {
    type Output = Result<F::Output, TimedOut>;
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        match self.future.as_mut().poll(context) {
            Poll::Ready(output) => Poll::Ready(Ok(output)),
            Poll::Pending => Pin::new(&mut self.sleep).poll(context).map(|()| Err(TimedOut)),
        }
    }
}

/// A moment on the simulator's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment(Duration);

impl Add<Duration> for Moment {
    type Output = Moment;
    fn add(self, span: Duration) -> Moment {
        Moment(self.0 + span)
    }
}
impl AddAssign<Duration> for Moment {
    fn add_assign(&mut self, span: Duration) {
        self.0 += span;
    }
}
impl Sub<Duration> for Moment {
    type Output = Moment;
    fn sub(self, span: Duration) -> Moment {
        Moment(self.0 - span)
    }
}
impl SubAssign<Duration> for Moment {
    fn sub_assign(&mut self, span: Duration) {
        self.0 -= span;
    }
}
impl Sub for Moment {
    type Output = Duration;
    fn sub(self, other: Moment) -> Duration {
        self.0.saturating_sub(other.0)
    }
}

impl openraft::Instant for Moment {
    fn now() -> Self {
        // The clock starts late enough for moments before the start of the run.
        Moment(Duration::from_secs(1_000_000) + (current(|current| current.now) - Time::ZERO))
    }
}

/// The runtime as `openraft` sees it.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Runtime;

impl AsyncRuntime for Runtime {
    type JoinError = oneshot::error::RecvError;
    type JoinHandle<T: Send + 'static> = oneshot::Receiver<T>;
    type Sleep = Sleep;
    type Instant = Moment;
    type TimeoutError = TimedOut;
    type Timeout<R, F: Future<Output = R> + Send> = Timeout<F>;
    type ThreadLocalRng = SmallRng;
    type OneshotSender<T: Send> = TokioOneShotSender<T>;
    type OneshotReceiverError = oneshot::error::RecvError;
    type OneshotReceiver<T: Send> = oneshot::Receiver<T>;

    fn spawn<T: Future<Output: Send + 'static> + Send + 'static>(future: T) -> oneshot::Receiver<T::Output> {
        let (sender, receiver) = oneshot::channel();
        let task = async {
            // Nobody may wait for it.
            let _ = sender.send(future.await);
        };
        current(|current| current.spawned.push(Box::pin(task)));
        receiver
    }
    fn sleep(span: Duration) -> Sleep {
        Sleep { until: current(|current| current.now) + span, number: None }
    }
    fn sleep_until(moment: Moment) -> Sleep {
        Self::sleep(moment - <Moment as openraft::Instant>::now())
    }
    fn timeout<R, F: Future<Output = R> + Send>(span: Duration, future: F) -> Timeout<F> {
        Timeout { future: Box::pin(future), sleep: Self::sleep(span) }
    }
    fn timeout_at<R, F: Future<Output = R> + Send>(moment: Moment, future: F) -> Timeout<F> {
        Timeout { future: Box::pin(future), sleep: Self::sleep_until(moment) }
    }
    fn is_panic(_: &Self::JoinError) -> bool {
        false
    }
    fn thread_rng() -> SmallRng {
        let seed = current(|current| current.random.as_mut().map_or(0, SmallRng::next_u64));
        SmallRng::seed_from_u64(seed)
    }
    fn oneshot<T: Send>() -> (TokioOneShotSender<T>, oneshot::Receiver<T>) {
        let (sender, receiver) = oneshot::channel();
        (TokioOneShotSender(sender), receiver)
    }
}

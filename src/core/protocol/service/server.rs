//! [`Server`]: answers the requests of one type, within a capacity.

use super::node::{Node, poll_message, send, timer};
use super::runtime::{Kind, Place, Receiving, Waiting, with};
use crate::base::distribution::Distribution;
use crate::protocol::exchange::{Answer, Call, Request};
use crate::protocol::value::Value;
use std::fmt;
use std::future::poll_fn;
use std::panic::Location;
use std::pin::Pin;
use std::task::{Context, Poll};

/// A future that answers requests of type `R` for ever, each in a task of its own. [`Node::server`] creates it.
///
/// By default, it handles any number of requests at once, and takes no time. This one has a capacity:
///
/// ```
/// use netsplit::{prelude::*, service::*};
///
/// #[derive(Clone, Debug, Hash)]
/// struct Render;
/// impl Request for Render {
///     type Response = Result<(), &'static str>;
///     fn is_failure(response: &Self::Response) -> bool {
///         response.is_err()
///     }
/// }
///
/// async fn web(node: Node) {
///     node.server(async |Render| Ok(())).workers(1).service_time(milliseconds(50)).queue(0, Err("busy")).await
/// }
///
/// let mut sim = Simulation::new(1);
/// let web = sim.add("web", Async::new(web));
/// let results = sim.run_client("user", move |node| join(node.call(web, Render), node.call(web, Render)));
/// assert_eq!(results, (Ok(Ok(())), Ok(Err("busy"))));
/// ```
#[must_use = "a server does nothing until it is awaited or spawned"]
pub struct Server<R: Request, H> {
    handler: H,
    /// The number of its pool in the runtime.
    workers: Option<usize>,
    service_time: Option<Distribution>,
    /// The max length of the queue, and the response beyond it.
    limit: Option<(usize, R::Response)>,
    at: Place,
    receiving: Receiving,
    /// The checkpoint of its task at the first poll.
    checkpoint: Option<Option<Place>>,
}

/// An async function from a request to its response, which can be cloned into a task. All such functions and closures implement it.
// `AsyncFn` cannot require a future that is `Send`, and a direct bound of `FnOnce` would keep plain closures from being `AsyncFn`.
pub trait Handler<R: Request>: Clone + Send + 'static {
    /// Calls the function.
    fn handle(self, request: R) -> impl Future<Output = R::Response> + Send;
}

impl<R: Request, H, F> Handler<R> for H
where
    H: FnOnce(R) -> F + Clone + Send + 'static,
    F: Future<Output = R::Response> + Send + 'static,
{
    fn handle(self, request: R) -> impl Future<Output = R::Response> + Send {
        self(request)
    }
}

impl<S: Value> Node<S> {
    /// Answers requests of type `R` for ever: `node.server(async move |Get(key)| ..).await`. See [`Server`] to limit its capacity.
    ///
    /// Requests run concurrently, so the handler cannot change or move the variables that it captures. Keep what changes in the
    /// [state](Self::state), or in an `Arc<Mutex<_>>` that the node's function creates.
    ///
    /// ```compile_fail,E0596
    /// # use netsplit::service::*;
    /// # #[derive(Clone, Debug, Hash)]
    /// # struct Charge(u64);
    /// # impl Request for Charge {
    /// #     type Response = ();
    /// # }
    /// async fn bank(node: Node) {
    ///     let mut charged = Vec::new();
    ///     node.server(async move |Charge(order)| charged.push(order)).await
    /// }
    /// ```
    ///
    /// To see the ids of calls, [receive](Self::recv) a [`Call`] and [`reply`](Self::reply). A [checkpoint](Self::checkpoint) right
    /// before this future holds between all requests.
    #[track_caller]
    pub fn server<R: Request, H>(self, handler: H) -> Server<R, H>
    where
        // `AsyncFn` and `Sync` rule out state in a clone.
        H: AsyncFn(R) -> R::Response + Sync + Handler<R>,
    {
        Server::new(handler)
    }

    #[doc(hidden)]
    #[deprecated(
        note = "use `server`: `serve` gives each request a copy of what the handler captures, so changes to it are lost"
    )]
    #[track_caller]
    pub fn serve<R: Request, F>(
        self,
        handler: impl FnOnce(R) -> F + Clone + Send + 'static,
    ) -> impl Future<Output = ()> + Send
    where
        F: Future<Output = R::Response> + Send + 'static,
    {
        Server::<R, _>::new(handler)
    }
}

impl<R: Request, H> Server<R, H> {
    #[track_caller]
    fn new(handler: H) -> Self {
        Server {
            handler,
            workers: None,
            service_time: None,
            limit: None,
            at: Location::caller(),
            receiving: Receiving::default(),
            checkpoint: None,
        }
    }

    /// Handles at most `count` requests at once. The others wait in the order of their arrival, also after their caller has given up.
    ///
    /// A request keeps its worker until the handler returns. The gauge `queue length` counts the waiting requests of the node.
    ///
    /// # Panics
    /// Panics if `count` is zero.
    #[track_caller]
    pub fn workers(mut self, count: usize) -> Self {
        assert!(count > 0, "workers is 0: expected at least 1");
        self.workers = Some(with(|runtime| runtime.add_workers(count)));
        self
    }

    /// Shares the [workers](Self::workers) and the queue of another server of this node.
    ///
    /// # Panics
    /// Panics if `other` has no workers.
    #[track_caller]
    pub fn workers_of<Q: Request, G>(mut self, other: &Server<Q, G>) -> Self {
        assert!(other.workers.is_some(), "workers_of: call `workers` on the other server first");
        self.workers = other.workers;
        self
    }

    /// Sets the time that a worker spends on each request before it calls the handler.
    pub fn service_time(mut self, time: impl Into<Distribution>) -> Self {
        self.service_time = Some(time.into());
        self
    }

    /// Lets at most `length` requests wait for a [worker](Self::workers), and answers further ones at once with `rejection`.
    ///
    /// # Panics
    /// Panics unless `rejection` is a [failure](Request::is_failure), since figures would count it as served.
    #[track_caller]
    pub fn queue(mut self, length: usize, rejection: R::Response) -> Self {
        assert!(
            R::is_failure(&rejection) || R::is_unknown(&rejection),
            "queue: {rejection:?} would count as a success; make `Request::is_failure` return true for it"
        );
        self.limit = Some((length, rejection));
        self
    }

    /// Returns the response for a request that arrives now, if the queue is full.
    fn rejection(&self) -> Option<R::Response> {
        let (length, rejection) = self.limit.as_ref()?;
        let Some(workers) = self.workers else {
            panic!("the server at {} has a `queue`, but no `workers` to wait for", self.at)
        };
        with(|runtime| runtime.is_queue_full(workers, *length)).then(|| rejection.clone())
    }
}

impl<R: Request, H: Handler<R>> Server<R, H> {
    fn accept(&self, Call { id, request }: Call<R>) {
        if let Some(rejection) = self.rejection() {
            return send(id.client, Answer::message(id, rejection));
        }

        // The request queues here, since the seed decides the order in which tasks begin.
        let (at, workers, handler) = (self.at, self.workers, self.handler.clone());
        let queued = workers.and_then(|workers| with(|runtime| runtime.take_worker(workers, at)));
        let service_time = self.service_time.as_ref().map(|time| Node::<()>::new().sample(time));

        let task = Box::pin(async move {
            if let Some(queued) = queued {
                await_worker(queued, at).await;
            }
            if let Some(time) = service_time {
                timer(Kind::Sleep, time, at).await;
            }

            send(id.client, Answer::message(id, handler.handle(request).await));
            if let Some(workers) = workers {
                with(|runtime| runtime.release_worker(workers));
            }
        });
        with(|runtime| runtime.spawn(task, at));
    }
}

async fn await_worker(mut queued: Waiting, at: Place) {
    poll_fn(|cx| with(|runtime| runtime.poll(&mut queued, (Kind::Worker, at), cx, &mut |_, _| {}))).await;
}

impl<R: Request, H: Handler<R>> Future for Server<R, H> {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let at = self.at;
        let checkpoint = *self.checkpoint.get_or_insert_with(|| {
            with(|runtime| {
                runtime.is_endless |= runtime.current == 0;
                runtime.checkpoint
            })
        });

        while let Poll::Ready((_, call)) = poll_message(&mut self.receiving, at, None, cx) {
            self.accept(call);
            with(|runtime| runtime.checkpoint = checkpoint);
        }
        Poll::Pending
    }
}

/// No field is pinned.
impl<R: Request, H> Unpin for Server<R, H> {}

impl<R: Request, H> fmt::Debug for Server<R, H> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server").field("at", &format_args!("{}", self.at)).finish_non_exhaustive()
    }
}

//! [`Server`]: answers the requests of one type, within a capacity.

use super::node::{Node, poll_message, send, timer};
use super::runtime::{BoxFuture, Place, Purpose, Receiving, with};
use super::workers::with_worker;
use crate::base::distribution::Distribution;
use crate::nodes::exchange::{Answer, Call, Request};
use crate::nodes::station::Order;
use crate::nodes::value::Value;
use std::fmt;
use std::panic::Location;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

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
pub struct Server<R: Request> {
    // As a type parameter, an async closure crashes incremental builds with rustc 1.95.
    handler: Box<dyn Fn(Call<R>) -> BoxFuture + Send>,
    /// The number of its pool in the runtime.
    workers: Option<usize>,
    service_time: Option<Distribution>,
    class: fn(&R) -> u32,
    /// The max length of the queue, and the response beyond it.
    limit: Option<(usize, R::Response)>,
    at: Place,
    receiving: Receiving,
    /// The checkpoint of its task at the first poll.
    checkpoint: Option<Option<Place>>,
}

impl<S: Value> Node<S> {
    /// Answers requests of type `R` for ever: `node.server(async move |Get(key)| ..).await`. See [`Server`] to limit its capacity.
    ///
    /// Requests run concurrently, so the handler is an async closure that cannot change or move the variables that it captures. Keep what changes in the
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
    pub fn server<R: Request, H, F>(self, handler: H) -> Server<R>
    where
        // `AsyncFn` and `Sync` rule out state in a clone. Only `FnOnce` can name the future. Compile errors quote the next line.
        H: AsyncFn(R) -> R::Response, // Write `async move |request| ..`, and keep state in `node.state`.
        H: FnOnce(R) -> F + Clone + Send + Sync + 'static,
        F: Future<Output = R::Response> + Send + 'static,
    {
        Server::new(handler)
    }
}

impl<R: Request> Server<R> {
    #[track_caller]
    fn new<F>(handler: impl FnOnce(R) -> F + Clone + Send + 'static) -> Self
    where
        F: Future<Output = R::Response> + Send + 'static,
    {
        let answer = move |Call { id, request }| -> BoxFuture {
            let handler = handler.clone();
            Box::pin(async move { send(id.client, Answer::message(id, handler(request).await)) })
        };
        Server {
            handler: Box::new(answer),
            workers: None,
            service_time: None,
            class: |_| 0,
            limit: None,
            at: Location::caller(),
            receiving: Receiving::default(),
            checkpoint: None,
        }
    }

    /// Handles at most `count` requests at once. The others wait for their [turn](Self::order), also after their caller has given up.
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
    pub fn workers_of<Q: Request>(mut self, other: &Server<Q>) -> Self {
        assert!(other.workers.is_some(), "workers_of: call `workers` on the other server first");
        self.workers = other.workers;
        self
    }

    /// Sets the order in which the [workers](Self::workers) serve requests. By default, the first to come is the first to be served.
    /// The orders by size and processor sharing go by the [service time](Self::service_time).
    ///
    /// # Panics
    /// Panics if the server has no workers yet, or if an order that preempts meets batches.
    #[track_caller]
    pub fn order(self, order: Order) -> Self {
        self.configure(Some(order), None)
    }

    /// Serves requests by [priority](Order::Priority): those of the lowest `class` first.
    ///
    /// # Panics
    /// Panics if the server has no workers yet.
    #[track_caller]
    pub fn priority(self, class: fn(&R) -> u32) -> Self {
        Server { class, ..self }.order(Order::Priority)
    }

    /// Lets a worker take up to `size` waiting requests at once. They share one [service time](Self::service_time).
    ///
    /// # Panics
    /// Panics if the server has no workers yet, if `size` is zero, or with an order that preempts.
    #[track_caller]
    pub fn batches(self, size: usize) -> Self {
        self.configure(None, Some(size))
    }

    #[track_caller]
    fn configure(self, order: Option<Order>, batch_size: Option<usize>) -> Self {
        let Some(workers) = self.workers else {
            panic!("no request waits at this server: call `workers` first")
        };
        let configured = with(|runtime| {
            let station = &mut runtime.pools[workers].station;
            station.configure(order.unwrap_or(station.order()), batch_size.unwrap_or(station.batch_size()))
        });
        if let Err(error) = configured {
            panic!("{error}");
        }
        self
    }

    /// Sets the time that a worker spends on each request before it calls the handler. It is [work](Node::work), which a pause suspends.
    pub fn service_time(mut self, time: impl Into<Distribution>) -> Self {
        self.service_time = Some(time.into());
        self
    }

    /// Lets at most `length` requests wait for a [worker](Self::workers), and answers further ones at once with `rejection`.
    ///
    /// # Panics
    /// Panics unless `rejection` is a [failure](Request::is_failure) or [unknown](Request::is_unknown), since figures would count it
    /// as served. The first request panics if there are no workers.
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
        with(|runtime| runtime.pools[workers].station.is_queue_full(*length)).then(|| rejection.clone())
    }

    fn accept(&self, call: Call<R>) {
        if let Some(rejection) = self.rejection() {
            return send(call.id.client, Answer::message(call.id, rejection));
        }

        let class = (self.class)(&call.request);
        let task = (self.handler)(call);
        let work = self.service_time.as_ref().map(|time| Node::<()>::new().sample(time));
        let task = match (self.workers, work) {
            (Some(workers), _) => with_worker(workers, class, work, task, self.at),
            (None, Some(work)) => after(work, task, self.at),
            (None, None) => task,
        };
        with(|runtime| runtime.spawn(task, self.at));
    }
}

fn after(time: Duration, task: BoxFuture, at: Place) -> BoxFuture {
    Box::pin(async move {
        timer(Purpose::Work, time, at).await;
        task.await;
    })
}

impl<R: Request> Future for Server<R> {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let at = self.at;
        let checkpoint = *self.checkpoint.get_or_insert_with(|| {
            with(|runtime| {
                runtime.is_serving |= runtime.current == 0;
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
impl<R: Request> Unpin for Server<R> {}

impl<R: Request> fmt::Debug for Server<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server").field("at", &format_args!("{}", self.at)).finish_non_exhaustive()
    }
}

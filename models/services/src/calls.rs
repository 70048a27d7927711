//! Services that call one another, with timeouts, retries, hedging, circuit breakers and load shedding.
//!
//! A client asks the *frontend*, which asks other services before it answers. A service has a number of *threads*. A
//! request takes one until its response is sent, also while it waits for other services. The requests that find no free
//! thread wait in the *backlog*, and are refused when that is full (*load shedding*). Any [order](netsplit::process::station::Order) can serve the backlog. With
//! priorities, first attempts come before retries. With an order that preempts, all requests compete for as many processors as there are threads.
//!
//! ```text
//! client          frontend         service-0
//!   | Request        |                |
//!   |--------------->| Request        |
//!   |                |--------------->| (in the backlog)
//!   |                | (timeout)     |
//!   |                | Cancel         |
//!   |                |--------------->|
//!   |                | Request        |
//!   |                |--------------->| (works)
//!   |       Response |       Response |
//!   |<---------------|<---------------|
//! ```
//!
//! Services call through a [`Stub`], which decides when to try again and when to give up. It follows gRPC's proposal A6
//! ("gRPC Retry Design", 2017) for retries, hedging and throttling, and Nygard ("Release It!", 2007) for the circuit
//! breaker. Unlike in A6, each attempt has a timeout of its own. Requests are idempotent: a service may work on a request twice.
//!
//! **Retries keep an overload alive.** A call whose attempts all time out sends `max_attempts` requests, and a service that
//! does not learn of the timeouts works on all of them. So once the backlog takes longer than the timeout, it never
//! shrinks again if rate x `max_attempts` exceeds the capacity, although the rate alone does not. Bronson et al. call this
//! a metastable failure ("Metastable Failures in Distributed Systems", HotOS 2021).
//!
//! **A request is as slow as the slowest of its calls.** If one call in a hundred is slow, 63 % of the requests that need a
//! hundred calls are (Dean and Barroso, "The Tail at Scale", CACM 2013).
//!
//! **Connections.** A service has one [TCP connection](transport) to each service that it calls, as in gRPC. A lost packet makes
//! a call late, and all later calls to that service with it. The operating system of a killed service closes its connections, so its
//! callers fail at once, and so do new calls. A service whose machine has crashed, or that is frozen or cut off, is silent: callers
//! wait for their timeout. They keep the connection, as gRPC sends no keepalive pings by default, so an outage lasts until TCP's
//! next retransmission after the cut.
//!
//! Left out: the connections of the clients to the frontend, which only generate the load; the pause of gRPC before it connects
//! again; name resolution, and several nodes for one service.

pub mod parameters;
mod stub;

use netsplit::process::sorted::LargeMap;
pub use parameters::{Calls, Cluster, Parameters, Rpc, add_cluster};
pub use stub::{Call, Ended, Stub};

use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::station::Station;
use netsplit_models_common::transport::{self, Event, Frame};
use std::collections::VecDeque;
use std::sync::Arc;

/// The messages between clients and services.
#[derive(Clone, Hash, PartialEq)]
pub enum Message {
    /// Asks for a response. The caller numbers its requests.
    Request(RequestId),
    /// The response to a request.
    Response(RequestId, StatusCode),
    /// The caller no longer waits for the response.
    Cancel(RequestId),
    /// One of the others, on a connection.
    Frame(Box<Frame<Message>>),
}

netsplit_models_common::framed!(Message: Request(id), Response(id, status), Cancel(id));

/// The outcome of a request, in gRPC's words.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum StatusCode {
    /// It was served.
    Ok,
    /// It was refused, or a service that it needs did not serve it.
    Unavailable,
    /// There was no response in time.
    DeadlineExceeded,
}

/// The timers of a service.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Ends a service's own work on a request.
    Worked(RequestId),
    /// Begins the next attempt of a call.
    Attempt(Call),
    /// Ends an attempt without a response.
    TimeOut(u64),
    /// Ends a call without a response.
    Deadline(Call),
    /// Closes the circuit breaker of this service again.
    HalfOpen(NodeId),
    /// A timer of its connections.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(Timer);

/// The gauge with the number of requests that wait for a thread.
pub const BACKLOG: &str = "backlog";

/// A service, or the frontend.
#[derive(Clone, Debug, Hash)]
pub struct Service {
    options: Arc<Parameters>,
    /// The services that it calls for each request.
    callees: Vec<NodeId>,
    backlog: Station<RequestId>,
    /// How often each request is in the backlog: the network may have copied it.
    waiting: LargeMap<RequestId, usize>,
    /// The requests that have a thread, each with the number of calls that are not over.
    threads: LargeMap<RequestId, usize>,
    stub: Stub,
}

impl Service {
    /// Creates a service that calls `callees`, all at once, for each request. It sends them plain messages, which may be lost.
    ///
    /// # Panics
    /// Panics if `order` and `batch_size` do not go together.
    pub fn new(options: Arc<Parameters>, callees: Vec<NodeId>) -> Self {
        let stub = Stub::new(options.clone(), &callees);
        let mut backlog = Station::new(if options.threads == 0 { usize::MAX } else { options.threads });
        backlog.configure(options.order, options.batch_size).expect("the parameters are valid");

        let waiting = LargeMap::new();
        let threads = LargeMap::new();
        Service { options, callees, backlog, waiting, threads, stub }
    }

    /// Lets it call over TCP, which its callees must accept. A `Service` does.
    #[must_use]
    pub fn over_tcp(mut self) -> Self {
        self.stub.connects = true;
        self
    }

    /// Returns the requests that wait for a thread.
    pub fn backlog(&self) -> &VecDeque<RequestId> {
        self.backlog.waiting()
    }

    /// Returns whether it has no request.
    pub fn is_idle(&self) -> bool {
        self.backlog.jobs() == 0
    }

    /// Refuses the request if the backlog is full.
    fn on_request(&mut self, id: RequestId, ctx: &mut Context<Self>) {
        if self.options.backlog > 0 && self.backlog.is_queue_full(self.options.backlog) {
            return self.stub.sockets.answer(id.client, Message::Response(id, StatusCode::Unavailable), ctx);
        }
        let work = self.backlog.order().is_by_size().then(|| ctx.sample(&self.options.work));
        self.backlog.arrive(id, stub::is_retry(id).into(), work);
        *self.waiting.entry(id).or_default() += 1;
        self.serve(ctx);
    }

    /// Enabled while there is a free thread and a request for it.
    fn serve(&mut self, ctx: &mut Context<Self>) {
        while let Some(id) = self.backlog.upcoming() {
            let copies = self.waiting.get_mut(&id).expect("it is in the backlog");
            *copies -= 1;
            if *copies == 0 {
                self.waiting.remove(&id);
            }
            if self.threads.contains_key(&id) {
                self.backlog.withdraw(id); // the network has copied the request
            } else if let Some((_, work)) = self.backlog.start(|| ctx.sample(&self.options.work)) {
                self.threads.insert(id, self.callees.len());
                ctx.start_work(Timer::Worked(id), work);
            }
        }
        self.time_next(ctx);
        ctx.gauge(BACKLOG, self.backlog.queue_length() as u64);
    }

    /// With an order that preempts, each change can move the end of the work on all requests.
    fn time_next(&self, ctx: &mut Context<Self>) {
        if let Some((id, after)) = self.backlog.next_to_finish() {
            ctx.start_work(Timer::Worked(id), after);
        }
    }

    /// Its own work is done. Calls all other services, or responds if it needs none.
    fn on_worked(&mut self, id: RequestId, ctx: &mut Context<Self>) {
        let is_done = self.backlog.finish(id);
        if self.backlog.upcoming().is_some() {
            self.serve(ctx);
        }
        self.time_next(ctx);
        if !is_done {
            return;
        }

        if self.callees.is_empty() {
            self.respond(id, StatusCode::Ok, ctx);
        }
        for service in self.callees.clone() {
            if self.threads.contains_key(&id) {
                let ended = self.stub.call(Call { request: id, service }, ctx);
                self.on_called(ended, ctx);
            }
        }
    }

    /// Responds when the last call of a request is over, or one has failed.
    fn on_called(&mut self, ended: Ended, ctx: &mut Context<Self>) {
        let Some((Call { request, .. }, status)) = ended else { return };
        let calls = self.threads.get_mut(&request).expect("a request has a thread until its calls are over");
        *calls -= 1;
        if *calls == 0 || status != StatusCode::Ok {
            self.respond(request, status, ctx);
        }
    }

    fn respond(&mut self, id: RequestId, status: StatusCode, ctx: &mut Context<Self>) {
        let fails = ctx.chance(self.options.error_rate.millionths() as u32, 1_000_000);
        let status = if fails { StatusCode::Unavailable } else { status };
        self.stub.sockets.answer(id.client, Message::Response(id, status), ctx);
        self.release(id, ctx);
    }

    /// Removes all copies of a request from the backlog.
    fn forget(&mut self, id: RequestId) {
        for _ in 0..self.waiting.remove(&id).unwrap_or(0) {
            self.backlog.withdraw(id);
        }
    }

    /// Frees the thread of a request, and cancels what is left of its calls.
    fn release(&mut self, id: RequestId, ctx: &mut Context<Self>) {
        if self.threads.remove(&id).is_some() {
            self.backlog.leave(id);
            ctx.cancel_timer(&Timer::Worked(id));
            for &service in &self.callees {
                self.stub.cancel(Call { request: id, service }, ctx);
            }
            self.serve(ctx);
        }
    }

    /// The connection with a node is over. The attempts on it fail, and its requests are cancelled.
    fn on_closed(&mut self, node: NodeId, ctx: &mut Context<Self>) {
        for attempt in self.stub.attempts_at(node) {
            let ended = self.stub.on_response(attempt, StatusCode::Unavailable, ctx);
            self.on_called(ended, ctx);
        }
        self.cancel_all_of(node, ctx);
    }

    fn cancel_all_of(&mut self, caller: NodeId, ctx: &mut Context<Self>) {
        if self.options.cancels {
            let waiting: Vec<_> = self.waiting.keys().copied().filter(|id| id.client == caller).collect();
            waiting.into_iter().for_each(|id| self.forget(id));
            let served: Vec<_> = self.threads.keys().copied().filter(|id| id.client == caller).collect();
            served.into_iter().for_each(|id| self.release(id, ctx));
            self.serve(ctx);
        }
    }
}

impl Process for Service {
    type Message = Message;
    type Timer = Timer;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        self.backlog.advance(|| ctx.work_clock());
        match message {
            Message::Request(id) => self.on_request(id, ctx),
            Message::Response(id, status) => {
                let ended = self.stub.on_response(id.operation, status, ctx);
                self.on_called(ended, ctx);
            }
            Message::Cancel(id) => {
                self.forget(id);
                self.release(id, ctx);
            }
            Message::Frame(frame) => {
                for event in self.stub.sockets.receive(from, *frame, ctx) {
                    match event {
                        Event::Opened => self.cancel_all_of(from, ctx),
                        Event::Packet(message) => self.on_message(from, message, ctx),
                        Event::Closed => self.on_closed(from, ctx),
                    }
                }
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        self.backlog.advance(|| ctx.work_clock());
        let ended = match timer {
            Timer::Worked(id) => return self.on_worked(id, ctx),
            Timer::HalfOpen(service) => return self.stub.half_open(service),
            Timer::Transport(timer) => {
                let silent = self.stub.sockets.on_timer(timer, ctx);
                return silent.into_iter().for_each(|node| self.on_closed(node, ctx));
            }
            Timer::Attempt(call) => self.stub.attempt(call, ctx),
            Timer::TimeOut(attempt) => self.stub.on_time_out(attempt, ctx),
            Timer::Deadline(call) => self.stub.end(call, StatusCode::DeadlineExceeded, ctx),
        };
        self.on_called(ended, ctx);
    }

    /// Its connections close, so all callers notice at once. Those without a connection get a response instead.
    fn on_kill(&mut self, ctx: &mut Context<Self>) {
        self.stub.sockets.abort(ctx);
        for &id in self.threads.keys().chain(self.backlog.waiting()) {
            self.stub.sockets.answer(id.client, Message::Response(id, StatusCode::Unavailable), ctx);
        }
        if !self.stub.connects {
            self.stub.abandon_all(ctx);
        }
    }

    /// The connection is refused.
    fn refuse(message: &Message) -> Option<Message> {
        match message {
            Message::Request(id) => Some(Message::Response(*id, StatusCode::Unavailable)),
            Message::Frame(frame) => frame.refuse().map(Message::from),
            Message::Response(..) | Message::Cancel(_) => None,
        }
    }

    /// All requests are lost. Late responses to them must not be taken for those to new ones.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.stub.last = ctx.now().as_nanoseconds();
        if self.stub.connects {
            self.stub.sockets.restart(ctx);
        }
    }

    fn status(&self) -> Option<Status> {
        self.stub.status()
    }
}

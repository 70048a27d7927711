//! A client process that works with any model.
//!
//! A [`Protocol`] defines a model's requests and replies, and a [`Workload`] generates operations. The
//! [`Client`] invokes them, retries, and determines their outcomes. An operation has one invocation and at most
//! one outcome. A retry does not appear in the history, unless servers cannot
//! [recognize](Protocol::RECOGNIZES_RETRIES) it.
//!
//! **Servers.** A client asks one server at a time, beginning with the first of its list. It moves on to the
//! next one when an attempt times out, and to another one when a server redirects it.
//! [`use_nearest_servers`](crate::simulation::Engine::use_nearest_servers) sorts the list by distance.
//!
//! **Late responses.** If a response arrives after the outcome was recorded as unknown, it is recorded once as
//! a second response. It does not change the outcome.
//!
//! **Crashes.** A client that crashes stops invoking operations. It has lost count of them, and reusing their
//! numbers would mix up the history. Operations that were open stay open.
//!
//! **Randomness.** Random numbers are addressed by client, operation and attempt, so an operation and its
//! arrival do not depend on the outcome of earlier ones.
//!
//! **Manual requests.** A [manual request](Process::manual_requests) comes on top of the workload, even in a closed loop.
//! The operations of the workload keep their random numbers.
//!
//! **Client numbers.** Checkers that expect clients with one operation at a time get numbers that are
//! computed from the records, as in Jepsen.

mod activity;
mod options;
mod workload;

use super::effect::{AttemptLimit, Retry};
use crate::base::sorted::{LargeMap, LargeSet};
pub use crate::nodes::request::{Backoff, NoReply, Reply, RequestId};
pub use activity::Activity;
pub use options::{Arrivals, Burst, ClientOptions};
pub(crate) use workload::renamed_request;
pub use workload::{
    Draws, KeyValueOperation, KeyValueOptions, KeyValueResponse, KeyValueWorkload, Keys, NextOperation, Same,
    Script, Workload,
};

use crate::base::node::{NodeId, Nodes};
use crate::nodes::process::{Context, Mark, Outcome, Process, Status, Value};
use activity::Ending;
use std::time::Duration;
use workload::{ARRIVAL_SLOT, OPERATION_SLOT};

/// How clients talk to the servers of a model.
pub trait Protocol: Value {
    /// The message type of the model.
    type Message: Value;
    /// The operations that clients invoke. An operation without data is a unit struct, whose name appears in
    /// the history.
    type Operation: Value;
    /// The result of an operation.
    type Response: Value;

    /// Whether operations have a default deadline.
    const HAS_DEADLINE: bool = true;

    /// Whether servers execute an operation once, however many of its attempts arrive, and at whichever servers.
    ///
    /// If not, a retry is a new operation of the history, with its own number and [value](Workload::renewed), and
    /// the outcome of the earlier attempt is unknown. Measures count all attempts as one operation, which the
    /// first answer ends. A manual request is then not retried.
    const RECOGNIZES_RETRIES: bool = true;

    /// Returns the request for `operation`. If servers recognize retries, every attempt sends the same one.
    fn request(&self, id: RequestId, operation: &Self::Operation) -> Self::Message;

    /// Returns the meaning of a server's message and the operation it answers, or `None` if it is not a reply.
    fn reply(message: &Self::Message) -> Option<(RequestId, Reply<Self::Response>)>;

    /// Returns whether a [rejection](Reply::Rejected) is a [correct refusal](Mark::Refused) rather than an error. False by default.
    #[allow(unused_variables)]
    fn is_refusal(reason: &Self::Response) -> bool {
        false
    }

    /// Returns whether the response in a [`Reply::Done`] leaves the outcome [unknown](Outcome::Unknown). False by default.
    #[allow(unused_variables)]
    fn is_unknown(response: &Self::Response) -> bool {
        false
    }

    /// Returns the text of a client's [status](Process::status). By default there is none, and the viewer shows its last operation.
    #[allow(unused_variables)]
    fn describe_client(activity: Activity<'_, Self>) -> Option<String> {
        None
    }
}

/// A process that invokes operations on the servers of a model; see the [module documentation](self).
#[derive(Clone, Debug, Hash)]
pub struct Client<P: Protocol, W = Same<<P as Protocol>::Operation>> {
    protocol: P,
    workload: W,
    servers: Vec<NodeId>,
    options: ClientOptions,
    /// The index of the server to ask.
    server: usize,
    /// The number of the latest operation.
    operation: u64,
    /// How many of the operations were manual requests or retries, which the workload does not count.
    unscheduled: u64,
    /// Whether [`NextOperation`] allows no more operations.
    is_over: bool,
    /// The latest operation that took effect, with its number and its response.
    latest: Option<(u64, P::Operation, P::Response)>,
    open: LargeMap<u64, Open<P::Operation>>,
    /// Operations whose outcome is unknown, for late responses.
    unknown: LargeSet<u64>,
    burst: Burst,
    ending: Ending,
}

/// An operation without an outcome.
#[derive(Clone, Debug, Hash)]
struct Open<T> {
    operation: T,
    attempt: u32,
    /// The index of the server that was asked.
    server: usize,
    /// How often this attempt was redirected.
    redirects: usize,
    /// The numbers of its earlier attempts, if they have their own.
    earlier: Vec<u64>,
    is_manual: bool,
}

/// The timers of a client.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum ClientTimer {
    /// The next operation is due.
    Next,
    /// An attempt of this operation timed out.
    Timeout(u64),
    /// The next attempt of this operation is due.
    Retry(u64),
}

impl<P: Protocol> Client<P>
where
    P::Operation: Default,
{
    /// Creates a client that repeats one operation. It asks the first of `servers` first, and the next one in rotation
    /// after each [timeout](ClientOptions::timeout).
    ///
    /// # Panics
    /// Panics if `servers` is empty or the options are out of range.
    #[track_caller]
    pub fn new(protocol: P, servers: impl Nodes, options: ClientOptions) -> Self {
        Client::with_workload(protocol, Same::default(), servers, options)
    }
}

impl<P: Protocol, W: Workload<Operation = P::Operation>> Client<P, W> {
    /// Creates a client that invokes the operations of `workload`. It asks the first of `servers` first, and the next
    /// one in rotation after each [timeout](ClientOptions::timeout).
    ///
    /// # Panics
    /// Panics if `servers` is empty or the options are out of range.
    #[track_caller]
    pub fn with_workload(protocol: P, workload: W, servers: impl Nodes, options: ClientOptions) -> Self {
        let servers = servers.ids();
        assert!(!servers.is_empty(), "a client needs a server");
        if let Err(error) = options.validate() {
            panic!("invalid client options: {error}");
        }
        Client {
            protocol,
            workload,
            servers,
            options,
            server: 0,
            operation: 0,
            unscheduled: 0,
            is_over: false,
            latest: None,
            open: LargeMap::new(),
            unknown: LargeSet::new(),
            burst: Burst::default(),
            ending: Ending::None,
        }
    }

    /// Returns how many operations the client has invoked.
    pub fn invoked(&self) -> u64 {
        self.operation
    }

    /// Returns whether the latest operation took effect.
    pub fn last_took_place(&self) -> bool {
        self.latest.as_ref().is_some_and(|(number, ..)| *number == self.operation)
    }

    /// Returns the latest operation that took effect, and its response.
    pub fn latest(&self) -> Option<(&P::Operation, &P::Response)> {
        self.latest.as_ref().map(|(_, operation, response)| (operation, response))
    }

    /// Returns whether the client has invoked all its operations and each has an outcome.
    pub fn is_done(&self) -> bool {
        self.is_last() && self.open.is_empty()
    }

    /// Returns the place of the latest operation of the workload, which manual requests do not change.
    fn scheduled(&self) -> u64 {
        self.operation - self.unscheduled
    }

    fn is_last(&self) -> bool {
        let asked_for = Some(self.options.operations).filter(|&operations| operations != 0);
        let ends = [asked_for, self.workload.length()];
        self.is_over || ends.into_iter().flatten().any(|end| self.scheduled() >= end)
    }

    /// Returns how many operations have no outcome yet.
    pub fn open(&self) -> usize {
        self.open.len()
    }

    /// Sets the timer for the next operation, if there is one.
    fn schedule(&mut self, ctx: &mut Context<Self>) {
        if self.is_last() {
            return;
        }
        let after = match NextOperation::from(self.scheduled() + 1, ctx) {
            NextOperation::Unrestricted => {
                let draws =
                    &mut Draws::new(&mut *ctx.core.environment, self.scheduled() + 1, 0, ARRIVAL_SLOT);
                self.options.arrivals.wait(&mut self.burst, |spans| draws.sample(spans))
            }
            NextOperation::Stop => {
                self.is_over = true;
                return;
            }
            NextOperation::Invoke(operation, after) => {
                self.operation = self.unscheduled + operation - 1;
                self.is_over = self.is_last();
                after
            }
        };
        if !self.is_over {
            ctx.set_timer(ClientTimer::Next, after);
        }
    }

    fn invoke(&mut self, ctx: &mut Context<Self>) {
        self.operation += 1;
        let id = RequestId { client: ctx.id(), operation: self.operation };
        let draws = &mut Draws::new(&mut *ctx.core.environment, self.scheduled(), 0, OPERATION_SLOT);
        let operation = self.workload.next(id, draws);
        self.begin(id, operation, false, ctx);
    }

    fn begin(&mut self, id: RequestId, operation: P::Operation, is_manual: bool, ctx: &mut Context<Self>) {
        ctx.invoke(self.operation, operation.clone());
        let timeout = if P::HAS_DEADLINE { self.options.timeout } else { Duration::MAX };
        ctx.report_timeout(self.operation, timeout);
        // The limit is the same for all operations.
        if self.operation == 1 {
            let ClientOptions { attempts, timeout, .. } = self.options;
            ctx.core.report_attempt_limit(AttemptLimit { operation: 1, attempts, timeout });
        }
        let open =
            Open { operation, attempt: 1, server: self.server, redirects: 0, earlier: Vec::new(), is_manual };
        self.open.insert(self.operation, open);
        self.ask(self.operation, ctx);
        if !self.options.arrivals.is_closed(ctx) {
            ctx.mark(id, Mark::OpenLoop);
            if !is_manual {
                self.schedule(ctx);
            }
        }
    }

    fn ask(&mut self, number: u64, ctx: &mut Context<Self>) {
        let Some(open) = self.open.get_mut(&number) else { return };
        open.server = self.server;
        let id = RequestId { client: ctx.id(), operation: number };
        ctx.send(self.servers[self.server], self.protocol.request(id, &open.operation));
        if self.options.timeout < Duration::MAX {
            ctx.set_timer(ClientTimer::Timeout(number), self.options.timeout);
        }
    }

    /// Handles an attempt that was not answered in time: moves on to the next server, and retries or gives up.
    fn time_out(&mut self, number: u64, ctx: &mut Context<Self>) {
        let Some(open) = self.open.get_mut(&number) else { return };
        // If several operations wait for one server, only the first timeout moves on.
        if open.server == self.server {
            self.server = (self.server + 1) % self.servers.len();
        }
        if open.attempt == self.options.attempts || open.is_manual && !P::RECOGNIZES_RETRIES {
            self.unknown.insert(number);
            self.finish(number, Outcome::Unknown, NoReply, ctx);
            return;
        }
        open.attempt += 1;
        open.redirects = 0;
        let draws = &mut Draws::new(&mut *ctx.core.environment, number, open.attempt, 0);
        match self.options.backoff.before(open.attempt, |span| draws.sample(span)) {
            Duration::ZERO => self.retry(number, ctx),
            wait => ctx.set_timer(ClientTimer::Retry(number), wait),
        }
    }

    fn retry(&mut self, number: u64, ctx: &mut Context<Self>) {
        if P::RECOGNIZES_RETRIES {
            return self.ask(number, ctx);
        }

        let Some(mut open) = self.open.remove(&number) else { return };
        self.operation += 1;
        self.unscheduled += 1;
        ctx.core.report_retry(Retry { earlier: number, operation: self.operation });
        self.unknown.insert(number);
        open.earlier.push(number);
        ctx.respond(number, Outcome::Unknown, NoReply);

        let id = RequestId { client: ctx.id(), operation: self.operation };
        open.operation = self.workload.renewed(&open.operation, id);
        ctx.invoke(self.operation, open.operation.clone());
        self.open.insert(self.operation, open);
        self.ask(self.operation, ctx);
    }

    /// Asks another server at once. An attempt is redirected at most as often as there are servers; if they keep
    /// redirecting to each other, the client waits for the timeout.
    fn redirect(&mut self, number: u64, server: NodeId, ctx: &mut Context<Self>) {
        let Some(index) = self.servers.iter().position(|&known| known == server) else { return };
        let Some(open) = self.open.get_mut(&number) else { return };
        if index != open.server && open.redirects < self.servers.len() {
            open.redirects += 1;
            self.server = index;
            ctx.cancel_timer(&ClientTimer::Retry(number));
            self.ask(number, ctx);
        }
    }

    /// Stops waiting for the retry of an attempt that has been answered after all.
    fn abandon_retry_of(&mut self, answered: u64, ctx: &mut Context<Self>) {
        if P::RECOGNIZES_RETRIES {
            return;
        }
        let Some((&retry, _)) = self.open.iter().find(|(_, open)| open.earlier.contains(&answered)) else {
            return;
        };
        self.unknown.insert(retry);
        self.finish(retry, Outcome::Unknown, NoReply, ctx);
        self.ending = Ending::Late;
    }

    /// Records a response. Returns the operation if it was open.
    fn finish<R: Value>(
        &mut self,
        number: u64,
        outcome: Outcome,
        response: R,
        ctx: &mut Context<Self>,
    ) -> Option<P::Operation> {
        let Some(open) = self.open.remove(&number) else {
            if self.unknown.remove(&number) {
                self.ending = Ending::Late;
                ctx.respond(number, outcome, response);
                self.abandon_retry_of(number, ctx);
            }
            return None;
        };

        self.ending = Ending::Outcome(outcome);
        if self.options.timeout < Duration::MAX {
            ctx.cancel_timer(&ClientTimer::Timeout(number));
        }
        if open.attempt > 1 {
            ctx.cancel_timer(&ClientTimer::Retry(number));
        }
        ctx.respond(number, outcome, response);
        if !open.is_manual && self.options.arrivals.is_closed(ctx) {
            self.schedule(ctx);
        }
        Some(open.operation)
    }
}

impl<P: Protocol, W: Workload<Operation = P::Operation>> Process for Client<P, W> {
    type Message = P::Message;
    type Timer = ClientTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.schedule(ctx);
    }

    fn on_message(&mut self, _: NodeId, message: P::Message, ctx: &mut Context<Self>) {
        let Some((id, reply)) = P::reply(&message) else { return };
        if id.client != ctx.id() {
            return;
        }
        match reply {
            Reply::Done(response) if P::is_unknown(&response) => {
                // As a late response, it would add nothing to the timeout.
                if self.open.contains_key(&id.operation) {
                    self.finish(id.operation, Outcome::Unknown, response, ctx);
                }
            }
            Reply::Done(response) => {
                let finished = self.finish(id.operation, Outcome::Ok, response.clone(), ctx);
                let known = self.latest.as_ref().map_or(0, |(number, ..)| *number);
                if let Some(operation) = finished.filter(|_| known < id.operation) {
                    self.latest = Some((id.operation, operation, response));
                }
            }
            Reply::Rejected(response) => {
                if P::is_refusal(&response) {
                    ctx.mark(id, Mark::Refused);
                }
                self.finish(id.operation, Outcome::Failed, response, ctx);
            }
            Reply::Redirect(server) => self.redirect(id.operation, server, ctx),
        }
    }

    fn on_timer(&mut self, timer: ClientTimer, ctx: &mut Context<Self>) {
        match timer {
            ClientTimer::Next => self.invoke(ctx),
            ClientTimer::Timeout(number) => self.time_out(number, ctx),
            ClientTimer::Retry(number) => self.retry(number, ctx),
        }
    }

    /// Invokes no more: the client has lost count of its operations.
    fn on_restart(&mut self, _: &mut Context<Self>) {
        self.ending = Ending::Restarted;
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        if matches!(self.ending, Ending::Restarted) { &[] } else { self.workload.manual_requests() }
    }

    fn on_manual_request(&mut self, request: &str, ctx: &mut Context<Self>) {
        let id = RequestId { client: ctx.id(), operation: self.operation + 1 };
        let Some(operation) = self.workload.manual_operation(request, id) else {
            panic!("the workload offers the request {request:?}, but `manual_operation` returns None")
        };
        self.operation += 1;
        self.unscheduled += 1;
        self.begin(id, operation, true, ctx);
    }

    fn status(&self) -> Option<Status> {
        P::describe_client(self.activity()).map(Status::routine)
    }

    fn servers_to_ask(&mut self) -> &mut [NodeId] {
        &mut self.servers
    }
}

/// The beginning of the type name of every [`Client`].
pub(crate) const MODULE: &str = module_path!();

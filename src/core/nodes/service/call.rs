//! Making calls: their options, and how a task, a process and a [`Client`](crate::client::Client) get their results.

use super::runtime::{Action, Kind, Place, Waiting, with};
use crate::base::node::Nodes;
use crate::nodes::calls::{Open, Then};
use crate::nodes::client::{Backoff, Protocol, Reply, RequestId};
use crate::nodes::effect::Effect;
use crate::nodes::exchange::{Answer, Call, Exchange, Request, TimedOut};
use crate::nodes::mail::AnyMail;
use crate::nodes::process::{AnyMessage, Context, Process};
use std::any::type_name;
use std::fmt;
use std::marker::PhantomData;
use std::panic::Location;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{self, Poll};
use std::time::Duration;

/// A call whose options can still be set. A task awaits it, and a process ends it with [`then`](Self::then).
///
/// Dropping the future gives up the call. Its outcome is then unknown.
#[must_use = "a call does nothing until it is awaited, or `then` is called"]
pub struct PendingCall<R, C = Awaited> {
    /// `None` once it has begun.
    call: Option<Box<Open>>,
    caller: C,
    request: PhantomData<fn() -> R>,
}

impl<R, C> fmt::Debug for PendingCall<R, C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PendingCall").finish_non_exhaustive()
    }
}

/// The caller of a [`PendingCall`] that is a future.
#[derive(Debug)]
pub struct Awaited(Place, Waiting);

impl<R, C> PendingCall<R, C> {
    /// Sets how long each attempt waits for its reply. One second by default.
    ///
    /// # Panics
    /// Panics if `timeout` is zero.
    #[track_caller]
    pub fn timeout(mut self, timeout: Duration) -> Self {
        assert!(!timeout.is_zero(), "timeout is zero: expected a positive duration");
        self.options().timeout = timeout;
        self
    }

    /// Sets how often the request is sent before the call times out. Once by default; `u32::MAX` retries for ever.
    ///
    /// A server executes each attempt that reaches it, unless it recognises the [id](Call::id).
    ///
    /// # Panics
    /// Panics if `attempts` is zero.
    #[track_caller]
    pub fn attempts(mut self, attempts: u32) -> Self {
        assert!(attempts > 0, "attempts is 0: expected at least 1");
        self.options().attempts = attempts;
        self
    }

    /// Pauses before each retry, for a random time up to a limit. The limit begins at `initial`, and doubles up to `maximum`. By
    /// default there is no pause.
    #[track_caller]
    pub fn backoff(mut self, initial: Duration, maximum: Duration) -> Self {
        self.options().backoff = Backoff { initial, maximum, ..Backoff::default() };
        self
    }

    /// Declares that the caller makes its calls on a schedule, without waiting for earlier ones. See
    /// [`Mark::OpenLoop`](crate::process::Mark::OpenLoop).
    #[track_caller]
    pub fn open_loop(mut self) -> Self {
        self.options().is_open_loop = true;
        self
    }

    #[track_caller]
    fn options(&mut self) -> &mut Open {
        self.call.as_mut().expect("the options of a call are set before it is polled")
    }
}

impl<R: Exchange> PendingCall<R> {
    #[track_caller]
    pub(super) fn new(servers: impl Nodes, request: R) -> Self {
        let call = Open::new(Box::new(request), servers.ids(), with(|runtime| runtime.nodes));
        let caller = Awaited(Location::caller(), Waiting::default());
        PendingCall { call: Some(Box::new(call)), caller, request: PhantomData }
    }
}

impl<R: Exchange> Future for PendingCall<R> {
    type Output = Result<R::Output, TimedOut>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        let PendingCall { call, caller, .. } = &mut *self;
        caller.poll(call, type_name::<R>(), cx).map_ok(R::output)
    }
}

impl Awaited {
    fn poll(
        &mut self,
        call: &mut Option<Box<Open>>,
        name: &'static str,
        cx: &task::Context<'_>,
    ) -> Poll<Result<AnyMessage, TimedOut>> {
        let polled = with(|runtime| {
            runtime.poll(&mut self.1, (Kind::Call(name), self.0), cx, &mut |runtime, wait| {
                let mut call = call.take().expect("a call is awaited only once");
                call.then = Then::Wake(wait);
                call.is_part = runtime.is_in_operation;
                runtime.actions.push(Action::Call(call));
            })
        });
        polled.map(|result| result.expect("a call has a result"))
    }
}

impl<'a, P: Process> Context<'a, P> {
    /// Calls one of `servers`, as [`Node::call`](super::Node::call) does. The process gets the result as a message of its own type.
    ///
    /// Calls are operations, which the library numbers: a process that makes calls should not [`invoke`](Self::invoke) others.
    ///
    /// ```
    /// use netsplit::{prelude::*, service::*};
    ///
    /// #[derive(Clone, Debug, Hash)]
    /// struct Double(u64);
    /// impl Request for Double {
    ///     type Response = u64;
    /// }
    ///
    /// #[derive(Clone, Debug, Hash)]
    /// struct Doubled(Double, Result<u64, TimedOut>);
    ///
    /// #[derive(Clone, Debug, Hash)]
    /// struct Asker(NodeId, Option<u64>);
    /// impl Process for Asker {
    ///     type Message = Doubled;
    ///     type Timer = ();
    ///     fn on_start(&mut self, ctx: &mut Context<Self>) {
    ///         ctx.call(self.0, Double(4)).attempts(3).then(Doubled);
    ///     }
    ///     fn on_message(&mut self, _: NodeId, Doubled(_, result): Doubled, _: &mut Context<Self>) {
    ///         self.1 = result.ok();
    ///     }
    /// }
    ///
    /// let mut sim = Simulation::new(1);
    /// let server = sim.add("server", Async::new(|node| node.server(async |Double(n)| 2 * n)));
    /// let asker = sim.add_part(|sim| sim.add("asker", Asker(server.id(), None)));
    /// sim.run();
    /// assert_eq!(sim[asker].1, Some(8));
    /// ```
    ///
    /// # Panics
    /// Panics if `servers` is empty or has a node that does not exist.
    #[track_caller]
    pub fn call<R: Exchange>(&mut self, servers: impl Nodes, request: R) -> PendingCall<R, (&mut Self, R)> {
        let call = Open::new(Box::new(request.clone()), servers.ids(), self.core.count);
        PendingCall { call: Some(Box::new(call)), caller: (self, request), request: PhantomData }
    }

    /// Sends the response to a call. A process receives calls if its message type is [`Call`] or [`AnyMessage`].
    pub fn reply<R: Request>(&mut self, call: &Call<R>, response: R::Response) {
        let letter = self.mail.put_any(Answer::message(call.id, response));
        self.core.push(Effect::Send { to: call.id.client, letter });
    }
}

impl<R: Exchange, P: Process> PendingCall<R, (&mut Context<'_, P>, R)> {
    /// Begins the call. When it ends, the process gets the message that `convert` makes of the request and the result. This is usually a
    /// variant of its messages.
    #[track_caller]
    pub fn then(self, convert: fn(R, Result<R::Output, TimedOut>) -> P::Message) {
        let (mut call, (ctx, request)) = (*self.call.expect("the call has not begun"), self.caller);
        let convert =
            move |result: Result<_, _>| AnyMessage::new(convert(request.clone(), result.map(R::output)));
        call.then = Then::Convert(Arc::new(convert), Location::caller());
        ctx.calls.start(call, ctx.mail, ctx.core);
    }
}

/// The [`Protocol`] of a request, with which a [`Client`](crate::client::Client) generates load for a node that serves it.
#[derive(Clone, Debug, Hash)]
pub struct Rpc<R>(PhantomData<fn() -> R>);

impl<R> Default for Rpc<R> {
    fn default() -> Self {
        Rpc(PhantomData)
    }
}

impl<R: Request> Protocol for Rpc<R> {
    type Message = AnyMessage;
    type Operation = R;
    type Response = R::Response;

    fn request(&self, id: RequestId, request: &R) -> AnyMessage {
        Exchange::message(request, id)
    }

    fn reply(message: &AnyMessage) -> Option<(RequestId, Reply<R::Response>)> {
        let answer = message.downcast_ref::<Answer>()?;
        Some((answer.id, answer.reply::<R>()?))
    }

    fn is_refusal(reason: &R::Response) -> bool {
        R::is_refusal(reason)
    }

    fn is_unknown(response: &R::Response) -> bool {
        R::is_unknown(response)
    }
}

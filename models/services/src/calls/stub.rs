//! The stub through which a service calls others: attempts, timeouts, hedging, throttling and circuit breakers.

use super::{Message, Parameters, Service, StatusCode, Timer};
use netsplit::client::RequestId;
use netsplit::distribution::Decimal;
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Map};
use netsplit::process::station::Order;
use netsplit_models_common::transport::Sockets;
use std::sync::Arc;

/// A call: the request that it is for, and the service that is called.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub struct Call {
    /// The request that the caller is working on.
    pub request: RequestId,
    /// The service that is called.
    pub service: NodeId,
}

/// A call that is over, and its outcome.
pub type Ended = Option<(Call, StatusCode)>;

/// The attempts of a call that is not over.
#[derive(Clone, Debug, Default, Hash)]
struct Attempts {
    begun: u32,
    /// The numbers of those without a response.
    open: Vec<u64>,
}

/// What a stub knows of a service.
#[derive(Clone, Debug, Hash)]
struct Peer {
    /// Millionths of the tokens for retries. A failure costs a token, and a success returns a part of it.
    tokens: u64,
    /// The number of failures since the last success.
    failures: u32,
    /// Whether one attempt may pass the open circuit breaker, to see if the service is back.
    is_half_open: bool,
}

/// The caller's side of all calls of one service.
#[derive(Clone, Debug, Hash)]
pub struct Stub {
    options: Arc<Parameters>,
    /// The number of the last attempt.
    pub(super) last: u64,
    calls: LargeMap<Call, Attempts>,
    open: LargeMap<u64, Call>,
    peers: Map<NodeId, Peer>,
    /// All connections of the service, also those of its callers.
    pub(super) sockets: Sockets<Message>,
    /// Whether it calls over TCP.
    pub(super) connects: bool,
    /// Whether the numbers of its requests tell [retries](is_retry) from first attempts.
    marks_retries: bool,
}

/// Returns whether a request is a retry, if its sender marks them.
pub(super) fn is_retry(request: RequestId) -> bool {
    request.operation % 2 == 1
}

impl Stub {
    /// Creates a stub that calls these services.
    pub fn new(options: Arc<Parameters>, services: &[NodeId]) -> Self {
        let tokens = u64::from(options.max_tokens) * Decimal::ONE.millionths();
        let peer = Peer { tokens, failures: 0, is_half_open: false };
        let peers = services.iter().map(|&service| (service, peer.clone())).collect();
        let (calls, open, sockets) = Default::default();
        let marks_retries = options.order == Order::Priority;
        Stub { options, last: 0, calls, open, peers, sockets, connects: false, marks_retries }
    }

    fn send(&mut self, service: NodeId, message: Message, ctx: &mut Context<Service>) {
        match self.connects {
            true => self.sockets.request(service, message, ctx),
            false => ctx.send(service, message),
        }
    }

    /// Begins a call.
    pub fn call(&mut self, call: Call, ctx: &mut Context<Service>) -> Ended {
        self.calls.insert(call, Attempts::default());
        ctx.set_timer(Timer::Deadline(call), self.options.deadline);
        self.attempt(call, ctx)
    }

    /// Sends the request, for the first time or again. With hedging, the next attempt does not wait for the response.
    pub fn attempt(&mut self, call: Call, ctx: &mut Context<Service>) -> Ended {
        if !self.may_attempt(call) {
            return self.on_failure(call, StatusCode::Unavailable, ctx);
        }
        let peer = self.peers.get_mut(&call.service).expect("a callee");
        if std::mem::take(&mut peer.is_half_open) {
            // Another attempt may pass later if this one fails.
            ctx.set_timer(Timer::HalfOpen(call.service), self.options.breaker_pause);
        }
        let attempts = self.calls.get_mut(&call).expect("the timer of a call ends with it");
        self.last += 1;
        if self.marks_retries
            && is_retry(RequestId { client: ctx.id(), operation: self.last }) != (attempts.begun > 0)
        {
            self.last += 1;
        }
        attempts.begun += 1;
        attempts.open.push(self.last);
        self.open.insert(self.last, call);
        self.send(call.service, Message::Request(RequestId { client: ctx.id(), operation: self.last }), ctx);
        ctx.set_timer(Timer::TimeOut(self.last), self.options.timeout);
        if !self.options.hedging_delay.is_zero() {
            ctx.set_timer(Timer::Attempt(call), self.options.hedging_delay);
        }
        None
    }

    /// Returns whether the circuit breaker is closed, and another attempt is allowed. Retries stop while half of the tokens
    /// or more are spent.
    fn may_attempt(&self, call: Call) -> bool {
        let Parameters { max_attempts, max_tokens, .. } = *self.options;
        let half = u64::from(max_tokens) * Decimal::ONE.millionths() / 2;
        let (peer, begun) = (&self.peers[&call.service], self.calls[&call].begun);
        (!self.is_broken(peer) || peer.is_half_open)
            && (begun == 0 || begun < max_attempts && (max_tokens == 0 || peer.tokens > half))
    }

    fn is_broken(&self, peer: &Peer) -> bool {
        (1..=peer.failures).contains(&self.options.breaker_failures)
    }

    /// Returns the open attempts that wait for a service.
    pub(super) fn attempts_at(&self, service: NodeId) -> Vec<u64> {
        self.open.iter().filter(|(_, call)| call.service == service).map(|(&attempt, _)| attempt).collect()
    }

    /// Ends an attempt, and the call if it has succeeded.
    pub fn on_response(&mut self, attempt: u64, status: StatusCode, ctx: &mut Context<Service>) -> Ended {
        let call = self.open.remove(&attempt)?;
        ctx.cancel_timer(&Timer::TimeOut(attempt));
        self.learn(call.service, status, ctx);
        let attempts = self.calls.get_mut(&call).expect("an open attempt belongs to a call");
        attempts.open.retain(|open| *open != attempt);
        match status {
            StatusCode::Ok => self.end(call, status, ctx),
            _ => self.on_failure(call, status, ctx),
        }
    }

    /// The call goes on if another attempt is open or allowed.
    fn on_failure(&mut self, call: Call, status: StatusCode, ctx: &mut Context<Service>) -> Ended {
        let Attempts { begun, open } = &self.calls[&call];
        if !open.is_empty() {
            return None;
        }
        if !self.may_attempt(call) {
            return self.end(call, status, ctx);
        }
        let pause = self.options.backoff().before(begun + 1, |pause| ctx.sample(pause));
        ctx.set_timer(Timer::Attempt(call), pause);
        None
    }

    /// An attempt has no response in time.
    pub fn on_time_out(&mut self, attempt: u64, ctx: &mut Context<Service>) -> Ended {
        self.abandon(attempt, self.open[&attempt].service, ctx);
        self.on_response(attempt, StatusCode::DeadlineExceeded, ctx)
    }

    /// Tells the service that nobody waits for this response.
    fn abandon(&mut self, attempt: u64, service: NodeId, ctx: &mut Context<Service>) {
        if self.options.cancels {
            self.send(service, Message::Cancel(RequestId { client: ctx.id(), operation: attempt }), ctx);
        }
    }

    /// The same for all attempts that are open.
    pub(super) fn abandon_all(&mut self, ctx: &mut Context<Service>) {
        self.open.clone().into_iter().for_each(|(attempt, call)| self.abandon(attempt, call.service, ctx));
    }

    /// Adjusts the tokens and the circuit breaker of a service.
    fn learn(&mut self, service: NodeId, status: StatusCode, ctx: &mut Context<Service>) {
        let Parameters { max_tokens, token_ratio, breaker_failures, breaker_pause, .. } = *self.options;
        let (peer, token) = (self.peers.get_mut(&service).expect("a callee"), Decimal::ONE.millionths());
        if status == StatusCode::Ok {
            peer.tokens = (peer.tokens + token_ratio.millionths()).min(u64::from(max_tokens) * token);
            (peer.failures, peer.is_half_open) = (0, false);
            return;
        }
        peer.tokens = peer.tokens.saturating_sub(token);
        peer.failures += 1;
        if peer.failures == breaker_failures {
            ctx.set_timer(Timer::HalfOpen(service), breaker_pause);
        }
    }

    /// Lets one attempt through the circuit breaker of a service, if it is open. Its success closes the breaker.
    pub fn half_open(&mut self, service: NodeId) {
        let is_broken = self.is_broken(&self.peers[&service]);
        self.peers.get_mut(&service).expect("a callee").is_half_open = is_broken;
    }

    /// Ends a call with this outcome.
    pub fn end(&mut self, call: Call, status: StatusCode, ctx: &mut Context<Service>) -> Ended {
        self.cancel(call, ctx);
        Some((call, status))
    }

    /// Ends a call, and the attempts that are still open.
    pub fn cancel(&mut self, call: Call, ctx: &mut Context<Service>) {
        let Some(Attempts { open, .. }) = self.calls.remove(&call) else { return };
        ctx.cancel_timer(&Timer::Attempt(call));
        ctx.cancel_timer(&Timer::Deadline(call));
        for attempt in open {
            self.open.remove(&attempt);
            ctx.cancel_timer(&Timer::TimeOut(attempt));
            self.abandon(attempt, call.service, ctx);
        }
    }

    /// Names a service whose circuit breaker is open.
    pub fn status(&self) -> Option<Status> {
        let (service, _) = self.peers.iter().find(|(_, peer)| self.is_broken(peer))?;
        Some(Status::new(format_args!("circuit to {service} is open"), 0))
    }
}

//! A client, which stands beside one node and asks it one thing after the other.

use super::workload::{Asker, Request, Workload};
use super::{QUIET, Test, reply};
use crate::history::ClientEvent;
use crate::message::{line, read};
use crate::packet::{Content, Packet};
use netsplit::client::{NextOperation, RequestId};
use netsplit::distribution::exponential;
use netsplit::prelude::*;
use netsplit::process::{Mark, Outcome};
use netsplit::simulation::time::Time;
use netsplit_linux::Random;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

#[derive(Clone)]
pub(super) struct Client {
    test: Arc<Test>,
    /// The number of the client, from zero.
    number: usize,
    server: NodeId,
    seed: u64,
    /// The number of the latest request.
    operation: u64,
    open: Option<Request>,
    /// When the latest request was sent.
    asked: Time,
    /// All has been quiet for a while, and it reads everything.
    is_last: bool,
    /// For each log, the offset after the last message that it has read.
    offsets: BTreeMap<String, u64>,
    /// The token of the lock, if it believes that it holds it.
    token: Option<u64>,
    /// What is wrong with the first answer that is not as documented.
    pub(super) flaw: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum ClientTimer {
    Next,
    TimeOut,
}

impl Client {
    pub(super) fn new(test: Arc<Test>, number: usize, server: NodeId) -> Client {
        Client {
            test,
            number,
            server,
            seed: 0,
            operation: 0,
            open: None,
            asked: Time::ZERO,
            is_last: false,
            offsets: BTreeMap::new(),
            token: None,
            flaw: None,
        }
    }

    fn schedule(&mut self, ctx: &mut Context<Self>) {
        let after = match NextOperation::from(self.operation + 1, ctx) {
            NextOperation::Invoke(next, after) => {
                self.operation = next - 1;
                after
            }
            NextOperation::Unrestricted if let Some(after) = self.pause(ctx) => after,
            NextOperation::Unrestricted | NextOperation::Stop => return,
        };
        ctx.set_timer(ClientTimer::Next, after);
    }

    /// Returns how long the client waits for its next request, unless there is none.
    fn pause(&mut self, ctx: &mut Context<Self>) -> Option<Duration> {
        let Test { workload, interval, clients, time_limit, .. } = *self.test;
        let (now, end) = (ctx.now(), Time::ZERO + time_limit);
        if self.is_last {
            // An answer to the last poll can leave out the rest.
            return (workload == Workload::Kafka && !self.offsets.is_empty()).then_some(milliseconds(10));
        }
        let pause = ctx.sample(&exponential(interval * clients as u32));
        let mut pause = pause.saturating_sub(now.since(self.asked));
        if self.token.is_some() && ctx.choose(6) == 0 {
            // The holder stalls beyond its lease, as in a long garbage collection.
            pause += self.test.lease * 5 / 2;
        }
        match now + pause < end {
            true => Some(pause),
            false => workload.reads_last().then(|| (end + QUIET).since(now)),
        }
    }

    fn ask(&mut self, ctx: &mut Context<Self>) {
        self.operation += 1;
        self.asked = ctx.now();
        if !self.is_last && self.asked >= Time::ZERO + self.test.time_limit + QUIET {
            self.is_last = true;
            self.offsets.clear();
        }
        let mut request = Asker {
            test: &self.test,
            client: self.number as u64,
            operation: self.operation,
            // What a request asks does not depend on the number of earlier ones.
            random: Random::new(self.seed ^ self.operation << 32),
            is_last: self.is_last,
            offsets: &self.offsets,
            token: self.token,
            may_move: self.asked < Time::ZERO + self.test.moves_until,
        }
        .next();
        request.body["msg_id"] = json!(self.operation);
        let message = line(&ctx.name(ctx.id()), &ctx.name(self.server), request.body.take());
        ctx.invoke(self.operation, ClientEvent::new(request.f, &request.value));
        ctx.report_timeout(self.operation, self.test.time_out);
        ctx.send(self.server, Packet::line(message));
        ctx.set_timer(ClientTimer::TimeOut, self.test.time_out);
        self.open = Some(request);
    }

    fn end(&mut self, outcome: Outcome, f: &str, value: &Value, ctx: &mut Context<Self>) {
        match (f, outcome) {
            ("acquire", Outcome::Ok) => self.token = value.as_u64(),
            ("release", _) | ("use", Outcome::Failed) => self.token = None,
            _ => {}
        }
        ctx.cancel_timer(&ClientTimer::TimeOut);
        ctx.respond(self.operation, outcome, ClientEvent::new(f, value));
        self.schedule(ctx);
    }

    /// Remembers how far the client has read, for its next poll.
    fn follow(&mut self, value: &Value) {
        if self.is_last {
            let is_empty = |log: &Value| log.as_array().is_none_or(Vec::is_empty);
            if value.as_object().is_none_or(|logs| logs.values().all(is_empty)) {
                return self.offsets.clear();
            }
        }
        for (key, log) in value.as_object().into_iter().flatten() {
            if let Some(offset) = log.as_array().and_then(|log| log.last()?[0].as_u64()) {
                self.offsets.insert(key.clone(), offset.saturating_add(1));
            }
        }
    }
}

impl Process for Client {
    type Message = Packet;
    type Timer = ClientTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.seed = ctx.seed();
        self.schedule(ctx);
    }

    fn on_message(&mut self, _: NodeId, packet: Packet, ctx: &mut Context<Self>) {
        let Content::Line(line) = packet.content else { return };
        let Some((from, body)) = read(&line) else { return };
        if body.get("in_reply_to").and_then(Value::as_u64) != Some(self.operation) {
            return;
        }
        let Some(request) = self.open.take() else { return };
        if body.get("type").is_some_and(|of| of == "error") {
            let code = body.get("code").and_then(Value::as_i64).unwrap_or(13);
            let text = body.get("text").and_then(Value::as_str).unwrap_or_default();
            if code == 20 && request.f == "read" && self.test.workload.has_registers() {
                // The key has no value, which is wrong after a write.
                return self.end(Outcome::Ok, request.f, &request.value, ctx);
            }
            // key-does-not-exist, key-already-exists, precondition-failed and txn-conflict.
            if matches!(code, 20 | 21 | 22 | 30) {
                ctx.mark(RequestId { client: ctx.id(), operation: self.operation }, Mark::Refused);
            }
            // With any other error, the operation may have taken place.
            let is_definite = matches!(code, 1 | 10 | 11 | 12 | 14 | 20 | 21 | 22 | 30);
            let outcome = if is_definite { Outcome::Failed } else { Outcome::Unknown };
            return self.end(outcome, request.f, &json!(format!("error {code}: {text}")), ctx);
        }
        match reply::result(&self.test, &request, &body) {
            Ok(value) => {
                if request.f == "poll" {
                    self.follow(&value);
                }
                self.end(Outcome::Ok, request.f, &value, ctx);
            }
            Err(flaw) => {
                let answer = Value::from(body);
                self.flaw.get_or_insert(format!("{from} answers {} with {answer}: {flaw}", request.f));
                self.end(Outcome::Unknown, request.f, &answer, ctx);
            }
        }
    }

    fn on_timer(&mut self, timer: ClientTimer, ctx: &mut Context<Self>) {
        match timer {
            ClientTimer::Next => self.ask(ctx),
            ClientTimer::TimeOut => {
                if let Some(request) = self.open.take() {
                    self.end(Outcome::Unknown, request.f, &json!("no answer"), ctx);
                }
            }
        }
    }
}

/// Prints the number of the latest request.
impl Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let waits = self.open.is_some();
        f.debug_struct("Client").field("requests", &self.operation).field("waits", &waits).finish()
    }
}

impl Hash for Client {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.operation, self.open.is_some(), self.is_last, &self.offsets).hash(state);
        self.token.iter().for_each(|token| token.hash(state));
    }
}

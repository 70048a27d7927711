//! Pairs the requests of a connection with their responses, and makes operations of them.
//!
//! An operation cannot be dated back, so one begins with the SYN, and the first request takes it over. A client that cannot connect thus
//! has operations that fail at the right time, and the latency of `curl` includes its handshakes.

use super::Id;
use super::label::{Label, Topic};
use super::transaction::{Open, Transaction};
use netsplit::observe::record::is_minor;
use netsplit::process::Mark;
use std::collections::VecDeque;
use std::fmt;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Side {
    #[default]
    Client,
    Server,
}

impl Side {
    pub(super) fn other(self) -> Side {
        if self == Side::Client { Side::Server } else { Side::Client }
    }
}

/// The reason why a connection can no longer be decoded.
pub(super) enum End {
    Invalid,
    Encrypted,
    Upgraded,
}

/// The purpose of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Operation,
    /// It manages the connection, as `AUTH` does.
    Setup,
    /// It waits for others, as `BLPOP` does, so its duration is no latency.
    Blocking,
    /// It only tests the connection, as `PING` does.
    Keepalive,
}

/// An event of a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Derived {
    /// A connection with this number is opened to the node with this name.
    Connect(u64, String),
    Invoke(Id, String),
    /// The operation is this request.
    Request(Id, String),
    /// The operation is a keepalive, or a connection without a request.
    Probe(Id),
    /// The operation goes on as a transaction.
    Transaction(Id),
    Mark(Id, Mark),
    /// The outcome, with whether it is a success.
    Respond(Id, bool, Response),
    /// A server has served a request. A connection that is only accepted proves nothing about the program behind it.
    Served,
    /// The request that is served next has an HTTP status of 4xx.
    Rejected,
    /// A server has answered a keepalive.
    Alive,
}

/// A response, or the reason why there is none.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Response {
    /// The request, if the operation began before it, with the SYN.
    request: Option<String>,
    pub(crate) text: String,
}

impl fmt::Display for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.request {
            Some(request) => write!(f, "{request}: {}", self.text),
            None => f.write_str(&self.text),
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Dialogue {
    /// The side of this node.
    pub(super) side: Side,
    /// The last operation.
    pub(super) last: Id,
    /// The operation that began with the SYN, until a request takes it over.
    connecting: Option<Id>,
    /// The operation that began with the SYN, and the text of its request.
    first_request: Option<(Id, String)>,
    transaction: Option<Transaction>,
    /// The client only polls in its transaction, so each of its reads is an operation.
    polls: bool,
    /// The error in response to the last request of the setup.
    refusal: Option<String>,
    /// The requests without a response, each with its operation and its text.
    waiting: VecDeque<(Role, Option<Id>, String)>,
    label: Option<Label>,
    pub(super) derived: Vec<Derived>,
}

impl Dialogue {
    pub(super) fn new(connection: u64, side: Side) -> Dialogue {
        Dialogue { side, last: (connection, 0), ..Dialogue::default() }
    }

    /// Adds a message to the label of the current segment.
    pub(super) fn show(&mut self, label: Label) {
        self.label = self.label.take().into_iter().chain([label]).reduce(Label::and);
    }

    /// Adds a body to the last message, or shows it alone if that was in an earlier segment.
    pub(super) fn show_body(&mut self, body: &str) {
        let last = self.label.take().filter(|label| !is_minor(label));
        let label = last.unwrap_or_else(|| Label::new("Body").about(Topic::Body));
        self.label = Some(label.with(body));
    }

    pub(super) fn take_label(&mut self) -> Option<Label> {
        self.label.take()
    }

    /// Begins the first operation, unless a lookup has done that.
    pub(super) fn connect(&mut self, server: String, text: String) {
        self.derived.push(Derived::Connect(self.last.0, server));
        self.connecting = self.connecting.or_else(|| self.invoke(text));
    }

    /// Takes back the operation of [`connect`](Self::connect).
    pub(super) fn withdraw(&mut self, reason: &str) {
        if let Some(id) = self.connecting.take() {
            self.derived.push(Derived::Mark(id, Mark::Withdrawn));
            self.finish(id, true, reason);
        }
    }

    fn invoke(&mut self, text: String) -> Option<Id> {
        (self.side == Side::Client).then(|| {
            self.last.1 += 1;
            self.derived.push(Derived::Invoke(self.last, text));
            self.last
        })
    }

    pub(super) fn request(&mut self, text: &str, role: Role) {
        let id = match (role, self.connecting) {
            (Role::Operation | Role::Keepalive, None) => self.invoke(text.to_string()),
            (Role::Operation | Role::Keepalive, Some(id)) => {
                self.first_request = Some((id, text.to_string()));
                self.connecting.take()
            }
            (Role::Blocking, _) => {
                self.finish_connecting(true, "connected");
                None
            }
            (Role::Setup, _) => None,
        };
        self.derived.extend(id.map(|id| match role {
            Role::Keepalive => Derived::Probe(id),
            _ => Derived::Request(id, text.to_string()),
        }));
        self.waiting.push_back((role, id, text.to_string()));
    }

    /// Marks the oldest request without a response.
    pub(super) fn mark(&mut self, mark: Mark) {
        self.derived.extend(self.waiting.front().and_then(|(_, id, _)| Some(Derived::Mark((*id)?, mark))));
    }

    /// Notes that the next response blames the client.
    pub(super) fn reject(&mut self) {
        self.derived.extend((self.side == Side::Client).then_some(Derived::Rejected));
    }

    /// Answers the oldest request, if there is one, and ends its transaction.
    pub(super) fn respond(&mut self, text: &str, is_ok: bool) {
        self.respond_leaving(None, text, is_ok);
    }

    /// Answers the oldest request, if there is one. `open` is the state of a transaction that goes on.
    pub(super) fn respond_leaving(&mut self, open: Option<Open>, text: &str, is_ok: bool) {
        let Some((role, id, _)) = self.waiting.pop_front() else { return };
        self.polls &= open == Some(Open::Reading);

        match (&self.transaction, id) {
            (Some(_), None) => {}
            (Some(_), Some(statement)) => {
                self.derived.push(Derived::Mark(statement, Mark::Withdrawn));
                self.finish(statement, is_ok, text);
            }
            (None, Some(id)) if open.is_some() && !self.polls => {
                self.derived.push(Derived::Transaction(id));
                self.transaction = Some(Transaction::new(id));
            }
            (None, _) if role == Role::Setup => self.refusal = (!is_ok).then(|| text.to_string()),
            (None, _) => {
                if is_ok && self.side == Side::Client {
                    self.derived.push(if role == Role::Keepalive { Derived::Alive } else { Derived::Served });
                }
                id.into_iter().for_each(|id| self.finish(id, is_ok, text));
            }
        }

        match (&mut self.transaction, open) {
            (Some(transaction), Some(open)) => transaction.follow(open, text),
            _ => self.finish_transaction(is_ok, text),
        }
    }

    fn finish(&mut self, id: Id, is_ok: bool, text: &str) {
        let request = self.first_request.take_if(|(first, _)| *first == id).map(|(_, request)| request);
        self.derived.push(Derived::Respond(id, is_ok, Response { request, text: text.to_string() }));
    }

    /// A transaction that has failed ends with its first error, although its rollback succeeds.
    fn finish_transaction(&mut self, is_ok: bool, text: &str) {
        let Some(Transaction { id, error, .. }) = self.transaction.take() else { return };
        let is_ok = is_ok && error.is_none();
        self.derived.extend(is_ok.then_some(Derived::Served));
        self.finish(id, is_ok, error.as_deref().unwrap_or(text));
    }

    /// Returns the number of requests without a response.
    pub(super) fn waiting(&self) -> usize {
        self.waiting.len()
    }

    /// Returns the oldest request without a response.
    pub(super) fn unanswered(&self) -> Option<&str> {
        self.waiting.front().map(|(_, _, text)| text.as_str())
    }

    pub(super) fn is_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }

    pub(super) fn is_invocation_of_waiting(&self, derived: &Derived) -> bool {
        let (Derived::Invoke(id, _) | Derived::Request(id, _)) = derived else { return false };
        self.waiting.iter().find_map(|(_, id, _)| *id).is_some_and(|oldest| (oldest..=self.last).contains(id))
    }

    /// Notes that the client is idle. That ends the operation of a connection that has no request.
    pub(super) fn settle(&mut self) {
        if self.is_waiting() {
            return;
        }
        self.finish_connecting(true, "connected");

        if let Some(Transaction { id, .. }) = self.transaction.take_if(Transaction::pause) {
            self.polls = true;
            self.derived.extend([Derived::Served, Derived::Mark(id, Mark::Withdrawn)]);
            self.finish(id, true, "only reads");
        }
    }

    /// A connection that fails may have been meant for a request, so it is no probe.
    fn finish_connecting(&mut self, is_ok: bool, text: &str) {
        if let Some(id) = self.connecting.take() {
            self.derived.extend(is_ok.then_some(Derived::Probe(id)));
            self.finish(id, is_ok, text);
        }
    }

    /// Fails all operations. A connection that was closed in good order without a request has succeeded.
    pub(super) fn end(&mut self, reason: &str, is_orderly: bool) {
        match self.refusal.take() {
            Some(refusal) => self.finish_connecting(false, &refusal),
            None if is_orderly && self.waiting.is_empty() => self.finish_connecting(true, "connected"),
            None => self.finish_connecting(false, reason),
        }
        while self.is_waiting() {
            self.respond(reason, false);
        }

        let has_only_read = self.transaction.as_ref().is_some_and(Transaction::has_only_read);
        let text = if is_orderly { "closed without a commit" } else { reason };
        self.finish_transaction(is_orderly && has_only_read, text);
    }
}

//! Pairs the requests of a connection with their responses, and makes operations of them.
//!
//! An operation cannot be dated back, so one begins with the SYN, and the first request takes it over. A client that cannot connect thus
//! has operations that fail at the right time, and the latency of `curl` includes its handshakes.

use super::label::{Label, Topic};
use netsplit::record::is_minor;
use std::collections::VecDeque;
use std::fmt;

/// The number of a connection, and that of an operation in it.
pub(crate) type Id = (u64, u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    Client,
    Server,
}

impl Side {
    pub(super) fn other(self) -> Side {
        if self == Side::Client { Side::Server } else { Side::Client }
    }
}

/// The purpose of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Operation,
    /// It manages the connection, as `AUTH` does.
    Setup,
    /// It waits for others, as `BLPOP` does, so its duration is no latency.
    Blocking,
}

/// An event of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Derived {
    Invoke(Id, String),
    /// The outcome, with whether it is a success.
    Respond(Id, bool, Response),
    /// A server has served a request. A connection that is only accepted proves nothing about the program behind it.
    Served,
}

/// A response, or the reason why there is none.
#[derive(Clone, Debug, PartialEq, Eq)]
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

#[derive(Clone, Debug)]
pub(super) struct Dialogue {
    side: Side,
    /// The last operation.
    last: Id,
    /// The operation that began with the SYN, until a request takes it over.
    connecting: Option<Id>,
    /// The request that took it over.
    first_request: Option<String>,
    /// The error in response to the last request of the setup.
    refusal: Option<String>,
    /// The requests without a response, each with its operation and its text.
    waiting: VecDeque<(Role, Option<Id>, String)>,
    label: Option<Label>,
    pub(super) derived: Vec<Derived>,
}

impl Dialogue {
    pub(super) fn new(connection: u64, side: Side) -> Dialogue {
        Dialogue {
            side,
            last: (connection, 0),
            connecting: None,
            first_request: None,
            refusal: None,
            waiting: VecDeque::new(),
            label: None,
            derived: Vec::new(),
        }
    }

    /// Adds a message to the label of the current segment.
    pub(super) fn show(&mut self, label: Label) {
        self.label = self.label.take().into_iter().chain([label]).reduce(Label::and);
    }

    /// Adds a body to the last message, or shows it alone if that was in an earlier segment.
    pub(super) fn show_body(&mut self, body: &str) {
        self.label = Some(
            self.label
                .take()
                .filter(|label| !is_minor(label))
                .unwrap_or_else(|| Label::new("Body").about(Topic::Body))
                .with(body),
        );
    }

    pub(super) fn take_label(&mut self) -> Option<Label> {
        self.label.take()
    }

    pub(super) fn connect(&mut self, text: String) {
        self.connecting = self.invoke(text);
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
            (Role::Operation, None) => self.invoke(text.to_string()),
            (Role::Operation, Some(_)) => {
                self.first_request = Some(text.to_string());
                self.connecting.take()
            }
            (Role::Blocking, _) => {
                self.finish_connecting(true, "connected");
                None
            }
            (Role::Setup, _) => None,
        };
        self.waiting.push_back((role, id, text.to_string()));
    }

    /// Answers the oldest request, if there is one.
    pub(super) fn respond(&mut self, text: &str, is_ok: bool) {
        let Some((role, id, _)) = self.waiting.pop_front() else { return };
        if role == Role::Setup {
            self.refusal = (!is_ok).then(|| text.to_string());
        } else if is_ok && self.side == Side::Client {
            self.derived.push(Derived::Served);
        }
        if let Some(id) = id {
            let response = Response { request: self.first_request.take(), text: text.to_string() };
            self.derived.push(Derived::Respond(id, is_ok, response));
        }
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
        let Derived::Invoke(id, _) = derived else { return false };
        self.waiting.iter().find_map(|(_, id, _)| *id).is_some_and(|oldest| (oldest..=self.last).contains(id))
    }

    /// Ends the operation of a connection that is established and has no request.
    pub(super) fn settle(&mut self) {
        if self.waiting.is_empty() {
            self.finish_connecting(true, "connected");
        }
    }

    fn finish_connecting(&mut self, is_ok: bool, text: &str) {
        if let Some(id) = self.connecting.take() {
            self.derived.push(Derived::Respond(
                id,
                is_ok,
                Response { request: None, text: text.to_string() },
            ));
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
    }
}

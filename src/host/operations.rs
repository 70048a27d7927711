//! The operations of a node: those of the history that it prints, or else those derived from its traffic.

use crate::history::ClientEvent;
use crate::message::LONGEST;
use crate::wire::{Derived, Id, Label};
use netsplit::client::RequestId;
use netsplit::internal::programs::{Contact, Reach};
use netsplit::internal::viewer::cut;
use netsplit::process::sorted::{LargeMap, Map, Set};
use netsplit::process::{Caveat, Context, Mark, Outcome, Process};
use netsplit::simulation::time::Time;

/// The fact that a derived operation has failed.
#[derive(Clone, Debug, Hash)]
pub(crate) struct FailedRequest {
    pub(crate) reason: String,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Operations {
    /// Whether derived operations are recorded.
    pub(crate) derives: bool,
    /// The node has printed an event, so its traffic no longer counts.
    prints: bool,
    /// One of those events was well-formed, so they are not just a log in JSON.
    pub(crate) has_history: bool,
    /// Keepalives and bare connections are the operations of a client only if it has no others, like `redis-cli ping` or `nc -z`.
    has_requests: bool,
    /// The numbers of the keepalives and bare connections that count so far.
    probes: Vec<u64>,
    reach: Reach,
    count: u64,
    /// The numbers of the operations without an outcome: printed ones by their process, and derived ones.
    printed: Map<u64, u64>,
    derived: LargeMap<Id, u64>,
    /// The numbers of the derived operations that have failed. That of a lookup may be withdrawn later.
    failed: LargeMap<Id, u64>,
    /// The numbers of the open operations that measures leave out.
    withdrawn: Set<u64>,
    pub(crate) last_success: Option<Time>,
    /// Like `last_success`, without the responses that have an HTTP status of 4xx.
    pub(crate) last_accepted: Option<Time>,
    /// Whether the request that is served next has such a response.
    is_rejected: bool,
    /// Whether such responses are no evidence that the node has reached its server.
    pub(crate) needs_acceptance: bool,
}

impl Operations {
    /// Leaves the operations of an earlier process of the node open for ever.
    pub(crate) fn restart(&mut self) {
        self.printed.clear();
        self.derived.clear();
    }

    /// Returns whether all its successes have an HTTP status of 4xx, as with a wrong URL.
    pub(crate) fn is_always_rejected(&self) -> bool {
        self.last_success.is_some() && self.last_accepted.is_none()
    }

    /// Records an event of a client's history.
    pub(crate) fn record_printed(
        &mut self,
        (process, outcome, event): (u64, Option<Outcome>, ClientEvent),
        ctx: &mut Context<impl Process>,
    ) {
        self.prints = true;
        if event.malformed.is_none() {
            self.has_history = true;
            let contact = match outcome {
                Some(Outcome::Ok) => Contact::new(Reach::Answered, ""),
                _ => Contact::new(Reach::Failed, "its history has no event of the type \"ok\""),
            };
            self.advance(&contact, ctx);
        }

        let Some(outcome) = outcome else {
            self.count += 1;
            self.printed.insert(process, self.count);
            return ctx.invoke(self.count, event);
        };
        let Some(operation) = self.printed.remove(&process) else {
            if outcome == Outcome::Ok {
                let what = format!("the history has an \"ok\" of `{}` without an \"invoke\"", event.f());
                ctx.caveat(Caveat::Unreadable, what);
            }
            return;
        };
        if outcome == Outcome::Ok {
            self.succeed(ctx.true_time());
        }
        if outcome == Outcome::Failed && event.f() == "cas" {
            ctx.mark(RequestId { client: ctx.id(), operation }, Mark::Refused);
        }
        ctx.respond(operation, outcome, event);
    }

    /// Reports that the node has no traffic, if that is so. Its last line on stderr tends to say why.
    pub(crate) fn report_isolation(&self, stderr: Option<&str>, ctx: &mut Context<impl Process>) {
        if self.reach == Reach::Isolated {
            let printed =
                stderr.map(|line| format!(", and prints `{}`", cut(line, LONGEST))).unwrap_or_default();
            ctx.report_fact(Contact::new(Reach::Isolated, format!("it contacts no other node{printed}")));
        }
    }

    /// Reports how far the traffic of the node has got.
    pub(crate) fn report_traffic(&mut self, contact: &Contact, ctx: &mut Context<impl Process>) {
        if self.needs_acceptance && self.is_always_rejected() {
            self.advance(&Contact::new(Reach::Failed, "all answers have a status of 4xx"), ctx);
        } else if !self.has_history {
            self.advance(contact, ctx);
        }
    }

    fn advance(&mut self, contact: &Contact, ctx: &mut Context<impl Process>) {
        if contact.reach > self.reach {
            self.reach = contact.reach;
            ctx.report_fact(contact.clone());
        }
    }

    /// Records an event of the traffic. Its value is no [`ClientEvent`], which keeps it out of histories, and it is minor, because the
    /// shrinker cannot remove it.
    pub(crate) fn record_derived(&mut self, event: Derived, ctx: &mut Context<impl Process>) {
        self.follow(&event, ctx);
        ctx.report_fact(event);
    }

    fn follow(&mut self, event: &Derived, ctx: &mut Context<impl Process>) {
        match *event {
            Derived::Served if !self.prints => self.succeed(ctx.true_time()),
            Derived::Rejected if !self.prints => self.is_rejected = true,
            Derived::Alive if !self.prints && !self.has_requests => {
                self.succeed(ctx.true_time());
                self.advance(&Contact::new(Reach::Answered, ""), ctx);
            }
            Derived::Invoke(id, ref text) if self.derives && !self.prints => {
                self.count += 1;
                self.derived.insert(id, self.count);
                ctx.invoke(self.count, Label::minor(text.clone()));
            }
            Derived::Request(..) if !self.prints && !self.has_requests => self.forget_probes(ctx),
            Derived::Probe(id) if self.has_requests => self.mark(id, Mark::Withdrawn, ctx),
            Derived::Probe(id) => self.probes.extend(self.derived.get(&id)),
            Derived::Mark(id, mark) => self.mark(id, mark, ctx),
            Derived::Respond(id, is_ok, ref response) => {
                let Some(operation) = self.derived.remove(&id) else { return };
                let outcome = if is_ok { Outcome::Ok } else { Outcome::Failed };
                ctx.respond(operation, outcome, Label::minor(response.to_string()));
                if !self.withdrawn.remove(&operation) && !is_ok {
                    self.failed.insert(id, operation);
                    ctx.report_fact(FailedRequest { reason: response.text.clone() });
                }
            }
            _ => {}
        }
    }

    fn succeed(&mut self, now: Time) {
        self.last_success = Some(now);
        if !std::mem::take(&mut self.is_rejected) {
            self.last_accepted = Some(now);
        }
    }

    fn mark(&mut self, id: Id, mark: Mark, ctx: &mut Context<impl Process>) {
        let Some(&operation) = self.derived.get(&id).or(self.failed.get(&id)) else { return };
        ctx.mark(RequestId { client: ctx.id(), operation }, mark);
        if mark == Mark::Withdrawn {
            self.withdrawn.insert(operation);
        }
    }

    /// Takes back all that probes have shown, at the first request.
    fn forget_probes(&mut self, ctx: &mut Context<impl Process>) {
        self.has_requests = true;
        (self.last_success, self.last_accepted) = (None, None);
        self.reach = self.reach.min(Reach::Connecting);

        // The latest operation is the cheapest to withdraw.
        for operation in self.probes.drain(..).rev() {
            ctx.mark(RequestId { client: ctx.id(), operation }, Mark::Withdrawn);
        }
    }
}

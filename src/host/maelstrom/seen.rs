//! What clients have seen.

use super::{QUIET, Test, node};
use crate::history::ClientEvent;
use netsplit::checker::history::{History, Operation};
use netsplit::checker::{Bar, Verdict, Witness};
use netsplit::process::Outcome;
use netsplit::simulation::time::Time;
use serde_json::Value;

pub(super) type Asked = Operation<ClientEvent, ClientEvent>;

/// What clients have seen.
pub(super) struct Seen<'a> {
    pub(super) test: &'a Test,
    pub(super) history: &'a History<ClientEvent, ClientEvent>,
    pub(super) all: &'a [Asked],
    pub(super) healed: Time,
    /// When the run ended.
    pub(super) end: Time,
}

impl Seen<'_> {
    /// Returns the operations of this name that took place, with their index and their result.
    pub(super) fn done(&self, f: &str) -> impl Iterator<Item = (usize, &Asked, Value)> {
        let named = self.all.iter().enumerate().filter(move |(_, asked)| asked.operation.f() == f);
        named.filter_map(|(index, asked)| Some((index, asked, asked.response.as_ref()?.value())))
    }

    /// Returns the operations of this name that took place or may have, with their index.
    pub(super) fn possible(&self, f: &str) -> impl Iterator<Item = (usize, &Asked)> {
        let named = self.all.iter().enumerate().filter(move |(_, asked)| asked.operation.f() == f);
        named.filter(|(_, asked)| asked.outcome != Outcome::Failed)
    }

    /// Returns when a client got its answer, or stopped waiting for it.
    pub(super) fn given_up(&self, asked: &Asked) -> Time {
        ended(asked).unwrap_or(began(asked) + self.test.time_out)
    }

    /// Returns whether a request is one of the last, when all faults have been repaired for a while.
    pub(super) fn is_last(&self, asked: &Asked) -> bool {
        began(asked) >= self.healed.max(Time::ZERO + self.test.time_limit) + QUIET
    }

    pub(super) fn last_reads(&self) -> impl Iterator<Item = (usize, &Asked, Value)> {
        self.done("read").filter(|(_, asked, _)| self.is_last(asked))
    }

    /// Returns whether a request was refused or has timed out, as opposed to successful or still open.
    pub(super) fn is_unserved(&self, asked: &Asked) -> bool {
        asked.outcome != Outcome::Ok && self.given_up(asked) <= self.end
    }

    /// Returns the name of the node that a client asks.
    pub(super) fn server(&self, asked: &Asked) -> String {
        node(self.test.server(asked.client.node as usize))
    }

    /// Returns the verdict that an answer is wrong, beside `others` that show it.
    pub(super) fn violated(&self, sentence: String, others: &[usize], wrong: usize) -> Verdict {
        let operations: Vec<usize> = others.iter().copied().chain([wrong]).collect();
        let bar = |index: &usize| {
            let Operation { client, operation, response, invoked, responded, .. } = &self.all[*index];
            let label = format!("{:?}", response.as_ref().unwrap_or(operation));
            let (client, invoked, responded) = (*client, *invoked, *responded);
            Bar { client, label, invoked, responded, place: None, impossible: *index == wrong }
        };
        let bars = operations.iter().map(bar).collect();
        let order = others.to_vec();
        let responses = self.all.len();
        let witness =
            Witness { sentence, operations, impossible: wrong, order, prefix: None, responses, bars };
        Verdict::Violated(Box::new(witness))
    }
}

pub(super) fn began(asked: &Asked) -> Time {
    asked.invoked.time.unwrap_or(Time::ZERO)
}

/// Returns the time of the answer, unless the outcome is unknown.
pub(super) fn ended(asked: &Asked) -> Option<Time> {
    asked.responded?.time
}

/// Returns a time for people: `4.213s`.
pub(super) fn at(asked: &Asked) -> String {
    let moment = asked.responded.unwrap_or(asked.invoked);
    let time = moment.time.unwrap_or(Time::ZERO).as_nanoseconds() / 1_000_000 * 1_000_000;
    Time::from_nanoseconds(time).to_string()
}

/// Returns whether `cause` was invoked before `effect` was answered.
pub(super) fn may_affect(cause: &Asked, effect: &Asked) -> bool {
    effect.responded.is_none_or(|answer| cause.invoked.order < answer.order)
}

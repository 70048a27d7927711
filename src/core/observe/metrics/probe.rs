//! Operations as measures see them: each is a probe of the service, and has an answer.

use super::deadline::default_deadline;
use super::{Details, Metrics, Operation};
use crate::base::node::NodeId;
use crate::base::time::{Time, nanoseconds_of};
use crate::nodes::process::Outcome;

/// How an operation was answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Ok,
    Refused,
    Error,
    /// It succeeded or was refused after the deadline.
    Late,
    /// None came before the client or the drain gave up.
    Missing,
    /// One may still come in time.
    Pending,
}

/// An operation as a probe of the service.
#[derive(Clone)]
pub(crate) struct Probe {
    pub client: NodeId,
    pub invoked: Time,
    /// The time of its outcome, or else up to which it was observed.
    pub ended: Time,
    pub outcome: Option<Outcome>,
    pub details: Details,
    pub answer: Answer,
    /// If it has timed out, the nanoseconds that its latency is known to exceed.
    pub timeout: Option<u64>,
}

impl Probe {
    /// Returns for how many nanoseconds its client has waited.
    #[inline]
    pub(crate) fn waited(&self) -> u64 {
        self.ended.nanoseconds_since(self.invoked)
    }

    /// Returns the same if it has succeeded.
    #[inline]
    pub(crate) fn latency(&self) -> Option<u64> {
        (self.outcome == Some(Outcome::Ok)).then(|| self.waited())
    }

    #[inline]
    pub(crate) fn is_served(&self) -> bool {
        matches!(self.answer, Answer::Ok | Answer::Refused)
    }
}

impl Metrics {
    /// Returns all operations, in the order of invocation.
    pub(crate) fn probes(&self) -> impl Iterator<Item = Probe> {
        self.operations.iter().zip(&self.details).map(|(operation, details)| self.probe(operation, details))
    }

    /// Returns a queued operation as one that ends with its [other stage](Self::stages).
    #[inline]
    pub(crate) fn of_other_stage(&self, &Probe { client, invoked, details, .. }: &Probe) -> Option<Probe> {
        let operation = Operation { client, invoked, responded: details.other_stage };
        details.is_queued.then(|| self.probe(&operation, &details))
    }

    #[inline(always)]
    fn probe(&self, operation: &Operation, details: &Details) -> Probe {
        let Operation { client, invoked, responded } = *operation;
        // A client that has crashed or paused asks for no service.
        let is_unfinished = self.is_given_up(operation) && self.next_halt(client, invoked).is_none();
        let answer = self.answer(operation, details);
        Probe {
            client,
            invoked,
            ended: self.end_of(operation),
            outcome: responded.map(|(_, outcome)| outcome),
            details: Details { is_unfinished, ..*details },
            answer,
            timeout: if answer == Answer::Missing { self.timeout(operation, details) } else { None },
        }
    }

    #[cold]
    fn timeout(&self, operation: &Operation, details: &Details) -> Option<u64> {
        let halt = self.next_halt(operation.client, operation.invoked);
        let has_left = operation.responded.is_none() && halt.is_some() && !details.is_queued;
        if has_left || self.ignores_timeouts {
            return None;
        }

        let mut waited = self.waited(operation);
        if operation.responded.is_none() {
            // For how long it is observed depends on the length of the run.
            waited = waited.min(default_deadline(details.timeout));
        }
        Some(nanoseconds_of(waited))
    }

    #[inline(always)]
    fn answer(&self, operation: &Operation, details: &Details) -> Answer {
        match operation.responded.map(|(_, outcome)| outcome) {
            Some(Outcome::Failed) if !details.is_refused => Answer::Error,
            Some(Outcome::Unknown) => Answer::Missing,
            None if self.is_late(operation, details) => Answer::Missing,
            Some(_) if self.is_late(operation, details) => Answer::Late,
            Some(Outcome::Failed) => Answer::Refused,
            Some(Outcome::Ok) => Answer::Ok,
            None => Answer::Pending,
        }
    }
}

//! The operations of a run, as far as liveness properties need them. It is no observer, so that copies of a simulation have it.

use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::base::time::Time;
use crate::nodes::client::NoReply;
use crate::nodes::process::{AnyValue, Outcome};
use crate::observe::record::{is_name, kind_of};
use crate::world::World;
use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::sync::Arc;

/// So many timeouts of a kind in a row are no tail of the latency.
const TIMEOUTS_IN_A_ROW: usize = 3;
/// So many `Err` of a kind in a row are no ordinary results, such as a key that is not found.
const ERRORS_IN_A_ROW: usize = 10;

/// A client, and its number for an operation.
type Id = (NodeId, u64);

#[derive(Clone, Default)]
pub(crate) struct Operations {
    open: BTreeMap<Id, Operation>,
    timed_out: BTreeMap<Id, Operation>,
    /// The last operation of each client that has an outcome.
    pub(crate) last: BTreeMap<NodeId, Ended>,
    /// The last operation of each kind, if it has not succeeded and was not refused.
    pub(crate) failing: Map<String, Ended>,
    /// The clients that have got no message since their last operation timed out.
    unanswered: Set<NodeId>,
    /// Whether any operation has succeeded.
    has_succeeded: bool,
    /// The latest time up to which a fault or a loss has had an effect.
    disturbed_until: Option<Time>,
    /// The steps that the reader has not taken yet. `None` until there is a reader.
    news: Option<Vec<(Step, Operation)>>,
}

#[derive(Clone)]
pub(crate) struct Operation {
    pub(crate) client: NodeId,
    pub(crate) invoked: Time,
    pub(crate) value: Arc<dyn AnyValue>,
    is_refused: bool,
    /// Whether it has ended with a response. One of unknown outcome has otherwise timed out.
    pub(crate) is_answered: bool,
}

/// An operation with its outcome.
#[derive(Clone)]
pub(crate) struct Ended {
    pub(crate) operation: Operation,
    pub(crate) at: Time,
    pub(crate) step: Step,
    /// Whether a timer of its client has fired since.
    pub(crate) has_woken: bool,
    /// Whether it has failed while a fault or a loss had an effect anywhere. Causes are not traced, so any of them may be to blame.
    is_disturbed: bool,
    /// The number of undisturbed operations of its kind in a row that have ended in the same way, up to this one.
    in_a_row: usize,
}

impl Ended {
    pub(crate) fn has_failed(&self) -> bool {
        matches!(self.step, Step::Failed | Step::Erred | Step::TimedOut)
    }

    /// Returns whether it ends a series that chance does not explain.
    fn ends_series(&self) -> bool {
        match self.step {
            Step::TimedOut => self.in_a_row >= TIMEOUTS_IN_A_ROW,
            Step::Erred => self.in_a_row >= ERRORS_IN_A_ROW,
            _ => false,
        }
    }
}

impl Operation {
    /// Returns the name of its type or variant. Numbers and texts are data, and all have the empty kind.
    pub(crate) fn kind(&self) -> String {
        Some(kind_of(&*self.value)).filter(|kind| is_name(kind)).unwrap_or_default()
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Step {
    Invoked,
    Failed,
    /// Its response is an `Err` that nobody has classified. That is no success, but may be correct.
    Erred,
    TimedOut,
    /// It has succeeded after its timeout.
    Late,
    Refused,
    Succeeded,
}

impl Operations {
    pub(crate) fn open(&self) -> impl Iterator<Item = &Operation> {
        self.open.values()
    }

    pub(crate) fn has_open(&self, client: NodeId) -> bool {
        self.open.range((client, 0)..=(client, u64::MAX)).next().is_some()
    }

    /// Returns whether the last operation of a client has not failed, and has ended `since` then, unless the client `may_be_idle`.
    pub(crate) fn is_served(&self, client: NodeId, since: Time, may_be_idle: bool) -> bool {
        match self.last.get(&client) {
            Some(last) if last.has_failed() => false,
            Some(last) if last.at > since => true,
            _ => may_be_idle && !self.has_open(client),
        }
    }

    /// Returns the nodes that have invoked an operation, some of them repeatedly.
    pub(crate) fn callers(&self) -> impl Iterator<Item = NodeId> {
        self.last.keys().copied().chain(self.open().map(|operation| operation.client))
    }

    /// Returns the failures that no fault, loss or late answer explains, and that no success has followed.
    pub(crate) fn unexplained_failures(&self) -> impl Iterator<Item = &Ended> {
        let last = self.last.values().filter(|ended| match ended.step {
            Step::TimedOut => self.unanswered.contains(&ended.operation.client),
            // Beside other responses, a last `Err` may be an ordinary result.
            Step::Erred if self.has_succeeded => false,
            // If another client then succeeds, the two have only competed.
            Step::Failed | Step::Erred => self.failing.contains_key(&ended.operation.kind()),
            _ => false,
        });
        let of_kinds = self.failing.values().filter(|ended| ended.ends_series());
        last.filter(|ended| !ended.is_disturbed).chain(of_kinds)
    }

    /// Returns whether a fault or a loss explains the last failure of a kind, and its client has gone on to succeed.
    pub(crate) fn has_done_without(&self, kind: &str) -> bool {
        let Some(failure) = self.failing.get(kind) else { return false };
        failure.is_disturbed && self.last[&failure.operation.client].step == Step::Succeeded
    }

    /// Notes that a node gets a message, which may be a late answer.
    pub(super) fn deliver(&mut self, node: NodeId) {
        self.unanswered.remove(&node);
    }

    /// Notes that a timer of a node fires.
    pub(super) fn wake(&mut self, node: NodeId) {
        if let Some(last) = self.last.get_mut(&node) {
            last.has_woken = true;
        }
    }

    /// Returns the steps since the last call.
    pub(crate) fn take_news(&mut self) -> Vec<(Step, Operation)> {
        self.news.replace(Vec::new()).unwrap_or_default()
    }

    pub(super) fn invoke(&mut self, id: Id, value: Arc<dyn AnyValue>, now: Time) {
        let operation =
            Operation { client: id.0, invoked: now, value, is_refused: false, is_answered: false };
        self.tell(Step::Invoked, &operation);
        if let Some(replaced) = self.open.insert(id, operation) {
            self.tell(Step::TimedOut, &replaced);
        }
    }

    pub(super) fn refuse(&mut self, id: Id) {
        self.open.entry(id).and_modify(|operation| operation.is_refused = true);
    }

    pub(super) fn respond(&mut self, id: Id, outcome: Outcome, response: Arc<dyn AnyValue>, world: &World) {
        let Some(mut operation) = self.open.remove(&id) else {
            if let Some(late) = self.timed_out.remove(&id).filter(|_| outcome == Outcome::Ok) {
                self.tell(Step::Late, &late);
            }
            return;
        };

        operation.is_answered =
            response.downcast_ref::<NoReply>().is_none() && response.downcast_ref::<()>().is_none();
        let step = match outcome {
            Outcome::Ok if is_error(&*response) => Step::Erred,
            Outcome::Ok => Step::Succeeded,
            Outcome::Failed if operation.is_refused => Step::Refused,
            Outcome::Failed => Step::Failed,
            Outcome::Unknown => Step::TimedOut,
        };
        self.tell(step, &operation);
        match step {
            Step::TimedOut => _ = self.timed_out.insert(id, operation.clone()),
            Step::Succeeded => self.has_succeeded = true,
            _ => {}
        }
        if step != Step::TimedOut || !self.is_superseded(&operation) {
            self.end(operation, step, world);
        }
    }

    /// Returns whether another operation of its client and kind has succeeded meanwhile, as with hedged requests and quorums.
    fn is_superseded(&self, operation: &Operation) -> bool {
        let success = self.last.get(&operation.client).filter(|ended| ended.step == Step::Succeeded);
        success
            .is_some_and(|ended| ended.at > operation.invoked && ended.operation.kind() == operation.kind())
    }

    /// Makes an operation the last of its client and of its kind.
    fn end(&mut self, operation: Operation, step: Step, world: &World) {
        let client = operation.client;
        let mut ended =
            Ended { operation, at: world.now(), step, has_woken: false, is_disturbed: false, in_a_row: 0 };

        if ended.has_failed() {
            let kind = ended.operation.kind();
            ended.is_disturbed =
                self.disturbed_until >= Some(ended.operation.invoked) || world.has_faulty_nodes();
            if !ended.is_disturbed {
                let earlier = self.failing.get(&kind).filter(|earlier| earlier.step == step);
                ended.in_a_row = earlier.map_or(0, |earlier| earlier.in_a_row) + 1;
                if step == Step::TimedOut {
                    self.unanswered.insert(client);
                }
            }
            self.failing.insert(kind, ended.clone());
        } else if !self.failing.is_empty() {
            self.failing.remove(&ended.operation.kind());
        }
        self.last.insert(client, ended);
    }

    /// Forgets the open operations of a process that has ended.
    pub(super) fn abandon(&mut self, client: NodeId) {
        self.open.retain(|(other, _), _| *other != client);
    }

    fn tell(&mut self, step: Step, operation: &Operation) {
        if let Some(news) = &mut self.news {
            news.push((step, operation.clone()));
        }
    }
}

impl super::Engine {
    /// Notes that a fault or a loss has an effect up to this time.
    #[inline]
    pub(super) fn disturb_until(&mut self, time: Time) {
        if let Some(operations) = &mut self.checking.operations {
            operations.disturbed_until = operations.disturbed_until.max(Some(time));
        }
    }
}

/// Returns whether a response is an `Err`, also inside of `Ok`, as that of a gateway is. No downcast matches every `Result`.
fn is_error(response: &dyn AnyValue) -> bool {
    /// Stops at the first other word, since each response of a run comes here.
    struct IsError(bool);
    impl Write for IsError {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            self.0 |= text == "Err";
            if matches!(text, "Ok" | "(") { Ok(()) } else { Err(fmt::Error) }
        }
    }

    let mut is_error = IsError(false);
    _ = write!(is_error, "{response:?}");
    is_error.0
}

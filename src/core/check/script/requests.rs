//! The requests of a script, and their answers.

use super::Script;
use super::nodes::list;
use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, Map};
use crate::faults::fault::Fault;
use crate::network::Address;
use crate::observe::record::{Observer, Record, What};
use crate::protocol::client::RequestId;
use crate::protocol::process::{AnyValue, Outcome, Value};
use std::any::type_name;
use std::sync::Arc;

/// The number of a request that has invoked nothing.
const NO_OPERATION: u64 = u64::MAX;

/// Observes the results of a script's steps.
#[derive(Default)]
pub(super) struct Answers {
    /// The last operation of each node.
    latest: Map<NodeId, u64>,
    responses: LargeMap<RequestId, (Outcome, Arc<dyn AnyValue>)>,
    /// The number of faults and repairs that have taken effect.
    pub(super) faults: usize,
    pub(super) last_sent: Option<Address>,
}

impl Observer for Answers {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Invoked { client, operation, .. } => _ = self.latest.insert(client, operation),
            // A late response does not change the outcome.
            What::Responded { client, operation, outcome, value } => {
                self.responses.entry(RequestId { client, operation }).or_insert((outcome, value.to_shared()));
            }
            What::Sent { address, .. } => self.last_sent = Some(address),
            What::Fault { .. } => self.faults += 1,
            _ => {}
        }
    }
}

impl Script<'_> {
    /// Makes one of the [manual requests](crate::process::Process::manual_requests) of a node, without waiting for the answer.
    /// Returns the operation that it invokes or continues.
    #[track_caller]
    pub fn request(&mut self, node: &str, request: &str) -> RequestId {
        let client = self.await_turn(node);
        let known = self.sim().manual_requests(client);
        if !known.contains(&request) {
            let world = self.world();
            let others =
                world.ids().filter(|it| world.is_up(*it) && world.manual_requests(*it).contains(&request));
            let advice = match known {
                [] => list("nodes that take it now", others.map(|it| world.name(it))),
                _ => list("requests that it takes", known.iter().copied()),
            };
            panic!("{node} does not take the request `{request}`; {advice},");
        }

        let latest = |answers: &Answers| Some(RequestId { client, operation: *answers.latest.get(&client)? });
        let answered = latest(self.answers()).filter(|it| self.answers().responses.contains_key(it));
        self.apply(Fault::Request { node: client, request: request.to_string() });

        // The invocation may follow a sync.
        self.await_turn(node);
        let invoked = latest(self.answers()).filter(|it| Some(*it) != answered);
        invoked.unwrap_or(RequestId { client, operation: NO_OPERATION })
    }

    /// Waits for the outcome of a request. It is unknown if the client gives up, or after the [timeout](Self::set_timeout).
    #[track_caller]
    pub fn outcome(&mut self, request: RequestId) -> Outcome {
        let name = self.world().name(request.client);
        assert!(request.operation != NO_OPERATION, "{name} has not called `ctx.invoke` for this request,");

        let answers = self.answers;
        self.try_wait(&mut |sim| sim.observer(answers).responses.contains_key(&request));
        self.answers().responses.get(&request).map_or(Outcome::Unknown, |(outcome, _)| *outcome)
    }

    /// Waits for the response to a request. Returns `None` if its [outcome](Self::outcome) is unknown.
    #[track_caller]
    pub fn answer<T: Value>(&mut self, request: RequestId) -> Option<T> {
        if self.outcome(request) == Outcome::Unknown {
            return None;
        }
        let (_, response) = self.answers().responses.get(&request)?;
        let typed = response.downcast_ref::<T>();
        assert!(
            typed.is_some(),
            "the answer is a `{}`, not a `{}`,",
            response.path_of_type(),
            type_name::<T>()
        );
        typed.cloned()
    }

    pub(super) fn answers(&self) -> &Answers {
        self.stepper.engine().observer(self.answers)
    }

    /// Waits until a node is no longer busy, and returns its id.
    #[track_caller]
    pub(super) fn await_turn(&mut self, name: &str) -> NodeId {
        let node = self.node(name);
        assert!(self.world().is_up(node), "{name} is down,");
        assert!(!self.world().is_paused(node), "{name} is paused,");

        let can_act = self.try_wait(&mut |sim| sim.can_act(node));
        assert!(can_act, "{}, {name} is always busy,", self.within());
        node
    }
}

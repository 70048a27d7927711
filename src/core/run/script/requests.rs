//! The requests of a script, and their answers.

use super::Script;
use super::log::Action;
use super::nodes::list;
use crate::base::names::quoted;
use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, Map, Set};
use crate::faults::fault::Fault;
use crate::network::Address;
use crate::nodes::client::RequestId;
use crate::nodes::process::{AnyValue, Outcome, Value};
use crate::observe::record::{Observer, Record, What};
use crate::simulation::manual::{can_act, manual_requests};
use std::any::type_name;
use std::fmt::Debug;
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
        self.begin_step(format!("request({node:?}, {request:?})"), true);
        let client = self.await_turn(node);
        let known = manual_requests(self.sim(), client);
        if !known.contains(&request) {
            panic!("{node} does not take the request `{request}`; {},", self.list_requests(request));
        }

        let latest = |answers: &Answers| Some(RequestId { client, operation: *answers.latest.get(&client)? });
        let answered = latest(self.answers()).filter(|it| self.answers().responses.contains_key(it));
        self.inject(Fault::Request { node: client, request: request.to_string() });

        // The invocation may follow a sync.
        self.await_turn(node);
        self.conclude(&|event| matches!(event.action, Action::Fault(Fault::Request { .. })));
        // The step's own text says the same.
        self.log_mut().step().matched.clear();

        let invoked = latest(self.answers()).filter(|it| Some(*it) != answered);
        invoked.unwrap_or(RequestId { client, operation: NO_OPERATION })
    }

    /// Names the nodes that take a request, or else all the requests that nodes take.
    fn list_requests(&self, request: &str) -> String {
        let world = self.world();
        let takers = Vec::from_iter(world.ids().filter(|it| world.manual_requests(*it).contains(&request)));
        if !takers.is_empty() {
            return list("nodes that take it now", takers.into_iter().map(|it| world.name(it)));
        }

        let mut roles: Map<&str, Set<&str>> = Map::new();
        for node in world.ids().filter(|it| !world.manual_requests(*it).is_empty()) {
            roles.entry(world.role_of(node)).or_default().extend(world.manual_requests(node).iter().copied());
        }
        let offers =
            Vec::from_iter(roles.into_iter().map(|(role, all)| format!("{role} takes {}", quoted(all))));
        if offers.is_empty() { "no node takes requests".to_string() } else { offers.join(", and ") }
    }

    /// Repeats a request until it succeeds, and returns its result: `run.retry(|run| run.write("client-0"))`. A client that gives up asks
    /// another server next, so this finds the leader. Each attempt is a new operation, and one that has failed may still take effect.
    #[track_caller]
    pub fn retry<T, E: Debug>(&mut self, mut attempt: impl FnMut(&mut Self) -> Result<T, E>) -> T {
        let end = self.now() + self.timeout;
        loop {
            let began = self.now();
            let error = match attempt(self) {
                Ok(result) => return result,
                Err(error) => error,
            };
            let took_time = self.now() > began;
            assert!(took_time, "the attempt ends with {error:?} at once, so a retry changes nothing,");
            assert!(self.now() < end, "{}, each attempt ends with {error:?},", self.within());
        }
    }

    /// Waits for the outcome of a request. It is unknown if the client gives up, or after the [timeout](Self::set_timeout).
    #[track_caller]
    pub fn outcome(&mut self, request: RequestId) -> Outcome {
        let name = self.world().name(request.client);
        assert!(request.operation != NO_OPERATION, "{name} has not called `ctx.invoke` for this request,");

        self.begin_step(format!("wait for the answer to {name}"), true);
        let answers = self.answers;
        self.try_wait(&mut |sim| sim.observer(answers).responses.contains_key(&request));
        self.conclude(&|event| match event.action {
            Action::Responds(operation, ..) => RequestId { client: event.node, operation } == request,
            _ => false,
        });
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
        let expected = type_name::<T>();
        assert!(typed.is_some(), "the answer is a `{}`, not a `{expected}`,", response.path_of_type());
        typed.cloned()
    }

    /// Returns the facts of a type that processes have [reported](crate::process::Context::report_fact) so far.
    pub fn facts<T: Value>(&self) -> impl Iterator<Item = &T> {
        let stage = self.stepper.engine().stage.as_ref().expect("a script runs");
        stage.facts.iter().filter_map(|fact| fact.downcast_ref())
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

        let can_act = self.try_wait(&mut |sim| can_act(sim, node));
        assert!(can_act, "{}, {name} is always busy,", self.within());
        node
    }
}

//! Whether the clients of programs and async nodes get answers. If they never do, every safety check holds.

use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::observe::record::{Observer, Record, What, kind_of};
use crate::protocol::effect::Outcome;
use crate::protocol::process::Style;
use crate::world::World;
use std::collections::BTreeMap;

/// Further kinds of requests count as one. Requests that are numbers would each be a kind.
const MAX_KINDS: usize = 64;

/// For each role of clients and each kind of its requests, the seeds with one and the seeds with an answer. The requests of
/// programs have one kind, whose name is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Requests(BTreeMap<String, BTreeMap<String, (u64, u64)>>);

impl Requests {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn merge(&mut self, other: &Requests) {
        for (role, kind, (asked, answered)) in other.iter() {
            let seeds = self.seeds(role, kind);
            *seeds = (seeds.0 + asked, seeds.1 + answered);
        }
    }

    /// Returns the roles and kinds that got no answer in any of so many `seeds`.
    pub(super) fn unanswered(&self, seeds: u64) -> impl Iterator<Item = (&str, &str)> {
        // A request that few seeds have may be a reaction to the fault that also loses it.
        let is_silent = self.iter().all(|(.., (_, answered))| answered == 0);
        let unanswered = self
            .iter()
            .filter(move |(.., (asked, answered))| is_silent || *answered == 0 && *asked > seeds / 2);
        unanswered.map(|(role, kind, _)| (role, kind))
    }

    fn iter(&self) -> impl Iterator<Item = (&str, &str, (u64, u64))> {
        self.0.iter().flat_map(|(role, kinds)| kinds.iter().map(|(kind, seeds)| (&**role, &**kind, *seeds)))
    }

    fn seeds(&mut self, role: &str, kind: &str) -> &mut (u64, u64) {
        self.0.entry(role.to_string()).or_default().entry(kind.to_string()).or_default()
    }
}

/// Observes the requests of one run.
pub(super) struct RequestObserver {
    has_programs: bool,
    /// For each node and each kind of its requests, whether one was answered.
    answered: BTreeMap<NodeId, Map<String, bool>>,
    /// The kinds of the open operations.
    open: BTreeMap<(NodeId, u64), String>,
}

impl RequestObserver {
    /// Returns `None` if all nodes are state machines. Their figures often show an outage on purpose.
    pub(super) fn of(world: &World) -> Option<RequestObserver> {
        let has_programs = world.styles().any(Style::is_program);
        let observer = RequestObserver { has_programs, answered: BTreeMap::new(), open: BTreeMap::new() };
        (has_programs || world.styles().any(|style| matches!(style, Style::Async))).then_some(observer)
    }

    pub(super) fn requests(&self, world: &World) -> Requests {
        let has_clients = world.ids().any(|node| world.is_client(node));
        let mut requests = Requests::default();
        for (node, kinds) in self.answered.iter().filter(|(node, _)| !has_clients || world.is_client(**node))
        {
            for (kind, is_answered) in kinds.iter() {
                let seeds = requests.seeds(world.role_of(*node), kind);
                *seeds = (1, seeds.1.max(u64::from(*is_answered)));
            }
        }
        requests
    }
}

impl Observer for RequestObserver {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Invoked { client, operation, value } => {
                let kinds = self.answered.entry(client).or_default();
                let mut kind = if self.has_programs { String::new() } else { kind_of(value) };
                if kinds.len() >= MAX_KINDS && !kinds.contains_key(&kind) {
                    kind.clear();
                }
                if !*kinds.entry(kind.clone()).or_default() {
                    self.open.insert((client, operation), kind);
                }
            }
            What::Responded { client, operation, outcome, .. } => {
                // The operation of a program also fails if nobody listens.
                let is_answer = outcome == Outcome::Ok || outcome == Outcome::Failed && !self.has_programs;
                if let Some(kind) = self.open.remove(&(client, operation)).filter(|_| is_answer) {
                    self.answered.entry(client).or_default().insert(kind, true);
                }
            }
            _ => {}
        }
    }
}

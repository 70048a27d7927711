//! Whether the clients of programs and async nodes get answers. If they never do, every safety check holds.

use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, Map};
use crate::base::time::Time;
use crate::nodes::effect::Outcome;
use crate::nodes::process::AnyValue;
use crate::observe::record::{Observer, Record, What, kind_of};
use crate::simulation::programs::{Contact, Programs, Reach};
use crate::world::World;
use std::collections::BTreeMap;

/// Further kinds of requests count as one. Requests that are numbers would each be a kind.
const MAX_KINDS: usize = 64;

/// The answers for each role of clients and each kind of its requests. The requests of programs have one kind, whose name is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Requests(BTreeMap<String, BTreeMap<String, Answers>>);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
struct Answers {
    /// The number of seeds that need an answer.
    asked: u64,
    /// The number of seeds that have one.
    answered: u64,
    /// The furthest that a program has got without an answer.
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "Option::is_none"))]
    furthest: Option<Contact>,
}

impl Requests {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn has_answer(&self) -> bool {
        self.iter().any(|(.., answers)| answers.answered > 0)
    }

    pub(super) fn merge(&mut self, other: &Requests) {
        for (role, kind, other) in other.iter() {
            let answers = self.answers(role, kind);
            answers.asked += other.asked;
            answers.answered += other.answered;
            answers.furthest = answers.furthest.take().max(other.furthest.clone());
        }
    }

    /// Returns the roles and kinds that got no answer in any of so many `seeds`, each with the reason if it is known.
    pub(crate) fn unanswered(&self, seeds: u64) -> impl Iterator<Item = (&str, &str, Option<&str>)> {
        // A request that few seeds have may be a reaction to the fault that also loses it.
        let is_silent = !self.has_answer();
        self.iter()
            .filter(move |(.., answers)| is_silent || answers.answered == 0 && answers.asked > seeds / 2)
            .map(|(role, kind, answers)| (role, kind, answers.furthest.as_ref().map(|contact| &*contact.why)))
    }

    fn iter(&self) -> impl Iterator<Item = (&str, &str, &Answers)> {
        let roles = self.0.iter();
        roles.flat_map(|(role, kinds)| kinds.iter().map(|(kind, answers)| (&**role, &**kind, answers)))
    }

    fn answers(&mut self, role: &str, kind: &str) -> &mut Answers {
        self.0.entry(role.to_string()).or_default().entry(kind.to_string()).or_default()
    }
}

impl Answers {
    /// Adds a node to the answers of a single run.
    fn add_node(&mut self, is_answered: bool, contact: Option<&Contact>) {
        self.asked = 1;
        if is_answered {
            self.answered = 1;
        } else {
            self.furthest = self.furthest.take().max(contact.cloned());
        }
    }
}

/// Observes the requests of one run.
#[derive(Default)]
pub(super) struct RequestObserver {
    /// See [`Programs::report_contacts`].
    by_contact: bool,
    /// For each node and each kind of its requests, whether one was answered.
    answered: LargeMap<NodeId, Map<String, bool>>,
    /// The kinds of the open operations.
    open: LargeMap<(NodeId, u64), String>,
    /// The last contact of each program, which counts in place of its operations.
    contacts: LargeMap<NodeId, Contact>,
}

impl RequestObserver {
    /// Returns `None` if all nodes are state machines. Their figures often show an outage on purpose.
    pub(super) fn of(world: &World) -> Option<RequestObserver> {
        let by_contact = Programs::of(world).report_contacts;
        let observer = RequestObserver { by_contact, ..RequestObserver::default() };
        (by_contact || world.has_async_nodes()).then_some(observer)
    }

    pub(super) fn requests(&self, world: &World) -> Requests {
        let has_clients = world.ids().any(|node| world.is_client(node));
        let has_servers = world.ids().any(|node| !world.is_client(node));
        let asks = |node: &NodeId| {
            if has_clients { world.is_client(*node) } else { self.answered.contains_key(node) }
        };

        let mut requests = Requests::default();
        for node in world.ids().filter(asks) {
            let role = world.role_of(node);
            match self.contacts.get(&node) {
                // It is not meant to contact anyone.
                Some(Contact { reach: Reach::Isolated, .. }) if !(has_clients && has_servers) => {}
                Some(contact) => {
                    let is_answered = matches!(contact.reach, Reach::Connected | Reach::Answered);
                    requests.answers(role, "").add_node(is_answered, Some(contact));
                }
                None => {
                    for (kind, is_answered) in self.answered.get(&node).into_iter().flat_map(Map::iter) {
                        requests.answers(role, kind).add_node(*is_answered, None);
                    }
                }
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
                let mut kind = if self.by_contact { String::new() } else { kind_of(value) };
                if kinds.len() >= MAX_KINDS && !kinds.contains_key(&kind) {
                    kind.clear();
                }
                if !*kinds.entry(kind.clone()).or_default() {
                    self.open.insert((client, operation), kind);
                }
            }
            What::Responded { client, operation, outcome, .. } => {
                // The operation of a program also fails if nobody listens.
                let is_answer = outcome == Outcome::Ok || outcome == Outcome::Failed && !self.by_contact;
                if let Some(kind) = self.open.remove(&(client, operation)).filter(|_| is_answer) {
                    self.answered.entry(client).or_default().insert(kind, true);
                }
            }
            _ => {}
        }
    }

    fn observe_fact(&mut self, _: Time, node: NodeId, fact: &dyn AnyValue) {
        self.contacts.extend(fact.downcast_ref::<Contact>().map(|contact| (node, contact.clone())));
    }
}

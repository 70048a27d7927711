//! A recording of a run: its messages with their fates, and its operations.

use super::case::Case;
use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, LargeSet, Map};
use crate::base::time::Time;
use crate::faults::fault::{Change, Edit, Fault, LinkFault, ThreadFault};
use crate::network::links::Links;
use crate::network::{Address, Fate};
use crate::nodes::effect::Retry;
use crate::nodes::value::AnyValue;
use crate::observe::record::{DropReason, Observer, Record, What, is_minor, kind_of};
use crate::simulation::Engine;
use crate::simulation::stage::ScriptEnded;
use std::time::Duration;

/// An observer that records messages and operations. Attach it before the first step. It misses the fate of
/// messages that were sent earlier.
#[derive(Clone, Debug, Default)]
pub struct Listener {
    messages: Vec<Message>,
    /// The first arrival of each message.
    arrivals: LargeMap<Address, Time>,
    lost: LargeSet<Address>,
    /// The links that a fault makes lose every message. Like a partition, it is smaller than a list of its losses.
    severed: Vec<Links>,
    doubled: LargeSet<Address>,
    /// The messages on slow or severed links.
    of_faults: LargeSet<Address>,
    operations: Map<NodeId, Vec<(u64, Time)>>,
    /// The number of each client's operations that its workload does not count: those of a script, and retries.
    unscheduled: Map<NodeId, u64>,
    /// Whether the next invocation is a retry.
    is_retry: bool,
    numbers: Map<NodeId, Vec<Time>>,
    clients: Vec<NodeId>,
    nodes: Vec<NodeId>,
    threads: Vec<(NodeId, ThreadFault)>,
}

/// A message of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// The address.
    pub address: Address,
    /// The first word of its `Debug` text, such as the name of its variant.
    pub kind: String,
    /// When it was sent.
    pub sent: Time,
    /// When the receiver handled it for the first time, or `None` if it never did.
    pub arrived: Option<Time>,
}

/// The recording of a run.
#[derive(Clone, Debug, Default)]
pub struct Heard {
    /// All messages, in the order of sending.
    pub messages: Vec<Message>,
    /// Lost and duplicated messages, as edits.
    pub unusual: Vec<Edit>,
    /// The delays of all other messages, as edits.
    pub delays: Vec<Edit>,
    /// The operations of each client, with their times.
    pub operations: Map<NodeId, Vec<(u64, Time)>>,
    /// When the process of each node drew its random numbers.
    pub numbers: Map<NodeId, Vec<Time>>,
    /// All clients.
    pub clients: Vec<NodeId>,
    /// All other nodes.
    pub nodes: Vec<NodeId>,
    /// The stalls of threads, and the schedules of restarted programs.
    pub threads: Vec<(NodeId, ThreadFault)>,
}

impl Observer for Listener {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Added { node, client: true, .. } => self.clients.push(node),
            What::Added { node, .. } => self.nodes.push(node),
            What::Sent { address, message } => {
                let (kind, sent) = (kind_of(message), record.time);
                self.messages.push(Message { address, kind, sent, arrived: None });
            }
            What::Delivered { address, .. } => _ = self.arrivals.entry(address).or_insert(record.time),
            What::Dropped { address, reason: DropReason::Loss, .. } => {
                let is_severed = self.severed.iter().any(|links| links.affects(address.from, address.to));
                if is_severed { &mut self.of_faults } else { &mut self.lost }.insert(address);
            }
            What::Fault { fault: Fault::Link { links, fault: LinkFault::TOTAL_LOSS }, .. } => {
                self.severed.push(links.clone().normalized())
            }
            What::Fault { fault: Fault::HealLink { links, fault: LinkFault::TOTAL_LOSS }, .. } => {
                self.severed.retain(|it| *it != links.clone().normalized())
            }
            What::Fault { fault: Fault::Heal, .. } => self.severed.clear(),
            What::Duplicated { address } => _ = self.doubled.insert(address),
            What::Slowed { address } => _ = self.of_faults.insert(address),
            What::Drew { node, count } => {
                self.numbers.entry(node).or_default().resize(count as usize, record.time);
            }
            What::Invoked { client, .. } if self.is_retry => {
                self.is_retry = false;
                *self.unscheduled.entry(client).or_default() += 1;
            }
            What::Invoked { client, operation, value } if !is_minor(value) => {
                let operation = operation.saturating_sub(self.unscheduled.get(&client).copied().unwrap_or(0));
                self.operations.entry(client).or_default().push((operation, record.time));
            }
            _ => {}
        }
    }

    fn observe_fact(&mut self, _: Time, node: NodeId, fact: &dyn AnyValue) {
        self.threads.extend(fact.downcast_ref::<ThreadFault>().map(|fault| (node, *fault)));
        self.is_retry |= fact.downcast_ref::<Retry>().is_some();

        // A case begins where a script ends.
        if let Some(ScriptEnded { starting }) = fact.downcast_ref() {
            self.messages.clear();
            let operations = std::mem::take(&mut self.operations);
            let count = |node: &NodeId| Some((*node, operations.get(node)?.len() as u64));
            self.unscheduled = starting.iter().filter_map(count).collect();
        }
    }
}

impl Listener {
    /// Returns the recording of the run of `sim`, whose network settings must not have changed.
    pub fn heard(&self, sim: &Engine) -> Heard {
        let mut heard = Heard {
            operations: self.operations.clone(),
            numbers: self.numbers.clone(),
            clients: self.clients.clone(),
            nodes: self.nodes.clone(),
            threads: self.threads.clone(),
            ..Heard::default()
        };
        for message @ Message { address, kind, .. } in &self.messages {
            let arrived = self.arrivals.get(address).copied();
            heard.messages.push(Message { arrived, ..message.clone() });
            let edit = |change| Edit { address: *address, kind: Some(kind.clone()), change };
            if self.lost.contains(address) {
                heard.unusual.push(edit(Change::Drop));
                continue;
            }
            let Fate::Arrives { after, .. } = sim.drawn_fate(*address) else { continue };
            match self.doubled.contains(address).then(|| sim.delay_of_copy(*address)) {
                Some(copy) => heard.unusual.push(edit(Change::Duplicate(Duration::from_nanos(copy)))),
                None if self.of_faults.contains(address) => {}
                None => heard.delays.push(edit(Change::Delay(Duration::from_nanos(after)))),
            }
        }
        heard
    }
}

impl Heard {
    /// Returns the recording of a run, which is empty without a [`Listener`].
    pub(crate) fn of(sim: &Engine) -> Heard {
        sim.find_observer::<Listener>().map(|listener| listener.heard(sim)).unwrap_or_default()
    }

    /// Returns the case with its stale edits moved to the nearest message of the same kind on the same link, or `None`
    /// if nothing can be moved. A change of the code may shift message numbers, for example by one more heartbeat.
    pub fn follow(&self, case: &Case, stale: &[Edit]) -> Option<Case> {
        let mut moved = case.clone();
        for edit in case.edits.iter().filter(|edit| stale.contains(edit)) {
            let is_taken = |address| moved.edits.iter().any(|other| other.address == address);
            let link = |address: Address| (address.from, address.to);
            let distance = |address: Address| address.number.abs_diff(edit.address.number);
            let alike = self.unusual.iter().chain(&self.delays).filter(|other| other.kind == edit.kind);
            let on_link = alike.map(|other| other.address).filter(|it| link(*it) == link(edit.address));
            let nearest = on_link.filter(|it| !is_taken(*it)).min_by_key(|it| distance(*it));
            let place = moved.edits.iter().position(|other| other == edit);
            if let (Some(address), Some(place)) = (nearest, place) {
                moved.edits[place].address = address;
            }
        }
        (moved != *case).then_some(moved)
    }
}

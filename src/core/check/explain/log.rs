//! The events of a run, named so that those of two runs can be compared.

use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, Map};
use crate::base::time::Time;
use crate::network::Address;
use crate::observe::fields::{Fields, fields};
use crate::observe::named::transmission;
use crate::observe::record::{Observer, Record, What};

/// An event of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// When it happened.
    pub time: Time,
    /// The node that it happened to, or `None` if it concerns several.
    pub node: Option<NodeId>,
    /// What happened, with the contents of the message.
    pub text: String,
    /// The fields of the process that changed, with their new values.
    pub changed: String,
}

/// Identifies an event in two runs: a name, such as the address of a message, and how often the name has occurred.
pub(super) type Key = (String, u64);

/// An observer that keeps the events of a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Log {
    pub(super) events: Vec<(Key, Event)>,
    occurred: LargeMap<String, u64>,
    /// The number of events when each message was sent.
    sent: LargeMap<Address, usize>,
    /// For each event that handled a message, the number of events when the message was sent.
    causes: Map<usize, (NodeId, usize)>,
    /// The latest state of each process.
    states: Map<NodeId, Fields>,
}

impl Log {
    fn add(&mut self, time: Time, node: Option<NodeId>, name: String, text: String) {
        let occurred = self.occurred.entry(name.clone()).or_default();
        *occurred += 1;
        self.events.push(((name, *occurred), Event { time, node, text, changed: String::new() }));
    }

    /// Returns the events from `after` on, and before `until`.
    pub(super) fn between(&self, after: Time, until: Time) -> Vec<Event> {
        let events = self.events.iter().map(|(_, event)| event);
        events.filter(|event| event.time >= after && event.time < until).cloned().collect()
    }

    /// Returns whether each event is in the causal past of the last one, itself included.
    pub(super) fn led_to_last(&self) -> Vec<bool> {
        // For each node, the events before this one are in the past.
        let mut known: Map<NodeId, usize> = Map::new();
        let mut led = vec![false; self.events.len()];
        for (place, (_, event)) in self.events.iter().enumerate().rev() {
            let is_last = place + 1 == self.events.len();
            // A fault of several nodes may have influenced everything.
            let is_known = event.node.is_none_or(|node| known.get(&node).is_some_and(|bound| place < *bound));
            led[place] = is_last || is_known;
            if !led[place] {
                continue;
            }
            let cause = self.causes.get(&place).copied();
            for (node, bound) in event.node.map(|node| (node, place)).into_iter().chain(cause) {
                let known = known.entry(node).or_default();
                *known = bound.max(*known);
            }
        }
        led
    }
}

impl Observer for Log {
    fn wants_states(&self) -> bool {
        true
    }

    fn observe(&mut self, record: Record<'_>) {
        let time = record.time;
        match record.what {
            What::Sent { address, .. } => {
                self.sent.insert(address, self.events.len());
            }
            What::Delivered { address, copy, message } => {
                if let Some(sent) = self.sent.get(&address) {
                    self.causes.insert(self.events.len(), (address.from, *sent));
                }
                let text = transmission([address.from, address.to], &format!("{message:?}"), copy, None);
                self.add(time, Some(address.to), message_name(address, copy), text);
            }
            What::Dropped { address, copy, message, reason } => {
                let text =
                    transmission([address.from, address.to], &format!("{message:?}"), copy, Some(reason));
                self.add(time, Some(address.to), message_name(address, copy), text);
            }
            What::Fired { node, timer } => {
                let name = format!("{node} timer {timer:?}");
                self.add(time, Some(node), name.clone(), name);
            }
            What::State { node, state, .. } => {
                let state = fields(&format!("{state:?}"));
                let Some(before) = self.states.insert(node, state.clone()) else { return };
                if let Some((_, event)) = self.events.last_mut().filter(|(_, event)| event.node == Some(node))
                {
                    let changed = state.iter().filter(|field| !before.contains(field));
                    let changed: Vec<String> =
                        changed.map(|(name, value)| format!("{name}: {value}")).collect();
                    event.changed = changed.join(", ");
                }
            }
            What::Fault { fault, .. } => {
                let node = Some(fault.nodes()).filter(|nodes| nodes.len() == 1).map(|nodes| nodes[0]);
                self.add(time, node, fault.to_string(), fault.to_string());
            }
            What::Noted { node, text } => {
                let name = format!("{node} \"{text}\"");
                self.add(time, Some(node), name.clone(), name);
            }
            What::Invoked { client, operation, value } => {
                let name = format!("{client}/{operation} invoked");
                self.add(time, Some(client), name, format!("{client} asks {value:?}"));
            }
            What::Responded { client, operation, outcome, value } => {
                let outcome = format!("{outcome:?}").to_lowercase();
                let text = format!("{client} is answered {value:?} ({outcome})");
                self.add(time, Some(client), format!("{client}/{operation} responded"), text);
            }
            _ => {}
        }
    }
}

/// Returns the address, with a mark for the copy of a duplicated message.
fn message_name(address: Address, copy: bool) -> String {
    format!("{address}{}", if copy { "'" } else { "" })
}

//! Replicated data types that merge without conflict (Shapiro, Preguiça, Baquero and Zawirski, "Conflict-free Replicated Data
//! Types", SSS 2011): a register that keeps concurrent writes as *siblings*, a counter, a set and a sequence.
//!
//! All four are one structure. Each change of a replica has a *dot*: the replica and a number. A [`Causal`] holds *items*, each
//! under the dot of the change that added it, and the dots of all changes that it knows. If one side has an item and the other
//! knows its dot but has no such item, the item was removed. Nothing else is needed to merge two replicas in any order (Almeida,
//! Shoker and Baquero, "Delta State Replicated Data Types", JPDC 2018, section 7). A change is itself a small `Causal`, a *delta*.
//!
//! | data | insert | remove |
//! |---|---|---|
//! | register | replaces the siblings that the replica has | removes them |
//! | counter | adds one to the replica's own count | subtracts one |
//! | set | adds an element | removes the additions that the replica has, so a concurrent one wins |
//! | sequence | puts an element between two others | removes an element |

use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use serde::{Deserialize, Serialize};

/// A change: the replica that made it, and its number there, from 1.
pub type Dot = (NodeId, u64);

/// A set of changes. All up to a number for each replica, and single ones beyond: a version vector with exceptions.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dots {
    vector: Map<NodeId, u64>,
    beyond: Set<Dot>,
}

impl Dots {
    fn last(&self, node: NodeId) -> u64 {
        self.vector.get(&node).copied().unwrap_or(0)
    }

    /// Returns true if the change is one of them.
    pub fn contains(&self, dot: Dot) -> bool {
        dot.1 <= self.last(dot.0) || self.beyond.contains(&dot)
    }

    fn insert(&mut self, (node, number): Dot) {
        self.beyond.insert((node, number));
        while self.beyond.remove(&(node, self.last(node) + 1)) {
            *self.vector.entry(node).or_default() += 1;
        }
    }

    fn includes(&self, other: &Dots) -> bool {
        other.vector.iter().all(|(node, last)| *last <= self.last(*node))
            && other.beyond.iter().all(|dot| self.contains(*dot))
    }

    fn merge(&mut self, other: &Dots) {
        for (&node, &last) in &other.vector {
            let known = self.vector.entry(node).or_default();
            *known = last.max(*known);
        }
        let beyond: Vec<Dot> = self.beyond.iter().chain(&other.beyond).copied().collect();
        self.beyond.clear();
        beyond
            .into_iter()
            .filter(|dot| dot.1 > self.last(dot.0))
            .collect::<Vec<_>>()
            .into_iter()
            .for_each(|dot| self.insert(dot));
    }
}

/// What a change has added.
#[derive(Clone, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub enum Item {
    /// A sibling of the register with this key.
    Value(u64, Version),
    /// All that a replica has added to the counter.
    Count(i64),
    /// An element of the set.
    Member(u64),
    /// An element of the sequence, and its position.
    Element(Position, RequestId),
}

/// A value of a register, after its Lamport time. Who can take only one sibling takes the greatest: it never replaces a newer value.
pub type Version = (u64, RequestId);

/// A position in a sequence. There is always another one between two of them.
pub type Position = Vec<u64>;

/// The kind of data.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Data {
    /// A register for each key, with siblings.
    Register,
    /// A number that everybody can raise and lower.
    Counter,
    /// A set. If an element is added and removed at the same time, it stays.
    Set,
    /// A sequence, as in a text that several people edit.
    Sequence,
}

/// Items, and the changes that are known. An item whose change is known but which is missing was removed.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub struct Causal {
    items: Map<Dot, Item>,
    known: Dots,
}

impl Causal {
    /// Returns the items.
    pub fn items(&self) -> impl Iterator<Item = &Item> {
        self.items.values()
    }

    /// Returns all that these have together.
    pub fn merged<'a>(parts: impl IntoIterator<Item = &'a Causal>) -> Causal {
        let mut all = Causal::default();
        for part in parts {
            all.merge(part);
        }
        all
    }

    /// Merges what another replica has, and returns whether anything was new. The order does not matter, nor does it matter
    /// how often.
    pub fn merge(&mut self, other: &Causal) -> bool {
        let count = self.items.len();
        self.items.retain(|dot, _| other.items.contains_key(dot) || !other.known.contains(*dot));
        if self.known.includes(&other.known) {
            return self.items.len() < count;
        }
        let new = other.items.iter().filter(|(dot, _)| !self.known.contains(**dot));
        self.items.extend(new.map(|(dot, item)| (*dot, item.clone())));
        self.known.merge(&other.known);
        true
    }

    /// Returns what was added, without what was removed.
    pub(crate) fn additions(&self) -> Causal {
        let mut additions = Causal { items: self.items.clone(), known: Dots::default() };
        self.items.keys().for_each(|dot| additions.known.insert(*dot));
        additions
    }

    /// Returns the change of `node` that replaces some items by another one. It is not merged yet.
    fn replace(&self, node: NodeId, replaced: impl Fn(Dot, &Item) -> bool, by: Option<Item>) -> Causal {
        let mut delta = Causal::default();
        let gone = self.items.iter().filter(|(dot, item)| replaced(**dot, item));
        gone.for_each(|(dot, _)| delta.known.insert(*dot));
        if let Some(item) = by {
            let dot = (node, self.known.last(node) + 1);
            delta.known.insert(dot);
            delta.items.insert(dot, item);
        }
        delta
    }

    /// Returns the change by which `node` inserts `value` at a key, element or place.
    pub fn insert(&self, data: Data, node: NodeId, at: u64, value: RequestId) -> Causal {
        match data {
            Data::Register => {
                let is_sibling = |_, item: &Item| matches!(item, Item::Value(key, _) if *key == at);
                let time = self.siblings(at).max().map_or(1, |(time, _)| time + 1);
                self.replace(node, is_sibling, Some(Item::Value(at, (time, value))))
            }
            Data::Counter => self.count(node, 1),
            Data::Set => self.replace(node, |_, item| *item == Item::Member(at), Some(Item::Member(at))),
            Data::Sequence => {
                let sequence = self.sequence();
                let place = (at as usize).min(sequence.len());
                let left = place.checked_sub(1).map_or(&[][..], |left| sequence[left].0);
                let mut position = between(left, sequence.get(place).map(|(right, _)| *right));
                // Two replicas may choose the same position at the same time.
                position.extend([node.index() as u64, self.known.last(node) + 1]);
                self.replace(node, |_, _| false, Some(Item::Element(position, value)))
            }
        }
    }

    /// Returns the change by which `node` removes what is at a key, element or place.
    pub fn remove(&self, data: Data, node: NodeId, at: u64) -> Causal {
        let sequence = self.sequence();
        let element = sequence.get(at as usize % sequence.len().max(1)).map(|(position, _)| *position);
        let is_gone = |_, item: &Item| match item {
            Item::Value(key, _) | Item::Member(key) => *key == at,
            Item::Element(position, _) => Some(&**position) == element,
            Item::Count(_) => false,
        };
        match data {
            Data::Counter => self.count(node, -1),
            _ => self.replace(node, is_gone, None),
        }
    }

    /// Each replica has one item in the counter, and replaces it.
    fn count(&self, node: NodeId, more: i64) -> Causal {
        let own = self.items.iter().find(|((owner, _), _)| *owner == node);
        let count = own.map_or(0, |(_, item)| if let Item::Count(count) = item { *count } else { 0 });
        self.replace(node, |(owner, _), _| owner == node, Some(Item::Count(count + more)))
    }

    /// Returns the elements of the sequence in order.
    pub fn sequence(&self) -> Vec<(&[u64], RequestId)> {
        let elements = self.items().filter_map(|item| match item {
            Item::Element(position, value) => Some((&**position, *value)),
            _ => None,
        });
        let mut elements: Vec<_> = elements.collect();
        elements.sort();
        elements
    }

    /// Returns the sum of the counter.
    pub fn total(&self) -> i64 {
        self.items().map(|item| if let Item::Count(count) = item { *count } else { 0 }).sum()
    }

    /// Returns the siblings of the register with this key.
    pub fn siblings(&self, at: u64) -> impl Iterator<Item = Version> {
        self.items().filter_map(move |item| match item {
            Item::Value(key, version) if *key == at => Some(*version),
            _ => None,
        })
    }
}

/// Returns a position between two others. Positions are compared like words, and never end with 0.
pub(crate) fn between(left: &[u64], mut right: Option<&[u64]>) -> Position {
    let mut position = Position::new();
    loop {
        let place = position.len();
        let low = left.get(place).copied().unwrap_or(0);
        let high = right.map_or(u64::MAX, |right| right[place]);
        if high - low > 1 {
            position.push(low + ((high - low) / 2).min(1 << 20));
            return position;
        }
        position.push(low);
        right = right.filter(|_| low == high);
    }
}

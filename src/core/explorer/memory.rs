//! The values that properties remember along a path. They are part of the state at its end.

use super::outcome::Violated;
use super::table::Numbered;
use crate::base::fingerprint::fingerprint;
use crate::properties::property::{Memory, Property, When};
use crate::world::World;
use std::sync::Mutex;

/// The distinct memories of a search, by number. Threads add them in any order, so results must not depend on the numbers.
pub(super) struct Memories<'s> {
    /// The properties that remember.
    properties: Vec<&'s Property<'s>>,
    known: Mutex<Numbered<Remembered>>,
}

/// One value for each property.
#[derive(Clone)]
struct Remembered {
    values: Vec<Memory>,
    fingerprint: u128,
    /// The first property that was violated on the way.
    violated: Option<Violated>,
}

impl<'s> Memories<'s> {
    pub(super) fn new(properties: &'s [Property<'s>]) -> Self {
        let is_asked = |property: &&Property<'_>| property.remembers() && property.when == When::Always;
        let properties: Vec<_> = properties.iter().filter(is_asked).collect();
        let values = properties.iter().map(|property| property.start()).collect();
        let mut known = Numbered::default();
        // Number zero is the memory before the first state.
        known.insert(0, Remembered { values, fingerprint: 0, violated: None });
        Memories { properties, known: Mutex::new(known) }
    }

    /// Returns whether no property remembers anything.
    pub(super) fn is_empty(&self) -> bool {
        self.properties.is_empty()
    }

    /// Evaluates the properties in `world`, with the memory `before`. Returns the number of the memory afterwards, and
    /// the difference that it makes to the fingerprint of the state.
    pub(super) fn after(&self, before: u32, world: &World) -> (u32, u128) {
        let Remembered { mut values, fingerprint: old, .. } = self.get(before);
        let mut violated = None;
        for (property, memory) in self.properties.iter().zip(&mut values) {
            let violation = Violated::by(&property.name, || property.ask(memory, world));
            violated = violated.or(violation);
        }
        let fingerprints: Vec<u128> = values.iter().map(Memory::fingerprint).collect();
        let new = fingerprint(&(fingerprints, violated.is_some()));
        let mut known = self.known.lock().expect("no thread panics with the lock");
        let number = known.find(new);
        let number =
            number.unwrap_or_else(|| known.insert(new, Remembered { values, fingerprint: new, violated }));
        (number, new.wrapping_sub(old))
    }

    /// Returns the property that was violated on the way to a state with this memory.
    pub(super) fn violated_by(&self, number: u32) -> Option<Violated> {
        if self.is_empty() { None } else { self.get(number).violated }
    }

    /// Returns what a property remembers in the memory with this number.
    pub(super) fn of(&self, property: &Property<'_>, number: u32) -> Memory {
        let place = self.properties.iter().position(|other| other.name == property.name);
        place.map_or_else(|| property.start(), |place| self.get(number).values.swap_remove(place))
    }

    fn get(&self, number: u32) -> Remembered {
        self.known.lock().expect("no thread panics with the lock")[number].clone()
    }

    /// Estimates the memory in use.
    pub(super) fn bytes(&self) -> usize {
        let known = self.known.lock().expect("no thread panics with the lock");
        known.len() * (size_of::<Remembered>() + 512)
    }
}

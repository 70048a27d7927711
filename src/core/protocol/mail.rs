//! Messages in flight, stored apart so that only handlers need to know their type.

use super::value::{AnyValue, Value};
use std::any::Any;
use std::fmt::Debug;

/// The key of a message in a [`Mail`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Letter(u32);

/// The messages of type `M` that were sent and not yet handled.
#[derive(Clone, Debug)]
pub(crate) struct Mail<M> {
    places: Vec<Place<M>>,
    /// The first free place, or the length if there is none.
    free: u32,
}

#[derive(Clone, Debug)]
enum Place<M> {
    Taken(M),
    /// Holds the next free place.
    Free(u32),
}

impl<M: Value> Mail<M> {
    pub(crate) fn new() -> Self {
        Mail { places: Vec::new(), free: 0 }
    }

    /// Downcasts `mail`.
    ///
    /// # Panics
    /// Panics if its messages are of another type, which the types of `Simulation` rule out.
    #[inline(always)]
    pub(crate) fn of(mail: &mut dyn AnyMail) -> &mut Self {
        (mail as &mut dyn Any).downcast_mut().expect("all processes of a simulation share a message type")
    }

    #[inline(always)]
    pub(crate) fn put(&mut self, message: M) -> Letter {
        let letter = self.free;
        match self.places.get_mut(letter as usize) {
            Some(place) => {
                let Place::Free(next) = *place else { unreachable!("`free` is the index of a free place") };
                self.free = next;
                *place = Place::Taken(message);
            }
            None => self.add(message),
        }
        Letter(letter)
    }

    #[cold]
    fn add(&mut self, message: M) {
        self.places.push(Place::Taken(message));
        self.free = u32::try_from(self.places.len()).expect("fewer than 2^32 messages are in flight");
    }

    #[inline(always)]
    pub(crate) fn take(&mut self, Letter(letter): Letter) -> M {
        let place = std::mem::replace(&mut self.places[letter as usize], Place::Free(self.free));
        self.free = letter;
        let Place::Taken(message) = place else { unreachable!("{TAKEN}") };
        message
    }

    pub(crate) fn get(&self, Letter(letter): Letter) -> &M {
        let Place::Taken(message) = &self.places[letter as usize] else { unreachable!("{TAKEN}") };
        message
    }
}

const TAKEN: &str = "a message is there until it is handled or discarded";

/// A [`Mail`] whose message type is not known.
pub(crate) trait AnyMail: Any + Debug + Send + Sync {
    fn message(&self, letter: Letter) -> &dyn AnyValue;
    fn copy(&mut self, letter: Letter) -> Letter;
    fn discard(&mut self, letter: Letter);
    fn clone_mail(&self) -> Box<dyn AnyMail>;
}

impl<M: Value> AnyMail for Mail<M> {
    fn message(&self, letter: Letter) -> &dyn AnyValue {
        self.get(letter)
    }
    fn copy(&mut self, letter: Letter) -> Letter {
        let message = self.get(letter).clone();
        self.put(message)
    }
    fn discard(&mut self, letter: Letter) {
        self.take(letter);
    }
    fn clone_mail(&self) -> Box<dyn AnyMail> {
        Box::new(self.clone())
    }
}

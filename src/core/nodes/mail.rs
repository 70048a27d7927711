//! Messages in flight, stored apart so that only handlers need to know their type.

use super::value::{AnyMessage, AnyValue, Labelled, Value};
use std::any::{Any, type_name};
use std::fmt::Debug;
use std::sync::Arc;

/// The key of a message in a [`Mail`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Letter(u32);

/// Marks the letter of a message that is not of its mail's type. Such a letter is beyond all places, so a bounds check finds it.
const OTHER: u32 = 1 << 31;

/// The messages that were sent and not yet handled. Those of type `M` need no allocation.
#[derive(Clone, Debug)]
pub(crate) struct Mail<M> {
    places: Vec<Place<M>>,
    /// The first free place, or the length if there is none.
    free: u32,
    others: Option<Box<Mail<AnyMessage>>>,
}

#[derive(Clone, Debug)]
enum Place<M> {
    Taken(M),
    /// Holds the next free place.
    Free(u32),
}

impl<M: Value> Mail<M> {
    pub(crate) fn new() -> Self {
        Mail { places: Vec::new(), free: 0, others: None }
    }

    /// Downcasts `mail`.
    ///
    /// # Panics
    /// Panics if it is the mail of another type.
    #[inline(always)]
    pub(crate) fn of(mail: &mut dyn AnyMail) -> &mut Self {
        (mail as &mut dyn Any).downcast_mut().expect("a process gets a mail of its message type")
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
        assert!(self.places.len() < OTHER as usize, "fewer than 2^31 messages are in flight");
        self.free = self.places.len() as u32;
    }

    /// # Panics
    /// Panics if the message is of another type.
    #[inline(always)]
    pub(crate) fn take(&mut self, Letter(letter): Letter) -> M {
        let Some(place) = self.places.get_mut(letter as usize) else {
            return self.take_labelled(Letter(letter));
        };
        let place = std::mem::replace(place, Place::Free(self.free));
        self.free = letter;
        let Place::Taken(message) = place else { unreachable!("{TAKEN}") };
        message
    }

    /// Takes a message from among those of other types, where those with a label are.
    #[cold]
    fn take_labelled(&mut self, letter: Letter) -> M {
        self.take_any(letter).downcast().unwrap_or_else(|message| unexpected(&message, type_name::<M>()))
    }

    /// Adds a message that observers see with a label.
    pub(crate) fn put_labelled(&mut self, message: M, label: impl Value) -> Letter {
        let labelled = Labelled { message: AnyMessage::new(message).0, label: Arc::new(label) };
        put_other(&mut self.others, AnyMessage(Arc::new(labelled)))
    }

    fn get(&self, Letter(letter): Letter) -> &M {
        let Place::Taken(message) = &self.places[letter as usize] else { unreachable!("{TAKEN}") };
        message
    }
}

const TAKEN: &str = "a message is there until it is handled or discarded";

#[cold]
fn unexpected(AnyMessage(message): &AnyMessage, expected: &str) -> ! {
    let found = message.path_of_type();
    panic!("a process with messages of type `{expected}` got {message:?}, of type `{found}`")
}

impl Letter {
    /// Returns the key among the messages of other types, if the message is one of them.
    #[inline]
    fn among_others(self) -> Option<Letter> {
        self.0.checked_sub(OTHER).map(Letter)
    }
}

/// A [`Mail`] whose message type is not known.
pub(crate) trait AnyMail: Any + Debug + Send + Sync {
    /// Returns a message as observers see it: never in an [`AnyMessage`].
    fn message(&self, letter: Letter) -> &dyn AnyValue;
    /// Returns a message as it is stored. Its fingerprint differs from those of messages of other types.
    fn stored(&self, letter: Letter) -> &dyn AnyValue;
    fn put_any(&mut self, message: AnyMessage) -> Letter;
    fn take_any(&mut self, letter: Letter) -> AnyMessage;
    fn copy(&mut self, letter: Letter) -> Letter;
    fn discard(&mut self, letter: Letter);
    fn clone_mail(&self) -> Box<dyn AnyMail>;
}

impl<M: Value> AnyMail for Mail<M> {
    fn message(&self, letter: Letter) -> &dyn AnyValue {
        match letter.among_others() {
            None => {
                let message = self.get(letter);
                (message as &dyn Any).downcast_ref::<AnyMessage>().map_or(message, |any| &*any.0)
            }
            Some(letter) => &*self.others.as_ref().expect(TAKEN).get(letter).0,
        }
    }
    fn stored(&self, letter: Letter) -> &dyn AnyValue {
        match letter.among_others() {
            None => self.get(letter),
            Some(letter) => self.others.as_ref().expect(TAKEN).get(letter),
        }
    }
    fn put_any(&mut self, message: AnyMessage) -> Letter {
        match message.downcast() {
            Ok(message) => self.put(message),
            Err(message) => put_other(&mut self.others, message),
        }
    }
    fn take_any(&mut self, letter: Letter) -> AnyMessage {
        match letter.among_others() {
            None => AnyMessage::new(self.take(letter)),
            Some(letter) => take_other(&mut self.others, letter),
        }
    }
    fn copy(&mut self, letter: Letter) -> Letter {
        match letter.among_others() {
            None => self.put(self.get(letter).clone()),
            Some(letter) => Letter(self.others.as_mut().expect(TAKEN).copy(letter).0 + OTHER),
        }
    }
    fn discard(&mut self, letter: Letter) {
        match letter.among_others() {
            None => drop(self.take(letter)),
            Some(letter) => drop(take_other(&mut self.others, letter)),
        }
    }
    fn clone_mail(&self) -> Box<dyn AnyMail> {
        Box::new(self.clone())
    }
}

fn put_other(others: &mut Option<Box<Mail<AnyMessage>>>, message: AnyMessage) -> Letter {
    Letter(others.get_or_insert_with(|| Box::new(Mail::new())).put(message).0 + OTHER)
}

fn take_other(others: &mut Option<Box<Mail<AnyMessage>>>, letter: Letter) -> AnyMessage {
    others.as_mut().expect(TAKEN).take(letter)
}

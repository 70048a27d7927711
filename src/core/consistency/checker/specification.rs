//! The trait that describes an object to the checkers.

use crate::consistency::history::{ClientId, History, Moment};
use std::fmt::Debug;
use std::hash::Hash;

/// The sequential behaviour of an object: what it does when operations come one at a time.
pub trait Specification {
    /// The state of the object. It should be cheap to clone and to compare.
    type State: Clone + Eq + Hash;
    /// An operation with its arguments.
    type Operation: Clone + Eq + Hash + Debug;
    /// The response to an operation.
    type Response: Clone + Eq + Hash + Debug;

    /// Returns the state before the first operation.
    fn initial(&self) -> Self::State;

    /// Returns the state after `operation`, or `None` if in `state` it cannot return `response`.
    ///
    /// `response` is `None` if it is not known; then any response is possible.
    fn step(
        &self,
        state: &Self::State,
        operation: &Self::Operation,
        response: Option<&Self::Response>,
    ) -> Option<Self::State>;

    /// Returns the key of the object that `operation` uses, if objects are independent of each other.
    ///
    /// Objects are checked separately only if every operation of the history has a key.
    fn key(&self, _operation: &Self::Operation) -> Option<String> {
        None
    }

    /// Returns whether `operation` never changes the state when it returns `response`. This makes checking faster.
    fn reads(&self, _operation: &Self::Operation, _response: Option<&Self::Response>) -> bool {
        false
    }

    /// Returns whether `response` says something about the state, unlike the acknowledgement of a write. A run without such a
    /// response is inconclusive.
    fn observes(&self, _operation: &Self::Operation, _response: &Self::Response) -> bool {
        true
    }

    /// Formats an operation for witnesses: `read 1`.
    fn describe(&self, operation: &Self::Operation, response: Option<&Self::Response>) -> String {
        match response {
            Some(response) => format!("{operation:?}: {response:?}"),
            None => format!("{operation:?}"),
        }
    }

    /// Judges a history of one object, if that can be done without a search. The error has the places of a few operations that
    /// contradict each other, or none if it is not known which. They make witnesses of long histories small.
    fn judge(&self, _history: &[EntryOf<'_, Self>]) -> Option<Result<(), Vec<usize>>> {
        None
    }

    /// Returns whether `reader` returned something that `writer` wrote. Witnesses show the writer of what does not fit.
    fn wrote(&self, _writer: &EntryOf<'_, Self>, _reader: &EntryOf<'_, Self>) -> bool {
        false
    }

    /// Explains in a sentence why the minimal history is not linearizable because of `history[impossible]`.
    /// `None` selects a general sentence.
    fn explain(&self, _history: &[EntryOf<'_, Self>], _impossible: usize) -> Option<String> {
        None
    }

    /// Explains in a sentence why `history[impossible]` contradicts the operations before it, of which a witness shows only
    /// some. `history` has all of them. `None` leaves it to [`explain`](Self::explain).
    fn explain_among(&self, _history: &[EntryOf<'_, Self>], _impossible: usize) -> Option<String> {
        None
    }

    /// Returns a priority for each operation; the search tries the lowest first. `None` selects the order of
    /// responses. This affects speed only.
    fn order(&self, _history: &[EntryOf<'_, Self>]) -> Option<Vec<u64>> {
        None
    }

    /// Returns whether states only grow under the operations of `history`, so that [`is_past`](Self::is_past) may
    /// be used.
    fn grows(&self, _history: &[EntryOf<'_, Self>]) -> bool {
        false
    }

    /// Returns whether `operation` can no longer return `response`, in `state` or in any later state. This makes
    /// checking faster.
    fn is_past(
        &self,
        _state: &Self::State,
        _operation: &Self::Operation,
        _response: &Self::Response,
    ) -> bool {
        false
    }

    /// Returns the approximate size of a state in bytes, which counts towards the memory budget.
    fn bytes(&self, _state: &Self::State) -> usize {
        size_of::<Self::State>()
    }
}

/// Returns whether a history has a response that [observes](Specification::observes) the state.
pub(crate) fn has_observation<S: Specification>(specification: &S, history: &HistoryOf<S>) -> bool {
    let mut answered =
        history.operations().iter().filter_map(|it| Some((&it.operation, it.response.as_ref()?)));
    answered.any(|(operation, response)| specification.observes(operation, response))
}

/// An operation that took place or whose outcome is unknown.
#[derive(Debug)]
pub struct Entry<'a, O, R> {
    /// The operation.
    pub operation: &'a O,
    /// Its response, if it is known.
    pub response: Option<&'a R>,
    /// The position of its invocation among all events of the history.
    pub invoked: u64,
    /// The position of its response; `None` if the outcome is unknown.
    pub responded: Option<u64>,
    /// Its index in the history.
    pub index: usize,
    /// The client that invoked it.
    pub client: ClientId,
    /// The moment of its invocation, for messages.
    pub began: Moment,
    /// The moment of its response, for messages.
    pub ended: Option<Moment>,
}

impl<O, R> Clone for Entry<'_, O, R> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<O, R> Copy for Entry<'_, O, R> {}

/// An [`Entry`] with the operations and responses of the specification `S`.
pub type EntryOf<'a, S> = Entry<'a, <S as Specification>::Operation, <S as Specification>::Response>;

/// A [`History`] with the operations and responses of the specification `S`.
pub type HistoryOf<S> = History<<S as Specification>::Operation, <S as Specification>::Response>;

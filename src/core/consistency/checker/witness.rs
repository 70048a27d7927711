//! The reason why a history is not consistent.

use crate::consistency::history::{ClientId, Moment};

/// A small part of a history that is not consistent. Its `Display` is a sentence and a drawing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Witness {
    /// What is wrong, in a sentence.
    pub sentence: String,
    /// The operations of the part, as indices in the history, in the order of invocation.
    pub operations: Vec<usize>,
    /// The operation that has no place in an order with the others, as an index in the history.
    pub impossible: usize,
    /// A valid order of the others, as indices in the history. Operations of unknown outcome that did not take effect
    /// are left out.
    pub order: Vec<usize>,
    /// The length of the longest consistent prefix of the object's history, in responses. `None` if it is unknown,
    /// and for models under which prefixes say nothing.
    pub prefix: Option<usize>,
    /// The number of responses in the object's history.
    pub responses: usize,
    /// `operations`, ready to be drawn. Of many, the last ones.
    pub bars: Vec<Bar>,
}

/// An operation in a drawing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bar {
    /// The client.
    pub client: ClientId,
    /// The operation and its response: `read 1`.
    pub label: String,
    /// The moment of the invocation.
    pub invoked: Moment,
    /// The moment of the response; `None` if the outcome is unknown.
    pub responded: Option<Moment>,
    /// The position in the order of the others, from one.
    pub place: Option<usize>,
    /// Whether this is the operation that has no place.
    pub impossible: bool,
}

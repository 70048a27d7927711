//! Checks histories for linearizability, sequential consistency and the session guarantees. (Feature `checker`.)
//!
//! A [`Specification`] says what an object does when operations come one at a time. A check asks whether the
//! operations of a [`History`](super::history::History) have an order that the specification allows:
//!
//! - [`linearizable`]: each operation takes effect at one moment between its invocation and its response (Herlihy
//!   and Wing, "Linearizability", TOPLAS 1990);
//! - [`sequentially_consistent`]: the operations of each client take effect in its own order (Lamport, 1979);
//! - [`sessions`]: the four session guarantees (Terry et al., 1994), for stores in which every written value is unique;
//! - [`convergence`]: eventual consistency with a stated time (Vogels, 2009);
//! - [`transactions`]: levels of isolation, from read uncommitted to strict serializable (Adya, 1999).
//!
//! An operation of unknown outcome may take effect at any time after its invocation, or never. A failed operation did
//! not take place. If the [`Budget`] is too small to decide a history, the verdict is [`Unknown`](Verdict::Unknown).
//!
//! A specification takes about twenty lines:
//!
//! ```
//! use netsplit::checker::history::History;
//! use netsplit::checker::{Budget, Specification, Verdict, linearizable};
//! use netsplit::process::Outcome;
//!
//! /// A switch that returns its previous position.
//! struct Switch;
//!
//! #[derive(Clone, Debug, PartialEq, Eq, Hash)]
//! enum Turn { On, Off }
//!
//! impl Specification for Switch {
//!     type State = bool;
//!     type Operation = Turn;
//!     type Response = bool;
//!     fn initial(&self) -> bool { false }
//!     fn step(&self, on: &bool, turn: &Turn, previous: Option<&bool>) -> Option<bool> {
//!         let allowed = previous.is_none_or(|previous| previous == on);
//!         allowed.then_some(*turn == Turn::On)
//!     }
//! }
//!
//! let mut history = History::new();
//! for (client, turn, previous) in [(1, Turn::On, false), (2, Turn::Off, true), (1, Turn::On, true)] {
//!     let operation = history.invoke(client, turn, None);
//!     history.respond(operation, Outcome::Ok, Some(previous), None);
//! }
//! let Verdict::Violated(witness) = linearizable(&Switch, &history, &Budget::default()) else { panic!() };
//! assert_eq!(witness.impossible, 2); // the switch was off at that time
//! ```
//!
//! # Search
//!
//! Each object is checked separately, because linearizability is local (Herlihy and Wing). If no operations overlap,
//! there is only one order. Registers, texts, logs, queues, stacks and priority queues whose values are unique are decided
//! without a search, in about linear time, and so are sets that only grow. All other histories are searched depth first, in the order of responses, and visited
//! configurations are remembered (Wing and Gong 1993; Lowe, "Testing for Linearizability", 2017).
//!
//! A configuration consists of the next response, the state, the open operations that have taken effect, and how many
//! operations of each kind of unknown outcome have. A visited configuration also rules out those that differ only in
//! having used more operations of unknown outcome. Three more rules cut the search:
//!
//! - An operation that only [reads](Specification::reads) takes effect as soon as possible, since it changes nothing.
//! - Of equal open operations, the one with the earliest response goes first, since they are interchangeable.
//! - An operation of unknown outcome is tried only if it changes what the next operation does.
//!
//! # Witnesses
//!
//! A [`Witness`] explains the first response that no order allows. It is a part of the history that is violated whatever the
//! other operations did:
//!
//! - a few operations that [contradict](Specification::judge) each other, if the specification can name them; otherwise
//! - the last operations before the response, after a few that lead to the state in which they begin; and then
//! - without those that can be removed one by one or in groups.
//!
//! Some violations need thousands of operations, such as a counter that misses one of many additions. Then the last
//! ones are shown.

mod check;
pub mod convergence;
pub mod files;
mod guarantee;
mod intern;
mod late_start;
mod map_calls;
mod minimize;
mod object;
mod search;
mod sequential;
pub mod sessions;
pub(crate) mod specification;
pub mod specifications;
mod svg;
mod text;
mod timeline;
pub mod transactions;
mod transitions;
mod verdict;
mod witness;

pub use super::history;
pub(crate) use check::check_run;
pub use check::{is_linearizable, linearizable, sequentially_consistent};
#[cfg(feature = "explorer")]
pub(crate) use intern::PairMap;
pub use map_calls::{MapAccess, MapCalls};
pub(crate) use minimize::Order;
pub use specification::{Entry, EntryOf, HistoryOf, Specification};
pub use verdict::{Budget, Progress, Spent, Verdict};
pub use witness::{Bar, Witness};

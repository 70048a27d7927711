//! The names of nodes, which reports print in place of their ids.
//!
//! Ids are deep inside users' messages, states and errors, which only their `Debug` and `Display` can print. So a report formats
//! them in a scope in which an id prints its name. Handlers never run in such a scope, and no verdict comes from one.

use crate::base::sorted::{Map, Set};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, Mutex};

/// Looks up names, which are not copied: a simulation can have millions of nodes.
pub(crate) trait Directory: Send + Sync {
    fn name_at(&self, index: usize) -> Option<&str>;
    fn place_at(&self, index: usize) -> Option<Place>;
    fn writes(&self) -> Option<&Writes>;
}

/// The place of a node among those of its role.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Place {
    /// From zero.
    pub index: u64,
    /// The number of nodes of the role.
    pub count: u64,
    pub(crate) prefix: Option<&'static str>,
}

impl Place {
    /// Returns the number of the node's turn, from one, if the nodes of its role count 1, 2, 3 by turns.
    pub fn number(self, turn: u64) -> u64 {
        turn.saturating_mul(self.count).saturating_add(self.index + 1).saturating_sub(self.count)
    }
}

/// For some roles, the letters before the numbers of their operations: `T` gives T1, T2 and so on. Without letters, the numbers
/// are the values of a store, and come from the [`Writes`] if the run keeps these.
#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct Prefixes(pub Map<String, &'static str>, pub Option<Writes>);

/// Numbers the writes of a run as they begin. Clones share the numbers, since observers take their names before the run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Writes(Arc<Mutex<BTreeMap<(usize, u64), u64>>>);

impl Writes {
    pub(crate) fn add(&self, client: usize, operation: u64) {
        let mut numbers = self.0.lock().expect("no holder panics");
        let next = numbers.len() as u64 + 1;
        numbers.entry((client, operation)).or_insert(next);
    }

    pub(crate) fn number(&self, client: usize, operation: u64) -> Option<u64> {
        self.0.lock().expect("no holder panics").get(&(client, operation)).copied()
    }

    /// Returns those of the current [scope](Names::scope).
    pub(crate) fn current() -> Option<Writes> {
        Names::current().0?.writes().cloned()
    }
}

/// The numbers are only printed, and are no part of a state.
impl Hash for Writes {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// Returns `replica` for the name `replica-3`. A name without a number is its own role.
pub fn role_of(name: &str) -> &str {
    match name.rsplit_once('-') {
        Some((role, number)) if number.parse::<u64>().is_ok() => role,
        _ => name,
    }
}

/// A copy of the names, for an observer, which does not see the world.
pub(crate) struct Listed(Vec<(String, Place)>, Option<Writes>);

impl Listed {
    pub(crate) fn new(names: &[&str], prefixes: &Prefixes) -> Listed {
        let roles = Vec::from_iter(names.iter().map(|name| role_of(name)));

        let mut counts = Map::<&str, u64>::new();
        let mut indices = Vec::new();
        for role in &roles {
            let count = counts.entry(role).or_default();
            indices.push(*count);
            *count += 1;
        }

        let place =
            |(role, index)| Place { index, count: counts[role], prefix: prefixes.0.get(*role).copied() };
        let places = roles.iter().zip(indices).map(place);
        Listed(names.iter().map(|name| name.to_string()).zip(places).collect(), prefixes.1.clone())
    }
}

impl Directory for Listed {
    fn name_at(&self, index: usize) -> Option<&str> {
        Some(&self.0.get(index)?.0)
    }

    fn place_at(&self, index: usize) -> Option<Place> {
        Some(self.0.get(index)?.1)
    }

    fn writes(&self) -> Option<&Writes> {
        self.1.as_ref()
    }
}

/// The names of the nodes of a simulation. The default has none, so that ids stay ids.
#[derive(Clone, Default)]
pub struct Names(Option<Arc<dyn Directory>>);

#[derive(Default)]
struct Scope {
    names: Names,
    /// The names for [`note`].
    of_notes: Names,
    /// The indices of the nodes that were printed, if they are wanted.
    printed: Option<BTreeSet<usize>>,
    /// The same for operations, each with the index of its client.
    operations: Option<Vec<(usize, u64)>>,
}

thread_local! {
    static SCOPE: RefCell<Scope> = RefCell::default();
}

impl Scope {
    fn enter<T>(self, inside: impl FnOnce() -> T) -> T {
        struct Restore(Scope);
        impl Drop for Restore {
            fn drop(&mut self) {
                SCOPE.set(std::mem::take(&mut self.0));
            }
        }

        let _restore = Restore(SCOPE.replace(self));
        inside()
    }
}

impl Names {
    pub(crate) fn new(directory: Arc<dyn Directory>) -> Names {
        Names(Some(directory))
    }

    /// Returns the names of the current scope.
    pub(crate) fn current() -> Names {
        // The destructor of another thread-local may print an id.
        SCOPE.try_with(|scope| scope.borrow().names.clone()).unwrap_or_default()
    }

    pub(crate) fn get(&self, index: usize) -> Option<&str> {
        self.0.as_ref()?.name_at(index)
    }

    /// Returns the names in the order of the ids.
    pub fn iter(&self) -> impl Iterator<Item = &str> {
        (0..).map_while(|index| self.get(index))
    }

    /// Returns the text of a value, with names for its ids.
    pub fn show(&self, value: impl fmt::Display) -> String {
        self.scope(|| value.to_string())
    }

    /// Calls `format`, in which ids print as names. It must neither run a simulation nor write a stored format.
    pub fn scope<T>(&self, format: impl FnOnce() -> T) -> T {
        Scope { names: self.clone(), ..Scope::default() }.enter(format)
    }

    /// Like [`scope`](Self::scope) within a run, whose [notes](Self::in_notes) keep their names.
    pub(crate) fn scope_in_run<T>(&self, inside: impl FnOnce() -> T) -> T {
        let of_notes = SCOPE.with_borrow(|scope| scope.of_notes.clone());
        Scope { names: self.clone(), of_notes, ..Scope::default() }.enter(inside)
    }

    /// Like [`scope`](Self::scope), and also returns the indices of the nodes that were printed.
    pub(crate) fn mentions<T>(&self, format: impl FnOnce() -> T) -> (T, BTreeSet<usize>) {
        let scope = Scope { names: self.clone(), printed: Some(BTreeSet::new()), ..Scope::default() };
        scope.enter(|| (format(), SCOPE.take().printed.unwrap_or_default()))
    }

    /// Like [`scope`](Self::scope), and returns the operations whose ids were printed.
    pub(crate) fn operations(&self, format: impl FnOnce()) -> Vec<(usize, u64)> {
        Scope { names: self.clone(), operations: Some(Vec::new()), ..Scope::default() }.enter(|| {
            format();
            SCOPE.with_borrow_mut(|scope| scope.operations.take().unwrap_or_default())
        })
    }

    /// Calls `run`, in which only the notes of processes have names. Notes are part of the digest, so the run must not need one.
    pub(crate) fn in_notes<T>(&self, run: impl FnOnce() -> T) -> T {
        Scope { of_notes: self.clone(), ..Scope::default() }.enter(run)
    }
}

impl fmt::Debug for Names {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

/// Returns whether a failure report is being formatted, in which a [`NodeId`](crate::simulation::NodeId) prints the name of its node.
///
/// A type that uses an id only to be unique, such as a ballot, can then print something that does not look like a node.
pub fn prints_names() -> bool {
    SCOPE.try_with(|scope| scope.borrow().names.0.is_some()).unwrap_or(false)
}

/// Returns the place of the node with this index, inside a [scope](Names::scope).
pub(crate) fn place_at(index: usize) -> Option<Place> {
    SCOPE.try_with(|scope| scope.borrow().names.0.as_ref()?.place_at(index)).ok().flatten()
}

/// Passes the name of the node with this index to `print`, inside a [scope](Names::scope).
pub(crate) fn mention<T>(index: usize, print: impl FnOnce(&str) -> T) -> Option<T> {
    let mentioned = SCOPE.try_with(|scope| {
        let Scope { names, printed, .. } = &mut *scope.borrow_mut();
        let name = names.get(index)?;
        printed.iter_mut().for_each(|printed| _ = printed.insert(index));
        Some(print(name))
    });
    mentioned.ok().flatten()
}

/// Notes that the id of an operation is printed.
pub(crate) fn mention_operation(client: usize, number: u64) {
    _ = SCOPE.try_with(|scope| scope.borrow_mut().operations.as_mut().map(|all| all.push((client, number))));
}

/// Returns the text of a note.
pub(crate) fn note(text: &dyn fmt::Display) -> String {
    SCOPE.with_borrow(|scope| scope.of_notes.clone()).show(text)
}

/// Lists distinct names in backticks.
pub(crate) fn quoted<'n>(names: impl IntoIterator<Item = &'n str>) -> String {
    let names: Set<&str> = names.into_iter().collect();
    names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::role_of;

    #[test]
    fn the_role_is_the_name_without_its_number() {
        assert_eq!(["replica-12", "monitor", "service-b"].map(role_of), ["replica", "monitor", "service-b"]);
    }
}

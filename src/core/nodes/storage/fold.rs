//! Rebuilds a value from the log. Reading the whole log at each restart would make a run with many restarts quadratic.

use super::{Bytes, Storage, StorageError};
use serde::de::DeserializeOwned;
use std::any::Any;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

/// A shorter log is read whole, so that searches, which copy the storage, have no memo.
const MIN_ENTRIES: usize = 256;

/// The last result for the durable entries. It is no part of the state, and copies of a storage share it.
#[derive(Clone, Debug, Default)]
pub(super) struct Memo(OnceLock<Arc<Mutex<Option<Folded>>>>);

#[derive(Debug)]
struct Folded {
    /// The address of the function that has made the value.
    function: usize,
    entries: usize,
    /// The last of these entries. Each append has an allocation of its own, so this identifies all before it.
    last: Bytes,
    value: Box<dyn Any + Send>,
}

impl Storage {
    /// Applies each entry of the [log](Self::log) to a default value, oldest first, and returns the value.
    ///
    /// The next call copies the value and applies only the later entries, so `apply` must depend on nothing but its arguments.
    pub fn fold_log<T: DeserializeOwned, S: Clone + Default + Send + 'static>(
        &self,
        apply: fn(&mut S, Result<T, StorageError>),
    ) -> S {
        let (mut value, entries) = self.fold_durable(apply).unwrap_or_default();
        self.log_from(entries).for_each(|entry| apply(&mut value, entry));
        value
    }

    /// Brings the memo up to date. Returns its value and its number of entries, or `None` if the log is short.
    fn fold_durable<T: DeserializeOwned, S: Clone + Default + Send + 'static>(
        &self,
        apply: fn(&mut S, Result<T, StorageError>),
    ) -> Option<(S, usize)> {
        let mut whole = self.view.log.iter().take(self.durable.log.len()).enumerate().skip(MIN_ENTRIES);
        let (index, last) = whole.rfind(|(_, entry)| entry.is_some())?;
        let entries = index + 1;

        let memo = self.folded.0.get_or_init(Arc::default);
        let mut memo = memo.lock().unwrap_or_else(PoisonError::into_inner);
        let function = apply as usize;
        let earlier =
            memo.take().filter(|folded| folded.function == function && self.begins_with(folded, entries));
        let earlier = earlier.and_then(|folded| Some((*folded.value.downcast::<S>().ok()?, folded.entries)));

        let (mut value, done) = earlier.unwrap_or_default();
        self.log_from(done).take(entries - done).for_each(|entry| apply(&mut value, entry));
        let copy = value.clone();
        *memo = Some(Folded { function, entries, last: last.clone()?, value: Box::new(value) });
        Some((copy, entries))
    }

    /// Returns whether the first `entries` of the log begin with those of a memo, which may come from a copy of the storage.
    fn begins_with(&self, folded: &Folded, entries: usize) -> bool {
        let last = self.view.log[..entries].get(folded.entries - 1).and_then(Option::as_ref);
        last.is_some_and(|last| Arc::ptr_eq(last, &folded.last))
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Write, encode};
    use super::*;
    use proptest::prelude::*;
    use std::cell::Cell;

    thread_local! {
        static APPLIED: Cell<usize> = const { Cell::new(0) };
    }

    fn collect(all: &mut Vec<Option<u32>>, entry: Result<u32, StorageError>) {
        APPLIED.set(APPLIED.get() + 1);
        all.push(entry.ok());
    }

    fn append(storage: &mut Storage, numbers: std::ops::Range<u32>) {
        for number in numbers {
            let write = Write::Append(encode(&number));
            storage.show(write.clone());
            storage.issue(write);
        }
    }

    proptest! {
        #[test]
        fn a_fold_is_that_of_the_whole_log(steps in prop::collection::vec((0..6, 0..2usize, 0..200u32), 0..40)) {
            let mut copies = [Storage::default(), Storage::default()];
            for (step, copy, number) in steps {
                match step {
                    0 => copies[copy].sync(),
                    1 => copies[copy].crash(number as usize, number % 2 == 0),
                    2 => copies[copy] = copies[1 - copy].clone(),
                    _ => append(&mut copies[copy], number..2 * number),
                }
                let whole = Vec::from_iter(copies[copy].log::<u32>().map(Result::ok));
                prop_assert_eq!(copies[copy].fold_log(collect), whole);
            }
        }
    }

    #[test]
    fn a_durable_entry_is_applied_once() {
        let mut storage = Storage::default();
        for _ in 0..10 {
            append(&mut storage, 0..1_000);
            storage.sync();
            storage.crash(0, false);
            storage.fold_log(collect);
        }
        assert_eq!(APPLIED.get(), 10_000);
    }
}

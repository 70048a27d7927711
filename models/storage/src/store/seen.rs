//! The set of requests that a replica has seen. It only grows, and each crash hashes and copies it, so both must be cheap.

use netsplit::client::RequestId;
use netsplit::process::fingerprint;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

const MAX_RECENT: usize = 64;
/// A larger set prints only its size, since a trace prints it after each event.
const MAX_PRINTED: usize = 120;

/// A set whose copies share all but its recent members. All lists are sorted.
#[derive(Clone, Default)]
pub(super) struct Seen {
    recent: Vec<RequestId>,
    /// Each is at most half as long as the one before.
    older: Vec<Arc<[RequestId]>>,
    fingerprint_of_older: u128,
}

impl Seen {
    /// Adds a request, and returns whether it is new.
    pub(super) fn insert(&mut self, id: RequestId) -> bool {
        let Err(place) = self.recent.binary_search(&id) else { return false };
        if self.older.iter().any(|list| list.binary_search(&id).is_ok()) {
            return false;
        }

        self.recent.insert(place, id);
        if self.recent.len() == MAX_RECENT {
            self.fingerprint_of_older = fingerprint(self);
            let mut merged = std::mem::take(&mut self.recent);
            while let Some(list) = self.older.pop_if(|list| list.len() <= merged.len()) {
                merged.extend_from_slice(&list);
            }
            merged.sort();
            self.older.push(merged.into());
        }
        true
    }
}

impl Hash for Seen {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.recent, self.fingerprint_of_older).hash(state);
    }
}

impl fmt::Debug for Seen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.recent.len() + self.older.iter().map(|list| list.len()).sum::<usize>();
        if count > MAX_PRINTED {
            return write!(f, "{count} requests");
        }

        let mut all = self.older.concat();
        all.extend(&self.recent);
        all.sort();
        f.debug_set().entries(all).finish()
    }
}

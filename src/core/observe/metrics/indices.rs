//! Finds an operation by its id.

use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::nodes::client::RequestId;

/// The index of each operation.
#[derive(Clone, Debug, Default)]
pub(super) struct Indices {
    /// For each client, pairs of a number and an index, sorted.
    pairs: Map<NodeId, Vec<(u64, usize)>>,
    /// For each client, the highest number among its forgotten operations.
    forgotten: Map<NodeId, u64>,
    /// Whether a forgotten operation may have been meant to change.
    pub has_missed_change: bool,
    /// The last insertion. Most marks and timeouts directly follow their invocation.
    latest: Option<(RequestId, usize)>,
}

/// Returns the place of a number, or where it belongs. Most clients count without gaps, which needs no search.
#[inline]
fn place(own: &[(u64, usize)], number: u64) -> Result<usize, usize> {
    let Some(back) = own.last().and_then(|(last, _)| last.checked_sub(number)) else { return Err(own.len()) };
    let guess = (own.len() as u64 - 1).saturating_sub(back) as usize;
    if own[guess].0 == number { Ok(guess) } else { own.binary_search_by_key(&number, |(number, _)| *number) }
}

impl Indices {
    #[inline]
    pub(super) fn get(&self, id: RequestId) -> Option<usize> {
        if let Some((latest, index)) = self.latest
            && latest == id
        {
            return Some(index);
        }
        let own = self.pairs.get(&id.client)?;
        Some(own[place(own, id.operation).ok()?].1)
    }

    #[inline(always)]
    pub(super) fn for_change(&mut self, id: RequestId) -> Option<usize> {
        let index = self.get(id);
        if index.is_none() {
            self.has_missed_change |= self.forgotten.get(&id.client) >= Some(&id.operation);
        }
        index
    }

    #[inline(always)]
    pub(super) fn insert(&mut self, id: RequestId, index: usize) {
        self.latest = Some((id, index));
        let own = self.pairs.entry(id.client).or_default();
        match place(own, id.operation) {
            Ok(place) => own[place].1 = index,
            Err(place) => own.insert(place, (id.operation, index)),
        }
    }

    pub(super) fn remove(&mut self, id: RequestId) {
        self.latest = None;
        if let Some(own) = self.pairs.get_mut(&id.client)
            && let Ok(place) = place(own, id.operation)
        {
            own.remove(place);
        }
    }

    pub(super) fn clear(&mut self) {
        self.latest = None;
        self.pairs.clear();
        self.has_missed_change |= !self.forgotten.is_empty();
    }

    /// Forgets the first `count` operations.
    #[cfg(feature = "plot")]
    pub(super) fn shift(&mut self, count: usize) {
        self.latest = None;
        for (client, own) in self.pairs.iter_mut() {
            if let Some((number, _)) = own.iter().rfind(|(_, index)| *index < count) {
                let highest = self.forgotten.entry(*client).or_default();
                *highest = (*number).max(*highest);
            }
            own.retain(|(_, index)| *index >= count);
            own.iter_mut().for_each(|(_, index)| *index -= count);
        }
    }

    /// Returns all, in the order of their ids.
    pub(super) fn iter(&self) -> impl Iterator<Item = (RequestId, usize)> {
        self.pairs.iter().flat_map(|(&client, own)| {
            own.iter().map(move |&(operation, index)| (RequestId { client, operation }, index))
        })
    }
}

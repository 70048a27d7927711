//! Finds an operation by its id.

use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::protocol::client::RequestId;

/// The index of each operation. For each client, it has pairs of a number and an index, sorted.
#[derive(Clone, Debug, Default)]
pub(super) struct Indices(Map<NodeId, Vec<(u64, usize)>>);

/// Returns the place of a number, or where it belongs. Most clients count without gaps, which needs no search.
#[inline]
fn place(own: &[(u64, usize)], number: u64) -> Result<usize, usize> {
    let Some(back) = own.last().and_then(|(last, _)| last.checked_sub(number)) else { return Err(own.len()) };
    let guess = (own.len() as u64 - 1).saturating_sub(back) as usize;
    if own[guess].0 == number { Ok(guess) } else { own.binary_search_by_key(&number, |(number, _)| *number) }
}

impl Indices {
    #[inline]
    pub fn get(&self, id: RequestId) -> Option<usize> {
        let own = self.0.get(&id.client)?;
        Some(own[place(own, id.operation).ok()?].1)
    }

    #[inline]
    pub fn insert(&mut self, id: RequestId, index: usize) {
        let own = self.0.entry(id.client).or_default();
        match place(own, id.operation) {
            Ok(place) => own[place].1 = index,
            Err(place) => own.insert(place, (id.operation, index)),
        }
    }

    pub fn remove(&mut self, id: RequestId) {
        if let Some(own) = self.0.get_mut(&id.client)
            && let Ok(place) = place(own, id.operation)
        {
            own.remove(place);
        }
    }

    /// Returns all, in the order of their ids.
    pub fn iter(&self) -> impl Iterator<Item = (RequestId, usize)> {
        self.0.iter().flat_map(|(&client, own)| {
            own.iter().map(move |&(operation, index)| (RequestId { client, operation }, index))
        })
    }
}

//! One direction of a connection: turns segments, which may be repeated or out of order, into bytes.

use netsplit_linux::Segment;
use std::collections::BTreeMap;

/// The max number of bytes that wait for a gap to be filled. Receive windows are much smaller.
const MAX_EARLY: usize = 16 << 20;

#[derive(Clone, Debug)]
pub(super) struct Stream {
    first: u64,
    next: u64,
    /// The data beyond a gap, by sequence number.
    early: BTreeMap<u64, Vec<u8>>,
    early_bytes: usize,
    /// The sequence number of the FIN.
    fin: Option<u64>,
}

impl Stream {
    /// Returns a stream whose first byte has this sequence number.
    pub(super) fn new(first: u64) -> Stream {
        Stream { first, next: first, early: BTreeMap::new(), early_bytes: 0, fin: None }
    }

    pub(super) fn began_with(&self, syn: &Segment) -> bool {
        self.first == syn.end()
    }

    /// Returns the sequence number after all that was taken.
    pub(super) fn next(&self) -> u64 {
        self.next.saturating_add(self.has_ended().into())
    }

    pub(super) fn has_ended(&self) -> bool {
        self.fin == Some(self.next)
    }

    /// Returns the bytes that a segment adds, and whether it ends the stream.
    pub(super) fn take(&mut self, Segment { seq, data, fin, .. }: &Segment) -> (Vec<u8>, bool) {
        let mut bytes = Vec::new();
        if self.has_ended() {
            return (bytes, false);
        }
        if *fin {
            self.fin = Some(seq.saturating_add(data.len() as u64));
        }
        let known = self.early.get(seq).map_or(0, Vec::len);
        if *seq <= self.next {
            self.append(*seq, data, &mut bytes);
        } else if data.len() > known && self.early_bytes < MAX_EARLY {
            self.early_bytes += data.len() - known;
            self.early.insert(*seq, data.clone());
        }
        while let Some(entry) = self.early.first_entry().filter(|entry| *entry.key() <= self.next) {
            let (seq, data) = entry.remove_entry();
            self.early_bytes -= data.len();
            self.append(seq, &data, &mut bytes);
        }
        (bytes, self.has_ended())
    }

    fn append(&mut self, seq: u64, data: &[u8], bytes: &mut Vec<u8>) {
        let new = usize::try_from(self.next - seq).ok().and_then(|old| data.get(old..)).unwrap_or_default();
        bytes.extend(new);
        self.next = self.next.saturating_add(new.len() as u64);
    }
}

//! The operations on one object, arranged for the [search](super::search): for each response, which operations are
//! open when it comes.

use super::object::{Interval, Object};
use super::transitions::Transitions;

const NONE: u32 = u32::MAX;

/// Entries are named by their index. "Known" ones have a response, the others have an unknown outcome.
#[derive(Default)]
pub(super) struct Timeline {
    /// The known entries, in the order of responses.
    pub responses: Vec<u32>,
    /// For each entry, its slot: the number of its bit in a configuration while it is open.
    pub slots: Vec<u32>,
    pub kinds: Vec<u32>,
    pub reads: Vec<bool>,
    /// For each entry, whether another known one is of the same kind.
    pub has_equals: Vec<bool>,
    /// For each entry, its [priority](Specification::order).
    priority: Vec<u64>,
    pub responded: Vec<u64>,
    /// For each response, the known entries that are open, in the order in which they are tried.
    open: Vec<u32>,
    open_ends: Vec<usize>,
    /// The entries of unknown outcome by kind, in the order of first invocations; and for each response, the number
    /// of kinds that have been invoked.
    pub unknown: Vec<UnknownKind>,
    pub unknown_ends: Vec<usize>,
    /// How many words the bits of a configuration take.
    pub words: usize,
    /// See [`Specification::grows`].
    pub grows: bool,
    /// The known entries in the order of invocation; and for each response, the first that is not yet invoked.
    pub by_invocation: Vec<u32>,
    pub later: Vec<usize>,
}

/// The operations of one kind whose outcome is unknown.
pub(super) struct UnknownKind {
    pub kind: u32,
    /// For each operation, how many responses precede its invocation, and its entry.
    pub from: Vec<(usize, u32)>,
}

impl Timeline {
    pub(super) fn new(
        object: &dyn Object,
        transitions: &Transitions<'_>,
        operations: &[Interval],
        kinds: Vec<u32>,
    ) -> Timeline {
        let responded: Vec<u64> =
            operations.iter().map(|operation| operation.responded.unwrap_or(u64::MAX)).collect();
        let responses = sorted(operations, |operation| operation.responded);
        let mut counts = vec![0_u32; transitions.kinds()];
        for &entry in &responses {
            counts[kinds[entry as usize] as usize] += 1;
        }
        let (order, grows) = object.hints(operations);
        let mut timeline = Timeline {
            slots: vec![0; operations.len()],
            reads: kinds.iter().map(|&kind| transitions.reads(kind)).collect(),
            has_equals: kinds.iter().map(|&kind| counts[kind as usize] > 1).collect(),
            priority: order.unwrap_or_else(|| responded.clone()),
            grows,
            kinds,
            responded,
            responses,
            ..Timeline::default()
        };
        timeline.fill(operations, transitions.kinds());
        timeline
    }

    fn fill(&mut self, operations: &[Interval], kinds: usize) {
        let by_invocation = sorted(operations, |operation| Some(operation.invoked));
        let mut next = 0;
        let (mut open, mut free_slots, mut slots): (Vec<u32>, Vec<u32>, u32) = (Vec::new(), Vec::new(), 0);
        let mut index_of_kind = vec![NONE; kinds];
        for (place, &response) in self.responses.iter().enumerate() {
            let before = self.responded[response as usize];
            while let Some(&entry) = by_invocation.get(next)
                && operations[entry as usize].invoked < before
            {
                next += 1;
                let kind = self.kinds[entry as usize];
                if self.responded[entry as usize] == u64::MAX {
                    let index = &mut index_of_kind[kind as usize];
                    // Configurations count the operations of a kind in 16 bits.
                    if *index == NONE || self.unknown[*index as usize].from.len() == usize::from(u16::MAX) {
                        *index = self.unknown.len() as u32;
                        self.unknown.push(UnknownKind { kind, from: Vec::new() });
                    }
                    self.unknown[*index as usize].from.push((place, entry));
                    continue;
                }
                self.by_invocation.push(entry);
                self.slots[entry as usize] = free_slots.pop().unwrap_or_else(|| {
                    let slot = slots;
                    slots += 1;
                    slot
                });
                let rank = |entry: u32| (self.priority[entry as usize], self.responded[entry as usize]);
                let at = open.partition_point(|&other| rank(other) < rank(entry));
                open.insert(at, entry);
            }
            self.open.extend_from_slice(&open);
            self.open_ends.push(self.open.len());
            self.unknown_ends.push(self.unknown.len());
            self.later.push(self.by_invocation.len());
            if let Some(at) = open.iter().position(|entry| *entry == response) {
                open.remove(at);
            }
            free_slots.push(self.slots[response as usize]);
        }
        self.words = (slots as usize).div_ceil(64).max(1);
    }

    /// Returns the known entries that are open at response number `place`.
    pub(super) fn open(&self, place: usize) -> &[u32] {
        let start = if place == 0 { 0 } else { self.open_ends[place - 1] };
        &self.open[start..self.open_ends[place]]
    }

    pub(super) fn bytes(&self) -> usize {
        self.open.len() * 4 + self.kinds.len() * 64
    }
}

/// Returns the operations that have a `moment`, in the order of these moments.
fn sorted(operations: &[Interval], moment: fn(&Interval) -> Option<u64>) -> Vec<u32> {
    let mut moments = Vec::with_capacity(operations.len());
    for (entry, operation) in operations.iter().enumerate() {
        if let Some(moment) = moment(operation) {
            moments.push((moment, entry as u64));
        }
    }
    moments.sort_unstable();
    moments.iter().map(|(_, entry)| *entry as u32).collect()
}

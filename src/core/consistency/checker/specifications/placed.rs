//! Decides histories whose responses show the order in which operations took effect.

use crate::base::sort::ColdSort;

/// The result for a history: the places of a few operations that contradict each other, if there are any. `None` if only a
/// search can tell.
pub(super) type Judgement = Option<Result<(), Vec<usize>>>;

/// An operation with its place in the order that the responses show.
#[derive(Clone, Copy)]
pub(super) struct Placed {
    /// The value that the operation replaced, changed or read. No operation on another value can take effect in between.
    pub value: usize,
    /// The place among the operations on this value. Those with equal places may take effect in any order.
    pub place: usize,
    pub invoked: u64,
    /// `u64::MAX` if there is no response.
    pub responded: u64,
    /// Its place in the history.
    pub entry: usize,
}

/// Judges whether the operations on one value, sorted by place, can take effect in this order.
///
/// Each operation takes effect at the latest invocation among those up to its place. If it has responded before that,
/// it precedes an operation with a lower place, and there is no such order.
pub(super) fn judge_order(operations: &[Placed]) -> Result<(), Vec<usize>> {
    let Some(mut latest) = operations.first() else { return Ok(()) };
    let mut before = 0;
    for equal in operations.chunk_by(|one, other| one.place == other.place) {
        if let Some(early) = equal.iter().find(|operation| operation.responded < before) {
            return Err(vec![latest.entry, early.entry]);
        }
        latest =
            equal.iter().fold(latest, |latest, one| if latest.invoked < one.invoked { one } else { latest });
        before = latest.invoked;
    }
    Ok(())
}

/// The time between the first response and the last invocation among the operations on a value.
struct Zone {
    from: u64,
    to: u64,
    /// The operations with these events, and the later of their responses.
    entries: [usize; 2],
    end: u64,
}

/// Judges whether the operations are linearizable. Value 0 is the initial one. Of several contradictions, returns the one that
/// ends first.
///
/// This is the algorithm of Gibbons and Korach ("Testing Shared Memories", SIAM J. Comput. 1997). If the first
/// response among the operations on a value precedes their last invocation, the object must hold the value between
/// the two (a *forward* zone), and forward zones must not overlap. If not, all operations on the value overlap (a
/// *backward* zone) and can take effect at any one moment in the zone, so it must not lie within a forward zone.
pub(super) fn judge_values(mut operations: Vec<Placed>) -> Result<(), Vec<usize>> {
    // The initial value counts as written before everything else.
    operations.push(Placed { value: 0, place: 0, invoked: 0, responded: 0, entry: usize::MAX });
    operations.sort_unstable_by_key(|operation| (operation.value, operation.place));
    let mut earliest: Option<(u64, Vec<usize>)> = None;
    let mut add = |end: u64, found: Vec<usize>| {
        if earliest.as_ref().is_none_or(|(other, _)| end < *other) {
            earliest = Some((end, found));
        }
    };
    let last_response = |operations: &mut dyn Iterator<Item = &Placed>| {
        let responses = operations.map(|operation| operation.responded);
        responses.filter(|responded| *responded < u64::MAX).max().unwrap_or(0)
    };
    let (mut forward, mut backward) = (Vec::new(), Vec::new());
    for same in operations.chunk_by(|one, other| one.value == other.value) {
        if let Err(found) = judge_order(same) {
            add(last_response(&mut same.iter().filter(|one| found.contains(&one.entry))), found);
            continue;
        }
        let first = same.iter().fold(&same[0], |a, b| if b.responded < a.responded { b } else { a });
        let last = same.iter().fold(&same[0], |a, b| if a.invoked < b.invoked { b } else { a });
        let [early, late] = [first.responded, last.invoked];
        let zones = if early < late { &mut forward } else { &mut backward };
        let end = last_response(&mut [first, last].into_iter());
        let entries = [first.entry, last.entry];
        zones.push(Zone { from: early.min(late), to: early.max(late), entries, end });
    }
    let mut add_zones = |one: &Zone, other: &Zone| {
        let entries = one.entries.into_iter().chain(other.entries);
        add(one.end.max(other.end), entries.filter(|entry| *entry != usize::MAX).collect());
    };
    forward.sort_by_number(|zone| zone.from);
    for pair in forward.windows(2).filter(|pair| pair[1].from <= pair[0].to) {
        add_zones(&pair[0], &pair[1]);
    }
    for zone in &backward {
        let place = forward.partition_point(|other| other.from < zone.from).checked_sub(1);
        if let Some(around) = place.map(|place| &forward[place]).filter(|around| zone.to < around.to) {
            add_zones(around, zone);
        }
    }
    earliest.map_or(Ok(()), |(_, found)| Err(found))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_contradiction_that_ends_first_is_returned() {
        // Values 1 and 2 contradict each other from event 50 on, values 3 and 4 from event 20 on.
        let spans = [(1, 1, 50), (2, 3, 5), (3, 10, 20), (4, 12, 14)];
        let mut operations = Vec::new();
        for (value, write, read) in spans {
            for (place, invoked) in [write, read].into_iter().enumerate() {
                let entry = operations.len();
                operations.push(Placed { value, place, invoked, responded: invoked + 1, entry });
            }
        }
        let found = judge_values(operations.clone()).map_err(|mut found| {
            found.sort_unstable();
            found
        });
        assert_eq!(found, Err(vec![4, 5, 6, 7]));
        operations.retain(|operation| operation.value % 2 == 0);
        assert_eq!(judge_values(operations), Ok(()));
    }
}

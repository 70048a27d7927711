//! Judges histories of queues, stacks and priority queues by the values that are taken.

use super::Content;
use super::queue_operation::{QueueEntry, QueueOperation, QueueResponse};
use crate::base::sort::ColdSort;
use crate::consistency::checker::intern::Interner;
use QueueOperation::{Put, Take};
use QueueResponse::{Empty, Value};
use std::collections::BTreeMap;

/// An operation: its invocation, its response, and its place in the history.
#[derive(Clone, Copy)]
pub(super) struct Span {
    pub from: u64,
    /// `u64::MAX` if there is no response.
    pub to: u64,
    pub entry: usize,
}

/// The operations on a value.
#[derive(Clone, Copy)]
pub(super) struct Held {
    pub put: Span,
    pub taken: Option<Span>,
}

/// The operations of a history in which every value is put once and taken at most once.
#[derive(Clone)]
pub(super) struct Takes {
    pub values: Vec<Held>,
    /// The takes that found nothing.
    pub empties: Vec<Span>,
    /// The invocations of takes of unknown outcome, each of which may have removed a value.
    pub unknown: Vec<u64>,
}

/// A response, as its event, and the places of a few operations that contradict it, and its own.
pub(super) type Conflict = (u64, Vec<usize>);

/// Finds the first response that takes a value more often than it had been put by then. Returns the operations on the
/// value up to it.
pub(super) fn find_excess<V: Content>(history: &[QueueEntry<'_, V>]) -> Option<Vec<usize>> {
    let mut values = Interner::default();
    // For each value, the invocations of its puts and the responses that take it.
    let mut times: Vec<[Vec<(u64, usize)>; 2]> = Vec::new();
    for (place, entry) in history.iter().enumerate() {
        let (value, is_taken, time) = match (entry.operation, entry.response) {
            (Put(value), _) => (value, false, entry.invoked),
            (Take, Some(Value(value))) => (value, true, entry.responded.unwrap_or(u64::MAX)),
            _ => continue,
        };
        let (number, is_new) = values.number(value);
        if is_new {
            times.push([Vec::new(), Vec::new()]);
        }
        times[number as usize][usize::from(is_taken)].push((time, place));
    }
    let mut first: Option<(u64, Vec<usize>)> = None;
    for [put, taken] in &mut times {
        put.sort_unstable();
        taken.sort_unstable();
        let is_excess = |place: &usize| put.get(*place).is_none_or(|(put, _)| taken[*place].0 < *put);
        let Some(place) = (0..taken.len()).find(is_excess) else { continue };
        let end = taken[place].0;
        if first.as_ref().is_none_or(|(other, _)| end < *other) {
            let entries = put[..place].iter().chain(&taken[..=place]).map(|(_, entry)| *entry);
            first = Some((end, entries.collect()));
        }
    }
    first.map(|(_, entries)| entries)
}

impl Takes {
    /// Returns `None` if a value is put twice, or if the response to a take that took place is unknown.
    pub(super) fn new<V: Content>(history: &[QueueEntry<'_, V>]) -> Option<Takes> {
        let mut numbers = Interner::default();
        let mut takes = Takes { values: Vec::new(), empties: Vec::new(), unknown: Vec::new() };
        for (entry, one) in history.iter().enumerate() {
            if let Put(value) = one.operation {
                if !numbers.number(value).1 {
                    return None;
                }
                let put = Span { from: one.invoked, to: one.responded.unwrap_or(u64::MAX), entry };
                takes.values.push(Held { put, taken: None });
            }
        }
        for (entry, one) in history.iter().enumerate().filter(|(_, one)| *one.operation == Take) {
            let span = Span { from: one.invoked, to: one.responded.unwrap_or(u64::MAX), entry };
            match one.response {
                Some(Value(value)) => takes.values[numbers.find(&value)? as usize].taken = Some(span),
                Some(Empty) => takes.empties.push(span),
                None if one.responded.is_none() => takes.unknown.push(one.invoked),
                _ => return None,
            }
        }
        takes.unknown.sort_unstable();
        Some(takes)
    }

    /// Assumes that the first take of unknown outcome may have removed every value that no other take returned. What
    /// contradicts then, contradicts in any case.
    pub(super) fn assume_all(&self) -> Takes {
        let mut assumed = self.clone();
        if let Some(&from) = self.unknown.first() {
            for value in assumed.values.iter_mut().filter(|value| value.taken.is_none()) {
                value.taken = Some(Span { from, to: u64::MAX, entry: value.put.entry });
            }
        }
        assumed
    }

    /// Assigns the takes of unknown outcome to values that no other take returned: the earliest ones to those whose puts
    /// ended first, because a queue returns them first.
    pub(super) fn assume_first(&self) -> Takes {
        let mut assumed = self.clone();
        let mut left: Vec<&mut Held> =
            assumed.values.iter_mut().filter(|value| value.taken.is_none()).collect();
        left.sort_by_number(|value| value.put.to);
        for (value, &from) in left.into_iter().zip(&self.unknown) {
            value.taken = Some(Span { from, to: u64::MAX, entry: value.put.entry });
        }
        assumed
    }

    /// Assigns the takes of unknown outcome to values that no other take returned, but that must have been removed, because a
    /// value was taken that they go before, or nothing was found. If the assumed history is possible, so is this one.
    /// [`find_overtaken`](Self::find_overtaken) explains `rank`.
    pub(super) fn assume_needed(&self, rank: &dyn Fn(&Span) -> [u64; 2]) -> Takes {
        let mut assumed = self.clone();
        let mut taken: Vec<(u64, u64, u64)> = Vec::new();
        for value in &self.values {
            if let Some(taken_at) = value.taken {
                taken.push((taken_at.from.max(value.put.from), taken_at.to, u64::MAX - rank(&value.put)[1]));
            }
        }
        taken.extend(self.empties.iter().map(|empty| (empty.from, empty.to, 0)));
        taken.sort_unstable();
        let mut limits: Vec<u64> = taken.iter().map(|(.., limit)| *limit).collect();
        limits.sort_unstable();
        let mut left: Vec<&mut Held> =
            assumed.values.iter_mut().filter(|value| value.taken.is_none()).collect();
        left.sort_by_number(|value| value.put.to);
        // Of the takes that begin after a put, the first to end is the moment by which its value must be gone.
        let (mut first, mut needed) = (Latest(vec![(0, usize::MAX); limits.len() + 1]), Vec::new());
        for value in left.into_iter().rev() {
            while let Some((_, end, limit)) = taken.pop_if(|(from, ..)| *from > value.put.to) {
                first.add(limits.partition_point(|other| *other < limit), (u64::MAX - end, 0));
            }
            let own = u64::MAX - rank(&value.put)[0];
            let (end, _) = first.before(limits.partition_point(|other| *other < own));
            if end > 0 {
                needed.push((u64::MAX - end, value));
            }
        }
        needed.sort_by_number(|(end, _)| *end);
        for ((_, value), &from) in needed.into_iter().zip(&self.unknown) {
            value.taken = Some(Span { from, to: u64::MAX, entry: value.put.entry });
        }
        assumed
    }

    /// Finds the first response that takes a value though another one goes before it and is certainly there. Returns its
    /// event and the operations that contradict.
    ///
    /// A value goes before another one if the first number that `rank` returns for its put is less than the second
    /// number of the other.
    pub(super) fn find_overtaken(&self, rank: &dyn Fn(&Span) -> [u64; 2]) -> Option<Conflict> {
        // The values by the ends of their puts, and those that are taken by the moment from which that is possible.
        let mut by_end: Vec<&Held> = self.values.iter().collect();
        by_end.sort_by_number(|value| value.put.to);
        let start = |(value, taken): &(&Held, Span)| value.put.from.max(taken.from);
        let mut taken: Vec<(&Held, Span)> =
            self.values.iter().filter_map(|value| Some((value, value.taken?))).collect();
        taken.sort_by_number(start);
        let mut ranks: Vec<u64> = self.values.iter().map(|value| rank(&value.put)[0]).collect();
        ranks.sort_unstable();
        let mut latest = Latest(vec![(0, usize::MAX); ranks.len() + 1]);
        let (mut present, mut first) = (by_end.into_iter().peekable(), None);
        for one in taken {
            while let Some(value) = present.next_if(|value| value.put.to < start(&one)) {
                let until = value.taken.map_or(u64::MAX, |taken| taken.from);
                let place = ranks.partition_point(|other| *other < rank(&value.put)[0]);
                latest.add(place, (until, value.put.entry));
            }
            let (value, taken) = one;
            let (until, other) = latest.before(ranks.partition_point(|other| *other < rank(&value.put)[1]));
            if until > taken.to && first.as_ref().is_none_or(|(end, _)| taken.to < *end) {
                first = Some((taken.to, vec![other, value.put.entry, taken.entry]));
            }
        }
        first
    }

    /// Finds the first take at each moment of which some value is certainly there that should have been taken instead: for a
    /// take that found nothing, any value; for others, those before its own in `order`, if there is one.
    pub(super) fn find_blocked(&self, order: Option<&[Held]>) -> Option<Conflict> {
        let values = order.unwrap_or(&self.values);
        let (mut there, mut first) = (Union::default(), None);
        let mut judge = |there: &Union, take: Span, count: usize, put: Option<usize>| {
            if there.covers(take)
                && first.as_ref().is_none_or(|(other, ..): &(Span, _, _)| take.to < other.to)
            {
                first = Some((take, count, put));
            }
        };
        for (count, value) in values.iter().enumerate() {
            if let (Some(taken), true) = (value.taken, order.is_some()) {
                let take = Span { from: taken.from.max(value.put.from), ..taken };
                judge(&there, take, count, Some(value.put.entry));
            }
            there.add(value.certain());
        }
        self.empties.iter().for_each(|empty| judge(&there, *empty, values.len(), None));
        let (take, count, put) = first?;
        // The fewest values that are enough.
        let mut present: Vec<(u64, u64, usize)> = Vec::new();
        for value in &values[..count] {
            let (from, to) = value.certain();
            present.push((from, to, value.put.entry));
        }
        present.sort_unstable();
        let (mut entries, mut until, mut next) = (vec![take.entry], take.from, 0);
        entries.extend(put);
        while until < take.to {
            let begun = present[next..].partition_point(|(from, ..)| *from < until);
            let last = present[next..next + begun].iter().max_by_key(|(_, to, _)| *to)?;
            entries.push(last.2);
            (until, next) = (last.1, next + begun);
        }
        Some((take.to, entries))
    }
}

impl Held {
    /// Returns the response of the put and the invocation of the take: between them, the value is certainly there.
    fn certain(&self) -> (u64, u64) {
        (self.put.to, self.taken.map_or(u64::MAX, |taken| taken.from))
    }
}

/// The moments in some spans. Keys are the beginnings of those that do not touch, and values are their ends.
#[derive(Default)]
struct Union(BTreeMap<u64, u64>);

impl Union {
    fn add(&mut self, (mut from, mut to): (u64, u64)) {
        if from >= to {
            return;
        }
        while let Some((&begin, &end)) = self.0.range(..to).next_back().filter(|(_, end)| **end > from) {
            self.0.remove(&begin);
            (from, to) = (from.min(begin), to.max(end));
        }
        self.0.insert(from, to);
    }

    fn covers(&self, span: Span) -> bool {
        self.0.range(..span.from).next_back().is_some_and(|(_, end)| *end > span.to)
    }
}

/// Maxima of the first elements of a list that changes (a Fenwick tree).
struct Latest(Vec<(u64, usize)>);

impl Latest {
    /// Raises the element at `place` to `value`.
    fn add(&mut self, place: usize, value: (u64, usize)) {
        let mut node = place + 1;
        while node < self.0.len() {
            self.0[node] = self.0[node].max(value);
            node += node.isolate_lowest_one();
        }
    }

    /// Returns the maximum of the elements before `place`.
    fn before(&self, place: usize) -> (u64, usize) {
        let (mut node, mut latest) = (place, (0, usize::MAX));
        while node > 0 {
            latest = latest.max(self.0[node]);
            node &= node - 1;
        }
        latest
    }
}

//! How stale the reads of a key-value store are.
//!
//! A read is *stale* if its value had certainly been overwritten when it was invoked: another write of the key
//! was acknowledged by then, and that write was invoked after the returned one was known to have taken effect
//! (it was acknowledged, or a read had returned it). This needs no knowledge of the store. Reads that are
//! concurrent with writes get the benefit of the doubt.
//!
//! A linearizable store has no stale reads. A store without stale reads is not necessarily linearizable.
//!
//! Only clients that use [`KeyValueOperation`] and [`KeyValueResponse`] are observed.

use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::nodes::client::{KeyValueOperation, KeyValueResponse, RequestId};
use crate::nodes::process::{AnyValue, Outcome};
use crate::observe::record::{Observer, Record, What};
use std::collections::BTreeMap;
use std::time::Duration;

/// A completed read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Read {
    /// The client.
    pub client: NodeId,
    /// The key.
    pub key: u64,
    /// When the read was invoked.
    pub invoked: Time,
    /// When it returned.
    pub responded: Time,
    /// The write whose value it returned, or `None` if the key had no value.
    pub value: Option<RequestId>,
    /// How stale the value was, or `None` if it was not stale.
    pub stale: Option<Stale>,
}

/// How stale the value of a read was when the read was invoked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stale {
    /// The time since the first write that overwrote the value was acknowledged.
    pub age: Duration,
    /// The number of acknowledged writes that overwrote the value.
    pub versions: usize,
    /// The first of these writes to be acknowledged.
    pub first: RequestId,
}

/// An observer of reads and writes, and of how stale the reads were.
#[derive(Clone, Debug, Default)]
pub struct Staleness {
    /// Counts records, to order events at the same instant.
    step: u64,
    open: BTreeMap<RequestId, Invocation>,
    writes: BTreeMap<RequestId, WriteState>,
    /// By key.
    acknowledged: BTreeMap<u64, Vec<Acknowledged>>,
    reads: Vec<Read>,
}

#[derive(Clone, Copy, Debug)]
struct Invocation {
    operation: KeyValueOperation,
    time: Time,
    step: u64,
}

/// A write, and the step at which it was first known to have taken effect.
#[derive(Clone, Copy, Debug)]
struct WriteState {
    invoked: u64,
    #[cfg_attr(not(feature = "plot"), expect(dead_code))]
    time: Time,
    took_place: Option<u64>,
}

/// An acknowledged write of a key, in order of acknowledgement.
#[derive(Clone, Copy, Debug)]
struct Acknowledged {
    id: RequestId,
    step: u64,
    time: Time,
    invoked: u64,
    /// The latest invocation of this write and all earlier ones.
    latest_invoked: u64,
}

impl Staleness {
    /// Returns all completed reads, in the order in which they returned. Late responses to reads whose outcome
    /// was unknown are left out.
    pub fn reads(&self) -> &[Read] {
        &self.reads
    }

    pub(crate) fn retain_reads(&mut self, keeps: impl Fn(&Read) -> bool) {
        self.reads.retain(keeps);
    }

    /// Returns the client and the interval of the first write that a stale read has missed.
    #[cfg(feature = "plot")]
    pub(crate) fn missed_by(
        &self,
        client: NodeId,
        read: std::ops::Range<Time>,
    ) -> Option<(NodeId, std::ops::Range<Time>)> {
        let later = &self.reads[self.reads.partition_point(|it| it.responded < read.end)..];
        let stale = later.iter().find(|it| (it.client, it.invoked) == (client, read.start))?.stale?;
        let invoked = self.writes.get(&stale.first)?.time;

        // A client that has restarted may have written the value again.
        let took = read.start.since(invoked).checked_sub(stale.age)?;
        Some((stale.first.client, invoked..invoked + took))
    }

    /// Returns the share of reads that were stale, or `None` if there were no reads.
    pub fn stale_share(&self) -> Option<f64> {
        let stale = self.reads.iter().filter(|read| read.stale.is_some()).count();
        (!self.reads.is_empty()).then(|| stale as f64 / self.reads.len() as f64)
    }

    /// Returns the reads as CSV, with times in milliseconds.
    pub fn csv(&self) -> String {
        let mut csv = "client,key,invoked_ms,responded_ms,value,stale_by_ms,newer_versions\n".to_string();
        let milliseconds = |time: Time| time.since(Time::ZERO).as_secs_f64() * 1e3;
        for Read { client, key, invoked, responded, value, stale } in &self.reads {
            let value = value.map(|value| format!("{value:?}")).unwrap_or_default();
            let (age, versions) =
                stale.map_or((0.0, 0), |stale| (stale.age.as_secs_f64() * 1e3, stale.versions));
            let (invoked, responded) = (milliseconds(*invoked), milliseconds(*responded));
            csv.push_str(&format!("{client},{key},{invoked},{responded},{value},{age},{versions}\n"));
        }
        csv
    }

    /// Returns the writes of `key` that were acknowledged before step `before` and invoked after step `after`,
    /// the latest first.
    fn overwriting(&self, key: u64, after: u64, before: u64) -> impl Iterator<Item = &Acknowledged> {
        let all = self.acknowledged.get(&key).map_or(&[][..], Vec::as_slice);
        let known = &all[..all.partition_point(|write| write.step < before)];
        let possible = known.iter().rev().take_while(move |write| write.latest_invoked > after);
        possible.filter(move |write| write.invoked > after)
    }

    fn read(&mut self, client: NodeId, read: &Invocation, key: u64, value: Option<RequestId>, now: Time) {
        // A value that no client has written is the initial one, which precedes all writes.
        let took_place = match value.and_then(|id| self.writes.get_mut(&id)) {
            Some(write) => *write.took_place.get_or_insert(self.step),
            None => 0,
        };
        let overwriting = self.overwriting(key, took_place, read.step);
        let (versions, first) = overwriting.fold((0, None), |(count, _), write| (count + 1, Some(write)));
        let stale = first.map(|first| Stale { age: read.time.since(first.time), versions, first: first.id });
        self.reads.push(Read { client, key, invoked: read.time, responded: now, value, stale });
    }

    fn written(&mut self, id: RequestId, key: u64, time: Time) {
        let Some(write) = self.writes.get_mut(&id) else { return };
        write.took_place.get_or_insert(self.step);
        let (step, invoked) = (self.step, write.invoked);
        let acknowledged = self.acknowledged.entry(key).or_default();
        let latest = acknowledged.last().map_or(0, |last| last.latest_invoked);
        acknowledged.push(Acknowledged { id, step, time, invoked, latest_invoked: latest.max(invoked) });
    }

    fn invoke(&mut self, id: RequestId, operation: KeyValueOperation, time: Time) {
        if let KeyValueOperation::Write { value, .. } = operation {
            self.writes.insert(value, WriteState { invoked: self.step, time, took_place: None });
        }
        self.open.insert(id, Invocation { operation, time, step: self.step });
    }

    fn respond(&mut self, id: RequestId, outcome: Outcome, response: &dyn AnyValue, time: Time) {
        // Only the first response counts, even if its outcome is unknown.
        let Some(open) = self.open.remove(&id) else { return };
        match (outcome, open.operation, response.downcast_ref()) {
            (Outcome::Ok, KeyValueOperation::Read { key }, Some(KeyValueResponse::Read(value))) => {
                self.read(id.client, &open, key, *value, time);
            }
            (Outcome::Ok, KeyValueOperation::Write { key, value }, _) => self.written(value, key, time),
            _ => {}
        }
    }

    #[inline(always)]
    pub(crate) fn add(&mut self, record: &Record<'_>) {
        self.step += 1;
        match record.what {
            What::Invoked { client, operation, value } if let Some(value) = value.downcast_ref() => {
                self.invoke(RequestId { client, operation }, *value, record.time);
            }
            What::Responded { client, operation, outcome, value } if !self.open.is_empty() => {
                self.respond(RequestId { client, operation }, outcome, value, record.time);
            }
            _ => {}
        }
    }
}

impl Observer for Staleness {
    fn observe(&mut self, record: Record<'_>) {
        self.add(&record);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::milliseconds;

    /// Feeds a history of one key. Times are in milliseconds.
    #[derive(Default)]
    struct History {
        staleness: Staleness,
    }

    fn id(client: usize, operation: u64) -> RequestId {
        RequestId { client: NodeId::new(client), operation }
    }

    impl History {
        fn tell(&mut self, at: u64, what: What<'_>) {
            self.staleness.observe(Record { time: Time::ZERO + milliseconds(at), what });
        }

        fn invoke(&mut self, at: u64, id: RequestId, operation: KeyValueOperation) {
            let RequestId { client, operation: number } = id;
            self.tell(at, What::Invoked { client, operation: number, value: &operation });
        }

        fn write(&mut self, at: u64, id: RequestId) {
            self.invoke(at, id, KeyValueOperation::Write { key: 0, value: id });
        }

        fn respond(&mut self, at: u64, id: RequestId, outcome: Outcome, response: KeyValueResponse) {
            let RequestId { client, operation } = id;
            self.tell(at, What::Responded { client, operation, outcome, value: &response });
        }

        fn written(&mut self, at: u64, id: RequestId) {
            self.respond(at, id, Outcome::Ok, KeyValueResponse::Written);
        }

        /// Reads from `from` to `to`, and returns how stale `value` was: its age, and the number of newer versions.
        fn read(
            &mut self,
            from: u64,
            to: u64,
            id: RequestId,
            value: Option<RequestId>,
        ) -> Option<(Duration, usize)> {
            self.invoke(from, id, KeyValueOperation::Read { key: 0 });
            self.respond(to, id, Outcome::Ok, KeyValueResponse::Read(value));
            let stale = self.staleness.reads().last().expect("a read").stale;
            stale.map(|stale| (stale.age, stale.versions))
        }
    }

    fn stale(age: u64, versions: usize) -> Option<(Duration, usize)> {
        Some((milliseconds(age), versions))
    }

    #[test]
    fn a_read_is_stale_by_the_acknowledged_writes_that_followed_what_it_returned() {
        let mut history = History::default();
        for (at, operation) in [(0, 1), (10, 2), (20, 3)] {
            history.write(at, id(0, operation));
            history.written(at + 5, id(0, operation));
        }
        assert_eq!(history.read(30, 31, id(1, 1), Some(id(0, 3))), None);
        assert_eq!(history.read(40, 41, id(1, 2), Some(id(0, 2))), stale(15, 1));
        assert_eq!(history.read(50, 51, id(1, 3), Some(id(0, 1))), stale(35, 2));
        assert_eq!(history.read(60, 61, id(1, 4), None), stale(55, 3));
        assert_eq!(history.staleness.stale_share(), Some(0.75));
    }

    #[test]
    fn a_write_that_is_not_acknowledged_when_the_read_is_invoked_makes_nothing_stale() {
        let mut history = History::default();
        history.write(0, id(0, 1));
        assert_eq!(history.read(1, 2, id(1, 1), None), None);
        history.invoke(3, id(1, 2), KeyValueOperation::Read { key: 0 });
        history.written(4, id(0, 1));
        history.respond(5, id(1, 2), Outcome::Ok, KeyValueResponse::Read(None));
        assert_eq!(history.staleness.reads()[1].stale, None);
    }

    #[test]
    fn of_concurrent_writes_either_may_be_the_last() {
        let mut history = History::default();
        history.write(0, id(0, 1));
        history.write(1, id(1, 1));
        history.written(2, id(0, 1));
        history.written(3, id(1, 1));
        assert_eq!(history.read(4, 5, id(2, 1), Some(id(1, 1))), None);
        assert_eq!(history.read(6, 7, id(2, 2), Some(id(0, 1))), None);
    }

    #[test]
    fn a_write_of_unknown_outcome_has_taken_place_when_it_is_read() {
        let mut history = History::default();
        history.write(0, id(0, 1));
        history.respond(1, id(0, 1), Outcome::Unknown, KeyValueResponse::Written);
        history.write(2, id(1, 1));
        history.written(3, id(1, 1));
        assert_eq!(history.read(4, 5, id(2, 1), Some(id(0, 1))), None, "it may be the later one");
        history.write(6, id(1, 2));
        history.written(7, id(1, 2));
        assert_eq!(history.read(9, 9, id(2, 2), Some(id(0, 1))), stale(2, 1));
    }
}

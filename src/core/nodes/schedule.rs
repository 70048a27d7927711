//! The schedules of clients: the operations to which a case or a recording restricts them.

use crate::base::node::NodeId;
use crate::base::time::Time;
use std::collections::BTreeMap;

/// The restrictions on all clients of a simulation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Schedules {
    by_client: BTreeMap<NodeId, Schedule>,
    /// Whether no client has an operation left, with or without a schedule.
    pub(crate) is_draining: bool,
}

/// The only operations that a client invokes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Schedule {
    /// The times, by the numbers of the operations.
    pub(crate) times: BTreeMap<u64, Time>,
    /// Whether operations do not wait for the outcome of earlier ones.
    pub(crate) is_open_loop: bool,
}

/// The next operation of a client, according to its schedule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scheduled {
    /// The client has no schedule.
    Unrestricted,
    /// No operation is left.
    Finished,
    Operation {
        number: u64,
        at: Time,
    },
}

impl Schedules {
    /// Returns the schedule of a client. A client that has none gets an empty one.
    pub(crate) fn restrict(&mut self, client: NodeId) -> &mut Schedule {
        self.by_client.entry(client).or_default()
    }

    /// Returns the first operation of a client whose number is at least `first`.
    #[inline]
    pub(crate) fn next(&self, client: NodeId, first: u64) -> Scheduled {
        if self.is_draining {
            return Scheduled::Finished;
        }
        let Some(schedule) = self.by_client.get(&client) else {
            return Scheduled::Unrestricted;
        };

        match schedule.times.range(first..).next() {
            Some((&number, &at)) => Scheduled::Operation { number, at },
            None => Scheduled::Finished,
        }
    }

    #[inline]
    pub(crate) fn is_open_loop(&self, client: NodeId) -> bool {
        self.by_client.get(&client).is_some_and(|schedule| schedule.is_open_loop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schedule_restricts_its_client_and_a_drain_stops_all() {
        let [restricted, free] = [0, 1].map(NodeId::new);
        let at = Time::from_nanoseconds(5);
        let mut schedules = Schedules::default();
        schedules.restrict(restricted).times.insert(3, at);

        assert_eq!(schedules.next(restricted, 1), Scheduled::Operation { number: 3, at });
        assert_eq!(schedules.next(restricted, 4), Scheduled::Finished);
        assert_eq!(schedules.next(free, 1), Scheduled::Unrestricted);

        schedules.is_draining = true;
        assert_eq!(schedules.next(restricted, 1), Scheduled::Finished);
        assert_eq!(schedules.next(free, 1), Scheduled::Finished);
    }
}

//! Divides the time of each client among its operations.
//!
//! A client that waits invokes nothing, so a count of operations misses outages. Each operation therefore also stands for the time
//! until its client invokes the next one, crashes or pauses.

use super::{Metrics, Probe, slot};
use crate::base::time::Time;

/// An operation, and the end of the time for which it stands.
pub(crate) type Cover = (Probe, Time);

/// Takes operations in the order of invocation, and keeps the latest one of each client.
#[derive(Clone, Default)]
pub(crate) struct Timeline {
    /// Indexed by node.
    clients: Vec<Option<Client>>,
    /// Whether any client has a second operation.
    pub has_repeats: bool,
}

#[derive(Clone)]
struct Client {
    latest: Probe,
    longest_pause: u64,
    is_open_loop: bool,
    /// Whether it has invoked an operation after one that has an outcome.
    goes_on: bool,
}

impl Timeline {
    /// Adds an operation, and returns its client's previous one.
    #[inline]
    pub(crate) fn add(&mut self, probe: &Probe, metrics: &Metrics) -> Option<Cover> {
        let known = slot(&mut self.clients, probe.client.index());
        let Some(client) = known else {
            let is_open_loop = probe.details.is_open_loop;
            *known = Some(Client { latest: probe.clone(), longest_pause: 0, is_open_loop, goes_on: false });
            return None;
        };

        let previous = std::mem::replace(&mut client.latest, probe.clone());
        client.longest_pause = client.longest_pause.max(probe.invoked.nanoseconds_since(previous.ended));
        client.goes_on |= previous.outcome.is_some();
        self.has_repeats = true;
        Some(cover(previous, probe.invoked, metrics))
    }

    /// Returns the last operation of each client. The client has finished once its longest pause is over.
    pub(crate) fn last(&self, metrics: &Metrics) -> impl Iterator<Item = Cover> {
        self.clients.iter().flatten().map(|Client { latest, longest_pause, .. }| {
            cover(latest.clone(), latest.ended.after(*longest_pause), metrics)
        })
    }

    pub(crate) fn closed_loops(&self) -> u64 {
        self.clients.iter().flatten().filter(|client| client.goes_on && !client.is_open_loop).count() as u64
    }
}

#[inline]
fn cover(probe: Probe, until: Time, metrics: &Metrics) -> Cover {
    let halt = metrics.next_halt(probe.client, probe.invoked).unwrap_or(Time::MAX);
    (probe, until.min(halt))
}

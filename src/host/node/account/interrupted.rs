//! The request that a fault has interrupted, with what its server had already done. That explains a lost or a doubled write.
//!
//! Traffic does not tell which calls belong to a request. Those that its server makes while it is open are shown.

use super::events::LONGEST;
use super::exchanges::Exchange;
use super::{Account, clock, cut};
use netsplit::fault::Fault;
use netsplit::internal::viewer::Entry;
use netsplit::simulation::time::Time;
use std::cmp::Reverse;

/// The most requests that get a row, and the most calls that are listed for each.
const MAX_REQUESTS: usize = 2;
const MAX_CALLS: usize = 3;
/// The most failures that are examined for a fault.
const MAX_FAILURES: usize = 200;

struct Interrupted<'e> {
    request: &'e Exchange,
    calls: Vec<&'e Exchange>,
}

impl Interrupted<'_> {
    /// Work that is half done explains most, and a connection that never opened least.
    fn rank(&self) -> impl Ord + use<> {
        let done = self.calls.iter().filter(|call| call.has_succeeded()).count().min(MAX_CALLS);
        (Reverse(done), !self.request.is_sent, self.request.at)
    }
}

impl Account<'_> {
    /// Returns a row for the request of each fault that has interrupted one.
    pub(super) fn interrupted(&self) -> Vec<Entry> {
        let faults = self.events.faults.iter().enumerate();
        let faults = faults.filter(|(_, (at, fault))| *at <= self.end && fault.kind().is_some());
        let mut all: Vec<_> = faults.filter_map(|(index, _)| self.interrupted_by(index)).collect();

        all.sort_by_key(Interrupted::rank);
        all.dedup_by(|one, other| std::ptr::eq(one.request, other.request));
        all.iter().take(MAX_REQUESTS).map(|it| self.describe(it)).collect()
    }

    fn interrupted_by(&self, index: usize) -> Option<Interrupted<'_>> {
        let (at, fault) = &self.events.faults[index];
        let repaired = if fault.repair().is_some() { self.repaired(index) } else { Some(*at) };
        let until = repaired.map_or(self.end, |time| time.min(self.end));

        let during = self.events.exchanges.between(Time::ZERO, until).filter(|it| self.is_open(it, *at));
        let failed = during.filter(|it| !it.has_succeeded()).take(MAX_FAILURES);
        let is_struck = |it: &Interrupted<'_>| {
            it.request.is_sent && it.calls.iter().chain([&it.request]).any(|it| self.strikes(fault, it))
        };
        let requests = failed.map(|it| self.with_calls(self.served_during(it).unwrap_or(it)));
        requests.filter(is_struck).min_by_key(Interrupted::rank)
    }

    /// Returns whether an exchange lasts until `time`. One without an outcome ends with a crash of its client.
    fn is_open(&self, exchange: &Exchange, time: Time) -> bool {
        let crash = Fault::Crash(exchange.client);
        let mut crashes = self.events.faults.iter().filter(|(_, fault)| *fault == crash);
        !exchange.has_ended_before(time) && !crashes.any(|(at, _)| (exchange.at..time).contains(at))
    }

    fn strikes(&self, fault: &Fault, exchange: &Exchange) -> bool {
        let has_server = |nodes: &[_]| nodes.iter().any(|node| self.world.name(*node) == exchange.server);
        match fault {
            Fault::Partition(links) | Fault::SlowLinks { links, .. } => {
                links.from.contains(&exchange.client) && has_server(&links.to)
                    || links.to.contains(&exchange.client) && has_server(&links.from)
            }
            _ => fault.nodes().contains(&exchange.client) || has_server(&fault.nodes()),
        }
    }

    /// Returns the latest request that a node was serving when it made a call.
    fn served_during(&self, call: &Exchange) -> Option<&Exchange> {
        let name = self.world.name(call.client);
        let mut earlier = self.events.exchanges.between(Time::ZERO, call.at);
        earlier.rfind(|it| it.is_sent && it.server == name && self.is_open(it, call.at))
    }

    fn with_calls<'e>(&'e self, request: &'e Exchange) -> Interrupted<'e> {
        let end = request.end.as_ref().map_or(self.end, |end| end.at.min(self.end));
        let during = self.events.exchanges.between(request.at, end);
        let mut calls: Vec<_> = during.filter(|it| self.world.name(it.client) == request.server).collect();

        // The calls around the first failure matter most, or else the last ones.
        let failure = calls.iter().position(|call| !call.has_succeeded()).unwrap_or(calls.len());
        calls.drain(..(failure + 1).min(calls.len()).saturating_sub(MAX_CALLS));
        Interrupted { request, calls }
    }

    fn describe(&self, Interrupted { request, calls }: &Interrupted<'_>) -> Entry {
        let text = format!("INTERRUPTED request to {}: {}", request.server, self.exchange(request));
        let mut entry = self.event(request.at, request.client, text);

        for call in calls.iter().take(MAX_CALLS) {
            let text = format!("meanwhile {} > {}: {}", request.server, call.server, self.exchange(call));
            entry.details.push(text);
        }
        let shown = calls.iter().take(MAX_CALLS);
        if let Some(again) = [request].into_iter().chain(shown).find_map(|it| self.retry_of(it)) {
            let (client, at) = (self.world.name(again.client), clock(again.at));
            let text = format!("AGAIN at {at}, {client} > {}: {}", again.server, self.exchange(again));
            entry.details.push(text);
        }
        entry
    }

    /// Returns the next attempt of the same request. One that was sent before is routine, and says nothing.
    fn retry_of(&self, first: &Exchange) -> Option<&Exchange> {
        let all = self.events.exchanges.between(Time::ZERO, self.end);
        let mut same = all.filter(|it| (it.client, &it.request) == (first.client, &first.request));
        same.next().filter(|earliest| std::ptr::eq(*earliest, first))?;
        same.next()
    }

    fn exchange(&self, exchange: &Exchange) -> String {
        let outcome = match exchange.end.as_ref().filter(|end| end.at <= self.end) {
            Some(end) if end.is_ok => cut(&end.text, LONGEST),
            Some(end) => format!("FAILS at {}: {}", clock(end.at), cut(&end.text, LONGEST)),
            None => "NO RESPONSE".to_string(),
        };
        format!("{} -> {outcome}", cut(&exchange.request, LONGEST))
    }
}

//! How long the steps that a timer waits for take under the settings of a scenario.

use super::Scenario;
use crate::setup::Setup;
use crate::timer::Timer;
use netsplit::distribution::Distribution;
use netsplit::internal::time_of_chain;
use std::time::Duration;

/// The slowest steps that the settings of a scenario describe. Faults play no part.
pub(crate) struct Pace {
    /// The delays of all links, kinds of message and regions, each with a constant that is added to it.
    delays: Vec<(Duration, Distribution)>,
    processing: Vec<(Duration, Distribution)>,
    /// The number of messages that can wait for one busy node.
    fan_in: usize,
    sync: Distribution,
}

impl Pace {
    pub(crate) fn of(scenario: &Scenario, setup: Setup, fan_in: usize) -> Pace {
        let links = setup.links.values().chain([&setup.link]).map(|link| &link.delay);
        let kinds = scenario.content.network.delay_of.values();
        let mut delays = Vec::from_iter(links.chain(kinds).map(|delay| (Duration::ZERO, delay.clone())));

        if let Some(entry) = &scenario.content.topology {
            let regions = || setup.placement.values().flatten();
            let pairs = regions().flat_map(|one| regions().map(move |other| (one, other)));
            let round_trips =
                pairs.filter_map(|(one, other)| setup.topology.as_ref()?.round_trip(one, other));
            let farthest = round_trips.max().unwrap_or_default() / 2;

            let jitters = entry.jitter.iter().chain(entry.jitter_by_region.values()).cloned();
            delays.extend(jitters.chain([Duration::ZERO.into()]).map(|jitter| (farthest, jitter)));
        }

        let processing = setup.processing.into_values().map(|time| (Duration::ZERO, time)).collect();
        Pace { delays, processing, fan_in, sync: setup.sync_latency }
    }

    /// Returns the time that the default client allows for a request with these `syncs` and this `work`.
    ///
    /// Processing counts more often than any request needs it, so that servers stay below saturation.
    pub(crate) fn need_of_client(&self, syncs: usize, work: Duration) -> Duration {
        let sync = [(Duration::ZERO, self.sync.clone())];
        let mut steps = vec![(8, &self.delays[..]), (syncs, &sync[..])];
        if !self.processing.is_empty() {
            steps.push((40, &self.processing));
        }
        time_of_chain(&steps).max(work.saturating_mul(4))
    }

    /// Returns the time within which 99.8 % of the chains of steps that a timer waits for end.
    pub(crate) fn need_of(&self, timer: &Timer) -> Duration {
        let sync = [(Duration::ZERO, self.sync.clone())];
        let work =
            Vec::from_iter(timer.work.iter().map(|(count, each)| (*count, [(Duration::ZERO, each.clone())])));

        let mut steps = vec![(timer.messages, &self.delays[..]), (timer.syncs, &sync[..])];
        if timer.messages > 0 && !self.processing.is_empty() {
            steps.push((timer.messages + self.fan_in, &self.processing));
        }
        steps.extend(work.iter().map(|(count, each)| (*count, &each[..])));
        time_of_chain(&steps)
    }
}

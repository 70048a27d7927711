//! How long the steps that a timer waits for take under the settings of a scenario.

use super::Scenario;
use crate::model::{Setup, Timer};
use netsplit::distribution::Distribution;
use std::time::Duration;

/// The number of sampled chains of steps, and how many of them may be too slow for their timer.
const SAMPLES: usize = 1_000;
const TOO_SLOW: usize = 2;

/// The max number of steps of one kind that a chain samples. They stand for the others.
const MAX_STEPS: usize = 8;

/// The slowest steps that the settings of a scenario describe. Faults play no part.
pub(crate) struct Pace {
    /// The delays of all links, kinds of message and regions, each with a constant that is added to it.
    delays: Vec<(Duration, Distribution)>,
    processing: Vec<Distribution>,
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

        let processing = setup.processing.into_values().collect();
        Pace { delays, processing, fan_in, sync: setup.sync_latency }
    }

    /// Returns the time within which 99.8 % of the chains of steps that a timer waits for end.
    pub(crate) fn need_of(&self, timer: &Timer) -> Duration {
        let mut totals = vec![0; SAMPLES];
        let mut random = 0;
        let mut add = |steps: usize, slowest: &dyn Fn(u64) -> Option<Duration>| {
            let sampled = steps.min(MAX_STEPS);
            for _ in 0..sampled {
                for total in &mut totals {
                    let step = slowest(next(&mut random)).unwrap_or_default();
                    *total += step.as_nanos() * steps as u128 / sampled as u128;
                }
            }
        };

        add(timer.messages, &|number| self.delays.iter().map(|(base, it)| *base + it.sample(number)).max());
        add(timer.syncs, &|number| Some(self.sync.sample(number)));
        if timer.messages > 0 && !self.processing.is_empty() {
            let steps = timer.messages + self.fan_in;
            add(steps, &|number| self.processing.iter().map(|it| it.sample(number)).max());
        }
        for (steps, each) in &timer.work {
            add(*steps, &|number| Some(each.sample(number)));
        }

        let (_, need, _) = totals.select_nth_unstable(SAMPLES - 1 - TOO_SLOW);
        Duration::from_nanos(u64::try_from(*need).unwrap_or(u64::MAX))
    }
}

/// Returns the next number of SplitMix64. The numbers depend on no seed, so that all runs of a scenario have the same timers.
fn next(state: &mut u64) -> u64 {
    *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let mixed = (*state ^ (*state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}

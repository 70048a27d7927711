//! The time of steps in succession, each of which takes a random time.

use super::Distribution;
use crate::base::random::split_mix;
use std::time::Duration;

/// The number of sampled chains, and how many of them may take longer than the result.
const SAMPLES: usize = 1_000;
const TOO_SLOW: usize = 2;

/// The max number of steps of one kind that a chain samples. They stand for the others.
const MAX_STEPS: usize = 8;

/// Returns the time within which 99.8 % of the chains of these steps end. It depends on no seed.
///
/// Each kind of step has a count, and takes as long as the slowest of its distributions, to each of which a constant is added.
pub fn time_of_chain(steps: &[(usize, &[(Duration, Distribution)])]) -> Duration {
    let mut totals = vec![0; SAMPLES];
    let mut random = 0;
    for &(count, times) in steps {
        let sampled = count.min(MAX_STEPS);
        for _ in 0..sampled {
            for total in &mut totals {
                let number = split_mix(&mut random);
                let slowest = times.iter().map(|(base, it)| *base + it.sample(number)).max();
                *total += slowest.unwrap_or_default().as_nanos() * count as u128 / sampled as u128;
            }
        }
    }

    let (_, time, _) = totals.select_nth_unstable(SAMPLES - 1 - TOO_SLOW);
    Duration::from_nanos(u64::try_from(*time).unwrap_or(u64::MAX))
}

//! Mixtures of distributions, and empirical distributions.

use super::{Decimal, Distribution};
use crate::base::random::scale;
use crate::base::time::{format_span, nanoseconds_of};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

/// A weighted mixture of distributions.
///
/// A sample uses a single random number: its high bits choose the part, and the rest, scaled to 64 bits, is the
/// random number for that part.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Mixture {
    parts: Arc<[(Decimal, Distribution)]>,
}

impl Mixture {
    /// Creates a mixture. Fails if no weight is positive.
    pub(super) fn new(parts: Vec<(Decimal, Distribution)>) -> Result<Self, &'static str> {
        match parts.iter().any(|(weight, _)| *weight > Decimal::default()) {
            true => Ok(Mixture { parts: parts.into() }),
            false => Err("mixture: expected at least one part with a weight above 0"),
        }
    }

    /// Returns the distributions with their weights.
    pub fn parts(&self) -> &[(Decimal, Distribution)] {
        &self.parts
    }

    fn total(&self) -> u64 {
        self.parts.iter().map(|(weight, _)| weight.millionths()).sum()
    }

    pub(super) fn sample(&self, number: u64) -> Duration {
        let mut rest = u128::from(number) * u128::from(self.total());
        for (weight, of) in self.parts.iter() {
            let width = u128::from(weight.millionths()) << 64;
            if rest < width {
                return of.sample((rest / u128::from(weight.millionths())) as u64);
            }
            rest -= width;
        }
        unreachable!("number < 2^64, so the product is less than the sum of the widths")
    }

    pub(super) fn mean(&self) -> Duration {
        let part = |(weight, of): &(Decimal, Distribution)| {
            u128::from(weight.millionths()) * u128::from(nanoseconds_of(of.mean()))
        };
        let sum: u128 = self.parts.iter().map(part).sum();
        Duration::from_nanos((sum / u128::from(self.total())) as u64)
    }
}

impl fmt::Display for Mixture {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, (weight, of)) in self.parts.iter().enumerate() {
            write!(f, "{}{weight} of ({of})", if index == 0 { "" } else { " and " })?;
        }
        Ok(())
    }
}

/// The empirical distribution of measured durations, all equally likely.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Measured {
    /// Sorted.
    spans: Arc<[Duration]>,
}

impl Measured {
    /// Creates the distribution of `spans`, in any order. Fails if there are none.
    pub(super) fn new(mut spans: Vec<Duration>) -> Result<Self, &'static str> {
        spans.sort_unstable();
        match spans.is_empty() {
            true => Err("measured: expected at least one duration"),
            false => Ok(Measured { spans: spans.into() }),
        }
    }

    /// Returns the durations, sorted.
    pub fn spans(&self) -> &[Duration] {
        &self.spans
    }

    pub(super) fn sample(&self, number: u64) -> Duration {
        self.spans[scale(number, self.spans.len() as u64) as usize]
    }

    pub(super) fn mean(&self) -> Duration {
        let sum: u128 = self.spans.iter().map(Duration::as_nanos).sum();
        Duration::from_nanos((sum / self.spans.len() as u128) as u64)
    }
}

impl fmt::Display for Measured {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (shortest, longest) = (self.spans[0], self.spans[self.spans.len() - 1]);
        let (shortest, longest) = (format_span(shortest), format_span(longest));
        write!(f, "{} measured durations from {shortest} to {longest}", self.spans.len())
    }
}

//! Probability distributions of durations, with the same samples on every platform.
//!
//! A sample is computed from a single random number by inverse transform sampling, without rejection. Two runs
//! with different parameters therefore use the same random numbers for the same samples. The standard library's
//! logarithm and exponential differ between platforms in the last bit, so `arithmetic` has its own.

pub(crate) mod arithmetic;
pub(crate) mod chain;
#[cfg(feature = "data")]
mod data;
mod decimal;
mod parts;
mod zipf;

pub use decimal::Decimal;
pub use parts::{Measured, Mixture};
pub(crate) use zipf::Zipf;

use crate::base::random::scale;
use crate::base::time::{LONGEST, format_span, nanoseconds_of};
use arithmetic::{
    LOGARITHM_BITS, SLACK, negative_logarithm, negative_logarithm_at_most, normal_quantile, times_exponential,
};
use std::fmt;
use std::ops::RangeInclusive;
use std::time::Duration;

/// A probability distribution of durations.
///
/// It is serialized as `"5ms"`, `{ uniform = ["1ms", "10ms"] }`, `{ exponential = "5ms" }`,
/// `{ log_normal = { median = "5ms", sigma = 0.5 } }`, `{ pareto = { minimum = "1ms", alpha = 1.5 } }`,
/// `{ mixture = [{ weight = 0.9, of = "1ms" }, { weight = 0.1, of = { exponential = "5ms" } }] }` or
/// `{ measured = ["1ms", "1.2ms", "7ms"] }`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Distribution {
    /// Always the same duration.
    Constant(Duration),
    /// Uniform between two durations, both included.
    Uniform(Duration, Duration),
    /// Exponential with this mean.
    Exponential(Duration),
    /// Log-normal; see [`log_normal`].
    LogNormal {
        /// The median.
        median: Duration,
        /// The standard deviation of the natural logarithm.
        sigma: Decimal,
    },
    /// Pareto; see [`pareto`].
    Pareto {
        /// The smallest value.
        minimum: Duration,
        /// The shape. A smaller alpha gives a heavier tail.
        alpha: Decimal,
    },
    /// A weighted mixture of distributions; see [`mixture`].
    Mixture(Mixture),
    /// The empirical distribution of measured durations; see [`measured`].
    Measured(Measured),
}

/// Returns the distribution that is always `span`.
pub fn constant(span: Duration) -> Distribution {
    Distribution::Constant(span)
}

/// Returns the uniform distribution over `spans`, both ends included.
///
/// # Panics
/// Panics if the range is empty.
#[track_caller]
pub fn uniform(spans: RangeInclusive<Duration>) -> Distribution {
    let (low, high) = spans.into_inner();
    assert!(low <= high, "uniform: the range {low:?}..={high:?} is empty");
    Distribution::Uniform(low, high)
}

/// Returns the exponential distribution with this mean.
pub fn exponential(mean: Duration) -> Distribution {
    Distribution::Exponential(mean)
}

/// Returns the log-normal distribution with this median, where `sigma` is the standard deviation of the natural
/// logarithm.
///
/// Both parameters follow from measured percentiles: the median is the 50th percentile, and sigma is
/// ln(99th / 50th percentile) / 2.326. The mean is median * exp(sigma^2 / 2).
///
/// # Panics
/// Panics if `sigma` is not a number from 0 to 1,000,000 with at most six decimals.
#[track_caller]
pub fn log_normal(median: Duration, sigma: f64) -> Distribution {
    Distribution::LogNormal { median, sigma: decimal("log_normal: sigma", sigma) }
}

/// Returns the Pareto distribution, where a sample exceeds x >= `minimum` with probability (minimum / x)^alpha.
///
/// The mean is infinite for alpha <= 1, and the variance for alpha <= 2.
///
/// # Panics
/// Panics if `alpha` is zero, or is not a number up to 1,000,000 with at most six decimals.
#[track_caller]
pub fn pareto(minimum: Duration, alpha: f64) -> Distribution {
    let alpha = decimal("pareto: alpha", alpha);
    assert!(alpha > Decimal::default(), "pareto: alpha is 0: expected a positive number");
    Distribution::Pareto { minimum, alpha }
}

/// Returns a mixture of distributions, each with a weight. The weights need not sum to one.
///
/// # Panics
/// Panics if all weights are zero, or if a weight is not a number from 0 to 1,000,000 with at most six decimals.
#[track_caller]
pub fn mixture<D: Into<Distribution>>(parts: impl IntoIterator<Item = (f64, D)>) -> Distribution {
    let parts = parts.into_iter().map(|(weight, of)| (decimal("mixture: a weight", weight), of.into()));
    match Mixture::new(parts.collect()) {
        Ok(mixture) => Distribution::Mixture(mixture),
        Err(error) => panic!("{error}"),
    }
}

/// Returns the empirical distribution of `spans`: each is equally likely.
///
/// Samples are not interpolated. In data with two peaks, such as cache hits and misses, values between the peaks
/// would be wrong.
///
/// # Panics
/// Panics if `spans` is empty.
#[track_caller]
pub fn measured(spans: impl IntoIterator<Item = Duration>) -> Distribution {
    match Measured::new(spans.into_iter().collect()) {
        Ok(measured) => Distribution::Measured(measured),
        Err(error) => panic!("{error}"),
    }
}

#[track_caller]
fn decimal(name: &str, number: f64) -> Decimal {
    match Decimal::try_from(number) {
        Ok(decimal) => decimal,
        Err(error) => panic!("{name} is {error}"),
    }
}

impl Distribution {
    /// Returns the sample for `number`, a uniform 64-bit random number.
    ///
    /// Log-normal and Pareto samples are limited to ten years, so that [`Time`](crate::simulation::time::Time) does not
    /// overflow.
    #[inline]
    pub fn sample(&self, number: u64) -> Duration {
        Duration::from_nanos(self.nanoseconds(number))
    }

    /// Returns the sample for `number` in nanoseconds.
    #[inline]
    pub(crate) fn nanoseconds(&self, number: u64) -> u64 {
        match self {
            Distribution::Constant(span) => nanoseconds_of(*span),
            Distribution::Exponential(mean) => exponential_of_mean(nanoseconds_of(*mean), number),
            _ => self.nanoseconds_of_others(number),
        }
    }

    /// Not inlined: only constant and exponential delays are common enough.
    fn nanoseconds_of_others(&self, number: u64) -> u64 {
        match self {
            Distribution::Constant(span) => nanoseconds_of(*span),
            Distribution::Uniform(low, high) => {
                let (low, high) = (nanoseconds_of(*low), nanoseconds_of(*high));
                low + scale(number, (high - low).saturating_add(1))
            }
            Distribution::Exponential(mean) => exponential_of_mean(nanoseconds_of(*mean), number),
            Distribution::LogNormal { median, sigma } => {
                let z = (normal_quantile(number) * (1u64 << LOGARITHM_BITS) as f64) as i64;
                let power = i128::from(z) * i128::from(sigma.millionths()) / 1_000_000;
                times_exponential(nanoseconds_of(*median), power).min(LONGEST)
            }
            Distribution::Pareto { minimum, alpha } => {
                let power = i128::from(negative_logarithm(!number)) * 1_000_000;
                let power = power / i128::from(alpha.millionths().max(1));
                times_exponential(nanoseconds_of(*minimum), power).min(LONGEST)
            }
            Distribution::Mixture(mixture) => nanoseconds_of(mixture.sample(number)),
            Distribution::Measured(measured) => nanoseconds_of(measured.sample(number)),
        }
    }

    /// Returns the mean, or ten years if it is longer or infinite.
    pub fn mean(&self) -> Duration {
        match self {
            Distribution::Constant(span) | Distribution::Exponential(span) => *span,
            Distribution::Uniform(low, high) => (*low + *high) / 2,
            Distribution::LogNormal { median, sigma } => {
                let square = (u128::from(sigma.millionths()).pow(2)).min(1_000_000_000_000_000);
                let power = (square << LOGARITHM_BITS) / 2_000_000_000_000;
                let mean = times_exponential(nanoseconds_of(*median), power as i128);
                Duration::from_nanos(mean.min(LONGEST))
            }
            Distribution::Pareto { minimum, alpha } => {
                let (alpha, one) = (u128::from(alpha.millionths()), u128::from(Decimal::ONE.millionths()));
                let product = u128::from(nanoseconds_of(*minimum)) * alpha;
                let mean = product.checked_div(alpha.saturating_sub(one)).unwrap_or(u128::MAX);
                Duration::from_nanos(mean.min(u128::from(LONGEST)) as u64)
            }
            Distribution::Mixture(mixture) => mixture.mean(),
            Distribution::Measured(measured) => measured.mean(),
        }
    }
}

#[inline]
fn exponential_of_mean(mean: u64, number: u64) -> u64 {
    // The upper bound is cheaper than the exact logarithm. If its fraction exceeds its error, both round down to
    // the same nanosecond.
    let bound = u128::from(mean) * u128::from(negative_logarithm_at_most(number));
    let fraction = bound as u64 & ((1 << LOGARITHM_BITS) - 1);
    if fraction >= mean.saturating_mul(SLACK) {
        return (bound >> LOGARITHM_BITS) as u64;
    }
    exact_exponential_of_mean(mean, number)
}

#[cold]
fn exact_exponential_of_mean(mean: u64, number: u64) -> u64 {
    let product = u128::from(mean) * u128::from(negative_logarithm(number));
    u64::try_from(product >> LOGARITHM_BITS).unwrap_or(u64::MAX)
}

impl From<Duration> for Distribution {
    fn from(span: Duration) -> Self {
        Distribution::Constant(span)
    }
}

impl fmt::Display for Distribution {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Distribution::Constant(span) => f.write_str(&format_span(*span)),
            Distribution::Uniform(low, high) => {
                write!(f, "uniform {} to {}", format_span(*low), format_span(*high))
            }
            Distribution::Exponential(mean) => write!(f, "exponential with mean {}", format_span(*mean)),
            Distribution::LogNormal { median, sigma } => {
                write!(f, "log-normal with median {} and sigma {sigma}", format_span(*median))
            }
            Distribution::Pareto { minimum, alpha } => {
                write!(f, "Pareto from {} with alpha {alpha}", format_span(*minimum))
            }
            Distribution::Mixture(mixture) => mixture.fmt(f),
            Distribution::Measured(measured) => measured.fmt(f),
        }
    }
}

#[cfg(test)]
mod tests;

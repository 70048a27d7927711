//! The options of a client.

use crate::base::distribution::{Decimal, Distribution, constant};
use crate::base::time::milliseconds;
use crate::nodes::request::Backoff;
use std::time::Duration;

/// When a client invokes operations.
///
/// As data, one of:
///
/// ```toml
/// arrivals = { closed = "10ms" }
/// arrivals = { open = { exponential = "5ms" } }
/// arrivals = { bursty = { interval = { exponential = "1ms" }, on = "100ms", off = "1s" } }
/// ```
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(rename_all = "snake_case"))]
pub enum Arrivals {
    /// A closed loop: one operation at a time, each invoked this long after the response to the last. A slow
    /// server slows its clients down.
    Closed(Distribution),
    /// An open loop: one operation after each such interval, whether earlier ones have a response or not.
    /// Exponential intervals make a Poisson process.
    Open(Distribution),
    /// An open loop that alternates between being on and off.
    Bursty {
        /// The interval between two operations, counted only while the client is on.
        interval: Distribution,
        /// The length of an on period.
        on: Distribution,
        /// The length of an off period.
        off: Distribution,
    },
}

impl Arrivals {
    /// Returns the time until the next operation, with spans drawn by `sample`.
    ///
    /// It counts from the last invocation in an open loop, and from the last response in a closed loop.
    #[inline]
    pub fn wait(&self, burst: &mut Burst, mut sample: impl FnMut(&Distribution) -> Duration) -> Duration {
        let (mut interval, on, off) = match self {
            Arrivals::Closed(interval) | Arrivals::Open(interval) => return sample(interval),
            Arrivals::Bursty { interval, on, off } => (sample(interval), on, off),
        };
        if !burst.begun {
            *burst = Burst { left: sample(on), begun: true };
        }
        let mut total = Duration::ZERO;
        for _ in 0..MOST_PERIODS {
            if interval <= burst.left {
                break;
            }
            interval -= burst.left;
            total += burst.left + sample(off);
            burst.left = sample(on);
        }
        interval = interval.min(burst.left);
        burst.left -= interval;
        total + interval
    }
}

/// The options of a [`Client`](super::Client).
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(default, deny_unknown_fields))]
pub struct ClientOptions {
    /// When the client invokes operations. By default in a closed loop, 10 ms after each response.
    pub arrivals: Arrivals,
    /// How long an attempt waits for a reply. 200 ms by default; `Duration::MAX` waits for ever.
    ///
    /// When an attempt times out, the client moves on to the next server in its list, in rotation, for retries
    /// and for later operations.
    #[cfg_attr(feature = "data", serde(with = "crate::base::time::span"))]
    pub timeout: Duration,
    /// How many times an operation is tried before its outcome is unknown. Once by default. A server may execute a
    /// retried operation twice, unless it recognises the [`RequestId`](super::RequestId). See
    /// [`RECOGNIZES_RETRIES`](super::Protocol::RECOGNIZES_RETRIES).
    pub attempts: u32,
    /// The pause between two attempts. None by default.
    pub backoff: Backoff,
    /// The number of operations to invoke. Zero, the default, means no limit.
    pub operations: u64,
}

impl Default for ClientOptions {
    fn default() -> Self {
        ClientOptions {
            arrivals: Arrivals::Closed(constant(milliseconds(10))),
            timeout: milliseconds(200),
            attempts: 1,
            backoff: Backoff::default(),
            operations: 0,
        }
    }
}

impl ClientOptions {
    /// Checks that all options are in range.
    ///
    /// # Errors
    /// Returns a message that names the option and the expected range.
    pub fn validate(&self) -> Result<(), String> {
        let not_zero = |name: &str, spans: &Distribution| match spans.mean().is_zero() {
            true => Err(format!("{name} is zero: expected a positive duration")),
            false => Ok(()),
        };
        match &self.arrivals {
            Arrivals::Closed(_) => {}
            Arrivals::Open(interval) => not_zero("open", interval)?,
            Arrivals::Bursty { interval, on, off: _ } => {
                not_zero("interval", interval)?;
                not_zero("on", on)?;
            }
        }
        not_zero("timeout", &constant(self.timeout))?;
        if !(1..=LARGEST_ATTEMPT).contains(&self.attempts) {
            return Err(format!("attempts is {}: expected 1 to {LARGEST_ATTEMPT}", self.attempts));
        }
        if self.backoff.jitter > Decimal::ONE {
            return Err(format!("jitter is {}: expected 0 to 1", self.backoff.jitter));
        }
        Ok(())
    }
}

/// The address of a random number has 16 bits for the attempt.
const LARGEST_ATTEMPT: u32 = 0xffff;

/// The state of [`Arrivals::Bursty`] between two calls of [`Arrivals::wait`].
#[derive(Clone, Debug, Default, Hash)]
pub struct Burst {
    /// The rest of the current on period.
    left: Duration,
    begun: bool,
}

/// The largest number of periods in one interval. A longer interval is cut short.
const MOST_PERIODS: u32 = 60;

//! The ids, replies and backoff of requests, for clients and for calls.

use crate::base::distribution::{Decimal, Distribution, uniform};
use crate::base::names::{Writes, mention_operation, prints_names};
use crate::base::node::{NodeId, place_of};
use crate::base::time::seconds;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::time::Duration;

/// Identifies an operation among all clients, so that a server can recognise a retry.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId {
    /// The client.
    pub client: NodeId,
    /// The number of the operation, counted from one for each client.
    pub operation: u64,
}

/// Serializes as a pair.
impl Serialize for RequestId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.client, self.operation).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for RequestId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (client, operation) = Deserialize::deserialize(deserializer)?;
        Ok(RequestId { client, operation })
    }
}

/// The third operation of n5 is `n5/3`. Failure reports have `op5.3`, since it often serves as a value, or a number such as `T7`.
impl fmt::Debug for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        mention_operation(self.client.index(), self.operation);
        match textbook_name(*self) {
            Some((prefix, number)) => write!(f, "{prefix}{number}"),
            _ if prints_names() => write!(f, "op{}.{}", self.client.index(), self.operation),
            _ => write!(f, "{}/{}", self.client, self.operation),
        }
    }
}

/// Returns the parts of a name such as `T2`, if reports have one for this operation.
fn textbook_name(RequestId { client, operation }: RequestId) -> Option<(&'static str, u64)> {
    let place = place_of(client)?;
    let prefix = place.prefix?;
    let number = match Writes::current() {
        Some(writes) if prefix.is_empty() => writes.number(client.index(), operation)?,
        _ => place.number(operation),
    };
    Some((prefix, number))
}

/// The meaning of a server's message to a client.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Reply<R> {
    /// The operation took effect, with this result.
    Done(R),
    /// The operation did not take effect and never will, for this reason.
    Rejected(R),
    /// The client should ask this server instead.
    Redirect(NodeId),
}

impl<R> Reply<R> {
    /// Converts the result or the reason.
    pub fn map<T>(self, convert: impl FnOnce(R) -> T) -> Reply<T> {
        match self {
            Reply::Done(result) => Reply::Done(convert(result)),
            Reply::Rejected(reason) => Reply::Rejected(convert(reason)),
            Reply::Redirect(server) => Reply::Redirect(server),
        }
    }
}

/// The recorded response of an operation that no server answered.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct NoReply;

/// Exponential backoff between the attempts of an operation.
///
/// The pause is `initial` before the second attempt and doubles before each further one, up to `maximum`. By
/// default there is no pause.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(default, deny_unknown_fields))]
pub struct Backoff {
    /// The pause before the second attempt. Zero by default: the client tries again at once.
    #[cfg_attr(feature = "data", serde(with = "crate::base::time::span"))]
    pub initial: Duration,
    /// The longest pause. One second by default.
    #[cfg_attr(feature = "data", serde(with = "crate::base::time::span"))]
    pub maximum: Duration,
    /// The random share of the pause, from 0 to 1. With 1, the default, a pause is uniform between zero and its
    /// full length.
    pub jitter: Decimal,
}

impl Default for Backoff {
    fn default() -> Self {
        Backoff { initial: Duration::ZERO, maximum: seconds(1), jitter: Decimal::ONE }
    }
}

impl Backoff {
    /// Returns the pause before attempt number `attempt`, which is at least 2, with a span drawn by `sample`.
    pub fn before(&self, attempt: u32, sample: impl FnOnce(&Distribution) -> Duration) -> Duration {
        let doubled = 1u32.checked_shl(attempt - 2).and_then(|factor| self.initial.checked_mul(factor));
        let whole = doubled.unwrap_or(self.maximum).min(self.maximum);
        if whole.is_zero() || self.jitter == Decimal::default() {
            return whole;
        }
        let random = whole.as_nanos() * u128::from(self.jitter.millionths()) / 1_000_000;
        sample(&uniform(whole.saturating_sub(Duration::from_nanos(random as u64))..=whole))
    }
}

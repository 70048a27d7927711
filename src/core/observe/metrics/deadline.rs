//! The deadline of each operation, how long clients try, and the words for both. They come from settings, and never from results.

use super::{Details, Metrics};
use crate::base::node::NodeId;
use crate::base::time::{Duration, LONGEST};
use crate::base::units::in_words;
use crate::nodes::client::RequestId;
use crate::nodes::effect::{AttemptLimit, AttemptTimeout, DEFAULT_DEADLINE};
use std::fmt;

/// The range of the deadlines of some operations. `Duration::MAX` stands for none.
///
/// It is displayed as `within 1 s`, `within 1 s to 5 s` or `without a deadline`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Deadlines {
    /// The shortest deadline.
    pub shortest: Duration,
    /// The longest one. They differ only if no deadline is set, and timeouts differ.
    pub longest: Duration,
}

impl Deadlines {
    pub(crate) fn only(deadline: Duration) -> Deadlines {
        Deadlines { shortest: deadline, longest: deadline }
    }

    #[inline]
    pub(crate) fn join(self, others: Deadlines) -> Deadlines {
        Deadlines { shortest: self.shortest.min(others.shortest), longest: self.longest.max(others.longest) }
    }

    /// Returns the longest deadline, unless some operations have none.
    pub fn limit(self) -> Option<Duration> {
        (self.longest < Duration::MAX).then_some(self.longest)
    }
}

impl fmt::Display for Deadlines {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.shortest == Duration::MAX {
            return f.write_str("without a deadline");
        }

        write!(f, "within {}", in_words(self.shortest))?;
        match self.limit() {
            None => f.write_str(" or without a deadline"),
            Some(longest) if longest > self.shortest => write!(f, " to {}", in_words(longest)),
            Some(_) => Ok(()),
        }
    }
}

/// Treats a duration of over ten years as no limit.
fn or_unlimited(limit: Duration) -> Duration {
    if limit > Duration::from_nanos(LONGEST) { Duration::MAX } else { limit }
}

/// Returns the deadline of an operation whose attempts have this `timeout`, unless one is set.
#[inline]
pub fn default_deadline(timeout: Duration) -> Duration {
    timeout.max(DEFAULT_DEADLINE)
}

impl Metrics {
    /// Sets the deadline of all operations, before or after the run. With `None`, they have none.
    ///
    /// By default, an operation gets one second, or its client's
    /// [timeout](crate::process::Context::report_timeout) for one attempt if that is longer.
    #[must_use]
    pub fn with_deadline(mut self, deadline: impl Into<Option<Duration>>) -> Self {
        self.deadline = Some(deadline.into().map_or(Duration::MAX, or_unlimited));
        self
    }

    /// Returns the deadlines that measures use, whether they were set or are the default.
    pub fn deadlines(&self) -> Deadlines {
        let deadline = |details: &Details| Deadlines::only(self.deadline_of(details));
        self.details.iter().map(deadline).reduce(Deadlines::join).unwrap_or(deadline(&Details::default()))
    }

    #[inline]
    pub(crate) fn deadline_of(&self, details: &Details) -> Duration {
        self.deadline.unwrap_or(default_deadline(details.timeout))
    }

    /// Returns the deadline of named durations, which have no client and so no timeout.
    #[inline]
    pub(crate) fn deadline_of_durations(&self) -> Duration {
        self.deadline.unwrap_or(DEFAULT_DEADLINE)
    }

    /// Returns whether a finite timeout has extended any default deadline. An unlimited one removes it.
    #[cfg(feature = "plot")]
    pub(crate) fn has_extended_deadlines(&self) -> bool {
        self.deadline.is_none() && !self.longest_timeout.is_zero()
    }

    pub(super) fn add_attempt_limit(&mut self, client: NodeId, limit: &AttemptLimit) {
        let is_recorded = self.indices.for_change(RequestId { client, operation: limit.operation }).is_some();
        if is_recorded && or_unlimited(limit.timeout) < Duration::MAX {
            self.attempts = Attempts::join(self.attempts, Some(Attempts::only(limit)));
        }
    }

    #[inline]
    pub(crate) fn add_timeout(&mut self, client: NodeId, reported: &AttemptTimeout) {
        let Some(index) = self.indices.for_change(RequestId { client, operation: reported.operation }) else {
            return;
        };
        let timeout = or_unlimited(reported.timeout);
        self.details[index].timeout = timeout;
        if timeout < Duration::MAX {
            self.longest_timeout = self.longest_timeout.max(timeout);
        }
    }
}

/// The range of the numbers of attempts of some clients, and that of their timeouts.
///
/// It is displayed as `one attempt of 200 ms` or `1 to 3 attempts of 200 ms to 1 s`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Attempts {
    counts: [u32; 2],
    timeouts: [Duration; 2],
}

impl Attempts {
    pub(crate) fn only(limit: &AttemptLimit) -> Attempts {
        Attempts { counts: [limit.attempts; 2], timeouts: [limit.timeout; 2] }
    }

    /// Returns the range that covers both.
    pub(crate) fn join(one: Option<Attempts>, other: Option<Attempts>) -> Option<Attempts> {
        let (Some(one), Some(other)) = (one, other) else { return one.or(other) };
        let counts = covering(one.counts, other.counts);
        Some(Attempts { counts, timeouts: covering(one.timeouts, other.timeouts) })
    }
}

fn covering<T: Ord>([low, high]: [T; 2], [other_low, other_high]: [T; 2]) -> [T; 2] {
    [low.min(other_low), high.max(other_high)]
}

impl fmt::Display for Attempts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.counts {
            [1, 1] => f.write_str("one attempt")?,
            [fewest, most] if fewest == most => write!(f, "{most} attempts")?,
            [fewest, most] => write!(f, "{fewest} to {most} attempts")?,
        }

        let [shortest, longest] = self.timeouts;
        write!(f, " of {}", in_words(shortest))?;
        if longest > shortest {
            write!(f, " to {}", in_words(longest))?;
        }
        Ok(())
    }
}

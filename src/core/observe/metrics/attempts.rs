//! How long clients try before they give up.

use crate::base::time::Duration;
use crate::base::units::in_words;
use crate::nodes::effect::AttemptLimit;
use std::fmt;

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
        Some(Attempts {
            counts: covering(one.counts, other.counts),
            timeouts: covering(one.timeouts, other.timeouts),
        })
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

//! The answers of an environment as a value, for async nodes.
//!
//! A future cannot keep the borrowed environment. So tasks ask a forecast, and afterwards their node asks the environment the same
//! questions, which counts and records them.

use crate::base::clock::Offset;
use crate::base::distribution::Distribution;
use crate::base::random::{ProcessNumbers, scale};
use crate::base::time::Time;
use std::time::Duration;

/// The answers that an environment is going to give during one event.
#[derive(Clone, Debug, Default)]
pub(crate) struct Forecast {
    /// A time, and the offsets of the wall clock and the monotonic clock from it. `None` under exhaustive search.
    pub(crate) clocks: Option<(Time, [Offset; 2])>,
    /// How long the node has been paused.
    pub(crate) paused: Duration,
    pub(crate) numbers: Numbers,
    pub(crate) is_observed: bool,
    pub(crate) is_draining: bool,
    /// Whether the states of nodes are copied and compared.
    pub(crate) is_search: bool,
}

/// Random numbers, and how many of them are used.
#[derive(Clone, Debug)]
pub(crate) enum Numbers {
    Seeded(ProcessNumbers, u64),
    /// The choices of the explorer, which are zero after the end.
    Script(Vec<u32>, usize),
}

/// No search allows so many choices in one event. Later ones vary, so that a loop that waits for another answer ends.
const MAX_CHOICES: usize = 1_000;

impl Default for Numbers {
    fn default() -> Self {
        Numbers::Script(Vec::new(), 0)
    }
}

impl Numbers {
    #[inline]
    pub(crate) fn choose(&mut self, bound: u32) -> u32 {
        match self {
            Numbers::Seeded(numbers, used) => {
                *used += 1;
                if bound == 1 { 0 } else { scale(numbers.at(*used), bound.into()) as u32 }
            }
            Numbers::Script(script, used) => {
                *used += 1;
                script.get(*used - 1).copied().unwrap_or(used.saturating_sub(MAX_CHOICES) as u32 % bound)
            }
        }
    }

    pub(crate) fn chance(&mut self, numerator: u32, denominator: u32) -> bool {
        match self {
            Numbers::Seeded(..) => self.choose(denominator) < numerator,
            Numbers::Script(..) => self.choose(2) == 1,
        }
    }

    pub(crate) fn sample(&mut self, distribution: &Distribution) -> Duration {
        let Numbers::Seeded(numbers, used) = self else { return distribution.mean() };
        *used += 1;
        distribution.sample(numbers.at(*used))
    }
}

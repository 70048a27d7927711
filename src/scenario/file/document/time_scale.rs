//! The resolved value of the key `times_follow`.

use crate::file::setting::Setting;
use std::time::Duration;

/// The meaning of `times_follow`, and its result.
#[derive(Clone, Debug, Default)]
pub struct TimeScale {
    /// Whether the scenario has the key.
    pub(crate) is_stated: bool,
    /// Whether no time follows.
    pub(crate) is_off: bool,
    /// The keys whose values in the file count as defaults, and are still unchanged.
    pub(crate) listed: Vec<String>,
    /// The factor of the default timers.
    pub factor: Factor,
    /// Whether the default client sends less often.
    pub(crate) has_lighter_load: bool,
    /// The settings that give the times which have followed the timers.
    pub settings: Vec<Setting>,
    /// Whether nobody has chosen the duration.
    pub has_default_duration: bool,
    /// Whether nobody has chosen the warm-up.
    pub has_default_warm_up: bool,
    /// Whether a default warm-up could hide all operations. Only the rules of engine 10 set it.
    pub has_limited_load: bool,
}

/// A factor of times, in hundredths.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Factor(u128);

impl Factor {
    pub(crate) const ONE: Factor = Factor(100);

    pub(crate) fn whole(factor: u32) -> Factor {
        Factor(100 * u128::from(factor))
    }

    /// Returns the smallest factor that makes `time` longer than `target`.
    pub(crate) fn above(target: Duration, time: Duration) -> Factor {
        Factor(100 * target.as_nanos() / time.as_nanos().max(1) + 1)
    }

    pub(crate) fn times(self, time: Duration) -> Duration {
        let nanoseconds = time.as_nanos().saturating_mul(self.0) / 100;
        u64::try_from(nanoseconds).map_or(Duration::MAX, Duration::from_nanos)
    }

    /// Returns it as a number, unless it is 1.
    pub fn above_one(self) -> Option<f64> {
        (self > Factor::ONE).then_some(self.0 as f64 / 100.0)
    }
}

impl Default for Factor {
    fn default() -> Factor {
        Factor::ONE
    }
}

//! The resolved value of the key `times_follow`.

use crate::file::setting::Setting;

/// The meaning of `times_follow`, and its result.
#[derive(Clone, Debug, Default)]
pub struct TimeScale {
    /// Whether no time follows.
    pub(crate) is_off: bool,
    /// The keys whose values in the file count as defaults, and are still unchanged.
    pub(crate) listed: Vec<String>,
    /// The factor of the default timers, unless it is 1.
    pub factor: Option<u32>,
    /// The settings that give the times which have followed the timers.
    pub settings: Vec<Setting>,
    /// Whether nobody has chosen the duration.
    pub has_default_duration: bool,
    /// Whether nobody has chosen the warm-up.
    pub has_default_warm_up: bool,
    /// Whether a default warm-up could hide all operations.
    pub has_limited_load: bool,
}

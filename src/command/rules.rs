//! The ways in which settings change a scenario.

use anyhow::Result;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::following::{with_default_client, with_following_times};
use netsplit_scenario::internal::short_forms::with_short_keys_as_written;
use netsplit_scenario::internal::stored::{with_earlier_client, with_times_in_steps};

/// The setting under which no time follows another.
pub(crate) const FIXED_TIMES: &str = "times_follow={}";

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Rules {
    /// Timers are fixed, there is no default client, and a key of a table resets its other keys.
    AsWritten,
    /// Timers grow in steps, there is no default client, and compared rows share their default times.
    TimersInSteps,
    FixedTimers,
    FollowingTimers,
}

impl Rules {
    /// Calls `read` with the settings that `settings` stand for.
    pub(crate) fn apply(
        self,
        models: &Models,
        settings: &[Setting],
        read: &dyn Fn(&[Setting]) -> Result<Scenario>,
    ) -> Result<Scenario> {
        let mut scenario = match self {
            Rules::AsWritten => {
                with_earlier_client(models, settings, &|all| with_short_keys_as_written(models, all, read))
            }
            Rules::TimersInSteps => with_times_in_steps(models, settings, read),
            Rules::FixedTimers => with_default_client(models, settings, read),
            Rules::FollowingTimers => with_following_times(models, settings, read),
        }?;
        scenario.has_earlier_measures = matches!(self, Rules::AsWritten | Rules::TimersInSteps);
        Ok(scenario)
    }
}

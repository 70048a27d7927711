//! The timers of a model, and what each must outlast.

use std::time::Duration;

/// A parameter whose default follows the settings. See [`Model::timers`](crate::model::Model::timers).
///
/// A timeout states the longest chain of steps that it waits for in a run without faults:
///
/// ```
/// use netsplit_scenario::model::Timer;
///
/// // Prepare and the vote, with the participant's sync between them.
/// let vote_timeout = Timer::new("vote_timeout").messages(2).syncs(1);
/// let heartbeats = Timer::new("heartbeat_interval").with("election_timeout");
/// ```
#[derive(Clone, Copy, Debug)]
#[must_use]
pub struct Timer {
    pub(crate) key: &'static str,
    pub(crate) messages: u32,
    pub(crate) syncs: u32,
    pub(crate) work: Duration,
    /// The timer without which this one does not change.
    pub(crate) leader: Option<&'static str>,
}

impl Timer {
    /// Declares the parameter with this key, such as `client.timeout`. All durations in its value change together.
    pub fn new(key: &'static str) -> Timer {
        Timer { key, messages: 0, syncs: 0, work: Duration::ZERO, leader: None }
    }

    /// Sets the number of consecutive messages that it waits for. A round trip has two.
    pub fn messages(self, messages: u32) -> Timer {
        Timer { messages, ..self }
    }

    /// Sets the number of consecutive syncs that it waits for.
    pub fn syncs(self, syncs: u32) -> Timer {
        Timer { syncs, ..self }
    }

    /// Sets the time that it waits for the model's own work, such as the service of a job.
    pub fn work(self, work: Duration) -> Timer {
        Timer { work, ..self }
    }

    /// Keeps its default if the timer `other` is set. For example, heartbeats must stay more frequent than elections.
    pub fn with(self, other: &'static str) -> Timer {
        Timer { leader: Some(other), ..self }
    }
}

//! The timers of a model, and what each must outlast.

use netsplit::distribution::Distribution;

/// A duration among the parameters whose default follows the settings. See [`Model::timers`](crate::model::Model::timers).
///
/// A timeout states the longest chain of steps that it waits for in a run without faults:
///
/// ```
/// use netsplit_scenario::model::Timer;
///
/// // A request for a vote and its answer, with the voter's sync between them.
/// let elections = Timer::new("election_timeout").messages(2).syncs(1);
/// let heartbeats = Timer::new("heartbeat_interval").within("election_timeout");
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Timer {
    pub(crate) key: &'static str,
    pub(crate) messages: usize,
    pub(crate) syncs: usize,
    pub(crate) work: Vec<(usize, Distribution)>,
    /// The key of the timer without which this one does not change.
    pub(crate) leader: Option<&'static str>,
    /// Whether that timer must outlast this one.
    pub(crate) is_within: bool,
}

impl Timer {
    /// Declares a parameter by the key that `--set` takes: `client.timeout`. A timer that waits for different chains is declared
    /// once for each.
    ///
    /// If an operation can take several attempts, also declare the scenario's `deadline`, [`with`](Self::with) their timeout.
    pub fn new(key: &'static str) -> Timer {
        Timer { key, messages: 0, syncs: 0, work: Vec::new(), leader: None, is_within: false }
    }

    /// Returns its key among the parameters.
    pub fn parameter(&self) -> &'static str {
        self.key.trim_start_matches("parameters.")
    }

    /// Returns whether it waits for any step. An interval does not, and may be shorter than an answer takes.
    pub fn waits(&self) -> bool {
        self.messages > 0 || self.syncs > 0 || !self.work.is_empty()
    }

    /// Sets the number of consecutive messages that it waits for. A round trip has two.
    pub fn messages(self, messages: usize) -> Timer {
        Timer { messages, ..self }
    }

    /// Sets the number of consecutive syncs that it waits for.
    pub fn syncs(self, syncs: usize) -> Timer {
        Timer { syncs, ..self }
    }

    /// Adds a number of consecutive steps of the model's own work, such as jobs, that it waits for.
    pub fn work(mut self, steps: usize, each: impl Into<Distribution>) -> Timer {
        self.work.push((steps, each.into()));
        self
    }

    /// Lets it keep its default if the key `other` is set.
    pub fn with(self, other: &'static str) -> Timer {
        Timer { leader: Some(other), ..self }
    }

    /// Like [`with`](Self::with), for a timer that must stay shorter than `other`. If only this one is set, `other` outlasts it.
    pub fn within(self, other: &'static str) -> Timer {
        Timer { is_within: true, ..self.with(other) }
    }
}

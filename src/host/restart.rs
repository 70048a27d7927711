//! Restart policies, with the delays of Docker.

use crate::ending::Exit;
use netsplit::simulation::time::{Time, seconds};
use std::str::FromStr;
use std::time::Duration;

const FIRST_DELAY: Duration = Duration::from_millis(100);
/// Docker counts a start as successful once the program has run for this long.
pub(crate) const STABLE: Duration = Duration::from_secs(10);

/// When a program starts again after it has exited. Its files stay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Restart {
    /// Never. A program that has exited does not start with its node after a crash or a kill, either.
    No,
    /// After each exit.
    Always,
    /// After an exit with a status other than 0, at most this often.
    OnFailure(Option<u32>),
}

/// Parses the words of Docker: `no`, `always`, `unless-stopped`, `on-failure` and `on-failure:3`.
impl FromStr for Restart {
    type Err = String;

    fn from_str(text: &str) -> Result<Restart, String> {
        match (text, text.strip_prefix("on-failure:").map(str::parse)) {
            ("no", _) => Ok(Restart::No),
            ("always" | "unless-stopped", _) => Ok(Restart::Always),
            ("on-failure", _) | (_, Some(Ok(0))) => Ok(Restart::OnFailure(None)),
            (_, Some(Ok(max))) => Ok(Restart::OnFailure(Some(max))),
            _ => Err(format!(
                "unknown restart policy {text:?}; expected \"no\", \"always\", \"on-failure\" or \"on-failure:3\""
            )),
        }
    }
}

/// Applies a policy to the starts and exits of one node. Times are those of its monotonic clock.
#[derive(Clone, Debug, Default)]
pub(crate) struct Supervisor {
    pub(crate) policy: Option<Restart>,
    started: Time,
    delay: Duration,
    restarts: u32,
    /// The time of the next start.
    pub(crate) due: Option<Time>,
    /// Whether the program has exited for good.
    pub(crate) is_finished: bool,
    /// For how long the program had run at its last exit.
    pub(crate) last_life: Option<Duration>,
    /// The true times of the failures in a row that were followed by a restart, and the description of the last one.
    pub(crate) failures: Vec<Time>,
    pub(crate) last_failure: Exit,
}

impl Supervisor {
    pub(crate) fn started(&mut self, now: Time) {
        (self.started, self.due) = (now, None);
    }

    pub(crate) fn exited(&mut self, status: i32, now: Time) {
        self.last_life = Some(now.since(self.started));
        self.is_finished = match self.policy {
            None => return,
            Some(Restart::No) => true,
            Some(Restart::Always) => false,
            Some(Restart::OnFailure(max)) => status == 0 || max.is_some_and(|max| self.restarts >= max),
        };
        if self.is_finished {
            return;
        }
        let was_stable = now >= self.started + STABLE;
        self.delay = if was_stable { FIRST_DELAY } else { (self.delay * 2).clamp(FIRST_DELAY, seconds(60)) };
        self.restarts += 1;
        self.due = Some(now + self.delay);
    }
}

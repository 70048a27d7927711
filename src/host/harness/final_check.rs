//! A test command that runs once all nodes are healthy, and is retried until it succeeds.

use super::commands::FINAL_CHECK;
use super::state::{Order, SLOW_TICK};
use netsplit::simulation::time::{Time, format_span};
use std::time::Duration;

/// The first pause between two attempts. Later ones are as long as the whole wait so far, so a failing run has few attempts.
const FIRST_PAUSE: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub(crate) struct FinalCheck {
    command: Vec<String>,
    /// For how long attempts start, and how long each may take.
    within: Duration,
    /// The start of the first attempt.
    began: Option<Time>,
    attempts: u32,
    pub(crate) progress: Progress,
}

#[derive(Clone)]
pub(crate) enum Progress {
    /// The next attempt starts at this time, or when all nodes are healthy.
    Due(Time),
    /// An attempt runs, and is killed at this time.
    Running(Time),
    Overdue,
    Passed,
    /// With the rest of a sentence about the command.
    Failed(String),
}

impl FinalCheck {
    pub(crate) fn new(command: Vec<String>, within: Duration) -> FinalCheck {
        FinalCheck { command, within, began: None, attempts: 0, progress: Progress::Due(Time::ZERO) }
    }

    /// Returns the start or the kill of an attempt, if one is due.
    pub(super) fn next(&mut self, now: Time) -> Option<Order> {
        match self.progress {
            Progress::Due(at) if at <= now => {
                self.began.get_or_insert(now);
                self.attempts += 1;
                self.progress = Progress::Running(now + self.within);
                Some(Order::Run(FINAL_CHECK, self.command.clone()))
            }
            Progress::Running(limit) if limit <= now => {
                self.progress = Progress::Overdue;
                Some(Order::Kill(FINAL_CHECK))
            }
            _ => None,
        }
    }

    /// Ends an attempt. `output` follows its status in a sentence.
    pub(super) fn end(&mut self, status: i32, output: &str, now: Time) {
        let (began, within) = (self.began.unwrap_or(now), format_span(self.within));
        let last_start = began + self.within;
        self.progress = match self.progress {
            Progress::Overdue => Progress::Failed(format!("has not ended within {within}{output}")),
            _ if status == 0 => Progress::Passed,
            _ if now < last_start => Progress::Due(last_start.min(now + FIRST_PAUSE.max(now - began))),
            _ => Progress::Failed(format!(
                "failed {} times in {within}, last with status {status}{output}",
                self.attempts
            )),
        };
    }

    /// Returns when the node has to ask for the next order.
    pub(super) fn patience(&self, now: Time) -> Option<Duration> {
        match self.progress {
            Progress::Due(at) | Progress::Running(at) => Some(at.since(now).max(SLOW_TICK)),
            _ => None,
        }
    }
}

//! The output and the state of a program, for checks and reports.

use super::Host;
use crate::colors::shows;
use crate::ending::Exit;
use crate::harness::Harness;
use crate::memo::Running;
use crate::startup::Stage;
use netsplit::simulation::NodeId;
use netsplit::simulation::time::Time;
use netsplit_linux::Overrun;

/// The output and the exit status of the program since its last start.
#[derive(Clone, Debug, Default)]
pub(super) struct Seen {
    /// The true time of its last restart.
    pub(super) restarted: Option<Time>,
    pub(super) lines: Vec<Line>,
    /// The text after the last newline of stdout and of stderr.
    pub(super) unfinished: [String; 2],
    pub(super) heard: u64,
    /// Its exit status, and the true time of its end.
    pub(super) ended: Option<(i32, Time)>,
    /// The limit on computing that it has exceeded, and the true time of that turn.
    pub(super) overrun: Option<(Overrun, Time)>,
    pub(super) guesses: u64,
    /// It has got its stop signal from a fault.
    pub(super) is_terminated: bool,
}

/// A line that a program has printed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Line {
    /// When it was printed, on the node's monotonic clock.
    pub time: Time,
    /// When it was printed, in the true time of the run. A clock that drifts does not change it.
    pub true_time: Time,
    /// Whether it was printed to stderr.
    pub is_error: bool,
    /// The line, without the newline.
    pub text: String,
}

impl Host {
    /// Returns what the program has printed since its node started.
    pub fn lines(&self) -> &[Line] {
        &self.seen.lines
    }

    /// Returns what the program has printed without a newline so far, for each stream that has such text.
    pub fn unfinished_lines(&self) -> impl Iterator<Item = &str> {
        self.seen.unfinished.iter().map(String::as_str).filter(|text| !text.is_empty())
    }

    /// Returns whether the program has printed a line that contains `text`, finished or not.
    pub fn has_printed(&self, text: &str) -> bool {
        let lines = self.seen.lines.iter().map(|line| line.text.as_str());
        lines.chain(self.unfinished_lines()).any(|line| shows(line, text))
    }

    /// Returns the true time at which the program last restarted, or `None` if it never has.
    pub fn restarted(&self) -> Option<Time> {
        self.seen.restarted
    }

    /// Returns the exit status of the program if it has ended, or 128 and the number of the signal that ended it.
    pub fn exit_status(&self) -> Option<i32> {
        self.seen.ended.map(|(status, _)| status)
    }

    /// Describes how the program has ended, with its panic, exception or signal: `ended with status 1: node.py:12: KeyError: 3`.
    pub fn ending(&self) -> Option<String> {
        self.read_exit().map(|exit| exit.text)
    }

    pub(crate) fn read_exit(&self) -> Option<Exit> {
        let status = self.exit_status()?;
        let since = |start: Time| -> Vec<&str> {
            self.seen.lines.iter().filter(|line| line.true_time >= start).map(|line| &*line.text).collect()
        };
        Some(match self.seen.overrun {
            Some((Overrun::EndlessLoop, at)) => Exit::of_loop(&since(at)),
            _ => Exit::new(status, &since(Time::ZERO)),
        })
    }

    /// Returns whether the program has exceeded a limit of [`abort_endless_loops`](Self::abort_endless_loops).
    pub fn is_endless(&self) -> bool {
        self.seen.overrun.is_some()
    }

    /// Describes the waits of its threads, with a sentence for each group of equal ones.
    pub fn waits(&self) -> Vec<String> {
        self.running.as_ref().map(Running::waits).unwrap_or_default()
    }

    /// Returns how often the real time decided which thread ran next, because one computed for seconds without a system call. Only runs
    /// without guesses repeat exactly.
    pub fn guesses(&self) -> u64 {
        self.seen.guesses
    }

    /// Returns the stage of another node for which its first start waits.
    pub fn awaited(&self) -> Option<(NodeId, Stage)> {
        self.readiness.awaited()
    }

    /// Returns the true time of the last sign that the program is [ready](Self::ready).
    ///
    /// # Errors
    /// Says what is missing: `does not listen on port 80 for other nodes`.
    pub fn last_ready(&self) -> Result<Time, String> {
        self.readiness.last_sign()
    }

    /// Returns the true time at which an operation of the program last succeeded: one of the history that it prints, or else a request
    /// that it has sent over TCP, also a blocking one.
    pub fn last_success(&self) -> Option<Time> {
        self.operations.last_success
    }

    /// Returns the harness to which it reports.
    pub fn harness(&self) -> Option<&Harness> {
        self.member.as_ref().map(|member| &member.harness)
    }
}

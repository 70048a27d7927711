//! The remarks of the search strategies: what they leave out, and the violations that do not count.

#[cfg(feature = "explorer")]
use crate::sweep::timed::Obstacle;
use std::fmt;

/// A limit of a search. The first line of its text is a summary.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Remark {
    /// There are no walks and no delay perturbation without a nemesis.
    NoNemesis,
    /// There is no delay perturbation unless the nemesis slows links.
    NoSlowLinks,
    /// There are no walks of programs, which take too long to start.
    RunsPrograms,
    /// There are no walks and no delay perturbation of programs whose first start must not be disturbed.
    SparesStartUp,
    /// On ARM64, threads stall only at syscalls.
    StallsAtSyscalls,
    /// There is no exhaustive search if a process reads its clock.
    ReadsClock,
    /// There is no exhaustive search for another reason, such as faults that the scenario schedules itself.
    Unsearchable {
        /// The explorer's message.
        why: String,
    },
    /// Exhaustive search has found a violation that no run of the sweep shows.
    #[cfg(feature = "explorer")]
    NoTimedRun {
        /// The name of the violated check.
        check: String,
        /// Why no run shows it.
        why: Untimed,
        /// The steps to the violation.
        steps: Vec<String>,
    },
    /// A run that was cut short violates a check, and the complete run does not, or was interrupted.
    Unconfirmed {
        /// The name of the violated check.
        check: String,
    },
}

/// Why no run of a sweep shows a violation that exhaustive search has found.
#[cfg(feature = "explorer")]
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Untimed {
    /// No timed run was found at all.
    NotFound(Obstacle),
    /// The run needs this fault, which the sweep does not allow.
    NeedsFault(String),
    /// The run needs the loss of a message that the sweep never loses.
    NeedsLoss,
    /// The run needs other delays.
    NeedsDelays,
    /// The sweep has ended first.
    Interrupted,
}

impl fmt::Display for Remark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Remark::NoNemesis => {
                f.write_str("no random walks and no delay perturbation, because there is no nemesis")
            }
            Remark::NoSlowLinks => {
                f.write_str("no delay perturbation, because the nemesis has no `slow_links`")
            }
            Remark::RunsPrograms => f.write_str("no random walks, because nodes are programs"),
            Remark::SparesStartUp => f.write_str(
                "no random walks and no delay perturbation, because the nemesis spares the start-up",
            ),
            Remark::StallsAtSyscalls => {
                f.write_str("no stalls of threads between syscalls, because this is ARM64")
            }
            Remark::ReadsClock => f.write_str("no exhaustive search, because a process reads its clock"),
            Remark::Unsearchable { why } => write!(f, "no exhaustive search: {why}"),
            #[cfg(feature = "explorer")]
            Remark::NoTimedRun { check, why, steps } => {
                write!(
                    f,
                    "exhaustive search violates `{check}`; that counts only in a timed run, and {why}"
                )?;
                (1..).zip(steps).try_for_each(|(number, step)| write!(f, "\n  {number:>3}  {step}"))
            }
            Remark::Unconfirmed { check } => {
                write!(f, "a run that was cut short violates `{check}`, but no complete run has shown that")
            }
        }
    }
}

#[cfg(feature = "explorer")]
impl fmt::Display for Untimed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Untimed::NotFound(obstacle) => write!(f, "none was found: {obstacle}"),
            Untimed::NeedsFault(fault) => {
                write!(f, "that needs a fault that the sweep lacks: {fault}")
            }
            Untimed::NeedsLoss => f.write_str("that needs a lost message on a link that loses none"),
            Untimed::Interrupted => f.write_str("the sweep ended before one was found"),
            Untimed::NeedsDelays => {
                f.write_str("that needs other delays than the network has: add `slow_links` to the nemesis")
            }
        }
    }
}

//! The remarks of the search strategies: what they leave out, and the violations that do not count.

use crate::sweep::tally::Tally;
use std::fmt;

/// A limit of a search. The first line of its text is a summary.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Remark {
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
    /// Exhaustive search has found a violation that the settings or the assumptions rule out.
    RuledOut {
        /// The name of the violated check.
        check: String,
        /// The faults or delays that the violation needs, and the sweep lacks.
        needs: String,
        /// The steps to the violation.
        steps: Vec<String>,
    },
    /// Exhaustive search has found a violation that nothing rules out, and that no timed run shows. The check is undecided.
    NoTimedRun {
        /// The name of the violated check.
        check: String,
        /// Why no run shows it.
        why: String,
        /// The steps to the violation.
        steps: Vec<String>,
    },
    /// A run that was cut short violates a check, and the complete run does not, or was interrupted.
    Unconfirmed {
        /// The name of the violated check.
        check: String,
    },
}

impl Remark {
    /// Leaves a check of the tally undecided, if it is about a violation that nothing confirms or rules out.
    pub fn add_to(&self, tally: &mut Tally) {
        if let Remark::NoTimedRun { check, why, .. } = self {
            tally.add_unconfirmed(check, why);
        }
    }
}

impl fmt::Display for Remark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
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
            Remark::RuledOut { check, needs, steps } => {
                write!(
                    f,
                    "these steps would break `{check}`, but they need {needs}, which your settings or the model's assumptions rule out"
                )?;
                write_steps(f, steps)
            }
            Remark::NoTimedRun { check, why, steps } => {
                write!(f, "exhaustive search violates `{check}`, but no timed run confirms that: {why}")?;
                write_steps(f, steps)
            }
            Remark::Unconfirmed { check } => {
                write!(f, "a run that was cut short violates `{check}`, but no complete run has shown that")
            }
        }
    }
}

fn write_steps(f: &mut fmt::Formatter<'_>, steps: &[String]) -> fmt::Result {
    (1..).zip(steps).try_for_each(|(number, step)| write!(f, "\n  {number:>3}  {step}"))
}

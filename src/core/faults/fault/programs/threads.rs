//! Faults of the threads of real programs.

use crate::base::time::{Duration, format_span, parse_span};
use std::fmt;
use std::str::FromStr;

/// The max number of CPUs that a node can report.
const MAX_CPUS: u32 = 64;

/// A change in how the threads of a real program are scheduled. It needs no repair, and outlasts restarts.
///
/// It parses from its text in a case: `"stall randomly over 5s with seed 7"`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(into = "String", try_from = "String"))]
#[allow(missing_docs, reason = "the field names are self-explanatory")]
#[non_exhaustive]
pub enum ThreadFault {
    /// Threads stall at random places. Shrinking replaces this by the stalls that a failure needs.
    RandomStalls { lasting: Duration, seed: u64 },
    /// One thread stalls at one place.
    Stall(Stall),
    /// Programs see so many CPUs, so that runtimes start more threads. These still run one at a time.
    Cpus(u32),
    /// The first start has the order of threads, and the random numbers, that a restart had.
    Schedule(u64),
}

/// A thread loses its CPU for a while. It has no effect if the thread does not get to its place.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Stall {
    /// The number of restarts of the node before it.
    pub restarts: u32,
    /// The id of the thread, as programs see it.
    pub thread: i32,
    /// A syscall of the thread, counted from one. Zero is its start.
    pub syscall: u64,
    /// A place in the code, and how often the thread arrives there after that syscall.
    pub breakpoint: Option<(u64, u32)>,
    /// The instructions after that, or `None` for a stall on entry to the syscall.
    pub steps: Option<u32>,
    /// The simulated time until the thread goes on.
    pub duration: Duration,
}

impl ThreadFault {
    pub(in crate::faults::fault) fn flaw(self) -> Option<String> {
        let is_invalid = matches!(self, ThreadFault::Cpus(count) if !(1..=MAX_CPUS).contains(&count));
        is_invalid.then(|| format!("a node can have 1 to {MAX_CPUS} CPUs"))
    }

    fn parse(text: &str) -> Option<ThreadFault> {
        Some(match text.split_whitespace().collect::<Vec<_>>()[..] {
            ["stall", "randomly", "over", lasting, "with", "seed", seed] => {
                ThreadFault::RandomStalls { lasting: parse_span(lasting).ok()?, seed: seed.parse().ok()? }
            }
            ["stall", address, "by", duration] => {
                ThreadFault::Stall(Stall { duration: parse_span(duration).ok()?, ..Stall::at(address)? })
            }
            ["see", count, "CPUs"] => ThreadFault::Cpus(count.parse().ok()?),
            ["follow", "schedule", number] => ThreadFault::Schedule(number.parse().ok()?),
            _ => return None,
        })
    }
}

impl Stall {
    /// Parses an address: `[RESTARTS/]THREAD#SYSCALL[[@PLACE*ARRIVALS]+STEPS]`.
    fn at(address: &str) -> Option<Stall> {
        let (restarts, mut rest) = address.split_once('/').unwrap_or(("0", address));
        let mut stall = Stall { restarts: restarts.parse().ok()?, ..Stall::default() };

        if let Some((before, steps)) = rest.split_once('+') {
            (rest, stall.steps) = (before, Some(steps.parse().ok()?));
            if let Some((before, breakpoint)) = rest.split_once("@0x") {
                let (place, arrivals) = breakpoint.split_once('*')?;
                stall.breakpoint = Some((u64::from_str_radix(place, 16).ok()?, arrivals.parse().ok()?));
                rest = before;
            }
        }

        let (thread, syscall) = rest.split_once('#')?;
        Some(Stall { thread: thread.parse().ok()?, syscall: syscall.parse().ok()?, ..stall })
    }
}

impl fmt::Display for Stall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let &Stall { restarts, thread, syscall, breakpoint, steps, duration } = self;
        f.write_str("stall ")?;
        if restarts > 0 {
            write!(f, "{restarts}/")?;
        }
        write!(f, "{thread}#{syscall}")?;
        if let Some(steps) = steps {
            breakpoint.iter().try_for_each(|(place, arrivals)| write!(f, "@{place:#x}*{arrivals}"))?;
            write!(f, "+{steps}")?;
        }
        write!(f, " by {}", format_span(duration))
    }
}

impl fmt::Display for ThreadFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ThreadFault::RandomStalls { lasting, seed } => {
                write!(f, "stall randomly over {} with seed {seed}", format_span(*lasting))
            }
            ThreadFault::Stall(stall) => stall.fmt(f),
            ThreadFault::Cpus(count) => write!(f, "see {count} CPUs"),
            ThreadFault::Schedule(number) => write!(f, "follow schedule {number}"),
        }
    }
}

impl FromStr for ThreadFault {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        let fault = ThreadFault::parse(text).ok_or_else(|| {
            format!("`{text}`: expected `stall randomly over 5s with seed 7`, `stall 2#17+40 by 3ms` or `see 4 CPUs`")
        })?;
        fault.flaw().map_or(Ok(fault), Err)
    }
}

impl TryFrom<String> for ThreadFault {
    type Error = String;
    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<ThreadFault> for String {
    fn from(fault: ThreadFault) -> String {
        fault.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::ThreadFault;

    #[test]
    fn texts_parse_and_print_alike() {
        for text in [
            "stall randomly over 5s with seed 7",
            "stall 2#17 by 3ms",
            "stall 2#0+0 by 16us",
            "stall 1/2#17@0xf1e2000000008c3a*3+40 by 3ms",
            "see 4 CPUs",
            "follow schedule 18446744073709551615",
        ] {
            assert_eq!(text.parse::<ThreadFault>().map(String::from).as_deref(), Ok(text));
        }
        for text in ["stall 2 by 3ms", "stall 2#17@0x1*3 by 3ms", "stall 2#17+40", "see CPUs"] {
            assert!(text.parse::<ThreadFault>().is_err(), "{text}");
        }
    }
}

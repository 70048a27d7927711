//! The lines that a host adds to the trace. Their text is part of the digest, and accounts read them as facts.

use netsplit::fault::Fault;
use netsplit::process::{Context, Process};
use std::fmt::{self, Display};

/// The beginning of the notes with which a host lists, at its restart, the changes of files that a crash has discarded.
pub const DISCARDED: &str = "the crash has discarded ";
/// The characters of a printed line that traces show.
const LONGEST: usize = 500;

/// The beginning of a line that a program has printed.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Printed(pub(crate) String);

impl Printed {
    pub(crate) fn record(line: &str, ctx: &mut Context<impl Process>) {
        let text: String = line.chars().take(LONGEST).collect();
        ctx.note(&text);
        ctx.report_fact(Printed(text));
    }
}

/// A statement of a host about its program.
#[derive(Clone, Debug, Hash)]
pub(crate) enum Note {
    /// The last crash has discarded this change of a file.
    Discarded(String),
    Restarts,
    Exits(i32),
    Ready,
    /// With the outcome of the last probe.
    NoLongerReady(String),
    NotSimulated(String),
    /// A thread was preempted by real CPU time.
    Preempted,
    SetupComplete,
    /// An event that the program has reported through the SDK.
    Event(String),
    /// With the path of the test command.
    StartsCommand(String),
    AssertionFails {
        kind: &'static str,
        message: String,
        circumstances: String,
    },
    /// It has not become ready in time. With the outcome of the last probe.
    Unhealthy(String),
    /// A fault has hit a lookup or a packet.
    Suffers(Fault, String),
}

impl Note {
    pub(crate) fn record(self, ctx: &mut Context<impl Process>) {
        ctx.note(&self);
        ctx.report_fact(self);
    }
}

impl Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Note::Discarded(loss) => write!(f, "{DISCARDED}{loss}"),
            Note::Suffers(_, how) => f.write_str(how),
            Note::Restarts => f.write_str("restarts"),
            Note::Exits(status) => write!(f, "exits with status {status}"),
            Note::Ready => f.write_str("is ready"),
            Note::NoLongerReady(outcome) => write!(f, "is no longer ready{outcome}"),
            Note::Unhealthy(outcome) => write!(f, "is unhealthy{outcome}"),
            Note::NotSimulated(what) => write!(f, "not simulated: {what}"),
            Note::Preempted => f.write_str(
                "the run may not repeat: a thread computed for seconds without a system call, and had to \
                 make way for another",
            ),
            Note::SetupComplete => f.write_str("the set-up is complete"),
            Note::Event(event) => write!(f, "event {event}"),
            Note::StartsCommand(path) => write!(f, "starts {path}"),
            Note::AssertionFails { kind, message, circumstances } => {
                write!(f, "{kind} \"{message}\" fails{circumstances}")
            }
        }
    }
}

//! The events of a recorded history.

use super::Datum;
use super::datum::is_number;
use crate::base::time::Time;
use std::fmt;

/// The type of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// The operation was invoked.
    Invoke,
    /// The operation took place.
    Ok,
    /// The operation did not take place, or it returned a negative response; files follow one of two conventions.
    Fail,
    /// The outcome is unknown.
    Info,
}

impl Kind {
    /// Returns Jepsen's name.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Invoke => "invoke",
            Kind::Ok => "ok",
            Kind::Fail => "fail",
            Kind::Info => "info",
        }
    }

    pub(super) fn from_name(name: &str) -> Option<Kind> {
        [Kind::Invoke, Kind::Ok, Kind::Fail, Kind::Info].into_iter().find(|kind| kind.name() == name)
    }
}

/// One event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recorded {
    /// The line in the file, from one.
    pub line: usize,
    /// The process that invoked the operation.
    pub process: u64,
    /// The type of the event.
    pub kind: Kind,
    /// The name of the operation: `read`.
    pub f: String,
    /// The arguments or the response.
    pub value: Datum,
    /// The object, if there are several.
    pub key: Option<Datum>,
    /// The time, if the file contains it.
    pub time: Option<Time>,
}

/// An event with what only its place in the history depends on.
pub(super) struct Parsed {
    pub event: Recorded,
    /// The `:index`.
    pub index: Option<i128>,
    /// Whether `:final?` marks it as one of the last reads.
    pub is_final: bool,
    /// Whether its time had a fraction.
    pub is_in_seconds: bool,
}

impl From<Recorded> for Parsed {
    fn from(event: Recorded) -> Self {
        Parsed { event, index: None, is_final: false, is_in_seconds: false }
    }
}

/// The process of an event.
pub(super) enum Process {
    Client(u64),
    Nemesis,
    Unknown,
}

impl Process {
    /// As in Jepsen, clients are numbers. A process with a name is a nemesis, which has events of the type `:info` only.
    pub(super) fn parse(name: &str, kind: Kind) -> Process {
        match name.parse() {
            Ok(number) => Process::Client(number),
            Err(_) if name == "nemesis" || kind == Kind::Info && !is_number(name) => Process::Nemesis,
            Err(_) => Process::Unknown,
        }
    }
}

/// An error in a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryError {
    /// The line, from one.
    pub line: usize,
    /// What is wrong, and what was expected.
    pub what: String,
}

impl fmt::Display for HistoryError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.what)
    }
}

impl std::error::Error for HistoryError {}

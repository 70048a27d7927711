//! The records of Antithesis' SDKs: one JSON object on each line.

use super::json::objects;
use crate::message::LONGEST;
use netsplit::check::shrink::{Origin, Site, ViolationKind};
use netsplit::internal::viewer::cut;
use netsplit::simulation::NodeId;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::time::Duration;

/// A kind of assertion.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Kind {
    /// It must be reached, and its condition must hold each time.
    Always,
    /// Its condition must hold each time.
    AlwaysOrUnreachable,
    /// Its condition must hold in some run.
    Sometimes,
    /// Some run must reach it.
    Reachable,
    /// No run may reach it.
    Unreachable,
    /// A test command, which must end with 0 each time, and at least once.
    Command,
}

impl Kind {
    /// Returns the words for it in reports.
    pub fn word(self) -> &'static str {
        match self {
            Kind::Always => "always",
            Kind::AlwaysOrUnreachable => "always or unreachable",
            Kind::Sometimes => "sometimes",
            Kind::Reachable => "reachable",
            Kind::Unreachable => "unreachable",
            Kind::Command => "command",
        }
    }

    /// Returns whether a sweep misses it unless it passes in some run.
    pub fn must_pass(self) -> bool {
        !matches!(self, Kind::AlwaysOrUnreachable | Kind::Unreachable)
    }
}

pub(super) enum Record {
    SetupComplete,
    Assertion(Assertion),
    /// A call of `$ANTITHESIS_STOP_FAULTS`, with its duration.
    StopFaults(Duration),
    /// An event of the user.
    Event(String),
    /// The version of the SDK, or a hint for a search.
    Ignored,
    /// The beginning of a record.
    Truncated,
}

pub(super) struct Assertion {
    pub(super) kind: Kind,
    pub(super) message: String,
    /// `None` if it neither passes nor fails, as an entry of a catalog. A failure has its location and its details.
    pub(super) result: Option<Result<(), String>>,
}

#[derive(Deserialize)]
struct Written {
    message: String,
    assert_type: String,
    must_hit: bool,
    hit: bool,
    condition: Option<bool>,
    #[serde(default)]
    location: Value,
    #[serde(default)]
    details: Value,
}

impl Record {
    /// Returns the records of a line. It has several if the program writes no newlines.
    pub(super) fn parse(line: &str) -> impl Iterator<Item = Result<Record, String>> {
        objects(line).into_iter().map(move |object| match object {
            Ok(object) => Record::of(object, line),
            Err(error) if error.is_eof() => Ok(Record::Truncated),
            Err(error) => Err(error.to_string()),
        })
    }

    fn of(mut object: Map<String, Value>, line: &str) -> Result<Record, String> {
        if let Some(written) = object.remove("antithesis_assert") {
            let written: Written = serde_json::from_value(written).map_err(|error| error.to_string())?;
            return written.interpret().map(Record::Assertion);
        }
        if let Some(seconds) = object.get("netsplit_stop_faults").and_then(Value::as_str) {
            let seconds: f32 = seconds.parse().map_err(|_| "expected a number of seconds")?;
            let span = Duration::try_from_secs_f32(seconds.min(1e9)).map_err(|error| error.to_string())?;
            return Ok(Record::StopFaults(span));
        }
        Ok(match object.get("antithesis_setup") {
            Some(setup) if setup["status"] == "complete" => Record::SetupComplete,
            _ if object.contains_key("antithesis_sdk") || object.contains_key("antithesis_guidance") => {
                Record::Ignored
            }
            _ => Record::Event(cut(line, LONGEST)),
        })
    }
}

impl Assertion {
    /// Returns the origin and the reason if it fails on the node with this name.
    pub(super) fn result_on(&self, node: NodeId, name: &str) -> Option<Result<(), (Origin, String)>> {
        let Err(circumstances) = self.result.as_ref()? else { return Some(Ok(())) };

        // The SDKs identify an assertion by its message.
        let message = &self.message;
        let site = Site::Reported(message.clone());
        let origin = Origin::new(ViolationKind::Assertion).at(Some(site)).blaming(node);
        Some(Err((origin, format!("{} \"{message}\" fails on {name}{circumstances}", self.kind.word()))))
    }
}

impl Written {
    fn interpret(self) -> Result<Assertion, String> {
        let kind = match (self.assert_type.as_str(), self.must_hit) {
            ("always", true) => Kind::Always,
            ("always", false) => Kind::AlwaysOrUnreachable,
            ("sometimes", _) => Kind::Sometimes,
            ("reachability", true) => Kind::Reachable,
            ("reachability", false) => Kind::Unreachable,
            (other, _) => return Err(format!("unknown assert_type {other:?}")),
        };
        let result = match (kind, self.condition) {
            _ if !self.hit => None,
            (Kind::Unreachable, _) => Some(Err(self.circumstances())),
            (Kind::Reachable, _) | (_, Some(true)) => Some(Ok(())),
            (_, None) => return Err("missing field `condition`".into()),
            (Kind::Sometimes, _) => None,
            _ => Some(Err(self.circumstances())),
        };
        Ok(Assertion { kind, message: self.message, result })
    }

    /// Returns ` at FILE:LINE, with DETAILS`, as far as those are known.
    fn circumstances(&self) -> String {
        let file = self.location["file"].as_str().filter(|file| !file.is_empty());
        let place = match (file, self.location["begin_line"].as_u64()) {
            (Some(file), Some(line @ 1..)) => format!(" at {file}:{line}"),
            (Some(file), _) => format!(" in {file}"),
            (None, _) => String::new(),
        };
        match self.details.to_string().as_str() {
            "null" | "{}" => place,
            details => format!("{place}, with {}", details.chars().take(1_000).collect::<String>()),
        }
    }
}

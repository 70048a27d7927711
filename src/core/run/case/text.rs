//! The text format of cases: one line for each fault, edit or setting, readable and stable across versions.

use super::{Base, Case, Drawn, FaultInterval, Redraw};
use crate::base::clock::Offset;
use crate::base::node::NodeId;
use crate::base::time::{Duration, Time, format_span, parse_span};
use crate::faults::fault::{Change, DiskFault, DnsFault, Edit, Fault, LinkFault};
use crate::network::links::Links;
use std::fmt;
use std::str::FromStr;

impl fmt::Display for FaultInterval {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}", self.fault, self.at)?;
        self.until.map_or(Ok(()), |until| write!(f, " until {until}"))
    }
}

/// `drop n3>n1#4 (Accept)`, `delay n3>n1#4 (Accept) 20ms`, `duplicate n3>n1#4 (Accept) 20ms`.
impl fmt::Display for Edit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = match self.change {
            Change::Drop => "drop",
            Change::Delay(_) => "delay",
            Change::Duplicate(_) => "duplicate",
        };
        write!(f, "{word} {}", self.address)?;
        if let Some(kind) = &self.kind {
            write!(f, " ({kind})")?;
        }
        match self.change {
            Change::Drop => Ok(()),
            Change::Delay(span) | Change::Duplicate(span) => write!(f, " {}", format_span(span)),
        }
    }
}

/// `redraw all from 1.2s with seed 99`, `redraw number 5 of n2 with seed 99`, `redraw operation 3 of n5 with seed 99`.
impl fmt::Display for Redraw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.what {
            Drawn::From(at) => write!(f, "redraw all from {at}")?,
            Drawn::Number(node, number) => write!(f, "redraw number {number} of {node}")?,
            Drawn::Operation(client, operation) => write!(f, "redraw operation {operation} of {client}")?,
        }
        write!(f, " with seed {}", self.seed)
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "seed {}", self.seed)?;
        match self.base {
            Base::Drawn => {}
            Base::Lossless => write!(f, "\nlose nothing")?,
            Base::Constant(delay) => write!(f, "\ndelay of all {}", format_span(delay))?,
        }
        self.faults.iter().try_for_each(|interval| write!(f, "\n{interval}"))?;
        self.edits.iter().try_for_each(|edit| write!(f, "\n{edit}"))?;
        self.absent.iter().try_for_each(|node| write!(f, "\nwithout {node}"))?;
        for (client, operations) in &self.operations {
            let all: Vec<String> =
                operations.iter().map(|(number, at)| format!("{number} at {at}")).collect();
            write!(f, "\noperations of {client}: {}", all.join(", "))?;
        }
        if self.cancels_triggers {
            write!(f, "\ncancel triggers")?;
        }
        self.redraws.iter().try_for_each(|redraw| write!(f, "\n{redraw}"))
    }
}

/// The error of parsing a [`Case`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParseCaseError {
    /// The line number, counted from one.
    pub line: usize,
    /// What was expected.
    pub problem: String,
}

impl fmt::Display for ParseCaseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.problem)
    }
}

impl std::error::Error for ParseCaseError {}

impl FromStr for Case {
    type Err = ParseCaseError;
    fn from_str(text: &str) -> Result<Case, ParseCaseError> {
        let mut case = Case::default();
        let mut has_seed = false;
        for (place, line) in text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty()) {
            has_seed |= line.trim_start().starts_with("seed ");
            read_line(&mut case, line.trim()).ok_or_else(|| ParseCaseError {
                line: place + 1,
                problem: format!(
                    "`{line}`: expected a fault such as `crash n2 at 1.2s until 1.5s`, an edit such as `drop \
                     n3>n1#4 (Accept)`, `seed 17`, `delay of all 5ms`, `lose nothing`, `without n4`, \
                     `operations of n5: 3 at 1.2s`, or `redraw number 5 of n2 with seed 99`"
                ),
            })?;
        }
        match has_seed {
            true => Ok(case),
            false => Err(ParseCaseError { line: 1, problem: "there is no `seed`".to_string() }),
        }
    }
}

pub(crate) fn read_line(case: &mut Case, line: &str) -> Option<()> {
    let (word, rest) = line.split_once(' ')?;
    match word {
        "seed" => case.seed = rest.parse().ok()?,
        "lose" => case.base = (rest == "nothing").then_some(Base::Lossless)?,
        "without" => _ = case.absent.insert(rest.parse().ok()?),
        "operations" => {
            let (client, list) = rest.strip_prefix("of ")?.split_once(':')?;
            let mut operations = Vec::new();
            for text in list.split(',').filter(|_| !list.trim().is_empty()) {
                let (number, at) = text.trim().split_once(" at ")?;
                operations.push((number.parse().ok()?, time(at)?));
            }
            case.operations.insert(client.parse().ok()?, operations);
        }
        "delay" if let Some(span) = rest.strip_prefix("of all ") => {
            case.base = Base::Constant(parse_span(span).ok()?)
        }
        "cancel" if rest == "triggers" => case.cancels_triggers = true,
        "redraw" => case.redraws.push(redraw(rest)?),
        "drop" | "delay" | "duplicate" => case.edits.push(edit(word, rest)?),
        _ => case.faults.push(interval(line)?),
    }
    Some(())
}

fn time(text: &str) -> Option<Time> {
    Some(Time::ZERO + parse_span(text).ok()?)
}

fn edit(word: &str, rest: &str) -> Option<Edit> {
    let (address, rest) = rest.split_once(' ').unwrap_or((rest, ""));
    let (kind, span) = match rest.strip_prefix('(') {
        Some(rest) => {
            let (kind, span) = rest.split_once(')')?;
            (Some(kind.to_string()), span.trim())
        }
        None => (None, rest),
    };
    let change = match word {
        "drop" => span.is_empty().then_some(Change::Drop)?,
        "delay" => Change::Delay(parse_span(span).ok()?),
        _ => Change::Duplicate(parse_span(span).ok()?),
    };
    Some(Edit { address: address.parse().ok()?, kind, change })
}

fn redraw(rest: &str) -> Option<Redraw> {
    let (what, seed) = rest.rsplit_once(" with seed ")?;
    let what = match what.split_once(' ')? {
        ("all", from) => Drawn::From(time(from.strip_prefix("from ")?)?),
        (word, what) => {
            let (number, node) = what.split_once(" of ")?;
            let (number, node) = (number.parse().ok()?, node.parse().ok()?);
            match word {
                "number" => Drawn::Number(node, number),
                "operation" => Drawn::Operation(node, number),
                _ => return None,
            }
        }
    };
    Some(Redraw { what, seed: seed.parse().ok()? })
}

fn interval(line: &str) -> Option<FaultInterval> {
    let (fault, times) = line.rsplit_once(" at ")?;
    let (at, until) = match times.split_once(" until ") {
        Some((at, until)) => (time(at)?, Some(time(until)?)),
        None => (time(times)?, None),
    };
    Some(FaultInterval { at, until, fault: read_fault(fault)? })
}

fn read_fault(text: &str) -> Option<Fault> {
    let (word, rest) = text.split_once(' ')?;
    Some(match word {
        "partition" => Fault::Partition(links(rest)?),
        "slow" => {
            let (sides, by) = rest.rsplit_once(" +")?;
            Fault::SlowLinks { links: links(sides)?, by: parse_span(by).ok()? }
        }
        "crash" => Fault::Crash(rest.parse().ok()?),
        "kill" => Fault::Kill(rest.parse().ok()?),
        "reset" => Fault::Reset(rest.parse().ok()?),
        "silence" => Fault::Silence(rest.parse().ok()?),
        "readdress" => Fault::Readdress(rest.parse().ok()?),
        "wipe" => Fault::Wipe(rest.parse().ok()?),
        "request" => node_and_text(rest).map(|(node, request)| Fault::Request { node, request })?,
        "fire" => node_and_text(rest).map(|(node, timer)| Fault::FireEarly { node, timer })?,
        "loss" | "duplication" => {
            let (fault, sides) = text.split_once(" on ")?;
            Fault::Link { links: links(sides)?, fault: LinkFault::parse(fault)? }
        }
        "terminate" => {
            let (node, grace) = rest.split_once(" within ")?;
            Fault::Terminate { node: node.parse().ok()?, grace: parse_span(grace).ok()? }
        }
        "throttle" => {
            let (sides, rate) = rest.strip_suffix("B/s")?.rsplit_once(" to ")?;
            Fault::Throttle { links: links(sides)?, bytes_per_second: rate.parse().ok()? }
        }
        "pause" => Fault::Pause(rest.parse().ok()?),
        "threads" => {
            let (node, fault) = rest.strip_prefix("of ")?.split_once(' ')?;
            Fault::Threads { node: node.parse().ok()?, fault: fault.parse().ok()? }
        }
        "dns" => {
            let (node, fault) = rest.split_once(' ')?;
            Fault::Dns { node: node.parse().ok()?, fault: DnsFault::parse(fault)? }
        }
        "disk" => {
            let (node, fault) = rest.split_once(' ')?;
            Fault::Disk { node: node.parse().ok()?, fault: DiskFault::parse(fault)? }
        }
        "clock" => {
            let (node, how) = rest.split_once(' ')?;
            let node = node.parse().ok()?;
            match how.strip_suffix("ppm") {
                Some(drift) => Fault::DriftClock { node, parts_per_million: drift.parse().ok()? },
                None => Fault::JumpClock { node, by: how.parse::<Offset>().ok()? },
            }
        }
        _ => return None,
    })
}

/// Reads `n3 (Timeout(1))`.
fn node_and_text(text: &str) -> Option<(NodeId, String)> {
    let (node, text) = text.strip_suffix(')')?.split_once(" (")?;
    Some((node.parse().ok()?, text.to_string()))
}

fn links(text: &str) -> Option<Links> {
    let one_way = text.contains('>');
    let (from, to) = text.split_once(if one_way { '>' } else { '|' })?;
    let side = |text: &str| -> Option<Vec<NodeId>> {
        let nodes = text.trim().strip_prefix('{')?.strip_suffix('}')?;
        nodes.split_whitespace().map(|node| node.parse().ok()).collect()
    };
    Some(Links { from: side(from)?, to: side(to)?, one_way })
}

impl Case {
    /// Returns its text after the length of the first phase and the violated check, with semicolons between the items.
    pub(crate) fn in_one_line(&self, check: Option<&str>, duration: Option<Duration>) -> String {
        let mut items =
            Vec::from_iter(duration.map(|duration| format!("duration {}", format_span(duration))));
        items.extend(check.map(|check| format!("check {}", as_item(check))));

        // The text of a timer may have a semicolon of its own.
        items.extend(self.to_string().lines().map(|line| line.replace(';', r"\;")));
        items.join("; ")
    }
}

/// Returns the name of a check as a replay line has it.
pub(crate) fn as_item(check: &str) -> String {
    check.replace([';', '\n', '\\'], ",").trim().to_string()
}

/// Returns the lines of a call of [`Sweep::case`](crate::check::Sweep::case).
pub fn call_of_case(case: &Case, check: &str, duration: Option<Duration>) -> Vec<String> {
    let literal = format!("{:?}", case.in_one_line(Some(check), duration)).replace("; ", "; \\\n     ");
    format!(".case(\n    {literal},\n)").lines().map(String::from).collect()
}

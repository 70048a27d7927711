//! The part of a host that reads its assertions, and runs its test commands.

use super::assertion::{Assertion, Kind, Record};
use super::commands::{FINAL_CHECK, LOAD};
use super::state::{Harness, Order, State, TICK};
use super::{FinalCheck, Load};
use crate::colors::without_colors;
use crate::ending::constant_words;
use crate::message::LONGEST;
use crate::notes::Note;
use netsplit::check::shrink::{Origin, Site, ViolationKind};
use netsplit::internal::viewer::cut;
use netsplit::prelude::*;
use netsplit::process::Caveat;
use netsplit::process::sorted::Map;
use netsplit::simulation::time::Time;
use netsplit_linux::{Event, Program, RECORDS, Turn};
use std::collections::VecDeque;
use std::time::Duration;

/// The number of last lines that the failure of a command quotes, and their max length.
const QUOTED_LINES: usize = 5;
const QUOTED_CHARS: usize = 300;

#[derive(Clone)]
pub(crate) struct Member {
    pub(crate) harness: Harness,
    /// The directory of its test templates.
    pub(crate) templates: Option<String>,
    pub(crate) load: Option<Load>,
    pub(crate) final_check: Option<FinalCheck>,
    running: Map<u64, Started>,
    has_ended: bool,
}

/// A command that runs.
#[derive(Clone, Default)]
struct Started {
    /// `TEMPLATE/NAME`, or empty outside a template.
    path: String,
    last_lines: VecDeque<String>,
}

impl Started {
    fn hear(&mut self, line: &str) {
        // The rules and the padding of tables say nothing.
        if line.contains(char::is_alphanumeric) {
            let words = Vec::from_iter(line.split_whitespace()).join(" ");
            self.last_lines.push_back(words.chars().take(QUOTED_CHARS).collect());
        }
        if self.last_lines.len() > QUOTED_LINES {
            self.last_lines.pop_front();
        }
    }

    /// Returns at most `max` last lines, as the end of a sentence. Summaries show only one line of a reason.
    fn output(&self, max: usize) -> String {
        let lines = self.last_lines.iter().skip(self.last_lines.len().saturating_sub(max));
        match &Vec::from_iter(lines.map(String::as_str))[..] {
            [] => String::new(),
            lines => format!(": {}", lines.join(" / ")),
        }
    }

    /// Returns how the command has failed on the node with this name, unless its status is zero.
    fn result(&self, status: i32, node: NodeId, name: &str) -> Result<(), (Origin, String)> {
        if status == 0 {
            return Ok(());
        }
        let path = &self.path;
        let error = self.last_lines.back().map_or("", String::as_str);
        let site = Site::Reported(format!("{path}: {}", constant_words(error)));
        let origin = Origin::new(ViolationKind::Exit(status)).at(Some(site)).blaming(node);
        Err((origin, format!("{path} on {name} ended with status {status}{}", self.output(1))))
    }
}

impl Member {
    pub(crate) fn new(harness: Harness, templates: Option<String>) -> Member {
        Member { harness, templates, load: None, final_check: None, running: Map::new(), has_ended: false }
    }

    /// Gives a program the variables and the script through which it reports.
    pub(crate) fn equip(program: &mut Program) {
        let (directory, _) = RECORDS.rsplit_once('/').expect("it is absolute");
        let stop_faults = format!("{directory}/stop-faults");
        let variables =
            [("OUTPUT_DIR", directory), ("SDK_LOCAL_OUTPUT", RECORDS), ("STOP_FAULTS", &stop_faults)];
        program
            .environment
            .extend(variables.map(|(name, value)| (format!("ANTITHESIS_{name}"), value.into())));
        let script =
            format!("#!/bin/sh\nprintf '{{\"netsplit_stop_faults\": \"%s\"}}\\n' \"$1\" > {RECORDS}\n");
        program.files.push((stop_faults, script.into()));
    }

    /// Begins a boot. The commands of the last one have died with it.
    pub(crate) fn start<P: Process>(&mut self, ctx: &mut Context<P>) {
        self.has_ended = true;
        for (id, command) in std::mem::take(&mut self.running) {
            self.end(id, &command, KILLED, ctx);
        }

        self.has_ended = false;
        if self.templates.is_some() {
            self.harness.lock().found.entry(ctx.id()).or_default();
        }
    }

    /// Notes that the node's program has exited, and is not going to be restarted.
    pub(crate) fn finish<P: Process>(&self, ctx: &mut Context<P>) {
        if let Some(found) = self.harness.lock().found.get_mut(&ctx.id())
            && !found.get_or_insert_default().is_empty()
        {
            ctx.caveat(Caveat::NotSimulated, "test commands after the node's program has ended");
        }
    }

    /// Returns the next thing that the node has to do for the harness.
    pub(crate) fn next(&mut self, node: NodeId, now: Time) -> Option<Event> {
        if self.has_ended {
            return None;
        }
        let (templates, mut state) = (self.templates.as_deref().unwrap_or_default(), self.harness.lock());
        if state.is_set_up && state.found.get(&node) == Some(&None) {
            return Some(Event::List(templates.to_string()));
        }

        let order = (state.orders.get_mut(&node).and_then(VecDeque::pop_front))
            .or_else(|| self.load.as_mut()?.next(state.loads_from?, now))
            .or_else(|| self.final_check.as_mut().filter(|_| state.is_checking)?.next(now))?;
        self.running.extend(match &order {
            Order::Start(id, path) => Some((*id, Started { path: path.clone(), ..Started::default() })),
            Order::Run(id, _) => Some((*id, Started::default())),
            Order::Kill(_) => None,
        });
        Some(order.into_event(templates))
    }

    /// Returns when it has to look for orders again.
    pub(crate) fn patience(&self, node: NodeId, now: Time) -> Option<Duration> {
        let may_have_commands = |found: &Option<Vec<String>>| found.as_ref().is_none_or(|it| !it.is_empty());
        let waits = [
            self.harness.lock().found.get(&node).is_some_and(may_have_commands).then_some(TICK),
            self.load.as_ref().and_then(|load| load.patience(now)),
            self.final_check.as_ref().and_then(|check| check.patience(now)),
        ];
        waits.into_iter().flatten().min().filter(|_| !self.has_ended)
    }

    /// Takes the records of a turn and the ends of commands. Their lines become lines of the node.
    pub(crate) fn read<P: Process>(&mut self, turn: &mut Turn, is_killed: bool, ctx: &mut Context<P>) {
        let mut state = self.harness.lock();
        self.has_ended |= is_killed || turn.exit_status.is_some();
        for (process, line) in turn.records.drain(..) {
            let was_killed = is_killed || process.is_some_and(|id| turn.exits.contains(&(id, KILLED)));
            for record in Record::parse(&line) {
                match record {
                    Ok(Record::Truncated) if !was_killed => unreadable(&line, "it is truncated", ctx),
                    Ok(record) => read_record(&mut state, process, record, ctx),
                    Err(error) => unreadable(&line, &error, ctx),
                }
            }
        }

        // The newline may never come. If it does, an assertion counts again, which changes nothing.
        for (process, text) in turn.unfinished_records.drain(..) {
            for record in Record::parse(&text) {
                match record {
                    Ok(Record::Assertion(assertion)) => count(&mut state, process, &assertion, ctx),
                    Ok(_) => {}
                    Err(error) => unreadable(&text, &error, ctx),
                }
            }
        }

        if let Some(found) = turn.listed.take() {
            state.found.insert(ctx.id(), Some(found));
        }
        drop(state);

        for line in &mut turn.lines {
            if let Some(command) = line.process.and_then(|id| self.running.get_mut(&id)) {
                command.hear(&without_colors(&line.text));
                line.process = None;
            }
        }
        turn.exits.retain(|&(id, status)| {
            let Some(command) = self.running.remove(&id) else { return true };
            self.end(id, &command, status, ctx);
            false
        });
    }

    fn end<P: Process>(&mut self, id: u64, command: &Started, status: i32, ctx: &mut Context<P>) {
        let (node, now) = (ctx.id(), ctx.true_time());
        let cannot_run = |key: &str| -> ! {
            let (name, output) = (ctx.name(node), command.output(1));
            ctx.abort(format_args!("cannot run the {key} on {name} (status {status}){output}"))
        };

        match (id, &mut self.load, &mut self.final_check) {
            (LOAD, Some(Load { runs: 1, .. }), _) if CANNOT_RUN.contains(&status) => cannot_run("load"),
            (FINAL_CHECK, ..) if CANNOT_RUN.contains(&status) => cannot_run("final check"),
            (LOAD, Some(load), _) => load.end(now),
            (FINAL_CHECK, _, Some(check)) => check.end(status, &command.output(QUOTED_LINES), now),
            _ => {
                let (path, mut state) = (&command.path, self.harness.lock());
                let is_judged = !(status == KILLED && (self.has_ended || state.killed.contains(&id)));
                state.end(id, is_judged.then_some(status));

                let result = command.result(status, node, &ctx.name(node));
                state.record(Kind::Command, path, is_judged.then_some(result), Some(id));
            }
        }
    }
}

/// The statuses of a command that is not executable, and of one that does not exist.
const CANNOT_RUN: [i32; 2] = [126, 127];
/// The status of a process that has got `SIGKILL`.
const KILLED: i32 = 137;

fn read_record<P: Process>(state: &mut State, process: Option<u64>, record: Record, ctx: &mut Context<P>) {
    match record {
        Record::Ignored | Record::Truncated => {}
        Record::Event(event) => Note::Event(event).record(ctx),
        Record::SetupComplete => {
            Note::SetupComplete.record(ctx);
            let is_late = state.ready_at.is_some_and(|ready| ctx.true_time() > ready + seconds(1));
            if !std::mem::replace(&mut state.is_set_up, true) && is_late {
                let advice =
                    "so faults began before it; set this node's `ready.prints` to \"antithesis_setup\"";
                ctx.caveat(Caveat::NotSimulated, format_args!("waiting for setup_complete, {advice}"));
            }
        }
        Record::StopFaults(span) => {
            ctx.caveat(
                Caveat::NotSimulated,
                "ANTITHESIS_STOP_FAULTS; a test command that meets a fault in that time cannot fail",
            );
            process.into_iter().for_each(|command| state.shelter(command, ctx.true_time() + span));
        }
        Record::Assertion(assertion) => {
            count(state, process, &assertion, ctx);
            if let Assertion { kind, message, result: Some(Err(circumstances)) } = assertion {
                Note::AssertionFails { kind: kind.word(), message, circumstances }.record(ctx);
            }
        }
    }
}

fn count<P: Process>(state: &mut State, process: Option<u64>, assertion: &Assertion, ctx: &Context<P>) {
    let node = ctx.id();
    let result = assertion.result_on(node, &ctx.name(node));
    state.record(assertion.kind, &assertion.message, result, process);
}

fn unreadable<P: Process>(line: &str, cause: &str, ctx: &mut Context<P>) {
    ctx.caveat(Caveat::Unreadable, format_args!("the SDK's record `{}`: {cause}", cut(line, LONGEST)));
}

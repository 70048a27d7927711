//! The part of a host that reads its assertions, and runs its test commands.

use super::assertion::{Assertion, Kind, Record};
use super::state::{Harness, Order, State, TICK};
use crate::message::shortened;
use crate::notes::Note;
use netsplit::prelude::*;
use netsplit::process::Caveat;
use netsplit_linux::RECORDS;
use netsplit_linux::internal::{Event, Program, Turn};
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Clone)]
pub(crate) struct Member {
    pub(crate) harness: Harness,
    /// The directory of its test templates.
    templates: Option<String>,
    /// The commands that run, each with its path and its last line.
    running: BTreeMap<u64, (String, String)>,
    has_ended: bool,
}

impl Member {
    pub(crate) fn new(harness: Harness, templates: Option<String>) -> Member {
        Member { harness, templates, running: BTreeMap::new(), has_ended: false }
    }

    pub(crate) fn has_templates(&self) -> bool {
        self.templates.is_some()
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
    pub(crate) fn start(&mut self, node: NodeId) {
        let mut state = self.harness.lock();
        std::mem::take(&mut self.running).into_keys().for_each(|id| state.end(id, None));
        self.has_ended = false;
        if self.templates.is_some() {
            state.found.entry(node).or_default();
        }
    }

    /// Returns the next thing that the node has to do for the harness.
    pub(crate) fn next(&mut self, node: NodeId) -> Option<Event> {
        let (templates, mut state) =
            (self.templates.as_ref().filter(|_| !self.has_ended)?, self.harness.lock());
        if state.is_set_up && state.found[&node].is_none() {
            return Some(Event::List(templates.clone()));
        }
        let order = state.orders.get_mut(&node)?.pop_front()?;
        if let Order::Start(id, path) = &order {
            self.running.insert(*id, (path.clone(), String::new()));
        }
        Some(order.into_event(templates))
    }

    /// Returns when it has to look for orders again.
    pub(crate) fn patience(&self, node: NodeId) -> Option<Duration> {
        let may_have_commands =
            self.harness.lock().found.get(&node)?.as_ref().is_none_or(|found| !found.is_empty());
        (may_have_commands && !self.has_ended).then_some(TICK)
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
        for line in &mut turn.lines {
            if let Some((_, last)) = line.process.and_then(|id| self.running.get_mut(&id)) {
                (*last, line.process) = (format!(": {}", line.text), None);
            }
        }
        turn.exits.retain(|&(id, status)| {
            let Some((path, last)) = self.running.remove(&id) else { return true };
            let is_judged = !(status == KILLED && (self.has_ended || state.killed.contains(&id)));
            state.end(id, is_judged.then_some(status));
            if is_judged {
                let failure = || format!("{path} on {} ended with status {status}{last}", ctx.name(ctx.id()));
                state.record(
                    Kind::Command,
                    &path,
                    Some(if status == 0 { Ok(()) } else { Err((ctx.id(), failure())) }),
                    Some(id),
                );
            }
            false
        });
        if turn.exit_status.is_some() && self.templates.is_some() {
            if state.found[&ctx.id()].as_ref().is_some_and(|found| !found.is_empty()) {
                ctx.caveat(Caveat::NotSimulated, "test commands after the node's program has ended");
            }
            state.found.entry(ctx.id()).or_default().get_or_insert_default();
        }
    }
}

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
    let result = assertion.result_on(&ctx.name(node)).map(|result| result.map_err(|reason| (node, reason)));
    state.record(assertion.kind, &assertion.message, result, process);
}

fn unreadable<P: Process>(line: &str, cause: &str, ctx: &mut Context<P>) {
    ctx.caveat(Caveat::Unreadable, format_args!("the SDK's record `{}`: {cause}", shortened(line)));
}

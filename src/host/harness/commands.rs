//! Chooses the test commands of a run from its seed. Drivers are operations of a client, so a failing run shrinks to few of them.

use super::assertion::Kind;
use super::state::{Harness, Order, State, TICK};
use crate::notes::Note;
use crate::packet::Packet;
use netsplit::client::NextOperation;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit::process::{Caveat, Outcome};
use netsplit::simulation::time::Time;
use netsplit_linux::Random;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::time::Duration;

/// The id of the process of operation 0. Health checks have smaller ids.
const FIRST_ID: u64 = 1 << 48;
/// The id of a `first_` command, and of the last one. Neither is an operation.
const FIRST: u64 = FIRST_ID - 2;
const LAST: u64 = FIRST_ID - 1;
/// The ids of the commands that are in no template.
pub(super) const LOAD: u64 = FIRST_ID - 3;
pub(super) const FINAL_CHECK: u64 = FIRST_ID - 4;
/// The most commands that run at once.
const MOST_PARALLEL: usize = 4;
/// The longest pauses between two starts, in milliseconds. Each run uses one of them.
const PAUSES: [usize; 3] = [50, 200, 1_000];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    First,
    Parallel,
    Serial,
    Singleton,
    Anytime,
    Eventually,
    Finally,
}

const PREFIXES: [(&str, Role); 7] = [
    ("first_", Role::First),
    ("parallel_driver_", Role::Parallel),
    ("serial_driver_", Role::Serial),
    ("singleton_driver_", Role::Singleton),
    ("anytime_", Role::Anytime),
    ("eventually_", Role::Eventually),
    ("finally_", Role::Finally),
];

fn role_of(name: &str) -> Option<Role> {
    PREFIXES.iter().find(|(prefix, _)| name.starts_with(prefix)).map(|(_, role)| *role)
}

#[derive(Clone)]
struct Command {
    node: NodeId,
    /// `TEMPLATE/NAME`.
    path: String,
    role: Role,
}

/// The value of an operation.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Named(String);

impl Debug for Named {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The timer of [`TestCommands`]. It is [minor](netsplit::observe::record::is_minor).
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Tick;

impl Debug for Tick {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if f.sign_minus() { "" } else { "tick" })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Phase {
    SetUp,
    First,
    /// They start until this time.
    Drivers(Time),
    /// The last command, if there is one, waits until the others have ended.
    Ending(Option<usize>),
    Over,
}

/// The reason why the test commands of a run have no result.
pub(crate) enum Ending<'c> {
    /// The last command runs, on this node and with this path.
    Last(NodeId, &'c str),
    /// A singleton runs, or a command for which the last one waits.
    Driver(&'c str),
    /// The last command is about to start.
    Due,
    /// The last command was killed with its node, or has failed under a fault.
    Lost(&'c str),
}

/// A client that starts the test commands of the nodes of a [`Harness`]. It needs no network.
#[derive(Clone)]
pub struct TestCommands {
    harness: Harness,
    /// For how long drivers start.
    driving: Duration,
    /// The duration of the run after its start-up.
    duration: Option<Duration>,
    phase: Phase,
    seed: u64,
    /// Those of this run's template.
    commands: Vec<Command>,
    running: Map<u64, Command>,
    /// The last operation, and the earliest time of the next one.
    last: (u64, Time),
    has_driven: bool,
    has_lost_command: bool,
    /// The path of the last command, if it has ended without a result.
    lost_last: Option<String>,
}

impl TestCommands {
    /// Returns the client. An `eventually_` or `finally_` command is due `driving` after the
    /// [start-up](Harness::end_start_up), when all faults must be repaired.
    pub fn new(harness: Harness, driving: Duration) -> TestCommands {
        TestCommands {
            harness,
            driving,
            duration: None,
            phase: Phase::SetUp,
            seed: 0,
            commands: Vec::new(),
            running: Map::new(),
            last: (0, Time::ZERO),
            has_driven: false,
            has_lost_command: false,
            lost_last: None,
        }
    }

    /// Sets how long the run lasts after its start-up. No driver starts later, even if the run goes on for its checks.
    #[must_use]
    pub fn lasting(self, duration: Duration) -> TestCommands {
        TestCommands { duration: Some(duration), ..self }
    }

    /// Returns `None` once the last command and the singleton have their results, if the run has such commands.
    pub(crate) fn unfinished(&self) -> Option<Ending<'_>> {
        if let Some(last) = self.running.get(&LAST) {
            return Some(Ending::Last(last.node, &last.path));
        }

        let is_due = self.has_ending() && self.phase != Phase::Over;
        match self.running.values().find(|command| is_due || command.role == Role::Singleton) {
            Some(command) => Some(Ending::Driver(&command.path)),
            None if is_due => Some(Ending::Due),
            None => self.lost_last.as_deref().map(Ending::Lost),
        }
    }

    fn has_ending(&self) -> bool {
        self.commands.iter().any(|command| matches!(command.role, Role::Eventually | Role::Finally))
    }

    /// Returns the random numbers of one decision, which do not depend on any other.
    fn random(&self, decision: u64) -> Random {
        Random::new(Random::new(self.seed ^ decision).number())
    }

    fn pick(&self, decision: u64, roles: &[Role]) -> Option<usize> {
        let fitting: Vec<usize> =
            (0..self.commands.len()).filter(|index| roles.contains(&self.commands[*index].role)).collect();
        (!fitting.is_empty()).then(|| fitting[self.random(decision).below(fitting.len())])
    }

    /// Declares all commands, and keeps those of one template.
    fn choose_template(&mut self, state: &mut State, ctx: &mut Context<Self>) {
        let mut templates: Map<&str, Vec<Command>> = Map::new();
        let found = state.found.clone();
        for (node, path) in
            found.iter().flat_map(|(node, paths)| paths.iter().flatten().map(move |path| (*node, path)))
        {
            let (template, name) = path.split_once('/').unwrap_or(("", path));
            // A misspelt or misplaced command is declared, too, so that a sweep misses it.
            let is_meant = role_of(&(name.to_lowercase().replace(['-', '.'], "_") + "_")).is_some();
            if is_meant {
                state.record(Kind::Command, path, None, None);
            }

            let flaw = match role_of(name) {
                _ if template.is_empty() && is_meant => "is not in the directory of a template",
                _ if template.is_empty() || name.starts_with("helper_") => continue,
                None => "has no prefix of a test command",
                Some(role) => {
                    templates.entry(template).or_default().push(Command { node, path: path.clone(), role });
                    continue;
                }
            };
            ctx.caveat(Caveat::NotSimulated, format_args!("{path}, which {flaw}"));
        }
        templates.retain(|name, commands| {
            let has_work =
                commands.iter().any(|it| !matches!(it.role, Role::First | Role::Eventually | Role::Finally));
            if !has_work {
                let flaw = "has no driver and no anytime_ command";
                ctx.caveat(Caveat::NotSimulated, format_args!("the template {name}, which {flaw}"));
            }
            has_work
        });
        state.record(Kind::Reachable, FOUND, (!templates.is_empty()).then_some(Ok(())), None);
        let chosen = self.random(1).below(templates.len().max(1));
        self.commands = templates.into_values().nth(chosen).unwrap_or_default();
        // A run has either one singleton or the other drivers.
        let driver = self.pick(2, &[Role::Parallel, Role::Serial, Role::Singleton]);
        let singleton =
            driver.map(|index| self.commands[index].clone()).filter(|driver| driver.role == Role::Singleton);
        self.commands.retain(|command| match command.role {
            Role::Singleton => false,
            Role::Parallel | Role::Serial => singleton.is_none(),
            _ => true,
        });
        self.commands.extend(singleton);
    }

    fn start(&mut self, id: u64, index: usize, state: &mut State, ctx: &mut Context<Self>) {
        let command = self.commands[index].clone();
        state.orders.entry(command.node).or_default().push_back(Order::Start(id, command.path.clone()));
        match id.checked_sub(FIRST_ID) {
            Some(operation) => ctx.invoke(operation, Named(command.path.clone())),
            None => {
                state.shelter(id, Time::MAX);
                Note::StartsCommand(command.path.clone()).record(ctx);
            }
        }
        self.running.insert(id, command);
    }

    fn collect(&mut self, state: &mut State, ctx: &mut Context<Self>) {
        for (id, status) in std::mem::take(&mut state.ended) {
            let Some(command) = self.running.remove(&id) else { continue };
            self.has_lost_command |= status.is_none();
            let outcome = status
                .map_or(Outcome::Unknown, |status| if status == 0 { Outcome::Ok } else { Outcome::Failed });
            match id.checked_sub(FIRST_ID) {
                Some(operation) => ctx.respond(operation, outcome, Named(command.path)),
                None if outcome == Outcome::Ok => {}
                None if id == LAST && (status.is_none() || state.disturbed.contains(&id)) => {
                    self.lost_last = Some(command.path);
                }
                None => self.phase = Phase::Over,
            }
        }
    }

    /// Starts the next operation if it is due, and may run beside the commands that are running.
    fn drive(&mut self, state: &mut State, ctx: &mut Context<Self>) {
        let operation = match NextOperation::from(self.last.0 + 1, ctx) {
            NextOperation::Unrestricted if ctx.true_time() >= self.last.1 => self.last.0 + 1,
            NextOperation::Invoke(operation, Duration::ZERO) => operation,
            _ => return,
        };
        let id = FIRST_ID + operation;
        let singleton = self.pick(id, &[Role::Singleton]).filter(|_| operation == 1);
        let Some(index) = singleton.or_else(|| self.pick(id, &[Role::Parallel, Role::Serial, Role::Anytime]))
        else {
            return;
        };
        let role = self.commands[index].role;
        let excludes =
            |other: Role| other != Role::Anytime && (role == Role::Serial || other == Role::Serial);
        let is_excluded = role != Role::Anytime && self.running.values().any(|other| excludes(other.role));
        let others = self.running.values().filter(|command| command.role != Role::Singleton).count();
        if is_excluded || others > self.random(3).below(MOST_PARALLEL) {
            return;
        }
        let pause = self.random(!id).below(PAUSES[self.random(4).below(PAUSES.len())]);
        self.last = (operation, ctx.true_time() + milliseconds(pause as u64));
        self.has_driven |= role != Role::Anytime;
        self.start(id, index, state, ctx);
    }

    /// Chooses the last command. An `eventually_` does not wait for the others.
    fn end(&mut self, state: &mut State) {
        let roles =
            [self.has_driven.then_some(Role::Eventually), (!self.has_lost_command).then_some(Role::Finally)];
        let last = self.pick(LAST, &roles.into_iter().flatten().collect::<Vec<_>>());
        if last.is_some_and(|last| self.commands[last].role == Role::Eventually) {
            state.killed = self.running.keys().copied().collect();
            for (id, command) in &self.running {
                state.orders.entry(command.node).or_default().push_back(Order::Kill(*id));
            }
        }
        self.phase = Phase::Ending(last);
    }

    fn step(&mut self, state: &mut State, ctx: &mut Context<Self>) {
        self.collect(state, ctx);
        match self.phase {
            Phase::SetUp if state.is_set_up && state.found.values().all(Option::is_some) => {
                self.choose_template(state, ctx);
                if let Some(first) = self.pick(FIRST, &[Role::First]) {
                    self.start(FIRST, first, state, ctx);
                }
                self.phase = if self.commands.is_empty() { Phase::Over } else { Phase::First };
            }
            Phase::First if state.has_begun => {
                let driving = if self.has_ending() { Some(self.driving) } else { self.duration };
                self.phase = Phase::Drivers(driving.map_or(Time::MAX, |span| ctx.true_time() + span));
            }
            Phase::Drivers(end) if ctx.true_time() >= end => self.end(state),
            Phase::Drivers(_) => self.drive(state, ctx),
            Phase::Ending(last) if self.running.is_empty() => {
                let is_allowed =
                    |last: &usize| self.commands[*last].role == Role::Eventually || !self.has_lost_command;
                last.filter(is_allowed).into_iter().for_each(|last| self.start(LAST, last, state, ctx));
                self.phase = Phase::Over;
            }
            _ => {}
        }
        state.is_prepared = self.phase != Phase::SetUp && !self.running.contains_key(&FIRST);
    }
}

/// The property that a sweep misses if no command ever starts.
const FOUND: &str = "there is a test template";

impl Process for TestCommands {
    type Message = Packet;
    type Timer = Tick;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.seed = ctx.seed();
        self.harness.lock().record(Kind::Reachable, FOUND, None, None);
        ctx.set_timer(Tick, TICK);
    }

    fn on_message(&mut self, _: NodeId, _: Packet, _: &mut Context<Self>) {}

    fn on_timer(&mut self, _: Tick, ctx: &mut Context<Self>) {
        self.step(&mut self.harness.clone().lock(), ctx);
        if self.phase != Phase::Over || !self.running.is_empty() {
            ctx.set_timer(Tick, TICK);
        }
    }

    fn is_copyable(&self) -> bool {
        false
    }
}

impl Debug for TestCommands {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let running: Vec<&String> = self.running.values().map(|command| &command.path).collect();
        f.debug_struct("TestCommands").field("running", &running).finish()
    }
}

impl Hash for TestCommands {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.phase, self.last, self.running.len()).hash(state);
    }
}

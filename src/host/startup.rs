//! The order in which programs start, and how a node knows that its program is ready.

use crate::colors::shows;
use crate::memo::Running;
use crate::notes::Note;
use crate::signal::Signal;
use netsplit::process::sorted::Set;
use netsplit::process::{Context, Process};
use netsplit::simulation::NodeId;
use netsplit::simulation::time::{Time, milliseconds, seconds};
use netsplit_linux::{Event, Turn};
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// The interval at which a waiting node looks at the others.
pub(crate) const POLL: Duration = Duration::from_millis(10);
/// Probes are further processes with ids from here on.
pub(crate) const PROBES: u64 = 1 << 63;

/// A step in the life of a program, for which others can wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Stage {
    /// It has started.
    Started,
    /// It has become [`Ready`]. A program without such a condition is ready when it starts.
    Ready,
    /// It has exited with status 0.
    Exited,
    /// It has become ready or unhealthy, or has exited with any status.
    Settled,
}

/// The state of one start of a program, as `docker ps` shows it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Health {
    /// It has not started, or has exited.
    #[default]
    Stopped,
    Starting,
    Healthy,
    /// Its probe has failed `retries` times in a row, after its first success or its start period.
    Unhealthy,
}

/// The stages that the nodes of one run have reached. Hosts share it outside the network, as containers share their daemon.
#[derive(Clone, Debug, Default)]
pub struct Startup(Arc<Mutex<Set<(NodeId, Stage)>>>);

impl Startup {
    /// Returns whether a node has neither become ready nor exited.
    pub fn waits_for(&self, node: NodeId) -> bool {
        !self.has_reached(node, Stage::Ready) && !self.has_reached(node, Stage::Exited)
    }

    /// Returns whether a node has ever reached a stage.
    pub fn has_reached(&self, node: NodeId, stage: Stage) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).contains(&(node, stage))
    }

    fn reach(&self, node: NodeId, stage: Stage) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert((node, stage));
    }
}

/// The sign that a program is ready.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Ready {
    /// It prints a line with this text.
    Prints(String),
    /// It listens on this TCP port, for other nodes.
    Port(u16),
    /// A command on its node succeeds.
    Probe(Probe),
}

/// A command that runs at intervals, as Docker's health checks do.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Probe {
    /// The program and its arguments.
    pub command: Vec<String>,
    /// The time from the start, or from the end of a probe, to the next one.
    pub interval: Duration,
    /// A probe that takes longer is killed, and fails.
    pub timeout: Duration,
    /// After this many failures in a row, the program is no longer ready.
    pub retries: u32,
    /// For this long, until the first success, `start_interval` replaces `interval`.
    pub start_period: Duration,
    /// See `start_period`.
    pub start_interval: Duration,
    /// Whether `start_period` is enforced as by Docker: a probe runs at its end, and an unhealthy program fails those that wait.
    pub is_strict: bool,
}

impl Probe {
    /// Returns a probe that runs every second, and every 100 ms in the first ten seconds until it succeeds.
    pub fn new(command: Vec<String>) -> Probe {
        Probe {
            command,
            interval: seconds(1),
            timeout: seconds(30),
            retries: 3,
            start_period: seconds(10),
            start_interval: milliseconds(100),
            is_strict: false,
        }
    }
}

/// Prints what is missing: `does not listen on port 80`.
impl fmt::Display for Ready {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Ready::Prints(text) => write!(f, "has not printed {text:?}"),
            Ready::Port(port) => write!(f, "does not listen on port {port} for other nodes"),
            Ready::Probe(probe) => write!(f, "has not passed `{}`", probe.command.join(" ")),
        }
    }
}

/// A host's part in the start-up.
#[derive(Clone, Debug, Default)]
pub(crate) struct Readiness {
    pub(crate) startup: Startup,
    pub(crate) after: Vec<(NodeId, Stage)>,
    pub(crate) sign: Option<Ready>,
    /// Whether a strict probe has found it unhealthy before it was ever ready.
    pub(crate) was_late: bool,
    pub(crate) life: Life,
}

/// The state of one start of the program. Times are on the monotonic clock.
#[derive(Clone, Debug, Default)]
pub(crate) struct Life {
    started: Time,
    /// The true time of the last sign, while the program is ready.
    seen: Option<Time>,
    pub(crate) health: Health,
    /// The true time of the last change of `health`.
    pub(crate) changed: Time,
    pub(crate) relapse: Option<Relapse>,
    /// When the next probe starts, or the running one is killed.
    due: Option<Time>,
    /// The start of the running probe.
    probing: Option<Time>,
    probes: u64,
    failures: u32,
    /// The last line of the current probe, and how the one before it failed.
    printed: String,
    failure: String,
}

/// A change from healthy to unhealthy.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Relapse {
    /// The true time of the last probe that has passed.
    pub(crate) last_passed: Time,
    pub(crate) healthy_for: Duration,
}

impl Readiness {
    /// Returns the first stage of another node for which the program still waits.
    pub(crate) fn awaited(&self) -> Option<(NodeId, Stage)> {
        self.after.iter().copied().find(|(node, stage)| !self.startup.has_reached(*node, *stage))
    }

    /// Returns the true time of the last sign that the program is ready, or what is missing.
    pub(crate) fn last_sign(&self) -> Result<Time, String> {
        self.life.seen.ok_or_else(|| match &self.sign {
            Some(sign) => format!("{sign}{}", self.life.failure),
            None => "does not run".to_string(),
        })
    }

    pub(crate) fn is_strict(&self) -> bool {
        matches!(&self.sign, Some(Ready::Probe(probe)) if probe.is_strict)
    }

    pub(crate) fn start(&mut self, ctx: &mut Context<impl Process>) {
        self.life = Life { started: ctx.monotonic(), ..Life::default() };
        self.change(Health::Starting, ctx);
        self.plan_probe(ctx.monotonic());
        if self.sign.is_none() {
            self.succeed(ctx);
        }
    }

    /// Returns the start or the kill of a probe, if it is due.
    pub(crate) fn next(&mut self, now: Time) -> Option<Event> {
        let Some(Ready::Probe(probe)) = &self.sign else { return None };
        self.life.due.take_if(|due| *due <= now)?;
        let id = PROBES + self.life.probes;
        if self.life.probing.is_some() {
            self.life.printed = "timeout".to_string();
            return Some(Event::Signal { process: Some(id), signal: Signal::KILL.0 });
        }
        (self.life.probing, self.life.due) = (Some(now), Some(now + probe.timeout));
        Some(Event::Spawn { id, command: probe.command.clone(), environment: Vec::new() })
    }

    /// Looks for the sign in a turn, takes the output of probes out of it, and adds the time of the next probe.
    pub(crate) fn read(&mut self, turn: &mut Turn, running: &Running, ctx: &mut Context<impl Process>) {
        let output = turn.lines.extract_if(.., |line| line.process >= Some(PROBES)).last();
        output.into_iter().for_each(|line| self.life.printed = line.text);
        let status = turn.exits.extract_if(.., |(id, _)| *id >= PROBES).last().map(|(_, status)| status);
        let is_ready = match &self.sign {
            Some(Ready::Probe(_)) => status == Some(0),
            _ if self.life.seen.is_some() => false,
            Some(Ready::Prints(text)) => {
                let records = turn.records.iter().map(|(_, record)| record);
                turn.lines.iter().map(|line| &line.text).chain(records).any(|line| shows(line, text))
            }
            Some(Ready::Port(port)) => running.is_listening(*port),
            None => false,
        };
        if is_ready {
            self.succeed(ctx);
        }
        if let Some(status) = status {
            self.end_probe(status, ctx);
        }
        if let Some(status) = turn.exit_status {
            self.change(Health::Stopped, ctx);
            if status == 0 {
                self.startup.reach(ctx.id(), Stage::Exited);
            }
            let failure = format!(", and has exited with status {status}");
            self.life = Life { failure, changed: self.life.changed, ..Life::default() };
        }
        turn.wake = turn.wake.into_iter().chain(self.life.due.map(Time::as_nanoseconds)).min();
    }

    fn succeed(&mut self, ctx: &mut Context<impl Process>) {
        if self.life.seen.replace(ctx.true_time()).is_none() && self.sign.is_some() {
            Note::Ready.record(ctx);
        }
        self.change(Health::Healthy, ctx);
        self.startup.reach(ctx.id(), Stage::Ready);
    }

    fn change(&mut self, health: Health, ctx: &mut Context<impl Process>) {
        if self.life.health != health {
            (self.life.health, self.life.changed) = (health, ctx.true_time());
            let stage = if health == Health::Starting { Stage::Started } else { Stage::Settled };
            self.startup.reach(ctx.id(), stage);
        }
    }

    /// Counts failures by the rules of Moby's `daemon/health.go`.
    fn end_probe(&mut self, status: i32, ctx: &mut Context<impl Process>) {
        let (Some(Ready::Probe(probe)), life) = (&self.sign, &mut self.life) else { return };
        let printed = std::mem::take(&mut life.printed);
        life.failure = format!(" (status {status}{}{printed})", if printed.is_empty() { "" } else { ": " });
        life.probes += 1;

        let is_early = life.probing.take().is_some_and(|start| start < life.started + probe.start_period);
        let is_excused = is_early && life.health == Health::Starting;
        life.failures = if status == 0 || is_excused { 0 } else { life.failures + 1 };
        if life.failures == probe.retries.max(1) {
            if let Some(last_passed) = life.seen.take() {
                life.relapse = Some(Relapse { last_passed, healthy_for: last_passed.since(life.changed) });
                Note::NoLongerReady(life.failure.clone()).record(ctx);
            } else if probe.is_strict {
                Note::Unhealthy(life.failure.clone()).record(ctx);
                self.was_late |= !self.startup.has_reached(ctx.id(), Stage::Ready);
            }
            self.change(Health::Unhealthy, ctx);
        }
        self.plan_probe(ctx.monotonic());
    }

    fn plan_probe(&mut self, now: Time) {
        let Some(Ready::Probe(probe)) = &self.sign else { return };
        let end = self.life.started + probe.start_period;
        self.life.due = Some(match self.life.health == Health::Starting && now < end {
            true if probe.is_strict => end.min(now + probe.start_interval),
            true => now + probe.start_interval,
            false => now + probe.interval,
        });
    }
}

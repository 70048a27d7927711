//! A host as a node of the simulation: its state, its starts, and its handlers.

mod account;
pub mod checks;
mod defaults;
mod deployment;
mod health;
mod ip_faults;
mod options;
pub mod recovery;
mod seen;
pub mod test_commands;
mod threads;
mod turn;
mod unchecked;
mod write_back;

pub use account::last_lines;
pub use deployment::Deployment;
pub use health::no_dependency_fails;
pub use seen::Line;

use crate::ending::Exit;
use crate::firewall::Firewall;
use crate::harness::Member;
use crate::memo::{Machine, Running};
use crate::message::readable;
use crate::names::AddressBook;
use crate::notes::Note;
use crate::operations::Operations;
use crate::packet::{Content, Packet, Segment};
use crate::restart::Supervisor;
use crate::shaper::Shaper;
use crate::signal::Signal;
use crate::startup::{POLL, Readiness};
use crate::streams::Streams;
use crate::wire::Wire;
use netsplit::internal::programs::{Programs, Style, wipes};
use netsplit::prelude::*;
use netsplit::process::{Caveat, Notice, Status};
use netsplit::simulation::time::Time;
use netsplit_linux::{Event, Program, is_cancelled, variable_for};
use seen::Seen;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::process::Termination;
use std::sync::Arc;
use std::time::Duration;
use write_back::FirstStart;

/// A node that runs an unchanged program.
pub struct Host {
    program: Arc<Program>,
    /// `None` until it first starts.
    machine: Option<Machine>,
    /// How often the disk was erased before `machine` was made.
    wipes: u32,
    running: Option<Running>,
    /// Its standard streams, if they carry messages.
    pub(crate) streams: Option<Streams>,
    /// Its part in a harness of assertions and test commands.
    member: Option<Member>,
    aborts_loops: bool,
    is_output_checked: bool,
    is_service: bool,
    may_fail: bool,
    expected_status: Option<i32>,
    book: Arc<AddressBook>,
    is_dns_only: bool,
    firewall: Firewall,
    supervisor: Supervisor,
    stop_signal: Signal,
    seen: Seen,
    threads: threads::Threads,
    wire: Wire,
    operations: Operations,
    readiness: Readiness,
    first_start: FirstStart,
    shaper: Shaper,
}

/// The timer of a host: its programs have something to do. It is [minor](netsplit::observe::record::is_minor).
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Runs;

impl Debug for Runs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if f.sign_minus() { "" } else { "runs" })
    }
}

impl Host {
    /// Returns a node that runs a program. A name without a slash is looked up in the directories of `PATH`.
    pub fn program(name: impl Into<String>) -> Host {
        Host {
            program: Arc::new(Program { name: name.into(), ..Program::default() }),
            machine: None,
            wipes: 0,
            running: None,
            streams: None,
            member: None,
            aborts_loops: false,
            is_output_checked: false,
            is_service: false,
            may_fail: false,
            expected_status: None,
            book: Arc::default(),
            is_dns_only: false,
            firewall: Firewall::default(),
            supervisor: Supervisor::default(),
            stop_signal: Signal::TERM,
            seen: Seen::default(),
            threads: Default::default(),
            wire: Wire::default(),
            operations: Operations::default(),
            readiness: Readiness::default(),
            first_start: FirstStart::default(),
            shaper: Shaper::default(),
        }
    }

    /// Returns a node that calls a function of this program as if it were `main`: a client in a test, for example. It runs in a new process,
    /// so it shares nothing with the test but its code. A panic is the exit status 101.
    ///
    /// # Panics
    /// Panics if the file of this program is unknown.
    pub fn function<T: Termination>(function: fn() -> T) -> Host {
        let program = std::env::current_exe().expect("this program has a file");
        let (name, value) = variable_for(function);
        Host::program(program.display().to_string()).env(name, value)
    }

    /// Lets the program speak with other nodes over its standard streams.
    pub(crate) fn speaking(self, streams: Streams) -> Host {
        Host { streams: Some(streams), ..self }
    }

    /// Starts the program.
    #[track_caller]
    fn start(&mut self, ctx: &mut Context<Self>) {
        // Fails under exhaustive search before anything is started.
        let _ = ctx.monotonic();
        self.member.iter_mut().for_each(|member| member.start(ctx));
        self.report_isolation(None, ctx);
        if self.readiness.awaited().is_some() {
            return ctx.set_timer(Runs, POLL);
        }
        let restarted = self.machine.is_some().then(|| ctx.true_time());
        self.report_lost_buffers(ctx);
        if self.wipes != wipes(ctx) {
            (self.machine, self.wipes) = (None, wipes(ctx));
        }
        // A new machine must not repeat the random numbers of the one that it replaces.
        let seed = ctx.seed() ^ u64::from(self.wipes).reverse_bits();

        let hosts = || {
            let nodes: Vec<_> = ctx.nodes().map(|node| (node, ctx.name(node))).collect();
            self.book.hosts(&nodes, ctx.id())
        };
        let mut machine = self.machine.take().map_or_else(|| Machine::new(&self.program, hosts()), Ok);
        machine.iter_mut().filter(|_| self.aborts_loops).for_each(Machine::abort_endless_loops);
        match machine.and_then(|mut machine| Ok((machine.boot(seed)?, machine))) {
            Ok((running, machine)) => (self.machine, self.running) = (Some(machine), Some(running)),
            Err(error) => self.fail(error, ctx),
        }
        self.seen = Seen { restarted, ..Seen::default() };
        for loss in self.running.iter().flat_map(Running::losses) {
            Note::Discarded(loss).record(ctx);
        }
        self.operations.restart();
        self.threads.start();
        self.readiness.start(ctx);
        self.streams.iter_mut().for_each(Streams::restart);
        self.supervisor.started(ctx.monotonic());
        self.turn(Event::Timer, ctx);
        self.speak(ctx);
    }

    /// Applies the restart policy to an exit that no fault has asked for.
    fn exit(&mut self, status: i32, ctx: &mut Context<Self>) {
        self.seen.ended = Some((status, ctx.true_time()));
        self.supervisor.exited(status, ctx.monotonic());

        if self.supervisor.due.is_none() {
            self.member.iter().for_each(|member| member.finish(ctx));
        } else if self.has_failed() {
            self.supervisor.failures.push(ctx.true_time());
            self.supervisor.last_failure = self.read_exit().unwrap_or_default();
            // Without its output, which would give a sweep a line for each seed.
            ctx.caveat(Caveat::Restarted, Exit::new(status, &[]).text);
        } else {
            self.supervisor.failures.clear();
            ctx.caveat(Caveat::Restarted, Exit::new(status, &[]).text);
        }
    }

    /// Returns whether the program has ended with an unexpected status.
    fn has_failed(&self) -> bool {
        let is_unexpected = |status| status != 0 && self.expected_status != Some(status);
        !self.may_fail && self.exit_status().is_some_and(is_unexpected)
    }

    /// Returns whether it is a container that has ended well and for good.
    fn is_finished_job(&self) -> bool {
        self.program.image.is_some() && self.supervisor.is_finished && self.exit_status() == Some(0)
    }

    /// Starts a program again that has exited. The disk and the kernel stay as they are, as after a kill.
    fn start_again(&mut self, ctx: &mut Context<Self>) {
        Note::Restarts.record(ctx);
        self.turn(Event::Kill, ctx);
        self.running = None;
        let earlier = std::mem::take(&mut self.seen.lines);
        self.start(ctx);
        self.seen.lines.splice(..0, earlier);
    }

    fn report_isolation(&self, stderr: Option<&str>, ctx: &mut Context<Self>) {
        // Test commands and a final check may test their node itself.
        let only_checks = self.final_check().is_some() && self.load().is_none();
        if !(self.has_test_commands() || only_checks) {
            self.operations.report_isolation(stderr, ctx);
        }
    }

    fn has_test_commands(&self) -> bool {
        self.member.as_ref().is_some_and(|member| member.templates.is_some())
    }

    /// Ends the run with a failure of the simulator, which is an error and never a verdict on the program.
    #[track_caller]
    fn fail(&self, error: impl fmt::Display, ctx: &Context<Self>) -> ! {
        ctx.abort(format_args!("cannot run {} on {}: {error}", self.program.name, ctx.name(ctx.id())))
    }

    /// Starts the probes and test commands that are due, and tells a program that listens to its standard input what it can be told.
    fn speak(&mut self, ctx: &mut Context<Self>) {
        while let Some(event) = self.readiness.next(ctx.monotonic()) {
            self.turn(event, ctx);
        }
        self.run_commands(ctx);
        while let Some(packet) = self.streams.as_mut().and_then(Streams::next) {
            self.turn(packet.into_event(), ctx);
        }
    }
}

impl Process for Host {
    type Message = Packet;
    type Timer = Runs;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        if !self.supervisor.is_finished {
            self.start(ctx);
        }
    }

    fn on_message(&mut self, from: NodeId, packet: Packet, ctx: &mut Context<Self>) {
        if !self.lets_pass([from, ctx.id()], &packet, None, ctx) {
            return;
        }
        if self.machine.is_none() {
            return Host::refuse(&packet).into_iter().for_each(|refusal| ctx.send(from, refusal));
        }
        if let Some(moment) = packet.arrival(from) {
            ctx.report_fact(moment);
        }
        match &mut self.streams {
            Some(streams) => streams.receive(packet),
            None => self.turn(packet.into_event(), ctx),
        }
        self.speak(ctx);
    }

    fn on_timer(&mut self, _: Runs, ctx: &mut Context<Self>) {
        if self.supervisor.due.is_some_and(|due| due <= ctx.monotonic()) {
            return self.start_again(ctx);
        }
        if self.machine.is_none() {
            return self.start(ctx);
        }
        self.turn(Event::Timer, ctx);
        self.speak(ctx);
    }

    fn on_kill(&mut self, ctx: &mut Context<Self>) {
        // The queues do not outlive the host, and its last packets must not get lost in them.
        self.shaper.lift_limits();
        self.turn(Event::Kill, ctx);
    }

    fn on_notice(&mut self, notice: Notice, ctx: &mut Context<Self>) {
        match notice {
            Notice::Terminate if self.seen.ended.is_none() => {
                self.seen.is_terminated = true;
                self.turn(Event::Signal { process: None, signal: self.stop_signal.0 }, ctx);
            }
            Notice::Reset => {
                self.wire.reset();
                self.turn(Event::Reset, ctx);
            }
            // The next turn moves the deadlines.
            Notice::Clock if self.running.is_some() && self.seen.ended.is_none() => {
                ctx.set_timer(Runs, Duration::ZERO)
            }
            Notice::Bandwidth { to, bytes_per_second } => {
                self.shaper.limit(to, bytes_per_second);
                if self.shaper.has_freed() {
                    ctx.set_timer(Runs, Duration::ZERO);
                }
            }
            _ => {}
        }
    }

    fn refuse(packet: &Packet) -> Option<Packet> {
        // The kernel of a killed process still has its connections, and would not answer a plain ACK with a reset.
        let is_ack = matches!(&packet.content, Content::Segment(Segment { open: false, finish: false, data, .. }) if data.is_empty());
        let Event::Packet(packet) = packet.clone().into_event() else { return None };
        packet.refusal().filter(|_| !is_ack).and_then(Packet::from_kernel)
    }

    fn stops_at(&self, now: Time) {
        // The next boot reads the same files, and reports the error.
        let _ = self.write_back(now);
    }

    fn after_crash(&self) -> Option<Self> {
        Some(self.clone())
    }

    fn is_copyable(&self) -> bool {
        self.running.is_none()
    }

    fn style() -> Style {
        Style::Program(&Programs {
            are_costly: true,
            have_kernel: true,
            report_contacts: true,
            nondeterminism: "a program must not read a mounted file that changes, use the CPU's random numbers, or compute for \
                seconds without a system call; see `netsplit guide limits`",
            checks: defaults::checks,
            assertions: checks::assertions,
            not_checked: unchecked::at_end,
            is_finished_job: |world, node| world.get::<Host>(node).is_some_and(Host::is_finished_job),
            may_stall: threads::may_stall,
            stalled: threads::stalled,
            spinner: threads::spinner,
            observer: account::observer,
            account: account::account,
            is_cancelled,
        })
    }

    fn status(&self) -> Option<Status> {
        self.exit_status().map(|status| Status::new(format_args!("has ended with status {status}"), 0))
    }
}

/// A copy of a running program shows what the original has done, but cannot go on.
impl Clone for Host {
    fn clone(&self) -> Self {
        Host {
            program: self.program.clone(),
            machine: self.machine.clone(),
            wipes: self.wipes,
            running: None,
            streams: self.streams.clone(),
            member: self.member.clone(),
            aborts_loops: self.aborts_loops,
            is_output_checked: self.is_output_checked,
            is_service: self.is_service,
            may_fail: self.may_fail,
            expected_status: self.expected_status,
            book: self.book.clone(),
            is_dns_only: self.is_dns_only,
            firewall: self.firewall.clone(),
            supervisor: self.supervisor.clone(),
            stop_signal: self.stop_signal,
            seen: self.seen.clone(),
            threads: self.threads.clone(),
            wire: Wire::default(),
            operations: self.operations.clone(),
            readiness: self.readiness.clone(),
            first_start: self.first_start.clone(),
            shaper: Shaper::default(),
        }
    }
}

impl Debug for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut shown = f.debug_struct("Host");
        if let Some(line) = self.seen.lines.last() {
            shown.field("printed", &readable(netsplit::internal::mask::masked(&line.text).as_bytes()));
        }
        if let Some(status) = self.exit_status() {
            shown.field("exit_status", &status);
        }
        shown.finish()
    }
}

impl Hash for Host {
    fn hash<H: Hasher>(&self, state: &mut H) {
        // Lines are never changed.
        let Seen { heard, lines, .. } = &self.seen;
        (self.running.is_some(), heard, lines.len(), lines.last(), self.exit_status()).hash(state);
    }
}

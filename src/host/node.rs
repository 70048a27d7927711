//! A host as a node of the simulation.

use crate::harness::{Harness, Member};
use crate::history;
use crate::inspection::{self, Snapshot};
use crate::message::{readable, receiver};
use crate::names::AddressBook;
use crate::operations::Operations;
use crate::packet::{Content, Packet, Segment};
use crate::restart::{Restart, Supervisor};
use crate::shaper::Shaper;
use crate::startup::{POLL, Readiness, Ready, Stage, Startup};
use crate::streams::Streams;
use crate::wire::{Label, Wire};
use netsplit::prelude::*;
use netsplit::process::{Caveat, Disk, DiskEvent, Notice, Status};
use netsplit::time::{Time, nanoseconds_of};
use netsplit_linux::internal::{Event, Input, Machine, Program, Running, Turn};
use netsplit_linux::{Closed, DiskState, DiskUse, EPOCH, Note, find_executable, variable_for};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Termination;
use std::sync::{Arc, Once};
use std::time::Duration;

/// The beginning of the notes with which a host lists, at its restart, the changes of files that a crash has discarded.
pub const DISCARDED: &str = "the crash has discarded ";
/// The characters of a line that pages show.
const NOTE: usize = 500;
const SIGTERM: i32 = 15;
/// The warning for a run in which a thread was preempted by real CPU time.
const GUESS: &str = "the run may not repeat: a thread computed for seconds without a system call, and had to make way for another";
/// A program that is due to run again within this many nanoseconds, beyond its `call_time`, is not at rest. Syscalls take up to 256 us.
const BUSY: u64 = 300_000;

/// A node that runs an unchanged program.
pub struct Host {
    program: Arc<Program>,
    /// `None` until it first starts.
    machine: Option<Machine>,
    running: Option<Running>,
    /// Its standard streams, if they carry messages.
    streams: Option<Streams>,
    /// Its part in a harness of assertions and test commands.
    member: Option<Member>,
    aborts_loops: bool,
    book: Arc<AddressBook>,
    supervisor: Supervisor,
    seen: Seen,
    wire: Wire,
    operations: Operations,
    readiness: Readiness,
    shaper: Shaper,
}

/// The timer of a host: its programs have something to do. It is [minor](netsplit::record::is_minor).
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Runs;

impl Debug for Runs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if f.sign_minus() { "" } else { "runs" })
    }
}

/// What can be seen of the program from outside.
#[derive(Clone, Debug, Default)]
struct Seen {
    /// The true time of its last restart.
    restarted: Option<Time>,
    lines: Vec<Line>,
    /// The text after the last newline of stdout and of stderr.
    unfinished: [String; 2],
    heard: u64,
    ended: Option<i32>,
    guesses: u64,
    /// It has got `SIGTERM` from a fault.
    is_terminated: bool,
}

/// A line that a program has printed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Line {
    /// When it was printed, on the node's monotonic clock.
    pub time: Time,
    /// When it was printed, in the true time of the run. A clock that drifts does not change it.
    pub true_time: Time,
    /// Whether it was printed to stderr.
    pub is_error: bool,
    /// The line, without the newline.
    pub text: String,
}

impl Host {
    /// Returns a node that runs a program. A name without a slash is looked up in the directories of `PATH`.
    pub fn program(name: impl Into<String>) -> Host {
        Host::of(Program { name: name.into(), ..Program::default() })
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

    fn of(program: Program) -> Host {
        Host {
            program: Arc::new(program),
            machine: None,
            running: None,
            streams: None,
            member: None,
            aborts_loops: false,
            book: Arc::default(),
            supervisor: Supervisor::default(),
            seen: Seen::default(),
            wire: Wire::default(),
            operations: Operations::default(),
            readiness: Readiness::default(),
            shaper: Shaper::default(),
        }
    }

    /// Lets the program speak with other nodes over its standard streams.
    pub(crate) fn speaking(self, streams: Streams) -> Host {
        Host { streams: Some(streams), ..self }
    }

    pub(crate) fn streams(&self) -> Option<&Streams> {
        self.streams.as_ref()
    }

    fn with(mut self, change: impl FnOnce(&mut Program)) -> Host {
        change(Arc::make_mut(&mut self.program));
        self
    }

    /// Sets the directory to which the paths among the arguments are relative. The default is the current directory.
    #[must_use]
    pub fn in_directory(self, folder: impl Into<PathBuf>) -> Host {
        self.with(|program| program.directory = folder.into())
    }

    /// Adds arguments. Files and directories that they name are copied in, under the same path.
    #[must_use]
    pub fn args<A: Into<String>>(self, arguments: impl IntoIterator<Item = A>) -> Host {
        self.with(|program| program.arguments.extend(arguments.into_iter().map(Into::into)))
    }

    /// Sets a variable of the environment. Programs get only a few others, so that they behave alike on all machines.
    #[must_use]
    pub fn env(self, name: impl Into<String>, value: impl Into<String>) -> Host {
        self.with(|program| program.environment.push((name.into(), value.into())))
    }

    /// Adds a file to the node's own file system. A relative path starts at the directory in which the program starts.
    #[must_use]
    pub fn file(self, path: impl Into<String>, content: impl Into<Vec<u8>>) -> Host {
        self.with(|program| program.files.push((path.into(), content.into())))
    }

    /// Copies a file or a directory in, like those that arguments name: what the program imports, for example.
    #[must_use]
    pub fn copy_in(self, path: impl Into<String>) -> Host {
        self.with(|program| program.copied.push(path.into()))
    }

    /// Runs the program in a container image, which the command `netsplit` has unpacked.
    #[doc(hidden)]
    #[must_use]
    pub fn in_image(self, image: netsplit_linux::InImage) -> Host {
        self.with(|program| program.image = Some(image))
    }

    /// Checks that the program and the files that it needs exist, which otherwise shows when it starts.
    ///
    /// # Errors
    /// Names what does not exist.
    pub fn check(&self) -> io::Result<()> {
        if self.program.image.is_some() {
            let all = vec![(std::net::Ipv4Addr::LOCALHOST, vec![String::new()])];
            let hosts = netsplit_linux::internal::Hosts { all, ..Default::default() };
            return Machine::new(&self.program, hosts).map(drop);
        }
        self.executable()?;
        let brought = self.program.copied.iter().map(|path| self.program.directory.join(path));
        match brought.chain(self.program.mounted.iter().cloned()).find(|path| !path.exists()) {
            Some(path) => Err(io::Error::new(
                io::ErrorKind::NotFound,
                format!("{}: no such file or directory", path.display()),
            )),
            None => Ok(()),
        }
    }

    /// Returns the real file of the program, and that of its interpreter if it is a script.
    ///
    /// # Errors
    /// Fails if there is no such program.
    pub fn executable(&self) -> io::Result<(PathBuf, Option<PathBuf>)> {
        find_executable(&self.program)
    }

    /// Sets the sign that the program is ready.
    #[must_use]
    pub fn ready(mut self, sign: Ready) -> Host {
        self.readiness.sign = Some(sign);
        self
    }

    /// Reports the program's stages to `startup`, and delays its first start until other nodes have reached theirs.
    #[must_use]
    pub fn after(mut self, startup: &Startup, stages: Vec<(NodeId, Stage)>) -> Host {
        (self.readiness.startup, self.readiness.after) = (startup.clone(), stages);
        self
    }

    /// Returns the stage of another node for which its first start waits.
    pub fn awaited(&self) -> Option<(NodeId, Stage)> {
        self.readiness.awaited()
    }

    /// Returns the true time of the last sign that the program is [ready](Self::ready).
    ///
    /// # Errors
    /// Says what is missing: `does not listen on port 80 for other nodes`.
    pub fn last_ready(&self) -> Result<Time, String> {
        self.readiness.last_sign()
    }

    /// Lets the program read a file or a directory of the real system, at the same path.
    #[must_use]
    pub fn mount_read_only(self, path: impl Into<PathBuf>) -> Host {
        self.with(|program| program.mounted.push(path.into()))
    }

    /// Mounts a directory of libraries, and puts it on the search paths that fit its content: a virtual environment, the target of
    /// `pip install --target`, `node_modules`, or a directory of jars, gems, Perl modules or shared objects.
    #[must_use]
    pub fn libraries(self, directory: impl Into<PathBuf>) -> Host {
        self.with(|program| program.libraries.push(directory.into()))
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `in_directory`")]
    #[must_use]
    pub fn in_folder(self, path: impl Into<PathBuf>) -> Host {
        self.in_directory(path)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `copy_in`")]
    #[must_use]
    pub fn bring(self, path: impl Into<String>) -> Host {
        self.copy_in(path)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `mount_read_only`")]
    #[must_use]
    pub fn see(self, path: impl Into<PathBuf>) -> Host {
        self.mount_read_only(path)
    }

    /// Lets time pass after each simulated system call, as on a slow machine. By default, calls take microseconds, so a packet or a
    /// fault rarely falls between two of them.
    ///
    /// # Panics
    /// Panics if `span` is longer than a second.
    #[must_use]
    #[track_caller]
    pub fn call_time(self, span: Duration) -> Host {
        assert!(span <= seconds(1), "call_time: {span:?} is longer than a second");
        self.with(|program| program.call_time = span.as_nanos() as u64)
    }

    /// Aborts the program once it computes for three seconds of CPU time without a syscall. By default, it goes on and simulated time
    /// passes, which takes as long as in reality.
    #[must_use]
    pub fn abort_endless_loops(self) -> Host {
        Host { aborts_loops: true, ..self }
    }

    /// Records the requests that the program sends over TCP as its operations, for metrics and figures, unless it prints a history.
    #[must_use]
    pub fn derive_operations(mut self) -> Host {
        self.operations.derives = true;
        self
    }

    /// Returns the true time at which an operation of the program last succeeded: one of the history that it prints, or else a request
    /// that it has sent over TCP, also a blocking one.
    pub fn last_success(&self) -> Option<Time> {
        self.operations.last_success
    }

    /// Reports the program's assertions to `harness`. `templates` is the directory of its test templates in the node, if it has any.
    #[must_use]
    pub fn in_harness(self, harness: &Harness, templates: Option<String>) -> Host {
        let (directory, _) = netsplit_linux::RECORDS.rsplit_once('/').expect("it is absolute");
        let host = Host { member: Some(Member::new(harness.clone(), templates)), ..self };
        host.env("ANTITHESIS_OUTPUT_DIR", directory)
            .env("ANTITHESIS_SDK_LOCAL_OUTPUT", netsplit_linux::RECORDS)
    }

    /// Returns the harness to which it reports.
    pub fn harness(&self) -> Option<&Harness> {
        self.member.as_ref().map(|member| &member.harness)
    }

    /// Sets the addresses and names of all nodes. Each host of the run needs the same book.
    #[must_use]
    pub fn address_book(self, book: Arc<AddressBook>) -> Host {
        Host { book, ..self }
    }

    /// Sets when the program starts again after it has exited. By default, it starts only with its node.
    #[must_use]
    pub fn restart(mut self, policy: Restart) -> Host {
        self.supervisor.policy = Some(policy);
        self
    }

    /// Returns what the program has printed since its node started.
    pub fn lines(&self) -> &[Line] {
        &self.seen.lines
    }

    /// Returns what the program has printed without a newline so far, for each stream that has such text.
    pub fn unfinished_lines(&self) -> impl Iterator<Item = &str> {
        self.seen.unfinished.iter().map(String::as_str).filter(|text| !text.is_empty())
    }

    /// Returns whether the program has printed a line that contains `text`, finished or not.
    pub fn has_printed(&self, text: &str) -> bool {
        let lines = self.seen.lines.iter().map(|line| line.text.as_str());
        lines.chain(self.unfinished_lines()).any(|line| line.contains(text))
    }

    /// Returns the true time at which the program last restarted, or `None` if it never has.
    pub fn restarted(&self) -> Option<Time> {
        self.seen.restarted
    }

    /// Returns the exit status of the program if it has ended, or 128 and the number of the signal that ended it.
    pub fn exit_status(&self) -> Option<i32> {
        self.seen.ended
    }

    /// Describes how the program has ended, with its panic, exception or signal: `ended with status 1: node.py:12: KeyError: 3`.
    pub fn ending(&self) -> Option<String> {
        let status = self.seen.ended?;
        let lines: Vec<&str> = self.seen.lines.iter().map(|line| line.text.as_str()).collect();
        Some(crate::ending::describe(status, &lines))
    }

    /// Describes the waits of its threads, with a sentence for each group of equal ones.
    pub fn waits(&self) -> Vec<String> {
        self.running.as_ref().map(Running::waits).unwrap_or_default()
    }

    /// Returns how often the real time decided which thread ran next, because one computed for seconds without a system call. Only runs
    /// without guesses repeat exactly.
    pub fn guesses(&self) -> u64 {
        self.seen.guesses
    }

    /// Takes a snapshot of each process, for a debugger.
    #[doc(hidden)]
    pub fn snapshots(&self) -> io::Result<Vec<Snapshot>> {
        self.running.as_ref().map_or(Ok(Vec::new()), Running::snapshots)
    }

    /// Starts the program.
    #[track_caller]
    fn start(&mut self, ctx: &mut Context<Self>) {
        // Fails under exhaustive search before anything is started.
        let _ = ctx.monotonic();
        self.member.iter_mut().for_each(|member| member.start(ctx.id()));
        if self.readiness.awaited().is_some() {
            return ctx.set_timer(Runs, POLL);
        }
        let seed = ctx.seed();
        let restarted = self.machine.is_some().then(|| ctx.true_time());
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
            ctx.note(format_args!("{DISCARDED}{loss}"));
        }
        self.operations.restart();
        self.readiness.start(ctx);
        self.streams.iter_mut().for_each(Streams::restart);
        self.supervisor.started(ctx.monotonic());
        self.turn(Event::Timer, ctx);
        self.speak(ctx);
    }

    /// Starts a program again that has exited. The disk and the kernel stay as they are, as after a kill.
    fn start_again(&mut self, ctx: &mut Context<Self>) {
        ctx.note("restarts");
        self.turn(Event::Kill, ctx);
        self.running = None;
        let earlier = std::mem::take(&mut self.seen.lines);
        self.start(ctx);
        self.seen.lines.splice(..0, earlier);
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
        while let Some(event) = self.member.as_mut().and_then(|member| member.next(ctx.id())) {
            self.turn(event, ctx);
        }
        while let Some(packet) = self.streams.as_mut().and_then(Streams::next) {
            self.turn(packet.into_event(), ctx);
        }
    }

    /// Sends a line of the standard output to the node that it names.
    fn send_line(&mut self, line: String, ctx: &mut Context<Self>) {
        let Some(streams) = &mut self.streams else { return };
        match receiver(&line) {
            Ok(to) if streams.answer(&to, &line) || !streams.lets_pass(&to, &line, ctx.monotonic()) => {}
            Ok(to) => match ctx.find(&to) {
                Some(to) => ctx.send(to, Packet::line(line)),
                None => streams.object(format!("sends a message to {to}, which does not exist: {line}")),
            },
            Err(flaw) => streams.object(flaw),
        }
    }

    fn turn(&mut self, event: Event, ctx: &mut Context<Self>) {
        if self.running.is_none() && self.supervisor.is_finished || self.machine.is_none() {
            return;
        }
        let now = ctx.monotonic();
        let wall_offset = i128::from(EPOCH) + ctx.signed_now() - i128::from(now.as_nanoseconds());
        if let Event::Packet(packet) = &event {
            self.wire.receive(packet);
            // A response comes before the lines that it causes.
            self.record_derived(ctx);
        }
        let is_killed = matches!(event, Event::Kill);
        let input = Input {
            now: now.as_nanoseconds(),
            wall_offset: wall_offset.clamp(0, u64::MAX.into()) as u64,
            event,
            disk: disk_state(ctx.disk()),
            lists_calls: ctx.is_compared(),
        };
        let (machine, running) =
            self.machine.as_ref().zip(self.running.as_mut()).expect("a running program was not copied");
        let turn = inspection::turn(ctx.id(), ctx.true_time(), machine, running, input);
        let mut turn = turn.unwrap_or_else(|error| self.fail(error, ctx));
        self.running.iter().for_each(|running| self.readiness.read(&mut turn, running, ctx));
        self.member.iter_mut().for_each(|member| member.read(&mut turn, is_killed, ctx));
        let Turn {
            lines,
            unfinished,
            packets,
            closed,
            received,
            wake,
            exit_status,
            guesses,
            notes,
            disk,
            calls,
            ..
        } = turn;
        disk.into_iter().for_each(|used| ctx.report_disk(disk_event(used)));
        calls.iter().for_each(|call| ctx.note(call));
        for line in lines {
            if self.streams.is_some() && !line.is_error {
                self.send_line(line.text, ctx);
                continue;
            }
            match history::event(&line.text).filter(|_| !line.is_error) {
                Some(event) => self.operations.record_printed(event, ctx),
                None => ctx.note(line.text.chars().take(NOTE).collect::<String>()),
            }
            self.seen.lines.push(Line {
                time: now,
                true_time: ctx.true_time(),
                is_error: line.is_error,
                text: line.text,
            });
        }
        if let Some(unfinished) = unfinished {
            self.seen.unfinished = unfinished;
        }
        for note in notes {
            match note {
                Note::Unsupported(what) => {
                    ctx.note(format_args!("not simulated: {what}"));
                    ctx.caveat(Caveat::NotSimulated, what);
                }
                Note::Unrepeatable(what) => ctx.caveat(Caveat::MayDiffer, what),
            }
        }
        if let Some(status) = exit_status {
            ctx.note(format_args!("exits with status {status}"));
        }
        // Any way of obeying SIGTERM is a part of the fault. Another fatal signal is not.
        if let Some(status) =
            exit_status.filter(|status| !self.seen.is_terminated || *status > 128 && *status != 128 + SIGTERM)
        {
            self.seen.ended = Some(status);
            self.supervisor.exited(status, now);
        }
        self.seen.heard = received;
        self.seen.guesses += guesses;
        if guesses > 0 {
            ctx.note(GUESS);
            ctx.caveat(Caveat::MayDiffer, "a thread computes for seconds without a system call");
            static SAID: Once = Once::new();
            SAID.call_once(|| eprintln!("netsplit: {GUESS}"));
        }
        self.transmit(packets, closed, wake, ctx);
        let look = self.member.as_ref().and_then(|member| member.patience(ctx.id())).map(|span| now + span);
        let due =
            self.supervisor.due.into_iter().chain(self.shaper.due()).chain(look).map(Time::as_nanoseconds);
        let wake = wake.into_iter().chain(due).min();
        match wake {
            Some(wake) => ctx.set_timer(Runs, nanoseconds(wake.saturating_sub(now.as_nanoseconds()))),
            None => ctx.cancel_timer(&Runs),
        }
    }

    /// Sends the packets of a turn, and follows its connections.
    fn transmit(
        &mut self,
        packets: Vec<netsplit_linux::Packet>,
        closed: Vec<Closed>,
        wake: Option<u64>,
        ctx: &mut Context<Self>,
    ) {
        self.shaper.release(ctx.monotonic()).into_iter().for_each(|(to, packet)| send_to(to, packet, ctx));
        packets.into_iter().for_each(|packet| self.send(packet, ctx));
        closed.into_iter().for_each(|closed| self.wire.close(closed));
        if wake.is_none_or(|wake| wake > ctx.monotonic().as_nanoseconds() + self.program.call_time + BUSY) {
            self.wire.rest();
        }
        self.record_derived(ctx);
    }

    fn record_derived(&mut self, ctx: &mut Context<Self>) {
        self.wire.take_derived().into_iter().for_each(|event| self.operations.record_derived(event, ctx));
    }

    /// Sends a packet to the node at its address, if there is one, or to all others.
    fn send(&mut self, packet: netsplit_linux::Packet, ctx: &mut Context<Self>) {
        let (is_for_many, sender) = (packet.is_for_many(), ctx.id());
        let SocketAddr::V4(to) = packet.to else { return };
        let receiver = self.book.owner(*to.ip()).and_then(|index| ctx.nodes().nth(index));
        let label = self.wire.send(&packet, || receiver.map_or(to.ip().to_string(), |node| ctx.name(node)));
        let Some(packet) = Packet::from_kernel(packet) else { return };
        match receiver {
            Some(node) => self
                .shaper
                .hold(node, (packet, label), ctx.monotonic())
                .into_iter()
                .for_each(|packet| send_to(node, packet, ctx)),
            None if is_for_many => {
                ctx.nodes().filter(|node| *node != sender).for_each(|node| ctx.send(node, packet.clone()))
            }
            None => {}
        }
    }
}

fn send_to(node: NodeId, (packet, label): (Packet, Option<Label>), ctx: &mut Context<Host>) {
    match label {
        Some(label) => ctx.send_labelled(node, packet, label),
        None => ctx.send(node, packet),
    }
}

fn disk_state(
    Disk { sync_latency, ignores_syncs, fails_writes, fails_syncs, is_full, .. }: Disk,
) -> DiskState {
    DiskState {
        sync_latency: nanoseconds_of(sync_latency),
        ignores_syncs,
        fails_writes,
        fails_syncs,
        is_full,
    }
}

fn disk_event(used: DiskUse) -> DiskEvent {
    match used {
        DiskUse::Sync => DiskEvent::Sync,
        DiskUse::WriteError => DiskEvent::WriteError,
        DiskUse::SyncError => DiskEvent::SyncError,
        DiskUse::NoSpace => DiskEvent::NoSpace,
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
        if self.machine.is_none() {
            return Host::refuse(&packet).into_iter().for_each(|refusal| ctx.send(from, refusal));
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
                self.turn(Event::Signal { process: None, signal: SIGTERM }, ctx);
            }
            Notice::Reset => self.turn(Event::Reset, ctx),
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

    fn after_crash(&self) -> Option<Self> {
        Some(self.clone())
    }

    fn is_copyable(&self) -> bool {
        self.running.is_none()
    }

    fn status(&self) -> Option<Status> {
        self.seen.ended.map(|status| Status::new(format_args!("has ended with status {status}"), 0))
    }
}

/// A copy of a running program shows what the original has done, but cannot go on.
impl Clone for Host {
    fn clone(&self) -> Self {
        Host {
            program: self.program.clone(),
            machine: self.machine.clone(),
            running: None,
            streams: self.streams.clone(),
            member: self.member.clone(),
            aborts_loops: self.aborts_loops,
            book: self.book.clone(),
            supervisor: self.supervisor.clone(),
            seen: self.seen.clone(),
            wire: Wire::default(),
            operations: self.operations.clone(),
            readiness: self.readiness.clone(),
            shaper: Shaper::default(),
        }
    }
}

impl Debug for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut shown = f.debug_struct("Host");
        if let Some(line) = self.seen.lines.last() {
            shown.field("printed", &readable(line.text.as_bytes()));
        }
        if let Some(status) = self.seen.ended {
            shown.field("exit_status", &status);
        }
        shown.finish()
    }
}

impl Hash for Host {
    fn hash<H: Hasher>(&self, state: &mut H) {
        // Lines are never changed.
        (
            self.running.is_some(),
            self.seen.heard,
            self.seen.lines.len(),
            self.seen.lines.last(),
            self.seen.ended,
        )
            .hash(state);
    }
}

//! Runs the threads of a node, one at a time. Only the thread that has started a program can trace it, so each boot has a thread.

mod ahead;
mod busy;
mod code;
mod core_file;
mod lifecycle;
mod outside;
mod pace;
mod run;
mod signals;
mod snapshots;
mod stalls;
mod stepper;
mod watch;

use crate::arch::clock::ClockPage;
use crate::cancel::is_cancelled;
use crate::container::Container;
use crate::disk::Disk;
use crate::kernel::{INIT, Kernel, Remains, SharedKernel, Tid};
use crate::net::Network;
use crate::random::Random;
use crate::sys::processor::Processor;
use crate::tracees::Tracees;
use crate::{Overrun, Snapshot, ThreadEvent, limits, sys, syscall};
use netsplit::process::sorted::Map;
use std::fs::{self, File};
use std::io::{self, BufWriter};
use std::path::Path;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, mpsc};
use std::thread::JoinHandle;
use watch::Watch;

/// Programs may run ahead of the simulation by this many nanoseconds, so that short sleeps need no event.
const AHEAD: u64 = 100_000;
// Environment: `NETSPLIT_CALLS=DIR` logs the simulated syscalls of each node that runs a program.
const LOG_VARIABLE: &str = "NETSPLIT_CALLS";

/// The simulation's handle on a tracer. Dropping it kills the programs.
pub(crate) struct TracerThread {
    requests: Option<mpsc::Sender<Request>>,
    replies: Mutex<mpsc::Receiver<Option<u64>>>,
    thread: Option<JoinHandle<()>>,
    _processor: Arc<Processor>,
}

enum Request {
    Turn { now: u64, lists_calls: bool },
    Snapshots(mpsc::Sender<io::Result<Vec<Snapshot>>>),
}

impl TracerThread {
    pub(crate) fn start(
        container: Arc<Container>,
        remains: Remains,
        random: Random,
        aborts_loops: bool,
    ) -> io::Result<(TracerThread, SharedKernel)> {
        let (requests, requested) = mpsc::channel();
        let (reply, replies) = mpsc::channel();
        let (started, start) = mpsc::channel();
        let processor = Processor::of_this_thread();
        let shared = processor.clone();
        let thread = std::thread::Builder::new().name("tracer".into()).spawn(move || {
            shared.settle();
            let (mut tracer, kernel) = match Tracer::start(&container, remains, random, aborts_loops) {
                Ok(both) => both,
                Err(error) => return drop(started.send(Err(error))),
            };
            let _ = started.send(Ok(kernel.clone()));
            for request in requested {
                match request {
                    Request::Turn { now, lists_calls } => {
                        tracer.lists_calls = lists_calls;
                        tracer.serve(&mut kernel.lock(), &container.start);
                        tracer.turn(&mut kernel.lock(), now);
                        let _ = reply.send(tracer.held_until());
                    }
                    Request::Snapshots(reply) => drop(reply.send(tracer.snapshot_all(&kernel.lock()))),
                }
            }
        })?;
        let replies = Mutex::new(replies);
        let mut tracer =
            TracerThread { requests: Some(requests), replies, thread: Some(thread), _processor: processor };
        let kernel = start.recv().map_err(|_| tracer.failure())??;
        Ok((tracer, kernel))
    }

    /// Runs the programs until they are blocked, or ahead of `now`. Returns the time of the next turn if a thread waits for that.
    pub(crate) fn run(&mut self, now: u64, lists_calls: bool) -> io::Result<Option<u64>> {
        let _ = self.requests.as_ref().map(|requests| requests.send(Request::Turn { now, lists_calls }));
        let reply = self.replies.get_mut().expect("it is never locked").recv();
        reply.map_err(|_| self.failure())
    }

    pub(crate) fn snapshots(&self) -> io::Result<Vec<Snapshot>> {
        let (reply, replies) = mpsc::channel();
        let _ = self.requests.as_ref().map(|requests| requests.send(Request::Snapshots(reply)));
        replies.recv().map_err(io::Error::other)?
    }

    /// Returns the panic with which the thread has ended.
    fn failure(&mut self) -> io::Error {
        let panic = self.thread.take().and_then(|thread| thread.join().err());
        let message = panic.as_ref().and_then(|panic| {
            panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied())
        });
        let message = message.unwrap_or("its thread has ended");
        io::Error::other(format!("the simulated kernel has a bug: {message}"))
    }
}

impl Drop for TracerThread {
    fn drop(&mut self) {
        self.requests = None;
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

/// The state of the random numbers at the start of the boot, which decide the order of threads.
enum Schedule {
    Unknown,
    /// It has not mattered yet.
    Unreported(u64),
    Reported,
}

struct Tracer {
    tracees: Tracees,
    /// Where each thread has stopped.
    stops: Map<Tid, run::Stop>,
    /// For threads that have spun on the clock, how often they did so in a row.
    spins: Map<Tid, u32>,
    page: ClockPage,
    watch: Arc<Watch>,
    call_time: u64,
    /// How far the programs may run in this slice of the turn.
    horizon: u64,
    slice: ahead::Slice,
    /// Whether a turn can have several slices. Other nodes may write to a shared volume, so reading that is not local.
    runs_ahead: bool,
    /// Grows with each call that neither blocks nor has a result.
    idleness: u32,
    busy: busy::Busy,
    stalls: stalls::Stalls,
    schedule: Schedule,
    /// A signal may have been sent since signals were last routed.
    has_new_signals: bool,
    log: Option<BufWriter<File>>,
    lists_calls: bool,
}

impl Tracer {
    fn start(
        container: &Container,
        mut remains: Remains,
        mut random: Random,
        aborts_loops: bool,
    ) -> io::Result<(Tracer, SharedKernel)> {
        sys::raise_file_limit();
        sys::traps::trap_instructions();
        let log = std::env::var_os(LOG_VARIABLE)
            .map(|directory| create_log(Path::new(&directory), container.hosts.name()));
        let log = log.transpose()?;
        container.prepare(&mut remains.disk.image);
        let (sharing, detached) = container.share(&mut remains.disk.image)?;
        let (first, (mut disk, page)) =
            container.start.run(&syscall::filter(container.in_image.is_some()), &detached, |volume| {
                let mut disk = Disk::new(volume, remains.disk, container.mounts.clone())?;
                disk.sharing = sharing;
                let [directory, program] = container.start.paths();
                disk.load_path(directory);
                disk.load_program(directory, program);
                let page = ClockPage::new(&disk.create_clock()?)?;
                Ok((disk, page))
            })?;
        let mut tracer = Tracer {
            tracees: Tracees::new(first)?,
            stops: Map::new(),
            spins: Map::new(),
            page,
            watch: Watch::new(aborts_loops),
            call_time: container.call_time,
            horizon: 0,
            slice: ahead::Slice::Due,
            runs_ahead: container.call_time > 0 && container.volumes.mounts.is_empty(),
            idleness: 0,
            busy: Default::default(),
            stalls: Default::default(),
            schedule: Schedule::Unknown,
            has_new_signals: false,
            log,
            lists_calls: false,
        };
        disk.mounts.identify(&tracer.tracees.root)?;
        sys::obey_file_permissions();
        let net = remains
            .net
            .unwrap_or_else(|| Network::new(container.hosts.clone(), Random::new(random.number())));
        let mut kernel = Kernel::new(disk, net, random);
        if let Some(settings) = &container.in_image {
            (kernel.user, kernel.protects_init) = (settings.user.clone(), !settings.has_init);
            kernel.process(INIT).user = settings.user.clone();
        }
        tracer.prepare_program(&mut kernel, INIT)?;
        kernel.disk.sharing.end_turn();
        Ok((tracer, SharedKernel::new(kernel)))
    }

    fn turn(&mut self, kernel: &mut Kernel, now: u64) {
        if kernel.was_killed {
            return self.kill_all(kernel);
        }
        if self.held_until() > Some(now) {
            return;
        }

        let mut held = self.begin_turn(kernel, now);
        while self.held_until().is_none() {
            kernel.expire();
            self.route_signals(kernel);
            self.follow_schedule(kernel);
            if kernel.now > self.horizon && !self.begin_slice(kernel, now) || is_cancelled() {
                return;
            }
            if !kernel.ready.is_empty() {
                let count = kernel.ready.len();
                let any = || if count > 1 { kernel.random.below(count) } else { 0 };
                let next = held.take().filter(|index| index + 1 == count).unwrap_or_else(any);
                let tid = kernel.ready.remove(next);
                self.run(kernel, tid);
                if !matches!(self.stops.get(&tid), Some(run::Stop::Spinning)) {
                    self.busy.wake_spinners(kernel);
                }
                continue;
            }
            match kernel.deadline().filter(|deadline| *deadline <= self.horizon) {
                Some(deadline) => kernel.advance_to(deadline),
                None => return,
            }
        }
    }

    /// Takes over the schedule of another boot at the start, and reports the schedule once there are several threads.
    fn follow_schedule(&mut self, kernel: &mut Kernel) {
        match self.schedule {
            Schedule::Unknown => {
                let state = kernel.thread_faults.schedule.unwrap_or(kernel.random.state());
                (kernel.random, self.schedule) = (Random::new(state), Schedule::Unreported(state));
            }
            Schedule::Unreported(state) if kernel.threads.len() > 1 => {
                kernel.turn.threads.insert(0, ThreadEvent::Schedule(state));
                self.schedule = Schedule::Reported;
            }
            _ => {}
        }
    }

    /// Ends the node if it has exceeded a limit.
    fn enforce_limits(&mut self, kernel: &mut Kernel) {
        let exceeded = match () {
            () if self.watch.is_over_memory.load(Relaxed) => {
                Some(format!("{} GiB of memory", limits::MEMORY >> 30))
            }
            () if kernel.disk.is_over_limit() => Some(format!("{} GiB of files", limits::DISK >> 30)),
            // A loop with syscalls is never interrupted, and hardly advances the simulated time.
            () if self.watch.aborts_loops
                && self.watch.cpu_time.load(Relaxed)
                    >= limits::EXTRA_CPU_SECONDS * 1_000_000_000 + kernel.now =>
            {
                kernel.turn.overrun = (!kernel.processes.is_empty()).then_some(Overrun::CpuTime);
                Some(format!("{} s of CPU time beyond the simulated time", limits::EXTRA_CPU_SECONDS))
            }
            () if kernel.threads.len() > limits::THREADS => {
                Some(format!("{} processes and threads", limits::THREADS))
            }
            () => kernel.exceeded_output(),
        };
        if let Some(limit) = exceeded.filter(|_| !kernel.processes.is_empty()) {
            kernel.print_last(format!("netsplit: killed the node, which exceeded the limit of {limit}"));
            self.end_node(kernel, 128 + libc::SIGKILL);
        }
    }
}

/// Creates the log of one boot, such as `server-1.log`.
fn create_log(directory: &Path, node: &str) -> io::Result<BufWriter<File>> {
    let path = |boot: usize| directory.join(format!("{}-{boot}.log", node.replace('/', "_")));
    fs::create_dir_all(directory)?;
    File::create((1..).map(path).find(|path| !path.exists()).expect("there are endless names"))
        .map(BufWriter::new)
}

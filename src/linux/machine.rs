//! A machine across its boots, and one boot of it.

use crate::container::Container;
use crate::kernel::{Remains, SharedKernel};
use crate::random::Random;
use crate::tracer::TracerThread;
use crate::{Event, Hosts, Input, Program, Snapshot, Turn};
use std::io;
use std::path::Path;
use std::sync::Arc;

/// A machine with a program and a disk. Copies share the disk.
#[derive(Clone)]
pub struct Machine {
    container: Arc<Container>,
    /// The kernel of the last boot.
    kernel: Option<SharedKernel>,
    aborts_loops: bool,
}

/// The processes of one boot. Dropping this kills them, as a power failure does.
pub struct Running {
    kernel: SharedKernel,
    tracer: TracerThread,
    losses: Vec<String>,
}

impl Machine {
    /// Collects the files of a machine.
    ///
    /// # Errors
    /// Fails if the program or one of its files cannot be read.
    pub fn new(program: &Program, hosts: Hosts) -> io::Result<Machine> {
        let container = Arc::new(Container::new(program, hosts)?);
        Ok(Machine { container, kernel: None, aborts_loops: false })
    }

    /// Sends `SIGABRT` to a thread that exceeds [`BUSY_SECONDS`](crate::limits::BUSY_SECONDS), instead of letting time pass.
    pub fn abort_endless_loops(&mut self) {
        self.aborts_loops = true;
    }

    /// Returns the programs of the last boot that may hold output in a buffer, or were killed with it.
    pub fn buffering(&self) -> Vec<String> {
        self.kernel.as_ref().map(|kernel| kernel.lock().buffers.programs()).unwrap_or_default()
    }

    /// Makes the changes durable that Linux has written back by `now`, in nanoseconds. Call this before each turn and power failure.
    ///
    /// # Errors
    /// Fails if a mapped file cannot be read.
    pub fn age_disk(&self, now: u64) -> io::Result<()> {
        Ok(self.kernel.iter().try_for_each(|kernel| kernel.lock().disk.age(now))?)
    }

    /// Makes all changes durable.
    ///
    /// # Errors
    /// Fails if a mapped file cannot be read.
    pub fn write_back_all(&self) -> io::Result<()> {
        Ok(self.kernel.iter().try_for_each(|kernel| kernel.lock().disk.write_back_all())?)
    }

    /// Copies the files that programs have created or changed to a new directory, and describes those that it leaves out. Call this
    /// last, after [`Running`] is dropped: the disk forgets which changes are unsynced.
    ///
    /// # Errors
    /// Fails if the disk cannot be read.
    pub fn export_files(&self, directory: &Path) -> io::Result<Vec<String>> {
        let Some(kernel) = &self.kernel else { return Ok(Vec::new()) };
        let mut before = self.container.image()?;
        self.container.prepare(&mut before);
        let left_out = kernel.lock().disk.store(None)?.image.export(&before, [Path::new("/"); 2], directory);
        Ok([left_out, self.container.export_shared(directory)?].concat())
    }

    /// Starts the program. Unless the previous boot ended with [`Event::Kill`], it ended with a power failure, and `seed` decides which
    /// unsynced changes are lost.
    ///
    /// # Errors
    /// Says which step failed, and why.
    pub fn boot(&mut self, seed: u64) -> io::Result<Running> {
        let mut random = Random::new(seed);
        let mut remains = match &self.kernel {
            Some(kernel) => kernel.lock().remains(&mut random)?,
            None => Remains { disk: self.container.image()?.into(), net: None },
        };
        let losses = std::mem::take(&mut remains.disk.losses);
        let (tracer, kernel) =
            TracerThread::start(self.container.clone(), remains, random, self.aborts_loops)?;
        if let Some(previous) = self.kernel.replace(kernel.clone()) {
            kernel.lock().note_spared_volumes(&previous.lock());
        }
        Ok(Running { kernel, tracer, losses })
    }
}

impl Running {
    /// Returns whether other nodes can connect to a TCP port.
    pub fn is_listening(&self, port: u16) -> bool {
        self.kernel.lock().net.is_listening(port)
    }

    /// Returns whether other nodes can connect to any TCP port.
    pub fn is_server(&self) -> bool {
        self.kernel.lock().net.is_server()
    }

    /// Takes a snapshot of each process.
    ///
    /// # Errors
    /// Fails if a process cannot be read.
    pub fn snapshots(&self) -> io::Result<Vec<Snapshot>> {
        self.tracer.snapshots()
    }

    /// Takes a snapshot of each process that gets a fatal signal or panics from now on, and of the first one if it exits with an error.
    pub fn snapshot_dying_processes(&mut self) {
        self.kernel.lock().snapshots.are_taken = true;
    }

    /// Returns the latest of these snapshots, once.
    pub fn take_snapshot(&mut self) -> Option<io::Result<Snapshot>> {
        self.kernel.lock().snapshots.last.take()
    }

    /// Returns the changes that the power failure before this boot has discarded: `412 unsynced bytes of data/log`.
    pub fn losses(&self) -> &[String] {
        &self.losses
    }

    /// Returns a sentence for each group of threads with the same wait, and one for the connections that no thread waits for.
    pub fn waits(&self) -> Vec<String> {
        self.kernel.lock().describe_waits()
    }

    /// Applies an event, and runs the programs until they are blocked or ahead of the simulation.
    ///
    /// # Errors
    /// Fails if the simulator itself has failed. The node cannot go on then.
    pub fn turn(&mut self, input: Input) -> io::Result<Turn> {
        let (now, lists_calls, is_kill) = (input.now, input.lists_calls, matches!(input.event, Event::Kill));
        // Most ACKs wake no thread, and need no switch to the tracer.
        let has_work = self.kernel.lock().begin_turn(input);
        let held_until = if has_work || is_kill { self.tracer.run(now, lists_calls)? } else { None };

        let turn = self.kernel.lock().end_turn();
        Ok(Turn { wake: held_until.or(turn.wake), ..turn })
    }
}

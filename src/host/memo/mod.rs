//! The machine of a host. It is a function of its inputs, so the runs of one [`Memo`] need not repeat each other's turns.
//!
//! The methods are those of the types of the same names in `netsplit-linux`.

// Elsewhere, those types have no values.
#![cfg_attr(
    not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))),
    allow(unreachable_code, unused_variables, dead_code)
)]

mod lazy;
mod table;

use lazy::{Lazy, Step};
use netsplit::internal::finding::Memo;
use netsplit_linux::{self as linux, Hosts, Input, Program, Snapshot, Turn, Volumes};
use std::hash::Hash;
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use table::{Answer, Past};

/// A machine with a program and a disk. Copies share their state up to their next boot.
#[derive(Clone)]
#[allow(missing_debug_implementations, reason = "internal")]
pub struct Machine(Arc<Mutex<Lazy>>);

/// The processes of one boot. Dropping this kills them.
pub(crate) struct Running(Machine);

impl Machine {
    pub(crate) fn new(program: &Program, hosts: Hosts) -> io::Result<Machine> {
        // The writes of other nodes to a shared volume are no input of a turn.
        let memo = Memo::current().filter(|_| program.volumes.mounts.is_empty());
        let past = memo.map(|memo| {
            // These parts are large, and the same in all runs of an experiment.
            let settings =
                Program { image: None, volumes: Volumes::default(), files: Vec::new(), ..program.clone() };
            Past::new(memo).and(&(format!("{settings:?} {hosts:?}"), &program.files))
        });
        Ok(Machine(Arc::new(Mutex::new(Lazy::new(linux::Machine::new(program, hosts)?, past)))))
    }

    pub(crate) fn abort_endless_loops(&mut self) {
        self.lock().apply(Step::AbortLoops).expect("it only sets a flag");
    }

    pub(crate) fn boot(&mut self, seed: u64) -> io::Result<Running> {
        let mut next = self.lock().copy();
        next.apply(Step::Boot(seed))?;
        self.0 = Arc::new(Mutex::new(next));
        Ok(Running(self.clone()))
    }

    pub(crate) fn age_disk(&self, now: u64) -> io::Result<()> {
        self.lock().apply(Step::Age(now))
    }

    pub(crate) fn write_back_all(&self) -> io::Result<()> {
        self.lock().apply(Step::WriteBack)
    }

    pub(crate) fn buffering(&self) -> Vec<String> {
        self.lock().ask("buffering", |real| real.machine.buffering())
    }

    /// Copies the files that programs have written to a new directory, after a run without a memo.
    pub fn export_files(&self, directory: &Path) -> io::Result<Vec<String>> {
        self.lock().catch_up().machine.export_files(directory)
    }

    fn lock(&self) -> MutexGuard<'_, Lazy> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Running {
    pub(crate) fn turn(&mut self, input: Input) -> io::Result<Turn> {
        self.0.lock().turn(input)
    }

    pub(crate) fn losses(&self) -> Vec<String> {
        self.ask("losses", |running| running.losses().to_vec())
    }

    pub(crate) fn is_listening(&self, port: u16) -> bool {
        self.ask(("is_listening", port), |running| running.is_listening(port))
    }

    pub(crate) fn is_server(&self) -> bool {
        self.ask("is_server", linux::Running::is_server)
    }

    pub(crate) fn waits(&self) -> Vec<String> {
        self.ask("waits", linux::Running::waits)
    }

    pub(crate) fn snapshots(&self) -> io::Result<Vec<Snapshot>> {
        self.0.lock().catch_up().running.as_ref().map_or(Ok(Vec::new()), linux::Running::snapshots)
    }

    pub(crate) fn snapshot_dying_processes(&mut self) {
        self.0.lock().catch_up().running.iter_mut().for_each(linux::Running::snapshot_dying_processes);
    }

    pub(crate) fn take_snapshot(&mut self) -> Option<io::Result<Snapshot>> {
        self.0.lock().catch_up().running.as_mut()?.take_snapshot()
    }

    fn ask<T: Answer>(&self, question: impl Hash, answer: impl FnOnce(&linux::Running) -> T) -> T {
        self.0.lock().ask(question, |real| real.running.as_ref().map(answer).unwrap_or_default())
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // A report asks these at the end of a run, and would have to start the programs again for them.
        if self.0.lock().is_recording() && !std::thread::panicking() {
            _ = (self.waits(), self.0.buffering());
        }
        self.0.lock().stop();
    }
}

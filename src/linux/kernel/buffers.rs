//! Finds the processes that may hold output in a buffer of their own, where no check sees it.
//!
//! A runtime that buffers first asks whether stdout is a terminal: glibc with `fstat`, and musl, Perl and Ruby with `ioctl`.

use super::Pid;
use std::collections::BTreeMap;

/// Programs that ask, but write each line at once. Python does so because nodes set `PYTHONUNBUFFERED`.
const UNBUFFERED: [&str; 8] = ["python", "pypy", "node", "java", "php", "bash", "dash", "cat"];
/// A process that has flushed this many lines is taken to flush all. One proves little: musl always flushes the first.
const FLUSHES: u8 = 3;
/// A shorter write does not come from a full buffer.
const MIN_BUFFER: usize = 1_024;

/// The program of each such process, and the number of its flushes. A process that is killed stays, as its output is lost.
#[derive(Default)]
pub(crate) struct Buffers(BTreeMap<Pid, (String, u8)>);

impl Buffers {
    /// Notes that a process asks what its stdout is.
    pub(crate) fn ask(&mut self, pid: Pid, program: &str) {
        let unversioned = program.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
        if !UNBUFFERED.contains(&unversioned) {
            self.0.entry(pid).or_insert_with(|| (program.to_string(), 0));
        }
    }

    /// Notes a write to stdout.
    pub(super) fn write(&mut self, pid: Pid, bytes: &[u8]) {
        if let Some((_, flushes)) = self.0.get_mut(&pid).filter(|_| bytes.len() < MIN_BUFFER) {
            *flushes = flushes.saturating_add(1);
        }
    }

    /// Notes that a process exits by itself, or executes another program.
    pub(crate) fn release(&mut self, pid: Pid) {
        self.0.remove(&pid);
    }

    pub(crate) fn programs(&self) -> Vec<String> {
        self.0.values().filter(|(_, flushes)| *flushes < FLUSHES).map(|(name, _)| name.clone()).collect()
    }
}

//! Finds the processes that may hold output in a buffer of their own, where no check sees it.
//!
//! Before glibc buffers stdout, it calls `fstat` on it. Other runtimes use an `ioctl` that never stops the program, but musl
//! shows itself by writing the first line with `writev`.

use super::Pid;
use netsplit::process::sorted::Map;
use std::path::Path;

/// Programs that buffer without such a sign.
const BUFFERED: [&str; 2] = ["perl", "ruby"];
/// Programs that have the sign, but write each line at once. Python does so because nodes set `PYTHONUNBUFFERED`.
const UNBUFFERED: [&str; 8] = ["python", "pypy", "node", "java", "php", "bash", "dash", "cat"];
/// A process that has flushed this many lines is taken to flush all. One proves little: it may only say that it is ready.
const FLUSHES: u8 = 3;
/// A shorter write does not come from a full buffer.
const MIN_BUFFER: usize = 1_024;

/// The program of each such process, and the number of its flushes. A process that is killed stays, as its output is lost.
#[derive(Default)]
pub(crate) struct Buffers(Map<Pid, (String, u8)>);

impl Buffers {
    /// Notes that a process executes the program behind the link `exe`.
    pub(crate) fn start(&mut self, pid: Pid, exe: &Path) {
        self.release(pid);
        let program = name(exe);
        if is_among(&BUFFERED, &program) {
            self.0.insert(pid, (program, 0));
        }
    }

    /// Notes that a process treats its stdout as a C library does.
    pub(crate) fn suspect(&mut self, pid: Pid, exe: &Path) {
        let program = name(exe);
        if !is_among(&UNBUFFERED, &program) {
            self.0.entry(pid).or_insert((program, 0));
        }
    }

    /// Notes a write to stdout.
    pub(super) fn write(&mut self, pid: Pid, bytes: &[u8]) {
        if let Some((_, flushes)) = self.0.get_mut(&pid).filter(|_| bytes.len() < MIN_BUFFER) {
            *flushes = flushes.saturating_add(1);
        }
    }

    /// Notes that a process exits by itself.
    pub(crate) fn release(&mut self, pid: Pid) {
        self.0.remove(&pid);
    }

    pub(crate) fn programs(&self) -> Vec<String> {
        self.0.values().filter(|(_, flushes)| *flushes < FLUSHES).map(|(name, _)| name.clone()).collect()
    }
}

fn name(exe: &Path) -> String {
    exe.read_link().unwrap_or_default().file_name().unwrap_or_default().to_string_lossy().into()
}

/// Ignores a version, as in `python3.11`.
fn is_among(programs: &[&str], name: &str) -> bool {
    programs.contains(&name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.'))
}

//! Requests from outside of the node: further processes, signals, and listings.

use super::Tracer;
use crate::kernel::{INIT, Kernel, Pid};
use crate::sys::field;
use crate::sys::fs::{open_path, path_of, stat};
use crate::sys::start::Start;
use crate::{Event, syscall};
use std::ffi::{CString, OsStr};
use std::io::{self, ErrorKind};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

impl Tracer {
    /// Carries out the request of this turn. `first` describes the first process.
    pub(super) fn serve(&mut self, kernel: &mut Kernel, first: &Start) {
        match kernel.request.take() {
            Some(Event::List(path)) => {
                let path = first.paths()[0].join(path);
                kernel.disk.load_path(&path);
                let below = |name: String| {
                    kernel.disk.load_path(&path.join(&name));
                    match &self.entries(&path.join(&name))[..] {
                        [] => vec![name],
                        entries => entries.iter().map(|entry| format!("{name}/{entry}")).collect(),
                    }
                };
                let listed = self.entries(&path).into_iter().flat_map(below).collect();
                kernel.turn.listed = Some(listed);
            }
            Some(Event::Spawn { id, .. }) if kernel.processes.is_empty() => {
                kernel.fail_to_spawn(id, "netsplit: the node's program has ended", 126)
            }
            Some(Event::Spawn { id, command, environment }) => {
                let start = self.describe(kernel, first, &command, &environment);
                if let Err(error) = start.and_then(|start| self.spawn(kernel, id, &start)) {
                    let name = command.first().map_or("", String::as_str);
                    let status = if error.kind() == ErrorKind::NotFound { 127 } else { 126 };
                    kernel.fail_to_spawn(id, &format!("netsplit: {name}: {error}"), status);
                }
            }
            Some(Event::Signal { process, signal }) => {
                let is_meant =
                    |pid: Pid, origin| if process.is_some() { origin == process } else { pid == INIT };
                let meant = kernel.processes.iter().filter(|(pid, process)| is_meant(**pid, process.origin));
                // One after the other, so that they end in the same order in each run.
                for pid in meant.map(|(pid, _)| *pid).collect::<Vec<_>>() {
                    let Ok(real) = self.tracees.real(pid) else { continue };
                    real.signal_process(signal);
                    (kernel.process(pid).may_have_signals, self.has_new_signals) = (true, true);
                    self.reap_killed(kernel);
                }
            }
            _ => {}
        }
    }

    /// Returns the start of `command`, with the directory and the variables of the first process.
    fn describe(
        &self,
        kernel: &mut Kernel,
        first: &Start,
        command: &[String],
        added: &[(String, String)],
    ) -> io::Result<Start> {
        let is_replaced = |old: &CString| added.iter().any(|(name, _)| value_of(old, name).is_some());
        let kept = first.environment.iter().filter(|old| !is_replaced(old)).cloned().map(Ok);
        let added = added.iter().map(|(name, value)| CString::new(format!("{name}={value}")));
        let environment: Vec<CString> = kept.chain(added).collect::<Result<_, _>>()?;
        let name = command.first().ok_or_else(|| io::Error::other("the command is empty"))?;
        let program = if name.contains('/') {
            name.into()
        } else {
            let path = environment.iter().find_map(|variable| value_of(variable, "PATH")).unwrap_or_default();
            let mut files = std::env::split_paths(path).map(|at| first.paths()[0].join(at).join(name));
            let found = files.find(|file| {
                kernel.disk.load_path(file);
                self.is_executable(file)
            });
            let problem = "there is no such program in the directories of PATH";
            found.ok_or_else(|| io::Error::new(ErrorKind::NotFound, problem))?
        };
        Ok(Start {
            directory: first.directory.clone(),
            program: CString::new(program.as_os_str().as_bytes())?,
            arguments: command.iter().map(|word| CString::new(word.as_str())).collect::<Result<_, _>>()?,
            environment,
            ..Start::default()
        })
    }

    /// Returns the sorted names in a directory of the node, or none if there is no such directory.
    fn entries(&self, path: &Path) -> Vec<String> {
        let Ok(directory) = open_path(&self.tracees.root, path, 0, libc::RESOLVE_IN_ROOT) else {
            return Vec::new();
        };
        let entries = std::fs::read_dir(path_of(&directory)).into_iter().flatten().flatten();
        let mut names: Vec<String> =
            entries.map(|entry| entry.file_name().to_string_lossy().into()).collect();
        names.sort();
        names
    }

    fn is_executable(&self, path: &Path) -> bool {
        let file = open_path(&self.tracees.root, path, 0, libc::RESOLVE_IN_ROOT);
        file.and_then(|file| stat(&file))
            .is_ok_and(|stat| stat.st_mode & libc::S_IFMT == libc::S_IFREG && stat.st_mode & 0o111 != 0)
    }

    fn spawn(&mut self, kernel: &mut Kernel, id: u64, start: &Start) -> io::Result<()> {
        let first = self.tracees.real(INIT)?;
        let [directory, program] = start.paths();
        kernel.disk.load_program(directory, program);
        let real = start.join(&first.pidfd(true)?, &syscall::filter(kernel.disk.has_image()))?;
        let status = std::fs::read_to_string(real.proc("status"))?;
        let pid = field(&status, "NSpid").and_then(|ids| ids.split_whitespace().last()?.parse().ok());
        let pid = pid.expect("a stopped process has an id");
        self.tracees.insert(pid, real);
        kernel.add_first_process(pid, Some(id));
        if let Err(error) = self.prepare_program(kernel, pid) {
            panic!("cannot give a new program the simulated clock: {error}");
        }
        Ok(())
    }
}

/// Returns the value of `NAME=VALUE` if it has this name.
fn value_of<'v>(variable: &'v CString, name: &str) -> Option<&'v OsStr> {
    variable.as_bytes().strip_prefix(name.as_bytes())?.strip_prefix(b"=").map(OsStr::from_bytes)
}

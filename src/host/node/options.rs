//! The options of a host: what its program gets, and how it is run.

use super::Host;
use crate::harness::{Harness, Member};
use crate::names::AddressBook;
use crate::restart::Restart;
use crate::signal::Signal;
use crate::startup::{Ready, Stage, Startup};
use netsplit::prelude::*;
use netsplit_linux::{Hosts, Machine, Program, find_executable};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

impl Host {
    pub(super) fn with(mut self, change: impl FnOnce(&mut Program)) -> Host {
        change(Arc::make_mut(&mut self.program));
        self
    }

    /// Sets the directory to which the paths among the arguments are relative. The default is the current directory.
    #[must_use]
    pub fn in_directory(self, directory: impl Into<PathBuf>) -> Host {
        self.with(|program| program.directory = directory.into())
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

    /// Checks that the program and the files that it needs exist, which otherwise shows when it starts.
    ///
    /// # Errors
    /// Names what does not exist.
    pub fn check(&self) -> io::Result<()> {
        if self.program.image.is_some() {
            return Machine::new(&self.program, Hosts::alone()).map(drop);
        }
        self.executable()?;
        let brought = self.program.copied.iter().map(|path| self.program.directory.join(path));
        let missing = brought.chain(self.program.mounted.iter().cloned()).find(|path| !path.exists());
        let Some(path) = missing else { return Ok(()) };
        Err(io::Error::new(io::ErrorKind::NotFound, format!("{}: no such file or directory", path.display())))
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

    /// Aborts the program once it computes for three seconds of CPU time without a syscall, or its CPU time exceeds the simulated time
    /// by ten seconds. By default, it goes on and simulated time passes, which takes as long as in reality.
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

    /// Reports the program's assertions to `harness`. `templates` is the directory of its test templates in the node, if it has any.
    #[must_use]
    pub fn in_harness(self, harness: &Harness, templates: Option<String>) -> Host {
        Host { member: Some(Member::new(harness.clone(), templates)), ..self }.with(Member::equip)
    }

    /// Sets the addresses and names of all nodes. Each host of the run needs the same book.
    #[must_use]
    pub fn address_book(self, book: Arc<AddressBook>) -> Host {
        Host { book, ..self }
    }

    /// Exempts the program from the check "no program fails", which every [sweep](netsplit::check()) of programs has.
    #[must_use]
    pub fn may_fail(self) -> Host {
        Host { may_fail: true, ..self }
    }

    /// Expects the program to end with `status`. That is no failure, and a [sweep](netsplit::check()) checks that the program has
    /// ended so after everything has healed.
    #[must_use]
    pub fn expect_exit_status(self, status: i32) -> Host {
        Host { expected_status: Some(status), ..self }
    }

    /// Sets the signal that a termination sends. The default is `SIGTERM`.
    #[must_use]
    pub fn stop_signal(self, stop_signal: Signal) -> Host {
        Host { stop_signal, ..self }
    }

    /// Sets when the program starts again after it has exited. By default, it starts only with its node.
    #[must_use]
    pub fn restart(mut self, policy: Restart) -> Host {
        self.supervisor.policy = Some(policy);
        self
    }
}

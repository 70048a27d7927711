//! Runs a tool, such as a compiler, with the mounts and variables of a node, but on the real kernel.

use super::{Container, HOME, Shown, c_string};
use crate::sys::confine::{Entry, confine};
use crate::{Hosts, Program};
use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Returns a command that runs a program in its real `directory`, without a network. It can change only the directories
/// `writable`. All these paths must be canonical.
///
/// # Errors
/// Fails if the program or one of its mounts does not exist.
pub fn native_command(program: &Program, writable: &[PathBuf]) -> io::Result<Command> {
    let Container { start, mut shown, .. } = Container::new(program, Hosts::alone())?;
    // Runtimes find their files through `/proc/self/exe`. The files and variables of other processes are out of reach from
    // another user namespace.
    shown.insert("/proc".into(), Shown::Directory);
    shown.insert(program.directory.clone(), Shown::Directory);

    let mut entries = vec![(PathBuf::from("/tmp"), Entry::Empty), (HOME.into(), Entry::Empty)];
    for (path, shown) in shown {
        let entry = match shown {
            Shown::Directory => Entry::Directory,
            Shown::File => Entry::File,
            Shown::Link(target) => Entry::Link(c_string(target)?),
        };
        entries.push((path, entry));
    }
    entries.extend(writable.iter().map(|path| (path.clone(), Entry::Writable)));

    let mut command = Command::new(Path::new(OsStr::from_bytes(start.program.as_bytes())));
    let variables = start.environment.iter().filter_map(|variable| variable.to_str().ok()?.split_once('='));
    command.args(&program.arguments).env_clear().envs(variables);
    confine(&mut command, entries, c_string(&program.directory)?)?;
    Ok(command)
}

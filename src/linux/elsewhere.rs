//! The API on systems other than Linux on x86-64 or ARM64, where starting a program fails.
#![allow(missing_docs)]

use crate::{Hosts, Input, Program, RealFiles, Snapshot, Turn};
use std::io;
use std::path::{Path, PathBuf};

#[derive(Clone, Debug)]
pub enum Machine {}

#[derive(Debug)]
pub enum Running {}

#[derive(Clone, Debug, Default)]
pub struct SharedDisks(());

impl Machine {
    pub fn new(_: &Program, _: Hosts) -> io::Result<Machine> {
        Err(unsupported())
    }

    pub fn abort_endless_loops(&mut self) {}

    pub fn buffering(&self) -> Vec<String> {
        match *self {}
    }

    pub fn age_disk(&self, _: u64) -> io::Result<()> {
        match *self {}
    }

    pub fn write_back_all(&self) -> io::Result<()> {
        match *self {}
    }

    pub fn export_files(&self, _: &Path) -> io::Result<Vec<String>> {
        match *self {}
    }

    pub fn boot(&mut self, _: u64) -> io::Result<Running> {
        match *self {}
    }
}

impl Running {
    pub fn is_server(&self) -> bool {
        false
    }

    pub fn is_listening(&self, _: u16) -> bool {
        false
    }

    pub fn snapshots(&self) -> io::Result<Vec<Snapshot>> {
        match *self {}
    }

    pub fn snapshot_dying_processes(&mut self) {}

    pub fn take_snapshot(&mut self) -> Option<io::Result<Snapshot>> {
        None
    }

    pub fn losses(&self) -> &[String] {
        match *self {}
    }

    pub fn waits(&self) -> Vec<String> {
        match *self {}
    }

    pub fn turn(&mut self, _: Input) -> io::Result<Turn> {
        match *self {}
    }
}

pub fn find_program(command: &str) -> io::Result<PathBuf> {
    Ok(PathBuf::from(command))
}

pub fn find_executable(_: &Program) -> io::Result<(PathBuf, Option<PathBuf>)> {
    Err(unsupported())
}

pub fn real_files(_: &Program) -> io::Result<RealFiles> {
    Err(unsupported())
}

pub fn native_command(_: &Program, _: &[PathBuf]) -> io::Result<std::process::Command> {
    Err(unsupported())
}

pub fn variable_for<T>(_: fn() -> T) -> (&'static str, String) {
    ("", String::new())
}

fn unsupported() -> io::Error {
    let needed = match std::env::consts::OS {
        "linux" => "Linux on x86-64 or ARM64",
        "windows" => {
            "Linux: install it with `wsl --install`, and run netsplit there, as `netsplit guide program-setup` shows"
        }
        _ if cfg!(target_family = "wasm") => "Linux: a browser cannot run them, so install netsplit",
        _ => "Linux: run netsplit in its container image, as `netsplit guide program-setup` shows",
    };
    io::Error::new(io::ErrorKind::Unsupported, format!("programs as nodes need {needed}"))
}

//! Starts the `netsplit` binary and creates directories, for all test programs of this crate.
#![allow(dead_code, reason = "each test program uses a part")]

use serde_json::Value;
use std::fs;
use std::panic::Location;
use std::path::{Path, PathBuf};
use std::process::{self, Child, Command, ExitStatus, Stdio};

pub const BINARY: &str = env!("CARGO_BIN_EXE_netsplit");
pub const TEMPORARY: &str = env!("CARGO_TARGET_TMPDIR");

/// Creates an empty directory, and removes the files of an earlier run.
///
/// Tests run in parallel, so no two may use the same `name` through one source file. Each file has its own parent directory:
/// `command_line/sweep.rs` gets `command_line/sweep/NAME`.
#[track_caller]
pub fn empty_directory(name: &str) -> PathBuf {
    let file = Path::new(Location::caller().file());
    let module = file.parent().and_then(Path::file_name).expect("the directory of the caller");
    let path = Path::new(TEMPORARY).join(module).join(file.file_stem().expect("a name")).join(name);

    let _ = fs::remove_dir_all(&path);
    fs::create_dir_all(&path).expect("a directory for the test");
    path
}

/// Returns the command that starts the binary in `directory`.
pub fn command(directory: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(BINARY);
    // Git ignores `target`, which would make all files of the tests secrets.
    command.current_dir(directory).args(arguments).env("GIT_CEILING_DIRECTORIES", TEMPORARY);
    command
}

/// Returns the command that runs a script in which `$0` is the binary.
pub fn shell(directory: &Path, script: &str) -> Command {
    let mut shell = Command::new("sh");
    shell.current_dir(directory).args(["-c", script, BINARY]).env("GIT_CEILING_DIRECTORIES", TEMPORARY);
    shell
}

/// Runs the binary to its end.
pub fn netsplit(directory: &Path, arguments: &[&str]) -> Output {
    command(directory, arguments).capture()
}

/// Like [`netsplit`], with arguments that are separated by whitespace. Quotes have no meaning.
pub fn netsplit_line(directory: &Path, line: &str) -> Output {
    netsplit(directory, &Vec::from_iter(line.split_whitespace()))
}

/// Like [`netsplit_line`], but quotes enclose a word.
pub fn netsplit_quoted(directory: &Path, line: &str) -> Output {
    command(directory, &[]).args(words(line)).capture()
}

/// Splits a line as all shells do: at whitespace outside of single or double quotes. Windows has no `sh` to ask.
pub fn words(line: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut open = None;
    for letter in line.chars() {
        match open {
            Some(quote) if letter == quote => open = None,
            None if letter == '\'' || letter == '"' => open = Some(letter),
            None if letter.is_whitespace() => words.push(String::new()),
            _ => words.last_mut().expect("there is a word").push(letter),
        }
    }
    words.retain(|word| !word.is_empty());
    words
}

pub trait Capture {
    /// Runs the command to its end.
    fn capture(&mut self) -> Output;

    /// Starts the command with pipes for stdout and stderr. [`Output::wait`] reads them.
    fn spawn_piped(&mut self) -> Child;
}

impl Capture for Command {
    fn capture(&mut self) -> Output {
        self.output().unwrap_or_else(|error| panic!("cannot run {self:?}: {error}")).into()
    }

    fn spawn_piped(&mut self) -> Child {
        self.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the command starts")
    }
}

/// The result of a command, whose output must be UTF-8. It lacks the lines of progress, which depend on the machine.
#[derive(Debug)]
pub struct Output {
    pub status: ExitStatus,
    pub stdout: String,
    pub stderr: String,
}

impl Output {
    pub fn wait(child: Child) -> Output {
        child.wait_with_output().expect("the command ends").into()
    }

    /// Returns the exit status. Panics if a signal has killed the command.
    #[track_caller]
    pub fn code(&self) -> i32 {
        self.status.code().unwrap_or_else(|| panic!("{}\n{}", self.status, self.text()))
    }

    /// Returns stdout followed by stderr.
    pub fn text(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }

    pub fn code_and_text(&self) -> (i32, String) {
        (self.code(), self.text())
    }

    /// Parses stdout as one JSON value.
    #[track_caller]
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|error| panic!("{error}\n{}", self.text()))
    }

    #[track_caller]
    pub fn assert_code(&self, expected: i32) -> &Output {
        assert_eq!(self.code(), expected, "{}", self.text());
        self
    }

    /// Asserts that stdout or stderr contains `part`.
    #[track_caller]
    pub fn assert_contains(&self, part: &str) -> &Output {
        assert!(self.text().contains(part), "expected {part:?} in\n{}", self.text());
        self
    }
}

impl From<process::Output> for Output {
    fn from(output: process::Output) -> Output {
        let text = |bytes| String::from_utf8(bytes).expect("output in UTF-8");
        let stderr = text(output.stderr);
        let stderr = stderr.split_inclusive('\n').filter(|line| !is_progress(line)).collect();
        Output { status: output.status, stdout: text(output.stdout), stderr }
    }
}

/// Returns whether a line is like `netsplit: running seed 1 (2s)` or `netsplit: 80 runs in 2s`.
fn is_progress(line: &str) -> bool {
    let Some(status) = line.strip_prefix("netsplit: ") else { return false };
    let status = status.trim_end().replace(|c: char| c.is_ascii_digit(), "");
    status.ends_with(" (s)") || status.starts_with(" runs in s")
}

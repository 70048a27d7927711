//! Starts a compiler inside the trust boundary of a submission: source code can make it read any file or variable.

use crate::executable::reads;
use crate::language::Language;
use anyhow::{Context, Result, ensure};
use netsplit_host::Host;
use netsplit_host::internal::Deployment;
use netsplit_scenario::internal::trust::{Boundary, Resource};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::mpsc;
use std::time::Duration;
use std::{fmt, fs};

// Environment: `NETSPLIT_COMPILE_SECONDS=N` sets how long `grade` waits for a compiler, by default 120 seconds.
pub(crate) const TIMEOUT_VARIABLE: &str = "NETSPLIT_COMPILE_SECONDS";
/// The max size of a compiler's messages, in bytes.
const MAX_MESSAGES: u64 = 1 << 20;

/// The context of an error that keeps a compiler from starting. The submission is not to blame.
#[derive(Debug)]
pub(crate) struct CannotStart(pub(crate) String);

impl fmt::Display for CannotStart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cannot start {} in a container (see `netsplit guide program-setup`)", self.0)
    }
}

/// A compiler has failed or timed out. The cause is in the program or in the machine.
#[derive(Debug)]
pub(crate) struct Failed(pub(crate) String);

impl fmt::Display for Failed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Failed {
    /// Returns the line in which the compiler reports a problem of the machine. Its exit status does not tell.
    pub(crate) fn problem_of_machine(&self) -> Option<&str> {
        const PHRASES: [&str; 15] = [
            "no space left on device",
            "quota exceeded",
            "file too large",
            "file size limit exceeded",
            "read-only file system",
            "input/output error",
            "permission denied",
            "too many open files",
            "resource temporarily unavailable",
            "cannot allocate memory",
            "out of memory",
            "signal: killed",
            "signal: terminated",
            "terminated with signal",
            "failed: signal: ",
        ];
        self.0.lines().skip(1).find(|line| PHRASES.iter().any(|phrase| line.to_lowercase().contains(phrase)))
    }
}

/// Returns how long a compiler may take.
pub fn timeout() -> Result<Duration> {
    let Ok(text) = std::env::var(TIMEOUT_VARIABLE) else { return Ok(Duration::from_secs(120)) };
    let seconds = text.parse().ok().filter(|seconds| *seconds > 0).map(Duration::from_secs);
    seconds.with_context(|| format!("{TIMEOUT_VARIABLE}={text}: expected a whole number of seconds above 0"))
}

/// Runs a compiler, and returns its status and its messages, or `None` after the timeout.
pub(crate) fn run(mut command: Command, timeout: Duration) -> Result<Option<(ExitStatus, String)>> {
    let (mut reader, writer) = io::pipe()?;
    let (sender, receiver) = mpsc::channel();
    std::thread::Builder::new().spawn(move || {
        let mut messages = Vec::new();
        let _ = reader.by_ref().take(MAX_MESSAGES).read_to_end(&mut messages);
        if let Ok(rest @ 1..) = io::copy(&mut reader, &mut io::sink()) {
            messages.extend(format!("\n... and {rest} more bytes").bytes());
        }
        let _ = sender.send(String::from_utf8_lossy(&messages).into_owned());
    })?;

    let mut child = command.stdin(Stdio::null()).stdout(writer.try_clone()?).stderr(writer).spawn()?;
    // The command keeps the pipe open.
    drop(command);
    let messages = receiver.recv_timeout(timeout).ok();
    if messages.is_none() {
        child.kill()?;
    }
    Ok(Some(child.wait()?).zip(messages))
}

/// Returns the command `words`, which runs in `directory` and can write to `built`. Both paths must be canonical.
pub(crate) fn command(
    language: Language,
    words: &[String],
    directory: &Path,
    built: &Path,
    boundary: &Boundary,
) -> Result<Command> {
    let mut writable = vec![built.to_path_buf()];
    let toolchain = match language {
        Language::Go => go(&mut writable)?,
        Language::Rust => rust()?,
        _ => Host::program(&words[0]),
    };
    let host = toolchain.apart_from(boundary.separate()).in_directory(directory);

    // The submission has no influence on the toolchain's files.
    let mut granted = reads(&host)?;
    granted.extend(writable.iter().cloned().map(Resource::File));
    let host = boundary.own.iter().fold(host, Host::mount_read_only);
    let mut all = &reads(&host)? | &granted;
    all.insert(Resource::File(directory.into()));
    Boundary { granted, ..boundary.clone() }.check(&all)?;

    let mut command = host.native_command(&writable)?;
    command.args(&words[1..]);
    Ok(command)
}

/// Returns Go with the modules that are downloaded already, and adds its build cache to `writable`.
fn go(writable: &mut Vec<PathBuf>) -> Result<Host> {
    let root = ask("go", &["env", "GOROOT"])?;
    let mut host = Host::program(format!("{root}/bin/go"))
        .mount_read_only(&root)
        .env("GOROOT", root)
        .env("CGO_ENABLED", "0")
        .env("GOPROXY", "off")
        .env("GOTOOLCHAIN", "local");

    if let Ok(modules) = fs::canonicalize(ask("go", &["env", "GOMODCACHE"])?) {
        host = host.env("GOMODCACHE", modules.to_string_lossy()).mount_read_only(modules);
    }

    // Without the user's cache, Go compiles its standard library for each submission.
    let cache = PathBuf::from(ask("go", &["env", "GOCACHE"])?);
    if cache.is_absolute() && fs::create_dir_all(&cache).is_ok() {
        let cache = cache.canonicalize()?;
        host = host.env("GOCACHE", cache.to_string_lossy());
        writable.push(cache);
    }
    Ok(host)
}

/// Returns the compiler behind rustup's proxy, with the linker.
fn rust() -> Result<Host> {
    let root = ask("rustc", &["--print", "sysroot"])?;
    let (linker, _) = Host::program("cc").executable()?;
    let path = format!("{}:/usr/bin:/bin", linker.parent().unwrap_or(&linker).display());
    Ok(Host::program(format!("{root}/bin/rustc")).copy_in(linker.to_string_lossy()).env("PATH", path))
}

/// Returns a setting of a toolchain.
fn ask(tool: &str, arguments: &[&str]) -> Result<String> {
    let (file, _) = Host::program(tool).executable()?;
    // In the submission, `rust-toolchain.toml` or `go.mod` could choose the program that answers.
    let output = Command::new(file).args(arguments).current_dir("/").output();
    let failed = format!("`{tool} {}` fails", arguments.join(" "));
    let output = output.context(failed.clone())?;
    ensure!(output.status.success(), "{failed}: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_string())
}

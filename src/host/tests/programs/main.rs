//! Unchanged programs as nodes: the example `counter`, and what every system has.
#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]

use netsplit::distribution::uniform;
use netsplit::fault::Edit;
use netsplit::prelude::*;
use netsplit::simulation::Handle;
use netsplit_host::{Host, Packet};
use netsplit_tests::skip;
use std::path::{Path, PathBuf};

macro_rules! need_namespaces {
    () => {
        if skip::lacks_namespaces() {
            return;
        }
    };
}

macro_rules! need_python {
    () => {
        need_namespaces!();
        if python("").check().is_err() {
            return skip::announce_outside_ci("python3 is missing");
        }
    };
}

mod async_nodes;
mod calls;
mod checks;
mod clock_steps;
mod disk;
mod evidence;
mod files;
mod further;
mod limits;
mod machine;
mod names;
mod repeats;
mod reports;
mod runs;
mod sanitizers;
mod socket_options;
mod starting;
mod traffic;

fn counter() -> Host {
    Host::program(netsplit_tests::example("counter").display().to_string())
}

fn shell(script: &str) -> Host {
    Host::program("sh").args(["-c", script])
}

fn python(script: &str) -> Host {
    Host::program("python3").args(["-c", script])
}

/// Copies a program in another process: if this one had it open, a node that another test starts meanwhile would keep it busy.
fn install(from: &Path, to: &Path) {
    let status = std::process::Command::new("install").args([from, to]).status();
    assert!(status.is_ok_and(|status| status.success()), "cannot install {}", to.display());
}

/// Writes a script, and returns a node that runs it.
fn script(file: &Path, text: &str) -> Host {
    let source = file.with_extension("text");
    std::fs::write(&source, text).expect("the script can be written");
    install(&source, file);
    std::fs::remove_file(source).expect("it was written");
    Host::program(file.display().to_string())
}

/// Compiles `NAME.c` of this directory, and returns a node that runs it.
fn compiled(name: &str, flags: &[&str]) -> Host {
    let source = format!("{}/tests/programs/{name}.c", env!("CARGO_MANIFEST_DIR"));
    let program = folder(name).join(name);
    let status = std::process::Command::new("cc").args(flags).arg("-o").arg(&program).arg(&source).status();
    assert!(status.is_ok_and(|status| status.success()), "cannot compile {source}");
    Host::program(program.display().to_string())
}

/// Returns an empty folder of the real system.
fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("programs").join(name);
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).expect("a folder for the test");
    // A node has its own /tmp, and does not see a symlink in the real one.
    folder.canonicalize().expect("the directory exists")
}

#[track_caller]
fn panic_of<T>(work: impl FnOnce() -> T) -> String {
    let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(work)).err().expect("it panics");
    *panic.downcast::<String>().expect("a message")
}

struct Cluster {
    sim: Simulation<Packet>,
    server: Handle<Host>,
    client: Handle<Host>,
}

fn cluster(seed: u64) -> Cluster {
    let mut sim = Simulation::new(seed);
    sim.set_delay(uniform(milliseconds(1)..=milliseconds(10)));
    let server = sim.add("server", counter().args(["serve", "7000"]).env("SYNC", "1"));
    let client = sim.add("client", counter().args(["add", "7000", "server", "20"]));
    Cluster { sim, server, client }
}

/// Runs one program alone, and returns what it printed.
fn run(host: Host) -> (Vec<String>, Option<i32>) {
    let mut sim = Simulation::<Packet>::new(1);
    let node = sim.add("node", host);
    sim.run_for(seconds(10));
    let host = &sim.world()[node];
    (host.lines().iter().map(|line| line.text.clone()).collect(), host.exit_status())
}

fn lines(text: &str) -> Vec<String> {
    text.lines().map(str::to_string).collect()
}

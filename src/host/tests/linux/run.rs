//! Compiles the programs, and runs a case natively or as nodes.

use netsplit::fault::Fault;
use netsplit::network::links::Links;
use netsplit::prelude::*;
use netsplit::simulation::Handle;
use netsplit_host::{Host, Packet};
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::{OnceLock, mpsc};
use std::time::Duration;
use std::{env, thread};

/// The real time after which a run is killed.
const REAL_LIMIT: Duration = Duration::from_secs(30);
/// The simulated time after which a node counts as hung.
const SIMULATED_LIMIT: Duration = Duration::from_secs(60);
/// The exit status of `launch.c` if the machine lacks a feature.
const UNSUPPORTED: i32 = 77;
/// The last line of a case that ran to its end.
const FINISHED: &str = "case: exit status 0";

/// Compiles `NAME.c`, and returns the executable.
pub fn compile(name: &str) -> PathBuf {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/linux/{name}.c"));
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("linux");
    fs::create_dir_all(&directory).expect("a directory for the programs");
    // Another test process may be running the previous executable.
    let (new, program) = (directory.join(format!("{name}.{}", std::process::id())), directory.join(name));
    let mut cc = Command::new("cc");
    cc.args(["-Wall", "-Wextra", "-Werror", "-pthread", "-o"]).args([&new, &source]).arg("-lrt");
    let output = cc.output().expect("cc is installed");
    assert!(output.status.success(), "cannot compile {name}.c:\n{}", String::from_utf8_lossy(&output.stderr));
    fs::rename(new, &program).expect("cc wrote the executable");
    program
}

/// A case of a family, or a seed of the generator.
pub struct Case<'a> {
    pub program: &'a Path,
    pub name: &'a str,
}

/// The result of a native run.
pub enum Native {
    /// The lines of the first host, then those of the second.
    Printed(Vec<String>),
    /// The machine lacks namespaces, veth or IPv6.
    Unsupported(String),
}

impl Case<'_> {
    fn hosts(&self) -> usize {
        if self.program.ends_with("network") { 2 } else { 1 }
    }

    /// Runs the case on the real kernel. Fails if it does not finish, so that a broken case cannot pass.
    pub fn run_natively(&self) -> Result<Native, String> {
        static LAUNCH: OnceLock<PathBuf> = OnceLock::new();
        let directory = self.empty_directory();
        let mut command = Command::new(LAUNCH.get_or_init(|| compile("launch")));
        if self.hosts() == 2 {
            command.arg("--two-hosts");
        } else if self.program.ends_with("interfaces") {
            command.arg("--eth0");
        }
        if self.name.contains("ipv6") {
            command.arg("--ipv6");
        }
        let ended = finish(command.arg(self.program).arg(self.name).env_clear().current_dir(&directory));
        let _ = fs::remove_dir_all(directory);
        let output = ended.stdout + &ended.stderr;
        let lines: Vec<String> = output.lines().map(String::from).collect();
        match ended.status.code() {
            Some(UNSUPPORTED) => Ok(Native::Unsupported(output.trim().to_string())),
            Some(0) if lines.iter().filter(|line| *line == FINISHED).count() == self.hosts() => {
                Ok(Native::Printed(lines))
            }
            _ => Err(format!("the native run failed ({}):\n{output}", ended.status)),
        }
    }

    /// Runs the case as nodes, in another process: a simulator that aborts or spins fails only this case.
    pub fn run_as_nodes(&self) -> Vec<String> {
        let directory = self.empty_directory();
        let file = directory.join("output");
        let mut command = Command::new(env::current_exe().expect("this test has a file"));
        command.args(["--exact", "run::simulator", "--ignored", "--nocapture"]);
        command.env("LINUX_PROGRAM", self.program).env("LINUX_CASE", self.name).env("LINUX_OUTPUT", &file);
        let ended = finish(&mut command);
        let output = fs::read_to_string(file).unwrap_or_default();
        let _ = fs::remove_dir_all(directory);
        let mut lines: Vec<String> = output.lines().map(String::from).collect();
        if !ended.status.success() {
            lines.push(format!("the simulator failed ({}): {}", ended.status, ended.stderr.trim()));
        }
        lines
    }

    fn empty_directory(&self) -> PathBuf {
        let directory = self.program.with_extension(format!("{}.{}", self.name, std::process::id()));
        let _ = fs::remove_dir_all(&directory);
        fs::create_dir(&directory).expect("a directory for the case");
        directory
    }

    /// Runs the nodes and writes their lines. Those of the first node are written at once, so they survive an abort.
    fn simulate(&self, output: &mut File) -> io::Result<()> {
        let mut sim = Simulation::<Packet>::new(1);
        sim.set_delay(milliseconds(1));
        let host = |index: usize| {
            Host::program(self.program.display().to_string()).args([self.name, &index.to_string()])
        };
        let nodes: Vec<Handle<Host>> =
            (0..self.hosts()).map(|index| sim.add(&format!("host{index}"), host(index))).collect();
        let mut seen = vec![0; nodes.len()];
        let is_running =
            |sim: &Simulation<Packet>, node: Handle<Host>| sim.world()[node].exit_status().is_none();
        while sim.now().as_nanoseconds() < SIMULATED_LIMIT.as_nanos() as u64 && sim.step() {
            for (index, &node) in nodes.iter().enumerate() {
                let new = sim.world()[node].lines()[seen[index]..].to_vec();
                seen[index] += new.len();
                for line in new {
                    match line.text.as_str() {
                        "network: cut" => sim.partition(nodes[0], nodes[1]),
                        "network: mute" => sim.apply(&Fault::Partition(Links {
                            from: vec![nodes[0].id()],
                            to: vec![nodes[1].id()],
                            one_way: true,
                        })),
                        "network: heal" => sim.heal(),
                        _ => {}
                    }
                    if index == 0 {
                        writeln!(output, "{}", line.text)?;
                    }
                }
            }
            if !nodes.iter().any(|&node| is_running(&sim, node)) {
                break;
            }
        }
        for (index, &node) in nodes.iter().enumerate() {
            if index > 0 {
                sim.world()[node].lines().iter().try_for_each(|line| writeln!(output, "{}", line.text))?;
            }
            match sim.world()[node].exit_status() {
                Some(0) => {}
                Some(status) => writeln!(output, "host {index} exits with status {status}")?,
                None => writeln!(output, "host {index} hangs")?,
            }
        }
        Ok(())
    }
}

#[test]
#[ignore = "the other tests run it as a subprocess"]
fn simulator() -> io::Result<()> {
    let [Ok(program), Ok(name), Ok(output)] = ["LINUX_PROGRAM", "LINUX_CASE", "LINUX_OUTPUT"].map(env::var)
    else {
        return Ok(());
    };
    Case { program: Path::new(&program), name: &name }.simulate(&mut File::create(output)?)
}

struct Ended {
    status: ExitStatus,
    stdout: String,
    stderr: String,
}

/// Runs a command to its end, or kills it after [`REAL_LIMIT`].
fn finish(command: &mut Command) -> Ended {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("the command starts");
    let stdout = read_in_background(child.stdout.take().expect("stdout is piped"));
    let stderr = read_in_background(child.stderr.take().expect("stderr is piped"));
    let stdout = stdout.recv_timeout(REAL_LIMIT).unwrap_or_else(|_| {
        child.kill().expect("the child can be killed");
        stdout.recv_timeout(REAL_LIMIT).unwrap_or_default()
    });
    let status = child.wait().expect("the child was started");
    Ended { status, stdout, stderr: stderr.recv_timeout(REAL_LIMIT).unwrap_or_default() }
}

fn read_in_background(mut pipe: impl Read + Send + 'static) -> mpsc::Receiver<String> {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        let mut bytes = Vec::new();
        pipe.read_to_end(&mut bytes).expect("the pipe is readable");
        let _ = sender.send(String::from_utf8_lossy(&bytes).into_owned());
    });
    receiver
}

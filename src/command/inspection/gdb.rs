//! `netsplit replay --gdb`: runs to a moment, and opens the processes of a node in gdb.
//!
//! gdb gets core files. It cannot attach, since a process has only one tracer, and a process cannot go on without the simulated
//! kernel. Core files also need no permission to trace.

use super::Inspection;
use crate::Exit;
use crate::system::terminal::{say, warn};
use anyhow::{Context, Result, anyhow, bail, ensure};
use netsplit::internal::experiment::{Stop, Trial};
use netsplit::simulation::time::{Time, format_span, nanoseconds};
use netsplit_host::Host;
use netsplit_host::internal::Deployment;
use netsplit_host::internal::inspection::Snapshot;
use netsplit_scenario::internal::did_you_mean::unknown;
use netsplit_scenario::internal::failure::Saved;
use std::process::Command;
use std::time::Duration;

const NO_GDB: &str = "--gdb: cannot run gdb; install it, for example with `apt install gdb`";

/// The flags for the debugger.
#[derive(clap::Args)]
#[group(id = "debugger")]
pub(crate) struct Options {
    /// Open the processes of this node in gdb, at their fatal signal or panic, or else at the violation
    #[arg(long, value_name = "NODE", conflicts_with_all = ["out", "plot", "trace", "between", "json", "diagram"])]
    pub(crate) gdb: Option<String>,
    /// Stop for gdb at this simulated time, such as 1.25s
    #[arg(long, value_name = "TIME", requires = "gdb", value_parser = netsplit::simulation::time::parse_span)]
    at: Option<Duration>,
    /// Arguments of gdb, such as -batch -ex bt
    #[arg(last = true, value_name = "ARGUMENTS", requires = "gdb")]
    arguments: Vec<String>,
}

/// Replaces this process with gdb, so that Ctrl-C and the exit status are those of gdb.
pub(crate) fn debug(saved: &Saved, name: &str, options: &Options, prints_logs: bool) -> Result<Exit> {
    let snapshots = snapshots(saved, name, options.at, prints_logs)?;
    for (index, Snapshot { pid, command, .. }) in snapshots.iter().enumerate() {
        say(&format!("  inferior {}: pid {pid}, {command}", index + 1));
    }
    say(
        "This is a snapshot, which cannot continue: try `thread apply all bt`, or replay with another --at.\n",
    );
    Err(execute(&snapshots, &options.arguments)).context(NO_GDB)
}

fn snapshots(saved: &Saved, name: &str, at: Option<Duration>, prints_logs: bool) -> Result<Vec<Snapshot>> {
    let Saved { runner, file, .. } = saved;
    ensure!(
        runner.model.runs_programs(),
        "--gdb: {} is a failure of a model, which has no programs",
        saved.name
    );
    let sim = (runner.experiment.scenario)(file.seed);
    let world = sim.world();
    let names: Vec<&str> = world.nodes_of::<Host>().map(|node| world.name(node)).collect();
    let node = world.find(name).filter(|_| names.contains(&name));
    let node = node.ok_or_else(|| anyhow!("--gdb: {}", unknown("node", name, &names)))?;
    Command::new("gdb").arg("--version").output().context(NO_GDB)?;

    let trial = match at {
        Some(at) => Trial { limit: Time::ZERO + at + nanoseconds(1), ..saved.trial() },
        None => Trial { stop: saved.check().map_or(Stop::AtFirst, Stop::At), ..saved.trial() },
    };
    let (run, Inspection { dying, .. }) =
        Inspection::of(runner, &trial, prints_logs, at.is_none().then_some(node))?;
    // The duration counts from the end of the start-up, so only the run knows its end.
    if let Some(at) = at.filter(|at| Time::ZERO + *at > run.sim.now()) {
        bail!("--at {}: the run ends at {}", format_span(at), run.sim.now());
    }
    if at.is_none() && run.checks.iter().all(|check| check.holds()) {
        warn("the failure is not reproduced; this is the end of the run");
    }
    let cannot = || format!("--gdb: cannot take a snapshot of {name}");
    if let Some((time, snapshot)) = dying {
        let snapshot = snapshot.with_context(cannot)?;
        say(&format!("{name} {} at {time}", snapshot.cause));
        return Ok(vec![snapshot]);
    }
    let now = at.map_or(run.sim.now(), |at| Time::ZERO + at);
    let advice =
        "--logs shows when it runs; choose another time with --at, or the run before shrinking with --whole";
    let host = run
        .sim
        .world()
        .get::<Host>(node)
        .with_context(|| format!("--gdb: {name} is down at {now}; {advice}"))?;
    if let Some(status) = host.exit_status() {
        bail!("--gdb: {name} has exited with status {status} by {now}; {advice}");
    }
    let snapshots = host.snapshots().with_context(cannot)?;
    ensure!(!snapshots.is_empty(), "--gdb: {name} has no process at {now}; {advice}");
    say(&format!("{name} at {now}"));
    Ok(snapshots)
}

/// Returns only if gdb cannot be executed.
#[cfg(unix)]
fn execute(snapshots: &[Snapshot], arguments: &[String]) -> std::io::Error {
    use std::os::fd::AsRawFd;
    use std::os::unix::process::CommandExt;
    // Names that a program has chosen never become a part of a command of gdb.
    let path = |file: &std::fs::File| format!("/proc/{}/fd/{}", std::process::id(), file.as_raw_fd());
    let mut commands = vec![format!("set sysroot {}", path(&snapshots[0].root))];
    for (index, Snapshot { executable, core, .. }) in snapshots.iter().enumerate() {
        if index > 0 {
            commands.extend(["add-inferior -no-connection".to_string(), format!("inferior {}", index + 1)]);
        }
        commands.extend([format!("file {}", path(executable)), format!("core-file {}", path(core))]);
    }
    commands.extend((snapshots.len() > 1).then(|| "inferior 1".to_string()));
    let commands = commands.iter().flat_map(|command| ["-ex", command]);
    Command::new("gdb").arg("-q").args(commands).args(arguments).exec()
}

#[cfg(not(unix))]
fn execute(_: &[Snapshot], _: &[String]) -> std::io::Error {
    std::io::ErrorKind::Unsupported.into()
}

//! Runs a trial once more, to look inside its programs: `--logs`, the logs and files of `--out`, and `--gdb`.

mod files;
pub(crate) mod gdb;
mod log;

pub(crate) use files::is_exported;

use crate::system::output::Directory;
use crate::system::terminal::{note, say};
use anyhow::{Result, anyhow};
use log::Log;
use netsplit::internal::experiment::{Run, Trial};
use netsplit::observe::record::{Observer, Record, What};
use netsplit::simulation::time::Time;
use netsplit::simulation::{Engine, NodeId};
use netsplit_host::internal::inspection::{Inspector, Machine, Snapshot, Turn, inspect};
use netsplit_scenario::internal::runner::{Runner, reason};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;

/// Prints the output of all nodes in a trial while it runs, and an empty line.
pub(crate) fn say_logs(runner: &Runner, trial: &Trial<'_>) -> Result<()> {
    let (_, Inspection { log, .. }) = Inspection::of(runner, trial, true, None)?;
    if !log.has_output() {
        note("--logs: no node has printed anything; `netsplit run --diagram` shows the messages");
    }
    say("");
    Ok(())
}

/// Adds the log of each node in a trial of programs to the directory of `--out`, and their files if it violates a check.
pub(crate) fn keep(runner: &Runner, trial: &Trial<'_>, directory: &mut Directory) -> Result<()> {
    if !runner.model.runs_programs() {
        return Ok(());
    }
    let (run, Inspection { log, machines, .. }) = Inspection::of(runner, trial, false, None)?;
    let has_failed = !run.checks.iter().all(|check| check.holds());
    // Ends the programs.
    drop(run);
    let mut kept = Vec::new();
    for (node, machine) in machines {
        let name = files::file_name(&log.name(node));
        directory.add(&format!("{name}.log"), log.text_of(node))?;
        kept.extend(has_failed.then_some((name, machine)));
    }
    directory.add_tree(files::DIRECTORY, Box::new(move |path| files::replace(path, &kept)));
    Ok(())
}

/// The findings of one run.
#[derive(Default)]
struct Inspection {
    log: Log,
    machines: BTreeMap<NodeId, Machine>,
    debugged: Option<NodeId>,
    /// The last process of that node that has died.
    dying: Option<(Time, io::Result<Snapshot>)>,
    /// Models print nothing, so their notes stand in.
    logs_notes: bool,
}

impl Inspection {
    fn of(
        runner: &Runner,
        trial: &Trial<'_>,
        prints: bool,
        debugged: Option<NodeId>,
    ) -> Result<(Run, Inspection)> {
        let logs_notes = !runner.model.runs_programs();
        let shared =
            Shared(Rc::new(RefCell::new(Inspection { debugged, logs_notes, ..Inspection::default() })));
        let mut attach = |sim: &mut Engine| {
            shared.0.borrow_mut().log = Log::new(sim.world(), prints);
            sim.observe(shared.clone());
        };
        let run = inspect(Rc::new(shared.clone()), || runner.experiment.run(trial, &mut attach));
        let run = run.map_err(|check| anyhow!("{}", reason(&check)))?;
        let mut inspection = shared.0.take();
        inspection.log.end(run.sim.now());
        Ok((run, inspection))
    }
}

/// Faults come from the records of a run, and the rest from its hosts.
#[derive(Clone)]
struct Shared(Rc<RefCell<Inspection>>);

impl Observer for Shared {
    fn observe(&mut self, Record { time, what }: Record<'_>) {
        let mut inspection = self.0.borrow_mut();
        match what {
            What::Fault { fault, .. } => inspection.log.fault(time, fault),
            What::Noted { node, text } if inspection.logs_notes => inspection.log.line(time, node, text),
            _ => {}
        }
    }
}

impl Inspector for Shared {
    fn debugs(&self, node: NodeId) -> bool {
        self.0.borrow().debugged == Some(node)
    }

    #[cfg_attr(
        not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))),
        allow(unreachable_code, unused_variables)
    )]
    fn read(
        &self,
        node: NodeId,
        time: Time,
        turn: &Turn,
        machine: &Machine,
        dying: Option<io::Result<Snapshot>>,
    ) {
        let mut inspection = self.0.borrow_mut();
        inspection.log.turn(time, node, turn);
        inspection.machines.insert(node, machine.clone());
        if let Some(snapshot) = dying {
            inspection.dying = Some((time, snapshot));
        }
    }
}

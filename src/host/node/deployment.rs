//! The methods of a host that only scenarios, containers and courses need.

use super::Host;
use crate::harness::{FinalCheck, Harness, Load};
use crate::memo::Running;
use netsplit::simulation::NodeId;
use netsplit::simulation::time::Time;
use netsplit_linux::{InImage, RealFiles, Snapshot, Volumes, native_command, real_files};
use std::io;
use std::path::PathBuf;
use std::time::Duration;

/// Deploys a [`Host`] as a scenario describes it, and inspects it.
pub trait Deployment {
    /// Runs the program in a container image, which the command `netsplit` has unpacked.
    #[must_use]
    fn in_image(self, image: InImage) -> Host;

    /// Sets the volumes of the image that the node shares with others.
    #[must_use]
    fn sharing(self, volumes: Volumes) -> Host;

    /// Keeps these canonical paths out of the installations that are mounted with programs.
    #[must_use]
    fn apart_from(self, private: Vec<PathBuf>) -> Host;

    /// Returns the real files that are mounted or copied into the node.
    fn real_files(&self) -> io::Result<RealFiles>;

    /// Returns a command that runs the program with the node's mounts and variables, but outside a simulation.
    fn native_command(&self, writable: &[PathBuf]) -> io::Result<std::process::Command>;

    /// Returns whether the program has ended for good before this true time.
    fn has_finished_before(&self, time: Time) -> bool;

    /// Takes a snapshot of each process, for a debugger.
    fn snapshots(&self) -> io::Result<Vec<Snapshot>>;

    /// Starts `command` again and again for the time `starting` after [`Harness::begin_loads`], and kills it after `duration`.
    #[must_use]
    fn with_load(
        self,
        harness: &Harness,
        command: Vec<String>,
        starting: Duration,
        duration: Duration,
    ) -> Host;

    /// Sets the command of [`passes_final_check`](super::test_commands::passes_final_check), and for how long it is retried.
    #[must_use]
    fn with_final_check(self, harness: &Harness, command: Vec<String>, within: Duration) -> Host;

    /// Declares that a check reads its output, so that the run says if some may be missing.
    #[must_use]
    fn with_checked_output(self) -> Host;

    /// Declares that nothing expects it to end, so that the run says if it does.
    #[must_use]
    fn presumed_service(self) -> Host;

    /// Makes all earlier changes to the disk durable once these nodes of its [`Startup`](crate::Startup) are ready.
    #[must_use]
    fn durable_when_ready(self, nodes: Vec<NodeId>) -> Host;
}

impl Deployment for Host {
    fn in_image(self, image: InImage) -> Host {
        self.with(|program| program.image = Some(image))
    }

    fn sharing(self, volumes: Volumes) -> Host {
        self.with(|program| program.volumes = volumes)
    }

    fn apart_from(self, private: Vec<PathBuf>) -> Host {
        self.with(|program| program.private = private)
    }

    fn real_files(&self) -> io::Result<RealFiles> {
        real_files(&self.program)
    }

    fn native_command(&self, writable: &[PathBuf]) -> io::Result<std::process::Command> {
        native_command(&self.program, writable)
    }

    fn has_finished_before(&self, time: Time) -> bool {
        self.supervisor.due.is_none() && self.seen.ended.is_some_and(|(_, at)| at < time)
    }

    fn snapshots(&self) -> io::Result<Vec<Snapshot>> {
        self.running.as_ref().map_or(Ok(Vec::new()), Running::snapshots)
    }

    fn with_load(
        mut self,
        harness: &Harness,
        command: Vec<String>,
        starting: Duration,
        duration: Duration,
    ) -> Host {
        self.member_of(harness).load = Some(Load::new(command, starting, duration));
        self.operations.needs_acceptance = true;
        self
    }

    fn with_final_check(mut self, harness: &Harness, command: Vec<String>, within: Duration) -> Host {
        self.member_of(harness).final_check = Some(FinalCheck::new(command, within));
        self
    }

    fn with_checked_output(self) -> Host {
        Host { is_output_checked: true, ..self }
    }

    fn presumed_service(self) -> Host {
        Host { is_service: true, ..self }
    }

    fn durable_when_ready(mut self, nodes: Vec<NodeId>) -> Host {
        self.first_start.awaited = Some(nodes);
        self
    }
}

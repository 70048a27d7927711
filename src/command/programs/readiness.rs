//! The start-up of programs.

use netsplit::check::Property;
use netsplit::internal::engine;
use netsplit::simulation::{Engine, NodeId, World};
use netsplit_host::internal::Deployment;
use netsplit_host::{Host, Probe, Ready, Stage, Startup};
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::file::nodes::NodeEntry;
use netsplit_scenario::internal::file::readiness::{Awaited, ReadyEntry};
use std::collections::BTreeMap;
use std::time::Duration;

/// The values of `call_time` that the default nemesis takes in turn, in microseconds. Their number shares no factor with that of its kinds.
const CALL_TIMES: [u64; 5] = [100, 30, 0, 200, 60];

/// The max time that one health check adds to the limit of the start-up. Some files ask for thousands of retries.
const MAX_WAIT: Duration = Duration::from_secs(3_600);

/// The parts of a scenario that a run needs to order the starts of its nodes.
pub(super) struct Starts {
    /// The nodes of each role. They are numbered in the order of the file.
    roles: BTreeMap<String, Vec<NodeId>>,
    has_start_up: bool,
    declared_waits: Duration,
    spares_start_up: bool,
    draws_call_time: bool,
}

impl Starts {
    pub(super) fn of(scenario: &Scenario) -> Starts {
        let (nodes, mut ids) = (scenario.nodes(), (0..).map(NodeId::new));
        let role = |(role, node): &(&str, &NodeEntry)| {
            (role.to_string(), ids.by_ref().take(node.count.unwrap_or(1)).collect())
        };
        Starts {
            roles: nodes.iter().map(role).collect(),
            has_start_up: nodes.iter().any(|(_, node)| node.ready.is_some() || !node.after.is_empty()),
            declared_waits: nodes.iter().filter_map(|(_, node)| declared_wait(node)).sum(),
            spares_start_up: !strikes_start_up(scenario),
            draws_call_time: has_default_nemesis(scenario),
        }
    }

    /// Makes a run wait until all nodes are ready.
    pub(super) fn begin(&self, sim: &mut Engine) -> Startup {
        let (startup, nodes): (Startup, Vec<NodeId>) =
            (Startup::default(), self.roles.values().flatten().copied().collect());
        let shared = startup.clone();
        if self.has_start_up {
            engine::extend_start_up(sim, self.declared_waits);
            sim.set_ready_when(move |world| all_are_ready(world, &nodes, &shared));
        }
        if self.spares_start_up {
            engine::spare_start_up(sim);
        }
        startup
    }

    /// Returns a host of `node` for the run of a seed.
    pub(super) fn join(&self, host: Host, node: &NodeEntry, startup: &Startup, seed: u64) -> Host {
        let stages = node.after.iter().flat_map(|(role, awaited)| {
            let stage = match awaited {
                Awaited::Started => Stage::Started,
                Awaited::Ready => Stage::Ready,
                Awaited::Exited => Stage::Exited,
                Awaited::Settled => Stage::Settled,
            };
            self.roles[role].iter().map(move |other| (*other, stage))
        });
        let drawn = Duration::from_micros(CALL_TIMES[(seed % CALL_TIMES.len() as u64) as usize]);
        let call_time = node.call_time.or(self.draws_call_time.then_some(drawn)).unwrap_or_default();
        let mut host = host.after(startup, stages.collect()).call_time(call_time);
        if self.has_start_up {
            host = host.durable_when_ready(self.roles.values().flatten().copied().collect());
        }
        node.ready.iter().map(sign).fold(host, Host::ready)
    }
}

fn has_default_nemesis(scenario: &Scenario) -> bool {
    let Some(nemesis) = &scenario.content.nemesis else { return false };
    let Some(kinds) = &nemesis.get_ref().kinds else { return true };
    kinds.iter().any(|kind| kind.get_ref().untargeted.is_none())
}

/// The entry scripts of common images take a half-initialized volume for a complete one, and Compose does not repeat a failed job.
fn strikes_start_up(scenario: &Scenario) -> bool {
    let chosen = scenario.content.nemesis.as_ref().and_then(|nemesis| nemesis.get_ref().start_up);
    chosen.unwrap_or_else(|| scenario.content.nodes.values().all(|node| node.image.is_none()))
}

fn sign(entry: &ReadyEntry) -> Ready {
    let Some(command) = entry.command.clone() else {
        return entry
            .port
            .map_or_else(|| Ready::Prints(entry.prints.clone().unwrap_or_default()), Ready::Port);
    };
    let mut probe = Probe::new(command);
    probe.interval = entry.interval.unwrap_or(probe.interval);
    probe.timeout = entry.timeout.unwrap_or(probe.timeout);
    probe.retries = entry.retries.unwrap_or(probe.retries);
    probe.start_period = entry.start_period.unwrap_or(probe.start_period);
    probe.start_interval = entry.start_interval.unwrap_or(probe.start_interval);
    probe.is_strict = entry.strict;
    Ready::Probe(probe)
}

/// Returns how long Docker would wait for a strict health check to pass.
fn declared_wait(node: &NodeEntry) -> Option<Duration> {
    let Ready::Probe(probe) = sign(node.ready.as_ref().filter(|ready| ready.strict)?) else { return None };
    Some(probe.interval.saturating_mul(probe.retries).saturating_add(probe.start_period).min(MAX_WAIT))
}

/// Returns the check of dependencies, if a node waits for a strict health check.
pub(super) fn no_dependency_fails(nodes: &[(&str, &NodeEntry)]) -> Option<Property<'static>> {
    let is_awaited = |role: &str| nodes.iter().any(|(_, node)| node.after.get(role) == Some(&Awaited::Ready));
    let mut strict = nodes.iter().filter(|(_, node)| node.ready.as_ref().is_some_and(|ready| ready.strict));
    strict.any(|(role, _)| is_awaited(role)).then(netsplit_host::internal::no_dependency_fails)
}

/// Names a node that is not ready and waits for no other, or else one that waits.
fn all_are_ready(world: &World, nodes: &[NodeId], startup: &Startup) -> Result<(), String> {
    let is_late = |node: &&NodeId| startup.waits_for(**node);
    let late = nodes.iter().filter(is_late).map(|node| (world.name(*node), world.get::<Host>(*node)));
    let Some((name, host)) = late.min_by_key(|(_, host)| host.and_then(Host::awaited).is_some()) else {
        return Ok(());
    };
    let host = host.ok_or_else(|| format!("{name} is down"))?;
    match host.awaited() {
        Some((other, Stage::Ready)) => Err(format!("{name} waits for {} to become ready", world.name(other))),
        Some((other, _)) => Err(format!("{name} waits for {} to exit with status 0", world.name(other))),
        None => Err(format!("{name} {}", host.last_ready().err().unwrap_or_default())),
    }
}

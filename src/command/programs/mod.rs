//! The model `programs`: the unchanged programs that the sections `nodes` and `files` of a scenario describe.

mod harness;
mod images;
mod names;
mod printed;
mod readiness;
mod recovery;

use anyhow::{Context, Result};
use netsplit::check::{Promise, Property};
use netsplit::fault::FaultKind;
use netsplit::internal::viewer::Parameter;
use netsplit::nemesis::{Kind, Nemesis};
use netsplit::simulation::{Engine, NodeId, Simulation, World};
use netsplit_course::executable::{check_platform, reads};
use netsplit_course::maelstrom::Maelstrom;
use netsplit_host::harness::Harness;
use netsplit_host::internal::{Deployment, checks};
use netsplit_host::{Host, KERNEL, Packet, Restart};
use netsplit_scenario::Models;
use netsplit_scenario::internal::did_you_mean::{closest, unknown};
use netsplit_scenario::internal::executables::Executables;
use netsplit_scenario::internal::file::nodes::{NodeEntry, PROGRAMS};
use netsplit_scenario::internal::file::{Content, Scenario};
use netsplit_scenario::internal::models::{AnyModel, MakeSimulation, Registry};
use netsplit_scenario::internal::trust::Resource;
use printed::{never_prints, prints};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Returns these models with the two that every command line has, `programs` and `maelstrom`.
pub(crate) fn with_programs(models: &Models) -> Models {
    let both: [Arc<dyn AnyModel>; 2] = [Arc::new(Programs), Arc::new(Maelstrom)];
    let missing = both.into_iter().filter(|model| models.find(model.name()).is_none());
    missing.fold(models.clone().topic("Real programs"), Models::with_any)
}

/// An idle system survives most faults, so its runs are no evidence.
const IDLE: &str = "no service is a client, so the system is idle under the faults; \
                    add --set nodes.SERVICE.load=COMMAND, or nodes.SERVICE.client=true for one that sends requests";

struct Programs;

impl AnyModel for Programs {
    fn name(&self) -> &'static str {
        PROGRAMS
    }
    fn about(&self) -> &'static str {
        "unchanged programs, with these keys in [nodes.NAME]; see `netsplit guide programs`"
    }
    fn parameters(&self, scenario: Option<&Scenario>) -> Result<Vec<Parameter>> {
        // The lab sets parameters by name, which does not reach these keys.
        let keys = NodeEntry::KEYS.iter().filter(|_| scenario.is_none());
        Ok(keys
            .map(|(name, help)| Parameter {
                name: name.to_string(),
                help: help.to_string(),
                ..Parameter::default()
            })
            .collect())
    }
    fn simulation(&self, scenario: Option<&Scenario>) -> Result<MakeSimulation> {
        let scenario = scenario.context("only a scenario has nodes")?;
        check_platform()?;
        check(scenario).and_then(|()| simulation(scenario))
    }
    fn properties(&self, scenario: Option<&Scenario>) -> Vec<Property<'static>> {
        scenario.map_or_else(|| vec![checks::no_program_fails()], properties)
    }
    fn promises(&self, scenario: Option<&Scenario>) -> Vec<Promise<'static>> {
        let nodes = scenario.into_iter().flat_map(Scenario::nodes);
        let types: BTreeSet<&str> =
            nodes.filter_map(|(_, node)| Some(node.history.as_ref()?.get_ref().as_str())).collect();
        types.into_iter().map(netsplit_host::consistent).collect()
    }
    fn runs_programs(&self) -> bool {
        true
    }
    fn printed(&self, world: &World) -> Vec<String> {
        netsplit_host::internal::last_lines(world)
    }
    fn reads(&self, scenario: &Scenario) -> Result<BTreeSet<Resource>> {
        check_platform()?;
        let mut all = BTreeSet::new();
        for (role, node) in &scenario.content.nodes {
            let at_node = |error: anyhow::Error| scenario.error(role.span(), format!("{error:#}"));
            for host in hosts(scenario, node, role.get_ref()).map_err(at_node)? {
                all.extend(reads(&host).map_err(at_node)?);
            }
            all.extend(node.secrets.values().filter_map(|secret| secret.source(&scenario.directory)));
        }
        Ok(all)
    }
    fn executables(&self, scenario: &Scenario) -> Option<Executables> {
        let commands =
            scenario.content.nodes.values().filter(|node| node.image.is_none()).map(|node| &node.command[..]);
        let mut executables = Executables::of(scenario, commands, KERNEL, |path| {
            let mut nodes = scenario.content.nodes.values();
            let node =
                nodes.find(|node| node.command.first().is_some_and(|name| scenario.program(name) == path));
            let host =
                node.filter(|node| node.image.is_none()).and_then(|node| host(scenario, node, "", 0).ok());
            host.unwrap_or_else(|| Host::program(&path)).executable()
        });
        let names = scenario.content.nodes.values().filter_map(|node| node.image.as_ref());
        executables.images.extend(names.filter_map(|name| Some((name.clone(), images::id(scenario, name)?))));
        Some(executables)
    }
}

/// Refuses the keys that would have no effect.
fn check(scenario: &Scenario) -> Result<()> {
    if scenario.content.nodes.is_empty() {
        return Err(scenario.setting_error(
            &["model"],
            "expected a section [nodes.NAME] for each program instead of `model`",
        ));
    }
    if let Some(key) = scenario.content.parameters.keys().next() {
        let problem = match closest(key, &Content::names()).filter(|meant| meant != key) {
            Some(meant) => unknown("key", key, &[meant]),
            None => {
                format!("unknown key \"{key}\": programs have no parameters; their keys are in [nodes.NAME]")
            }
        };
        scenario.refuse(&["parameters", key], &problem)?;
    }
    scenario.refuse(
        &["requests"],
        "[requests] does not apply to programs: only the clients of models replay recorded requests",
    )
}

/// Returns the nodes of a role, without their secrets.
fn hosts(scenario: &Scenario, node: &NodeEntry, role: &str) -> Result<Vec<Host>> {
    let name = |index: usize| if node.count.is_none() { role.to_string() } else { format!("{role}-{index}") };
    (0..node.count.unwrap_or(1)).map(|index| host(scenario, node, &name(index), index)).collect()
}

fn host(scenario: &Scenario, node: &NodeEntry, name: &str, index: usize) -> Result<Host> {
    let filled = |text: &String| match node.verbatim {
        true => text.clone(),
        false => text.replace("{name}", name).replace("{index}", &index.to_string()),
    };
    let directory = &scenario.directory;
    let mut host = match &node.image {
        Some(image) => images::host(scenario, node, image, &filled)?,
        None => {
            let (program, arguments) = node.command.split_first().expect("a node has a command");
            Host::program(scenario.program(program))
                .in_directory(directory)
                .args(arguments.iter().map(filled))
        }
    };
    for (variable, value) in &node.environment {
        host = host.env(variable, filled(value));
    }
    // In an image, the key `files` is a kind of volume, and other relative names must not replace the image's files.
    let is_meant = |name: &String| {
        node.image.is_none()
            || name.starts_with('/')
            || node.command.contains(name) && !node.files.contains(name)
    };
    for file in scenario.content.files.iter().filter(|file| is_meant(&file.name)) {
        host = host.file(&file.name, file.text.as_bytes());
    }
    host = node.files.iter().fold(host, |host, path| host.copy_in(path));
    host = node.libraries.iter().fold(host, |host, path| host.libraries(directory.join(path)));
    host = harness::files(node, directory).fold(host, Host::copy_in);
    host = node.exit_status.into_iter().fold(host, Host::expect_exit_status);
    if let Some(signal) = &node.stop_signal {
        host = host.stop_signal(signal.parse().map_err(anyhow::Error::msg)?);
    }
    if node.never_prints.is_some() || node.prints.is_some() || node.history.is_some() {
        host = host.with_checked_output();
    }
    if tests_dns(scenario) {
        host = host.dns_only();
    }
    if node.may_fail {
        host = host.may_fail();
    }
    let only_checks = node.final_check.is_some() && node.load.is_none() && node.is_idle();
    if node.client && node.history.is_none() && !only_checks {
        host = host.derive_operations();
    }
    Ok(node.read_only_mounts.iter().fold(host, |host, path| host.mount_read_only(directory.join(path))))
}

/// Checks that the programs and files of all nodes exist, and returns their shared volumes.
fn check_files(scenario: &Scenario) -> Result<images::Sharing> {
    let mut hosts = Vec::new();
    for (role, node) in &scenario.content.nodes {
        let host = host(scenario, node, role.get_ref(), 0);
        hosts.push((role, host.map_err(|error| scenario.error(role.span(), format!("{error:#}")))?));
    }

    let sharing = images::Sharing::of(scenario)?;
    for (role, host) in hosts {
        let host = sharing.for_run()(host, role.get_ref());
        host.check().map_err(|error| scenario.error(role.span(), error))?;
    }
    Ok(sharing)
}

fn simulation(scenario: &Scenario) -> Result<MakeSimulation> {
    let sharing = check_files(scenario)?;
    let (mut groups, book) = (Vec::new(), Arc::new(names::address_book(scenario)?));
    for (role, node) in scenario.nodes() {
        let policy = node.restart.as_ref().map(|policy| {
            policy.get_ref().parse::<Restart>().map_err(|error| scenario.error(policy.span(), error))
        });
        let policy = policy.transpose()?;
        let secrets = node.secrets.iter().map(|(path, secret)| Ok((path, secret.read(&scenario.directory)?)));
        let secrets = secrets.collect::<Result<Vec<_>>>().map_err(|error| {
            scenario.setting_error(&["nodes", role, "secrets"], &format!("secrets: {error:#}"))
        })?;
        let placed = |host: Host| {
            let host = if scenario.is_unchecked_service(role, node) { host.presumed_service() } else { host };
            let host = secrets.iter().fold(host, |host, (path, content)| host.file(*path, content.clone()));
            policy.into_iter().fold(host.address_book(book.clone()), Host::restart)
        };
        let node =
            NodeEntry { client: node.client || scenario.is_implied_client(role, node), ..node.clone() };
        let hosts: Vec<Host> = hosts(scenario, &node, role)?.into_iter().map(placed).collect();
        groups.push((role.to_string(), node, hosts));
    }
    scenario.refuse(&["topology", "nearest"], "nearest has no effect: programs choose their own servers")?;
    let (setup, schedule) = (scenario.setup.clone(), harness::Schedule::of(scenario)?);
    let starts = readiness::Starts::of(scenario);
    Ok(Box::new(move |seed| {
        let mut sim: Simulation<Packet> = setup.simulation(seed);
        let (startup, shared) = (starts.begin(&mut sim), Harness::default());
        let share = sharing.for_run();
        for (role, node, hosts) in &groups {
            let join =
                |host: &Host| schedule.join(starts.join(host.clone(), node, &startup, seed), node, &shared);
            let hosts: Vec<Host> = hosts.iter().map(|host| share(join(host), role)).collect();
            let (is_client, is_single) = (node.client, node.count.is_none());
            let mut each = hosts.iter().cloned();
            let next = |_, _: &[NodeId]| each.next().expect("there is one for each node");
            match (is_client, is_single) {
                (false, true) => drop(sim.add(role, hosts[0].clone())),
                (true, true) => drop(sim.add_client_running(role, hosts[0].clone())),
                (false, false) => drop(sim.add_group(role, hosts.len(), next)),
                (true, false) => drop(sim.add_clients(role, hosts.len(), next)),
            }
        }
        schedule.begin(&mut sim, shared);
        Ok(Engine::from(sim))
    }))
}

/// Returns whether a fault of a scenario, or a kind that its nemesis lists, changes the answers of DNS.
fn tests_dns(scenario: &Scenario) -> bool {
    let of_names =
        [Kind::MissingNames, Kind::SlowLookups, Kind::UnansweredLookups, Kind::NewAddresses].map(Nemesis::of);
    let mut written = scenario.content.faults.iter().filter_map(|entry| entry.get_ref().kind());
    let listed = scenario.content.nemesis.iter().flat_map(|entry| &entry.get_ref().kinds).flatten();
    written.any(|kind| matches!(kind, FaultKind::Dns | FaultKind::Readdress))
        || listed.flat_map(|kind| &kind.get_ref().untargeted).any(|nemesis| of_names.contains(nemesis))
}

fn properties(scenario: &Scenario) -> Vec<Property<'static>> {
    let (nodes, mut no_program_fails) = (scenario.nodes(), checks::no_program_fails());
    if scenario.is_from_compose && scenario.is_idle_under_faults() {
        no_program_fails = no_program_fails.exercised_if(|_| Err(IDLE.to_string()));
    } else if scenario.is_from_compose && nodes.iter().all(|(_, node)| !node.client) {
        // Elsewhere, short programs may be the test itself.
        no_program_fails = no_program_fails.exercised_if(checks::some_program_runs);
    }

    let mut properties = vec![no_program_fails];
    properties.extend(readiness::no_dependency_fails(&nodes));
    properties.extend(harness::properties(scenario));
    for (role, node) in &nodes {
        let role = role.to_string();
        properties.extend(node.never_prints.clone().map(|text| never_prints(role.clone(), text)));
        properties.extend(node.prints.clone().map(|text| prints(role.clone(), text)));
        properties.extend(node.exit_status.map(|status| checks::ends_with_status(&role, status)));
    }
    properties.extend(recovery::properties(&nodes));
    properties
}

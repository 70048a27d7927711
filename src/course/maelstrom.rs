//! The model `maelstrom`: programs that speak Maelstrom's protocol. The tests of exercises and `netsplit maelstrom` use it.

use crate::executable::{check_platform, reads};
use crate::solution::check_compiled;
use anyhow::{Context, Result};
use netsplit::check::{Promise, Property};
use netsplit::checker::transactions::Isolation;
use netsplit::internal::viewer::Parameter;
use netsplit::simulation::time::span;
use netsplit::simulation::{Engine, Simulation, World};
use netsplit_host::internal::Deployment;
use netsplit_host::maelstrom::{Test, Window};
use netsplit_host::{Host, KERNEL, Packet};
use netsplit_scenario::internal::did_you_mean::unknown;
use netsplit_scenario::internal::executables::{Ending, Executables};
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::models::{AnyModel, MakeSimulation, ParameterValues, describe, values_of};
use netsplit_scenario::internal::trust::{Boundary, Resource};
use netsplit_scenario::parameters::Field;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

/// The name of the model.
pub const NAME: &str = "maelstrom";
/// The check of `max_message_rate`.
pub const NO_FLOOD: &str = "no node floods the network";
/// The check of `must_answer`.
const ANSWERS: &str = "nodes answer when they can";

pub struct Maelstrom;

/// The section `parameters`.
#[derive(Default)]
struct Parameters {
    test: Test,
    command: Vec<String>,
    /// The name of the level of isolation.
    consistency: Option<String>,
    must_answer: Vec<WindowEntry>,
}

/// An entry of `must_answer`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct WindowEntry {
    #[serde(with = "span")]
    from: Duration,
    #[serde(with = "span")]
    until: Duration,
    nodes: Vec<String>,
}

impl WindowEntry {
    /// Returns the window, or what is wrong with it.
    fn window(&self, test: &Test) -> Result<Window, String> {
        let known: Vec<String> = (0..test.nodes).map(|index| format!("n{index}")).collect();
        if let Some(name) = self.nodes.iter().find(|name| !known.contains(name)) {
            return Err(unknown("node", name, &known));
        }
        if self.nodes.is_empty() {
            return Err("expected at least one node".to_string());
        }
        if self.from >= self.until || self.until > test.time_limit {
            return Err("expected `from` before `until`, and `until` not after time_limit".to_string());
        }
        Ok(Window { from: self.from, until: self.until, nodes: self.nodes.clone() })
    }
}

impl Parameters {
    fn fields(&mut self) -> Vec<Field<'_>> {
        let Parameters { test, command, consistency, must_answer } = self;
        vec![
            Field::new("command", "the program that runs a node, and its arguments", command),
            Field::new("workload", "the requests that clients send", &mut test.workload),
            Field::new("nodes", "number of nodes", &mut test.nodes),
            Field::new("clients", "number of clients, which take the nodes in turn", &mut test.clients),
            Field::span("interval", "mean time between two requests of all clients", &mut test.interval),
            Field::span("time_limit", "when clients stop", &mut test.time_limit),
            Field::span("timeout", "how long a client waits for a reply", &mut test.time_out)
                .alias("time_out"),
            Field::new(
                "topology",
                "the topology that the workload `broadcast` sends to nodes",
                &mut test.topology,
            ),
            Field::new("consistency", "the isolation level of transactions", consistency),
            Field::new("availability", "fraction of requests that must succeed", &mut test.availability),
            Field::new("key_count", "number of keys in use at a time", &mut test.key_count),
            Field::new(
                "max_txn_length",
                "max number of operations in a transaction",
                &mut test.max_txn_length,
            ),
            Field::new("max_writes_per_key", "how many writes a key gets", &mut test.max_writes_per_key),
            Field::new(
                "max_message_rate",
                "max number of messages per node and second",
                &mut test.max_message_rate,
            ),
            Field::new("services", "whether nodes can ask lin-kv and other services", &mut test.services),
            Field::new("must_answer", "when nodes must answer: [{ from, until, nodes }]", must_answer),
            Field::span("lease", "how long a client holds the lock", &mut test.lease),
            Field::new("group_size", "number of nodes of a group of sharded-kv", &mut test.group_size),
            Field::span("moves_until", "when clients of sharded-kv stop moving keys", &mut test.moves_until),
            Field::new(
                "max_stored_bytes",
                "max size of the files with which a node can restart",
                &mut test.max_stored_bytes,
            ),
        ]
    }

    fn read(scenario: Option<&Scenario>) -> Result<Parameters> {
        let mut parameters = Parameters::default();
        let Some(scenario) = scenario else { return Ok(parameters) };
        scenario.read_parameters(parameters.fields())?;
        let wrong = |name: &str, problem: &str| Err(scenario.setting_error(&["parameters", name], problem));
        let Parameters { test, command, consistency, must_answer } = &mut parameters;
        if let Some(name) = consistency {
            let Some(isolation) = Isolation::ALL.into_iter().find(|isolation| isolation.name() == name)
            else {
                let known = Isolation::ALL.map(Isolation::name);
                return wrong("consistency", &unknown("consistency model", name, &known));
            };
            test.consistency = isolation;
        }
        if command.is_empty() {
            return wrong("command", "command: expected the program that runs a node, such as [\"./node\"]");
        }
        let at_least_one =
            [("nodes", test.nodes), ("clients", test.clients), ("group_size", test.group_size)];
        if let Some((name, _)) = at_least_one.into_iter().find(|(_, count)| !(1..=1000).contains(count)) {
            return wrong(name, &format!("{name}: expected 1 to 1000"));
        }
        let durations = [("interval", test.interval), ("timeout", test.time_out), ("lease", test.lease)];
        if let Some((name, _)) = durations.into_iter().find(|(_, span)| span.is_zero()) {
            return wrong(name, &format!("{name}: expected a duration above 0"));
        }
        match must_answer.iter().map(|entry| entry.window(test)).collect() {
            Ok(windows) => test.must_answer = windows,
            Err(problem) => return wrong("must_answer", &format!("must_answer: {problem}")),
        }
        Ok(parameters)
    }

    /// Returns the program of a node.
    fn host(&self, scenario: &Scenario) -> io::Result<Host> {
        let (program, arguments) = self.command.split_first().expect("there is a command");
        let host =
            self.test.program(&scenario.program(program))?.in_directory(&scenario.directory).args(arguments);
        let host = if scenario.content.grade.is_some() { host.abort_endless_loops() } else { host };
        let host = host.apart_from(scenario.boundary.iter().flat_map(Boundary::separate).collect());
        host.check().map(|()| host)
    }
}

impl AnyModel for Maelstrom {
    fn name(&self) -> &'static str {
        NAME
    }
    fn about(&self) -> &'static str {
        "programs that speak Maelstrom's protocol; see `netsplit guide course`"
    }
    fn parameters(&self, scenario: Option<&Scenario>) -> Result<Vec<Parameter>> {
        Ok(describe(Parameters::read(scenario)?.fields()))
    }
    fn values(&self, scenario: Option<&Scenario>) -> Result<ParameterValues> {
        Ok(values_of(&Parameters::read(scenario)?.fields()))
    }
    fn properties(&self, _: Option<&Scenario>) -> Vec<Property<'static>> {
        Test::default().properties()
    }
    fn promises(&self, scenario: Option<&Scenario>) -> Vec<Promise<'static>> {
        // Reading the simulation reports what is wrong.
        Parameters::read(scenario).unwrap_or_default().test.promises()
    }
    fn ending(&self, world: &World) -> Option<Ending> {
        /// The status of a process that has got `SIGKILL`.
        const KILLED: i32 = 137;

        world.each::<Host>().find_map(|host| match host.exit_status()? {
            _ if host.is_endless() => Some(Ending::Endless),
            KILLED => Some(Ending::Killed),
            _ => None,
        })
    }
    fn runs_programs(&self) -> bool {
        true
    }
    fn executables(&self, scenario: &Scenario) -> Option<Executables> {
        let command = Parameters::read(Some(scenario)).unwrap_or_default().command;
        let find = |path| Host::program(path).executable();
        Some(Executables::of(scenario, [&command[..]].into_iter(), KERNEL, find))
    }
    fn reads(&self, scenario: &Scenario) -> Result<BTreeSet<Resource>> {
        check_platform()?;
        let host = Parameters::read(Some(scenario))?.host(scenario);
        reads(&host.map_err(|error| scenario.setting_error(&["parameters", "command"], &error.to_string()))?)
    }
    fn why_not_shrink(&self, check: &str) -> Option<&'static str> {
        match check {
            NO_FLOOD => Some("each run with a flood of messages takes long"),
            ANSWERS => Some("with other faults than these, correct programs violate the check, too"),
            _ => None,
        }
    }
    fn check_saved(&self, scenario: &Scenario) -> Result<()> {
        check_compiled(&Parameters::read(Some(scenario))?.command)
    }
    fn simulation(&self, scenario: Option<&Scenario>) -> Result<MakeSimulation> {
        let scenario = scenario.context("only a scenario names a program")?;
        check_platform()?;
        let problem =
            "[requests] does not apply to programs: only the clients of models replay recorded requests";
        scenario.refuse(&["requests"], problem)?;
        let problem = "[[files]] applies only to [nodes]; name a file in `command` to copy it in";
        scenario.refuse(&["files"], problem)?;
        let parameters = Parameters::read(Some(scenario))?;
        let host = parameters
            .host(scenario)
            .map_err(|error| scenario.setting_error(&["parameters", "command"], &error.to_string()))?;
        scenario.refuse(&["topology", "nearest"], "nearest has no effect: each client has one node")?;
        let (test, setup) = (parameters.test, scenario.setup.clone());
        Ok(Box::new(move |seed| {
            let mut sim: Simulation<Packet> = setup.simulation(seed);
            test.add_to(&mut sim, &host);
            Ok(Engine::from(sim))
        }))
    }
}

//! Lists the events of each model for the manual, from runs of its scenarios.

use netsplit::internal::experiment::Trial;
use netsplit::observe::record::{Observer, Record, What, kind_of};
use netsplit::simulation::time::Time;
use netsplit::simulation::{NodeId, role_of};
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, shipped};
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::internal::runner::Runner;
use netsplit_scenario::internal::short_forms::of_model;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Settings for the messages that no scenario has.
const RARE: [(&str, &str); 5] = [
    ("two-phase-commit", "refusal_percent=50"),
    ("queue", "capacity=1"),
    ("raft", "spares=1"),
    ("raft", "reads=index"),
    ("raft", "transfer_interval=1s"),
];

/// The names that occur with each role and verb.
type Names = BTreeMap<(String, &'static str), BTreeSet<String>>;

#[derive(Default)]
struct Events(BTreeSet<(NodeId, &'static str, String)>);

impl Observer for Events {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Sent { address, message } => _ = self.0.insert((address.from, "sends", kind_of(message))),
            What::Fired { node, timer } => _ = self.0.insert((node, "fires", kind_of(timer))),
            _ => {}
        }
    }

    fn observe_write(&mut self, _: Time, node: NodeId, record: Option<&str>) {
        self.0.insert((node, "writes", record.unwrap_or("log").to_string()));
    }
}

fn add_events(names: &mut Names, mut runner: Runner) {
    runner.experiment.properties.clear();
    runner.experiment.promises.clear();
    let seeds = if runner.experiment.faults.nemesis.is_some() { 0..4 } else { 0..1 };
    for seed in seeds {
        let mut events = None;
        let trial = Trial { limit: Time::ZERO + netsplit::simulation::time::minutes(1), ..Trial::of(seed) };
        let run =
            runner.experiment.run(&trial, &mut |sim| events = Some(sim.observe(Events::default()))).unwrap();
        for (node, verb, name) in run.sim.observer(events.unwrap()).0.iter().filter(|it| !it.2.is_empty()) {
            let role = role_of(run.sim.world().name(*node));
            names.entry((role.to_string(), verb)).or_default().insert(name.clone());
        }
    }
}

/// Returns a table in Markdown for each model.
pub fn tables() -> BTreeMap<&'static str, String> {
    let models = netsplit_models::all();
    shipped::provide(models.scenarios());
    let mut scenarios =
        Vec::from_iter(shipped::names().iter().map(|name| Scenario::read(Path::new(name), &[])));
    scenarios.extend(models.iter().map(|model| of_model(model.name(), &[])));
    scenarios.extend(RARE.map(|(model, setting)| of_model(model, &[Setting::new("--set", setting)])));

    let mut all = BTreeMap::<_, Names>::new();
    for scenario in scenarios {
        let runner = Runner::new(&models, scenario.unwrap()).unwrap();
        add_events(all.entry(runner.model.name()).or_default(), runner);
    }
    all.into_iter().map(|(model, names)| (model, table(&names))).collect()
}

fn table(names: &Names) -> String {
    let mut table = "\n| role | sends | fires | writes |\n|---|---|---|---|\n".to_string();
    for role in BTreeSet::from_iter(names.keys().map(|(role, _)| role)) {
        let cells = ["sends", "fires", "writes"].map(|verb| {
            let names = names.get(&(role.clone(), verb)).into_iter().flatten();
            Vec::from_iter(names.map(|name| format!("`{name}`"))).join(", ")
        });
        table += &format!("| {role} | {} |\n", cells.join(" | "));
    }
    table
}

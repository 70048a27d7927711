//! The claims of the models, and the runs of their scenarios.

use netsplit::internal::experiment::{Reporting, Trial};
use netsplit::nemesis;
use netsplit::simulation::Engine;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::internal::runner::{Finished, Observe, Runner};
use netsplit_tests::sample;
use serde::Deserialize;
use std::collections::BTreeMap;
use toml::{Table, Value};

/// Names, each with its reason.
pub type Reasons = BTreeMap<String, String>;

/// The conditions under which a model is correct: the table `[MODEL]`, or `["MODEL/VARIANT"]` for each further variant.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Claim {
    /// The built-in scenario that the tests start from. Without one, they start from the defaults.
    scenario: Option<String>,
    /// Parameters that replace those of the scenario.
    parameters: Table,
    /// A nemesis that replaces that of the scenario.
    nemesis: Option<Value>,
    /// The kinds of `nemesis::all` that the model assumes away. `losses`, `duplicates` and `slow_links` also keep generated networks
    /// from losing, duplicating and long delays.
    #[serde(skip)]
    pub without: Vec<String>,
    /// The roles that generated `[[faults]]` spare.
    pub spared: Reasons,
    /// The parameters that keep their values, and the sections `network`, `storage` and `processing`.
    pub fixed: Reasons,
    /// The values of parameters that cannot be varied blindly.
    pub values: BTreeMap<String, Vec<Value>>,
    /// The kinds of messages that it can do without.
    pub dispensable: Reasons,
    /// The liveness checks whose precondition its scenario does not meet.
    pub unexercised: Reasons,
    #[serde(skip)]
    model: String,
}

impl Claim {
    pub fn scenario(&self) -> Table {
        let mut scenario = self.built_in();
        let parameters = scenario.entry("parameters").or_insert(Table::new().into());
        parameters.as_table_mut().expect("a table").extend(self.parameters.clone());
        scenario.extend(self.nemesis.clone().map(|nemesis| ("nemesis".to_string(), nemesis)));
        scenario
    }

    fn built_in(&self) -> Table {
        let Some(name) = &self.scenario else {
            return toml::toml! { model = (self.model.as_str())  duration = "10s" };
        };
        let mut scenarios = netsplit_models::all().scenarios().into_iter();
        let (_, text) =
            scenarios.find(|(file, _)| *file == format!("{name}.toml")).expect("a built-in scenario");

        let mut scenario: Table = text.parse().expect("valid TOML");
        scenario.retain(|key, _| !["description", "plots"].contains(&key));
        scenario
    }

    pub fn tolerates(&self, kind: &str) -> bool {
        self.without.iter().all(|other| other != kind)
    }

    /// Adds the name of its model, and the faults that the model declares.
    fn of_model(self, model: &str) -> Claim {
        let mut claim = Claim { model: model.to_string(), ..self };
        let runner = runner(&claim.scenario()).expect("a valid scenario");
        let tolerance = runner.experiment.faults.tolerance.expect("each built-in model declares its faults");
        claim.without = Vec::from_iter(&nemesis::all().kinds() - &tolerance.nemesis().kinds());
        claim
    }
}

/// Tests each selected model, or else a sample of `count` models, and fails with the errors of all.
pub fn each_model(count: usize, test: impl Fn(&str, &Claim) -> Result<(), String>) {
    let mut claims: BTreeMap<String, Claim> = BTreeMap::new();
    for family in
        std::fs::read_dir(env!("CARGO_MANIFEST_DIR")).expect("the directory of the models").flatten()
    {
        let path = family.path().join("tests/claims.toml");
        if let Ok(text) = std::fs::read_to_string(&path) {
            claims.append(&mut toml::from_str(&text).unwrap_or_else(|error| panic!("{path:?}: {error}")));
        }
    }

    let selected = match std::env::var("NETSPLIT_MODELS") {
        Ok(list) => list.split(',').map(str::to_string).collect(),
        Err(_) => sample(count, netsplit_models::all().iter().map(|model| model.name().to_string())),
    };
    let mut errors = Vec::new();
    for model in selected {
        assert!(claims.contains_key(&model), "no claims.toml has [{model}]");
        for (name, claim) in claims.extract_if(.., |name, _| name.split('/').next() == Some(&model)) {
            if let Err(error) = test(&model, &claim.of_model(&model)) {
                errors.push(format!("==== {name}: {error}"));
            }
        }
    }
    assert!(errors.is_empty(), "\n{}", errors.join("\n"));
}

pub fn from_environment(name: &str, default: u32) -> u32 {
    std::env::var(name)
        .map_or(default, |text| text.parse().unwrap_or_else(|_| panic!("{name}: expected a number")))
}

pub fn runner(scenario: &Table) -> Result<Runner, String> {
    let no_matrix = |_: &str| unreachable!("no claim has a matrix of delays");
    let scenario = Scenario::parse("scenario".into(), String::new(), scenario.to_string(), &[], no_matrix);
    scenario.and_then(|it| Runner::new(&netsplit_models::all(), it)).map_err(|error| format!("{error:#}"))
}

pub fn run(runner: &Runner, seed: u64, change: &dyn Fn(&mut Engine)) -> Finished {
    let reporting = Reporting { is_wanted: &|_| false, ..Reporting::AT_END };
    runner.run_with(&Trial::of(seed), &Observe::METRICS, reporting, change).expect("the scenario is valid")
}

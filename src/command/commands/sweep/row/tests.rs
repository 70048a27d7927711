//! The help of a parameter is only for readers.

use crate::commands::sweep::plot::plot;
use crate::{Arguments, Command, Exit};
use anyhow::Result;
use clap::Parser;
use netsplit::check::{Promise, Property};
use netsplit::internal::viewer::Parameter;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::models::{AnyModel, MakeSimulation, ParameterValues, Registry};
use netsplit_scenario::parameters::Zero;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::{env, fs, process};

type Reword = fn(&str) -> String;

/// A model with other help texts.
struct Reworded {
    model: Arc<dyn AnyModel>,
    reword: Reword,
}

impl AnyModel for Reworded {
    fn name(&self) -> &'static str {
        self.model.name()
    }

    fn about(&self) -> &'static str {
        self.model.about()
    }

    fn parameters(&self, scenario: Option<&Scenario>) -> Result<Vec<Parameter>> {
        let mut parameters = self.model.parameters(scenario)?;
        for parameter in &mut parameters {
            parameter.help = (self.reword)(&parameter.help);
        }
        Ok(parameters)
    }

    fn values(&self, scenario: Option<&Scenario>) -> Result<ParameterValues> {
        self.model.values(scenario)
    }

    fn zero_of(&self, key: &str) -> Option<Zero> {
        self.model.zero_of(key)
    }

    fn simulation(&self, scenario: Option<&Scenario>) -> Result<MakeSimulation> {
        self.model.simulation(scenario)
    }

    fn properties(&self, scenario: Option<&Scenario>) -> Vec<Property<'static>> {
        self.model.properties(scenario)
    }

    fn promises(&self, scenario: Option<&Scenario>) -> Vec<Promise<'static>> {
        self.model.promises(scenario)
    }
}

/// Plots a model with reworded help, and returns its figures and tables by the names of their files.
fn figures(model: &str, vary: &str, reword: Reword) -> BTreeMap<String, String> {
    let original = netsplit_models::all().find(model).unwrap().clone();
    let models = Models::default().with_any(Arc::new(Reworded { model: original, reword }));

    let directory = env::temp_dir().join(format!("netsplit-reworded-{}", process::id()));
    let line = format!("netsplit plot {model} --vary {vary} --seeds 1 --duration 1s --plot y=mean --out");
    let arguments = Arguments::parse_from(line.split(' ').chain(directory.to_str()));
    let Some(Command::Plot(options)) = arguments.command else { unreachable!() };
    assert!(matches!(plot(&models, options.apply()).unwrap(), Exit::Success));

    let mut files = BTreeMap::new();
    for entry in fs::read_dir(&directory).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        if name.ends_with(".svg") || name.ends_with(".csv") {
            let text = fs::read_to_string(directory.join(&name)).unwrap();
            files.insert(name, text);
        }
    }
    fs::remove_dir_all(directory).unwrap();
    files
}

#[test]
fn rewording_every_help_changes_no_number_and_no_figure() {
    for (model, vary, label) in [
        ("mm1", "capacity=0,1,3", Some(">no limit<")),
        ("calls", "hedging_delay=0s,20ms,50ms", Some(">no hedging<")),
        ("dynamo", "client.operations=0,5,10", Some(">no limit<")),
        ("dynamo", "coordinators=0,1,2", None),
    ] {
        let original = figures(model, vary, str::to_string);
        assert!(original.len() >= 2, "{model} {vary}: {:?}", original.keys());
        if let Some(label) = label {
            assert!(original.values().any(|text| text.contains(label)), "{model} {vary}");
        }

        let misleading = figures(model, vary, |_| "something else; 0: never".to_string());
        assert!(misleading == original, "{model} {vary}");
    }
}

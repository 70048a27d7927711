//! The pages of `netsplit lab`, on which readers change the parameters of a scenario and run it again.

use super::Page;
use super::json::Json;

/// A page with controls for its scenario.
#[derive(Clone, Debug, Default)]
pub struct LabPage {
    /// The runs with which it opens.
    pub page: Page,
    /// Without any, the runs cannot be changed.
    pub parameters: Vec<Parameter>,
    /// The simulator, if the page runs it in the browser. Otherwise it asks the server.
    pub simulator: Option<Simulator>,
}

/// A parameter that the reader of a page can change.
#[derive(Clone, Debug, Default)]
pub struct Parameter {
    /// The name, as in `--set NAME=VALUE`.
    pub name: String,
    /// The value, in the syntax of a scenario.
    pub value: String,
    /// A description in one line.
    pub help: String,
    /// The values to choose from, in the same syntax. Empty if there are too many.
    pub choices: Vec<String>,
}

/// The simulator as WebAssembly.
#[derive(Clone, Debug, Default)]
pub struct Simulator {
    /// The address of the file, relative to the page.
    pub url: String,
    /// The fields that a page sends with each change: they name the scenario.
    pub fields: Vec<(&'static str, String)>,
}

impl LabPage {
    /// Returns the page as an HTML document.
    pub fn to_html(&self) -> String {
        if self.parameters.is_empty() {
            return self.page.to_html();
        }
        self.page.to_html_with(&|json| self.write_controls(json))
    }

    fn write_controls(&self, json: &mut Json) {
        json.object(&[
            ("parameters", &|json| json.list(&self.parameters, write_parameter)),
            ("engine", &|json| match &self.simulator {
                Some(simulator) => write_simulator(json, simulator),
                None => json.plain("null"),
            }),
        ]);
    }
}

fn write_parameter(json: &mut Json, parameter: &Parameter) {
    json.object(&[
        ("name", &|json| json.text(&parameter.name)),
        ("value", &|json| json.text(&parameter.value)),
        ("help", &|json| json.text(&parameter.help)),
        ("choices", &|json| json.list(&parameter.choices, |json, choice| json.text(choice))),
    ]);
}

fn write_simulator(json: &mut Json, simulator: &Simulator) {
    json.object(&[
        ("url", &|json| json.text(&simulator.url)),
        ("fields", &|json| json.texts(simulator.fields.clone())),
    ]);
}

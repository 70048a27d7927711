//! `netsplit template`: prints a scenario to start from.

use crate::Exit;
use crate::system::terminal::say;
use anyhow::Result;
use netsplit::page::Parameter;
use netsplit_scenario::file::{TEMPLATE, read_text, shipped};
use netsplit_scenario::models::{AnyModel, Models};
use std::path::Path;

/// The max number of parameters in the template of a model.
const MAX_PARAMETERS: usize = 9;
/// The width of a setting before its comment. Parameters that need more are left out.
const WIDTH: usize = 36;

pub(crate) fn template(models: &Models, name: Option<&Path>) -> Result<Exit> {
    // Models come before files: in `template paxos > paxos.toml`, the shell has already created the file.
    let model = name.and_then(|name| models.find(name.to_str()?));
    let text = match (model, name) {
        (Some(model), _) => of_model(&**model)?,
        (None, Some(name)) => read_text(&shipped::resolve(name)?, "the scenario")?,
        (None, None) => TEMPLATE.to_string(),
    };
    say(text.trim_end());
    Ok(Exit::Success)
}

fn of_model(model: &dyn AnyModel) -> Result<String> {
    // These have no nodes by default.
    match model.name() {
        "programs" => return Ok(include_str!("programs.toml").to_string()),
        "maelstrom" => return Ok(include_str!("maelstrom.toml").to_string()),
        _ => {}
    }

    let line = |Parameter { name, value, help, .. }: Parameter| {
        let setting = format!("{name} = {value}");
        (!value.is_empty() && setting.len() <= WIDTH).then(|| format!("{setting:WIDTH$} # {help}\n"))
    };
    let parameters: String =
        model.parameters(None)?.into_iter().filter_map(line).take(MAX_PARAMETERS).collect();
    let sim = model.simulation(None)?(0).ok();
    let node = sim.as_ref().and_then(|sim| Some(sim.world().name(sim.world().ids().next()?)));

    Ok(format!(
        include_str!("model.txt"),
        name = model.name(),
        about = model.about(),
        parameters = parameters,
        node = node.unwrap_or("NODE"),
    ))
}

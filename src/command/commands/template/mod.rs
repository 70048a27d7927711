//! `netsplit template`: prints a scenario to start from.

use crate::Exit;
use crate::consent::Consent;
use crate::resolve::{Named, resolve};
use crate::results::lessons::Lesson;
use crate::system::terminal::say;
use anyhow::{Context, Result};
use netsplit::internal::viewer::Parameter;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::{TEMPLATE, read_text, shipped};
use netsplit_scenario::internal::following::{default_parameters, following_parameters};
use netsplit_scenario::internal::models::{AnyModel, Registry};
use std::path::Path;

/// The max number of parameters in the template of a model.
const MAX_PARAMETERS: usize = 8;
/// The width of a setting before its comment. Parameters that need more are left out.
const WIDTH: usize = 36;

pub(crate) fn template(models: &Models, name: Option<&Path>, consent: &Consent) -> Result<Exit> {
    let text = name.map(|name| text_of(models, name, consent)).transpose()?;
    say(text.as_deref().unwrap_or(TEMPLATE).trim_end());
    Ok(Exit::Success)
}

fn text_of(models: &Models, name: &Path, consent: &Consent) -> Result<String> {
    let text = match resolve(models, name)? {
        Named::Model(model) => return of_model(&**models.find(model).expect("the name is that of a model")),
        Named::Failure(file) => consent.scenario_text(models, &file)?,
        Named::Scenario(file) => read_text(&file, "the scenario")?,
    };
    if !text.is_empty() {
        return Ok(text);
    }

    // In `template paxos > paxos.toml`, the shell has already created a file that hides the name.
    let name = name.to_string_lossy();
    let built_in =
        |name: &str| shipped::text(&Path::new(shipped::DIRECTORY).join(name).with_extension("toml"));
    let text = match (built_in(&name), models.find(&name)) {
        (Some(text), _) => Some(text),
        (None, Some(model)) => return of_model(&**model),
        (None, None) => Lesson::find(models, &name).and_then(|lesson| built_in(lesson.main_scenario()?)),
    };
    text.map(str::to_string).with_context(|| format!("{name}: the scenario is empty"))
}

fn of_model(model: &dyn AnyModel) -> Result<String> {
    // These have no nodes by default.
    match model.name() {
        "programs" => return Ok(include_str!("programs.toml").to_string()),
        "maelstrom" => return Ok(include_str!("maelstrom.toml").to_string()),
        _ => {}
    }

    // A timer that the file sets would no longer follow the delay.
    let following = following_parameters(model)?;
    let line = |Parameter { name, value, help, .. }: Parameter| {
        let comment = if following.contains(&name.as_str()) { "#" } else { "" };
        let setting = format!("{comment}{name} = {value}");
        (!value.is_empty() && setting.len() <= WIDTH).then(|| format!("{setting:WIDTH$} # {help}\n"))
    };
    let parameters: String =
        default_parameters(model)?.into_iter().filter_map(line).take(MAX_PARAMETERS).collect();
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

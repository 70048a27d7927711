//! The command for the playground, whose worker gives it arguments and files through WASI.

use crate::Arguments;
use crate::consent::Consent;
use crate::results::change::controls;
use crate::rules::Rules;
use crate::settings::Settings;
use crate::source::Source;
use crate::system::no_terminal::{ON_PROGRESS, ON_ROUND};
use anyhow::{Context, Result, bail};
use clap::{CommandFactory, FromArgMatches};
use netsplit::internal::viewer::Parameter;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, shipped};
use netsplit_scenario::internal::models::Registry;
use serde_json::json;
use std::path::PathBuf;
use std::process::ExitCode;

/// Runs the command line, and returns its exit status. `on_progress` gets the number of finished runs, and that of all or else 0.
/// `on_round` gets the name and the SVG of each figure after a round of `plot` that is not its last.
pub fn main(models: Models, on_progress: fn(u64, u64), on_round: fn(&str, &str)) -> u8 {
    _ = ON_ROUND.set(on_round);
    _ = ON_PROGRESS.set(on_progress);
    let exit = crate::main(models);
    (0..=u8::MAX).find(|status| ExitCode::from(*status) == exit).unwrap_or(u8::MAX)
}

/// Returns the scenario of the command line and its parameters, as JSON.
///
/// # Errors
/// If the command line names no valid scenario.
pub fn parameters(models: &Models) -> Result<String> {
    shipped::provide(models.scenarios());
    let matches = Arguments::command().try_get_matches()?;
    let Some(("plot" | "run" | "sweep", flags)) = matches.subcommand() else {
        bail!("expected plot, run or sweep");
    };
    let name = flags.try_get_one::<PathBuf>("scenario")?.context("expected a scenario")?;

    let settings = Setting::all(&Settings::from_arg_matches(flags)?.0);
    let source = Source::open(models, name, &Consent::default())?;
    let scenario = source.read(models, &settings, Rules::FollowingTimers, false)?;

    let model = models.of(&scenario)?;
    let all = controls(&*model, &scenario)?.into_iter().chain(times_of_faults(&scenario));
    let parameters = Vec::from_iter(all.map(as_json));
    Ok(json!({"scenario": name, "model": model.name(), "about": model.about(), "parameters": parameters})
        .to_string())
}

fn as_json(Parameter { name, value, help, choices }: Parameter) -> serde_json::Value {
    json!({"name": name, "value": value, "help": help, "choices": choices})
}

fn times_of_faults(scenario: &Scenario) -> Vec<Parameter> {
    let mut times = Vec::new();
    for (index, fault) in scenario.content.faults.iter().enumerate() {
        let kind = fault.get_ref().counted_as().unwrap_or("fault".to_string());
        for (key, help) in
            [("at", format!("when the {kind} begins")), ("for", format!("how long the {kind} lasts"))]
        {
            let Some(value) = scenario.text.written(&["faults", &index.to_string(), key]) else { continue };
            let name = format!("faults.{index}.{key}");
            times.push(Parameter { name, value, help, choices: Vec::new() });
        }
    }
    times
}

//! Checks a line as its command would before the first run. It asks nothing, writes nothing, and starts no program.

use super::is_among;
use super::line::{Argument, Guess, Line};
use crate::arguments::{PlotOptions, ScenarioArguments};
use crate::commands::sweep::plan::Plan;
use crate::commands::{history, list, zoo};
use crate::consent::Consent;
use crate::resolve::{self, Named, of_model, resolve};
use crate::results::lessons::Lesson;
use crate::results::manual;
use crate::results::trace::TraceOptions;
use crate::settings::Settings;
use anyhow::{Result, ensure};
use clap::{ArgMatches, FromArgMatches};
use netsplit::page::Parameter;
use netsplit_scenario::Models;
use netsplit_scenario::file::overrides::{ADD_FAULT, Setting};
use netsplit_scenario::file::{Scenario, shipped};
use netsplit_scenario::runner::{Runner, names, optional_promises, or_aborted};
use std::path::Path;

impl Line<'_> {
    pub(super) fn check(&self) -> Result<()> {
        check(self.models, self.parser, &self.words())
    }

    pub(super) fn accepts(&self, argument: &Argument) -> bool {
        self.with(Guess::of(argument.clone())).check().is_ok()
    }
}

/// Fails if the command would refuse these words.
pub(super) fn check(models: &Models, parser: &clap::Command, words: &[String]) -> Result<()> {
    let matches = match parser.clone().try_get_matches_from(words) {
        Err(help) if !help.use_stderr() => return Ok(()),
        matches => matches?,
    };
    let Some((command, matches)) = matches.subcommand() else { return Ok(()) };
    let positionals = parser.find_subcommand(command).into_iter().flat_map(clap::Command::get_positionals);
    let inputs = positionals.filter(|it| !it.is_last_set()).flat_map(|it| raw(matches, it.get_id().as_str()));
    let inputs = Vec::from_iter(inputs);

    for input in &inputs {
        let is_lesson = || Lesson::find(models, input).is_some();
        let exists = match command {
            "guide" => manual::topic(models, input).is_some(),
            "list" => list::is_heading(input) || is_lesson() || is_scenario(models, input),
            "lab" => is_lesson() || is_scenario(models, input),
            "zoo" => zoo::chosen(models, std::slice::from_ref(input)).is_ok(),
            "history" | "grade" | "merge" => Path::new(input).exists(),
            _ => is_scenario(models, input),
        };
        ensure!(exists, "`{command}` does not find {input}");
    }

    if is_among("run replay", command) {
        TraceOptions::from_arg_matches(matches)?.check()?;
    }
    let has_directory = command == "merge" || !raw(matches, "out").is_empty();
    ensure!(has_directory || raw(matches, "plot").is_empty(), "--plot needs --out DIR");
    match command {
        "history" => history::Options::from_arg_matches(matches)?.check_names(),
        _ if Line::new(models, parser, command).flag("set").is_none() => Ok(()),
        _ => or_aborted(|| check_settings(models, command, &inputs, matches)),
    }
}

fn check_settings(models: &Models, command: &str, inputs: &[String], matches: &ArgMatches) -> Result<()> {
    let mut settings = settings(matches)?;
    if inputs.is_empty() || inputs.iter().any(|input| plain_scenario(models, input, &[]).is_none()) {
        let is_failure = |input: &String| matches!(resolve(models, Path::new(input)), Ok(Named::Failure(_)));
        let is_fixed = is_among("replay shrink explain", command) && inputs.iter().any(is_failure);
        ensure!(!is_fixed || settings.is_empty(), "a failure file has its own settings");

        // These keys have the same form in all scenarios.
        let common = ["network.", "nemesis.", "duration=", ADD_FAULT];
        settings.retain(|setting| common.iter().any(|start| setting.starts_with(start)));
        return of_model("any", &Setting::all(&settings)).map(drop);
    }

    let varied = raw(matches, "vary");
    ensure!(
        !settings.iter().chain(&varied).any(|setting| adds_programs(models, setting)),
        "programs need a scenario file"
    );
    if command == "sweep" {
        let plots = PlotOptions::from_arg_matches(matches)?;
        return Plan::from_arg_matches(matches)?.rows(models, false, &plots).map(drop);
    }
    for input in inputs {
        let mut scenario =
            resolve::read(models, Path::new(input), &Setting::all(&settings), &Consent::default())?;
        if command == "run" {
            scenario = PlotOptions::from_arg_matches(matches)?.apply(scenario)?;
            scenario.plots.check(None)?;
        }
        Runner::new(models, scenario)?;
    }
    Ok(())
}

fn adds_programs(models: &Models, setting: &str) -> bool {
    let (key, value) = setting.split_once('=').unwrap_or_default();
    key.trim().starts_with("nodes.")
        || key.trim() == "compose"
        || key.trim() == "model"
            && models.iter().any(|model| model.runs_programs() && value.contains(model.name()))
}

/// Returns the values of an argument as they were typed, or none if the command does not have it.
fn raw(matches: &ArgMatches, id: &str) -> Vec<String> {
    let values = matches.try_get_raw(id).ok().flatten().into_iter().flatten();
    values.map(|value| value.to_string_lossy().into_owned()).collect()
}

fn settings(matches: &ArgMatches) -> Result<Vec<String>> {
    let has_short_flags =
        ["loss", "delay", "fault", "nemesis", "duration"].iter().any(|id| !raw(matches, id).is_empty());
    Ok(if has_short_flags { Settings::from_arg_matches(matches)?.0 } else { raw(matches, "set") })
}

fn matches_of(line: &Line<'_>) -> Option<ArgMatches> {
    Some(line.parser.clone().try_get_matches_from(line.words()).ok()?.remove_subcommand()?.1)
}

/// Returns whether a word is the name of a model, a subject, a built-in scenario or a file.
pub(super) fn is_scenario(models: &Models, word: &str) -> bool {
    match resolve(models, Path::new(word)) {
        Ok(Named::Scenario(file)) => file.exists() && !file.is_dir() || shipped::text(&file).is_some(),
        named => named.is_ok(),
    }
}

/// Reads a scenario, unless preparing it could ask, wait or start a program.
fn plain_scenario(models: &Models, name: &str, settings: &[Setting]) -> Option<Scenario> {
    let scenario = match resolve(models, Path::new(name)).ok()? {
        Named::Model(model) => of_model(model, settings),
        Named::Scenario(file) if file.extension()? == "toml" && (file.is_file() || !file.exists()) => {
            Scenario::read(&file, settings)
        }
        _ => return None,
    };
    scenario.ok().filter(|scenario| models.of(scenario).is_ok_and(|model| !model.runs_programs()))
}

fn scenario(line: &Line<'_>) -> Option<Scenario> {
    line.flag("set")?;
    let settings = Setting::all(&settings(&matches_of(line)?).ok()?);
    plain_scenario(line.models, line.arguments.iter().find_map(Argument::word)?, &settings)
}

pub(super) fn runner(line: &Line<'_>) -> Option<Runner> {
    Runner::new(line.models, scenario(line)?).ok()
}

pub(super) fn model_name(line: &Line<'_>) -> Option<&'static str> {
    Some(line.models.of(&scenario(line)?).ok()?.name())
}

pub(super) fn parameters(line: &Line<'_>) -> Vec<Parameter> {
    scenario(line).and_then(|it| line.models.of(&it).ok()?.parameters(None).ok()).unwrap_or_default()
}

/// Returns the only check of the model whose name has this word, with any ending: `linearizability` finds `linearizable`.
pub(super) fn check_named(line: &Line<'_>, word: &str) -> Option<String> {
    const STEM: usize = 8;
    let model = line.models.of(&scenario(line)?).ok()?;
    let all =
        [names(&model.properties(None), &model.promises(None)), names(&[], &optional_promises(&*model))];

    let stem = String::from_iter(word.chars().take(STEM));
    let found = all.into_iter().flatten().map(|(name, _)| name).filter(|name| name.contains(&stem));
    let mut found = std::collections::BTreeSet::from_iter(found);
    found.pop_first().filter(|_| found.is_empty())
}

/// Returns whether the line asks to shrink a seed that passes.
pub(super) fn has_nothing_to_shrink(line: &Line<'_>) -> bool {
    let passes = |matches: ArgMatches| {
        let input = ScenarioArguments::from_arg_matches(&matches);
        input.is_ok_and(|input| input.failure_of_seed(line.models, matches.get_one("seed").copied()).is_err())
    };
    line.command == "shrink" && scenario(line).is_some() && matches_of(line).is_some_and(passes)
}

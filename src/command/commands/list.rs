//! `netsplit list`: the models and scenarios by subject, and the details of each.

use crate::Exit;
use crate::results::failure::replay_line;
use crate::results::lessons::Lesson;
use crate::system::paths_in;
use crate::system::terminal::{quoted_path, say, say_wrapped};
use anyhow::{Result, bail};
use netsplit::internal::viewer::Parameter;
use netsplit_scenario::Models;
use netsplit_scenario::internal::did_you_mean::unknown;
use netsplit_scenario::internal::failure::file::{FailureFile, SavedViolation, is_failure};
use netsplit_scenario::internal::file::{Scenario, shipped};
use netsplit_scenario::internal::following::default_parameters;
use netsplit_scenario::internal::models::{AnyModel, Registry};
use netsplit_scenario::internal::runner::{names, optional_promises};
use std::io;
use std::path::{Path, PathBuf};

/// The arguments of `netsplit list`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// A model, a scenario, a lesson or a failure file to show in detail, or `zoo` for the known bugs
    name: Option<String>,
    /// Show all models and scenarios in detail
    #[arg(long, conflicts_with = "name")]
    all: bool,
    /// Show the scenarios of this directory instead of the built-in ones
    #[arg(long, value_name = "DIR")]
    scenarios: Option<PathBuf>,
}

/// A scenario file, which may be invalid.
struct Listed {
    name: String,
    scenario: Result<Scenario>,
}

impl Listed {
    fn model(&self) -> &str {
        self.scenario.as_ref().map_or("", |scenario| scenario.content.model.get_ref())
    }
}

pub(crate) fn list(models: &Models, options: &Options) -> Result<Exit> {
    let directory = options.scenarios.as_deref().unwrap_or(Path::new(shipped::DIRECTORY));
    let files = match scenario_files(directory) {
        Err(error) if options.scenarios.is_some() => bail!("--scenarios {}: {error}", directory.display()),
        files => files.unwrap_or_default(),
    };
    let read =
        |file: &PathBuf| Listed { name: file.display().to_string(), scenario: Scenario::read(file, &[]) };
    let all: Vec<Listed> = files.iter().map(read).collect();
    let say_scenarios = |is_wanted: &dyn Fn(&Listed) -> bool| {
        all.iter().filter(|listed| is_wanted(listed)).for_each(|listed| say_scenario(models, listed));
    };
    let Some(name) = options.name.as_ref().filter(|name| !is_heading(name)) else {
        if options.all {
            say("Models");
            models.iter().try_for_each(say_model)?;
            say("\nScenarios");
        } else if options.scenarios.is_some() {
            let none = if all.is_empty() { ": none" } else { "" };
            say(&format!("Scenarios in {}{none}", directory.display()));
        } else {
            say_overview(models, &all);
            return Ok(Exit::Success);
        }
        say_scenarios(&|_| true);
        return Ok(Exit::Success);
    };
    if let Some(model) = models.find(name).map(|model| &**model) {
        say_model(model)?;
        say_scenarios(&|listed| listed.model() == model.name());
    } else if is_failure(Path::new(name)) {
        say_failure(name)?;
    } else if let Some(file) =
        shipped::find(Path::new(name)).filter(|file| file.is_file() || shipped::text(file).is_some())
    {
        say_scenario(models, &Listed { name: name.clone(), ..read(&file) });
        let name = quoted_path(name);
        say(&format!("\n`netsplit template {name}` prints it, and `netsplit run {name}` runs it."));
    } else if name == "zoo" {
        say_bugs(models);
    } else if let Some(lesson) = Lesson::find(models, name) {
        say(&format!("{}\n`netsplit lab {}` opens this {}.", lesson.title(), lesson.name(), lesson.kind()));
        say_scenarios(&|listed| lesson.uses(&listed.name));
    } else {
        let known = models.iter().map(|model| model.name()).chain(all.iter().map(|listed| &*listed.name));
        bail!(
            "{}\n`netsplit list --all` shows all",
            unknown("model or scenario", name, &known.collect::<Vec<_>>())
        );
    }
    Ok(Exit::Success)
}

/// Returns whether a word names a part of the overview, as in `netsplit list models`.
fn is_heading(word: &str) -> bool {
    ["models", "protocols", "scenarios", "subjects", "lessons"].contains(&word)
}

fn say_bugs(models: &Models) {
    for bug in models.zoo() {
        say(&format!("  zoo/{}\n      {}", bug.name, bug.source));
    }
    say(
        "\n`netsplit sweep zoo/NAME` finds a bug and shows its cause. `netsplit guide zoo` explains the zoo.",
    );
}

fn say_failure(name: &str) -> Result<()> {
    let file = FailureFile::read(Path::new(name))?;
    say(&format!("\n  {name}  (failure of {}, seed {})", file.scenario, file.seed));
    if let Some(SavedViolation { when, check, reason, .. }) = file.violation() {
        say(&format!("      violated {when}: {check} ({reason})"));
    }
    say(&format!(
        "\n`{}` runs it, and `netsplit template` with the file prints its scenario.",
        replay_line(name)
    ));
    Ok(())
}

/// Prints the names of the models and scenarios of each topic, with the lesson that introduces it.
fn say_overview(models: &Models, all: &[Listed]) {
    let names: Vec<&str> = models.iter().map(AnyModel::name).collect();
    for names in names.chunk_by(|one, other| models.topic_of(one) == models.topic_of(other)) {
        let scenarios =
            all.iter().filter(|listed| names.contains(&listed.model())).map(|listed| &*listed.name);
        let scenarios: Vec<&str> = scenarios.filter(|name| !name.ends_with("_nemesis")).collect();
        let lesson = Lesson::all(models)
            .find(|it| it.subject().is_some() && scenarios.iter().any(|name| it.uses(name)));
        let lesson = lesson.map(|lesson| format!(" (start with `netsplit lab {}`)", lesson.name()));
        let topic = models.topic_of(names[0]).map_or("Models", |(_, topic)| topic);
        say(&format!("{topic}{}", lesson.unwrap_or_default()));
        say_wrapped("  models     ", ",", names);
        say_wrapped("  scenarios  ", ",", &scenarios);
    }
    all.iter()
        .filter(|listed| models.find(listed.model()).is_none())
        .for_each(|listed| say_scenario(models, listed));
    say("\n`netsplit list NAME` shows parameters, checks, and more scenarios with random faults.");
    say("`netsplit run SCENARIO --out out` runs a scenario. `netsplit list --all` shows everything.");
}

fn say_model(model: &dyn AnyModel) -> Result<()> {
    say(&format!("\n  {}  {}", model.name(), model.about()));
    for Parameter { name, value, help, choices } in default_parameters(model)? {
        match value.len() {
            ..=12 => say(&format!("      {name:<22} {value:<12} {help}")),
            _ => say(&format!("      {name:<22} {value}\n      {:<35} {help}", "")),
        }
        // The values of a boolean have no quotes, and need no list.
        let named = Vec::from_iter(choices.iter().filter_map(|it| it.strip_prefix('"')?.strip_suffix('"')));
        if !named.iter().all(|choice| help.contains(choice)) {
            say_wrapped(&format!("      {:<35} values: ", ""), ",", &named);
        }
    }
    if let Some(sim) = model.simulation(None).ok().and_then(|make| make(0).ok()) {
        let nodes: Vec<&str> = sim.world().ids().map(|id| sim.world().name(id)).collect();
        say_wrapped("      nodes    ", ",", &nodes);
    }
    for (target, _) in model.targets(None) {
        say(&format!("      target   @{target}"));
    }

    if let Some(tolerance) = model.tolerance(None) {
        say("      faults   tolerates those of the nemesis `all`, except for what it assumes");
        tolerance.assumptions().iter().for_each(|assumption| say(&format!("      assumes  {assumption}")));
    }

    let checks = names(&model.properties(None), &model.promises(None));
    for (name, when) in &checks {
        say(&format!("      check    {when}: {name}"));
    }
    for (name, when) in names(&[], &optional_promises(model)).iter().filter(|it| !checks.contains(it)) {
        say(&format!("      check    {when}: {name} (only if `checks` names it)"));
    }
    Ok(())
}

fn say_scenario(models: &Models, listed @ Listed { name, scenario }: &Listed) {
    match scenario {
        Ok(scenario) => {
            say(&format!("\n  {name}  (scenario of {})\n      {}", listed.model(), scenario.title()))
        }
        Err(error) => say(&format!("\n  {name}\n      error: {error:#}")),
    }
    for lesson in Lesson::all(models).filter(|lesson| lesson.uses(name)) {
        say(&format!("      {:<8} netsplit lab {}: {}", lesson.kind(), lesson.name(), lesson.title()));
    }
}

/// Returns the scenario files of a directory, in alphabetical order. If the default directory has none, these are the scenarios inside
/// the command.
pub(crate) fn scenario_files(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = paths_in(directory, &["toml"]);
    if let Ok(files) = &mut files {
        files.retain(|path| path.is_file());
    }

    let inside = shipped::names();
    let has_none = files.as_ref().map_or(true, Vec::is_empty);
    if has_none && directory == Path::new(shipped::DIRECTORY) && !inside.is_empty() {
        return Ok(inside);
    }
    files
}

//! Arguments that several commands share.

use crate::consent::Consent;
use crate::resolve::{Named, resolve};
use crate::results::failure::watch_seed;
use crate::rules::Rules;
use crate::settings::{Settings, contradiction, flag, warn_of_overridden, warn_of_parameters};
use crate::source::{Source, Sources};
use crate::system::memory;
use crate::system::progress::preparing;
use crate::system::terminal::{program, quoted, quoted_path};
use anyhow::{Context, Result, bail, ensure};
use netsplit::check::shrink::Options as Search;
use netsplit::internal::Budgets;
use netsplit_scenario::Models;
use netsplit_scenario::internal::failure::Saved;
use netsplit_scenario::internal::file::overrides::{SHORT_KEYS, Setting};
use netsplit_scenario::internal::file::{Scenario, read_text};
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::internal::runner::{Observe, Runner};
use netsplit_scenario::internal::short_forms::with_short_keys_as_written;
use netsplit_scenario::internal::stored::StoredScenario;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

/// A scenario and changes to it.
#[derive(Clone, clap::Args)]
pub(crate) struct ScenarioArguments {
    /// A model (paxos), a subject (2pc, cap) or a scenario of `netsplit list`; or a scenario, compose or failure file
    pub(crate) scenario: PathBuf,
    #[command(flatten)]
    pub(crate) set: Settings,
    #[command(flatten)]
    pub(crate) consent: Consent,
    /// The keys and values of `--vary` in a row of a sweep.
    #[arg(skip)]
    pub(crate) varied: Vec<(String, String)>,
    /// Whether they come from a saved sweep, which must open even if a table is refused today.
    #[arg(skip)]
    pub(crate) is_saved: bool,
    #[arg(skip = Rules::FollowingTimers)]
    pub(crate) rules: Rules,
    /// The scenario that a saved sweep contains, which takes the place of the named one.
    #[arg(skip)]
    pub(crate) stored: Option<Arc<StoredScenario>>,
    /// The further settings with which a new command gives the runs of a sweep that was saved under other rules.
    #[arg(skip)]
    pub(crate) repeating: Vec<String>,
    /// The times that a row of a sweep has settled on, as settings.
    #[arg(skip)]
    pub(crate) settled: Vec<String>,
    /// All copies share them, so that each name is read once.
    #[arg(skip)]
    pub(crate) sources: Arc<Sources>,
}

impl ScenarioArguments {
    /// Reads the scenario with `--set` and the values of `--vary`.
    pub(crate) fn read(&self, models: &Models) -> Result<Scenario> {
        self.read_with(models, &[])
    }

    /// Like [`read`](Self::read), with further settings.
    pub(crate) fn read_with(&self, models: &Models, further: &[Setting]) -> Result<Scenario> {
        let settings = [self.settings(), further.to_vec()].concat();
        let source = self.source(models)?;
        let read = |settings: &[Setting]| source.read(models, settings, self.rules, self.is_saved);
        let mut scenario = read(&settings)?;
        scenario.drop_words_if_changed();
        check_short_keys(&scenario, &settings)?;
        warn_of_overridden(&scenario);
        if let Some(model) = models.find(scenario.content.model.get_ref()) {
            warn_of_parameters(&**model, &scenario)?;
        }

        // A saved sweep may be drawn on a smaller machine.
        if !self.is_saved {
            if let Ok(model) = models.of(&scenario) {
                memory::check_utilization(&*model, &scenario)?;
            }
            memory::check_nodes(models, &scenario, &|setting| read(&[&settings[..], &[setting]].concat()))?;
        }
        Ok(scenario)
    }

    /// Reads the scenario without the defaults for which its model is asked. So the model may refuse its parameters.
    pub(crate) fn read_as_written(&self, models: &Models) -> Result<Scenario> {
        let source = self.source(models)?;
        with_short_keys_as_written(models, &self.settings(), &|settings| source.scenario(models, settings))
    }

    fn source(&self, models: &Models) -> Result<Arc<Source>> {
        match &self.stored {
            Some(stored) => Ok(Arc::new(Source::Stored(stored.clone()))),
            None => self.sources.open(models, &self.scenario, &self.consent),
        }
    }

    fn settings(&self) -> Vec<Setting> {
        let mut settings = Setting::all(&[&self.set.0[..], &self.settled].concat());
        settings.extend(self.varied().map(|setting| Setting::new("--vary", &setting)));
        settings
    }

    /// Opens the failure file, for the commands that prefer one. Returns `None` for a scenario.
    pub(crate) fn failure(&self, models: &Models, seed: Option<u64>) -> Result<Option<Saved>> {
        let is_scenario =
            |file: &Path| file.extension().is_some_and(|it| it == "toml" || it == "yaml" || it == "yml");
        let file = match resolve(models, &self.scenario)? {
            Named::Failure(file) => file,
            // It may be damaged, or a pipe.
            Named::Scenario(file) if !is_scenario(&file) && seed.is_none() => file,
            _ => return Ok(None),
        };

        let saved = self.consent.open(models, &file)?;
        ensure!(
            self.set.0.is_empty() && seed.is_none_or(|seed| seed == saved.file.seed),
            "a failure file has its own seed and settings; to run its scenario with others:\n  {}",
            self.run_line(&program(), seed.unwrap_or(saved.file.seed))
        );
        Ok(Some(saved))
    }

    /// Runs a seed, which must violate a check.
    pub(crate) fn failure_of_seed(&self, models: &Models, seed: Option<u64>) -> Result<Saved> {
        let scenario = self.read(models)?;
        let seed = seed.unwrap_or(scenario.content.seed);
        let runner = preparing(|| Runner::new(models, scenario))?;
        let finished = watch_seed(&runner, seed, &self.run_line(&program(), seed), &Observe::STORY, &|_| {})?;

        let sweep = format!("{} sweep {}{}", program(), quoted_path(&self.scenario), self.flags());
        Saved::of_seed(runner, seed, &finished)
            .with_context(|| format!("seed {seed} violates no check; to look for one that does:\n  {sweep}"))
    }

    /// Returns the command that runs `seed` again.
    pub(crate) fn run_line(&self, program: &str, seed: u64) -> String {
        command_line(program, "run", &self.scenario, &format!("--seed {seed}{}", self.flags()))
    }

    /// Returns the flags for its settings and the values of `--vary`, each after a space.
    pub(crate) fn flags(&self) -> String {
        let settings = self.set.0.iter().chain(&self.repeating).chain(&self.settled).cloned();
        settings.chain(self.varied()).map(|setting| flag(&setting)).collect()
    }

    fn varied(&self) -> impl Iterator<Item = String> {
        self.varied.iter().map(|(key, value)| format!("{key}={value}"))
    }
}

/// Fails if a short key contradicts its long one. Only the scenario tells whether the two are the same key.
fn check_short_keys(scenario: &Scenario, settings: &[Setting]) -> Result<()> {
    for (short, long) in SHORT_KEYS {
        let is_own = scenario.content.parameters.contains_key(short)
            || scenario.variable_names().any(|name| name == short);
        if is_own || !settings.iter().any(|setting| setting.key() == short) {
            continue;
        }
        let both = settings.iter().filter(|setting| [short, long].contains(&setting.key()));
        let texts = Vec::from_iter(both.map(|setting| setting.with_key(long).to_string()));
        if let Some(problem) = contradiction(&texts) {
            bail!(problem);
        }
    }
    Ok(())
}

/// Returns the line of a command with a scenario, these flags, and the `--images` of this process.
pub(crate) fn command_line(program: &str, command: &str, scenario: &Path, flags: &str) -> String {
    let line = format!("{program} {command} {} {flags}", quoted_path(scenario));
    #[cfg(not(target_family = "wasm"))]
    let line = netsplit_compose::image::places()
        .iter()
        .fold(line, |line, place| format!("{line} --images {}", quoted_path(place)));
    line
}

/// The arguments of a command that may run container images.
#[derive(clap::Args)]
pub(crate) struct WithImages<T: clap::Args> {
    #[command(flatten)]
    options: T,
    /// Take container images from the archives and OCI layouts in this directory, instead of Docker or Podman
    #[arg(long, value_name = "DIR")]
    images: Vec<PathBuf>,
}

impl<T: clap::Args> WithImages<T> {
    /// Applies `--images` to this process, and returns the other arguments.
    pub(crate) fn apply(self) -> T {
        #[cfg(not(target_family = "wasm"))]
        netsplit_compose::image::search_in(self.images);
        self.options
    }
}

/// The figures that a command draws.
#[derive(Clone, clap::Args)]
pub(crate) struct PlotOptions {
    /// Draw this figure instead of the scenario's: a preset, or keys such as x=replicas,y=p99. Keys without x and y, such as
    /// size=slide, apply to all figures. `netsplit guide scenarios` has all keys
    #[arg(long, value_name = "KEY=VALUE,...")]
    pub(crate) plot: Vec<String>,
    /// The same flags of the sweep whose figures are drawn again.
    #[arg(skip)]
    pub(crate) earlier: Vec<String>,
}

impl PlotOptions {
    /// Returns the scenario with these figures.
    pub(crate) fn apply(&self, mut scenario: Scenario) -> Result<Scenario> {
        let parse = |text: &String| {
            let place = format!("--plot {}", quoted(text));
            Ok((place.clone(), text.parse::<netsplit::plot::Plot>().context(place)?))
        };
        for flags in [&self.earlier, &self.plot] {
            scenario.plots.choose(flags.iter().map(parse).collect::<Result<_>>()?);
        }
        scenario.plots.read_files(&|file| read_text(Path::new(file), "the reference curve"))?;
        Ok(scenario)
    }
}

/// How many threads a command uses.
#[derive(clap::Args)]
pub(crate) struct Jobs {
    /// Number of threads [default: all cores]. The result does not depend on it
    #[arg(long, value_name = "N", visible_alias = "threads", value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
}

impl Jobs {
    pub(crate) fn threads(&self) -> usize {
        if cfg!(target_family = "wasm") {
            return 1;
        }
        let cores = || thread::available_parallelism().map_or(1, usize::from);
        self.jobs.map_or_else(cores, usize::from)
    }
}

/// How commands shrink failures.
#[derive(clap::Args)]
pub(crate) struct ShrinkOptions {
    /// Do not shrink failures
    #[arg(long)]
    pub(crate) no_shrink: bool,
    /// Maximum number of runs to shrink a failure [default: 5000]
    #[arg(long, value_name = "N")]
    pub(crate) shrink_runs: Option<u64>,
}

impl ShrinkOptions {
    /// Returns the limits of the search, without runs for `--no-shrink`.
    pub(crate) fn search(&self, jobs: &Jobs) -> Search {
        let runs =
            if self.no_shrink { 0 } else { self.shrink_runs.unwrap_or(Budgets::OF_SCENARIO.shrink_runs) };
        Search { runs, threads: jobs.threads() }
    }
}

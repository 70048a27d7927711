//! Arguments that several commands share.

use crate::system::output::protect;
use crate::system::terminal::{program, quoted};
use anyhow::{Context, Result};
use netsplit::shrink::Options as Search;
use netsplit_scenario::file::overrides::Setting;
use netsplit_scenario::file::{Scenario, read_text};
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::thread;

/// A scenario and changes to it.
#[derive(Clone, clap::Args, Serialize, Deserialize)]
pub(crate) struct ScenarioArguments {
    /// The scenario: a file, a compose file, or a name of `netsplit list`; `netsplit template` prints an example
    pub(crate) scenario: PathBuf,
    /// Set a parameter of the model (replicas=5) or a key of the scenario (network.delay=5ms)
    #[arg(long, value_name = "KEY=VALUE")]
    pub(crate) set: Vec<String>,
}

impl ScenarioArguments {
    /// Reads the scenario with `--set` and the values of `--vary`.
    pub(crate) fn read(&self, varied: &[(String, String)]) -> Result<Scenario> {
        let varied = varied.iter().map(|(key, value)| Setting::new("--vary", &format!("{key}={value}")));
        let settings: Vec<Setting> = Setting::all(&self.set).into_iter().chain(varied).collect();
        let scenario = read_scenario(&self.scenario, &settings)?;
        scenario.inputs.iter().for_each(|input| protect(input));
        Ok(scenario)
    }

    /// Returns the command that runs `seed` again.
    pub(crate) fn run_line(&self, seed: u64, varied: &[(String, String)]) -> String {
        let varied = varied.iter().map(|(key, value)| format!("{key}={value}"));
        run_line(&self.scenario, seed, &self.set.iter().cloned().chain(varied).collect::<Vec<_>>())
    }
}

/// Reads a scenario or a compose file. A sweep reads it for each row, so each warning is printed only once.
#[cfg(not(target_family = "wasm"))]
pub(crate) fn read_scenario(path: &Path, settings: &[Setting]) -> Result<Scenario> {
    use std::sync::{Mutex, PoisonError};
    static WARNED: Mutex<Vec<String>> = Mutex::new(Vec::new());
    let mut warnings = Vec::new();
    let scenario = netsplit_compose::read(path, settings, &mut warnings);
    let mut warned = WARNED.lock().unwrap_or_else(PoisonError::into_inner);
    for warning in warnings {
        if !warned.contains(&warning) {
            crate::system::terminal::warn(&warning);
            warned.push(warning);
        }
    }
    scenario
}

#[cfg(target_family = "wasm")]
pub(crate) fn read_scenario(path: &Path, settings: &[Setting]) -> Result<Scenario> {
    Scenario::read(path, settings)
}

/// Returns the command that runs a seed of a scenario with these settings.
pub(crate) fn run_line(scenario: &Path, seed: u64, settings: &[String]) -> String {
    let settings: String = settings.iter().map(|setting| format!(" --set {}", quoted(setting))).collect();
    #[cfg(not(target_family = "wasm"))]
    let settings = netsplit_compose::image::places()
        .iter()
        .fold(settings, |line, place| format!("{line} --images {}", quoted(&place.display().to_string())));
    format!("{} run {} --seed {seed}{settings}", program(), quoted(&scenario.display().to_string()))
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
    /// size=slide, apply to all figures. `netsplit guide figures` has all keys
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
        scenario.plots.read_files(&|file| {
            protect(Path::new(file));
            read_text(Path::new(file), "the reference curve")
        })?;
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
    /// Maximum number of runs to shrink a failure
    #[arg(long, value_name = "N", default_value_t = 5_000)]
    shrink_runs: u64,
}

impl ShrinkOptions {
    /// Returns the limits of the search, without runs for `--no-shrink`.
    pub(crate) fn search(&self, jobs: &Jobs) -> Search {
        Search { runs: if self.no_shrink { 0 } else { self.shrink_runs }, threads: jobs.threads() }
    }
}

//! The pages and files of a lab. Nothing else is served or exported.

use super::exercises::{exercise, exercise_page};
use crate::consent::Consent;
use crate::results::markdown::playground;
use crate::results::slider::Slider;
use crate::results::text::manual_page;
use crate::results::{change, url};
use crate::rules::Rules;
use crate::source::Source;
use anyhow::{Context, Result};
use netsplit::internal::viewer::LabPage;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, inputs};
use netsplit_scenario::internal::runner::Runner;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

pub(super) const INDEX: &str = "index.html";

#[derive(Default)]
pub(super) struct Site {
    /// By their paths, which are relative and not percent-encoded.
    pub(super) items: BTreeMap<String, Item>,
    /// The path to open first.
    pub(super) front: String,
    /// The user's files that determine the items.
    pub(super) inputs: Vec<PathBuf>,
}

#[derive(Clone, PartialEq)]
pub(super) enum Item {
    File(File),
    Run(Run),
}

/// An item that is the same on a server and in a directory.
#[derive(Clone, PartialEq)]
pub(super) enum File {
    Text(String),
    /// The Markdown of a page of the manual, which is rendered on demand.
    Manual(String),
    Copy(PathBuf),
}

impl File {
    pub(super) fn content(&self) -> Result<Vec<u8>> {
        match self {
            File::Text(text) => Ok(text.clone().into()),
            File::Manual(markdown) => Ok(manual_page(markdown).into()),
            File::Copy(path) => {
                fs::read(path).with_context(|| format!("{}: cannot read the file", path.display()))
            }
        }
    }
}

/// The page of a run.
#[derive(Clone, PartialEq)]
pub(super) enum Run {
    /// A name as on the command line.
    Named(PathBuf),
    /// A command in a lesson of the directory `root`.
    OfLesson { name: PathBuf, settings: Vec<String>, root: PathBuf },
    /// A known bug, by its number.
    Exercise(usize),
}

impl Site {
    pub(super) fn add_text(&mut self, path: &str, text: impl Into<String>) {
        self.items.insert(path.to_string(), Item::File(File::Text(text.into())));
    }
}

/// The options that apply to all runs of a site.
pub(super) struct Lab<'a> {
    pub(super) models: &'a Models,
    pub(super) settings: &'a [String],
    pub(super) consent: &'a Consent,
    pub(super) is_static: bool,
    pub(super) has_playground: bool,
}

impl Lab<'_> {
    /// Returns the path of the run with this name. A served page posts changes to `run`, relative to its own address.
    pub(super) fn path_of(&self, name: &str) -> String {
        if self.is_static { format!("scenarios/{name}.html") } else { format!("{name}/") }
    }

    /// Returns the address of the run with this name, for a link in `page`.
    pub(super) fn address_of(&self, name: &str, page: &str) -> String {
        url::relative(page, &self.path_of(name))
    }

    /// Returns a built-in page, whose figures link to the playground if the site has it.
    pub(super) fn linked(&self, markdown: &str) -> String {
        if !self.has_playground {
            return markdown.to_string();
        }
        playground::with_built_in_links(markdown, playground::PAGE)
    }

    /// Reads the scenario of a run with the settings of a reader.
    pub(super) fn scenario(&self, run: &Run, changed: &[String]) -> Result<Scenario> {
        let read = |name: &Path, own: &[String]| {
            let source = Source::open(self.models, name, self.consent)?;
            let read = |settings: &[Setting], rules| source.read(self.models, settings, rules, false);
            let settings = Setting::all(&[own, self.settings].concat());
            let mut scenario = read(&settings, Rules::FollowingTimers)?;
            if changed.is_empty() {
                scenario.drop_words_if_changed();
                return Ok(scenario);
            }

            // A page shows all timers, so none follows a reader's change.
            let settings = [settings, scenario.text.time_scale.settings, Setting::all(changed)].concat();
            read(&settings, Rules::FixedTimers)
        };
        match run {
            Run::Named(name) => read(name, &[]),
            Run::OfLesson { name, settings, root } => inputs::within_lesson(root, || read(name, settings)),
            Run::Exercise(number) => exercise(self.models, *number)?.scenario(self.models, changed),
        }
    }

    pub(super) fn runner(&self, run: &Run, changed: &[String]) -> Result<Runner> {
        Runner::new(self.models, self.scenario(run, changed)?)
    }

    /// Fails if the scenario of a run, or a value of its slider, is invalid.
    pub(super) fn check(&self, run: &Run) -> Result<()> {
        let runner = self.runner(run, &[])?;
        Slider::of(&runner.scenario, &|settings| self.runner(run, settings)).map(drop)
    }

    /// Like [`Lab::runner`], for the settings of a request. Anybody on this machine can send one, and other keys can name files.
    pub(super) fn changed_runner(&self, run: &Run, changed: &[String]) -> Result<Runner> {
        if !changed.is_empty() {
            change::check_offered(self.models, &self.scenario(run, &[])?, changed)?;
        }
        self.runner(run, changed)
    }

    /// Returns the page of a run, given its runner.
    pub(super) fn page(&self, run: &Run, runner: &Runner) -> Result<LabPage> {
        match run {
            Run::Exercise(number) => exercise_page(self.models, *number),
            _ => change::page(runner, &|settings| self.runner(run, settings)),
        }
    }
}

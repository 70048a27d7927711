//! `netsplit lab`: lessons, and runs that readers can change.
//!
//! A name becomes a [`Site`], the table of all pages and files. `server.rs` serves it, and `export.rs` writes it.

mod built_in;
mod exercises;
mod export;
mod own;
mod playground;
mod server;
mod site;
mod wasm;

use crate::Exit;
use crate::consent::Consent;
use crate::resolve::resolve;
use crate::results::lessons::Lesson;
use crate::settings::Settings;
use crate::system::terminal::note;
use anyhow::{Context, Result, anyhow};
use netsplit_scenario::Models;
use netsplit_scenario::internal::did_you_mean::unknown;
use netsplit_scenario::internal::file::shipped;
use site::{Lab, Site};
use std::path::{Path, PathBuf};

/// The arguments of `netsplit lab`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Your lesson in Markdown, a built-in one such as paxos or cap, a model, a scenario, or a failure file [default: all built-in ones]
    #[arg(value_name = "NAME")]
    scenario: Option<PathBuf>,
    #[command(flatten)]
    set: Settings,
    #[command(flatten)]
    consent: Consent,
    /// The port [default: a free one]
    #[arg(long, default_value_t = 0, hide_default_value = true, conflicts_with = "out")]
    port: u16,
    /// Write a static site, whose runs can be changed in the browser; see `netsplit guide lessons`
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// The simulator as WebAssembly, for --out [default: share/netsplit/netsplit.wasm of this installation]
    #[arg(long, value_name = "FILE", requires = "out")]
    wasm: Option<PathBuf>,
    /// Add the playground to the site, and link figures to it; see `netsplit guide playground`
    #[arg(long, requires = "out")]
    playground: bool,
}

pub(crate) fn lab(models: &Models, options: &Options) -> Result<Exit> {
    let lab = Lab {
        models,
        settings: &options.set.0,
        consent: &options.consent,
        is_static: options.out.is_some(),
        has_playground: options.playground,
    };
    if lab.is_static && options.scenario.is_none() {
        note("all built-in lessons take minutes and hundreds of megabytes; `lab NAME --out DIR` writes one");
    }

    let site = || site_of(&lab, options.scenario.as_deref());
    match &options.out {
        Some(out) => export::export(&lab, site()?, out, options.wasm.as_deref())?,
        None => server::serve(&lab, &site, options.port)?,
    }
    Ok(Exit::Success)
}

fn site_of(lab: &Lab<'_>, name: Option<&Path>) -> Result<Site> {
    let Some(name) = name else { return Ok(built_in::all(lab)) };
    if own::is_markdown(name) {
        return own::site(lab, name);
    }

    let extension = name.extension().unwrap_or_default();
    if ["txt", "rmd", "qmd", "docx"].iter().any(|it| extension.eq_ignore_ascii_case(it)) {
        return built_in::scenario(lab, name)
            .context("a lesson needs the extension .md, so this was read as a scenario");
    }

    // A directory of results can have the name of a lesson.
    let is_scenario = shipped::find(name).is_some_and(|file| !file.is_dir());
    match Lesson::find(lab.models, &name.to_string_lossy()) {
        Some(lesson) if !is_scenario => Ok(built_in::lesson(lab, &lesson)),
        _ if resolve(lab.models, name).is_ok() => built_in::scenario(lab, name),
        _ => Err(misspelt(lab.models, name)),
    }
}

/// Returns the error for a name that is neither a lesson nor a scenario.
fn misspelt(models: &Models, name: &Path) -> anyhow::Error {
    let scenarios = shipped::names();
    let lessons = Lesson::all(models).map(|lesson| lesson.name());
    let known: Vec<&str> = lessons.chain(scenarios.iter().filter_map(|name| name.to_str())).collect();
    anyhow!(unknown("lesson or scenario", &name.to_string_lossy(), &known))
}

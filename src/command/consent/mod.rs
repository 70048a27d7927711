//! Asks the user before a failure file reads files or variables from outside the project.

mod project;

use crate::system::terminal::say_aside;
use anyhow::{Result, bail, ensure};
use netsplit_scenario::failure::file::Saved;
use netsplit_scenario::models::Models;
use netsplit_scenario::trust::Resource;
use std::io::{IsTerminal, stderr, stdin};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

/// The flag of the commands that run a failure file.
#[derive(Clone, Default, clap::Args)]
pub(crate) struct Consent {
    /// Let a failure file read files and variables outside the project without asking; see `netsplit guide security`
    #[arg(long)]
    trust: bool,
    /// The requests that the user has allowed. A sweep opens its file for each row.
    #[arg(skip)]
    allowed: Arc<Mutex<Vec<String>>>,
}

impl Consent {
    /// Opens a failure file.
    pub(crate) fn open(&self, models: &Models, file: &Path) -> Result<Saved> {
        Saved::read(models, file, &|directory, needed| {
            let mut allowed = self.allowed.lock().unwrap_or_else(PoisonError::into_inner);
            if let Some(request) = request(models, directory, needed).filter(|it| !allowed.contains(it)) {
                self.ask(&request)?;
                allowed.push(request);
            }
            Ok(())
        })
    }

    fn ask(&self, request: &str) -> Result<()> {
        if self.trust {
            say_aside(&format!("note: {request}"));
            return Ok(());
        }
        ensure!(stdin().is_terminal() && stderr().is_terminal(), "{request}\nTo allow this, add --trust.");

        say_aside(&format!("warning: {request}\nAllow this? [y/N]"));
        let mut answer = String::new();
        stdin().read_line(&mut answer)?;
        ensure!(["y", "yes"].contains(&&*answer.trim().to_lowercase()), "not allowed, so nothing has run");
        Ok(())
    }
}

/// Refuses all that needs consent, where nobody can be asked.
pub(crate) fn refuse(models: &Models, directory: &Path, needed: &[Resource]) -> Result<()> {
    match request(models, directory, needed) {
        Some(request) => bail!("{request}\nTo allow this, run `netsplit replay --trust`."),
        None => Ok(()),
    }
}

/// Lists what needs consent, if anything does.
fn request(models: &Models, directory: &Path, needed: &[Resource]) -> Option<String> {
    let outside = project::outside(models, directory, needed);
    let list: String = outside.iter().map(|resource| format!("  {resource}\n")).collect();
    let risk = "Its programs can copy these into their output, and into the files of --out.";
    (!list.is_empty()).then(|| format!("the failure file reads from outside this project:\n{list}{risk}"))
}

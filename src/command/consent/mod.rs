//! Asks the user before a failure file reads a secret, or files and variables from outside the project.

mod project;
mod root;
mod signature;

pub(crate) use signature::sign;

use crate::system::terminal::{note, warn};
use anyhow::{Context, Result, bail, ensure};
use netsplit_scenario::Models;
use netsplit_scenario::internal::failure::Saved;
use netsplit_scenario::internal::failure::file::FailureFile;
use netsplit_scenario::internal::trust::Resource;
use std::io::{IsTerminal, stderr, stdin};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

/// The flag of the commands that run a failure file.
#[derive(Clone, Default, clap::Args)]
pub(crate) struct Consent {
    /// Let a failure file read secrets, and files and variables outside the project, without asking; see `netsplit guide security`
    #[arg(long)]
    trust: bool,
    /// The requests that the user has allowed. A sweep opens its file for each row.
    #[arg(skip)]
    allowed: Arc<Mutex<Vec<String>>>,
}

impl Consent {
    /// Opens a failure file.
    pub(crate) fn open(&self, models: &Models, file: &Path) -> Result<Saved> {
        Saved::read(models, file, &|file, needed| {
            let mut allowed = self.allowed.lock().unwrap_or_else(PoisonError::into_inner);
            if let Some(request) = request(models, file, needed).filter(|it| !allowed.contains(it)) {
                self.ask(&request)?;
                allowed.push(request);
            }
            Ok(())
        })
    }

    /// Returns the scenario of a failure file. A scenario runs without a question, so this is the time to ask.
    pub(crate) fn scenario_text(&self, models: &Models, path: &Path) -> Result<String> {
        let file = FailureFile::read(path)?;
        let request = match file.reads_as_scenario(models) {
            _ if signature::is_own(&file) => None,
            Some(mut reads) => {
                reads.retain(|read| !matches!(read, Resource::Installed(_)));
                request(models, &file, &Vec::from_iter(reads))
            }
            None => Some("its scenario does not run here, so it is unknown what it would read".to_string()),
        };
        if let Some(request) = request {
            self.ask(&request).with_context(|| path.display().to_string())?;
        }
        file.scenario_text(models)
    }

    fn ask(&self, request: &str) -> Result<()> {
        if self.trust {
            note(request);
            return Ok(());
        }
        ensure!(stdin().is_terminal() && stderr().is_terminal(), "{request}\nTo allow this, add --trust.");

        warn(&format!("{request}\nAllow this? [y/N]"));
        let mut answer = String::new();
        stdin().read_line(&mut answer)?;
        ensure!(["y", "yes"].contains(&&*answer.trim().to_lowercase()), "not allowed, so nothing has run");
        Ok(())
    }
}

/// Refuses all that needs consent, where nobody can be asked.
pub(crate) fn refuse(models: &Models, file: &FailureFile, needed: &[Resource]) -> Result<()> {
    match request(models, file, needed) {
        Some(request) => bail!("{request}\nTo allow this, run `netsplit replay --trust`."),
        None => Ok(()),
    }
}

/// Lists what needs consent, if anything does.
fn request(models: &Models, file: &FailureFile, needed: &[Resource]) -> Option<String> {
    let project::Missing { outside, secrets } = project::missing(models, file, needed);
    let mut request = String::new();
    for (heading, resources) in [
        ("the failure file reads from outside this project", outside),
        (
            "the failure file was not saved here, and reads secrets, which Git ignores or only their owner may read",
            secrets,
        ),
    ] {
        if !resources.is_empty() {
            request += &format!("{heading}:\n");
            request.extend(resources.iter().map(|resource| format!("  {resource}\n")));
        }
    }
    (!request.is_empty())
        .then(|| request + "Its programs can copy these into their output, and into the files of --out.")
}

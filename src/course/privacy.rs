//! Draws the trust boundary around each submission.

use crate::executable::reads;
use anyhow::{Context, Result, bail};
use netsplit_host::Host;
use netsplit_host::internal::Deployment;
use netsplit_scenario::internal::trust::Boundary;
use std::path::{Path, PathBuf};

/// The hidden tests and the submissions of a whole class.
pub struct Privacy {
    /// Their canonical paths.
    private: Vec<PathBuf>,
    /// The submissions that are only links to other submissions or to the tests.
    aliases: Vec<PathBuf>,
}

impl Privacy {
    /// `hidden` has the directory and the files of the hidden tests.
    pub fn new(hidden: &[PathBuf], submissions: &[PathBuf]) -> Result<Privacy> {
        let tests: Vec<PathBuf> = hidden.iter().flat_map(|path| path.canonicalize()).collect();
        let mut found = submissions.iter().map(|path| Ok((path, real(path)?))).collect::<Result<Vec<_>>>()?;
        // If two submissions are the same directory, the one with fewer links owns it.
        let is_indirect = |path: &Path| path.read_link().is_ok_and(|to| path.with_file_name(to).is_symlink());
        found.sort_by_key(|(path, _)| (path.is_symlink(), is_indirect(path)));

        let (mut private, mut aliases) = (Vec::new(), Vec::new());
        for (path, real) in found {
            let is_around = tests.iter().chain(&private).any(|other| other.starts_with(&real));
            let is_inside = private.iter().any(|other| real.starts_with(other));
            if path.is_symlink() && (is_around || is_inside) {
                aliases.push(path.clone());
            } else {
                private.push(real);
            }
        }
        private.extend(tests);
        Ok(Privacy { private, aliases })
    }

    /// Returns the boundary of one of the submissions.
    pub fn boundary(&self, submission: &Path) -> Result<Boundary> {
        if self.aliases.iter().any(|alias| alias == submission) {
            bail!("expected a directory of its own, not a link to another submission or to the tests");
        }

        let (own, mut private) = (real(submission)?, self.private.clone());
        // If the tests are in the same directory, their entry stays.
        if let Some(index) = private.iter().position(|path| *path == own) {
            private.remove(index);
        }
        Ok(Boundary { own: Some(own), private, ..Boundary::default() })
    }
}

/// Grants the files that the teacher names among the arguments of a program.
pub(crate) fn with_arguments(boundary: &Boundary, arguments: &[String]) -> Result<Boundary> {
    // The student decides where a path in the submission leads.
    let is_students = |word: &String| {
        let path = std::path::absolute(word).unwrap_or_default();
        path.ancestors().any(|above| above.canonicalize().ok() == boundary.own)
    };
    let named = arguments.iter().filter(|word| !is_students(word));
    let host = Host::program("/bin/sh").args(named).apart_from(boundary.separate());
    Ok(Boundary { granted: reads(&host)?, ..boundary.clone() })
}

fn real(path: &Path) -> Result<PathBuf> {
    path.canonicalize().with_context(|| path.display().to_string())
}

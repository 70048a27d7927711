//! The page of a failure, on which one can step through it.

use super::experiment::{Run, Stop, Trial};
use super::shrink::Case;
use super::{Sweep, Violation, regressions};
use crate::page::{self, Page, Recording};
use std::path::{Path, PathBuf};
use std::{env, fs};

impl Sweep<'_> {
    /// Writes the page of a failure and returns its path. Returns `None` if it cannot be written.
    pub(super) fn write_page(&self, violation: &Violation) -> Option<PathBuf> {
        let trial = violation.case.as_ref().map_or(Trial::of(violation.seed), Trial::case);
        let trial = Trial { stop: Stop::AtFirst, ..trial };
        let mut runs: Vec<page::Run> = self.record("The whole run", &trial).into_iter().collect();
        if let Some(small) = &violation.small {
            let stop = Stop::At(&small.shrunk.failure.property);
            let shrunk = self.record("Shrunk", &Trial { stop, ..Trial::case(&small.shrunk.case) });
            runs.splice(0..0, shrunk.map(|run| page::Run { test: small.test.clone(), ..run }));
        }
        let test = regressions::test().or_else(program)?;
        let page = Page { title: test.replace("::", ": ").replace('_', " "), runs, ..Page::default() };
        let name = format!("{}-seed-{}", test.replace("::", "-"), violation.seed);
        fs::create_dir_all(folder()).ok()?;
        for (name, page) in page.to_files(&name) {
            fs::write(folder().join(name), page).ok()?;
        }
        Some(folder().join(name + ".html"))
    }

    fn record(&self, name: &str, trial: &Trial<'_>) -> Option<page::Run> {
        let mut recording = None;
        let run = self.experiment.run(trial, &mut |sim| {
            sim.detach_all();
            recording = Some(sim.observe(Recording::default()));
        });
        let Run { sim, plan, checks, .. } = run.ok()?;
        Some(page::Run {
            name: name.to_string(),
            seed: trial.seed,
            case: trial.as_case().map_or_else(|| Case::new(trial.seed, &plan, &[]), Case::clone).to_string(),
            checks,
            recording: sim.observer(recording?).clone(),
            ..page::Run::default()
        })
    }
}

/// Returns the name of this program.
fn program() -> Option<String> {
    Some(env::current_exe().ok()?.file_stem()?.to_string_lossy().into_owned())
}

/// Returns the directory `target` if Cargo has built this program as a test.
fn target() -> Option<PathBuf> {
    target_of(&env::current_exe().ok()?).map(PathBuf::from)
}

/// Cargo puts tests into `target/debug/deps`, and since 1.100 into `target/debug/build/PACKAGE/HASH/out`.
fn target_of(program: &Path) -> Option<&Path> {
    let folder = program.parent()?;
    let is_in_build = || folder.ancestors().nth(3).is_some_and(|build| build.ends_with("build"));
    let depth = match folder.file_name()?.to_str()? {
        "deps" => 2,
        "out" if is_in_build() => 5,
        _ => return None,
    };
    folder.ancestors().nth(depth)
}

/// Returns whether this program is a test.
pub(super) fn is_test() -> bool {
    regressions::test().is_some() || target().is_some()
}

/// Returns the directory for pages: `target/netsplit`, or a temporary directory of the user if Cargo has not built the test.
fn folder() -> PathBuf {
    let user = || env::var("USER").or(env::var("USERNAME")).unwrap_or_default();
    let temporary = || env::temp_dir().join(format!("netsplit-{}", user()));
    target().map_or_else(temporary, |target| target.join("netsplit"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_of_tests_are_in_the_target_folder_of_old_and_new_versions_of_cargo() {
        for (program, target) in [
            ("/home/a/target/debug/deps/store-1f", Some("/home/a/target")),
            ("/home/a/target/debug/build/store/1f/out/store-1f", Some("/home/a/target")),
            ("/home/a/target/debug/store", None),
            ("/home/out/store", None),
        ] {
            assert_eq!(target_of(Path::new(program)), target.map(Path::new), "{program}");
        }
    }
}

//! Saved failures: files in a directory `regressions` next to a test, which are run before the seeds.
//!
//! The failure files of the command have another format: they contain the scenario, which a Rust test has only as code.
//! Both contain the lines of a [`Case`], which `shrink/text.rs` reads and writes.
//!
//! Each file names the test that it belongs to. Files that can no longer be run are reported on stderr and do
//! not fail the test.

use super::Sweep;
use super::experiment::{Run, Stop, Trial};
use super::shrink::{Case, Failure, Listener, ParseCaseError};
use crate::base::sorted::Set;
use crate::faults::fault::Edit;
use crate::judging::judge::{Checked, first_violated};
use crate::judging::property::When;
use std::fs;
use std::panic::Location;
use std::path::{Path, PathBuf};
use std::thread;

// Environment: `NETSPLIT_KEEP=1` makes `check()` save its shrunk failure in `regressions/`.
pub(super) const KEEP: &str = "NETSPLIT_KEEP";

/// Returns the directory for the failures of a caller. The caller's path is relative to the workspace, while tests
/// run in the directory of their package.
pub(super) fn folder(caller: &Location<'_>) -> PathBuf {
    let mut rest = Path::new(caller.file()).components();
    loop {
        let path = rest.as_path();
        let beside = path.parent().unwrap_or(Path::new("")).join("regressions");
        if path.exists() || rest.next().is_none() {
            return beside;
        }
    }
}

/// Returns the name of the current test.
pub(super) fn test() -> Option<String> {
    thread::current().name().filter(|name| *name != "main").map(str::to_string)
}

/// Saves a failure of the current test.
pub(super) fn save(folder: &Path, seed: u64, text: impl FnOnce(&str) -> String) {
    let Some(test) = test() else { return };
    let path = folder.join(format!("{}-seed-{seed}.case", test.replace("::", "-")));
    let written = fs::create_dir_all(folder).and_then(|()| fs::write(&path, text(&test)));
    match written {
        Ok(()) => eprintln!("netsplit: kept as {}", path.display()),
        Err(error) => eprintln!("netsplit: {}: cannot be written: {error}", path.display()),
    }
}

/// A saved failure.
struct Kept {
    path: PathBuf,
    property: String,
    case: Case,
}

/// Returns the saved failures of the current test, sorted by file name.
fn kept(folder: &Path) -> Vec<Kept> {
    let (Some(test), Ok(entries)) = (test(), fs::read_dir(folder)) else { return Vec::new() };
    let names: Set<String> =
        entries.flatten().filter_map(|entry| entry.file_name().into_string().ok()).collect();
    let mut kept = Vec::new();
    for name in names.iter().filter(|name| name.ends_with(".case")) {
        let path = folder.join(name);
        match read(&path, &test) {
            Ok(found) => kept.extend(found),
            Err(problem) => eprintln!("netsplit: {}: {problem}; skipping it", path.display()),
        }
    }
    kept
}

/// Reads a saved failure. Returns `None` if it belongs to another test.
fn read(path: &Path, test: &str) -> Result<Option<Kept>, String> {
    let text = fs::read_to_string(path).map_err(|error| error.to_string())?;
    let of = |name: &str| text.lines().find_map(|line| line.strip_prefix(name)).map(str::trim);
    if of("test ").is_some_and(|other| other != test) {
        return Ok(None);
    }
    if let Some(engine) = of("engine ").filter(|engine| *engine != crate::ENGINE.to_string()) {
        let now = crate::ENGINE;
        eprintln!(
            "netsplit: {}: saved by engine {engine}, but this is engine {now}: runs may differ",
            path.display()
        );
    }
    const HEAD: [&str; 5] = ["test ", "engine ", "property ", "how ", "digest "];
    let is_head = |line: &str| HEAD.iter().any(|word| line.starts_with(word));
    // Blank out the header, so that errors have the right line numbers.
    let case: Vec<&str> = text.lines().map(|line| if is_head(line) { "" } else { line }).collect();
    let case = case.join("\n").parse().map_err(|error: ParseCaseError| error.to_string())?;
    let property = of("property ").ok_or("there is no `property`")?.to_string();
    Ok(Some(Kept { path: path.to_path_buf(), property, case }))
}

impl Sweep<'_> {
    /// Runs the saved failures of the current test.
    ///
    /// Other eventual properties than the saved one are not judged: a case leaves out nodes and operations without which
    /// they may never hold.
    ///
    /// # Panics
    /// Panics if one of them fails, in the same way or in another.
    #[track_caller]
    pub(super) fn run_regressions(&self, folder: &Path) {
        for Kept { path, property, mut case } in kept(folder) {
            let path = path.display();
            let (mut run, moved) = match self.run_kept(&case) {
                Ok(ran) => ran,
                Err(check) => {
                    eprintln!("netsplit: {path}: {}; skipping it", Failure::of(&check).how);
                    continue;
                }
            };
            let violated = |run: &Run| {
                let is_asked =
                    |check: &&Checked| check.name == property || !check.must_hold(When::EventuallyAfterHeal);
                let judged = run.checks.iter().filter(is_asked);
                first_violated(judged).cloned()
            };
            if let Some(moved) = moved.filter(|_| violated(&run).is_none())
                && let Ok((again, _)) = self.run_kept(&moved)
                && violated(&again).is_some()
            {
                (run, case) = (again, moved);
            }
            let stale: Vec<String> = run.stale().iter().map(Edit::to_string).collect();
            let stale = match stale.is_empty() {
                true => String::new(),
                false => format!("; stale: {}", stale.join(", ")),
            };
            match violated(&run) {
                Some(check) => {
                    let Failure { property: now, how, time } = Failure::of(&check);
                    let same = if now == property { "again" } else { "in another way" };
                    let scene = self.experiment.scene(&Trial::case(&case), &check);
                    panic!(
                        "netsplit: {path} fails {same}: `{now}` is violated: {how}, at {time}{stale}\n{scene}\n\n{case}"
                    );
                }
                None if stale.is_empty() => {}
                None => eprintln!("netsplit: {path}: `{property}` holds{stale}"),
            }
        }
    }

    /// Runs a case. Also returns the case with its stale edits moved to the messages that they probably mean,
    /// if there are any.
    #[track_caller]
    fn run_kept(&self, case: &Case) -> Result<(Run, Option<Case>), Checked> {
        let mut listener = None;
        let trial = Trial { stop: Stop::AtFirst, ..Trial::case(case) };
        let run =
            self.experiment.run(&trial, &mut |sim| listener = Some(sim.observe(Listener::default())))?;
        let moved = listener
            .and_then(|listener| run.sim.observer(listener).heard(&run.sim).follow(case, &run.stale()));
        Ok((run, moved))
    }
}

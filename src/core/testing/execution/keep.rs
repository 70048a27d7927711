//! Saves a failure as a regression test. `kept.rs` runs these files.

use super::kept::{UNNAMED, prefix, set_up};
use super::place::Place;
use crate::base::warning::warn;
use crate::replay::finding::Finding;
use crate::replay::regressions::{Kept, lines, one_line};
use crate::run::case::{Case, Failure};
use crate::testing::{Sweep, harness};
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

impl Sweep<'_> {
    /// Saves the smallest case of a finding next to the test, or says why it cannot.
    #[track_caller]
    pub(super) fn keep(&self, finding: &Finding, place: &Place) {
        let saved = self.try_keep(finding, place);
        if saved.is_ok() && std::thread::current().name().is_none() {
            warn(&format!("the kept failure runs only under --exact or nextest: {UNNAMED}"));
        }
        announce(saved);
    }

    fn try_keep(&self, finding: &Finding, place: &Place) -> Result<PathBuf, String> {
        let test = harness::label().ok_or(UNNAMED)?;
        let directory = place.regressions()?;
        let case = finding.smallest_case();
        let Failure { property, how, .. } = finding.failure();
        let text = self.kept_text(place, case, &property, &how)?;

        // Later runs have only the text.
        let kept = self.read_kept(&text).map_err(|(_, problem)| problem)?;
        if kept.rerun(&self.experiment, 0).map_err(|misfit| misfit.problem)?.is_none() {
            return Err("it does not occur again when its faults are replayed".to_string());
        }

        let stem = format!("{}{}", prefix(&test), case.seed);
        write_new(&directory, &stem, &text).map_err(|error| format!("{}: {error}", directory.display()))
    }

    /// Rewrites a [bare](crate::stored::kept::is_bare) file in the current format.
    #[track_caller]
    pub(super) fn upgrade(&self, path: &Path, place: &Place, case: &Case, property: &str, how: &str) {
        let write = |text| fs::write(path, text).map_err(|error| format!("{}: {error}", path.display()));
        announce(self.kept_text(place, case, property, how).and_then(write).map(|()| path.into()));
    }

    fn kept_text(&self, place: &Place, case: &Case, property: &str, how: &str) -> Result<String, String> {
        let kept = Kept::new(&self.experiment, case, property).map_err(|misfit| misfit.problem)?;
        let source = place.source.file_name().unwrap_or_default().display();

        let mut lines = vec![format!("test {}", harness::label().unwrap_or_default())];
        lines.extend(place.target().map(|target| format!("target {target}")));
        lines.push(format!("sweep {} in {source}", place.number));
        lines.push(format!("engine {}", crate::ENGINE));
        lines.push(format!("how {}", one_line(how)));
        lines.push(kept.text(set_up(&self.experiment, case.seed)?.world()));
        Ok(lines.join("\n"))
    }
}

#[track_caller]
fn announce(saved: Result<PathBuf, String>) {
    match saved {
        Ok(path) => eprintln!("netsplit: kept as {}", path.display()),
        Err(why) => warn(&format!("the failure is not kept: {why}")),
    }
}

/// Writes a file under the first free name, unless one has this text already. Tests may do so at the same time.
fn write_new(directory: &Path, stem: &str, text: &str) -> io::Result<PathBuf> {
    fs::create_dir_all(directory)?;
    let mut path = directory.join(format!("{stem}.case"));
    for number in 2.. {
        match File::create_new(&path) {
            Ok(mut file) => return file.write_all(text.as_bytes()).map(|()| path),
            Err(error) if error.kind() != ErrorKind::AlreadyExists => return Err(error),
            Err(_) if fs::read_to_string(&path).is_ok_and(|old| lines(&old).eq(lines(text))) => break,
            Err(_) => path = directory.join(format!("{stem}-{number}.case")),
        }
    }
    Ok(path)
}

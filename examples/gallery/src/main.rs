//! Published crates, unchanged, under the simulator. Each has a bug at the versions of `old/Cargo.toml`, and none at those
//! of `fixed/Cargo.toml`. `../run` builds both, and prints a table.

mod automerge;
mod common;
#[path = "../../../docs/crates/connection.rs"]
mod connection;
mod foca;
mod omnipaxos;
mod openraft;
mod quinn_proto;
mod raft;
mod smoltcp;

use netsplit::check::seeds::Part;
use netsplit::check::{Sweep, Violation};
use std::fs;
use std::path::Path;
use std::process::ExitCode;
use std::time::Instant;

/// A published crate under the simulator.
struct Subject {
    name: &'static str,
    /// The file that drives it. Its first lines say what goes wrong, and why.
    source: &'static str,
    check: fn() -> Sweep<'static>,
    overhead: fn() -> f64,
}

macro_rules! subjects {
    ($($name:ident)*) => {
        [$(Subject {
            name: stringify!($name),
            source: include_str!(concat!(stringify!($name), ".rs")),
            check: $name::check,
            overhead: $name::overhead,
        }),*]
    };
}

/// Returns the version of a crate in the manifest.
fn version(name: &str) -> &'static str {
    let manifest = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml"));
    let line =
        manifest.lines().find(|line| line.starts_with(&format!("{name} ="))).expect("it is a dependency");
    line.split(['"', '=']).find(|part| part.starts_with(|c: char| c.is_ascii_digit())).expect("a version")
}

/// Returns the page of a failure: what a user sees and why, what led to it, and its explanation.
fn page(subject: &Subject, check: &Sweep<'_>, violation: &Violation) -> String {
    let lines = subject.source.lines().map_while(|line| line.strip_prefix("//!"));
    let what = lines.map(str::trim_start).collect::<Vec<_>>().join("\n");
    // The first line begins with the name.
    let (name, what) = what.split_once(": ").unwrap_or((subject.name, &what));
    let (first, rest) = what.split_at(1);
    let first = first.to_uppercase();
    let Violation { seed, scene, small, .. } = violation;
    let (case, scene) = match small {
        Some(small) => (check.with_names(*seed, &small.shrunk.case), &small.scene),
        None => (format!("seed {seed}"), scene),
    };
    let mut page = format!(
        "# {name}\n\n{first}{rest}\n\nThe smallest failing run that shrinking found:\n\n\
         ```text\n{case}\n\n{scene}\n```\n",
    );
    // An explanation repeats the run thousands of times, which takes hours for a flood of messages.
    if subject.name != "foca" {
        let explanation = check.with_names(*seed, check.explain(*seed));
        page += &format!("\n`Sweep::explain` says what caused it:\n\n```text\n{explanation}\n```\n");
    }
    page
}

/// `gallery SEEDS DIR [CRATE]..`: sweeps the seeds and prints a row for each crate. Writes a page for each failure to the
/// directory, unless its name is empty. Fails if a crate fails at its fixed version, or does not at the old one.
fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [seeds, folder, names @ ..] = &arguments[..] else { panic!("usage: SEEDS FOLDER [CRATE]..") };
    let part = Part::of_environment();
    let seeds = part.share(0..seeds.parse().expect("a number of seeds"));
    let mut as_expected = true;
    for subject in subjects![raft omnipaxos foca smoltcp automerge openraft quinn_proto] {
        let name = &subject.name.replace('_', "-");
        if !names.is_empty() && !names.iter().any(|other| other == name) {
            continue;
        }
        let (check, version, started) =
            ((subject.check)().seeds(seeds.clone()), version(name), Instant::now());
        // `shrink` and `explain` take a seed, so a failure must not come from a search.
        let check = if cfg!(feature = "fixed") { check } else { check.search_states(0) };
        let violation = check.report().violation;
        let took = started.elapsed().as_secs_f64();
        // At an old version, the failing seed can be in another part.
        as_expected &= match cfg!(feature = "fixed") {
            true => violation.is_none(),
            false => violation.is_some() || part != Part::WHOLE,
        };
        let small = violation.as_ref().and_then(|violation| check.shrink(violation.seed));
        let (result, items) = match &violation {
            None => (format!("{} seeds hold", seeds.end - seeds.start), String::new()),
            Some(violation) => (
                format!("seed {} fails", violation.seed),
                small.as_ref().map_or("?".to_string(), |small| small.shrunk.after.items().to_string()),
            ),
        };
        println!("| {name} | {version} | {result} | {took:.1} | {items} | {:.1} |", (subject.overhead)());
        if let Some(violation) = violation.filter(|_| !folder.is_empty()) {
            let file = Path::new(folder).join(format!("{name}.md"));
            fs::write(&file, page(&subject, &check, &Violation { small, ..violation }))
                .unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        }
    }
    if as_expected { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

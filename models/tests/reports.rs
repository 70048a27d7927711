//! The pages under `reports/` are up to date: running the commands on a page gives the figures that it shows. A command writes its
//! directory in `reports/figures`. Without `NETSPLIT_FULL`, only one command runs. To regenerate everything:
//! `NETSPLIT_REGENERATE=1 cargo test --release -p netsplit-models --test reports`. With another value, only the
//! directories are regenerated whose names contain it.
//!
//! Git has only the files that a page links. `hashes.txt` pins the others, and with `summary.json` the digest of a run.

#[path = "../../tests/command/support/mod.rs"]
mod support;

use netsplit_tests::{is_full, root, sample};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use support::{Capture, command, empty_directory, words};

const HASHES: &str = "reports/figures/hashes.txt";
const REGENERATE: &str = "NETSPLIT_REGENERATE=1 cargo test --release -p netsplit-models --test reports";

/// File contents or hashes, by path from the root of the repository.
type Files<T> = BTreeMap<String, T>;

/// A command on a page, and the directory that it writes.
struct Written {
    arguments: Vec<String>,
    directory: String,
}

/// Returns the lessons and the case studies, with their texts.
fn pages() -> Vec<(PathBuf, String)> {
    let read = |directory: &str| fs::read_dir(root().join(directory)).expect("a directory of pages");
    let entries = read("reports").chain(read("reports/studies"));
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("a file").path()).collect();
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "md"));
    paths.sort();
    paths.into_iter().map(|path| (path.clone(), fs::read_to_string(path).expect("a page"))).collect()
}

/// Returns the commands of a page: lines that are indented as code.
fn commands(page: &str) -> Vec<Written> {
    let lines = page.lines().filter_map(|line| line.strip_prefix("    netsplit "));
    lines
        .map(|line| {
            let words = words(line);
            let [arguments @ .., out, directory] = &words[..] else { panic!("{line}: too short") };
            assert_eq!(out, "--out", "{line}: writes nothing");
            Written { arguments: arguments.to_vec(), directory: format!("reports/figures/{directory}") }
        })
        .collect()
}

/// Returns the files in `reports/figures` that a page links. `tests/manual.rs` checks that links resolve.
fn links(page: &str) -> impl Iterator<Item = String> {
    let targets = page.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    let figures = targets.filter_map(|target| target.trim_start_matches("../").strip_prefix("figures/"));
    figures.map(|figure| format!("reports/figures/{figure}"))
}

/// Reads `directory` below `base`, without the trace viewer, which the site has, and the list of all files.
fn files(base: &Path, directory: &str) -> Files<Vec<u8>> {
    let entries = fs::read_dir(base.join(directory)).into_iter().flatten();
    entries
        .map(|entry| format!("{directory}/{}", entry.expect("a file").file_name().display()))
        .filter(|file| !file.ends_with(".html") && !file.ends_with("/.netsplit") && !file.ends_with(".jsonl"))
        .map(|file| (file.clone(), fs::read(base.join(file)).expect("a readable file")))
        .collect()
}

/// Runs a command, and returns the files that it writes.
fn run(Written { arguments, directory }: &Written) -> Files<Vec<u8>> {
    let base = empty_directory("written");
    let output = command(root(), &[]).args(arguments).arg("--out").arg(base.join(directory)).capture();
    assert!(output.status.success(), "{directory}: {}", output.stderr);
    files(&base, directory)
}

/// FNV-1a with 64 bits.
fn hash(bytes: &[u8]) -> String {
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3);
    format!("{:016x}", bytes.iter().fold(0xcbf2_9ce4_8422_2325, step))
}

fn read_hashes() -> Files<String> {
    let text = fs::read_to_string(root().join(HASHES)).unwrap_or_default();
    let lines = text.lines().filter_map(|line| line.split_once(' '));
    lines.map(|(hash, file)| (file.to_string(), hash.to_string())).collect()
}

/// Returns the directory that contains a file.
fn parent(file: &str) -> &str {
    file.rsplit_once('/').map_or("", |(directory, _)| directory)
}

/// Replaces the hashes of the files in the directories for which `is_replaced` holds.
fn replace_hashes(is_replaced: impl Fn(&str) -> bool, new: &Files<String>) {
    let mut hashes = read_hashes();
    hashes.retain(|file, _| !is_replaced(parent(file)));
    hashes.extend(new.clone());
    let lines: String = hashes.iter().map(|(file, hash)| format!("{hash} {file}\n")).collect();
    fs::write(root().join(HASHES), lines).expect("the hashes can be written");
}

/// Replaces a directory by one with these files.
fn replace_files(directory: &str, files: &Files<Vec<u8>>) {
    let _ = fs::remove_dir_all(root().join(directory));
    for (file, content) in files {
        fs::create_dir_all(root().join(directory)).expect("the directory can be created");
        fs::write(root().join(file), content).expect("the file can be written");
    }
}

/// Returns the files that differ, or that only one side has.
fn differing<T: PartialEq>(old: &Files<T>, new: &Files<T>) -> BTreeSet<String> {
    old.keys().chain(new.keys()).filter(|file| old.get(*file) != new.get(*file)).cloned().collect()
}

#[test]
fn the_reports_are_what_their_commands_write() {
    let chosen = std::env::var("NETSPLIT_REGENERATE").ok();
    let regenerate = chosen.is_some();
    let is_chosen = |written: &Written| match chosen.as_deref() {
        None if std::env::var("SKIPPED_REPORT").is_ok_and(|skipped| skipped == written.directory) => false,
        None => is_full() || !["plot", "sweep", "zoo"].contains(&&*written.arguments[0]),
        Some(part) => part == "1" || written.directory.contains(part),
    };
    let linked: BTreeSet<String> = pages().iter().flat_map(|(_, page)| links(page)).collect();
    let all = Vec::from_iter(pages().iter().flat_map(|(_, page)| commands(page)).filter(is_chosen));
    let mut stale = BTreeSet::new();
    for written in if regenerate { all } else { sample(1, all) } {
        let (directory, fresh) = (&written.directory, run(&written));
        let (kept, rest): (Files<_>, Files<_>) =
            fresh.into_iter().partition(|(file, _)| linked.contains(file));
        let hashes = rest.into_iter().map(|(file, content)| (file, hash(&content))).collect();
        if regenerate {
            replace_files(directory, &kept);
            replace_hashes(|other| other == directory, &hashes);
        }
        let mut pinned = read_hashes();
        pinned.retain(|file, _| parent(file) == directory);
        stale.extend(differing(&files(root(), directory), &kept));
        stale.extend(differing(&pinned, &hashes).iter().map(|file| format!("{file} in {HASHES}")));
    }
    let named: Vec<String> =
        pages().iter().flat_map(|(_, page)| commands(page)).map(|written| written.directory).collect();
    let is_orphan = |directory: &str| !named.iter().any(|name| name == directory);
    if regenerate {
        replace_hashes(is_orphan, &Files::new());
    }
    let orphans = read_hashes().into_keys().filter(|file| is_orphan(parent(file)));
    stale.extend(orphans.map(|file| format!("{file} in {HASHES}")));
    let stale = Vec::from_iter(stale).join("\n  ");
    assert!(stale.is_empty(), "out of date:\n  {stale}\nto regenerate: {REGENERATE}");
    for entry in fs::read_dir(root().join("reports/figures")).expect("the directory of figures") {
        let path = entry.expect("a file").path();
        let is_named = named.iter().any(|name| root().join(name) == path);
        assert!(!path.is_dir() || is_named, "no page says what made {}", path.display());
    }
}

#[test]
fn a_model_has_the_same_colour_in_all_figures() {
    let mut places: BTreeMap<String, usize> = BTreeMap::new();
    for command in pages().iter().flat_map(|(_, page)| commands(page)) {
        let varied: Vec<&String> =
            command.arguments.windows(2).filter(|pair| pair[0] == "--vary").map(|pair| &pair[1]).collect();
        // Colours follow the order of the values.
        let [models] = varied[..] else { continue };
        let Some(models) = models.strip_prefix("model=") else { continue };
        for (place, model) in models.split(',').enumerate() {
            let known = *places.entry(model.to_string()).or_insert(place);
            assert_eq!(known, place, "{}: another place among the models for {model}", command.directory);
        }
    }
}

#[test]
#[ignore = "searches for dozens of bugs; `.ci/run reports` runs it"]
fn each_command_for_a_known_bug_finds_it() {
    let pages = pages().into_iter().filter(|(path, _)| !path.ends_with("zoo.md"));
    let quoted = |page: &str| page.split('`').skip(1).step_by(2).map(words).collect::<Vec<_>>();
    let commands: BTreeSet<Vec<String>> = pages.flat_map(|(_, page)| quoted(&page)).collect();
    let directory = empty_directory("known-bugs");
    let mut found = 0;
    for words in commands.iter().filter(|words| words.len() > 2 && words[0] == "netsplit") {
        if words[2].starts_with("zoo/") && words[2] != "zoo/NAME" {
            let fail_fast = (words[1] == "sweep").then_some("--fail-fast");
            let output =
                command(&directory, &[]).args(&words[1..]).arg("--no-shrink").args(fail_fast).capture();
            assert_eq!(output.status.code(), Some(1), "{}: expected a violation", words.join(" "));
            found += 1;
        }
    }
    assert!(found > 0, "no commands");
}

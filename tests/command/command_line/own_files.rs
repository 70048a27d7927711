//! The folder of `--out` may have files of the user, which stay as they are.
#![cfg(unix)]

use crate::support::{Capture, Output, command, empty_directory, netsplit, shell};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const HOLDS: &str = "model = \"abd\"\nduration = \"100ms\"\nplots = [\"throughput\"]\n";

/// A store that answers with old values during a partition.
const STALE: &str = "model = \"dynamo\"\nduration = \"2s\"\nchecks = [\"no read is stale\"]\n[[faults]]\n\
                     at = \"100ms\"\npartition = [[\"replica-0\", \"client-0\"], \"rest\"]\n";

/// Creates a folder for a test, with a scenario.
fn folder(name: &str) -> PathBuf {
    let path = empty_directory(name);
    fs::write(path.join("holds.toml"), HOLDS).expect("a file");
    path
}

/// Returns the names and contents of all files.
fn files(folder: &Path) -> BTreeMap<String, Vec<u8>> {
    let entries = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("a file").path());
    let files = entries.filter(|path| path.is_file());
    files
        .map(|path| {
            (path.file_name().expect("a name").to_string_lossy().into(), fs::read(&path).expect("it"))
        })
        .collect()
}

fn write(folder: &Path, name: &str) {
    fs::write(folder.join(name), "measured last night\n").expect("a file");
}

#[test]
fn a_file_of_the_user_with_the_name_of_an_output_is_an_error_before_anything_runs() {
    let folder = folder("refused");
    write(&folder, "notes.txt");
    for (name, arguments) in [
        ("index.html", &["run", "holds.toml"][..]),
        ("throughput.csv", &["run", "holds.toml"]),
        ("index.html", &["explore", "holds.toml"]),
        ("sweep.csv", &["sweep", "holds.toml", "--seeds", "0..1000000000"]),
        ("heat-map-latency.png", &["sweep", "holds.toml", "--seeds", "0..1000000000"]),
        ("decided.svg", &["explain", "holds.toml"]),
        ("cases.md", &["zoo", "lock_no_fencing"]),
    ] {
        write(&folder, name);
        let before = files(&folder);
        let output = netsplit(&folder, &[arguments, &["--out", "."]].concat());
        let expected = format!("./{name} is not from netsplit, and this command would replace it; move it");
        assert!(output.stderr.contains(&expected), "{arguments:?}: {output:?}");
        assert!(output.status.code() == Some(2) && output.stdout.is_empty(), "{output:?}");
        assert!(files(&folder) == before, "{arguments:?}");
        fs::remove_file(folder.join(name)).expect("the file");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn commands_replace_their_own_files_and_no_others() {
    let folder = folder("others");
    // No command but `sweep` writes the last one.
    let own = ["notes.txt", "notes.csv", "decided.csv", "sweep.csv"];
    own.iter().for_each(|name| write(&folder, name));
    let before = files(&folder);
    let command = ["run", "holds.toml", "--out", "."];
    for _ in 0..2 {
        netsplit(&folder, &command).assert_code(0);
        let after = files(&folder);
        assert!(before.iter().all(|(name, content)| after.get(name) == Some(content)), "{:?}", after.keys());
        assert!(
            after.contains_key("throughput.csv") && after.contains_key("index.html"),
            "{:?}",
            after.keys()
        );
    }
    netsplit(&folder, &[&command[..], &["--set", "plots=[]"]].concat()).assert_code(0);
    assert!(folder.join("throughput.csv").exists(), "a figure of an earlier command is gone");

    fs::write(folder.join("summary.json"), "{}").expect("a file");
    let output = netsplit(&folder, &command);
    assert!(output.stderr.contains("./summary.json has changed since netsplit wrote it"), "{output:?}");
    fs::remove_file(folder.join("summary.json")).expect("the file");
    netsplit(&folder, &command).assert_code(0);
}

/// The first release wrote no list, and `cp out/*` copies none.
#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn results_without_a_list_move_away_before_others_replace_them() {
    let folder = folder("unlisted");
    for command in [&["run", "holds.toml"][..], &["zoo", "lock_no_fencing"]] {
        let out = command[0];
        let repeat = || netsplit(&folder, &[command, &["--out", out]].concat());
        repeat().assert_code(0);
        for old in ["old", "old-2"] {
            fs::remove_file(folder.join(out).join(".netsplit")).expect("the list");
            let mut before = files(&folder.join(out));
            let edited = before.values_mut().next().expect("a result");
            edited.extend(b"a note");
            let name = before.keys().next().expect("a result");
            fs::write(folder.join(out).join(name), &before[name]).expect("a file");
            let output = repeat();
            output.assert_code(0);
            assert!(output.stderr.contains(&format!("moved them to {out}/{old}")), "{output:?}");
            assert!(files(&folder.join(out).join(old)) == before, "{command:?}");
        }
        assert!(!repeat().stderr.contains("moved them"));
    }
    // A figure of `explain` has no page beside it. A run that passes has none, so the earlier one stays.
    fs::create_dir(folder.join("explain")).expect("a folder");
    fs::copy(folder.join("run/throughput.svg"), folder.join("explain/decided.svg")).expect("a figure");
    netsplit(&folder, &["explain", "holds.toml", "--out", "explain"]).assert_code(0);
    assert_eq!(files(&folder.join("explain")).len(), 1);
}

#[test]
fn files_that_only_resemble_outputs_belong_to_the_user() {
    let folder = folder("alike");
    fs::write(folder.join("summary.json"), "{\"engine\": \"V8\"}").expect("a file");
    fs::write(folder.join("index.html"), "<p>\"engine\": 5").expect("a file");
    write(&folder, "throughput.csv");
    let before = files(&folder);
    let output = netsplit(&folder, &["run", "holds.toml", "--out", "."]);
    assert!(output.stderr.contains("is not from netsplit"), "{output:?}");
    assert_eq!(files(&folder), before);
}

#[test]
fn a_single_run_moves_the_results_of_a_sweep_away() {
    let folder = folder("sweep");
    netsplit(&folder, &["sweep", "holds.toml", "--seeds", "0..3", "--out", "out"]).assert_code(0);
    let mut before = files(&folder.join("out"));
    before.remove(".netsplit");
    netsplit(&folder, &["run", "holds.toml", "--out", "out"]).assert_code(0);
    let mut moved = files(&folder.join("out/old"));
    moved.remove(".netsplit");
    assert!(moved == before && !folder.join("out/sweep.csv").exists());
}

#[test]
fn an_edited_failure_stays_when_its_run_fails_again() {
    let folder = folder("failures");
    fs::write(folder.join("stale.toml"), STALE).expect("a file");
    let fail = |flags: &[&str]| {
        netsplit(&folder, &[&["run", "stale.toml"], flags].concat()).assert_code(1);
        files(&folder.join("netsplit-failures"))
    };
    assert_eq!(fail(&["--no-shrink"]).len(), 1);
    let saved = fail(&[]);
    let [(name, shrunk)] = &saved.iter().collect::<Vec<_>>()[..] else { panic!("{:?}", saved.keys()) };
    let edited = String::from_utf8_lossy(shrunk).replace("duration = \\\"2s\\\"", "duration = \\\"3s\\\"");
    assert!(edited.as_bytes() != &shrunk[..]);
    fs::write(folder.join("netsplit-failures").join(name), &edited).expect("a file");
    let both = fail(&[]);
    assert!(both.len() == 2 && both[*name] == edited.as_bytes(), "{:?}", both.keys());
}

#[test]
fn only_one_command_writes_into_a_folder_until_it_ends_or_is_killed() {
    let folder = folder("locked");
    let sweep = ["sweep", "holds.toml", "--out", "out", "--search-states", "0", "--seeds"];
    let long = [&sweep[..], &["0..1000000000"]].concat();
    let mut first = command(&folder, &long).spawn_piped();
    crate::wait_until(|| folder.join("out/.netsplit.lock").exists());
    let second = netsplit(&folder, &[&sweep[..], &["0..2"]].concat());
    assert!(second.stderr.contains("out: another netsplit command is writing there"), "{second:?}");
    second.assert_code(2);
    first.kill().expect("it runs");
    first.wait().expect("it ends");
    netsplit(&folder, &[&sweep[..], &["0..2"]].concat()).assert_code(0);
    assert!(!files(&folder.join("out")).keys().any(|name| name.ends_with("lock")));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_sweep_under_nohup_goes_on_when_its_terminal_closes() {
    let folder = folder("nohup");
    // The tests themselves may run under `nohup`.
    let reset = if cfg!(target_os = "linux") { "env --default-signal=HUP" } else { "" };
    for (ignore, reset, seeds, status) in [("trap '' HUP;", "", "0..5000", 0), ("", reset, "0..100000", 130)]
    {
        let sweep = format!("sweep holds.toml --seeds {seeds} --jobs 1 --search-states 0 --out out");
        // Only other systems need a shell to see whether the signal is ignored.
        let path = if cfg!(target_os = "linux") { "PATH=/nowhere" } else { "" };
        let script = format!("{ignore} exec {reset} env {path} \"$0\" {sweep}");
        let child = shell(&folder, &script).spawn_piped();
        crate::wait_until(|| folder.join("out/.netsplit.lock").exists());
        let hang_up = format!("kill -HUP {}", child.id());
        assert!(Command::new("sh").args(["-c", &hang_up]).status().expect("a shell").success());
        Output::wait(child).assert_code(status);
    }
}

/// A folder of results can have linked files, and results of several commands.
#[cfg(unix)]
#[test]
fn a_linked_result_without_a_list_is_refused_and_its_file_stays() {
    let folder = folder("linked");
    netsplit(&folder, &["run", "holds.toml", "--out", "out"]).assert_code(0);
    fs::remove_file(folder.join("out/.netsplit")).expect("the list");
    fs::rename(folder.join("out/throughput.svg"), folder.join("mine.svg")).expect("a figure");
    std::os::unix::fs::symlink("../mine.svg", folder.join("out/throughput.svg")).expect("a link");
    let before = fs::read(folder.join("mine.svg")).expect("the figure");
    let output = netsplit(&folder, &["run", "holds.toml", "--out", "out", "--seed", "5"]);
    assert!(output.stderr.contains("throughput.svg is not from netsplit"), "{output:?}");
    assert!(fs::read(folder.join("mine.svg")).expect("the figure") == before);
}

#[test]
fn results_of_two_commands_without_a_list_move_together() {
    let folder = folder("two");
    netsplit(&folder, &["run", "holds.toml", "--out", "out"]).assert_code(0);
    fs::copy(folder.join("out/summary.json"), folder.join("out/sweep.csv")).expect("a table");
    fs::remove_file(folder.join("out/.netsplit")).expect("the list");
    netsplit(&folder, &["run", "holds.toml", "--out", "out"]).assert_code(0);
    assert!(folder.join("out/old/sweep.csv").exists() && !folder.join("out/sweep.csv").exists());
}

//! `netsplit sweep --part`, `--resume` and `netsplit merge`: a sweep in parts ends like one in a piece.

use crate::support::{Capture, Output, command, empty_directory, netsplit, shell};
use netsplit_tests::sample;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A store that breaks its promise under some partitions, so that there are failures to explain.
const STALE: &str = "model = \"dynamo\"\nduration = \"1s\"\nchecks = [\"no read is stale\"]\nplots = [\"availability\"]\n\
                     [nemesis]\nkinds = [\"partitions\"]\nuntil = \"500ms\"\n";

const SWEEP: [&str; 6] = ["sweep", "../stale.toml", "--seeds", "3..8", "--vary", "replicas=3,5"];
/// How `sweep` and `merge` write the results of the whole sweep.
const RESULT: [&str; 6] = ["--shrink-runs", "10", "--search-states", "100", "--out", "out"];

/// Creates an empty directory for one of the ways to sweep, beside the scenario.
fn folder(test: &str, name: &str) -> PathBuf {
    let path = empty_directory(&format!("{test}/{name}"));
    fs::write(path.with_file_name("stale.toml"), STALE).expect("a file");
    path
}

/// Runs a part of the sweep, and returns its folder.
fn part(folder: &Path, number: u64, of: u64) -> String {
    let (out, part) = (format!("part-{number}"), format!("{number}/{of}"));
    let output = netsplit(folder, &[&SWEEP[..], &["--part", &part, "--out", &out]].concat());
    // The verdict is that of the whole sweep.
    output.assert_code(0);
    out
}

fn merge(folder: &Path, parts: &[String]) -> Output {
    let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
    netsplit(folder, &[&["merge"], &parts[..], &RESULT].concat())
}

/// Everything that a command leaves behind: its exit status, what it has printed, and its files.
fn result(folder: &Path, output: &Output) -> (Option<i32>, String, BTreeMap<PathBuf, Vec<u8>>) {
    let files = fs::read_dir(folder.join("out")).expect("a folder").map(|file| file.expect("a file").path());
    let files =
        files.map(|path| (path.file_name().expect("a name").into(), fs::read(&path).expect("a file")));
    (output.status.code(), output.stdout.clone(), files.collect())
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn merged_parts_are_the_same_bytes_as_a_sweep_on_one_machine() {
    let one = folder("merged", "one");
    let whole = result(&one, &netsplit(&one, &[&SWEEP[..], &RESULT].concat()));
    assert_eq!(whole.0, Some(1), "some seed fails: {}", whole.1);
    // With more parts than runs, some are empty.
    for count in sample(1, [3, 1, 100]) {
        let many = folder("merged", &count.to_string());
        let parts: Vec<String> = (1..=count).map(|number| part(&many, number, count)).collect();
        assert!(result(&many, &merge(&many, &parts)) == whole, "{count} parts");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_merge_names_missing_doubled_and_foreign_parts() {
    let here = folder("named", "parts");
    let merge = |parts: &[&str]| {
        let output = netsplit(&here, &[&["merge", "--no-shrink", "--search-states", "0"], parts].concat());
        (output.status.code(), output.stdout, output.stderr)
    };
    let parts = [1, 2, 4].map(|number| part(&here, number, 5));
    let [one, two, four] = parts.each_ref().map(String::as_str);
    fs::create_dir(here.join("killed")).expect("a folder");
    let (status, said, errors) = merge(&[one, four, "killed", "gone", two]);
    assert_eq!(status, Some(1), "a check is violated");
    assert!(said.contains("incomplete: finished 6 of 10 runs; missing parts: 3,5"), "{said}");
    assert!(errors.contains("killed: there is no part in this directory"), "{errors}");
    assert!(errors.contains("gone: this directory does not exist"), "{errors}");

    fs::create_dir(here.join("copy")).expect("a folder");
    // netsplit 0.1.0 gave all parts this name.
    fs::copy(here.join(one).join("part-1-of-5.jsonl"), here.join("copy/part.jsonl")).expect("a copy");
    let (_, doubled, errors) = merge(&[one, two, four, "copy"]);
    let again = "copy/part.jsonl: part 1 again, as in part-1/part-1-of-5.jsonl";
    assert!(doubled == said && errors.contains(again), "{errors}");

    netsplit(&here, &["sweep", "../stale.toml", "--seeds", "0..2", "--part", "3/5", "--out", "foreign"]);
    let (status, _, errors) = merge(&[one, "foreign"]);
    assert_eq!(status, Some(2));
    assert!(errors.contains("foreign/part-3-of-5.jsonl: a part of another sweep: its seeds is"), "{errors}");

    fs::write(here.join("../stale.toml"), STALE.replace("500ms", "600ms")).expect("a file");
    let (status, _, errors) = merge(&[one, two]);
    assert!(status == Some(2) && errors.contains("differs from the scenario as it is now"), "{errors}");
}

#[test]
#[cfg_attr(unix, ignore = "takes seconds; `.ci/run slow` runs it")]
#[cfg_attr(not(unix), ignore = "needs signals")]
fn an_interrupted_part_resumes_and_ends_with_the_same_bytes() {
    let here = folder("resumed", "parts");
    let flags =
        |out| ["sweep", "../stale.toml", "--seeds", "0..400", "--part", "1/1", "--resume", "--out", out];
    let saved = |out: &str| fs::read_to_string(here.join(out).join("part.jsonl")).expect("a part");
    let mut child = command(&here, &flags("twice")).spawn().expect("it starts");
    // As soon as it catches the signal, it begins.
    let (child_id, catches) = (child.id(), "grep -q '^SigCgt:.*[4-7c-f]...$'");
    let interrupt = format!(
        "for _ in $(seq 50); do {catches} /proc/{child_id}/status && break; sleep 0.01; done; sleep 0.1; kill -TERM {child_id}"
    );
    assert!(Command::new("sh").args(["-c", &interrupt]).status().expect("a shell").success());
    assert_eq!(child.wait().expect("it ends").code(), Some(130));
    assert!(!saved("twice").contains("\"finished\":400"), "it was interrupted");
    for out in ["twice", "once"] {
        netsplit(&here, &flags(out)).assert_code(0);
    }
    assert!(saved("twice") == saved("once"));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn parts_share_a_folder_and_find_their_scenario_by_its_content() {
    let here = folder("shared", "parts");
    let sweep = |scenario: &str, part: &str| {
        let flags = ["--seeds", "3..8", "--vary", "replicas=3,5", "--out", "all", "--part", part];
        netsplit(&here, &[&["sweep", scenario], &flags[..]].concat()).assert_code(0);
    };
    fs::create_dir_all(here.join("elsewhere")).expect("a folder");
    fs::copy(here.join("../stale.toml"), here.join("elsewhere/stale.toml")).expect("a copy");
    sweep("elsewhere/stale.toml", "1/3");
    sweep("./../stale.toml", "2/3");
    sweep("../stale.toml", "3/3");
    fs::remove_dir_all(here.join("elsewhere")).expect("the folder");
    let merged = result(&here, &merge(&here, &["all".to_string()]));
    // As a shell expands `all/*`. Parts save their failures there, too.
    let files =
        fs::read_dir(here.join("all")).expect("a folder").map(|file| file.expect("a file").file_name());
    let files: Vec<String> = files.map(|name| format!("all/{}", name.to_string_lossy())).collect();
    assert!(files.len() > 3 && result(&here, &merge(&here, &files)) == merged);
    let one = folder("shared", "one");
    let whole = netsplit(&one, &[&SWEEP[..], &RESULT].concat());
    let without_paths = |text: &str| text.replace("./../stale.toml", "../stale.toml");
    assert_eq!(without_paths(&merged.1), result(&one, &whole).1);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn saved_runs_stay_until_a_command_has_more() {
    let here = folder("kept", "parts");
    let sweep = |flags: &[&str]| {
        let all = [&["sweep", "../stale.toml", "--out", "out", "--no-shrink", "--search-states", "0"], flags];
        let output = netsplit(&here, &all.concat());
        (output.status.code(), output.stderr)
    };
    let saved = || fs::read_to_string(here.join("out/part.jsonl")).unwrap_or_default();
    let has = |name: &str| here.join("out").join(name).exists();
    sweep(&["--seeds", "0..6", "--part", "1/1"]);
    let before = saved();
    assert!(before.contains("\"finished\":6"), "{before}");

    // The results cannot be written, as on a full disk. `ulimit` counts blocks, and the page is larger than the saved runs.
    let limited = "trap '' XFSZ; ulimit -f 100; exec \"$0\" sweep ../stale.toml --seeds 0..6 --out out --resume --no-shrink";
    let error = shell(&here, limited).capture().stderr;
    assert!(error.contains("out/index.html: cannot write the file"), "{error}");
    assert!(error.contains("out/part.jsonl: runs are saved here; the same command with --resume"), "{error}");
    assert!(saved() == before && !has("sweep.csv"));

    // Another sweep starts again, and ends too soon to save its own runs.
    let (status, error) = sweep(&["--seeds", "0..2"]);
    assert!(status == Some(1) && error.contains("out/part.jsonl: 6 runs are saved here"), "{error}");
    assert!(saved() == before && has("sweep.csv"));
    let (_, error) = sweep(&["--seeds", "0..2", "--resume"]);
    assert!(error.contains("a part of another sweep: its seeds is") && error.contains("--resume"), "{error}");
    // A part is always saved.
    sweep(&["--seeds", "0..2", "--part", "1/1"]);
    let old = fs::read_to_string(here.join("out/part-old.jsonl")).expect("the earlier runs");
    assert!(old == before && saved().contains("\"finished\":2"));

    // A finished sweep leaves no saved runs behind.
    assert_eq!(sweep(&["--seeds", "0..6"]).0, Some(1));
    assert!(!has("part-old.jsonl") && has("part.jsonl"));
    assert_eq!(sweep(&["--seeds", "0..2", "--resume"]).0, Some(1));
    assert!(!has("part.jsonl"));
}

#[test]
fn a_sweep_resumes_after_a_change_that_no_run_depends_on() {
    let here = folder("meaning", "parts");
    let resume = |scenario: &str, seeds: &str| {
        fs::write(here.join("own.toml"), scenario).expect("a file");
        let sweep = ["sweep", "own.toml", "--part", "1/1", "--out", "out", "--resume", "--seeds", seeds];
        netsplit(&here, &sweep).stderr
    };
    assert_eq!(resume(STALE, "0..4"), "");
    let saved = || fs::read_to_string(here.join("out/part.jsonl")).expect("a part");
    let runs = |saved: String| saved.split_once('\n').map(|(_, runs)| runs.to_string());
    let before = runs(saved());
    let shown = STALE.replace("[\"availability\"]", "[ ] # none\n\ndescription = \"Stale reads\"");
    assert_eq!(resume(&shown, "0..4"), "");
    assert!(runs(saved()) == before);
    let other = resume(&STALE.replace("500ms", "600ms"), "0..4");
    assert!(other.contains("a part of another sweep: its scenario or a --set differs"), "{other}");

    // netsplit 0.1.0 compared the text.
    let (head, rest) = saved()
        .split_once(",\"meaning_fingerprint\":")
        .map(|(a, b)| (a.to_string(), b.to_string()))
        .expect("the key");
    let rest =
        rest.split_once('"').and_then(|(_, rest)| rest.split_once('"')).expect("a string").1.to_string();
    fs::write(here.join("out/part.jsonl"), head + &rest).expect("a file");
    assert!(resume(STALE, "0..4").contains("its scenario or a --set differs"));
    assert_eq!(resume(&shown, "0..4"), "");
}

#[test]
#[cfg_attr(not(unix), ignore = "needs signals")]
fn parts_of_two_sweeps_do_not_replace_each_other() {
    let here = folder("foreign", "parts");
    let part = ["--part", "1/2", "--out", "out"];
    let long = [&["sweep", "../stale.toml", "--seeds", "0..1000000"], &part[..]].concat();
    let first = command(&here, &long).spawn_piped();
    crate::wait_until(|| here.join("out").exists());
    // The first sweep has not saved anything when the second begins and ends.
    netsplit(&here, &[&["sweep", "../stale.toml", "--seeds", "0..4"], &part[..]].concat()).assert_code(0);
    let saved = fs::read(here.join("out/part-1-of-2.jsonl")).expect("a part");
    let interrupt = format!("kill -TERM {}", first.id());
    assert!(Command::new("sh").args(["-c", &interrupt]).status().expect("a shell").success());
    let first = Output::wait(first);
    assert!(first.stderr.contains("another sweep saves its runs here"), "{}", first.stderr);
    assert!(fs::read(here.join("out/part-1-of-2.jsonl")).expect("a part") == saved);
}

//! The folder of `--out` may have files of the user, which stay as they are.
#![cfg(unix)]

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

const HOLDS: &str = "model = \"abd\"\nduration = \"1s\"\nplots = [\"throughput\"]\n";

/// A store that answers with old values during a partition.
const STALE: &str = "model = \"dynamo\"\nduration = \"2s\"\nchecks = [\"no read is stale\"]\n[[faults]]\n\
                     at = \"100ms\"\npartition = [[\"replica-0\", \"client-0\"], \"rest\"]\n";

/// Creates a folder for a test, with a scenario.
fn folder(name: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("own-files-{name}"));
    let _ = fs::remove_dir_all(&path);
    fs::create_dir_all(&path).expect("a folder for the test");
    fs::write(path.join("holds.toml"), HOLDS).expect("a file");
    path
}

fn netsplit(folder: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_netsplit"));
    command.current_dir(folder).args(arguments).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

fn run(folder: &Path, arguments: &[&str]) -> Output {
    netsplit(folder, arguments).output().expect("the command can be started")
}

fn errors(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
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
        let output = run(&folder, &[arguments, &["--out", "."]].concat());
        let expected = format!("./{name} is not from netsplit, and this command would replace it; move it");
        assert!(errors(&output).contains(&expected), "{arguments:?}: {output:?}");
        assert!(output.status.code() == Some(2) && output.stdout.is_empty(), "{output:?}");
        assert!(files(&folder) == before, "{arguments:?}");
        fs::remove_file(folder.join(name)).expect("the file");
    }
}

#[test]
fn commands_replace_and_remove_their_own_files_and_no_others() {
    let folder = folder("others");
    // No command but `sweep` writes the last one.
    let own = ["notes.txt", "notes.csv", "decided.csv", "sweep.csv"];
    own.iter().for_each(|name| write(&folder, name));
    let before = files(&folder);
    let command = ["run", "holds.toml", "--out", "."];
    for _ in 0..2 {
        assert!(run(&folder, &command).status.success());
        let after = files(&folder);
        assert!(before.iter().all(|(name, content)| after.get(name) == Some(content)), "{:?}", after.keys());
        assert!(
            after.contains_key("throughput.csv") && after.contains_key("index.html"),
            "{:?}",
            after.keys()
        );
    }
    assert!(run(&folder, &[&command[..], &["--set", "plots=[]"]].concat()).status.success());
    assert!(!folder.join("throughput.csv").exists(), "a plot of an earlier command was left");

    fs::write(folder.join("summary.json"), "{}").expect("a file");
    let output = run(&folder, &command);
    assert!(errors(&output).contains("./summary.json has changed since netsplit wrote it"), "{output:?}");
    fs::remove_file(folder.join("summary.json")).expect("the file");
    assert!(run(&folder, &command).status.success());
}

/// The first release wrote no list, and `cp out/*` copies none.
#[test]
fn results_without_a_list_move_away_before_others_replace_them() {
    let folder = folder("unlisted");
    for command in [&["run", "holds.toml"][..], &["zoo", "lock_no_fencing"]] {
        let out = command[0];
        let repeat = || run(&folder, &[command, &["--out", out]].concat());
        let output = repeat();
        assert!(output.status.success(), "{output:?}");
        for old in ["old", "old-2"] {
            fs::remove_file(folder.join(out).join(".netsplit")).expect("the list");
            let mut before = files(&folder.join(out));
            let edited = before.values_mut().next().expect("a result");
            edited.extend(b"a note");
            let name = before.keys().next().expect("a result");
            fs::write(folder.join(out).join(name), &before[name]).expect("a file");
            let output = repeat();
            assert!(output.status.success(), "{output:?}");
            assert!(errors(&output).contains(&format!("moved them to {out}/{old}")), "{output:?}");
            assert!(files(&folder.join(out).join(old)) == before, "{command:?}");
        }
        assert!(!errors(&repeat()).contains("moved them"));
    }
    // A figure of `explain` has no page beside it. A run that passes has none, so the earlier one stays.
    fs::create_dir(folder.join("explain")).expect("a folder");
    fs::copy(folder.join("run/throughput.svg"), folder.join("explain/decided.svg")).expect("a figure");
    let output = run(&folder, &["explain", "holds.toml", "--out", "explain"]);
    assert!(output.status.success(), "{output:?}");
    assert_eq!(files(&folder.join("explain")).len(), 1);
}

#[test]
fn files_that_only_resemble_outputs_belong_to_the_user() {
    let folder = folder("alike");
    fs::write(folder.join("summary.json"), "{\"engine\": \"V8\"}").expect("a file");
    fs::write(folder.join("index.html"), "<p>\"engine\": 5").expect("a file");
    write(&folder, "throughput.csv");
    let before = files(&folder);
    let output = run(&folder, &["run", "holds.toml", "--out", "."]);
    assert!(errors(&output).contains("is not from netsplit"), "{output:?}");
    assert_eq!(files(&folder), before);
}

#[test]
fn a_single_run_moves_the_results_of_a_sweep_away() {
    let folder = folder("sweep");
    assert!(run(&folder, &["sweep", "holds.toml", "--seeds", "0..3", "--out", "out"]).status.success());
    let mut before = files(&folder.join("out"));
    before.remove(".netsplit");
    assert!(run(&folder, &["run", "holds.toml", "--out", "out"]).status.success());
    assert!(files(&folder.join("out/old")) == before && !folder.join("out/sweep.csv").exists());
}

#[test]
fn an_edited_failure_stays_when_its_run_fails_again() {
    let folder = folder("failures");
    fs::write(folder.join("stale.toml"), STALE).expect("a file");
    let fail = |flags: &[&str]| {
        let output = run(&folder, &[&["run", "stale.toml"], flags].concat());
        assert_eq!(output.status.code(), Some(1), "{output:?}");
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
    let command = ["sweep", "holds.toml", "--out", "out", "--search-states", "0", "--seeds"];
    let long = [&command[..], &["0..1000000000"]].concat();
    let mut first = netsplit(&folder, &long).spawn().expect("it starts");
    crate::wait_until(|| folder.join("out/.netsplit.lock").exists());
    let second = run(&folder, &[&command[..], &["0..2"]].concat());
    assert!(errors(&second).contains("out: another netsplit command is writing there"), "{second:?}");
    assert_eq!(second.status.code(), Some(2));
    first.kill().expect("it runs");
    first.wait().expect("it ends");
    let third = run(&folder, &[&command[..], &["0..2"]].concat());
    assert!(third.status.success(), "{third:?}");
    assert!(!files(&folder.join("out")).keys().any(|name| name.ends_with("lock")));
}

#[test]
fn a_sweep_under_nohup_goes_on_when_its_terminal_closes() {
    let folder = folder("nohup");
    // The tests themselves may run under `nohup`.
    let reset = if cfg!(target_os = "linux") { "env --default-signal=HUP" } else { "" };
    for (ignore, reset, seeds, status) in [("trap '' HUP;", "", "0..5000", 0), ("", reset, "0..100000", 130)]
    {
        let sweep = format!("sweep holds.toml --seeds {seeds} --jobs 1 --search-states 0 --out out");
        let mut command = Command::new("sh");
        // Only other systems need a shell to see whether the signal is ignored.
        let path = if cfg!(target_os = "linux") { "PATH=/nowhere" } else { "" };
        let script = format!("{ignore} exec {reset} env {path} \"$0\" {sweep}");
        command.args(["-c", &script, env!("CARGO_BIN_EXE_netsplit")]).current_dir(&folder);
        let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("a shell");
        crate::wait_until(|| folder.join("out/.netsplit.lock").exists());
        let hang_up = format!("kill -HUP {}", child.id());
        assert!(Command::new("sh").args(["-c", &hang_up]).status().expect("a shell").success());
        let output = child.wait_with_output().expect("it ends");
        assert_eq!(output.status.code(), Some(status), "{output:?}");
    }
}

/// A folder of results can have linked files, and results of several commands.
#[cfg(unix)]
#[test]
fn a_linked_result_without_a_list_is_refused_and_its_file_stays() {
    let folder = folder("linked");
    assert!(run(&folder, &["run", "holds.toml", "--out", "out"]).status.success());
    fs::remove_file(folder.join("out/.netsplit")).expect("the list");
    fs::rename(folder.join("out/throughput.svg"), folder.join("mine.svg")).expect("a figure");
    std::os::unix::fs::symlink("../mine.svg", folder.join("out/throughput.svg")).expect("a link");
    let before = fs::read(folder.join("mine.svg")).expect("the figure");
    let output = run(&folder, &["run", "holds.toml", "--out", "out", "--seed", "5"]);
    assert!(errors(&output).contains("throughput.svg is not from netsplit"), "{output:?}");
    assert!(fs::read(folder.join("mine.svg")).expect("the figure") == before);
}

#[test]
fn results_of_two_commands_without_a_list_move_together() {
    let folder = folder("two");
    assert!(run(&folder, &["run", "holds.toml", "--out", "out"]).status.success());
    fs::copy(folder.join("out/summary.json"), folder.join("out/sweep.csv")).expect("a table");
    fs::remove_file(folder.join("out/.netsplit")).expect("the list");
    assert!(run(&folder, &["run", "holds.toml", "--out", "out"]).status.success());
    assert!(folder.join("out/old/sweep.csv").exists() && !folder.join("out/sweep.csv").exists());
}

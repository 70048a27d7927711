//! The command loses nothing: interrupts, full disks, closed pipes, and outputs with the names of inputs.
#![cfg(unix)]

use crate::support::{Capture, Output, command, empty_directory, netsplit, shell};
use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};

/// Creates a folder for a test, with a scenario that holds, one that is violated, and their matrix of round-trip times.
fn folder(name: &str) -> PathBuf {
    let path = empty_directory(name);
    let topology = "[topology]\nround_trip_times = \"reads.csv\"\n";
    let holds = format!("model = \"dynamo\"\nduration = \"2s\"\nplots = [\"availability\"]\n{topology}");
    fs::write(path.join("holds.toml"), &holds).expect("a file");
    let fault = "[[faults]]\nat = \"100ms\"\npartition = [[\"replica-0\", \"client-0\"], \"rest\"]\n";
    let stale = format!("checks = [\"no read is stale\"]\n{holds}{fault}");
    fs::write(path.join("stale.toml"), stale).expect("a file");
    fs::write(path.join("reads.csv"), "region,A,B\nA,1,80\nB,80,1\n").expect("a file");
    path
}

/// A coordinator returns too late after many transactions. Shrinking such a run takes long.
const IN_DOUBT: &str = "model = \"two-phase-commit\"\nduration = \"20s\"\nwithin = \"1ms\"\n\
                        checks = [\"nobody is in doubt\"]\n[parameters]\nclients = 5\n\
                        think_time = \"10ms\"\n[[faults]]\nat = \"18s\"\nfor = \"1999ms\"\n\
                        crash = \"coordinator\"\n";

fn files(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("a file").file_name());
    let mut names: Vec<String> = entries.map(|name| name.to_string_lossy().into_owned()).collect();
    names.sort();
    names
}

/// Sends two signals at once, as `timeout` does.
fn terminate(child: &Child) {
    let kill = format!("kill -TERM {0}; kill -TERM {0}", child.id());
    Command::new("sh").args(["-c", &kill]).status().expect("a shell");
}

/// Reads stderr up to a line that contains `word`, interrupts the command, and returns its further output and the status.
fn interrupt_after(word: &str, mut child: Child) -> (String, Option<i32>) {
    let mut output = BufReader::new(child.stderr.take().expect("a pipe"));
    let mut line = String::new();
    while !line.contains(word) {
        line.clear();
        assert!(output.read_line(&mut line).expect("text") > 0, "the command ended before it printed {word}");
    }
    terminate(&child);
    let mut rest = String::new();
    child.stdout.take().expect("a pipe").read_to_string(&mut rest).expect("text");
    output.read_to_string(&mut rest).expect("text");
    (rest, child.wait().expect("the command ends").code())
}

#[test]
fn a_run_saves_its_failure_before_it_shrinks_and_an_interrupt_ends_only_that() {
    let folder = folder("shrinking");
    fs::write(folder.join("doubt.toml"), IN_DOUBT).expect("a file");
    let mut child = command(&folder, &["run", "doubt.toml"]).spawn_piped();
    while !folder.join("netsplit-failures").exists() {
        assert!(child.try_wait().expect("a status").is_none(), "the command has saved nothing");
        std::thread::yield_now();
    }

    let (rest, status) = interrupt_after("", child);
    assert!(rest.contains("replay netsplit-failures/doubt-seed-1-"), "{rest}");
    let is_cut_short = rest.contains("not shrunk: interrupted") || rest.contains("stopped early");
    assert!(is_cut_short && rest.contains("digest "), "{rest}");
    assert_eq!(status, Some(1));
    assert_eq!(files(&folder.join("netsplit-failures")).len(), 1);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn an_explanation_logs_its_progress_and_an_interrupt_leaves_the_violation() {
    let folder = folder("explaining");
    fs::write(folder.join("doubt.toml"), IN_DOUBT).expect("a file");
    let child = command(&folder, &["explain", "doubt.toml", "--no-shrink", "--jobs", "1"]).spawn_piped();

    let (rest, status) = interrupt_after("explaining seed 1: ", child);
    assert!(rest.contains("` is violated\n") && rest.ends_with(" run doubt.toml --seed 1\n"), "{rest}");
    assert_eq!(status, Some(130));
}

#[test]
fn an_interrupted_shrink_says_that_the_failure_is_unchanged() {
    let folder = folder("unchanged");
    let saved = netsplit(&folder, &["run", "stale.toml", "--no-shrink", "--json"]).json();
    let file =
        fs::read_to_string(folder.join(saved["failure_file"].as_str().expect("a path"))).expect("a file");

    // The warning about the engine precedes the first run, which is endless.
    let mut file: serde_json::Value =
        serde_json::from_str(&file.replace(r#"\"2s\""#, r#"\"1000h\""#)).expect("JSON");
    file["engine"] = 1.into();
    fs::write(folder.join("long.json"), file.to_string()).expect("a file");
    let child = command(&folder, &["shrink", "long.json"]).spawn_piped();

    let (rest, status) = interrupt_after("saved by engine 1", child);
    assert!(rest.contains("the failure is unchanged") && rest.ends_with(" replay long.json\n"), "{rest}");
    assert_eq!(status, Some(130));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn an_interrupted_sweep_reports_and_writes_what_is_finished() {
    let folder = folder("sweep");
    let sweep = ["sweep", "holds.toml", "--seeds", "0..100000000", "--out", "out"];
    let child = command(&folder, &sweep).spawn_piped();
    crate::wait_until(|| folder.join("out").exists());
    // The folder exists before the command listens.
    Command::new("sleep").arg("1").status().expect("it sleeps");
    terminate(&child);
    let output = Output::wait(child);
    assert!(output.stdout.contains("interrupted: finished "), "{output:?}");
    output.assert_code(130);
    assert!(files(&folder.join("out")).contains(&"sweep.csv".to_string()));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn an_interrupt_keeps_earlier_results_and_its_figures_say_that_they_are_partial() {
    let folder = folder("earlier");
    let read = |file: &str| fs::read_to_string(folder.join("out").join(file)).expect(file);
    let results = || [".netsplit", "availability.svg", "index.html", "sweep.csv", "sweep.jsonl"].map(read);
    netsplit(&folder, &["plot", "holds.toml", "--seeds", "2", "--out", "out"]).assert_code(0);
    let finished = results();
    assert!(!read("availability.svg").contains("Partial"));

    for (subcommand, partial) in [("plot", "partial"), ("sweep", "partial-2")] {
        let endless =
            [subcommand, "holds.toml", "--seeds", "1000000", "--search-states", "0", "--out", "out"];
        let (rest, status) = interrupt_after(" runs in ", command(&folder, &endless).spawn_piped());
        assert!(rest.contains(&format!("wrote out/{partial}/sweep.csv")), "{rest}");
        assert_eq!(status, Some(130));
        assert!(results() == finished, "{subcommand} has changed the finished results");
        assert!(read(&format!("{partial}/availability.svg")).contains(" of 1000000 runs have finished"));
    }

    netsplit(&folder, &["merge", "out/partial", "--plot", "kind=cdf,name=again"]).assert_code(0);
    assert!(read("partial/again.svg").contains("Partial results"));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn long_commands_log_their_progress() {
    let folder = folder("progress");
    for (line, progress) in [
        ("run raft --duration 365d", "s of simulated time"),
        ("run queue --set arrivals=1us --duration 1h", "s of simulated time"),
        ("plot raft --duration 365d", "; a run is at "),
        ("explore raft --max-states 1000000000", "exploring "),
        ("zoo --correct 1000000 lock_no_fencing", "finished "),
    ] {
        let mut child = command(&folder, &Vec::from_iter(line.split(' '))).spawn_piped();
        let lines = BufReader::new(child.stderr.take().expect("a pipe")).lines();
        let first = lines.map_while(Result::ok).find(|line| line.starts_with("netsplit: "));
        child.kill().expect("it is running");
        child.wait().expect("it ends");
        assert!(first.as_ref().is_some_and(|first| first.contains(progress)), "{line}: {first:?}");
    }
}

#[test]
fn an_interrupted_run_leaves_no_files_behind() {
    let folder = folder("partial");
    let before = files(&folder);
    let long = ["run", "holds.toml", "--set", "duration=1000h", "--trace", "trace.jsonl", "--out", "new/out"];
    let child = command(&folder, &long).spawn_piped();
    crate::wait_until(|| files(&folder).iter().any(|name| name.contains("trace.jsonl.partial")));
    terminate(&child);
    assert_eq!(Output::wait(child).status.code(), Some(130));
    assert_eq!(files(&folder), before);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_verdict_is_printed_even_if_a_file_cannot_be_written() {
    let folder = folder("unwritable");
    for (command, verdict, status) in [
        ("run holds.toml", "holds     always", 2),
        ("run stale.toml --no-shrink", "violated  history: no read is stale", 1),
        ("run stale.toml --no-shrink --json", r#""verdict":"violated""#, 1),
        ("sweep holds.toml --seeds 0..2", "holds     always", 2),
        ("sweep stale.toml --seeds 0..2 --no-shrink", "violated  history: no read is stale", 1),
    ] {
        // The page is larger than a file may be, which is an error like that of a full disk.
        let limited = format!("trap '' XFSZ; ulimit -f 100; exec \"$0\" {command} --out out");
        let output = shell(&folder, &limited).capture();
        assert!(output.stdout.contains(verdict), "{command}: {output:?}");
        assert!(output.stderr.contains("out/index.html: cannot write the file"), "{output:?}");
        assert_eq!(output.status.code(), Some(status), "{command}");
        // Failures are small.
        let written = if folder.join("out").exists() { files(&folder.join("out")) } else { Vec::new() };
        assert!(written.iter().all(|name| name.contains("-seed-")), "{written:?}");
    }
    let full = netsplit(&folder, &["run", "holds.toml", "--trace", "/dev/full"]);
    assert!(full.stdout.contains("digest ") && full.status.code() == Some(2), "{full:?}");
}

#[test]
fn a_closed_pipe_costs_neither_files_nor_the_exit_status() {
    let folder = folder("pipe");
    let mut child = command(&folder, &["run", "stale.toml", "--out", "out"]).spawn_piped();
    drop(child.stdout.take());
    assert_eq!(child.wait().expect("it ends").code(), Some(1));
    assert!(files(&folder.join("out")).contains(&"summary.json".to_string()));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn each_command_writes_a_page_and_sets_aside_the_results_of_another_run() {
    let folder = folder("pages");
    let has_page = |out: &str| {
        let page = fs::read_to_string(folder.join(out).join("index.html")).expect("a page");
        page.starts_with("<!doctype html>") && (page.contains("\"recording\"") || page.contains("\"packed\""))
    };
    let output = netsplit(&folder, &["run", "stale.toml", "--out", "out"]);
    assert!(has_page("out"), "{output:?}");
    let before = files(&folder.join("out"));
    assert!(before.contains(&"reads.csv".to_string()), "{before:?}");
    let failure = before.iter().find(|name| name.contains("-seed-")).expect("a failure");
    let saved = format!("out/{failure}");
    fs::write(folder.join("paxos.toml"), "model = \"paxos\"\nduration = \"1s\"\n").expect("a file");
    for arguments in [
        &["shrink", &saved, "--shrink-runs", "10"][..],
        &["replay", &saved],
        &["explore", "paxos.toml", "--max-states", "100"],
    ] {
        let output = netsplit(&folder, &[arguments, &["--out", arguments[0]]].concat());
        assert!(has_page(arguments[0]), "{output:?}");
    }
    let output = netsplit(&folder, &["sweep", "holds.toml", "--seeds", "0..2", "--out", "out"]);
    assert!(has_page("out"), "{output:?}");
    let after = files(&folder.join("out"));
    assert!(after.contains(failure) && !after.contains(&"reads.csv".to_string()), "{after:?}");
}

#[test]
fn no_output_replaces_an_input() {
    let folder = folder("inputs");
    let history =
        "{:process 0 :type :invoke :f :read :value nil}\n{:process 0 :type :ok :f :read :value 5}\n";
    fs::write(folder.join("h.svg"), history).expect("a file");
    let before = files(&folder);
    for arguments in [
        &["history", "h.svg", "--spec", "register", "--out", "./h.svg"][..],
        &["run", "holds.toml", "--out", "."],
        &["run", "holds.toml", "--trace", "holds.toml"],
        &["run", "holds.toml", "--out", "../inputs"],
    ] {
        let output = netsplit(&folder, arguments);
        assert!(output.stderr.contains("cannot overwrite an input"), "{arguments:?}: {output:?}");
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
        assert_eq!(files(&folder), before);
    }
    assert_eq!(fs::read_to_string(folder.join("h.svg")).expect("a file"), history);
}

#[test]
fn control_characters_of_a_scenario_do_not_reach_the_terminal() {
    let folder = folder("control");
    let scenario = "model = \"two-phase\"\nduration = \"1s\"\ndescription = \"\\u001b[2J gone\"\n";
    fs::write(folder.join("\u{1b}[31m.toml"), scenario).expect("a file");
    let output = netsplit(&folder, &["run", "\u{1b}[31m.toml"]);
    assert!(output.stdout.contains(r"\u001b[2J gone"), "{output:?}");
    let listed = netsplit(&folder, &["list", "--scenarios", "."]);
    let failed = netsplit(&folder, &["run", "\u{1b}[31m.toml", "--set", "seed=x"]);
    failed.assert_code(2);
    for text in [&output.stdout, &listed.stdout, &failed.stderr] {
        assert!(!text.contains('\u{1b}'), "{text}");
    }
}

#[test]
fn list_does_not_wait_for_pipes() {
    let folder = folder("list");
    let made = Command::new("mkfifo").arg(folder.join("pipe.toml")).status().expect("mkfifo");
    assert!(made.success());
    let listed = netsplit(&folder, &["list", "--scenarios", "."]);
    assert!(listed.stdout.contains("holds.toml") && listed.status.success(), "{listed:?}");
}

#[test]
fn a_swept_value_is_no_formula_in_a_spreadsheet() {
    let folder = folder("formula");
    let vary = ["--vary", "description==1+1,-x", "--set", "plots=[\"latency-cdf\"]"];
    let output =
        netsplit(&folder, &[&["sweep", "holds.toml", "--seeds", "0..1", "--out", "out"], &vary[..]].concat());
    output.assert_code(0);
    for name in ["sweep.csv", "latency-cdf.csv"] {
        let csv = fs::read_to_string(folder.join("out").join(name)).expect("a table");
        let mut cells: Vec<&str> =
            csv.lines().skip(1).map(|line| line.split(',').next().expect("a cell")).collect();
        cells.dedup();
        assert_eq!(cells, ["'=1+1", "'-x"], "{name}");
    }
}

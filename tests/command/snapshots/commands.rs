//! The reports of the command. Each test is a shell script, which runs in a copy of `inputs`.

use crate::support::{BINARY, Capture, empty_directory};
use crate::{assert_snapshot, directory, skip};
use std::env;
use std::path::Path;
use std::process::Command;

/// Returns each command with its stdout and its exit status. Stderr has the progress, which depends on the machine.
fn transcript(name: &str, commands: &[&str]) -> String {
    let work = empty_directory(name);
    let copied = Command::new("cp").arg("-R").arg(directory().join("inputs/.")).arg(&work).status();
    assert!(copied.unwrap().success());

    let binaries = Path::new(BINARY).parent().unwrap();
    let path = format!("{}:{}", binaries.display(), env::var("PATH").unwrap());
    let run = |command: &&str| {
        let output = Command::new("sh").args(["-c", command]).current_dir(&work).env("PATH", &path).capture();
        let stdout = output.stdout.replace("\r\n", "\n");
        format!("$ {command}\n{stdout}[{}]\n", output.status)
    };
    commands.iter().map(run).collect()
}

/// Hides the digests of programs, which depend on the installed executables.
fn without_digests(text: &str) -> String {
    let is_separator = |c: char| !c.is_ascii_alphanumeric();
    let hidden = |part: &str| {
        let word = part.trim_end_matches(is_separator);
        let is_digest = [8, 32].contains(&word.len()) && word.chars().all(|c| c.is_ascii_hexdigit());
        if is_digest { part.replace(word, "DIGEST") } else { part.to_string() }
    };
    text.split_inclusive(is_separator).map(hidden).collect()
}

fn of_model(name: &str, commands: &[&str]) {
    assert_snapshot(name, &transcript(name, commands));
}

fn of_programs(name: &str, commands: &[&str]) {
    if !skip::lacks_namespaces() {
        assert_snapshot(name, &without_digests(&transcript(name, commands)));
    }
}

macro_rules! snapshots {
    ($compare:ident; $($name:ident: $($command:literal),+;)+) => {$(
        #[test]
        fn $name() {
            $compare(stringify!($name), &[$($command),+]);
        }
    )+};
}

snapshots! {
    of_model;
    run_that_holds: "netsplit run store_partition";
    run_of_a_queue: "netsplit run queue_latency --set duration=20s";
    run_that_fails: "netsplit run paxos.toml --seed 0";
    sweep_that_holds: "netsplit sweep paxos.toml --seeds 0..4 --set mistake=none --search-states 100";
    sweep_of_rows: "netsplit sweep paxos.toml --seeds 0..3 --vary mistake=none,ignores_accepted_values --search-states 0";
    state_of_raft: "netsplit sweep zoo/raft_forgets_vote --seeds 7..8 --search-states 0";
    verbose: "netsplit sweep zoo/lock_no_fencing --seeds 7..8 --search-states 0 --verbose";
    history: "netsplit sweep zoo/store_no_write_back --seeds 0..8 --search-states 0";
    liveness: r#"netsplit sweep paxos_duel --seeds 1..2 --search-states 0 --set duration=2s --set 'checks=["a value is chosen, and every proposer that is up knows it"]'"#;
    found_by_search: "netsplit sweep zoo/paxos_accepts_below_promise --seeds 0..1 --search-states 2000";
    json_and_junit: "netsplit sweep paxos.toml --seeds 0..3 --search-states 0 --json --junit junit.xml", "cat junit.xml";
    merged_parts:
        "netsplit sweep silent.toml --seeds 0..4 --part 1/2 --out parts",
        "netsplit merge parts --search-states 0",
        "netsplit sweep silent.toml --seeds 0..4 --part 2/2 --out parts",
        "netsplit merge parts --search-states 0";
    replay_and_shrink:
        "netsplit run zoo/lock_no_fencing --seed 7 --no-shrink",
        "netsplit shrink netsplit-failures/*.json",
        "netsplit replay netsplit-failures/*.json";
    explain: "netsplit explain paxos.toml --seed 0";
    narrow_terminal: "COLUMNS=60 script -qec 'netsplit sweep paxos.toml --seeds 0..1 --search-states 0 2> /dev/null' /dev/null";
}

snapshots! {
    of_programs;
    program_fails: "netsplit sweep fails.toml --seeds 0..2";
    program_hangs: "netsplit run hangs.toml";
    history_of_a_program: "netsplit run register.toml";
    maelstrom: "netsplit maelstrom test -w echo --bin ./mute.sh --node-count 1 --time-limit 2";
}

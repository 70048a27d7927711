//! The command contains its scenarios: it works in an empty folder.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

pub(super) fn empty_folder(test: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("shipped-{test}"));
    let _ = fs::remove_dir_all(&path);
    fs::create_dir_all(&path).expect("a folder for the test");
    path
}

/// Runs the command, and returns its status with what it has printed.
pub(super) fn netsplit(folder: &Path, arguments: &str) -> (Option<i32>, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_netsplit"));
    let output = command
        .current_dir(folder)
        .args(arguments.split_whitespace())
        .output()
        .expect("the command can be started");
    let printed = [output.stdout, output.stderr].concat();
    (output.status.code(), String::from_utf8_lossy(&printed).into_owned())
}

#[test]
fn scenarios_run_by_name_and_by_path_with_their_tables() {
    let folder = empty_folder("names");
    for name in ["paxos_aws", "paxos_aws.toml", "models/scenarios/paxos_aws.toml"] {
        let (status, printed) = netsplit(&folder, &format!("run {name} --set no_faults=true"));
        assert!(
            status == Some(0) && printed.starts_with("paxos_aws  (multi-paxos, seed 1,"),
            "{name}: {printed}"
        );
    }
    let (status, printed) = netsplit(&folder, "run zoo/lock_no_fencing --seed 7 --no-shrink");
    assert!(
        status == Some(1) && printed.contains("replay netsplit-failures/lock_no_fencing-seed-7"),
        "{printed}"
    );
    let (_, listed) = netsplit(&folder, "list --all");
    assert!(listed.contains("\n  store_partition  ("), "{listed}");
}

#[test]
fn a_misspelt_name_is_an_error_with_the_right_one() {
    let (status, printed) = netsplit(&empty_folder("misspelt"), "run store_partitoin");
    let expected = "unknown scenario \"store_partitoin\"; did you mean \"store_partition\"?";
    assert!(status == Some(2) && printed.contains(expected), "{printed}");
}

#[test]
fn a_copy_of_a_scenario_is_a_file_to_change() {
    let folder = empty_folder("copy");
    let (status, text) = netsplit(&folder, "template paxos_aws");
    assert_eq!(status, Some(0), "{text}");
    fs::write(folder.join("paxos_aws.toml"), text.replace("seed = 1", "seed = 11")).expect("a file");
    let (status, printed) = netsplit(&folder, "run paxos_aws");
    assert_eq!(status, Some(0), "{printed}");
    assert!(printed.contains("seed 11,"), "the file in this folder comes first: {printed}");
}

#[test]
fn a_folder_of_results_does_not_hide_the_scenario_of_its_name() {
    let folder = empty_folder("hidden");
    for _ in 0..2 {
        let (status, printed) =
            netsplit(&folder, "run two_phase_commit_blocking --out two_phase_commit_blocking");
        assert_eq!(status, Some(0), "{printed}");
    }
}

#[test]
fn errors_name_the_scenario_and_tables_are_looked_for_here() {
    let folder = empty_folder("tables");
    let (_, printed) = netsplit(&folder, "run paxos_aws --set duration=0");
    assert!(!printed.contains("models/scenarios"), "{printed}");
    let matrix = include_str!("../../consensus/scenarios/aws_rtt_2019.csv");
    fs::write(folder.join("mine.csv"), matrix).expect("a file");
    let (status, printed) = netsplit(&folder, "run paxos_aws --set topology.round_trip_times=mine.csv");
    assert_eq!(status, Some(0), "{printed}");
}

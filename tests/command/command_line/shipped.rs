//! The command contains its scenarios: it works in an empty folder.

use crate::support::{empty_directory, netsplit_line};
use std::fs;

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn scenarios_run_by_name_and_by_path_with_their_tables() {
    let folder = empty_directory("names");
    for name in ["paxos_aws", "paxos_aws.toml", "models/scenarios/paxos_aws.toml"] {
        let (status, printed) =
            netsplit_line(&folder, &format!("run {name} --set no_faults=true")).code_and_text();
        assert!(status == 0 && printed.starts_with("paxos_aws  (multi-paxos, seed 2 "), "{name}: {printed}");
    }
    let (status, printed) =
        netsplit_line(&folder, "run zoo/lock_no_fencing --seed 7 --no-shrink").code_and_text();
    assert!(status == 1 && printed.contains("replay netsplit-failures/lock_no_fencing-seed-7"), "{printed}");
    let listed = netsplit_line(&folder, "list --all").text();
    assert!(listed.contains("\n  store_partition  ("), "{listed}");
}

#[test]
fn a_misspelt_name_is_an_error_with_the_right_one() {
    let (status, printed) =
        netsplit_line(&empty_directory("misspelt"), "run store_partitoin").code_and_text();
    let expected = "unknown scenario \"store_partitoin\"; did you mean \"store_partition\"?";
    assert!(status == 2 && printed.contains(expected), "{printed}");
}

#[test]
fn a_copy_of_a_scenario_is_a_file_to_change() {
    let folder = empty_directory("copy");
    let text = netsplit_line(&folder, "template paxos_aws").assert_code(0).text();
    fs::write(folder.join("paxos_aws.toml"), text.replace("seed = 2", "seed = 11")).expect("a file");
    let printed = netsplit_line(&folder, "run paxos_aws").assert_code(0).text();
    assert!(printed.contains("seed 11,"), "the file in this folder comes first: {printed}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_folder_of_results_does_not_hide_the_scenario_of_its_name() {
    let folder = empty_directory("hidden");
    for _ in 0..2 {
        netsplit_line(&folder, "run two_phase_commit_blocking --out two_phase_commit_blocking")
            .assert_code(0);
    }
}

#[test]
fn errors_name_the_scenario_and_tables_are_looked_for_here() {
    let folder = empty_directory("tables");
    let printed = netsplit_line(&folder, "run paxos_aws --set duration=0").text();
    assert!(!printed.contains("models/scenarios"), "{printed}");
    let matrix = include_str!("../../../models/consensus/scenarios/aws_rtt_2019.csv");
    fs::write(folder.join("mine.csv"), matrix).expect("a file");

    netsplit_line(&folder, "run paxos_aws --set topology.round_trip_times=mine.csv").assert_code(0);
}

//! `[[failures]]` with a table of recorded failures.

use crate::support::{Output, empty_directory, netsplit_line};
use std::fs;
use std::path::Path;

const HEAD: &str = "model = 'abd'\nduration = '4s'\n";

fn run(directory: &Path, keys: &str, table: &str) -> Output {
    let scenario = format!("{HEAD}[[failures]]\ncrash = 'replica'\ntimes = 'down.csv'\n{keys}\n");
    fs::write(directory.join("s.toml"), scenario).expect("a file");
    fs::write(directory.join("down.csv"), table).expect("a file");
    netsplit_line(directory, "run s.toml --no-shrink")
}

fn digest(output: &Output) -> String {
    output
        .stdout
        .lines()
        .find(|line| line.starts_with("digest "))
        .unwrap_or_else(|| panic!("{}", output.text()))
        .into()
}

#[test]
fn a_table_gives_the_run_of_the_same_faults() {
    let directory = empty_directory("same");
    let faults = "faults = [{ crash = 'replica-1', at = '0s', for = '1.5s' }, { crash = 'replica-0', at = '1s', for = '3s' }]";
    fs::write(directory.join("faults.toml"), format!("{HEAD}{faults}")).expect("a file");
    let expected = digest(&netsplit_line(&directory, "run faults.toml"));

    for (keys, table) in [
        ("", "node,start,end\nreplica-0,1s,4s\nreplica-1,0s,1.5s\n"),
        (
            "unit = 'min'",
            ",End,Node,Start\n0,0.025,replica-1,0\n1,,replica-0,0.016666666666666666\n2,9,replica-2,8\n",
        ),
        (
            "columns = ['host', 'down', 'up']\nrecorded_nodes = ['b', 'a']",
            "host;down;up\na;2026-12-24 10:00:00;2026-12-24 10:00:01,5\nc;2026-12-24 10:00:00;NA\nb;2026-12-24 10:00:01;2026-12-25\n",
        ),
    ] {
        assert_eq!(digest(&run(&directory, keys, table)), expected, "{table}");
    }
    let late = "node,start,end\nreplica-0,1s,2s\nreplica-0,5s,6s\n";
    run(&directory, "", late).assert_contains("2 recorded: 1 in the run, 1 outside of it, 0 of other");
}

#[test]
fn dates_share_the_clock_of_the_requests() {
    let directory = empty_directory("clock");
    let requests = "[requests]\ntimes = \"2026-12-24 10:00:00\\n2026-12-24 10:00:03\\n\"";
    let table = "node,start,end\nreplica-0,2026-12-24 10:00:01,2026-12-24 10:00:02\n";
    run(&directory, requests, table).assert_contains("crash replica-0, 1s to 2s");

    let [of_day, table_of_day] = [requests, table].map(|text| text.replace("2026-12-24 ", ""));
    run(&directory, &of_day, &table_of_day).assert_contains("crash replica-0, 1s to 2s");
    run(&directory, requests, &table.replace("2026-12-24", "03/04/2026"))
        .assert_contains("month/day or day/month");
}

#[test]
fn a_failure_file_contains_the_table() {
    let directory = empty_directory("saved");
    let loses_data = "[[faults]]\nat = '1.5s'\nfor = '1ms'\ncrash = ['replica-1', 'replica-2']\n[parameters]\ndurable = false";
    let printed = run(
        &directory,
        &format!(
            "unit = 's'\nmissing = []\nmissing_end = 'never'\nrecorded_nodes = ['a, \"b\"']\n{loses_data}"
        ),
        "node,start,end\n\"a, \"\"b\"\"\",1s,\n\"a, \"\"b\"\"\",9s,999999999\n",
    );
    let text = printed.assert_code(1).text();
    let file = text.split_whitespace().find(|word| word.ends_with(".json")).expect("a failure file");

    fs::remove_file(directory.join("down.csv")).expect("the table");
    netsplit_line(&directory, &format!("replay {file}")).assert_code(0);
    assert_eq!(digest(&netsplit_line(&directory, &format!("run {file} --no-shrink"))), digest(&printed));
}

#[test]
fn a_table_that_does_not_fit_is_refused_with_the_cause() {
    let directory = empty_directory("refused");
    for (keys, table, expected) in [
        ("", "node,start,until\nreplica-0,1s,2s\n", "down.csv:1: no column \"end\""),
        ("", "node,start,end\nreplica-0,2s,1s\n", "down.csv:2: the failure ends before it starts"),
        ("", "node,start,end\nreplica-0,1,2\n", "down.csv:2: `1` has no unit"),
        ("", "node,start,end\nreplica-0,5s,6s\n", "no failure is within the run"),
        ("", "node,start,end\nserver-7,1s,2s\n", "list those in `recorded_nodes`"),
        ("recorded_nodes = ['srever']", "node,start,end\nserver,1s,2s\n", "did you mean \"server\"?"),
        ("mttr = '1s'", "node,start,end\nreplica-0,1s,2s\n", "not both"),
    ] {
        run(&directory, keys, table).assert_code(2).assert_contains(expected);
    }
}

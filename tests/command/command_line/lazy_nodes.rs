//! Nodes that avoid the work lose their points, in every exercise and workload. They are in `examples/course/lazy`.
#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]

use crate::course::{examples, has};
use crate::support::{Output, empty_directory, netsplit, netsplit_line};
use netsplit_tests::sample;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

const KINDS: [&str; 6] = ["acknowledges", "empty", "constant", "fails", "echoes", "alone"];
/// These refuse the requests that would expose them.
const SELECTIVE: [&str; 3] = ["own-keys", "first-only", "never-reads"];
const STATELESS: [&str; 2] = ["echo", "unique-ids"];
const STATEFUL: [&str; 8] = [
    "broadcast",
    "g-set",
    "g-counter",
    "pn-counter",
    "kafka",
    "lin-kv",
    "txn-list-append",
    "txn-rw-register",
];

/// Returns the titles of the public tests that a program of `examples/course` passes. It must fail the others by its replies.
fn passed(program: &str, exercise: &str, only: &str, arguments: &[&str]) -> Vec<String> {
    let directory = empty_directory(&format!("lazy-{program}-{exercise}"));
    netsplit(&directory, &["course", "new", ".", "--exercise", exercise, "--language", "python"])
        .assert_code(0);
    let files = fs::read_dir(examples().join("course").join(program)).expect("the program").flatten();
    for file in files.filter(|file| file.path().is_file()) {
        fs::copy(file.path(), directory.join(file.file_name())).expect("a copy");
    }

    // With one job, a test ends at its first failing seed.
    let output = netsplit(
        &directory,
        &[&["grade", ".", "--json", "--jobs", "1", "--only", only, "--"], arguments].concat(),
    );
    let grade = output.json();
    assert!(!output.stdout.contains("no node ends"), "{grade}");
    let tests = grade["tests"].as_array().expect("tests").iter().filter(|test| test["points"] != 0);
    tests.map(|test| test["title"].as_str().expect("a title").to_string()).collect()
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn lazy_nodes_get_points_only_for_tasks_that_they_solve() {
    if !has("python3") {
        return;
    }
    let exercises = fs::read_dir(examples().join("course/hidden")).expect("the exercises").flatten();
    let exercises =
        BTreeSet::from_iter(exercises.map(|entry| entry.file_name().into_string().expect("a name")));
    for exercise in sample(1, exercises) {
        // The other exercises require all answers at some time in each test, which `fails` shows.
        let allows_refusals = ["basics", "two-phase-commit"].contains(&&*exercise);
        let kinds = KINDS.into_iter().chain(SELECTIVE.into_iter().filter(|_| allows_refusals));
        for kind in sample(1, kinds) {
            let solved: &[&str] = match (&*exercise, kind) {
                ("basics", "alone" | "never-reads") => &["Task 1: echo", "Task 2: unique ids"],
                ("basics", "echoes" | "own-keys" | "first-only") => &["Task 1: echo"],
                _ => &[],
            };
            assert_eq!(passed("lazy", &exercise, "", &[kind]), solved, "{exercise}: {kind}");
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn solutions_without_a_disk_fail_each_test_with_crashes() {
    if !has("python3") {
        return;
    }
    for (exercise, only) in sample(
        1,
        [
            ("two-phase-commit", "3-"),
            ("fenced-lock", "2-"),
            ("raft-kv", "3-"),
            ("raft-kv", "4-"),
            ("sharded-kv", "2-"),
        ],
    ) {
        let passed = passed("solutions", exercise, only, &[&exercise.replace('-', "_"), "no-disk"]);
        assert!(passed.is_empty(), "{exercise}: {passed:?}");
    }
}

/// Runs a workload on lazy nodes. `change` is a statement in Python, which runs before the reply `body` is sent.
fn run(directory: &Path, workload: &str, kind: &str, change: &str, flags: &str) -> Output {
    let source = examples().join("course/lazy/node.py");
    let program = fs::read_to_string(&source).expect("the lazy nodes");
    fs::copy(source, directory.join("node.py")).expect("an executable copy");
    fs::write(directory.join("node.py"), program.replace("print(", &format!("{change}\n        print(")))
        .expect("a file");

    let line = format!(
        "maelstrom test -w {workload} --bin ./node.py --time-limit 3 --rate 30 --key-count 3 --no-shrink {flags} {kind} {workload}"
    );
    let output = netsplit_line(directory, &line);
    assert!(!output.stdout.contains("no node ends"), "{output:?}");
    output
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn lazy_nodes_fail_each_workload_that_they_do_not_solve() {
    if !has("python3") {
        return;
    }
    let directory = empty_directory("lazy-workloads");
    for workload in sample(1, STATEFUL.into_iter().chain(STATELESS)) {
        // Maelstrom lets a node refuse requests that another node serves.
        for kind in sample(2, KINDS.into_iter().chain(["never-reads"])) {
            let is_solved = match kind {
                "alone" | "never-reads" => STATELESS.contains(&workload),
                _ => (workload, kind) == ("echo", "echoes"),
            };
            let output = run(&directory, workload, kind, "", "--node-count 2");
            assert_eq!(output.status.code(), Some(i32::from(!is_solved)), "{workload}: {kind}: {output:?}");
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_single_node_without_a_disk_is_right_until_it_is_killed() {
    if !has("python3") {
        return;
    }
    let directory = empty_directory("lazy-single");
    for workload in sample(1, STATEFUL.into_iter().chain(STATELESS)) {
        let whole = run(&directory, workload, "alone", "", "--node-count 1");
        assert!(whole.status.success(), "{workload}: {whole:?}");

        let kills =
            "--node-count 1 --concurrency 30 --nemesis kill --nemesis-interval 1 --test-count 3 --jobs 1";
        let killed = run(&directory, workload, "alone", "", kills);
        assert_eq!(killed.status.code(), Some(i32::from(workload != "echo")), "{workload}: {killed:?}");
    }
}

/// A condition in Python that holds for the last reads, which come after 13 seconds.
const IS_LAST: &str = "time.monotonic() - vars(store).setdefault('began', time.monotonic()) > 12";

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_slow_node_is_right() {
    if !has("python3") {
        return;
    }
    let directory = empty_directory("lazy-slow");
    for workload in sample(2, STATEFUL) {
        let output = run(
            &directory,
            workload,
            "alone",
            &format!("time.sleep(4 if {IS_LAST} else 0.2)"),
            "--node-count 1",
        );
        assert!(output.status.success(), "{workload}: {output:?}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_reply_must_fit_its_request() {
    if !has("python3") {
        return;
    }
    let directory = empty_directory("lazy-replies");
    let (txn, poll, steps) = ("'txn' in body", "'msgs' in body", "expected the steps");
    let (read, cas) = ("'messages' in body", "request['type'] == 'cas'");
    let each_step = |step: &str| format!("body['txn'] = [{step} for f, k, v in body['txn']]");
    for (workload, when, change, expected) in [
        ("echo", "'node_id' in request", "body['type'] = 'ok'", "expected the type \"init_ok\""),
        ("broadcast", "'topology' in request", "del body['in_reply_to']", "2 in \"in_reply_to\""),
        ("echo", "request['msg_id'] == 3", "body |= error(11)", "with an error"),
        ("broadcast", read, "body['messages'] += ['x']", "has \"x\", which no node had accepted"),
        (
            "g-set",
            "'element' in request and len(store.elements) == 2",
            "body |= error(11)",
            "no node had accepted",
        ),
        ("g-set", IS_LAST, "body |= error(11)", "does not complete its last read"),
        ("g-counter", IS_LAST, "continue", "does not complete its last read"),
        ("pn-counter", IS_LAST, "time.sleep(4); body['value'] += 1", "the accepted additions make"),
        ("kafka", poll, "body['msgs']['x'] = [[0, 1]]", "which the request does not name"),
        ("kafka", poll, "body['msgs'] = {}", "no poll returns"),
        (
            "kafka",
            "'offset' in body",
            "store.values[request['key']] += [[body['offset'] + 1, [request['msg']]]]",
            "no node had accepted",
        ),
        ("kafka", "'offsets' in body", "body['offsets'] = [1]", "a map of keys to integers"),
        ("lin-kv", cas, "body |= error(22)", "no request of the type \"cas\""),
        ("lin-kv", cas, "body |= error(13)", "no request of the type \"cas\""),
        ("txn-list-append", txn, "body['txn'].pop()", steps),
        ("txn-list-append", txn, "body['txn'].reverse()", steps),
        ("txn-list-append", txn, &each_step("[f, k + 1, v]"), steps),
        ("txn-list-append", txn, &each_step("[f, k, 1 if f == 'r' else v]"), "a list of integers or null"),
        ("txn-rw-register", txn, &each_step("[f, k, v and v + 1]"), steps),
        ("txn-rw-register", txn, &each_step("['r', k, None]"), steps),
        ("txn-rw-register", txn, &each_step("[f, k, [] if f == 'r' else v]"), "an integer or null"),
    ] {
        let output = run(&directory, workload, "alone", &format!("if {when}: {change}"), "--node-count 1");
        assert!(output.status.code() == Some(1) && output.stdout.contains(expected), "{change}: {output:?}");
    }
}

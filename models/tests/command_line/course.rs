//! Hand-outs for courses: what `netsplit course` writes, and that each test fails the mistake that it was made against.
//!
//! The solutions are in `examples/course/solutions` and, for the basics, in `examples/maelstrom`. They need Python and Node.js, without which their tests are skipped, but not in CI.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::skip;
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// For each task, a program that solves it, the name that it needs in its directory, and the argument that switches on its mistake.
const SOLUTIONS: [(&str, &str, &str, &str); 7] = [
    ("1-echo", "echo.py", "node.py", "late"),
    ("2-unique-ids", "unique_ids.sh", "run", "same"),
    ("3-broadcast", "broadcast.py", "node.py", "near"),
    ("4-partitions", "broadcast.py", "node.py", "once"),
    ("5-counters", "merge.js", "run", "add"),
    ("6-store", "registers.py", "node.py", "copies"),
    ("6-store", "registers.py", "node.py", "alone"),
];

fn examples() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples")
}

/// Creates an empty folder for a test.
fn folder(name: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("course-{name}"));
    let _ = fs::remove_dir_all(&path);
    fs::create_dir_all(&path).expect("a folder for the test");
    path
}

fn netsplit(folder: &Path, arguments: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_netsplit"));
    command.current_dir(folder).args(arguments).output().expect("the command can be started")
}

fn errors(output: &Output) -> String {
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

fn printed(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn graded(folder: &Path, arguments: &[&str]) -> Value {
    let output = netsplit(folder, &[&["grade", ".", "--json"], arguments].concat());
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
}

/// Returns whether a command is installed and nodes can run. CI must have all but the compilers.
fn has(tool: &str) -> bool {
    if Command::new(tool).arg("--version").output().is_ok() {
        return !skip::lacks_namespaces();
    }
    let announce = if ["go", "javac"].contains(&tool) { skip::announce } else { skip::announce_outside_ci };
    announce(&format!("{tool} is missing"));
    false
}

#[test]
fn each_test_of_the_basics_passes_a_solution_and_fails_its_mistake() {
    let hidden = examples().join("course/hidden/basics").canonicalize().expect("the hidden tests");
    let hidden = ["--tests", hidden.to_str().expect("a path")];
    for (test, program, name, mistake) in SOLUTIONS {
        if !has(if program.ends_with("js") { "node" } else { "python3" }) {
            continue;
        }
        let folder = folder(test);
        assert!(netsplit(&folder, &["course", "new", ".", "--language", "python"]).status.success());
        fs::remove_file(folder.join("node.py")).expect("the node of the hand-out");
        fs::copy(examples().join("maelstrom").join(program), folder.join(name)).expect("a copy");
        for tests in [&[][..], &hidden] {
            let only = [tests, &["--only", test]].concat();
            let passed = graded(&folder, &only);
            assert!(passed["points"] == passed["of"] && passed["of"] != 0, "{test}: {passed}");
            let failed = graded(&folder, &[&only[..], &["--", mistake]].concat());
            assert_eq!(failed["points"], 0, "{test} with {mistake}");
            let has_reason = failed["tests"][0].get("failure").is_some();
            assert_eq!(has_reason, tests.is_empty(), "a hidden test reveals nothing: {failed}");
        }
    }
}

/// The file name of a test, and its mistakes, each with the rule that it breaks.
type Planted = (&'static str, &'static [(&'static str, &'static str)]);

const SERIALIZABLE: &str = "transactions are strict-serializable";
const LINEARIZABLE: &str = "the store is linearizable";
const ANSWERS: &str = "nodes answer when they can";

/// Checks that the open and the hidden tests of an exercise pass its solution, and fail their mistakes for the right reason.
fn check_exercise(exercise: &str, planted: &[Planted]) {
    if !has("python3") {
        return;
    }
    let (folder, course) = (folder(exercise), examples().join("course"));
    assert!(netsplit(&folder, &["course", "new", exercise, "--language", "python"]).status.success());
    let solutions = course.join("solutions").display().to_string();
    let solution = &exercise.replace('-', "_");
    let (open, hidden) = (folder.join(exercise).join("tests"), course.join("hidden").join(exercise));
    // A run takes about a second, so a hidden test gets only its first mistake.
    for (tests, most) in [(open, usize::MAX), (hidden, 1)] {
        assert_eq!(fs::read_dir(&tests).expect("the tests").count(), planted.len(), "{tests:?}");
        let grade = ["grade", &solutions, "--tests", tests.to_str().expect("a path"), "--hint", "1"];
        let passed = netsplit(&folder, &[&grade[..], &["--", solution]].concat());
        assert!(passed.status.success(), "{tests:?}: {passed:?}");
        for (test, mistakes) in planted {
            for (mistake, rule) in mistakes.iter().take(most) {
                let failed =
                    netsplit(&folder, &[&grade[..], &["--only", test, "--", solution, mistake]].concat());
                let is_found = printed(&failed).contains(&format!("`{rule}` is violated"));
                assert!(is_found, "{tests:?}, {test} with {mistake}: {failed:?}");
            }
        }
    }
}

#[test]
fn the_tests_of_two_phase_commit_find_their_mistakes() {
    let crashes =
        &[("forgets-votes", SERIALIZABLE), ("forgets-decisions", SERIALIZABLE), ("never-asks", ANSWERS)];
    check_exercise(
        "two-phase-commit",
        &[
            ("1-isolation", &[("no-locks", SERIALIZABLE)]),
            ("2-partitions", &[("central", ANSWERS), ("one-phase", SERIALIZABLE)]),
            ("3-crashes", crashes),
        ],
    );
}

#[test]
fn the_tests_of_the_lock_find_their_mistakes() {
    const HOLDER: &str = "the lock has one holder";
    check_exercise(
        "fenced-lock",
        &[
            (
                "1-leases",
                &[("unfenced", "old tokens are refused"), ("forever", ANSWERS), ("any-release", HOLDER)],
            ),
            ("2-crashes", &[("forgets-tokens", "tokens grow"), ("forgets-lease", HOLDER)]),
        ],
    );
}

#[test]
fn the_tests_of_raft_find_their_mistakes() {
    check_exercise(
        "raft-kv",
        &[
            ("1-election", &[("votes-twice", "a term has one leader"), ("loyal", ANSWERS)]),
            (
                "2-log",
                &[("local-reads", LINEARIZABLE), ("no-majority", LINEARIZABLE), ("any-log", LINEARIZABLE)],
            ),
            ("3-persistence", &[("forgets-log", LINEARIZABLE), ("no-fsync", LINEARIZABLE)]),
            ("4-snapshots", &[("no-snapshots", "no node ends"), ("no-install", ANSWERS)]),
        ],
    );
}

#[test]
fn the_tests_of_the_sharded_store_find_their_mistakes() {
    let moves = &[
        ("no-value", LINEARIZABLE),
        ("keeps-serving", LINEARIZABLE),
        ("installs-twice", LINEARIZABLE),
        ("sends-once", ANSWERS),
    ];
    check_exercise("sharded-kv", &[("1-moves", moves), ("2-faults", &[("never-moves", ANSWERS)])]);
}

#[test]
fn a_node_that_does_not_answer_in_time_is_drawn_but_not_shrunk() {
    if !has("python3") {
        return;
    }
    let (folder, course) = (folder("window"), examples().join("course"));
    let [solutions, tests] =
        ["solutions", "hidden/fenced-lock"].map(|name| course.join(name).display().to_string());
    let grade = ["grade", &solutions, "--tests", &tests, "--only", "leases"];
    let shown = |hint: &[&str]| {
        printed(&netsplit(&folder, &[&grade, hint, &["--", "fenced_lock", "forever"]].concat()))
    };
    assert_eq!(shown(&[]), "    0 of 3   Task 1: leases and fencing\n    0 of 3   points\n");
    let picture = shown(&["--hint", "3"]);
    assert!(picture.contains("is not shrunk") && picture.contains("what led to it"), "{picture}");
}

#[test]
fn a_hand_out_has_the_exercise_that_is_named() {
    let folder = folder("named");
    for (arguments, title) in [
        (&["raft-kv"][..], "# Part 1: election"),
        (&["week-3", "--exercise", "sharded-kv"], "# Task 1: keys that move"),
        (&["homework"], "# Task 1: echo"),
    ] {
        assert!(
            netsplit(&folder, &[&["course", "new", "--language", "go"], arguments].concat()).status.success()
        );
        let tasks = fs::read_to_string(folder.join(arguments[0]).join("README.md")).expect("the tasks");
        assert!(tasks.contains(title) && tasks.contains("cas_ok") && tasks.contains("`node.go`"), "{tasks}");
    }
}

#[test]
fn a_class_gets_the_same_points_whole_and_in_parts() {
    if !has("python3") {
        return;
    }
    let folder = folder("class");
    for name in ["class/ada", "class/bob", "class/cy", "class/dee", "class/.git", "hidden"] {
        fs::create_dir_all(folder.join(name)).expect("a folder");
    }
    let copy = |from: &str, to: &str| fs::copy(examples().join(from), folder.join(to)).expect("a copy");
    copy("course/hidden/basics/1-echo.toml", "hidden/echo.toml");
    copy("maelstrom/echo.py", "class/ada/node.py");
    fs::write(folder.join("class/bob/node.py"), "raise SystemExit(3)").expect("a file");
    symlink("../ada/node.py", folder.join("class/dee/node.py")).expect("a link");
    let grade = |more: &[&str]| netsplit(&folder, &[&["grade", "class", "--tests", "hidden"], more].concat());
    let table = grade(&[]);
    assert_eq!(table.status.code(), Some(1), "{table:?}");
    let expected = "  #1  Task 1: echo

      #1  points
max    1       1
ada    1       1
bob    0       0
cy     0       0  cy: there is no program; expected node.go, node.py, node.rs, Node.java, or an executable file `run`
dee    0       0  dee/node.py: a program may use only files in its directory, dee
";
    assert_eq!(printed(&table), expected);
    let rows = |more: &[&str]| {
        let json: Value = serde_json::from_slice(&grade(&[&["--json"], more].concat()).stdout).expect("JSON");
        json["hand_ins"].as_array().expect("a list").clone()
    };
    let whole = rows(&["--jobs", "1"]);
    let test = json!({"title": "Task 1: echo", "points": 0, "of": 1});
    assert_eq!(whole[1], json!({"name": "bob", "points": 0, "of": 1, "tests": [test]}));
    // One of five parts is empty.
    assert_eq!((1..=5).flat_map(|part| rows(&["--part", &format!("{part}/5")])).collect::<Vec<_>>(), whole);
    assert!(errors(&grade(&["--hint", "1"])).contains("--hint: expected the directory of one program"));
    assert!(errors(&netsplit(&folder, &["grade", "class"])).contains("name yours with --tests"));
    assert!(
        errors(&netsplit(&folder, &["grade", "class/ada", "--part", "1/2"])).contains("--part: expected")
    );
}

#[test]
fn a_program_can_neither_read_nor_change_hidden_tests() {
    if !has("rustc") {
        return;
    }
    let folder = folder("sealed");
    for name in ["hidden", "reads", "includes", "links/netsplit-build"] {
        fs::create_dir_all(folder.join(name)).expect("a folder");
    }
    let test = folder.join("hidden/echo.toml");
    fs::copy(examples().join("course/hidden/basics/1-echo.toml"), &test).expect("a copy");
    let text = fs::read_to_string(&test).expect("the test");
    let grade = |name: &str| netsplit(&folder, &["grade", name, "--tests", "hidden", "--hint", "1"]);

    let script = format!("#!/bin/sh\nread line\ntest -e '{}' && exit 3\nexit 4\n", test.display());
    fs::write(folder.join("reads/run"), script).expect("a file");
    fs::set_permissions(folder.join("reads/run"), fs::Permissions::from_mode(0o755)).expect("the file");
    assert!(printed(&grade("reads")).contains("ended with status 4"));

    let program = "fn main() { print!(\"{}\", include_str!(\"../hidden/echo.toml\")) }";
    fs::write(folder.join("includes/node.rs"), program).expect("a file");
    assert!(errors(&grade("includes")).contains("echo.toml: a program may use only files in its directory"));

    fs::write(folder.join("links/node.rs"), "fn main() {}").expect("a file");
    symlink(&test, folder.join("links/netsplit-build/.gitignore")).expect("a link");
    assert!(errors(&grade("links")).contains("is not written to a link"));
    assert_eq!(fs::read_to_string(&test).expect("the test"), text);
}

#[test]
fn a_wrong_time_to_answer_is_explained() {
    let folder = folder("must-answer");
    assert!(netsplit(&folder, &["course", "new", "fenced-lock", "--language", "python"]).status.success());
    let file = folder.join("fenced-lock/tests/1-leases.toml");
    let text = fs::read_to_string(&file).expect("the test");
    for (right, wrong, expected) in [
        ("\"n2\"", "\"n3\"", "must_answer: unknown node \"n3\""),
        ("until = \"30s\"", "until = \"31s\"", "`until` not after time_limit"),
    ] {
        fs::write(&file, text.replace(right, wrong)).expect("a file");
        let output = netsplit(&folder, &["grade", "fenced-lock"]);
        assert!(!has("python3") || errors(&output).contains(expected), "{output:?}");
    }
}

#[test]
fn starter_code_starts_as_it_is_in_each_language() {
    for (language, tool) in [("go", "go"), ("python", "python3"), ("rust", "rustc"), ("java", "javac")] {
        if !has(tool) {
            continue;
        }
        let folder = folder(language);
        assert!(netsplit(&folder, &["course", "new", "work", "--language", language]).status.success());
        let graded = graded(&folder.join("work"), &["--only", "1-echo"]);
        // It answers the first message, and no other.
        let rule = "`requests of each kind succeed` is violated: no request of the type \"echo\" succeeds; \
                    the first one went to n0";
        assert_eq!(
            graded,
            json!({"points": 0, "of": 1, "tests": [
                {"title": "Task 1: echo", "points": 0, "of": 1, "failure": {"seed": 1, "rule": rule}}
            ]}),
            "{language}"
        );
    }
}

#[test]
fn a_failure_is_not_replayed_with_a_program_that_is_out_of_date() {
    if !has("rustc") {
        return;
    }
    let folder = folder("stale");
    assert!(netsplit(&folder, &["course", "new", ".", "--language", "rust"]).status.success());
    let said = printed(&netsplit(&folder, &["grade", ".", "--only", "1-echo", "--hint", "9", "--no-shrink"]));
    let failure = said.split_whitespace().last().expect("the last line replays the failure");
    assert!(netsplit(&folder, &["replay", failure]).status.success(), "{said}");
    let source = fs::read_to_string(folder.join("node.rs")).expect("the node of the hand-out");
    fs::write(folder.join("node.rs"), source + "// changed\n").expect("a file");
    let error = errors(&netsplit(&folder, &["replay", failure]));
    assert!(error.contains("node.rs has changed since it was compiled; run `netsplit grade "), "{error}");
}

#[test]
fn a_flood_is_the_only_violation_and_is_not_shrunk() {
    if !has("python3") {
        return;
    }
    let program = examples().join("maelstrom/broadcast.py").display().to_string();
    let test = ["maelstrom", "test", "-w", "broadcast", "--time-limit", "2", "--max-message-rate", "100"];
    let said = printed(&netsplit(&folder("flood"), &[&test[..], &["--bin", &program, "again"]].concat()));
    assert!(said.contains("violated  no node floods the network: n"), "{said}");
    assert!(
        said.matches("violated").count() == 1 && said.contains("not shrunk: each run with a flood"),
        "{said}"
    );
}

#[test]
fn hints_come_one_after_the_other_and_the_last_one_shows_the_failure() {
    if !has("python3") {
        return;
    }
    let folder = folder("hints");
    assert!(netsplit(&folder, &["course", "new", ".", "--language", "python"]).status.success());
    let shown = |hints: &str| {
        let output = netsplit(&folder, &["grade", ".", "--only", "1-echo", "--hint", hints]);
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        printed(&output)
    };
    let [first, second, size, last] = ["1", "2", "4", "5"].map(shown);
    assert!(first.contains("is violated") && !first.contains("Reply to"), "{first}");
    assert!(second.contains("Reply to") && second.contains("--hint 3"), "{second}");
    assert!(size.contains("enough to fail: 0 faults, 0 messages, 1 operation,"), "{size}");
    assert!(!size.contains("what led to it"), "{size}");
    assert!(last.contains("what led to it") && last.contains("replay "), "{last}");
    let replay = last.lines().find_map(|line| line.strip_prefix("replay ")?.split_once(" replay "));
    let (_, file) = replay.expect("a command that replays the failure");
    let replayed = netsplit(&folder, &["replay", file]);
    assert!(replayed.status.success(), "{replayed:?}");
}

#[test]
fn a_hand_out_replaces_no_file() {
    let folder = folder("own");
    fs::write(folder.join("node.go"), "my own work").expect("a file");
    let output = netsplit(&folder, &["course", "new", ".", "--language", "go"]);
    assert!(errors(&output).contains("./node.go: the file exists, and is not replaced"), "{output:?}");
    assert_eq!(fs::read_dir(&folder).expect("the folder").count(), 1, "nothing else is written");
    assert_eq!(fs::read_to_string(folder.join("node.go")).expect("the file"), "my own work");
}

#[test]
fn a_folder_that_cannot_be_graded_is_explained() {
    let folder = folder("wrong");
    assert!(netsplit(&folder, &["course", "new", "work", "--language", "rust"]).status.success());
    let fails = |arguments: &[&str], expected: &str| {
        let output = netsplit(&folder, &[&["grade"], arguments].concat());
        assert!(errors(&output).contains(expected), "{arguments:?}: {output:?}");
    };
    fails(&["none"], "none: there is no such directory");
    fails(&["work/tests"], "work/tests/tests: expected the public tests");
    fails(&["work", "--tests", "work/tests"], "the program could read the tests");
    fails(&["work", "--only", "7"], "1-echo.toml, 2-unique-ids.toml");
    fs::write(folder.join("work/node.rs"), "fn main() { missing() }").expect("a file");
    fails(&["work"], "work/node.rs: does not compile\nerror[E0425]: cannot find function `missing`");
    fs::write(folder.join("work/node.py"), "").expect("a file");
    fails(&["work"], "work: expected one program, but there are node.py and node.rs");
    for name in ["node.rs", "node.py"] {
        fs::remove_file(folder.join("work").join(name)).expect("the file");
    }
    fails(&["work"], "work: there is no program; expected node.go, node.py");
    fs::write(folder.join("work/run"), "#!/bin/sh\n").expect("a file");
    fails(&["work"], "work/run: the file is not executable; run `chmod +x");
}

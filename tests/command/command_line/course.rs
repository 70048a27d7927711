//! Hand-outs for courses: what `netsplit course` writes, and that each test fails the mistake that it was made against.
//!
//! The solutions are in `examples/course/solutions` and, for the basics, in `examples/maelstrom`. They need Python and Node.js, without which their tests are skipped, but not in CI.
#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]

use crate::skip;
use crate::support::{Capture, Output, command, empty_directory, netsplit};
use netsplit_tests::root;
use netsplit_tests::sample;
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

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

pub(crate) fn examples() -> PathBuf {
    root().join("examples")
}

/// Expects the exit status of an error, and returns stderr.
pub(crate) fn errors(output: &Output) -> String {
    output.assert_code(2).stderr.clone()
}

fn graded(folder: &Path, arguments: &[&str]) -> Value {
    netsplit(folder, &[&["grade", ".", "--json"], arguments].concat()).json()
}

/// Returns whether a command is installed and nodes can run. CI must have all but the compilers.
pub(crate) fn has(tool: &str) -> bool {
    if Command::new(tool).arg("--version").output().is_ok() {
        return !skip::lacks_namespaces();
    }
    let announce = if ["go", "javac"].contains(&tool) { skip::announce } else { skip::announce_outside_ci };
    announce(&format!("{tool} is missing"));
    false
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn each_test_of_the_basics_passes_a_solution_and_fails_its_mistake() {
    let hidden = examples().join("course/hidden/basics").canonicalize().expect("the hidden tests");
    let hidden = ["--tests", hidden.to_str().expect("a path")];
    for (test, program, name, mistake) in sample(1, SOLUTIONS) {
        if !has(if program.ends_with("js") { "node" } else { "python3" }) {
            continue;
        }
        let folder = empty_directory(test);
        netsplit(&folder, &["course", "new", ".", "--language", "python"]).assert_code(0);
        fs::remove_file(folder.join("node.py")).expect("the node of the hand-out");
        fs::copy(examples().join("maelstrom").join(program), folder.join(name)).expect("a copy");
        for (tests, files) in [(&[][..], &folder.join("tests")), (&hidden, &PathBuf::from(hidden[1]))] {
            let only = [tests, &["--only", test]].concat();
            let short = with_one_seed(files, &empty_directory("basics-short"));
            let passed = graded(&folder, &["--tests", &short, "--only", test]);
            assert!(passed["points"] == passed["of"] && passed["of"] != 0, "{test}: {passed}");
            let failed = graded(&folder, &[&only[..], &["--", mistake]].concat());
            assert_eq!(failed["points"], 0, "{test} with {mistake}");
            let has_reason = failed["tests"][0].get("failure").is_some();
            assert_eq!(has_reason, tests.is_empty(), "a hidden test reveals nothing: {failed}");
        }
    }
}

/// Copies tests, with only the first seed of each. `.ci/long course` runs all seeds and all injected bugs.
fn with_one_seed(tests: &Path, to: &Path) -> String {
    fs::create_dir_all(to).expect("a directory");
    for file in fs::read_dir(tests).expect("the tests").flatten() {
        let text = fs::read_to_string(file.path()).expect("a test");
        let lines: Vec<&str> = text.lines().filter(|line| !line.starts_with("runs = ")).collect();
        fs::write(to.join(file.file_name()), lines.join("\n")).expect("a file");
    }
    to.display().to_string()
}

const SERIALIZABLE: &str = "transactions are strict-serializable";
const LINEARIZABLE: &str = "the store is linearizable";
const ANSWERS: &str = "nodes answer when they can";

/// Checks that the hidden tests of an exercise pass its solution. `planted` has public tests, each with a bug and the rule that it
/// breaks.
fn check_exercise(exercise: &str, planted: &[[&str; 3]]) {
    if !has("python3") {
        return;
    }
    let (folder, course) = (empty_directory(exercise), examples().join("course"));
    netsplit(&folder, &["course", "new", exercise, "--language", "python"]).assert_code(0);
    let (solutions, solution) = (course.join("solutions").display().to_string(), &exercise.replace('-', "_"));
    let (public, hidden) = (folder.join(exercise).join("tests"), course.join("hidden").join(exercise));
    let count = |tests: &Path| fs::read_dir(tests).expect("the tests").count();
    assert_eq!(count(&public), count(&hidden));
    let grade = |tests: &str, more: &[&str]| {
        netsplit(&folder, &[&["grade", &solutions, "--tests", tests, "--hint", "1"], more].concat())
    };
    grade(&with_one_seed(&hidden, &folder.join("short")), &["--", solution]).assert_code(0);
    for [test, bug, rule] in sample(1, planted) {
        let failed = grade(&public.display().to_string(), &["--only", test, "--", solution, bug]);
        assert!(failed.stdout.contains(&format!("`{rule}` is violated")), "{test} with {bug}: {failed:?}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_tests_of_two_phase_commit_find_their_mistakes() {
    let planted = [
        ["1-isolation", "no-locks", SERIALIZABLE],
        ["2-partitions", "central", ANSWERS],
        ["3-crashes", "forgets-votes", SERIALIZABLE],
    ];
    check_exercise("two-phase-commit", &planted);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_tests_of_the_lock_find_their_mistakes() {
    let planted = [
        ["1-leases", "unfenced", "old tokens are refused"],
        ["2-crashes", "forgets-tokens", "tokens grow"],
        ["2-crashes", "forgets-lease", "the lock has one holder"],
    ];
    check_exercise("fenced-lock", &planted);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_tests_of_raft_find_their_mistakes() {
    let planted = [
        ["1-election", "votes-twice", "a term has one leader"],
        ["2-log", "no-majority", LINEARIZABLE],
        ["3-persistence", "forgets-log", LINEARIZABLE],
        ["4-snapshots", "no-snapshots", "no node ends"],
    ];
    check_exercise("raft-kv", &planted);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_tests_of_the_sharded_store_find_their_mistakes() {
    check_exercise(
        "sharded-kv",
        &[["1-moves", "no-value", LINEARIZABLE], ["2-faults", "never-moves", ANSWERS]],
    );
}

/// Creates a directory with files, and the directory `hidden` with the test of `echo`.
pub(crate) fn with_files(name: &str, files: &[(&str, &str)]) -> PathBuf {
    let folder = empty_directory(name);
    let test = fs::read_to_string(examples().join("course/hidden/basics/1-echo.toml")).expect("the test");
    for (path, text) in files.iter().chain(&[("hidden/echo.toml", test.as_str())]) {
        fs::create_dir_all(folder.join(path).parent().expect("a directory")).expect("a directory");
        fs::write(folder.join(path), text).expect("a file");
    }
    folder
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_class_from_an_archive_is_found_and_each_zero_has_its_reason() {
    if !has("python3") {
        return;
    }
    let echo = fs::read_to_string(examples().join("maelstrom/echo.py")).expect("a solution");
    let folder = with_files(
        "reasons",
        &[
            ("zip/__MACOSX/class/._node.py", ""),
            ("zip/class/late.zip", ""),
            ("zip/class/=1+1/code/echo/node.py", &echo),
            ("zip/class/=1+1/__MACOSX/node.py", ""),
            ("zip/class/case/Node.py", &echo),
            ("zip/class/colon/node.py", "\ndef tick()\n"),
            ("zip/class/empty/node.py", "\n"),
            ("zip/class/loop/node.py", "\n\nwhile True: pass\n"),
            ("zip/class/prints/node.py", "print('hello', flush=True)\nwhile True: input()"),
            ("zip/class/raises/node.py", "import json\njson.loads('')"),
            ("zip/class/twice/new/node.py", &echo),
            ("zip/class/twice/old/node.py", &echo),
        ],
    );
    let output = netsplit(&folder, &["grade", "zip", "--tests", "hidden", "--format", "csv"]);
    let expected = r#"name,Task 1: echo,points,of,reason
'=1+1,1,1,1,
case,0,0,1,"case: there is no program; expected node.go, node.py, node.rs, Node.java, or an executable file `run`, not Node.py"
colon,0,0,1,n0 does not compile: node.py:2: SyntaxError:
empty,0,0,1,empty/node.py: the file is empty
loop,0,0,1,n0 is in an endless loop at node.py:3: it computed for 3 s
prints,0,0,1,"n0 printed ""hello"" to stdout, which is not a message
raises,0,0,1,n0 ended with status 1: node.py:2: json.decoder.JSONDecodeError:
twice,0,0,1,"twice: expected one program, but there are some in twice/new and twice/old"
"#;
    let csv = &output.stdout;
    assert_eq!(csv.lines().count(), expected.lines().count(), "{output:?}");
    assert!(csv.lines().zip(expected.lines()).all(|(line, start)| line.starts_with(start)), "{csv}");
    let notes = "note: skipped zip/__MACOSX, which macOS adds to archives
note: took zip/class for the directory of the class
note: skipped zip/class/late.zip: a submission is a directory
note: the program of zip/class/=1+1 is in zip/class/=1+1/code/echo
";
    // This depends on the machine.
    let of_cpu = "netsplit: this CPU cannot hide rdrand, so programs that use it do not repeat\n";
    assert_eq!(output.stderr.replace(of_cpu, ""), notes);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn autograders_get_points_and_nothing_that_a_program_prints() {
    if !has("python3") {
        return;
    }
    let echo = fs::read_to_string(examples().join("maelstrom/echo.py")).expect("a solution");
    let files =
        [("ada/code/node.py", &*echo), ("bob/node.py", "raise SystemExit(input())"), ("cy/notes.txt", "")];
    let folder = with_files("autograders", &files);
    let result = |name: &str, more: &[&str]| -> Value {
        netsplit(&folder, &[&["grade", name, "--tests", "hidden", "--format"], more].concat()).json()
    };
    let gradescope = |score: u32, output: &str| json!({"score": score, "tests": [{"name": "Task 1: echo", "score": score, "max_score": 1, "output": output}]});
    assert_eq!(result("ada", &["gradescope"]), gradescope(1, ""));
    assert_eq!(result("bob", &["gradescope"]), gradescope(0, "`no node ends` is violated"));
    assert!(result("bob", &["gradescope", "--hint", "1"]).to_string().contains("node_ids"));
    assert!(result("cy", &["gradescope"]).to_string().contains("cy: there is no program"));
    let test = json!({"name": "Task 1: echo", "status": "pass", "score": 1, "test_code": "", "line_no": 0});
    let expected = json!({"version": 1, "status": "pass", "max_score": 1, "tests": [test]});
    assert_eq!(result("ada", &["github-classroom"]), expected);
    assert_eq!(result("cy", &["github-classroom"])["status"], "fail");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_store_whose_cas_stops_succeeding_gets_no_points() {
    if !has("python3") {
        return;
    }
    let folder = empty_directory("cas");
    let solution = fs::read_to_string(examples().join("maelstrom/registers.py")).expect("a solution");
    fs::write(folder.join("node.py"), solution.replace("[\"from\"]", "[\"from\"] + 5 * (key >= 5)"))
        .expect("a file");
    let tests = examples().join("course/hidden/basics").display().to_string();
    let said = netsplit(&folder, &["grade", ".", "--tests", &tests, "--only", "6", "--hint", "1"]).stdout;
    assert!(said.contains(ANSWERS) && said.contains("refuses `cas"), "{said}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_picture_of_a_long_run_marks_the_operations_at_fault() {
    if !has("python3") {
        return;
    }
    let (folder, course) = (empty_directory("picture"), examples().join("course"));
    let [solutions, tests] =
        ["solutions", "hidden/two-phase-commit"].map(|name| course.join(name).display().to_string());
    let grade = ["grade", &solutions, "--tests", &tests, "--only", "1", "--hint", "3"];
    let said = netsplit(&folder, &[&grade[..], &["--", "two_phase_commit", "no-locks"]].concat()).stdout;
    // The test has the clients c4 to c11.
    let client = |line: &str| line.strip_prefix('c')?.split([' ', '.']).next()?.parse::<u32>().ok();
    let clients: Vec<u32> = said.lines().filter_map(client).collect();
    assert!(!clients.is_empty() && clients.iter().all(|client| (4..12).contains(client)), "{said}");
    assert!(said.contains("is not shrunk") && said.contains('!'), "{said}");
    assert!(said.contains(" n0  n1 ") && !said.contains("n0 n0"), "{said}");
    let page = fs::read_to_string(folder.join("netsplit-failures/1-isolation-seed-1000/index.html"));
    let page = page.expect("the trace viewer");
    assert!(
        clients.iter().all(|client| page.contains(&format!("[{client},"))) && page.contains("\"moments\":[[")
    );
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_node_that_does_not_answer_in_time_is_drawn_but_not_shrunk() {
    if !has("python3") {
        return;
    }
    let (folder, course) = (empty_directory("window"), examples().join("course"));
    let [solutions, tests] =
        ["solutions", "hidden/fenced-lock"].map(|name| course.join(name).display().to_string());
    let grade = ["grade", &solutions, "--tests", &tests, "--only", "leases"];
    let shown =
        |hint: &[&str]| netsplit(&folder, &[&grade, hint, &["--", "fenced_lock", "forever"]].concat()).stdout;
    assert_eq!(shown(&[]), "    0 of 3   Task 1: leases and fencing\n    0 of 3   points\n");
    let picture = shown(&["--hint", "3"]);
    assert!(picture.contains("is not shrunk") && picture.contains("gets acquire"), "{picture}");
}

#[test]
fn a_hand_out_has_the_exercise_that_is_named() {
    let folder = empty_directory("named");
    for (arguments, title) in [
        (&["raft-kv"][..], "# Part 1: election"),
        (&["week-3", "--exercise", "sharded-kv"], "# Task 1: keys that move"),
        (&["homework"], "# Task 1: echo"),
    ] {
        netsplit(&folder, &[&["course", "new", "--language", "go"], arguments].concat()).assert_code(0);
        let tasks = fs::read_to_string(folder.join(arguments[0]).join("README.md")).expect("the tasks");
        assert!(tasks.contains(title) && tasks.contains("cas_ok") && tasks.contains("`node.go`"), "{tasks}");
    }
}

#[test]
fn starter_code_keeps_the_dev_container_of_a_repository() {
    let folder = empty_directory("settings");
    let own = folder.join(".devcontainer/devcontainer.json");
    fs::create_dir(folder.join(".devcontainer")).and_then(|()| fs::write(&own, "{}")).expect("a file");
    let output = netsplit(&folder, &["course", "new", ".", "--language", "go"]);
    assert!(output.status.success() && output.stderr.contains("json exists"), "{output:?}");
    assert_eq!(fs::read_to_string(own).expect("the file"), "{}");
    assert!(folder.join(".github/workflows/netsplit.yml").is_file());
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_class_gets_the_same_points_whole_and_in_parts() {
    if !has("python3") {
        return;
    }
    let folder = empty_directory("class");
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
    table.assert_code(1);
    let expected = "  #1  Task 1: echo

      #1  points
max    1       1
ada    1       1
bob    0       0  n0 ended with status 3
cy     0       0  cy: there is no program; expected node.go, node.py, node.rs, Node.java, or an executable file `run`
dee    0       0  dee/node.py: a program may use only files in its directory, dee
";
    assert_eq!(table.stdout, expected);
    let rows = |more: &[&str]| {
        let json = grade(&[&["--json"], more].concat()).json();
        json["hand_ins"].as_array().expect("a list").clone()
    };
    let whole = rows(&["--jobs", "1"]);
    let test = json!({"title": "Task 1: echo", "points": 0, "of": 1});
    assert_eq!(
        whole[1],
        json!({"name": "bob", "points": 0, "of": 1, "tests": [test], "reason": "n0 ended with status 3"})
    );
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
    let folder = empty_directory("sealed");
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
    assert!(grade("reads").stdout.contains("ended with status 4"));

    let program = "fn main() { print!(\"{}\", include_str!(\"../hidden/echo.toml\")) }";
    fs::write(folder.join("includes/node.rs"), program).expect("a file");
    assert!(errors(&grade("includes")).contains("node.rs:1: does not compile"));

    fs::write(folder.join("links/node.rs"), "fn main() {}").expect("a file");
    symlink(&test, folder.join("links/netsplit-build/.gitignore")).expect("a link");
    assert!(errors(&grade("links")).contains("is not written to a link"));
    assert_eq!(fs::read_to_string(&test).expect("the test"), text);
}

/// Returns the command that grades a class against the tests in `hidden`.
pub(crate) fn grade_class(folder: &Path, class: &str) -> Command {
    command(folder, &["grade", class, "--tests", "hidden", "--format", "csv"])
}

pub(crate) fn write_script(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().expect("a directory")).expect("a directory");
    fs::write(path, text).expect("a file");
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).expect("the file");
}

#[test]
fn no_first_line_and_no_link_mounts_files_of_the_teacher() {
    if !has("sh") {
        return;
    }
    let folder = with_files("first-lines", &[("class/ada/notes", ""), ("solutions/notes", "")]);
    let root = folder.display();
    let lines = [
        ("tests", "/usr/bin/env -S -u ./hidden sh".to_string()),
        ("other", "/usr/bin/env -S -u class/ada/notes sh".to_string()),
        ("elsewhere", format!("{root}/solutions/notes")),
        ("dots", format!("{root}/class/dots/../ada/notes")),
        ("link", format!("{root}/class/link/sh")),
    ];
    for (name, line) in &lines {
        write_script(&folder.join(format!("class/{name}/run")), &format!("#!{line}\n"));
    }
    symlink("../../hidden/echo.toml", folder.join("class/link/sh")).expect("a link");
    symlink("ada", folder.join("class/alias")).expect("a link");
    symlink("..", folder.join("class/up")).expect("a link");

    let output = grade_class(&folder, "class").capture();
    for (name, _) in lines {
        let row = format!("{name},0,0,1,\"a program may use only its directory and the installed programs");
        assert!(output.stdout.contains(&row), "{name}: {output:?}");
    }
    assert_eq!(output.stdout.matches("not a link to another submission").count(), 2, "{output:?}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn no_name_and_no_layout_shows_more_than_the_own_directory() {
    if !has("python3") {
        return;
    }
    // The class, the tests and the teacher's Python share a directory.
    let folder = with_files("layout", &[]);
    let names = ["ada", "faulthandler", "lib", "sbin", "shims"];
    let echo = fs::read_to_string(examples().join("maelstrom/echo.py")).expect("a solution");
    for name in names {
        let check = format!(
            "import glob, os\nassert not os.listdir() and not os.path.exists('{0}/hidden')\n\
             assert glob.glob('{0}/class/*') == [os.path.dirname(__file__)]\n",
            folder.display()
        );
        write_script(&folder.join(format!("class/{name}/node.py")), &(check + &echo));
    }
    let python = Command::new("python3").args(["-c", "import sys; print(sys.executable)"]).capture();
    fs::create_dir(folder.join("bin")).expect("a directory");
    symlink(python.stdout.trim(), folder.join("bin/python3")).expect("a link");
    symlink("../hidden", folder.join("class/hidden")).expect("a link");

    grade_class(&folder.join("class"), ".").env("PATH", folder.join("bin")).capture().assert_code(0);

    // A toolchain cannot be mounted without a class that lies in it.
    fs::rename(folder.join("class"), folder.join("lib")).expect("the class");
    let output = grade_class(&folder, "lib").env("PATH", folder.join("bin")).capture();
    assert!(errors(&output).contains("other submissions; move them out of"), "{output:?}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_compiler_reads_neither_files_nor_variables_of_the_teacher() {
    // A process of the teacher, which ends when its stdin is closed.
    let mut cat = Command::new("/bin/cat");
    let mut cat = cat.env_clear().env("TEACHERS", "MARKER").stdin(Stdio::piped()).spawn().expect("cat");
    let process = format!("compile_error!(include_str!(\"/proc/{}/environ\"));", cat.id());
    let files = [
        ("ada/Helper.java", "class Helper { MARKER }"),
        ("ada/go.mod", "module ada"),
        ("ada/ada.go", "package ada\nvar _ = MARKER"),
        ("file/node.rs", "compile_error!(include_str!(\"../ada/ada.go\"));"),
        ("variable/node.rs", "compile_error!(env!(\"TEACHERS\"));"),
        ("process/node.rs", &process),
        ("java/Node.java", "class Node extends Helper {}"),
        ("go/go.mod", "module node\nrequire ada v0.0.0\nreplace ada => ../ada"),
        ("go/node.go", "package main\nimport _ \"ada\"\nfunc main() {}"),
    ];
    let folder = with_files("compilers", &files);
    symlink("../ada/Helper.java", folder.join("java/Helper.java")).expect("a link");

    let tools =
        [("file", "rustc"), ("variable", "rustc"), ("process", "rustc"), ("java", "javac"), ("go", "go")];
    for (name, _) in tools.into_iter().filter(|(_, tool)| has(tool)) {
        let mut grade = command(&folder, &["grade", name, "--tests", "hidden"]);
        let error = errors(&grade.env("TEACHERS", "MARKER").capture());
        assert!(error.contains("does not compile") && !error.contains("MARKER"), "{name}: {error}");
    }
    cat.wait().expect("cat");
}

#[test]
fn the_public_tests_of_a_submission_stay_inside_its_boundary() {
    let test = "duration = '1s'\ngrade.points = 1\n[nodes.a]\ncommand = ['cat', '/s']\nsecrets.'/s'.variable = 'TEACHERS'";
    let folder = with_files("own-tests", &[("eve/tests/1.toml", test)]);
    write_script(&folder.join("eve/run"), "#!/bin/sh\n");
    assert!(errors(&netsplit(&folder, &["grade", "eve"])).contains("not the variable TEACHERS"));

    symlink("../../hidden/echo.toml", folder.join("eve/tests/2.toml")).expect("a link");
    assert!(
        errors(&netsplit(&folder, &["grade", "eve"])).contains("2.toml: a program may use only files in")
    );
}

#[test]
fn a_wrong_time_to_answer_is_explained() {
    let folder = empty_directory("must-answer");
    netsplit(&folder, &["course", "new", "fenced-lock", "--language", "python"]).assert_code(0);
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
    for (language, tool) in
        sample(1, [("python", "python3"), ("go", "go"), ("rust", "rustc"), ("java", "javac")])
    {
        if !has(tool) {
            continue;
        }
        let folder = empty_directory(language);
        netsplit(&folder, &["course", "new", "work", "--language", language]).assert_code(0);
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
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_failure_is_not_replayed_with_a_program_that_is_out_of_date() {
    if !has("rustc") {
        return;
    }
    let folder = empty_directory("stale");
    netsplit(&folder, &["course", "new", ".", "--language", "rust"]).assert_code(0);
    let said = netsplit(&folder, &["grade", ".", "--only", "1-echo", "--hint", "9", "--no-shrink"]).stdout;
    let failure = said.split_whitespace().last().expect("the last line replays the failure");
    assert!(netsplit(&folder, &["replay", failure]).status.success(), "{said}");
    let source = fs::read_to_string(folder.join("node.rs")).expect("the node of the hand-out");
    fs::write(folder.join("node.rs"), source + "// changed\n").expect("a file");
    let error = errors(&netsplit(&folder, &["replay", failure]));
    assert!(error.contains("node.rs has changed since it was compiled; run `netsplit grade "), "{error}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_flood_is_the_only_violation_and_is_not_shrunk() {
    if !has("python3") {
        return;
    }
    let program = examples().join("maelstrom/broadcast.py").display().to_string();
    let test = ["maelstrom", "test", "-w", "broadcast", "--time-limit", "2", "--max-message-rate", "100"];
    let said =
        netsplit(&empty_directory("flood"), &[&test[..], &["--bin", &program, "again"]].concat()).stdout;
    assert!(said.contains("\n  `no node floods the network` is violated\n"), "{said}");
    assert!(
        said.matches("violated  ").count() == 1 && said.contains("not shrunk: each run with a flood"),
        "{said}"
    );
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn hints_come_one_after_the_other_and_the_last_one_shows_the_failure() {
    if !has("python3") {
        return;
    }
    let folder = empty_directory("hints");
    netsplit(&folder, &["course", "new", ".", "--language", "python"]).assert_code(0);
    let shown = |hints: &str| {
        let output = netsplit(&folder, &["grade", ".", "--only", "1-echo", "--hint", hints]);
        output.assert_code(1);
        output.stdout
    };
    let [first, second, size, last] = ["1", "2", "4", "5"].map(shown);
    assert!(first.contains("is violated") && !first.contains("Reply to"), "{first}");
    assert!(second.contains("Reply to") && second.contains("--hint 3"), "{second}");
    assert!(size.contains("enough to fail: no faults, 1 operation,"), "{size}");
    assert!(!size.contains("shrunk to"), "{size}");
    assert!(last.contains("shrunk to") && last.contains("replay "), "{last}");
    let replay = last.lines().find_map(|line| line.strip_prefix("replay ")?.split_once(" replay "));
    let (_, file) = replay.expect("a command that replays the failure");
    netsplit(&folder, &["replay", file]).assert_code(0);
}

#[test]
fn a_hand_out_replaces_no_file() {
    let folder = empty_directory("own");
    fs::write(folder.join("node.go"), "my own work").expect("a file");
    let output = netsplit(&folder, &["course", "new", ".", "--language", "go"]);
    assert!(errors(&output).contains("./node.go: the file exists, and is not replaced"), "{output:?}");
    assert_eq!(fs::read_dir(&folder).expect("the folder").count(), 1, "nothing else is written");
    assert_eq!(fs::read_to_string(folder.join("node.go")).expect("the file"), "my own work");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_folder_that_cannot_be_graded_is_explained() {
    let folder = empty_directory("wrong");
    netsplit(&folder, &["course", "new", "work", "--language", "rust"]).assert_code(0);
    let fails = |arguments: &[&str], expected: &str| {
        let output = netsplit(&folder, &[&["grade"], arguments].concat());
        assert!(errors(&output).contains(expected), "{arguments:?}: {output:?}");
    };
    fails(&["none"], "none: there is no such directory");
    fails(&["work/tests"], "work/tests/tests: expected the public tests");
    fails(&["work", "--tests", "work/tests"], "the program could read the tests");
    fails(&["work", "--only", "7"], "1-echo.toml, 2-unique-ids.toml");
    fs::write(folder.join("work/node.rs"), "fn main() { missing() }").expect("a file");
    fails(&["work"], "work/node.rs:1: does not compile\nerror[E0425]: cannot find function `missing`");
    fs::write(folder.join("work/node.py"), "").expect("a file");
    fails(&["work"], "work: expected one program, but there are node.py and node.rs");
    for name in ["node.rs", "node.py"] {
        fs::remove_file(folder.join("work").join(name)).expect("the file");
    }
    fails(&["work"], "work: there is no program; expected node.go, node.py");
    fs::write(folder.join("work/run"), "#!/bin/sh\n").expect("a file");
    fails(&["work"], "work/run: the file is not executable; run `chmod +x");
}

//! Problems of the grading machine cost nobody points, and those of a submission cost only its own.
#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]

use crate::course::{errors, examples, grade_class, has, with_files, write_script};
use crate::support::{Capture, command, netsplit};
use std::ffi::OsStr;
use std::fs::{self, File};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

const ONLY_ADA: &str = "name,Task 1: echo,points,of,reason\nada,1,1,1,\n";

fn echo() -> String {
    fs::read_to_string(examples().join("maelstrom/echo.py")).expect("a solution")
}

/// Returns a directory with these files, a hidden test, and the correct submission `class/ada`.
fn class(name: &str, files: &[(&str, &str)]) -> PathBuf {
    with_files(name, &[files, &[("class/ada/node.py", &echo())]].concat())
}

fn make_fifo(path: &Path) {
    fs::create_dir_all(path.parent().expect("a directory")).expect("a directory");
    assert!(Command::new("mkfifo").arg(path).status().expect("mkfifo").success());
}

/// Installs a shell script as a tool, and returns the `PATH` that has it.
fn fake_tool(directory: &Path, name: &str, script: &str) -> String {
    write_script(&directory.join("tools/bin").join(name), &format!("#!/bin/sh\n{script}\n"));
    format!("{}/tools/bin:{}", directory.display(), std::env::var("PATH").expect("PATH"))
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_broken_toolchain_gives_no_grade_in_any_format() {
    if !has("python3") {
        return;
    }
    let directory = class("toolchain", &[("class/bob/Node.java", "class Node {}")]);
    fake_tool(&directory, "java", "exit 1");
    for (compiler, cause) in [
        ("kill -9 $$", "javac was killed"),
        ("echo 'Node.java:1: error: No space left on device'; exit 1", "the compiler fails on this machine"),
        ("echo 'no modules'; exit 1", "the starter code"),
        ("exit 0", "fails on this machine, too: n0 ended with status 1"),
    ] {
        let path = fake_tool(&directory, "javac", compiler);
        let output = grade_class(&directory, "class").env("PATH", &path).capture();
        assert!(
            errors(&output).contains("bob is not graded") && errors(&output).contains(cause),
            "{output:?}"
        );
        assert_eq!(output.stdout, ONLY_ADA);

        for format in ["table", "json", "csv", "gradescope", "github-classroom"] {
            let arguments =
                ["grade", "class/bob", "--tests", "hidden", "--junit", "report.xml", "--format", format];
            let output = command(&directory, &arguments).env("PATH", &path).capture();
            assert_eq!((output.status.code(), &*output.stdout), (Some(2), ""), "{compiler}: {format}");
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_loose_program_a_hidden_one_and_a_missing_interpreter_are_reported() {
    if !has("python3") {
        return;
    }
    let directory = class("loose", &[("class/node.py", "pass"), ("class/.eve/node.py", "pass")]);
    write_script(&directory.join("class/bob/run"), "#!/usr/bin/env not-installed\n");

    let output = grade_class(&directory, "class").capture();
    assert_eq!(output.stdout, ONLY_ADA);
    for part in ["skipped class/node.py", "skipped class/.eve", "bob is not graded", "not in PATH"] {
        assert!(errors(&output).contains(part), "{part}: {output:?}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn grades_that_cannot_be_written_are_an_error() {
    if !has("python3") {
        return;
    }
    let directory = class("full", &[("class/bob/node.py", "")]);
    let output =
        grade_class(&directory, "class").stdout(File::create("/dev/full").expect("a device")).capture();
    assert!(errors(&output).contains("No space left"));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_program_is_compiled_elsewhere_if_its_directory_cannot_be_written() {
    if !has("python3") || !has("rustc") {
        return;
    }
    // Permissions would not stop root.
    let files = [
        ("class/bob/netsplit-build", ""),
        ("class/bob/node.rs", "fn main() { loop { std::thread::park() } }"),
    ];
    let directory = class("unwritable", &files);
    let temporary = directory.join("temporary");
    let grade = || grade_class(&directory, "class").env("TMPDIR", &temporary).capture();

    let output = grade();
    assert!(errors(&output).contains("set TMPDIR") && output.stdout == ONLY_ADA, "{output:?}");

    fs::create_dir(&temporary).expect("a directory");
    let output = grade();
    assert!(output.stdout.contains("bob,0,0,1,\"no request of the type"), "{output:?}");
    fs::remove_dir(temporary).expect("the copy is removed");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_compiler_that_never_ends_does_not_hang_the_class() {
    if !has("python3") || !has("rustc") {
        return;
    }
    let directory = class("endless", &[("class/bob/node.rs", "include!(\"fifo\");")]);
    make_fifo(&directory.join("class/bob/fifo"));
    let output = grade_class(&directory, "class").env("NETSPLIT_COMPILE_SECONDS", "1").capture();

    // Whether bob has no points or no grade depends on the time that the starter code takes.
    assert!(format!("{output:?}").contains("does not compile within"), "{output:?}");
    assert!(output.stdout.starts_with(ONLY_ADA), "{output:?}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_broken_submission_costs_only_its_own_points() {
    if !has("python3") || !has("rustc") {
        return;
    }
    let directory = class(
        "broken",
        &[
            ("class/built/node.rs", "fn main() {}"),
            ("class/busy/node.py", "import os\nwhile True: os.write(2, b'%d\\n' % sum(range(10**6)))"),
            ("class/cycle/notes", ""),
            ("class/typo/node.rs", "fn main() { typo }"),
        ],
    );
    make_fifo(&directory.join("class/built/netsplit-build/.gitignore"));
    make_fifo(&directory.join("class/fifo/node.py"));
    symlink("node.py", directory.join("class/cycle/node.py")).expect("a link");
    symlink(".", directory.join("class/cycle/again")).expect("a link");
    write_script(&directory.join("class/shebang/run"), "#!/usr\n");

    let native = fs::read("/bin/sh").expect("a binary");
    let loader = native.windows(4).position(|bytes| bytes == b"/ld-").expect("a dynamic loader");
    for (name, offset) in [("foreign", 18), ("loader", loader)] {
        let (mut binary, file) = (native.clone(), directory.join(format!("class/{name}/run")));
        binary[offset] = b'x';
        write_script(&file, "");
        fs::write(file, binary).expect("a file");
    }
    write_script(&directory.join("class/short/run"), "");
    fs::write(directory.join("class/short/run"), &native[..100]).expect("a file");

    let output = grade_class(&directory, "class").capture();
    assert!(output.status.code() == Some(1) && output.stdout.starts_with(ONLY_ADA), "{output:?}");
    for (name, reason) in [
        ("built", "special file"),
        ("busy", "10 s of CPU time"),
        ("cycle", "there is no program"),
        ("fifo", "expected a regular file"),
        ("foreign", "not a program for this machine"),
        ("loader", "does not exist"),
        ("shebang", "is not a program"),
        ("short", "truncated"),
        ("typo", "node.rs:1: does not compile"),
    ] {
        let is_row = |row: &str| row.starts_with(&format!("{name},0,")) && row.contains(reason);
        assert!(output.stdout.lines().any(is_row), "{name}: {output:?}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn names_and_files_from_other_systems_get_their_points() {
    if !has("python3") {
        return;
    }
    let metadata =
        ["hidden/._echo.toml", "class/._ada", "class/ada/._node.py"].map(|name| (name, "\0\u{5}\u{16}\u{7}"));
    let directory = class("systems", &metadata);
    let windows = |text: &str| text.replace('\n', "\r\n");
    let test = directory.join("hidden/echo.toml");
    fs::write(&test, windows(&fs::read_to_string(&test).expect("the test"))).expect("a file");
    for file in [&b"M\xf6ller/L\xf6sung/node.py"[..], b"M\xfcller/node.py", b"crlf/run", b"{built}/node.py"] {
        write_script(&directory.join("class").join(OsStr::from_bytes(file)), &windows(&echo()));
    }
    write_script(&directory.join("class/bom/run"), &format!("\u{feff}{}", echo()));

    let output = grade_class(&directory, "class").capture();
    let rows =
        [r"M\xf6ller", r"M\xfcller", "ada", "bom", "crlf", "{built}"].map(|name| format!("{name},1,1,1,\n"));
    assert!(output.status.success() && output.stdout.ends_with(&rows.concat()), "{output:?}");

    let own = directory.join(OsStr::from_bytes(b"class/M\xfcller"));
    netsplit(&own, &["grade", ".", "--tests", "../../hidden"]).assert_code(0);

    fs::rename(directory.join("hidden"), own.join("hidden")).expect("the tests");
    assert!(errors(&netsplit(&own, &["grade", ".", "--tests", "hidden"])).contains("could read the tests"));
}

//! Differences between systems: open files, line ends, and the program's own name.

use crate::support::{BINARY, Capture, Output, command, empty_directory, netsplit_line, words};
use std::fs;
use std::path::Path;
use std::process::Command;

#[cfg(windows)]
const SHARE_READ: u32 = 1;

fn plot(directory: &Path, utilizations: &str) -> Output {
    let line = format!(
        "plot mm1 --seeds 1 --duration 11s --vary utilization={utilizations} --plot y=p99,name=it --out out"
    );
    netsplit_line(directory, &line)
}

/// The workspace does not compile many tests on other systems, so this one says that they are missing.
#[test]
#[cfg(not(target_os = "linux"))]
fn real_programs_are_refused_and_their_tests_skipped() {
    crate::skip::announce("the tests of real programs, grading, JUnit, memory and whole reports need Linux");
    if !cfg!(unix) {
        crate::skip::announce(
            "the tests of signals, pipes, links and pasted replay lines need a POSIX shell",
        );
    }

    let output = netsplit_line(netsplit_tests::root(), "run examples/programs/redis_crash.toml");
    output.assert_code(2).assert_contains("need Linux");
}

#[test]
fn results_with_the_line_ends_of_windows_are_unchanged() {
    let directory = empty_directory("crlf");
    plot(&directory, "0.1,0.5").assert_code(0);
    for entry in fs::read_dir(directory.join("out")).unwrap() {
        let path = entry.unwrap().path();
        if let Ok(text) = fs::read_to_string(&path) {
            fs::write(path, text.replace('\n', "\r\n")).unwrap();
        }
    }
    netsplit_line(&directory, "merge out --out again").assert_code(0);
    plot(&directory, "0.1,0.6").assert_code(0);

    fs::write(directory.join("out/it.csv"), "edited\r\n").unwrap();
    plot(&directory, "0.1,0.7").assert_code(2).assert_contains("has changed since netsplit wrote it");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn varied_values_have_the_same_words_in_both_kinds_of_quotes() {
    let directory = empty_directory("words");
    for varied in [
        r#"network.delay="0s","2ms""#,
        r#"network.delay={ exponential = "1ms" },{ uniform = ["1ms", "3ms"] }"#,
        r#"description="slow, but safe","no_retries""#,
        r#"faults.0.crash="replica-0","@leader""#,
    ] {
        let figure = |varied: &str| {
            let line = "plot raft --seeds 1 --fault 'crash replica-0 at 2s' --duration 3s --plot y=p50,name=it --out out";
            command(&directory, &[]).args(words(line)).args(["--vary", varied]).capture().assert_code(0);
            fs::read_to_string(directory.join("out/it.svg")).unwrap()
        };
        assert!(figure(varied) == figure(&varied.replace('"', "'")), "{varied}");
    }
}

#[test]
fn parts_merge_whatever_the_line_ends_of_their_table() {
    let directory = empty_directory("table");
    let scenario = "model = 'abd'\nduration = '1s'\n[topology]\nround_trip_times = 'rtt.csv'\n\
                    place = { replica = ['a'], client = ['b'] }";
    fs::write(directory.join("it.toml"), scenario).unwrap();

    let table = "from,a,b\na,1,20\nb,20,1\n";
    for (part, table) in [(1, table.to_string()), (2, table.replace('\n', "\r\n"))] {
        fs::write(directory.join("rtt.csv"), table).unwrap();
        let line = format!("plot it.toml --seeds 2 --part {part}/2 --out part-{part}");
        netsplit_line(&directory, &line).assert_code(0);
    }
    netsplit_line(&directory, "merge part-1 part-2").assert_code(0);

    fs::write(directory.join("rtt.csv"), table.replace("20", "30")).unwrap();
    netsplit_line(&directory, "merge part-1 part-2").assert_code(2).assert_contains("another sweep");
}

#[test]
fn a_saved_sweep_has_paths_that_all_systems_read() {
    let directory = empty_directory("separator");
    for name in ["a.toml", "b.toml"] {
        fs::write(directory.join(name), "model = 'abd'\nduration = '1s'").unwrap();
    }

    let arguments = ["plot", r".\a.toml", r".\b.toml", "--seeds", "1", "--out", "out"];
    let output = command(&directory, &arguments).capture();
    if !cfg!(windows) {
        output.assert_code(2).assert_contains("write the path with /");
        return;
    }

    output.assert_code(0);
    let saved = fs::read_to_string(directory.join("out/sweep.jsonl")).unwrap();
    assert!(saved.contains(r#""./a.toml""#) && saved.contains(r#""./b.toml""#));
    netsplit_line(&directory, "merge out").assert_code(0);
}

#[test]
fn the_commands_for_a_listed_file_have_its_quotes() {
    let directory = empty_directory("listed");
    fs::write(directory.join("my abd.toml"), "model = 'abd'").unwrap();

    let listed = command(&directory, &["list", "my abd.toml"]).capture().stdout;
    let run = listed.split('`').find(|span| span.starts_with("netsplit run ")).unwrap();
    assert_eq!(words(run), ["netsplit", "run", "my abd.toml"]);
}

#[test]
#[cfg(windows)]
fn a_failure_file_that_is_open_is_named() {
    use std::os::windows::fs::OpenOptionsExt;

    let directory = empty_directory("open-failure");
    let run = || netsplit_line(&directory, "run zoo/commit_presumed --no-shrink --out out");
    run().assert_code(1);

    let mut files = fs::read_dir(directory.join("out")).unwrap().map(|entry| entry.unwrap().path());
    let failure = files.find(|file| netsplit_scenario::internal::failure::file::is_failure(file)).unwrap();
    let _open = fs::File::options().read(true).share_mode(SHARE_READ).open(failure).unwrap();
    run().assert_contains(".json is open in another program; close it");
}

#[test]
#[cfg(windows)]
fn a_result_that_is_open_is_named_before_the_runs() {
    use std::os::windows::fs::OpenOptionsExt;
    const SHARE_WRITE: u32 = 2;

    let directory = empty_directory("open");
    plot(&directory, "0.1,0.5").assert_code(0);
    let figure = fs::read(directory.join("out/it.svg")).unwrap();

    for (name, sharing) in [
        ("it.pdf", SHARE_READ),
        ("it.csv", SHARE_READ | SHARE_WRITE),
        ("sweep.csv", 0),
        (".netsplit", SHARE_READ),
    ] {
        let _open = fs::File::options()
            .read(true)
            .share_mode(sharing)
            .open(directory.join("out").join(name))
            .unwrap();
        let output = plot(&directory, "0.1,0.9");
        output.assert_code(2).assert_contains(&format!("{name} is open in another program; close it"));
        assert_eq!(output.stdout, "");
        assert_eq!(fs::read(directory.join("out/it.svg")).unwrap(), figure);
    }
    plot(&directory, "0.1,0.9").assert_code(0);
}

#[test]
fn a_replay_line_has_the_bare_name_of_a_program_that_path_finds() {
    let directory = empty_directory("path");
    let binary = std::path::absolute(BINARY).unwrap();
    let replay_line = |path: &Path| {
        let mut run = Command::new(&binary);
        run.current_dir(&directory).args([
            "run",
            "zoo/commit_presumed",
            "--seed",
            "0",
            "--no-shrink",
            "--out",
            "a b",
        ]);
        let output = run.env("PATH", path).env_remove("CARGO").capture();
        let line = output.stdout.lines().find_map(|line| line.strip_prefix("  replay  "));
        words(line.unwrap_or_else(|| panic!("{output:?}")).trim_start_matches("& "))
    };

    let found = replay_line(binary.parent().unwrap());
    assert_eq!(found[..2], ["netsplit", "replay"]);
    assert!(found[2].starts_with("a b/commit_presumed"), "{found:?}");
    command(&directory, &["replay", &found[2]]).capture().assert_code(0);

    let not_found = replay_line(&directory);
    assert_eq!(not_found[0], binary.display().to_string().replace('\\', "/"));
}

#[test]
fn a_figure_can_change_the_case_of_its_name() {
    let directory = empty_directory("case");
    for (name, measure) in [("Fig", "p50"), ("fig", "p50"), ("FIG", "p99")] {
        let plot = format!("--plot y={measure},name={name}");
        let line = format!("plot mm1 --seeds 1 --duration 11s --vary utilization=0.1,0.5 {plot} --out out");
        netsplit_line(&directory, &line).assert_code(0);

        // Where the case matters, the earlier figure is another one, and stays.
        let mut files = fs::read_dir(directory.join("out")).unwrap().map(|file| file.unwrap().file_name());
        assert!(files.any(|file| file == *format!("{name}.svg")));
        assert!(fs::read_to_string(directory.join(format!("out/{name}.csv"))).unwrap().contains(measure));
    }
}

#[test]
fn the_habits_of_windows_get_advice() {
    let directory = empty_directory("habits");
    let requests = |path| format!("model = 'mm1'\nduration = '1s'\nrequests.times = \"{path}\"\n");
    fs::write(directory.join("users.toml"), requests(r"C:\Users\a.csv")).unwrap();
    fs::write(directory.join("data.toml"), requests(r"my\data.csv")).unwrap();
    fs::write(directory.join("tab.toml"), requests(r"data\times.csv")).unwrap();
    fs::write(directory.join("note.toml.txt"), "").unwrap();

    for (line, advice) in [
        ("run users.toml", "single quotes"),
        ("run data.toml", "single quotes"),
        ("run tab.toml", "single quotes"),
        ("run note.toml", "there is only note.toml.txt"),
        ("merge part* --out all", "(Resolve-Path part*)"),
        ("merge part? --out all", "(Resolve-Path part?)"),
        ("replay seed-*.json", "(Resolve-Path seed-*.json)"),
        ("run raft --set nemesis.kinds=[crashes]", "\"KEY=['a', 'b']\""),
        ("run raft --set network.delay={exponential=1ms}", "\"KEY={ exponential = '5ms' }\""),
    ] {
        netsplit_line(&directory, line).assert_code(2).assert_contains(advice);
    }
    netsplit_line(&directory, "run paxos --out ~/out").assert_code(0).assert_contains("write $HOME");
}

#[test]
#[cfg(windows)]
fn names_that_windows_lacks_are_refused() {
    let directory = empty_directory("names");
    for flags in ["--out con", "--trace 10:30.svg", "--out out --plot x=time,y=availability,name=aux"] {
        let output = netsplit_line(&directory, &format!("run abd {flags}"));
        output.assert_code(2).assert_contains("choose another name");
    }
}

#[test]
#[cfg(windows)]
fn a_printed_setting_has_no_double_quotes_inside() {
    let line = "sweep zoo/commit_presumed --seeds 0..10 --fail-fast --nemesis crashes";
    netsplit_line(&empty_directory("quotes"), line).assert_contains("['crashes']");
}

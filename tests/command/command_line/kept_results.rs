//! No command costs a figure or its data.

use crate::support::{empty_directory, netsplit_line, netsplit_quoted};
use std::fs;
use std::path::Path;

const PLOT: &str = "plot paxos --seeds 1 --plot y=mean,size=column";

fn names(directory: &Path) -> Vec<String> {
    let entries = fs::read_dir(directory).expect("a directory");
    let mut names = Vec::from_iter(entries.map(|entry| entry.unwrap().file_name().display().to_string()));
    names.sort();
    names
}

#[test]
fn each_question_has_a_directory_that_the_same_command_finds_again() {
    let directory = empty_directory("questions");
    let plot = |flags: &str| netsplit_quoted(&directory, &format!("{PLOT} {flags}"));
    let first = "--vary acceptors=3,5";
    plot(first).assert_code(0).assert_contains("plots/paxos/acceptors/");
    let figure = || fs::read(directory.join("plots/paxos/acceptors/mean-against-acceptors.svg")).unwrap();
    let before = figure();

    let others = ["--set proposers=1", "--loss 5%", "--fault 'crash acceptor-0 at 0s'", "--plot title=Mine"];
    for (flags, number) in others.iter().zip(2..) {
        plot(&format!("{first} {flags}")).assert_code(0).assert_contains(&format!("acceptors-{number}/"));
    }
    plot("--vary acceptors=3,7").assert_code(0).assert_contains("acceptors-6/");
    assert_eq!(figure(), before);

    fs::remove_dir_all(directory.join("plots/paxos/acceptors-2")).unwrap();
    plot(&format!("{first} --loss 5% --resume")).assert_code(0).assert_contains("acceptors-3/");
    assert_eq!(names(&directory.join("plots/paxos")).len(), 5);
    netsplit_line(&directory, "merge plots/paxos").assert_code(2).assert_contains("name one of them");
}

#[test]
fn an_edit_of_the_scenario_is_another_question_if_it_changes_the_runs() {
    let directory = empty_directory("edited-question");
    for (lines, place) in
        [("", "loss/"), ("description = 'Mine'", "loss/"), ("parameters.acceptors = 5", "loss-2/")]
    {
        fs::write(directory.join("own.toml"), format!("model = 'paxos'\nduration = '1s'\n{lines}")).unwrap();
        let line = PLOT.replace("paxos", "own.toml --vary loss=0%,1%");
        netsplit_line(&directory, &line).assert_code(0).assert_contains(&format!("plots/own/{place}"));
    }
}

#[test]
fn an_earlier_figure_stays_in_its_place_and_can_be_drawn_again() {
    let directory = empty_directory("same-out");
    let read = |file: &str| fs::read(directory.join("out").join(file)).expect(file);
    let figure =
        || ["svg", "png", "pdf", "csv"].map(|format| read(&format!("mean-against-acceptors.{format}")));
    netsplit_line(&directory, &format!("{PLOT} --vary acceptors=3,5 --out out")).assert_code(0);
    let before = figure();

    // The second of these draws all figures of the first again, so it moves nothing.
    for values in ["1,2", "1,3"] {
        netsplit_line(&directory, &format!("{PLOT} --vary proposers={values} --out out")).assert_code(0);
        assert!(figure() == before && !directory.join("out/old-2").exists());
    }
    netsplit_line(&directory, "run paxos --out out").assert_code(0);
    assert!(figure() == before && !read("mean-against-proposers.csv").is_empty());
    assert!(!read("old-2/sweep.jsonl").is_empty());

    netsplit_line(&directory, "merge out/old").assert_code(0);
    assert_eq!(read("old/mean-against-acceptors.svg"), before[0]);
    assert!(!read("old/index.html").is_empty());
}

#[test]
fn a_rerun_removes_only_its_own_temporary_files() {
    let directory = empty_directory("temporary");
    fs::create_dir(directory.join("out")).unwrap();
    let own = ["index.html", "mean-against-acceptors.png", "sweep.jsonl", "part.jsonl", ".netsplit"];
    for name in own.iter().chain(&["talk.pdf"]) {
        fs::write(directory.join(format!("out/{name}.partial-1")), "half").unwrap();
    }
    netsplit_line(&directory, &format!("{PLOT} --vary acceptors=3,5 --out out")).assert_code(0);
    let mut left = names(&directory.join("out"));
    left.retain(|name| name.contains(".partial-"));
    assert_eq!(left, ["talk.pdf.partial-1"]);
}

#[test]
fn a_trace_replaces_only_a_trace() {
    let directory = empty_directory("foreign-trace");
    let trace = |file: &str| netsplit_line(&directory, &format!("run paxos_ballot --trace {file}"));
    for (file, content) in [
        ("talk.pdf", "%PDF-1.5\n"),
        ("package.json", "{}"),
        ("data.jsonl", "{\"event\":\"click\"}"),
        ("logo.svg", "<svg></svg>"),
        ("photo.png", "PNG"),
        ("design.mmd", "sequenceDiagram\n"),
        ("capture.pcapng", "packets"),
        ("log.shiviz", "events"),
    ] {
        fs::write(directory.join(file), content).unwrap();
        trace(file).assert_code(2).assert_contains("is not a trace of netsplit");
        assert_eq!(fs::read_to_string(directory.join(file)).unwrap(), content);

        fs::remove_file(directory.join(file)).unwrap();
        trace(file).assert_code(0);
        trace(file).assert_code(0);
    }

    netsplit_line(&directory, "run paxos --plot latency-cdf --out out").assert_code(0);
    trace("out/latency-cdf.svg").assert_code(2);
}

#[test]
fn a_report_or_a_witness_replaces_only_its_like() {
    let directory = empty_directory("foreign-report");
    let history =
        "{:process 0 :type :invoke :f :read :value nil}\n{:process 0 :type :ok :f :read :value 5}\n";
    fs::write(directory.join("h.edn"), history).unwrap();
    for (command, file, status) in [
        ("sweep paxos --seeds 1 --search-states 0 --junit", "pom.xml", 0),
        ("history h.edn --spec register --initial 0 --out", "logo.svg", 1),
    ] {
        let write = || netsplit_line(&directory, &format!("{command} {file}"));
        fs::write(directory.join(file), "<?xml version=\"1.0\"?>").unwrap();
        write().assert_code(2).assert_contains("the file exists and is not");

        fs::remove_file(directory.join(file)).unwrap();
        write().assert_code(status);
        write().assert_code(status);
    }
}

#[test]
#[cfg(unix)]
fn after_a_late_interrupt_the_status_tells_where_the_results_are() {
    use crate::support::{Capture, Output, command, words};

    let directory = empty_directory("late-interrupt");
    let line = "plot 2pc --seeds 1 --duration 1s --vary participants=2,3 --out out";
    netsplit_line(&directory, line).assert_code(0);
    let table = || fs::read(directory.join("out/sweep.csv")).unwrap();
    let before = table();

    let line = words(&format!("{line} --delay 20ms"));
    let mut child = command(&directory, &Vec::from_iter(line.iter().map(String::as_str))).spawn_piped();
    let is_writing = || names(&directory.join("out")).iter().any(|name| name.contains(".svg.partial-"));
    while !is_writing() && child.try_wait().unwrap().is_none() {
        std::thread::yield_now();
    }
    if child.try_wait().unwrap().is_none() {
        std::process::Command::new("sh").args(["-c", &format!("kill -TERM {}", child.id())]).capture();
    }
    let output = Output::wait(child);
    output.assert_code(if table() == before { 130 } else { 0 });
}

#[test]
fn merge_refuses_lines_that_are_not_those_of_their_rows() {
    let directory = empty_directory("swapped-lines");
    netsplit_line(&directory, &format!("{PLOT} --vary acceptors=3,5 --out out")).assert_code(0);
    let saved = fs::read_to_string(directory.join("out/sweep.jsonl")).unwrap();
    let lines = Vec::from_iter(saved.lines());
    for (order, problem) in [
        (&[0, 1, 1, 2][..], "sweep.jsonl:3: this line has the runs of [\"3\"]"),
        (&[0, 2, 1], "sweep.jsonl:2: "),
        (&[0, 1, 2, 2], "more lines than the sweep has rows"),
    ] {
        let text = Vec::from_iter(order.iter().map(|line| lines[*line])).join("\n");
        fs::write(directory.join("out/sweep.jsonl"), text).unwrap();
        netsplit_line(&directory, "merge out --out again").assert_code(2).assert_contains(problem);
    }
}

//! The figures that a sweep chooses itself show what was varied, and its output says why a row fails.

use crate::support::{Output, empty_directory, netsplit, netsplit_line};
use netsplit::simulation::time::{format_span, milliseconds, parse_span};
use netsplit_tests::sample;
use std::fs;
use std::path::{Path, PathBuf};

/// Sweeps one seed into `out` in a new directory.
fn sweep(name: &str, arguments: &str) -> (Output, PathBuf) {
    let directory = empty_directory(name);
    let output = netsplit_line(
        &directory,
        &format!("sweep {arguments} --seeds 1 --search-states 0 --no-shrink --out out"),
    );
    (output, directory.join("out"))
}

fn read(out: &Path, file: &str) -> String {
    fs::read_to_string(out.join(file)).unwrap_or_else(|_| panic!("{} has no {file}", out.display()))
}

fn column(csv: &str, name: &str) -> Vec<f64> {
    let place = csv.lines().next().and_then(|head| head.split(',').position(|it| it == name)).expect(name);
    csv.lines().skip(1).map(|row| row.split(',').nth(place).expect("a cell").parse().expect(row)).collect()
}

/// Returns `KEY=A,B` for each parameter of a model that is a number, a duration or a mean duration.
fn numeric_parameters(model: &str) -> Vec<String> {
    let list = netsplit_line(Path::new("."), &format!("list {model}")).stdout;
    let lines = list.lines().map(str::trim).take_while(|line| !line.starts_with("nodes "));
    let varied = |line: &str| {
        let (key, value) = match Vec::from_iter(line.split_whitespace())[..] {
            [key, "{", "exponential", "=", mean, ..] => (format!("{key}.exponential"), mean),
            [key, value, ..] => (key.to_string(), value),
            _ => return None,
        };
        let longer = parse_span(value.trim_matches('"')).ok().map(|it| format_span(it + milliseconds(5)));
        let other = longer.or(value.parse().ok().map(|number: u64| (number + 1).to_string()))?;
        Some(format!("{key}={},{other}", value.trim_matches('"')))
    };
    lines.filter_map(varied).collect()
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn each_numeric_parameter_of_the_four_subjects_gets_figures_against_it() {
    let mut cases = Vec::new();
    for (subject, model) in [("queue", "queue"), ("2pc", "2pc"), ("paxos", "paxos"), ("cap", "dynamo")] {
        let parameters = numeric_parameters(model);
        assert!(parameters.len() >= 6, "{subject}: {parameters:?}");
        cases.extend(parameters.into_iter().map(|varied| (subject, varied)));
    }

    for (subject, varied) in sample(2, cases) {
        let key = varied.split('=').next().expect("a key");
        // Without keys there are no locks, and the command refuses a timeout for them.
        let needed = if key == "lock_timeout" { " --set keys=1" } else { "" };
        let (output, out) = sweep("against", &format!("{subject} --vary {varied}{needed}"));
        for measure in ["latency", "availability"] {
            let name = format!("{measure}-against-{}", key.replace(['_', '.'], "-"));
            assert!(output.stdout.contains(&name), "{subject} {varied}: {output:?}");
            let csv = read(&out, &format!("{name}.csv"));
            assert!(
                csv.starts_with(&format!("{key},")) && csv.lines().count() == 3,
                "{subject} {varied}: {csv}"
            );
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn load_is_an_axis_only_if_it_was_varied() {
    for (arguments, has_load) in [
        ("2pc --vary participants=2,10 --duration 2s", false),
        ("2pc --vary participants=2,10 --duration 2s --set think_time=0ms", false),
        ("2pc --vary clients=1,4 --duration 2s", true),
        ("paxos --vary proposers=1,3", false),
        ("queue --vary producers=1,2 --duration 2s", true),
    ] {
        let (_, out) = sweep("load", arguments);
        assert_eq!(out.join("latency-against-load.svg").exists(), has_load, "{arguments}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_second_key_gives_a_line_for_each_value_and_is_named_once() {
    let (_, out) =
        sweep("second", "dynamo --duration 1s --vary read_repair=true,false --vary read_quorum=1..3");
    let svg = read(&out, "latency-against-read-quorum.svg");
    assert!(
        [">Read quorum<", ">Read repair<", ">on<", ">off<"].iter().all(|text| svg.matches(text).count() == 1),
        "{svg}"
    );
}

#[test]
fn the_latency_of_a_queue_is_the_time_to_processing_unless_a_figure_names_its_confirmation() {
    for (name, of) in [("processing", ""), ("confirmation", ",of=confirmation")] {
        let (_, out) = sweep(name, &format!("queue --duration 1s --plot name=p50,x=time,y=p50{of}"));
        assert!(read(&out, "p50.svg").contains(&format!("time to {name}")), "{name}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_queue_leads_with_the_time_to_processing_and_can_be_meant_to_overflow() {
    let arguments = "queue --vary arrivals.exponential=200ms,15ms --set prefetch=1";
    let (output, out) = sweep("queue", arguments);
    output.assert_contains("messages processed").assert_contains("latency: publish to processing");
    assert!(output.stderr.contains("not settled: overloaded"), "{output:?}");
    let name = "latency-against-arrivals-exponential";
    assert!(read(&out, &format!("{name}.svg")).contains("not settled"));

    let (output, out) = sweep("overload", &format!("{arguments} --set overload=true"));
    assert!(!output.assert_code(0).stderr.contains("warning"), "{output:?}");
    assert!(!read(&out, &format!("{name}.svg")).contains("not settled"));

    // Three consumers of 40 ms serve 75 of the 133 messages per second.
    let medians = column(&read(&out, &format!("{name}.csv")), "p50_ms");
    assert!(medians[0] < 100.0 && medians[1] > 1_000.0, "{medians:?}");
    assert!(read(&out, &format!("{name}.svg")).contains("Time to processing (s)"));
    assert!(read(&out, "latency-against-load.csv").ends_with(",processing\n"));
    assert!(column(&read(&out, "confirmation-against-arrivals-exponential.csv"), "p50_ms")[1] < 20.0);
}

#[test]
fn an_intended_overload_still_has_its_safety_checked() {
    let (output, _) = sweep("unsafe", "queue --set overload=true --set consumers=1 --verbose");
    output.assert_code(0).assert_contains("always: a single consumer processes messages in order");
    assert!(!output.stdout.contains("eventually"), "{output:?}");
}

#[test]
fn keys_that_vary_together_can_repeat_a_value_and_the_heading_names_each_scenario_once() {
    let together = "--vary max_attempts=1,4,4 --vary max_tokens=0,0,10 --together max_attempts,max_tokens";
    let (output, out) = sweep("together", &format!("calls --duration 1s {together} --plot kind=cdf"));
    output.assert_code(0);
    let svg = read(&out, "latency-cdf.svg");
    for (attempts, tokens) in [(1, 0), (4, 0), (4, 10)] {
        assert!(svg.contains(&format!(">max attempts {attempts}, max tokens {tokens}<")), "{svg}");
    }
    assert!(!svg.contains("Max attempts"), "the entries need no heading");

    let (output, _) = sweep("heading", "2pc 3pc --duration 1s --vary clients=1,2 --plot y=mean");
    assert!(output.stdout.starts_with("two-phase-commit, three-phase-commit  ("), "{output:?}");
}

#[test]
fn a_figure_of_several_models_is_not_named_after_one() {
    let (_, out) = sweep(
        "titled",
        "2pc --duration 1s --vary model=two-phase-commit,paxos-commit --plot y=messages,name=m",
    );
    let figure = read(&out, "m.svg");
    assert!(figure.contains("Paxos Commit"), "{figure}");
    assert_eq!(
        figure.to_lowercase().matches("two-phase commit").count(),
        figure.matches("Paxos Commit").count(),
        "{figure}"
    );
}

#[test]
fn a_magnified_cdf_has_all_its_steps() {
    let plots = "--plot kind=cdf,name=part,x_range=[0,0.1],y_range=[0,1],x_scale=linear";
    let (_, out) = sweep("magnified", &format!("mm1 --duration 600s {plots}"));
    let figure = read(&out, "part.svg");
    let corners =
        figure.lines().filter(|line| line.contains("polyline")).map(|line| line.matches(',').count()).max();
    assert!(corners > Some(150), "{corners:?}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn paxos_commit_does_not_block_but_is_as_unavailable_as_two_phase_commit() {
    let directory = empty_directory("paxos-commit");
    let plot = |arguments: &[&str]| {
        netsplit(&directory, &[&["plot", "--seeds=2", "--out=out"], arguments].concat())
            .assert_code(0)
            .stdout
            .clone()
    };
    let crash = "--fault=crash coordinator at 3s for 4s";
    let models = "--vary=model=two-phase-commit,paxos-commit";
    for arguments in
        [&["paxos_commit_crash"][..], &["commit_coordinator_crash", models], &["paxos-commit", crash]]
    {
        let printed = plot(arguments);
        assert!(printed.contains("out/time-in-doubt.") && printed.contains("out/availability."), "{printed}");
    }
    assert!(!plot(&["paxos-commit"]).contains("out/time-in-doubt."));

    plot(&["2pc", "--set=clients=12", crash, models]);
    let longest = column(&read(&directory.join("out"), "time-in-doubt.csv"), "p100_ms");
    assert!(longest[0] > 4_000.0 && longest[1] < 1_000.0, "{longest:?}");
    let available = column(&read(&directory.join("out"), "sweep.csv"), "availability");
    assert!(available.iter().all(|fraction| (0.53..0.67).contains(fraction)), "{available:?}");
}

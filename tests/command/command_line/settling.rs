//! `netsplit plot` chooses the seeds and the times of each row. `models/tests/theory` tests that its values are right.

use crate::support::{empty_directory, netsplit_quoted};
use netsplit::plot::Measure;
use netsplit_models::prelude::scenario;
use serde_json::{Value as Json, json};
use std::fs;
use std::path::{Path, PathBuf};

/// A queue whose default runs are too short for its load.
const SLOW: &str = "model = 'mm1'\nprecision = '20%'\nparameters.utilization = 0.8\n";

fn directory(name: &str, scenario: &str) -> PathBuf {
    let directory = empty_directory(&format!("settling-{name}"));
    fs::write(directory.join("s.toml"), scenario).expect("a file");
    directory
}

fn rows(directory: &Path, line: &str) -> Vec<Json> {
    let output = netsplit_quoted(directory, &format!("{line} --json"));
    output.assert_code(0).json()["rows"].as_array().expect("rows").clone()
}

fn effort(row: &Json) -> [f64; 3] {
    ["seeds", "duration_ms", "warm_up_ms"].map(|key| row[key].as_f64().expect(key))
}

fn read(directory: &Path, file: &str) -> String {
    fs::read_to_string(directory.join(file)).expect(file)
}

#[test]
fn each_row_has_its_own_runs_on_any_number_of_threads() {
    let directory = directory("own", SLOW);
    let both = rows(&directory, "plot s.toml --vary utilization=0.2,0.85 --plot y=mean --jobs 1");
    let [[_, light, _], [_, heavy, warm_up]] = [&both[0], &both[1]].map(effort);
    assert!(light == 10_000.0 && heavy > light && warm_up == heavy / 4.0, "{both:?}");
    assert_eq!(both[1]["warnings"], json!([]));

    let alone = rows(&directory, "plot s.toml --vary utilization=0.85 --plot y=mean --jobs 3");
    assert_eq!(alone[0], both[1]);
}

#[test]
fn what_the_user_sets_stays() {
    let directory = directory("set", SLOW);
    let effort = |flags: &str| effort(&rows(&directory, &format!("plot s.toml --plot kind=cdf {flags}"))[0]);

    let [seeds, duration, _] = effort("--seeds 7");
    assert!(seeds == 7.0 && duration > 10_000.0, "{seeds} {duration}");
    let [seeds, duration, _] = effort("--duration 12s");
    assert!(seeds >= 10.0 && duration == 12_000.0, "{seeds} {duration}");
    assert_eq!(effort("--set warm_up=2s")[2], 2_000.0);
    assert_eq!(effort("--fault 'pause station at 2s for 1s'")[1], 10_000.0);
}

#[test]
fn a_finer_precision_gives_a_narrower_band() {
    let directory = directory("precision", "");
    for (precision, max) in [("20%", 0.2), ("4%", 0.04)] {
        let line = format!("plot paxos --vary acceptors=3 --plot y=p50 --set precision={precision}");
        let row = &rows(&directory, &line)[0];
        let estimate = &row["metrics"]["measures"]["p50_ms"];
        let [low, high] = [0, 1].map(|end| estimate["band_95"][end].as_f64().expect("a closed band"));
        assert!((high - low) / 2.0 <= max * estimate["value"].as_f64().unwrap(), "{estimate}");
        assert_eq!(effort(row)[0] > 300.0, precision == "4%", "{}", row["seeds"]);
    }
    netsplit_quoted(&directory, "plot paxos --set precision=0")
        .assert_code(2)
        .assert_contains("expected from 0.1%");
}

#[test]
fn a_row_that_has_not_settled_is_an_arrow_also_with_a_set_duration() {
    let directory = directory("arrow", "model = 'mm1'\nduration = '10s'\n");
    let output =
        netsplit_quoted(&directory, "plot s.toml --vary utilization=0.3,0.99 --plot y=mean --out out");
    output.assert_code(0).assert_contains("not settled").assert_contains("over ");
    assert!(read(&directory, "out/mean-against-utilization.svg").contains("over this: not settled"));

    let table = read(&directory, "out/mean-against-utilization.csv");
    let is_open = Vec::from_iter(table.lines().skip(1).map(|line| line.split(',').nth(3) == Some("inf")));
    assert_eq!(is_open, [false, true], "{table}");
}

#[test]
fn an_arrow_does_not_flatten_the_other_points() {
    let directory = directory("flat", "model = 'mm1'\nduration = '10s'\n");
    let line = "plot s.toml --vary utilization=0.3,0.5,3 --seeds 6 --plot y=mean,name=mean --out out";
    netsplit_quoted(&directory, line).assert_code(0).assert_contains("not settled");

    // Without the arrow, the highest point is at 20 ms.
    let figure = read(&directory, "out/mean.svg");
    let lines = figure.split(['<', '>', '\n']).filter_map(|text| text.trim().parse::<f64>().ok());
    let highest_tick = lines.fold(0.0, f64::max);
    assert!(figure.contains("(ms)") && (20.0..=50.0).contains(&highest_tick), "{figure}");
}

#[test]
fn the_availability_of_an_overload_points_down_and_its_runs_end_early() {
    let directory = directory("overload", "model = 'mm1'\ndeadline = '5s'\nprecision = '30%'\n");
    let row = &rows(&directory, "plot s.toml --vary utilization=1.5 --plot y=availability --out out")[0];
    assert_eq!(row["warnings"], json!(["overload"]));
    assert_eq!(row["metrics"]["measures"]["availability"]["is_under"], true, "{row}");
    assert!(effort(row)[1] <= 20_000.0, "{:?}", effort(row));
    assert!(read(&directory, "out/availability-against-utilization.svg").contains("under this: not settled"));

    let meant = &rows(&directory, "plot s.toml --vary utilization=1.5 --plot y=mean --set overload=true")[0];
    assert!(meant["metrics"]["measures"]["mean_ms"]["is_over"].is_null() && effort(meant)[1] == 10_000.0);
}

#[test]
fn a_class_that_an_overload_does_not_reach_keeps_its_value() {
    let directory = directory("priority", "");
    let line = "plot mm1 --set order=priority --vary utilization=1.2 --seeds 8 --duration 40s";
    netsplit_quoted(&directory, &format!("{line} --plot y=mean,lines=operation,name=mean --out out"))
        .assert_code(0);
    let table = read(&directory, "out/mean.csv");
    assert_eq!(
        Vec::from_iter(table.lines().skip(1).map(|line| line.contains("inf"))),
        [false, true],
        "{table}"
    );
}

#[test]
fn runs_grow_for_slow_requests_but_not_beyond_ten_years() {
    let directory = directory("slow", "model = 'mm1'\nprecision = '40%'\n");
    let row = &rows(&directory, "plot s.toml --set utilization=0.5 --vary service_time=20s --plot y=mean")[0];
    let mean = row["metrics"]["measures"]["mean_ms"]["value"].as_f64().unwrap();
    assert!((25e3..55e3).contains(&mean), "{mean}");

    let row =
        &rows(&directory, "plot mm1 --set service_time=6h --vary utilization=1.2 --seeds 1 --plot y=mean")[0];
    assert_eq!(row["warnings"], json!(["overload"]));
}

#[test]
fn merge_the_page_sweep_and_rust_agree_with_it() {
    let directory = directory("agree", SLOW);
    let figures = "--plot 'y=[mean,p50,p99],name=latency' --plot y=availability";
    let row = &rows(&directory, &format!("plot s.toml --vary servers=1 {figures} --out out"))[0];
    let [seeds, duration, warm_up] = effort(row);
    assert!(duration > 10_000.0);

    netsplit_quoted(&directory, "merge out --out again").assert_code(0);
    assert_eq!(read(&directory, "again/latency.csv"), read(&directory, "out/latency.csv"));
    assert!(read(&directory, "out/index.html").contains(&format!("duration={}s", duration / 1e3)));

    let times = format!("--seeds {seeds} --duration {duration}ms --set warm_up={warm_up}ms");
    let swept = &rows(&directory, &format!("sweep s.toml {times} --search-states 0 --set checks=[]"))[0];
    assert_eq!(swept["metrics"]["measures"], row["metrics"]["measures"]);

    let measured = scenario(directory.join("s.toml").to_str().unwrap()).set("checks", "[]").measure();
    let mean = row["metrics"]["measures"]["mean_ms"]["value"].as_f64().unwrap();
    assert!((measured.value(Measure::Mean) * 1e3 - mean).abs() < 1e-6, "{mean}");
}

#[test]
fn totals_and_parts_have_the_same_runs_in_each_row() {
    let directory = directory("totals", "");
    let line = "plot queue --vary producers=1,10 --duration 3s";
    let totals = rows(&directory, &format!("{line} --plot y=counts"));
    assert_eq!(Vec::from_iter(totals.iter().map(|row| effort(row)[0])), [20.0; 2]);

    rows(&directory, &format!("{line} --out out"));
    netsplit_quoted(&directory, "merge out --plot y=counts")
        .assert_code(2)
        .assert_contains("counts are totals");

    netsplit_quoted(&directory, &format!("{line} --part 1/1 --out part")).assert_contains("40 runs finished");
}

#[test]
fn a_file_needs_a_duration_only_for_a_recording() {
    netsplit_quoted(&directory("duration", "model = 'mm1'"), "run s.toml")
        .assert_code(0)
        .assert_contains(", 10s)");

    let directory = directory("duration", "model = 'mm1'\nrequests.times = \"time\\n1s\\n\"");
    netsplit_quoted(&directory, "run s.toml").assert_code(2).assert_contains("duration");
}

#[cfg(unix)]
#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn an_interrupted_figure_resumes_to_the_same_files() {
    use crate::support::{Output, command, words};
    use std::io::{BufRead, BufReader};
    use std::process::{Command, Stdio};

    let directory = directory("resume", "");
    let line = "plot mm1 --vary utilization=0.5,0.95,0.96 --plot y=mean --jobs 1 --out";
    netsplit_quoted(&directory, &format!("{line} whole")).assert_code(0);

    let arguments = words(&format!("{line} cut"));
    let mut cut = command(&directory, &Vec::from_iter(arguments.iter().map(String::as_str)));
    let mut child = cut.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    // On a fast machine, it may end before its first line of progress.
    let mut lines = BufReader::new(child.stderr.as_mut().unwrap()).lines();
    if lines.any(|line| line.unwrap().contains("rows need more")) {
        Command::new("kill").args(["-INT", &child.id().to_string()]).status().unwrap();
    }
    Output::wait(child);

    netsplit_quoted(&directory, &format!("{line} cut --resume")).assert_code(0);
    for file in ["sweep.csv", "sweep.jsonl", "mean-against-utilization.svg"] {
        assert!(
            read(&directory, &format!("cut/{file}")) == read(&directory, &format!("whole/{file}")),
            "{file}"
        );
    }
}

/// One consumer at half load is down for a fifth of the time, and takes as long again to catch up.
fn failing_consumer(mttr: &str) -> String {
    let parameters =
        "consumers = 1, producers = 1, service.exponential = '50ms', arrivals.exponential = '100ms'";
    let failures = format!("[{{ crash = 'consumer', down_probability = 0.2, mttr = '{mttr}' }}]");
    format!("model = 'queue'\nprecision = '20%'\nparameters = {{ {parameters} }}\nfailures = {failures}")
}

fn availability(name: &str, scenario: &str) -> Json {
    let mut rows = rows(
        &directory(name, scenario),
        "plot s.toml --vary server_calls=false --plot y=availability,kind=bars",
    );
    rows[0]["metrics"]["measures"]["availability"].take()
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn runs_outlast_the_backlog_of_an_outage_or_are_not_settled() {
    let settled = availability("repairs", &failing_consumer("30s"));
    assert!((0.54..0.66).contains(&settled["value"].as_f64().expect("a value")), "{settled}");

    let too_long = availability("long-repairs", &failing_consumer("1h"));
    assert_eq!(too_long["is_under"], true, "{too_long}");
}

#[test]
fn a_default_duration_makes_room_for_a_long_warm_up() {
    let directory = directory("warm-up", "");
    let row = &rows(&directory, "plot 2pc --seeds 2 --vary participants=2 --set warm_up=20s")[0];
    assert_eq!(effort(row), [2.0, 30_000.0, 20_000.0]);
}

#[test]
fn a_file_that_hides_a_model_is_named() {
    let directory = directory("hidden", "");
    fs::write(directory.join("raft.toml"), "model = 'raft'\nduration = '1s'").expect("a file");
    netsplit_quoted(&directory, "run raft").assert_contains("raft stands for the file raft.toml");
    assert!(!netsplit_quoted(&directory, "run raft.toml").text().contains("stands for"));
}

#[test]
fn a_band_allows_for_a_failure_that_no_run_has_met() {
    let failures = "[{ crash = 'replica', down_probability = 0.01, mttr = '1h' }]";
    let scenario = format!("model = 'abd'\nparameters.replicas = 1\nfailures = {failures}");
    let measured = availability("unmet", &scenario);
    assert!(measured["band_95"][0].as_f64().expect("a band") < 0.99, "{measured}");
}

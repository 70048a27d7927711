//! A warning about measures is a claim. These tests run again, for longer or with a warm-up, to see that it is true.

use crate::support::{Output, empty_directory, netsplit_line};
use netsplit_tests::sample;
use serde_json::{Value as Json, json};
use std::fs;
use std::path::{Path, PathBuf};

/// The measures that a warning is about if there is no figure.
const MEASURES: [&str; 7] = [
    "mean_ms",
    "p50_ms",
    "p99_ms",
    "availability",
    "processing_mean_ms",
    "processing_p50_ms",
    "processing_p99_ms",
];

/// Returns the first row of a sweep.
fn sweep(directory: &Path, arguments: &str) -> Json {
    let flags = "--json --jobs 1 --search-states 0 --set checks=[] --set plots=[]";
    netsplit_line(directory, &format!("sweep {arguments} {flags}")).json()["rows"][0].take()
}

/// Returns the value of a measure, and the ends of its band.
fn estimate(row: &Json, measure: &str) -> [Option<f64>; 3] {
    let estimate = &row["metrics"]["measures"][measure];
    [&estimate["value"], &estimate["band_95"][0], &estimate["band_95"][1]].map(Json::as_f64)
}

/// Returns whether a measure of `second` is more than 5 % away from that of `first`.
fn differs(first: &Json, second: &Json, measure: &str) -> bool {
    let [[before, ..], [after, ..]] = [first, second].map(|row| estimate(row, measure));
    before.zip(after).is_some_and(|(before, after)| (after - before).abs() > 0.05 * before)
}

/// Returns whether it is also outside the band of `first`.
fn has_moved(first: &Json, second: &Json, measure: &str) -> bool {
    let [[_, low, high], [after, ..]] = [first, second].map(|row| estimate(row, measure));
    let is_in_band = low.is_some() && low <= after && (high.is_none() || after <= high);
    !is_in_band && differs(first, second, measure)
}

/// Returns the warnings of a setting that runs for so many milliseconds without a warm-up, after testing their claims.
#[track_caller]
fn true_warnings(directory: &Path, arguments: &str, duration: u64) -> Json {
    let with_times =
        |warm_up, duration| format!("{arguments} --set warm_up={warm_up}ms --set duration={duration}ms");
    let warnings = sweep(directory, &with_times(0, duration))["warnings"].take();
    if warnings == json!([]) {
        return warnings;
    }

    // These runs have values in place of bounds.
    let run = |warm_up, duration| {
        sweep(directory, &format!("{} --set overload=true", with_times(warm_up, duration)))
    };
    let first = run(0, duration);
    let is_true = match warnings[0].as_str() {
        Some("overload") => {
            let longer = run(0, 5 * duration);
            MEASURES.iter().any(|measure| has_moved(&first, &longer, measure))
        }
        Some("not-settled") => {
            // Later operations, which the estimate has not seen, show that the move is no chance.
            let later = run(duration, 5 * duration);
            MEASURES.iter().any(|measure| differs(&first, &later, measure))
        }
        _ => true,
    };
    assert!(is_true, "{arguments}: {warnings} is false");
    warnings
}

#[test]
fn every_warning_in_a_range_of_settings_is_true() {
    let mut settings = Vec::new();
    for seeds in [6, 20] {
        for utilization in [0.3, 0.7, 0.9, 1.0, 1.1, 1.5] {
            settings.push((format!("mm1 --seeds {seeds} --set utilization={utilization}"), 5_000));
        }
        for model in ["abd", "dynamo", "2pc", "raft", "multi-paxos", "queue", "calls"] {
            for duration in [1_000, 3_000] {
                settings.push((format!("{model} --seeds {seeds}"), duration));
                settings.push((format!("{model} --seeds {seeds} --set loss=5%"), duration));
            }
        }
    }
    for (arguments, duration) in sample(6, settings) {
        true_warnings(Path::new("."), &arguments, duration);
    }
}

#[test]
fn an_overload_warns_with_any_number_of_seeds() {
    for seeds in [1, 3, 8] {
        let warnings =
            true_warnings(Path::new("."), &format!("mm1 --seeds {seeds} --set utilization=1.5"), 5_000);
        assert_eq!(warnings, json!(["overload"]), "{seeds} seeds");
    }
}

#[test]
fn a_start_warns_only_if_it_matters() {
    // The first election takes a quarter of the run.
    assert_eq!(true_warnings(Path::new("."), "raft --seeds 6", 1_000), json!(["not-settled"]));
    // The first reads are faster, since they have nothing to write back.
    assert_eq!(true_warnings(Path::new("."), "abd --seeds 20", 2_000), json!([]));
}

/// Writes a scenario into a new directory, and returns that.
fn scenario(name: &str, text: &str) -> PathBuf {
    let directory = empty_directory(name);
    fs::write(directory.join("case.toml"), text).unwrap();
    directory
}

#[test]
fn messages_that_wait_at_a_paused_node_are_no_overload() {
    // The others are slower without it, so only the backlog can tell this from an overload.
    let text = "model = 'abd'
        network.delay.exponential = '5ms'
        faults = [{ pause = 'replica-2', at = '1s' }]";
    let directory = scenario("paused", text);
    assert_eq!(true_warnings(&directory, "case.toml --seeds 2", 4_000), json!([]));
}

#[test]
fn random_outages_of_an_idle_system_are_no_overload() {
    let text = "model = 'multi-paxos'
        parameters = { clients = 1, client = { arrivals.open = '2s', timeout = '1h' } }
        failures = [{ crash = 'replica', down_probability = 0.6, mttr = '10s' }]";
    let directory = scenario("outages", text);
    for seeds in ["0..1", "1..2", "2..3", "3..4", "4..5", "5..6", "0..8"] {
        let warnings = true_warnings(&directory, &format!("case.toml --seeds {seeds}"), 60_000);
        assert_eq!(warnings, json!([]), "{seeds}");
    }
}

fn has_warning(directory: &Path, figure: &str) -> bool {
    fs::read_to_string(directory.join(format!("out/{figure}.svg"))).expect(figure).contains("Warning")
}

#[test]
fn a_figure_warns_only_if_its_own_measure_moves() {
    let directory = empty_directory("warnings-of-figures");
    let figures = ["y=mean", "y=throughput", "x=time,y=mean"];
    let plots =
        (0..).zip(figures).map(|(name, it)| format!(" --plot name={name},{it},size=[800,300],font_size=8"));
    let line =
        "plot mm1 --seeds 6 --jobs 1 --vary utilization=1.5,2 --set warm_up=0s --set duration=4s --out out";
    netsplit_line(&directory, &(line.to_string() + &String::from_iter(plots))).assert_code(0);
    assert_eq!(["0", "1", "2"].map(|figure| has_warning(&directory, figure)), [true, false, false]);
}

fn with_warm_up(command: &str, faults: &str) -> Output {
    let text = format!("model = 'mm1'\nwarm_up = '3s'\nduration = '5s'\nchecks = []\n{faults}");
    netsplit_line(&scenario("hidden", &text), &format!("{command} case.toml"))
}

#[test]
fn a_warm_up_warns_only_if_it_hides_a_whole_scheduled_fault() {
    for command in ["run", "sweep --seeds 2 --search-states 0 --json"] {
        let hidden = with_warm_up(command, "faults = [{ pause = 'station', at = '1s', for = '2s' }]");
        hidden.assert_contains("the warm-up hides a fault (pause at 1s)");

        for faults in [
            "faults = [{ pause = 'station', at = '1s', for = '2001ms' }]",
            "faults = [{ pause = 'station', at = '1s' }]",
            "faults = [{ pause = 'station', at = '1s' }, { resume = 'station', at = '4s' }]",
            "failures = [{ crash = 'station', down_probability = 0.1, mttr = '50ms' }]",
        ] {
            let shown = with_warm_up(command, faults);
            assert!(shown.code() < 2 && !shown.stderr.contains("hides"), "{faults}: {shown:?}");
        }
    }
}

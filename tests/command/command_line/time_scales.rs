//! Queues whose times are minutes and hours, as in exercises.

use crate::support::{empty_directory, netsplit, netsplit_line};
use serde_json::Value as Json;
use std::fs;
use std::path::Path;

fn run(flags: &str) -> Json {
    netsplit_line(Path::new("."), &format!("run mm1 --json {flags}")).assert_code(0).json()
}

#[test]
fn the_times_of_the_queue_follow_its_service_time() {
    let usual = run("");
    for service_time in ["1ms", "4min", "{exponential='1h'}"] {
        let metrics = &run(&format!("--set service_time={service_time}"))["metrics"];
        assert_eq!(metrics["operations"], usual["metrics"]["operations"], "{service_time}");
        assert_eq!(metrics["availability"]["value"], 1.0);
        assert!(metrics["availability"]["deadline_ms"].is_null());
    }
}

#[test]
fn flags_and_faults_keep_their_times() {
    let regular = "--set variability=0 --set arrival_variability=0 --set service_time=1min --set rate=10/h";
    for (flags, jobs) in [("--duration 10h --set warm_up=0s", 100), ("--duration 10h", 81)] {
        assert_eq!(run(&format!("{regular} {flags}"))["metrics"]["operations"]["ok"], jobs, "{flags}");
    }

    for (service_time, fault, times) in [
        ("2ms", "crash station at 50s for 20s", "110s with a warm-up of 2s"),
        ("2ms", "crash station at 5s for 2s", "22s with a warm-up of 2s"),
        ("1s", "crash station at 50s for 20s", "3h3min20s with a warm-up of 50s"),
        ("4d", "crash station at 800d for 80d", "3650d with a warm-up of 730d"),
    ] {
        let arguments = ["run", "mm1", "--fault", fault, "--set", &format!("service_time={service_time}")];
        netsplit(Path::new("."), &arguments).assert_contains(times).assert_contains("longest outage");
    }
}

#[test]
fn the_times_of_a_file_are_meant_for_its_own_service_time() {
    let directory = empty_directory("edited");
    let template = netsplit_line(&directory, "template mm1").stdout.replace("110s", "8h");
    fs::write(directory.join("bank.toml"), template + "parameters.service_time = '4min'").expect("a file");
    netsplit_line(&directory, "run bank.toml").assert_contains(" 8h with");
    netsplit_line(&directory, "run bank.toml --set service_time=2min").assert_contains(" 4h with");
}

#[test]
fn the_cool_down_waits_for_a_backlog() {
    let metrics = &run("--duration 12s --set utilization=4 --set deadline=1h")["metrics"];
    assert_eq!(metrics["availability"]["value"], 1.0);
}

#[test]
fn a_rate_is_exact_in_any_unit() {
    let digest = |load: &str| run(&format!("--set service_time=1h --set {load}"))["digest"].clone();
    for load in ["rate=1/d", "rate=0.5/12h", "variables.lambda=1/d --set rate==lambda"] {
        assert_eq!(digest(load), digest("think_time=1d"), "{load}");
    }
    netsplit_line(Path::new("."), "run mm1 --set rate=12/week")
        .assert_code(2)
        .assert_contains("such as 50/s or 12/h");
}

#[test]
fn axes_tables_and_windows_follow_the_data() {
    let directory = empty_directory("bank");
    let output = netsplit_line(
        &directory,
        "sweep mm1 --seeds 2 --search-states 0 --set service_time=4min --vary rate=6/h,12/h --duration 2d --out out \
         --plot name=mean,y=mean --plot name=rate,x=time,y=throughput",
    );
    output.assert_contains("throughput per hour").assert_contains("min ");

    let read = |file: &str| fs::read_to_string(directory.join("out").join(file)).expect(file);
    for (file, label) in
        [("mean.svg", "Mean latency (min)"), ("mean.svg", "Rate (1/h)"), ("rate.svg", "Time (h)")]
    {
        assert!(read(file).contains(label), "{label}");
    }
    assert!((20..2_002).contains(&read("rate.csv").lines().count()));
}

#[test]
fn starved_jobs_make_latencies_lower_bounds_whatever_the_deadline() {
    let flags = "--duration 20s --set capacity=30 --set utilization=2";
    for (order, is_lower_bound) in [("fifo", false), ("lifo", true)] {
        let [short, long, none] = ["5ms", "1h", "none"]
            .map(|it| run(&format!("{flags} --set warm_up=0s --set order={order} --set deadline={it}")));
        for other in [long, none] {
            assert_eq!(short["metrics"]["latency"], other["metrics"]["latency"]);
            assert_eq!(short["metrics"]["durations"], other["metrics"]["durations"]);
            assert_eq!(other["metrics"]["latency_is_lower_bound"], is_lower_bound);
        }
    }
}

#[test]
fn years_of_many_clients_keep_their_fraction_of_time_and_its_band() {
    let flags = "--set service_time=8h --set clients=100 --set system=closed --set capacity=3";
    let sweep =
        netsplit_line(Path::new("."), &format!("sweep mm1 --json --seeds 6 --search-states 0 {flags}"))
            .json();
    let band = &sweep["rows"][0]["metrics"]["measures"]["time_served"]["band_95"];

    // About one job in fifteen finds M/M/1/3 full at half load.
    for value in [&band[0], &band[1], &run(flags)["metrics"]["availability"]["time_served"]] {
        assert!((0.92..0.955).contains(&value.as_f64().expect("a number")), "{value}");
    }
}

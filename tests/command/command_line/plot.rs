//! `netsplit plot` gives the numbers of a sweep, and few figures that say what they show.

use crate::support::{empty_directory, netsplit, netsplit_line, netsplit_quoted};
use netsplit_tests::sample;
use std::fs;
use std::path::Path;

fn figures(out: &Path) -> Vec<String> {
    let names =
        fs::read_dir(out).expect("results").map(|file| file.unwrap().file_name().display().to_string());
    let mut names = Vec::from_iter(names.filter_map(|name| Some(name.strip_suffix(".svg")?.to_string())));
    names.sort();
    names
}

#[test]
fn it_needs_no_flag_for_its_seeds_its_directory_or_its_title() {
    let directory = empty_directory("plot-defaults");
    let output = netsplit_line(&directory, "plot raft --vary loss=0%,20% --duration 1s");
    output.assert_code(0).assert_contains("only measures");
    assert!(!output.stdout.contains("hold"), "{output:?}");

    let out = directory.join("plots/raft/loss");
    assert_eq!(figures(&out), ["availability-against-loss", "latency-against-loss"]);
    assert!(
        fs::read_to_string(out.join("latency-against-loss.svg"))
            .unwrap()
            .contains(">Raft: latency against loss<")
    );
    assert!(fs::read_to_string(out.join("index.html")).unwrap().contains("simulated runs"));
}

#[test]
fn a_built_in_scenario_has_a_figure_and_the_numbers_of_its_sweep() {
    let files =
        crate::scenario_files().into_iter().filter(|file| file.extension().is_some_and(|it| it == "toml"));
    let mut names = Vec::from_iter(files.map(|file| file.file_stem().unwrap().display().to_string()));
    names.sort();
    names.sort_by_key(|name| name != "raft_nemesis");

    let directory = empty_directory("plot-built-in");
    for name in sample(1, names) {
        let plot = netsplit_line(&directory, &format!("plot {name} --seeds 3 --json"));
        let sweep = netsplit_line(
            &directory,
            &format!("sweep {name} --seeds 3 --json --search-states 0 --no-shrink"),
        );
        let metrics = &plot.json()["rows"][0]["metrics"];
        assert_eq!(*metrics, sweep.json()["rows"][0]["metrics"], "{name}");

        let count = figures(&directory.join("plots").join(&name).join("overview")).len();
        plot.assert_code(if count == 0 { 2 } else { 0 });
        assert!(
            count <= 2 && (count > 0 || metrics["measures"]["invocations_per_s"].is_null()),
            "{name}: {plot:?}"
        );
    }
}

#[test]
fn a_figure_that_needs_another_key_is_left_out() {
    let directory = empty_directory("plot-left-out");
    let output = netsplit_line(&directory, "sweep queue_latency --seeds 1 --search-states 0 --out out");
    output.assert_code(0).assert_contains("is left out");
    assert_eq!(figures(&directory.join("out")), ["latency-cdf"]);
}

#[test]
fn merge_prints_the_command_that_has_values_over_time() {
    let directory = empty_directory("plot-merge");
    netsplit_line(&directory, "plot abd --seeds 1 --duration 2s --vary replicas=3,5 --plot size=slide")
        .assert_code(0);
    netsplit_line(&directory, "merge plots/abd --plot y=availability,lines=operation,name=types")
        .assert_code(0);
    assert!(
        !fs::read_to_string(directory.join("plots/abd/replicas/types.svg"))
            .unwrap()
            .contains("earlier version")
    );

    let output = netsplit_line(&directory, "merge plots/abd --plot x=time,y=p50");
    output.assert_code(2).assert_contains("no values over time").assert_contains("size=slide");
    let line = output.stderr.lines().last().unwrap();
    let (_, arguments) = line.split_once(" plot ").unwrap();
    netsplit_quoted(&directory, &format!("plot {arguments}")).assert_code(0);
    assert_eq!(figures(&directory.join("plots/abd/replicas-2")), ["p50-over-time"]);
}

#[test]
fn unchecked_parts_give_no_verdict() {
    let directory = empty_directory("plot-parts");
    netsplit_line(&directory, "plot paxos --seeds 2 --part 1/2").assert_code(0);
    netsplit_line(&directory, "sweep paxos --seeds 2 --part 2/2 --out checked").assert_code(0);
    netsplit_line(&directory, "merge plots/paxos checked").assert_code(2).assert_contains("cannot be mixed");
    netsplit_line(&directory, "plot paxos --seeds 2 --part 2/2").assert_code(0);
    netsplit_line(&directory, "merge plots/paxos").assert_code(0).assert_contains("only measures");
    netsplit_line(&directory, "plot paxos --junit verdicts.xml")
        .assert_code(2)
        .assert_contains("has no verdicts");
}

#[test]
fn a_fault_of_size_zero_is_a_valid_point() {
    let directory = empty_directory("plot-zero");
    for fault in [
        "pause = 'replica-0', for = '0s'",
        "slow = { node = 'replica-0', by = '0s' }",
        "disk = { node = 'replica-0', slow = '0s' }",
        "clock = { node = 'replica-0', drift = 0 }",
    ] {
        let scenario = format!("model = 'abd'\nduration = '2s'\nfaults = [{{ at = '1s', {fault} }}]");
        fs::write(directory.join("zero.toml"), scenario).unwrap();
        netsplit_line(&directory, "sweep zero.toml --seeds 1 --search-states 0").assert_code(0);
    }
}

#[test]
fn the_key_decides_whether_load_is_an_axis() {
    let directory = empty_directory("plot-load");
    let scenario = "model = 'abd'\nduration = '1s'\nvariables.n = 1\nparameters.clients = '= n'";
    fs::write(directory.join("own.toml"), scenario).unwrap();
    for (varied, is_load) in [("n=1,2", true), ("loss=0%,30%", false)] {
        let output = netsplit_line(&directory, &format!("plot own.toml --seeds 1 --vary {varied}"));
        assert_eq!(output.assert_code(0).stdout.contains("latency-against-load"), is_load, "{output:?}");
    }
}

#[test]
fn no_limit_comes_last_on_its_axis() {
    let directory = empty_directory("plot-unlimited");
    netsplit_line(
        &directory,
        "plot mm1 --seeds 1 --duration 12s --vary capacity=0,1,77 --plot y=mean --out out",
    )
    .assert_code(0);
    let svg = fs::read_to_string(directory.join("out/mean-against-capacity.svg")).unwrap();
    assert!(svg.find(">77<").unwrap() < svg.find(">no limit<").unwrap());
    netsplit_line(&directory, "merge out --plot x_scale=log").assert_code(0);

    for plot in ["kind=bars", "reference=[]"] {
        netsplit_line(&directory, &format!("merge out --plot name=other,y=mean,{plot}")).assert_code(0);
        assert!(
            fs::read_to_string(directory.join("out/other.svg")).unwrap().contains(">no limit<"),
            "{plot}"
        );
    }
}

#[test]
fn a_run_that_is_known_to_be_too_large_is_refused() {
    let output = netsplit_line(&empty_directory("plot-large"), "run mm1 --set servers=1000000");
    output.assert_code(2).assert_contains("5500 million operations");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_legend_says_no_limit_under_the_title_that_was_set() {
    let directory = empty_directory("plot-legend");
    let line = "plot mm1 --seeds 1 --duration 12s --vary utilization=0.1,0.5,0.9 --vary capacity=0,1 --set description=Mine --out out";
    netsplit_line(&directory, line).assert_code(0);
    let svg = || fs::read_to_string(directory.join("out/latency-against-utilization.svg")).unwrap();
    assert!(svg().contains("capacity (no limit)") && svg().contains(">Mine<"));

    netsplit(&directory, &["merge", "out", "--plot", "rename=capacity 0: endless"]).assert_code(0);
    assert!(svg().contains("endless"));
}

#[test]
fn random_failures_without_an_effect_are_undecided_beside_a_written_fault() {
    let directory = empty_directory("plot-inert");
    let scenario = "model = 'abd'\nduration = '1s'
        faults = [{ at = '500ms', clock = { node = 'replica-0', jump = '1s' } }]
        failures = [{ crash = 'replica', mttf = '1000h', mttr = '1s' }]";
    fs::write(directory.join("own.toml"), scenario).unwrap();
    let output = netsplit_line(&directory, "plot own.toml --seeds 3");
    output.assert_code(3).assert_contains("has no effect").assert_contains("had no effect under any seed");
}

#[test]
fn zeros_on_a_logarithmic_axis_get_one_warning() {
    let line = "plot mm1 --seeds 1 --duration 12s --vary utilization=0.5,0.9 --vary capacity=0,1 --plot y=errors,y_scale=log";
    let output = netsplit_line(&empty_directory("plot-log"), line);
    output.assert_code(0);
    assert_eq!(output.stderr.matches("leaves out the points at 0").count(), 1, "{output:?}");
    assert!(!output.stderr.contains("y_range"), "{output:?}");
}

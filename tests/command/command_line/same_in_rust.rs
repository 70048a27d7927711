//! Rust and the command give the same digest, verdicts and measures.

use crate::support::{empty_directory, netsplit};
use netsplit::internal::experiment::Trial;
use netsplit_models::prelude::{Measure, scenario};
use netsplit_scenario::internal::runner::{Observe, Runner};
use netsplit_tests::sample;
use std::panic::{AssertUnwindSafe, catch_unwind};

const MEASURES: [(&str, Measure, f64); 5] = [
    ("operations_per_s", Measure::Throughput, 1.0),
    ("mean_ms", Measure::Mean, 1e3),
    ("p99_ms", Measure::P99, 1e3),
    ("availability", Measure::Availability, 1.0),
    ("stale_share", Measure::StaleReads, 1.0),
];

fn assert_same(name: &str) {
    let directory = empty_directory(&format!("same-in-rust-{}", name.replace('/', "-")));
    let test = scenario(name).seeds(0..2);
    let finished = Runner::from(scenario(name)).run(&Trial::of(1), &Observe::STORY).unwrap();
    let measured = catch_unwind(AssertUnwindSafe(|| test.measure()));

    let run = netsplit(&directory, &["run", name, "--seed", "1", "--json", "--no-shrink"]).json();
    assert_eq!(run["digest"], finished.digest, "{name}");
    let printed = run["checks"].as_array().unwrap().iter().filter(|check| check["when"] != "faults");
    let printed = printed.map(|it| {
        [&it["name"], &it["verdict"]].map(|it| it.as_str().unwrap().replace("not judged", "inconclusive"))
    });
    let own = finished.checks.iter().map(|check| [&check.name, finished.verdict(check).word()]);
    assert_eq!(Vec::from_iter(printed), Vec::from_iter(own), "{name}");

    // Some plots need a varied key.
    let sweep = format!("sweep {name} --seeds 2 --search-states 0 --json --no-shrink --set plots=[]");
    let sweep = netsplit(&directory, &Vec::from_iter(sweep.split(' ')));
    assert_eq!(sweep.code() == 0, measured.is_ok(), "{name}: {}", sweep.text());
    let Ok(measured) = measured else { return };
    // Without operations, the command prints no measures.
    if finished.metrics.operations().is_empty() {
        return assert_eq!(measured.value(Measure::Throughput), 0.0, "{name}");
    }
    for (key, measure, scale) in MEASURES {
        let estimate = &sweep.json()["rows"][0]["metrics"]["measures"][key];
        let printed =
            if estimate["is_over"] == true { Some(f64::INFINITY) } else { estimate["value"].as_f64() };
        let own = catch_unwind(|| measured.value(measure) * scale).ok();
        let rounded = |value: Option<f64>| value.map(|value| (value / scale * 1e9).round());
        assert_eq!(rounded(printed), rounded(own), "{name}: {key}");
    }
}

#[test]
fn the_four_subjects() {
    ["queue", "2pc", "paxos", "store_quorum"].into_iter().for_each(assert_same);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn all_built_in_scenarios() {
    let files = netsplit_models::all().scenarios();
    let names = files.iter().filter_map(|(file, _)| file.strip_suffix(".toml"));
    sample(10, names).into_iter().for_each(assert_same);
}

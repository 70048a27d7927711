//! Scenario files with `--set`. The settings are comments: `#set replicas=5`.
#![no_main]

use libfuzzer_sys::fuzz_target;
use netsplit_command::internal::Portable;

fuzz_target!(|input: &str| {
    let settings = input.lines().filter_map(|line| line.strip_prefix("#set "));
    let settings: Vec<String> = settings.map(str::to_string).collect();
    let matrix = Some(include_str!("../../../models/consensus/scenarios/three_sites.csv").to_string());
    let scenario = Portable { name: "scenario".to_string(), text: input.to_string(), matrix };
    let _ = scenario.runner(&netsplit_models::all(), &settings);
});

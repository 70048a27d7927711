//! Measures how many kept failures of the zoo and of services still fail after an edit of their model. See `tests/README.md`.

mod services;

use netsplit::check::shrink::{Case, Options};
use netsplit::internal::engine;
use netsplit::internal::experiment::{Experiment, Stop, Trial};
use netsplit::internal::regressions::{EVENTS, Kept};
use netsplit::simulation::Engine;
use netsplit::simulation::time::{format_span, milliseconds, parse_span};
use netsplit_models::zoo::KNOWN_BUGS;
use netsplit_scenario::KnownBug;
use netsplit_scenario::internal::models::BugScenario;
use netsplit_scenario::internal::runner::Runner;
use services::{EDITS, SERVICES, Version};
use std::collections::BTreeMap;

/// Returns the scenario of a bug with these settings, or `None` if they are out of range.
fn load(bug: &KnownBug, settings: &[String]) -> Option<Runner> {
    Runner::new(&netsplit_models::all(), bug.parse(settings).ok()?).ok()
}

/// Keeps the failure of the lowest failing seed from `first` on, as a sweep does. Returns that seed and the text.
fn keep(experiment: &Experiment<'_>, first: u64) -> (u64, String) {
    let failing = |seed| {
        let run = experiment
            .run(&Trial { stop: Stop::AtFirst, ..Trial::of(seed) }, &mut Engine::detach_all)
            .ok()?;
        Some((Case::new(seed, &run.plan, &[]), run.violated()?.clone()))
    };
    let (case, check) = (first..50_000).find_map(failing).expect("a seed fails");
    let shrunk = experiment.shrink(&case, &check, Options { runs: 1_000, threads: 1 }, &|_| {}, &|| false);
    let kept = Kept::new(experiment, &shrunk.expect("it fails again").case, &check.name).expect("it fits");
    (case.seed, kept.text((experiment.scenario)(case.seed).world()))
}

/// Returns whether a kept failure violates its property, or why it cannot be run.
fn fails(experiment: &Experiment<'_>, text: &str, events: u64) -> Result<bool, String> {
    let kept = Kept::read(text, (experiment.scenario)(0).world()).map_err(|error| error.to_string())?;
    Ok(kept.rerun(experiment, events).map_err(|misfit| misfit.problem)?.is_some())
}

fn with_periodic_message(mut experiment: Experiment<'static>) -> Experiment<'static> {
    let scenario = experiment.scenario;
    experiment.scenario = Box::new(move |seed| {
        let mut sim = scenario(seed);
        engine::add_periodic_message(&mut sim, milliseconds(50));
        sim
    });
    experiment
}

/// Returns the edits of a scenario, each with its kind and its setting: one more node of each role that has a parameter, and
/// each duration scaled, if that changes the run of `seed`.
fn edits(bug: &KnownBug, seed: u64) -> Vec<(&'static str, String, Experiment<'static>)> {
    let nodes = |experiment: &Experiment<'_>| (experiment.scenario)(seed).world().ids().count();
    let digest = |experiment: &Experiment<'_>| {
        let mut digest = None;
        let trial = Trial { stop: Stop::AtFirst, ..Trial::of(seed) };
        let run = experiment.run(&trial, &mut |sim| digest = Some(sim.observe_digest())).ok()?;
        Some(run.sim.observer(digest?).value())
    };
    let Runner { model, scenario, experiment: original, .. } = load(bug, &[]).expect("a valid scenario");
    let mut edits = Vec::new();
    for parameter in model.parameters(Some(&scenario)).expect("valid parameters") {
        let (name, value) = (parameter.name, parameter.value);
        let mut edit = |kind, value: String, counts: &dyn Fn(&Experiment<'_>) -> bool| {
            let settings = [format!("{name}={value}")];
            let edited = load(bug, &settings).map(|runner| runner.experiment).filter(counts);
            edits.extend(edited.map(|edited| (kind, settings.concat(), edited)));
        };
        if let Ok(count) = value.parse::<u64>() {
            edit("one more node", (count + 1).to_string(), &|edited| nodes(edited) > nodes(&original));
        } else if let Ok(span) = parse_span(value.trim_matches('"')) {
            for (kind, percent) in [("a duration times 0.8", 80), ("a duration times 1.25", 125)] {
                edit(kind, format_span(span * percent / 100), &|edited| digest(edited) != digest(&original));
            }
        }
    }
    edits.push(("a periodic message", "a periodic message".to_string(), with_periodic_message(original)));
    edits
}

#[test]
#[ignore = "takes minutes: a step of .ci/long"]
fn nine_of_ten_kept_failures_survive_an_edit_and_all_pass_when_the_bug_is_fixed() {
    // For each kind of edit: how many there are, and how many fail as recorded and with neighbours.
    let mut counts: BTreeMap<&str, [usize; 3]> = BTreeMap::new();
    let (mut whole, mut false_alarms) = (0, Vec::new());
    for bug in KNOWN_BUGS {
        let original = load(bug, &[]).expect("a valid scenario").experiment;
        let (seed, text) = keep(&original, 0);
        assert_eq!(fails(&original, &text, 0), Ok(true), "{}\n{text}", bug.name);
        let mut survives_all = true;
        for (kind, setting, edited) in edits(bug, seed) {
            let results = [Ok(true), fails(&edited, &text, 0), fails(&edited, &text, EVENTS)];
            for row in [kind, "all"] {
                let cells = counts.entry(row).or_default().iter_mut().zip(&results);
                cells.for_each(|(count, result)| *count += usize::from(*result == Ok(true)));
            }
            if results[2] != Ok(true) {
                survives_all = false;
                println!(
                    "{} with {setting}: {}",
                    bug.name,
                    results[2].clone().err().unwrap_or("passes".to_string())
                );
            }
        }
        whole += usize::from(survives_all);
        let fixed = || load(bug, &[bug.correct.to_string()]).expect("a valid scenario").experiment;
        for fixed in [fixed(), with_periodic_message(fixed())] {
            let result = fails(&fixed, &text, EVENTS);
            if result != Ok(false) {
                false_alarms.push(format!("{}: {result:?}\n{text}", bug.name));
            }
        }
    }
    println!("\n| edit | edits | recorded case fails | it or a neighbour fails |\n|---|--:|--:|--:|");
    for (kind, [all, recorded, found]) in &counts {
        println!("| {kind} | {all} | {} % | {} % |", 100 * recorded / all, 100 * found / all);
    }
    let ([all, _, found], bugs) = (counts["all"], KNOWN_BUGS.len());
    println!("\n{found} of {all} survive. {whole} of {bugs} bugs are found after each of their edits.");
    assert!(false_alarms.is_empty(), "these fail although the bug is fixed:\n{}", false_alarms.join("\n"));
    assert!(10 * found >= 9 * all, "only {found} of {all} survive");
}

#[test]
#[ignore = "takes minutes: a step of .ci/long"]
fn nine_of_ten_kept_failures_of_services_survive_an_edit() {
    const FAILURES: usize = 5;

    let mut survivors = 0;
    println!("| service | edits | recorded case fails | it or a neighbour fails |\n|---|--:|--:|--:|");
    for (name, service) in SERVICES {
        let (mut first, mut recorded, mut found) = (0, 0, 0);
        for _ in 0..FAILURES {
            let (seed, text) = keep(&service(Version::Original), first);
            first = seed + 1;
            assert_eq!(fails(&service(Version::Original), &text, 0), Ok(true), "{text}");
            assert_eq!(fails(&service(Version::Fixed), &text, EVENTS), Ok(false), "{text}");

            for edit in EDITS {
                recorded += usize::from(fails(&service(edit), &text, 0) == Ok(true));
                match fails(&service(edit), &text, EVENTS) {
                    Ok(true) => found += 1,
                    other => println!("{name}, seed {seed}, with {edit:?}: {other:?}"),
                }
            }
        }
        println!("| {name} | {} | {recorded} | {found} |", FAILURES * EDITS.len());
        survivors += found;
    }

    let all = SERVICES.len() * FAILURES * EDITS.len();
    assert!(10 * survivors >= 9 * all, "only {survivors} of {all} survive");
}

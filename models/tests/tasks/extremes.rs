//! Tries each control of each task at its extremes. Only the changes in `intended.txt` may solve a task.

use super::{in_parallel, runner, with_section};
use netsplit::check::shrink::Case;
use netsplit::internal::experiment::Trial;
use netsplit::internal::viewer::{Parameter, Task};
use netsplit::simulation::time::{Time, milliseconds};
use netsplit_command::internal::Portable;
use netsplit_scenario::internal::page::changed_tasks;
use netsplit_scenario::internal::runner::{Observe, Runner};
use std::collections::BTreeSet;

/// Returns the settings with each choice of a parameter, or with the lowest and the highest value that the model takes.
fn extreme_settings(scenario: &Portable, Parameter { name, value, choices, .. }: &Parameter) -> Vec<String> {
    let texts = |values: &[&str]| values.iter().map(|value| value.to_string()).collect::<Vec<_>>();
    let setting = |value: &String| format!("{name}={}", value.trim_matches('"'));
    let is_valid = |setting: &String| runner(scenario, std::slice::from_ref(setting)).is_ok();
    let ascending = match value.parse::<u64>() {
        _ if !choices.is_empty() => return choices.iter().map(setting).filter(is_valid).collect(),
        Ok(number) => (0..=10 * number.max(10)).map(|number| number.to_string()).collect(),
        _ if value.parse::<f64>().is_ok() => texts(&["0.0", "1.0"]),
        _ if value.parse::<bool>().is_ok() => texts(&["false", "true"]),
        // A timer of 1 ms makes some runs last for minutes.
        _ => texts(&["0ms", "10ms", "100ms", "1s", "10s", "1h"]),
    };
    let mut valid = ascending.iter().map(setting).filter(is_valid);
    let extremes = Vec::from_iter([valid.next(), valid.next_back()].into_iter().flatten());
    assert!(!extremes.is_empty(), "{}: no extreme values for {name}", scenario.name);
    extremes
}

/// Returns cases with the extremes of a control that is no parameter, each with its description.
fn extreme_cases(own: &Case, control: &str, names: &[&str]) -> Vec<(String, Case)> {
    let changed = |what: &str, change: &dyn Fn(&mut Case)| {
        let mut case = own.clone();
        change(&mut case);
        (what.to_string(), case)
    };
    let ending = |what: &str, until: fn(Time) -> Option<Time>| {
        changed(what, &|case| case.faults.iter_mut().for_each(|interval| interval.until = until(interval.at)))
    };
    let Some(role) = control.strip_prefix("faults of ") else {
        return match control {
            "fault durations" => {
                vec![
                    ending("faults last 1ms", |at| Some(at + milliseconds(1))),
                    ending("faults never end", |_| None),
                ]
            }
            _ => Vec::new(),
        };
    };
    let nodes = (0..names.len()).filter(|node| names[*node].starts_with(role.trim_end_matches('s')));
    let crashes: String = nodes.map(|node| format!("\ncrash n{node} at 0s")).collect();
    vec![(format!("all {role} are down"), format!("{own}{crashes}").parse().expect("a case"))]
}

fn tasks_after(runner: &Runner, settings: &[String], trial: &Trial<'_>) -> Vec<Task> {
    let finished = runner.run(trial, &Observe::OVERVIEW).expect("a run");
    changed_tasks(runner, &finished, settings, trial).expect("valid goals")
}

/// Returns the parameters that the page of a scenario has controls for, named as in settings.
fn parameters(runner: &Runner) -> Vec<Parameter> {
    let of_model = runner.model.parameters(Some(&runner.scenario)).expect("valid parameters").into_iter();
    let of_network = [("network.delay", "1ms"), ("network.loss_probability", "0.0")]
        .map(|(name, value)| Parameter { name: name.into(), value: value.into(), ..Parameter::default() });
    of_model.map(|it| Parameter { name: format!("parameters.{}", it.name), ..it }).chain(of_network).collect()
}

/// Returns a line for each extreme change that solves a task of the scenario.
fn solving(scenario: &Portable) -> Vec<String> {
    let unchanged = runner(scenario, &[]).expect("a valid scenario");
    let content = &unchanged.scenario.content;
    let trial = Trial::of(content.seed);
    let finished = unchanged.run(&trial, &Observe::OVERVIEW).expect("a run");
    let controls = content.tasks.iter().flat_map(|task| {
        task.controls.as_ref().unwrap_or_else(|| panic!("{}: no controls: {}", scenario.name, task.text))
    });
    let allowed: BTreeSet<&str> = controls.map(|control| &**control.get_ref()).collect();
    let mut lines = Vec::new();
    let mut note = |change: &str, tasks: Vec<Task>| {
        for (number, task) in (1..).zip(tasks).filter(|(_, task)| task.reached) {
            let change = change.trim_start_matches("parameters.");
            lines.push(format!("{} {number}: {change} ({})", scenario.name, task.now));
        }
    };
    for parameter in parameters(&unchanged) {
        if allowed.contains(parameter.name.trim_start_matches("parameters.")) {
            for settings in extreme_settings(scenario, &parameter).chunks(1) {
                let runner = runner(scenario, settings).expect("a valid setting");
                note(&settings[0], tasks_after(&runner, settings, &trial));
            }
        } else {
            // The name alone decides, so no value needs a run of its own.
            let setting = format!("{}={}", parameter.name, parameter.value);
            for task in changed_tasks(&unchanged, &finished, &[setting], &trial).expect("valid goals") {
                assert!(!task.reached && task.now.starts_with("not allowed"), "{}: {task:?}", parameter.name);
            }
        }
    }
    let (own, names) = (finished.case(content.seed), finished.recording.names());
    for (what, case) in allowed.iter().flat_map(|control| extreme_cases(&own, control, &names)) {
        note(&what, tasks_after(&unchanged, &[], &Trial::case(&case)));
    }
    lines
}

#[test]
#[ignore = "runs every lesson many times; `.ci/run reports` runs it"]
fn only_intended_extremes_solve_a_task() {
    let found = in_parallel(with_section("tasks"), solving);
    let change = |line: &String| line.split(" (").next().unwrap_or_default().to_string();
    let intended = include_str!("intended.txt").lines().filter(|line| !line.starts_with('#'));
    let intended: BTreeSet<String> = intended.map(str::to_string).collect();
    let wrong = found.iter().filter(|line| !intended.contains(&change(line)));
    let wrong = Vec::from_iter(wrong.cloned()).join("\n");
    assert!(wrong.is_empty(), "these changes solve a task, and are not in intended.txt:\n{wrong}");
    assert_eq!(
        found.iter().map(change).collect::<BTreeSet<_>>(),
        intended,
        "some no longer solve their task"
    );
}

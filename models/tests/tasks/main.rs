//! Each task of a scenario is open at first, and its solution solves it. Pages make the same changes.

mod actions;
mod claims;
mod extremes;
mod rules;
mod slider;
mod station;
mod steps;
#[path = "../../../tests/command/support/mod.rs"]
mod support;

use netsplit::internal::viewer::{self, Annotations, Task};
use netsplit::simulation::page::Run;
use netsplit_command::internal::Portable;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Matrix, Scenario};
use netsplit_scenario::internal::following::with_following_times;
use netsplit_scenario::internal::runner::Runner;
use netsplit_tests::sample;
use serde_json::{Value as Json, json};
use std::collections::BTreeMap;
use std::sync::Mutex;

/// Runs a changed scenario, as pages do.
fn run(scenario: &Portable, change: &Json) -> Json {
    let run = scenario.run(&netsplit_models::all(), &change.to_string());
    let run = run.unwrap_or_else(|error| panic!("{}, {change}: {error:#}", scenario.name));
    serde_json::from_str(&run).expect("a run as JSON")
}

/// Makes the changes of a solution: settings first, then lines of the case that follows from them.
fn solved(scenario: &Portable, seed: u64, solution: &[String]) -> Json {
    let is_setting = |change: &&String| change.split_once('=').is_some_and(|(key, _)| !key.contains(' '));
    let (settings, lines): (Vec<&String>, Vec<&String>) = solution.iter().partition(is_setting);
    let sketch = scenario.text.contains("[[steps]]");
    let first = run(scenario, &json!({"settings": settings, "seed": seed.to_string(), "sketch": sketch}));
    if lines.is_empty() {
        return first;
    }
    let case = lines
        .iter()
        .fold(first["case"].as_str().expect("a case").to_string(), |case, line| case + "\n" + line);
    run(scenario, &json!({"settings": settings, "case": case, "sketch": sketch}))
}

/// Returns what is wrong with the tasks of a scenario.
fn wrong(scenario: &Portable) -> Vec<String> {
    let name = &scenario.name;
    let mut page = scenario.page(&netsplit_models::all()).unwrap_or_else(|error| panic!("{name}: {error:#}"));
    let seed = page.runs[0].seed;
    let Annotations { tasks, point, .. } = annotations_of(page.runs.remove(0));
    assert_eq!(point.is_some(), scenario.text.contains("\n[point]"), "the point of {name}");
    let problem = |(place, task): (usize, &Task)| {
        let changed = &solved(scenario, seed, &task.solution)["tasks"][place];
        let is_short = task.most_changes.is_none_or(|most| task.solution.len() <= most);
        let is_right = !task.reached && is_short && changed["reached"] == true;
        (!is_right).then(|| format!("{name}: {}\n  at first: {}\n  then: {changed}", task.text, task.now))
    };
    tasks.iter().enumerate().filter_map(problem).collect()
}

#[test]
#[ignore = "takes seconds; `.ci/run reports` runs it"]
fn the_solution_of_each_task_solves_it() {
    let wrong = in_parallel(sample(1, with_section("tasks")), wrong);
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Returns the lines of `each` for all scenarios, in order.
fn in_parallel(scenarios: Vec<Portable>, each: fn(&Portable) -> Vec<String>) -> Vec<String> {
    let left = Mutex::new(scenarios);
    let next = || left.lock().expect("no test has panicked").pop();
    let work = || std::iter::from_fn(next).flat_map(|scenario| each(&scenario)).collect::<Vec<_>>();
    let mut lines = std::thread::scope(|scope| {
        let workers = [(); 2].map(|()| scope.spawn(work));
        workers.map(|worker| worker.join().expect("a scenario can be run")).concat()
    });
    lines.sort();
    lines
}

/// Returns the scenarios that have a section such as `[[tasks]]`.
fn with_section(section: &str) -> Vec<Portable> {
    let files: BTreeMap<String, &str> = netsplit_models::all().scenarios().into_iter().collect();
    let chosen = files.iter().filter(|(_, text)| text.contains(&format!("\n[[{section}]]")));
    chosen.map(|(file, _)| published(file.trim_end_matches(".toml"))).collect()
}

/// Returns a scenario as its page has it: with the default client, and the times that follow.
fn published(name: &str) -> Portable {
    let written = shipped(name);
    let read = |settings: &[Setting]| parse(&written, settings);
    Portable::of(&with_following_times(&netsplit_models::all(), &[], &read).expect("a valid scenario"))
}

fn shipped(name: &str) -> Portable {
    let files: BTreeMap<String, &str> = netsplit_models::all().scenarios().into_iter().collect();
    let text = files[&format!("{name}.toml")];
    let matrix = text.lines().find_map(|line| line.strip_prefix("round_trip_times")?.split('"').nth(1));
    let matrix = matrix.map(|matrix| files[matrix].to_string());
    Portable { name: name.to_string(), text: text.to_string(), matrix }
}

fn parse(Portable { name, text, matrix }: &Portable, settings: &[Setting]) -> anyhow::Result<Scenario> {
    let matrix = |file: &str| Ok(Matrix { file: file.to_string(), text: matrix.clone().unwrap_or_default() });
    Scenario::parse(format!("{name}.toml"), name.clone(), text.clone(), settings, matrix)
}

fn runner(scenario: &Portable, settings: &[String]) -> Result<Runner, String> {
    parse(scenario, &Setting::all(settings))
        .and_then(|scenario| Runner::new(&netsplit_models::all(), scenario))
        .map_err(|error| format!("{error:#}"))
}

fn annotations_of(mut run: Run) -> Annotations {
    viewer::annotations(&mut run.recording).clone()
}

fn lesson(name: &str) -> Run {
    shipped(name).page(&netsplit_models::all()).expect("a valid scenario").runs.remove(0)
}

#[test]
#[ignore = "takes seconds; `.ci/run reports` runs it"]
fn a_task_about_transactions_is_not_solved_without_them() {
    let run = solved(&shipped("kafka_exactly_once"), 1, &["processing_guarantee=at_least_once".to_string()]);
    assert_eq!([&run["tasks"][0]["reached"], &run["tasks"][1]["reached"]], [true, false]);
}

/// Returns the tasks after these changes, in a run that is just long enough.
fn tasks_of(scenario: &Portable, changes: &[&str]) -> Json {
    let text = scenario.text.replace("duration = \"60s\"", "duration = \"1s\"");
    let scenario = Portable { text, name: scenario.name.clone(), matrix: scenario.matrix.clone() };
    solved(&scenario, 1, &Vec::from_iter(changes.iter().map(|change| change.to_string())))["tasks"].take()
}

#[test]
fn a_cut_has_the_same_grade_from_both_ends() {
    for (control, [one, other], forbidden) in [
        ("faults of acceptors", ["n0", "n3"], None),
        ("faults of proposers", ["n0", "n3"], None),
        ("faults of acceptors", ["n0 n1", "n2 n3"], None),
        ("faults of proposers", ["n0 n1", "n2 n3"], Some("faults of acceptors")),
        ("faults of acceptors", ["n0 n1", "n3"], Some("faults of proposers")),
        ("seed", ["n0", "n3"], Some("faults of acceptors, faults of proposers")),
    ] {
        let mut lesson = shipped("paxos_ballot");
        lesson.text.truncate(lesson.text.find("[[tasks]]").expect("a task"));
        lesson.text +=
            &format!("[[tasks]]\ntext = 'Cut.'\ngoal = ['longest latency >= 1']\ncontrols = ['{control}']");
        let own = lesson.page(&netsplit_models::all()).expect("a page").runs[0].to_json();
        assert!(own.contains(&format!("\"controls\":[{control:?}]")));

        for (from, to) in [(one, other), (other, one)] {
            let cut = format!("partition {{{from}}} | {{{to}}} at 45ms");
            let task = &solved(&lesson, 1, &[cut])["tasks"][0];
            let refusal = task["now"].as_str().and_then(|now| now.strip_prefix("not allowed in this task: "));
            assert_eq!(refusal, forbidden, "{control}: {from} | {to}");
            assert_eq!(task["reached"], forbidden.is_none());
            assert_eq!(task["faultable"] == json!([0, 1, 2]), control == "faults of acceptors");
        }
    }
}

#[test]
fn a_task_is_solved_only_with_its_controls() {
    let duel = shipped("paxos_duel");
    let task = &tasks_of(&duel, &["backoff_high=100ms"])[0];
    assert!(task["reached"] == true && task["controls"][0] == "backoff_low", "{task}");
    for (change, control) in [
        ("proposers=1", "proposers"),
        ("parameters.stagger=0ms", "stagger"),
        ("crash n4 at 0s", "faults of proposers"),
        ("partition {n0 n1 n2 n3} | {n4} at 0s", "faults of proposers"),
        ("drop n4>n0#1 (Prepare)", "single messages"),
        ("request n3 (propose in a new ballot) at 500ms", "manual requests"),
        ("fire n3 (TimeOut) at 5ms", "early timers"),
        ("duration=2s", "duration"),
    ] {
        let task = &tasks_of(&duel, &[change])[0];
        assert!(
            task["reached"] == false && task["now"] == format!("not allowed in this task: {control}"),
            "{task}"
        );
    }
    let free = Portable { text: duel.text.replace("\ncontrols =", "\n#"), ..shipped("paxos_duel") };
    assert_eq!(tasks_of(&free, &["stagger=0ms"])[0]["reached"], true, "without controls, all may change");

    let misspelt =
        Portable { text: duel.text.replace("\"stagger\"]", "\"stager\"]").replace("60s", "1s"), ..duel };
    let error = misspelt.page(&netsplit_models::all()).map(drop).expect_err("an unknown control").to_string();
    assert!(error.contains("unknown control \"stager\"; did you mean \"stagger\"?"), "{error}");
}

#[test]
fn clients_also_wait_for_operations_that_time_out_or_never_end() {
    let task = "[[tasks]]\ntext = \"Wait.\"\ngoal = [\"longest latency >= 200\"]\n";
    for (name, wait) in [("store_no_answer", 200), ("two_phase_commit_crash", 500)] {
        let scenario = Portable { text: shipped(name).text + task, ..shipped(name) };
        let mut page = scenario.page(&netsplit_models::all()).expect("a valid scenario");
        let task = annotations_of(page.runs.remove(0)).tasks.remove(0);
        assert!(task.reached && task.now == format!("longest latency: {wait} ms"), "{task:?}");
    }
}

#[test]
fn work_that_is_under_way_at_the_end_is_an_anomaly_only_if_the_system_is_stuck() {
    assert_eq!(annotations_of(lesson("two_phase_commit_blocking")).anomalies, []);
    assert_eq!(annotations_of(lesson("election_split_votes")).anomalies.len(), 3);
}

#[test]
fn a_page_has_the_end_of_a_long_log_and_what_is_committed() {
    let run: Json = serde_json::from_str(&lesson("power_failure").to_json()).expect("a run as JSON");
    let column = |name: &str| run["recording"][name].as_array().expect("a column");
    let place = |name: &str, text: &str| json!(column(name).iter().position(|it| it == text).expect(text));
    let field = place("kinds", "field");
    for name in ["log.omitted", "log.entries", "commit_index"] {
        let of = place("texts", name);
        let rows =
            (0..column("kind").len()).filter(|row| column("kind")[*row] == field && column("of")[*row] == of);
        for row in rows {
            let value = &column("texts")[column("text")[row].as_u64().expect("an index") as usize];
            assert!(!value.to_string().contains('…'), "{name} is cut off: {value}");
        }
    }
}

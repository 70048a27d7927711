//! The neighbours of all models and scenarios: one or two keys have another value, or another form.

mod change;
mod subject;

use crate::support::{Output, empty_directory, netsplit};
use change::{Duty, Neighbour};
use netsplit::internal::seeds::in_parallel;
use netsplit::process::fingerprint;
use netsplit_tests::{sample, sized};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use std::path::Path;
use std::sync::Mutex;
use subject::Subject;

/// Timers allow for all but one chain of steps in 500, and an operation can wait for several.
const SERVED: f64 = 0.95;
/// So many operations can fail before the first election, since a scenario has no warm-up.
const AT_START: f64 = 5.0;

/// Warnings about the flags of this test. Its slowest load can leave no request after a warm-up.
const OF_FLAGS: [&str; 3] = ["has no effect", "does not apply", "nothing is measured"];

/// Their subject is what uneven delays do: false suspicions, and duels of proposers with a constant backoff.
const FRAGILE: [&str; 3] = ["heartbeat", "heartbeat_nemesis", "paxos_late"];

#[test]
fn correct_models_work_one_step_from_their_defaults() {
    let directory = empty_directory("all");
    let models = netsplit_models::all();
    let names = sample(12, subject::names(&models));
    let results = Mutex::new(Vec::new());

    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    in_parallel(names.len() as u64, threads, &|_| true, &|index| {
        let subject = Subject::of(&models, &names[index as usize]);
        let tried = try_neighbours(&directory, &subject);
        results.lock().expect("no test has panicked").extend(tried);
    });

    let results = results.into_inner().expect("no test has panicked");
    let wrong = Vec::from_iter(results.iter().filter_map(|(_, problem)| problem.clone()));
    assert!(wrong.is_empty(), "{} of {} are wrong:\n{}", wrong.len(), results.len(), wrong.join("\n"));

    let demanding = results.iter().filter(|(duty, _)| *duty == Duty::Works).count();
    println!("{} neighbours, of which {demanding} must work", results.len());
    assert!(demanding * 5 > results.len());
}

/// Returns the duty of each neighbour, and how it has missed it.
fn try_neighbours(directory: &Path, subject: &Subject) -> Vec<(Duty, Option<String>)> {
    // Some scenarios show an overload, or lose messages.
    let is_healthy = flaw(&run(directory, subject, &[]), Duty::Works).is_none()
        && !subject.is_overloaded
        && !FRAGILE.contains(&&*subject.name);

    let mut random = ChaCha8Rng::seed_from_u64(fingerprint(&subject.name) as u64);
    let mut results = Vec::new();
    for _ in 0..sized(3, 20) {
        let neighbour = Neighbour::of(subject, &mut random);
        let duty = if is_healthy { neighbour.duty } else { Duty::Robust };
        let mut settings = neighbour.settings.clone();
        if duty == Duty::Robust {
            // A short run suffices, and some would otherwise take minutes.
            settings.extend(["duration=500ms", "warm_up=0s"].map(String::from));
        }
        let output = run(directory, subject, &settings);

        let flags = String::from_iter(settings.iter().map(|it| format!(" --set \"{it}\"")));
        let problem = problem(&output, &neighbour, duty);
        results.push((
            duty,
            problem.map(|problem| format!("netsplit run {}{flags}\n  {problem}", subject.name)),
        ));
    }
    results
}

fn run(directory: &Path, subject: &Subject, settings: &[String]) -> Output {
    let mut arguments =
        vec!["run", &subject.name, "--json", "--no-shrink", "--loss=0", "--set=no_faults=true"];
    arguments.extend(settings.iter().flat_map(|setting| ["--set", setting]));
    netsplit(directory, &arguments)
}

fn problem(output: &Output, neighbour: &Neighbour, duty: Duty) -> Option<String> {
    if output.text().contains("panic") || ![0, 1, 2, 3].contains(&output.code()) {
        return Some(output.text());
    }

    if output.code() == 2 {
        let error = output.stderr.lines().find(|line| line.starts_with("error: ")).unwrap_or_default();
        let names_key = neighbour.keys.iter().flat_map(|key| key.split('.')).any(|key| error.contains(key));
        // Only numbers of nodes and the parameters themselves have ranges.
        let may_be_refused =
            neighbour.keys.iter().any(|key| !key.starts_with("network.") && !key.starts_with("storage."));
        return (!names_key || !may_be_refused).then(|| error.to_string());
    }

    let names_timer = output.stderr.contains("timers fire before their answers come");
    match duty {
        Duty::Robust => None,
        Duty::Explains if names_timer => None,
        Duty::Explains | Duty::Works => flaw(output, duty),
    }
}

/// Says why a run does not serve its clients, pass its checks and stay without a warning.
fn flaw(output: &Output, duty: Duty) -> Option<String> {
    let is_of_run = |line: &&str| line.starts_with("warning") && OF_FLAGS.iter().all(|it| !line.contains(it));
    if let Some(warning) = output.stderr.lines().find(is_of_run) {
        return Some(warning.to_string());
    }

    let summary = output.json();
    let mut checks = summary["checks"].as_array().into_iter().flatten();
    if let Some(violated) = checks.find(|check| check["verdict"] == "violated") {
        return Some(violated.to_string());
    }

    let operations = &summary["metrics"]["operations"];
    let count = |outcome: &str| operations[outcome].as_f64().unwrap_or(0.0);
    let all = count("ok") + count("failed") + count("unknown") + count("open");
    let mut served = summary["metrics"]["availability"]["operations_served"].as_f64()?;
    if duty == Duty::Explains {
        // If the answers only come late, a fixed deadline is the timer that is too short. The summary names it.
        served = served.max((count("ok") + count("open")) / all);
    }

    let missed = (1.0 - served) * all;
    let is_flawed = served == 0.0 || served < SERVED && missed > AT_START;
    is_flawed.then(|| format!("{served} of the requests are served"))
}

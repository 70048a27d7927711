//! Counts how often the rows of `netsplit plot` hold the true value, and how often they are arrows, if nothing is set.

use crate::forms::{Case, Sampler, paxos_delays, quorum_failures};
use crate::support::{empty_directory, netsplit_line};
use serde_json::Value as Json;
use std::fs;

/// No row takes this many seeds, so repetitions share none.
const SEEDS_APART: u64 = 100_000;

/// A command, and the true value of the measure that it draws.
struct Question {
    scenario: String,
    flags: String,
    column: &'static str,
    truth: f64,
}

fn queue(load: f64) -> Question {
    Question {
        scenario: String::new(),
        flags: format!("mm1 --vary utilization={load} --plot y=mean"),
        column: "mean_ms",
        truth: if load < 1.0 { 10.0 / (1.0 - load) } else { f64::INFINITY },
    }
}

/// Returns a closed form without the times that its scenario states.
fn form(form: fn(&mut Sampler) -> Case) -> Question {
    let Case { scenario, figure, truths, .. } = form(&mut Sampler(2));
    let is_time = |line: &&str| ["duration", "warm_up"].iter().any(|key| line.trim_start().starts_with(key));
    Question {
        scenario: Vec::from_iter(scenario.lines().filter(|line| !is_time(line))).join("\n"),
        flags: format!("case.toml --vary server_calls=false --plot y={figure},kind=bars"),
        column: truths[0].column,
        truth: truths[0].value,
    }
}

/// The percentage of repetitions that are arrows, and that of the others whose band holds the truth.
#[derive(Debug)]
struct Score {
    arrows: f64,
    held: f64,
}

fn score(name: &str, question: &Question, repetitions: u64) -> Score {
    let directory = empty_directory(&format!("settling-{name}-{repetitions}"));
    fs::write(directory.join("case.toml"), &question.scenario).unwrap();
    let estimate = |repetition: u64| {
        let seeds = repetition * SEEDS_APART;
        let line =
            format!("plot {},size=[800,300],font_size=8 --seeds {seeds}.. --out out --json", question.flags);
        netsplit_line(&directory, &line).assert_code(0).json()["rows"][0]["metrics"]["measures"]
            [question.column]
            .take()
    };

    let is_arrow = |estimate: &Json| estimate["is_over"] == true || estimate["is_under"] == true;
    let (arrows, values): (Vec<Json>, Vec<Json>) = (0..repetitions).map(estimate).partition(is_arrow);
    let holds = |estimate: &&Json| {
        let [low, high] = [0, 1].map(|end| estimate["band_95"][end].as_f64().expect("a closed band"));
        (low..=high).contains(&question.truth)
    };

    let score = Score {
        arrows: 100.0 * arrows.len() as f64 / repetitions as f64,
        held: 100.0 * values.iter().filter(holds).count() as f64 / values.len() as f64,
    };
    println!("{name}: {score:.1?}");
    score
}

#[track_caller]
fn assert_settles(name: &str, question: &Question, repetitions: u64) {
    let score = score(name, question, repetitions);
    assert!(score.held >= 85.0 && score.arrows <= 5.0, "{name}: {score:?}");
}

#[track_caller]
fn assert_never_settles(load: f64, repetitions: u64) {
    let score = score(&load.to_string(), &queue(load), repetitions);
    assert!(score.arrows >= 97.0, "{load}: {score:?}");
}

#[test]
fn a_sample_of_rows_holds_the_truth_or_is_an_arrow() {
    assert_settles("0.5", &queue(0.5), 14);
    assert_settles("single-shot", &form(paxos_delays), 2);
    assert_settles("failures", &form(quorum_failures), 1);
    assert_never_settles(1.2, 1);
}

#[test]
#[ignore = "takes minutes; `.ci/long bands` runs it"]
fn a_queue_settles_up_to_95_percent_load() {
    for load in [0.5, 0.9, 0.95] {
        assert_settles(&load.to_string(), &queue(load), 200);
    }
}

#[test]
#[ignore = "takes minutes; `.ci/long bands` runs it"]
fn a_queue_does_not_settle_from_full_load() {
    assert_never_settles(1.1, 200);
    assert_never_settles(1.0, 200);
}

#[test]
#[ignore = "takes minutes; `.ci/long bands` runs it"]
fn a_single_shot_and_random_failures_settle() {
    assert_settles("single-shot", &form(paxos_delays), 200);
    assert_settles("failures", &form(quorum_failures), 200);
}

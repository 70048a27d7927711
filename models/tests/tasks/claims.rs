//! The four first lessons say only what their runs show. Each caption, and each number in their text, has a claim with its evidence.

use super::{run, shipped, solved};
use crate::support::{empty_directory, netsplit_quoted};
use netsplit_tests::root;
use serde_json::{Value as Json, json};
use std::fs;

const LESSONS: [&str; 4] = ["queue", "two_phase_commit", "paxos", "stores"];

/// A line of `claims.txt` that begins with `>`, and the lines below it.
#[derive(Debug)]
struct Claim {
    scenario: &'static str,
    quote: &'static str,
    /// Changes of the run, as in the solution of a task.
    changes: Vec<String>,
    /// Parts of the [`facts`] of the run. After `not`, a part must be missing.
    evidence: Vec<&'static str>,
}

fn claims() -> Vec<Claim> {
    let (mut claims, mut scenario) = (Vec::<Claim>::new(), "");
    for line in include_str!("claims.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match (line.split_at(2), claims.last_mut()) {
            (("= ", name), _) => scenario = name,
            (("> ", quote), _) => {
                claims.push(Claim { scenario, quote, changes: Vec::new(), evidence: Vec::new() })
            }
            (("+ ", change), Some(claim)) => claim.changes.push(change.to_string()),
            (("  ", evidence), Some(claim)) => claim.evidence.push(evidence),
            _ => panic!("claims.txt: {line}"),
        }
    }
    claims
}

fn lesson(name: &str) -> String {
    fs::read_to_string(root().join(format!("reports/{name}.md"))).expect("a lesson")
}

/// Returns the part of a lesson before its commands and sources, in one line.
pub fn body(name: &str) -> String {
    lesson(name).split("## Go further").next().expect("a first part").replace('\n', " ")
}

fn embedded(name: &str) -> Vec<String> {
    let text = lesson(name);
    let scenarios = text.lines().filter_map(|line| line.strip_prefix("`netsplit lab ")?.strip_suffix('`'));
    scenarios.map(String::from).collect()
}

fn runs(scenario: &str) -> Vec<Json> {
    let page = shipped(scenario).page(&netsplit_models::all()).expect("a valid scenario");
    assert!(page.to_html().len() < 3_000_000, "the page of {scenario} is too large");
    page.runs.iter().map(|run| serde_json::from_str(&run.to_json()).expect("a run as JSON")).collect()
}

fn items<'j>(list: &'j Json, field: &'j str) -> impl Iterator<Item = &'j str> {
    list.as_array().into_iter().flatten().filter_map(move |item| item[field].as_str())
}

/// Returns what a run shows, in the simulator's words: its narration and outcome, or its point on a slider.
fn facts(run: &Json) -> String {
    let mut facts = Vec::from_iter(items(&run["sketch"]["narration"], "text").map(String::from));
    let at = run["stop"]["value"].as_str().map(|value| format!("at {value}, ")).unwrap_or_default();
    facts.extend(run["outcome"][0].as_str().map(|outcome| format!("{at}outcome: {outcome}")));
    facts.extend(run["sketch"]["footnote"].as_str().map(String::from));

    for reading in run["stop"]["readings"].as_array().into_iter().flatten() {
        let (y, label) = (reading["y"].as_f64(), reading["label"].as_str().expect("a label"));
        facts.push(format!("{at}{label} is {};", y.map_or("none".to_string(), |y| format!("{y:.0}"))));
        if let Some((y, theory)) = y.zip(reading["theory"].as_f64()) {
            facts.extend(((y / theory - 1.0).abs() < 0.15).then(|| format!("{at}it is near {theory:.0};")));
        }
    }
    facts.extend(super::station::facts(run).iter().map(|fact| format!("{at}{fact}")));
    facts.join("\n")
}

#[test]
#[ignore = "takes seconds; `.ci/run reports` runs it"]
fn each_claim_is_made_and_has_its_evidence() {
    let bodies = LESSONS.map(body).concat();
    for claims in claims().chunk_by(|a, b| a.scenario == b.scenario) {
        let (scenario, own) = (shipped(claims[0].scenario), runs(claims[0].scenario));
        let seed = own[0]["seed"].as_str().and_then(|seed| seed.parse().ok()).expect("a seed");
        let said = format!("{bodies}{}", Vec::from_iter(items(&own[0]["captions"], "text")).concat());

        for claim in claims {
            assert!(said.contains(claim.quote) && !claim.evidence.is_empty(), "nobody says this: {claim:?}");
            let facts = match claim.changes.is_empty() {
                true => Vec::from_iter(own.iter().map(facts)).join("\n"),
                false => facts(&solved(&scenario, seed, &claim.changes)),
            };
            for evidence in &claim.evidence {
                let holds =
                    evidence.strip_prefix("not ").map_or(facts.contains(evidence), |it| !facts.contains(it));
                assert!(holds, "{claim:?} lacks `{evidence}` in:\n{facts}");
            }
        }
    }
}

#[test]
fn each_caption_and_each_number_has_a_claim() {
    let claims = claims();
    for name in LESSONS {
        let mut rest = body(name);
        claims.iter().for_each(|claim| rest = rest.replace(claim.quote, ""));
        let words = Vec::from_iter(rest.split([' ', ',', ':', '?']).map(|word| word.trim_end_matches('.')));
        let is_amount = |pair: &&[&str]| pair[1].parse::<f64>().is_ok() && pair[0] != "Phase";
        assert_eq!(words.windows(2).find(is_amount), None, "{name}: a number without a claim");

        for scenario in embedded(name).iter().filter(|name| shipped(name).text.contains("[[steps]]")) {
            for caption in items(&runs(scenario)[0]["captions"], "text") {
                let is_claimed =
                    claims.iter().any(|it| it.scenario == scenario && caption.contains(it.quote));
                assert!(is_claimed, "{scenario}: no claim for the caption {caption}");
            }
        }
    }
}

#[test]
fn each_lesson_has_a_slider_and_its_diagrams_have_no_ids() {
    for name in LESSONS {
        let (sliders, others): (Vec<_>, Vec<_>) =
            embedded(name).into_iter().partition(|name| shipped(name).text.contains("[slider]"));
        assert!(!sliders.is_empty(), "{name}");

        for run in others.iter().flat_map(|scenario| runs(scenario)) {
            for text in items(&run["sketch"]["sheets"][0]["shapes"], "text") {
                let has_decimals = text.contains('.');
                assert!(!has_decimals && !text.contains(['/', '#', '{', '"', '…']), "{name}: {text}");
            }
        }
    }
}

#[test]
fn each_lesson_begins_with_a_run_and_responds_to_answers_and_solutions() {
    for name in LESSONS {
        let text = body(name);
        let (opening, _) = text.split_once("`netsplit lab ").expect("a run");
        assert!(opening.split_whitespace().count() <= 50, "{name} begins with: {opening}");

        for scenario in embedded(name) {
            let runner = super::runner(&shipped(&scenario), &[]).expect("a valid scenario");
            let content = &runner.scenario.content;
            assert!(
                content.steps.iter().all(|it| it.question.is_empty() || it.answer.is_some()),
                "{scenario}"
            );
            assert!(content.tasks.iter().all(|it| !it.explanation.is_empty()), "{scenario}");
        }
    }
}

#[test]
fn a_changed_run_goes_on_until_its_requests_have_ended() {
    let case = "seed 1\nrequest n3 (send a request) at 249ms";
    let outcome = |change: Json| run(&shipped("two_phase_commit_transaction"), &change)["outcome"][0].clone();
    assert_eq!(outcome(json!({"case": case, "sketch": true})), "2 transactions committed");
    assert_eq!(
        outcome(json!({"case": case, "sketch": true, "settings": ["duration=250ms"]})),
        "1 transaction committed"
    );
}

#[test]
fn a_run_goes_on_after_a_lost_message() {
    let change = json!({"case": "seed 1\ndrop n0>n2#2 (Decided)", "sketch": true});
    let changed = run(&shipped("two_phase_commit_transaction"), &change);
    assert!(changed["sketch"]["narration"].to_string().contains("Inquire(T1)"));
    assert_eq!(changed["outcome"], json!(["1 transaction committed"]));
}

#[test]
fn only_a_crash_in_the_window_solves_its_task() {
    for (fault, solves) in [
        ("crash n0 at 55ms", false),
        ("crash n0 at 65ms", true),
        ("crash n0 at 85ms", false),
        ("partition {n0} | {n1 n2 n3} at 75ms", false),
    ] {
        let change = json!({"case": format!("seed 1\n{fault}"), "sketch": true});
        assert_eq!(
            run(&shipped("two_phase_commit_window"), &change)["tasks"][0]["reached"],
            solves,
            "{fault}"
        );
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run reports` runs it"]
fn each_further_experiment_runs() {
    let directory = empty_directory("experiments");
    for text in LESSONS.map(lesson) {
        for command in text.lines().filter_map(|line| line.strip_prefix("netsplit ")) {
            let has_bug = command.contains("zoo/") || command.contains("mistake=");
            let printed = netsplit_quoted(&directory, command).assert_code(i32::from(has_bug)).text();
            assert!(!command.contains("mistake=") || printed.contains("two values are chosen"), "{printed}");
        }
    }
}

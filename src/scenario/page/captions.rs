//! Ties the steps of a scenario to the events of its run.

use crate::did_you_mean::unknown;
use crate::file::Scenario;
use anyhow::{Result, ensure};
use netsplit::internal::viewer;
use netsplit::internal::viewer::Caption;
use netsplit::simulation::page::Recording;
use netsplit::simulation::{NodeId, role_of};
use std::cmp::Reverse;

/// Returns a caption for each step. A step ends with the last event that it lists, and may leave out those before.
///
/// # Errors
/// With a line for each event that the run does not have in this order, and for each unknown node.
pub fn captions(scenario: &Scenario, recording: &Recording) -> Result<Vec<Caption>> {
    if scenario.content.steps.is_empty() {
        return Ok(Vec::new());
    }

    let (events, names) = (Vec::from_iter(viewer::events(recording)), recording.names());
    let (mut captions, mut mistakes, mut told) = (Vec::new(), Vec::new(), 0);
    for step in &scenario.content.steps {
        for expected in &step.events {
            let (past, rest) = events.split_at(told);
            match rest.iter().position(|event| begins_with(event, expected.get_ref())) {
                Some(skipped) => told += skipped + 1,
                None => {
                    mistakes.push(scenario.error(expected.span(), missing(expected.get_ref(), past, rest)))
                }
            }
        }

        // A role sorts before the names of its nodes, so the state of a single node overrides that of its role.
        let mut states = Vec::new();
        for (key, state) in &step.states {
            let is_meant = |node: &usize| [names[*node], role_of(names[*node])].contains(&&**key.get_ref());
            let before = states.len();
            states.extend((0..names.len()).filter(is_meant).map(|node| (NodeId::new(node), state.clone())));
            if states.len() == before {
                mistakes.push(scenario.error(key.span(), unknown("node", key.get_ref(), &names)));
            }
        }

        let (text, question, choices) = (step.caption.clone(), step.question.clone(), step.choices.clone());
        let answer = step.answer.as_ref().map(|answer| answer.get_ref().clone()).unwrap_or_default();
        captions.push(Caption { events: told, text, states, question, choices, answer });
    }

    ensure!(mistakes.is_empty(), "{}", Vec::from_iter(mistakes.iter().map(ToString::to_string)).join("\n"));
    Ok(captions)
}

/// Compares whole words, so that `Accept` is not the beginning of `Accepted`.
fn begins_with(event: &str, words: &str) -> bool {
    // The earlier spelling of the verb.
    let words = &words.replacen(" has the timer", " fires", 1);
    event.strip_prefix(words).is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
}

/// Explains why no event of `rest` is the expected one.
fn missing(expected: &str, past: &[String], rest: &[String]) -> String {
    let likeness = |event: &str| {
        let words = expected.split(' ').zip(event.split(' '));
        words.map(|(a, b)| a.chars().zip(b.chars()).take_while(|(a, b)| a == b).count()).sum::<usize>()
    };
    let problem = match (past.last(), rest.iter().min_by_key(|event| Reverse(likeness(event)))) {
        (Some(last), _) if past.iter().any(|event| begins_with(event, expected)) => {
            format!("that does not happen after \"{last}\", which is listed before it")
        }
        (_, Some(closest)) => format!("the closest event is \"{closest}\""),
        (_, None) => "the run has no further event".to_string(),
    };
    format!("expected \"{expected}\", but {problem}")
}

//! Ties the steps of a scenario to the events of its run.

use super::lesson::role_of;
use crate::did_you_mean::unknown;
use crate::file::Scenario;
use crate::file::steps::StepEntry;
use anyhow::Result;
use netsplit::node::NodeId;
use netsplit::page::{Caption, Recording};

/// Returns a caption for each step.
///
/// # Errors
/// If the run does not begin with exactly the events of the steps, or lacks a node that they name.
pub fn captions(scenario: &Scenario, recording: &Recording) -> Result<Vec<Caption>> {
    let (mut actual, mut events) = (recording.events(), 0);
    let caption = |step: &StepEntry| {
        for expected in &step.events {
            let problem = match actual.next() {
                Some(event) if begins_with(&event, expected.get_ref()) => continue,
                Some(event) => format!("the next event is \"{event}\""),
                None => "the run has no further event".to_string(),
            };
            return Err(scenario.error(expected.span(), format!("expected \"{expected}\", but {problem}")));
        }
        events += step.events.len();
        Ok(Caption {
            events,
            text: step.caption.clone(),
            states: states(scenario, step, &recording.names())?,
            question: step.question.clone(),
            choices: step.choices.clone(),
        })
    };
    scenario.content.steps.iter().map(caption).collect()
}

/// Compares whole words, so that `Accept` is not the beginning of `Accepted`.
fn begins_with(event: &str, words: &str) -> bool {
    event.strip_prefix(words).is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
}

/// A role sorts before the names of its nodes, so the state of a single node overrides that of its role.
fn states(scenario: &Scenario, step: &StepEntry, names: &[&str]) -> Result<Vec<(NodeId, String)>> {
    let mut states = Vec::new();
    for (key, state) in &step.states {
        let is_meant = |node: &usize| [names[*node], role_of(names[*node])].contains(&&**key.get_ref());
        let before = states.len();
        states.extend((0..names.len()).filter(is_meant).map(|node| (NodeId::new(node), state.clone())));
        if states.len() == before {
            return Err(scenario.error(key.span(), unknown("node", key.get_ref(), names)));
        }
    }
    Ok(states)
}

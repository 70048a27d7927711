//! Guesses the event of a fault that names a message: `crash coordinator after prepare`, `drop promise to proposer-0`.

use super::line::{Guess, Line};
use super::rehearsal;
use netsplit::check::experiment::Trial;
use netsplit_scenario::runner::{Observe, Runner};

/// Returns the fault with an event that occurs. Only a run tells which kinds of message exist, and who sends them.
pub(super) fn spelling(line: &Line<'_>, runner: &Runner, text: &str) -> Option<Guess> {
    let words = Vec::from_iter(text.split_whitespace());
    let (action, subjects, typed, rest) = match &words[..] {
        [verb, node, "after" | "on" | "during", typed, rest @ ..] => {
            (format!("{verb} {node}"), vec![format!("{node} sends"), format!("{node} receives")], typed, rest)
        }
        ["drop", typed, rest @ ..] => {
            let senders = runner.names.iter().map(|name| format!("{name} sends"));
            ("drop".to_string(), senders.collect(), typed, rest)
        }
        _ => return None,
    };
    if !typed.starts_with(char::is_alphabetic) {
        return None;
    }

    let run = |runner: &Runner| runner.run(&Trial::of(1), &Observe::METRICS).ok();
    let metrics = run(runner)?.metrics;
    let kind = metrics.sent_by_kind().keys().find(|kind| kind.eq_ignore_ascii_case(typed))?;

    let has_effect = |guess: &Guess| {
        let finished = rehearsal::runner(&line.with(guess.clone())).and_then(|runner| run(&runner));
        finished.is_some_and(|finished| finished.inert.is_empty())
    };
    let faults = subjects.iter().map(|subject| format!("{action} when {subject} {kind} {}", rest.join(" ")));
    faults.map(|fault| Guess::flag("fault", fault.trim())).find(has_effect)
}

//! Captions for a run that no author has described: a few sentences for each instant, in the words of its diagram.

use super::labels::fans;
use super::words::{self, wording};
use crate::base::node::NodeId;
use crate::page::sequence::{Event, Fate, Mark, Note, Sequence, Topic, When};

/// Returns each caption with the last row that it tells.
pub(super) fn narrate(sequence: &Sequence<'_>) -> Vec<(usize, String)> {
    let instants = Vec::from_iter(sequence.events.chunk_by(|a, b| a.0 == b.0));
    let times = words::times(&Vec::from_iter(instants.iter().map(|instant| instant[0].0)));
    let fans = fans(sequence);

    let mut captions = Vec::new();
    for (instant, time) in instants.iter().zip(times).filter(|(instant, _)| instant[0].0 != When::Later) {
        let events = || instant.iter().map(|(_, event)| event);
        let mut sentences = Vec::from_iter(events().filter_map(|it| sentence(sequence, &fans, instant, it)));
        if sentences.is_empty() {
            sentences.extend(events().find_map(|event| beginning(sequence, instant, event)));
        }

        let row = events().filter_map(|event| sequence.row_of(event)).max().unwrap_or_default();
        captions.push((row, format!("At {time}, {}.", sentences.join("; "))));
    }
    captions
}

/// Tells an event. The first message of a fan, and the first of equal statuses, stand for the others.
fn sentence(
    sequence: &Sequence<'_>,
    fans: &[Vec<usize>],
    instant: &[(When, Event)],
    event: &Event,
) -> Option<String> {
    match event {
        Event::End(first) => {
            let message = &sequence.messages[*first];
            let fan = fans.iter().find(|fan| fan.contains(first))?;
            let alike = fan.iter().map(|it| &sequence.messages[*it]).filter(|it| it.fate == message.fate);
            alike.clone().next().filter(|it| it.rows == message.rows)?;

            let label = wording(message).long;
            let from = listed(sequence, alike.clone().map(|it| it.from));
            let to = listed(sequence, alike.map(|it| it.to));
            let fate = if message.fate == Fate::Delivered { "reaches" } else { "is lost on its way to" };
            Some(format!("{label} from {from} {fate} {to}"))
        }
        Event::Note(Note { topic: Topic::Status, node, text, .. }) => {
            let nodes = instant.iter().filter_map(|(_, event)| match event {
                Event::Note(other) if other.topic == Topic::Status && other.text == *text => other.node,
                _ => None,
            });
            let each = if nodes.clone().count() > 1 { "each of " } else { "" };
            (nodes.clone().next() == *node).then(|| format!("{each}{} {text}", listed(sequence, nodes)))
        }
        Event::Note(Note { topic: Topic::Fault, text, .. }) => Some(text.clone()),
        Event::Note(Note { node, text, .. }) => Some(format!("{}: {text}", sequence.names[(*node)?.index()])),
        Event::Send(_) | Event::Mark(..) => None,
    }
}

/// Tells an event of an instant at which nothing arrives or changes.
fn beginning(sequence: &Sequence<'_>, instant: &[(When, Event)], event: &Event) -> Option<String> {
    match event {
        Event::Send(message) => {
            let message = &sequence.messages[*message];
            Some(format!("{} sends {}", sequence.names[message.from.index()], wording(message).long))
        }
        Event::Mark(_, mark, _) => {
            let nodes = instant.iter().filter_map(|(_, event)| match event {
                Event::Mark(node, other, _) if other == mark => Some(*node),
                _ => None,
            });
            let names = listed(sequence, nodes);
            Some(match mark {
                Mark::Synced => format!("the writes of {names} are on disk"),
                Mark::Timer => format!("a timer fires at {names}"),
                Mark::Invoked => format!("a request begins at {names}"),
            })
        }
        Event::End(_) | Event::Note(_) => None,
    }
}

/// Returns `a, b and c`.
fn listed(sequence: &Sequence<'_>, nodes: impl Iterator<Item = NodeId>) -> String {
    let mut names = Vec::from_iter(nodes.map(|node| sequence.names[node.index()]));
    names.dedup();
    match &names[..] {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        _ => names.concat(),
    }
}

//! Captions for a run that no author has described: a few sentences for each instant, in the words of its trace.

use super::labels::fans;
use super::words;
use crate::base::node::NodeId;
use crate::observe::trace::Trace;
use crate::page::sequence::{Event, Mark, Message, Note, Sequence, Topic, When};

/// The max length of a message in a caption.
const LONGEST: usize = 60;

/// Returns each caption with the last row that it tells.
pub(super) fn narrate(trace: &Trace, sequence: &Sequence<'_>) -> Vec<(usize, String)> {
    let instants = Vec::from_iter(sequence.events.chunk_by(|a, b| a.0 == b.0));
    let times = words::times(&Vec::from_iter(instants.iter().map(|instant| instant[0].0)));
    let fans = fans(sequence);

    let mut captions = Vec::new();
    for (instant, time) in instants.iter().zip(times).filter(|(instant, _)| instant[0].0 != When::Later) {
        let events = || instant.iter().map(|(_, event)| event);
        let mut sentences =
            Vec::from_iter(events().filter_map(|it| sentence(trace, sequence, &fans, instant, it)));
        if sentences.is_empty() {
            let marks = events().skip(1).filter(|event| matches!(event, Event::Mark(..)));
            sentences.extend(events().take(1).chain(marks).filter_map(|it| beginning(trace, sequence, it)));
        }

        let row = events().filter_map(|event| sequence.row_of(event)).max().unwrap_or_default();
        captions.push((row, format!("At {time}, {}.", sentences.join("; "))));
    }
    captions
}

/// Tells an event. The first message of a fan, and the first of equal statuses, stand for the others.
fn sentence(
    trace: &Trace,
    sequence: &Sequence<'_>,
    fans: &[Vec<usize>],
    instant: &[(When, Event)],
    event: &Event,
) -> Option<String> {
    match event {
        Event::End(first) => {
            let message = &sequence.messages[*first];
            let fan = fans.iter().find(|fan| fan.contains(first))?;
            let lost = |it: &Message<'_>| trace.rows[it.rows.1?].lost;
            let alike = fan.iter().map(|it| &sequence.messages[*it]).filter(|it| lost(it) == lost(message));
            alike.clone().next().filter(|it| it.rows == message.rows)?;

            let from = listed(sequence, alike.clone().map(|it| it.from));
            let to = listed(sequence, alike.map(|it| it.to));
            Some(trace.sentence_about(message.rows.1?, &to, &from, LONGEST))
        }
        Event::Note(Note { topic: Topic::Status, node, text, .. }) => {
            let nodes = instant.iter().filter_map(|(_, event)| match event {
                Event::Note(other) if other.topic == Topic::Status && other.text == *text => other.node,
                _ => None,
            });
            (nodes.clone().next() == *node).then(|| format!("{} {text}", listed(sequence, nodes)))
        }
        Event::Note(Note { topic: Topic::Fault, text, .. }) => Some(text.clone()),
        Event::Note(Note { node, text, .. }) => Some(format!("{}: {text}", sequence.names[(*node)?.index()])),
        Event::Send(_) | Event::Mark(..) => None,
    }
}

/// Tells an event of an instant at which nothing arrives or changes.
fn beginning(trace: &Trace, sequence: &Sequence<'_>, event: &Event) -> Option<String> {
    match *event {
        // Only a reader of the source knows the names of timers.
        Event::Mark(_, Mark::Timer, row) => Some(trace.sentence(row, 0)),
        _ => Some(trace.sentence(sequence.row_of(event)?, LONGEST)),
    }
}

/// Returns `a`, or `each of a, b and c`.
fn listed(sequence: &Sequence<'_>, nodes: impl Iterator<Item = NodeId>) -> String {
    let mut names = Vec::from_iter(nodes.map(|node| sequence.names[node.index()]));
    names.dedup();
    match &names[..] {
        [first @ .., last] if !first.is_empty() => format!("each of {} and {last}", first.join(", ")),
        _ => names.concat(),
    }
}

//! Captions for a run that no author has described: a few sentences for each instant, in the words of its trace.

use super::labels::fans;
use super::words;
use crate::base::node::NodeId;
use crate::observe::trace::{Kind, Trace};
use crate::viewer::sequence::{Event, Mark, Message, Note, Sequence, Topic, When, rounded};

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
            sentences = beginnings(trace, sequence, instant);
        }

        // Other events of the instant may only coincide with a timer.
        let is_caused =
            events().filter_map(|event| sequence.row_of(event)).all(|row| follows_timer(trace, row));
        let mut parts = vec![timeouts(sequence, instant), sentences.join("; ")];
        parts.retain(|part| !part.is_empty());
        let text = parts.join(if is_caused { ", so " } else { "; " });

        let row = events().filter_map(|event| sequence.row_of(event)).max().unwrap_or_default();
        captions.push((row, format!("At {time}, {text}.")));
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

/// Tells an instant at which nothing arrives or changes, without its timers.
fn beginnings(trace: &Trace, sequence: &Sequence<'_>, instant: &[(When, Event)]) -> Vec<String> {
    let sent = Vec::from_iter(instant.iter().filter_map(|(_, event)| match event {
        Event::Send(message) => Some((sequence.row_of(event)?, &sequence.messages[*message])),
        _ => None,
    }));

    let mut sentences = Vec::new();
    for (_, event) in instant {
        let Some(row) = sequence.row_of(event) else { continue };
        match *event {
            Event::Mark(_, Mark::Timer, _) => {}
            // The message says more than the operation, and in the words of the diagram.
            Event::Mark(node, Mark::Invoked, _) if sent.iter().any(|(_, it)| it.from == node) => {}
            Event::Mark(..) => sentences.push(trace.sentence(row, LONGEST)),
            _ if !sentences.is_empty() => {}
            Event::Send(message) => {
                let from = sequence.messages[message].from;
                let alike = sent
                    .iter()
                    .filter(|(other, it)| it.from == from && trace.text(*other) == trace.text(row));
                let to = listed(sequence, alike.map(|(_, it)| it.to));
                sentences.push(trace.sentence_about(row, sequence.names[from.index()], &to, LONGEST));
            }
            _ => sentences.push(trace.sentence(row, LONGEST)),
        }
    }
    sentences
}

/// Tells the timers that fire at an instant. Only a reader of the source knows their names.
fn timeouts(sequence: &Sequence<'_>, instant: &[(When, Event)]) -> String {
    let timers = Vec::from_iter(instant.iter().filter_map(|(_, event)| match event {
        Event::Mark(node, Mark::Timer, row) => {
            let (set, fired) = sequence.countdowns[row];
            Some((*node, fired - set))
        }
        _ => None,
    }));
    let sentences = timers.chunk_by(|a, b| a.1 == b.1).map(|equal| {
        let nodes = listed(sequence, equal.iter().map(|(node, _)| *node));
        format!("a timer of {nodes} runs out after {}", rounded(equal[0].1))
    });
    Vec::from_iter(sentences).join("; ")
}

/// Returns whether a row is an effect of a timer, at once or after a sync.
fn follows_timer(trace: &Trace, row: usize) -> bool {
    let event = &trace.rows[trace.rows[row].event];
    match (event.kind, event.of) {
        (Kind::Synced, Some(begun)) => trace.rows[begun].time == event.time && follows_timer(trace, begun),
        (kind, _) => kind == Kind::Fired,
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

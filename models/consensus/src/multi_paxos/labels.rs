//! Messages and logs in the words of a lecture.

use super::{Command, Message, Slot, Vote};
use netsplit::process::sorted::Map;
use netsplit_models_common::words::store;

pub(super) fn label(message: &Message) -> String {
    match message {
        Message::Request { operation, .. } => store::request(*operation),
        Message::Done { request, response } => store::done(*request, *response),
        Message::Redirect { leader, .. } => format!("Redirect(to {leader})"),
        Message::Prepare { ballot, first } => format!("Prepare(ballot {ballot:?}, from #{first})"),
        Message::Promise { ballot, votes } => {
            let votes = Vec::from_iter(votes.iter().map(|(slot, it)| vote(*slot, it))).join(", ");
            format!("Promise({ballot:?}, [{votes}])")
        }
        Message::Accept { slot, vote } => {
            format!("Accept(ballot {:?}, #{slot} {})", vote.ballot, command(&vote.command))
        }
        Message::AcceptBatch { ballot, first, commands } => {
            format!("AcceptBatch(ballot {ballot:?}, {})", batch(*first, commands))
        }
        Message::Accepted { ballot, slot } => format!("Accepted(ballot {ballot:?}, #{slot})"),
        Message::Rejected { ballot, promised } => format!("Rejected(ballot {ballot:?} < {promised:?})"),
        Message::Chosen { first, commands } => format!("Chosen({})", batch(*first, commands)),
        Message::Heartbeat { ballot, next } => format!("Heartbeat(ballot {ballot:?}, next #{next})"),
        Message::CatchUp { first } => format!("CatchUp(from #{first})"),
    }
}

/// Returns the last slots of a replica. It can know the chosen command of a slot without a vote for that.
pub(super) fn shown(votes: &Map<Slot, Vote>, chosen: &Map<Slot, Command>) -> String {
    let end = votes.keys().next_back().max(chosen.keys().next_back()).map_or(0, |last| last + 1);
    store::log((0..end).rev().filter_map(|slot| match (votes.get(&slot), chosen.get(&slot)) {
        (Some(own), known) if known.is_none_or(|it| *it == own.command) => Some(vote(slot, own)),
        (_, known) => Some(format!("#{slot} {} (chosen)", command(known?))),
    }))
}

fn batch(first: Slot, commands: &[Command]) -> String {
    let slots = (first..).zip(commands).map(|(slot, it)| format!("#{slot} {}", command(it)));
    Vec::from_iter(slots).join(", ")
}

fn vote(slot: Slot, vote: &Vote) -> String {
    format!("#{slot} {} (ballot {:?})", command(&vote.command), vote.ballot)
}

fn command(command: &Command) -> String {
    match command {
        Command::Nothing => "no-op".to_string(),
        Command::Apply(_, operation) => store::operation(*operation),
    }
}

//! Messages and logs in the words of a lecture.

use super::{Command, Message, Slot, Vote};
use netsplit::sorted::Map;
use netsplit_models_common::words::store;

pub(super) fn label(message: &Message) -> String {
    match message {
        Message::Request { operation, .. } => store::request(*operation),
        Message::Done { response, .. } => store::done(*response),
        Message::Redirect { leader, .. } => format!("Redirect(to {leader})"),
        Message::Prepare { ballot, first } => format!("Prepare(ballot {ballot:?}, from #{first})"),
        Message::Promise { ballot, votes } => {
            let votes = Vec::from_iter(votes.iter().map(|(slot, it)| vote(*slot, it))).join(", ");
            format!("Promise(ballot {ballot:?}, [{votes}])")
        }
        Message::Accept { slot, vote } => {
            format!("Accept(ballot {:?}, #{slot} {})", vote.ballot, command(&vote.command))
        }
        Message::Accepted { ballot, slot } => format!("Accepted(ballot {ballot:?}, #{slot})"),
        Message::Rejected { ballot, promised } => format!("Rejected(ballot {ballot:?} < {promised:?})"),
        Message::Chosen { first, commands } => {
            let chosen = (*first..).zip(commands).map(|(slot, it)| format!("#{slot} {}", command(it)));
            format!("Chosen({})", Vec::from_iter(chosen).join(", "))
        }
        Message::Heartbeat { ballot, next } => format!("Heartbeat(ballot {ballot:?}, next #{next})"),
        Message::CatchUp { first } => format!("CatchUp(from #{first})"),
    }
}

pub(super) fn shown(votes: &Map<Slot, Vote>) -> String {
    store::log(votes.iter().rev().map(|(slot, it)| vote(*slot, it)))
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

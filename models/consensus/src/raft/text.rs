//! Messages and logs in the words of a lecture. The values of a message are in the order of their importance, since diagrams cut the last.

use super::{ClientMessage, Command, Index, Log, Message, Request, Rpc, Service, Term};
use netsplit_models_common::words::store;
use std::any::Any;

pub(super) fn label(message: &Message) -> Option<String> {
    match message {
        Message::Rpc(rpc) => of_rpc(rpc),
        Message::Client(ClientMessage::Request { operation, .. }) => Some(store::request(*operation)),
        Message::Client(ClientMessage::Done { request, response }) => Some(store::done(*request, *response)),
        Message::Client(ClientMessage::Redirect { leader, .. }) => Some(format!("Redirect(to {leader})")),
    }
}

fn of_rpc(rpc: &Rpc) -> Option<String> {
    let answer = |granted: &bool| if *granted { "yes" } else { "no" };
    Some(match rpc {
        Rpc::RequestPreVote { term, last } => format!("RequestPreVote(term {term}, {})", end(*last)),
        Rpc::RequestVote { term, last } => format!("RequestVote(term {term}, {})", end(*last)),
        Rpc::RequestVoteNow { term, last } => format!("RequestVoteNow(term {term}, {})", end(*last)),
        Rpc::PreVote { term, granted } => format!("PreVote(term {term}, {})", answer(granted)),
        Rpc::Vote { term, granted } => format!("Vote(term {term}, {})", answer(granted)),
        Rpc::AppendEntries { term, prev: (prev_term, prev_index), entries, leader_commit } => {
            let commands = Vec::from_iter(entries.iter().map(|it| command(&it.command))).join(", ");
            let terms = Vec::from_iter(entries.iter().map(|it| it.term));
            let older = if terms.iter().any(|it| it != term) {
                format!(", of terms {terms:?}")
            } else {
                String::new()
            };
            let after = format!("after #{prev_index} of term {prev_term}");
            format!("AppendEntries(term {term}, [{commands}]{older}, {after}, commit #{leader_commit})")
        }
        Rpc::Appended { term, success: true, index } => format!("Appended(term {term}, up to #{index})"),
        Rpc::Appended { term, success: false, index } => {
            format!("Appended(term {term}, no, retry after #{index})")
        }
        Rpc::TimeoutNow { term } => format!("TimeoutNow(term {term})"),
        _ => return None,
    })
}

fn end((term, index): (Term, Index)) -> String {
    if index == 0 { "empty log".to_string() } else { format!("last #{index} of term {term}") }
}

fn command<S: Service>(command: &Command<S>) -> String {
    match command {
        Command::Nothing => "no-op".to_string(),
        Command::Apply(command) => match (command as &dyn Any).downcast_ref::<Request>() {
            Some(request) => store::operation(request.operation),
            None => format!("{command:?}"),
        },
        Command::Members(members) => format!("members {members:?}"),
    }
}

pub(super) fn shown<S: Service>(log: &Log<S>) -> String {
    let (_, last) = log.last();
    let entries = (1..=last).rev().map_while(|index| Some((index, log.get(index)?)));
    store::log(
        entries.map(|(index, entry)| format!("#{index} {} (term {})", command(&entry.command), entry.term)),
    )
}

//! The states of acceptors and proposers in words. Each ballot has a colour, which its messages take, too.

use super::protocol::{Acceptor, Phase, Proposer};
use super::text::shown;
use super::{Ballot, Vote};
use netsplit::prelude::*;
use netsplit_models_common::words::counted;

pub(super) fn of_acceptor(acceptor: &Acceptor) -> Status {
    let Some(Vote { ballot, value }) = acceptor.vote else {
        return match acceptor.promised {
            Some(promised) => Status::new(format_args!("promised ballot {promised:?}"), colour(promised)),
            None => Status::routine("knows nothing yet"),
        };
    };

    let text = match acceptor.promised.filter(|promised| *promised > ballot) {
        Some(promised) => format!("has {}, promised ballot {promised:?}", shown(value)),
        None => format!("accepted {} in ballot {ballot:?}", shown(value)),
    };
    Status::new(text, colour(acceptor.promised.unwrap_or(ballot).max(ballot)))
}

pub(super) fn of_proposer(proposer: &Proposer) -> Status {
    let Proposer { round, phase, quorums, .. } = proposer;
    match phase {
        Phase::Waiting if *round == 0 => Status::routine("waits to begin a ballot"),
        Phase::Waiting => Status::routine("waits to try a higher ballot"),
        Phase::Preparing(ballot, promises) => {
            let missing = counted(quorums.phase_1 - promises.len(), "more promise");
            Status::new(format_args!("needs {missing}"), colour(*ballot))
        }
        Phase::Accepting(ballot, value, accepted) => {
            let missing = counted(quorums.phase_2 - accepted.len(), "acceptor");
            Status::new(format_args!("proposes {}, waits for {missing}", shown(*value)), colour(*ballot))
        }
        Phase::Decided(ballot, value) => {
            Status::new(format_args!("knows that {} is chosen", shown(*value)), colour(*ballot))
        }
    }
}

fn colour(ballot: Ballot) -> u64 {
    ballot.number().unwrap_or(ballot.round)
}

//! The states of acceptors and proposers in words. Each value has a colour, so disagreement shows at a glance.

use super::{Acceptor, Ballot, Phase, Proposer, Vote};
use netsplit::prelude::*;
use netsplit_models_common::words::counted;

pub(super) fn of_acceptor(acceptor: &Acceptor) -> Status {
    let named = |Ballot { round, proposer }| format!("ballot {round} of {proposer}");
    let Some(Vote { ballot, value }) = acceptor.vote else {
        return match acceptor.promised {
            Some(promised) => Status::routine(format_args!("promised {}", named(promised))),
            None => Status::routine("knows nothing yet"),
        };
    };

    let text = match acceptor.promised.filter(|promised| *promised > ballot) {
        Some(promised) => format!("has \"{value}\", promised {}", named(promised)),
        None => format!("accepted \"{value}\" in {}", named(ballot)),
    };
    Status::new(text, value.index() as u64)
}

pub(super) fn of_proposer(proposer: &Proposer) -> Status {
    let Proposer { quorum, round, phase, .. } = proposer;
    match phase {
        Phase::Waiting if *round == 0 => Status::routine("waits to begin a ballot"),
        Phase::Waiting => Status::routine("waits to try a higher ballot"),
        Phase::Preparing(promises) => {
            let missing = counted(quorum - promises.len(), "more promise");
            Status::routine(format_args!("needs {missing} for ballot {round}"))
        }
        Phase::Accepting(value, accepted) => {
            let missing = quorum - accepted.len();
            Status::new(
                format_args!("proposes \"{value}\", needs {missing} more to accept"),
                value.index() as u64,
            )
        }
        Phase::Decided(value) => {
            Status::new(format_args!("knows that \"{value}\" is chosen"), value.index() as u64)
        }
    }
}

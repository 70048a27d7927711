//! The states of acceptors and proposers in words. Each value has a colour, so disagreement shows at a glance.

use super::{Acceptor, Phase, Proposer, Value, Vote, text};
use netsplit::prelude::*;
use netsplit_models_common::words::counted;

pub(super) fn of_acceptor(acceptor: &Acceptor) -> Status {
    let Some(Vote { ballot, value }) = acceptor.vote else {
        return match acceptor.promised {
            Some(promised) => {
                Status::routine(format_args!("promised ballot {promised:?} of {}", promised.proposer))
            }
            None => Status::routine("knows nothing yet"),
        };
    };

    let text = match acceptor.promised.filter(|promised| *promised > ballot) {
        Some(promised) => format!("has {}, promised ballot {promised:?}", named(value)),
        None => format!("accepted {} in ballot {ballot:?}", named(value)),
    };
    Status::new(text, value.index() as u64)
}

pub(super) fn of_proposer(proposer: &Proposer) -> Status {
    let (Proposer { round, phase, .. }, quorum) = (proposer, proposer.quorum());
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
                format_args!("proposes {}, needs {missing} more to accept", named(*value)),
                value.index() as u64,
            )
        }
        Phase::Decided(value) => {
            Status::new(format_args!("knows that {} is chosen", named(*value)), value.index() as u64)
        }
    }
}

/// In a status, an id prints its name.
fn named(value: Value) -> String {
    text::in_words(value, value)
}

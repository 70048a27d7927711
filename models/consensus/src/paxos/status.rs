//! The states of acceptors and proposers in words. Each value has a colour, so disagreement shows at a glance.

use super::text::shown;
use super::{Acceptor, Phase, Proposer, Vote};
use netsplit::prelude::*;
use netsplit_models_common::words::counted;

pub(super) fn of_acceptor(acceptor: &Acceptor) -> Status {
    let Some(Vote { ballot, value }) = acceptor.vote else {
        return match acceptor.promised {
            Some(promised) => Status::routine(format_args!("promised ballot {promised:?}")),
            None => Status::routine("knows nothing yet"),
        };
    };

    let text = match acceptor.promised.filter(|promised| *promised > ballot) {
        Some(promised) => format!("has {}, promised ballot {promised:?}", shown(value)),
        None => format!("accepted {} in ballot {ballot:?}", shown(value)),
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
            Status::routine(format_args!("needs {missing}"))
        }
        Phase::Accepting(value, accepted) => {
            let missing = counted(quorum - accepted.len(), "acceptor");
            Status::new(format_args!("proposes {}, waits for {missing}", shown(*value)), value.index() as u64)
        }
        Phase::Decided(value) => {
            Status::new(format_args!("knows that {} is chosen", shown(*value)), value.index() as u64)
        }
    }
}

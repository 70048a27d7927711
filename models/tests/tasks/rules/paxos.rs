//! The rules of the lesson on Paxos. Its runs have three acceptors.

use super::{Event, Rule, Run, all, assert_refuted, check, check_explanation};
use netsplit::simulation::NodeId;
use netsplit_models::paxos::Message::{self, Accept, Accepted, Prepare, Promise, Rejected};
use netsplit_models::paxos::{Ballot, Proposer, Vote};
use std::collections::{BTreeMap, BTreeSet};

const MAJORITY: usize = 2;

#[test]
fn the_rules_hold() {
    let rules = [
        Rule { says: "Each attempt is a ballot with its own number", holds: ballots_are_unique },
        Rule {
            says: "Each Promise also reports the last value that its acceptor has accepted",
            holds: promises_report_the_last_vote,
        },
        Rule {
            says: "The proposer needs Promises from a majority",
            holds: |run| {
                all(proposals(run)
                    .iter()
                    .map(|it| promises(run, it.message.ballot, it.place).len() >= MAJORITY))
            },
        },
        Rule {
            says: "A proposer acts on the first majority of Promises for its current ballot, and ignores later ones. If that \
                   majority reports values, it proposes the one from the highest ballot, and otherwise its own",
            holds: the_first_majority_decides,
        },
        Rule {
            says: "Once a value is chosen in a ballot, no higher ballot proposes another",
            holds: higher_ballots_keep_the_choice,
        },
        Rule {
            says: "An acceptor that has promised a ballot rejects all lower ones, even after a restart",
            holds: promises_are_kept,
        },
        Rule { says: "Paxos never chooses two different values", holds: all_agree },
    ];
    check("paxos", &[("paxos_ballot", &[]), ("paxos_crash", &[]), ("paxos_late", &[])], &rules);
}

#[test]
fn the_explanations_fit_all_solutions() {
    let holds = |run: &Run| Some(BTreeSet::from_iter(voters(run).into_values().flatten()).len() <= 1);
    check_explanation("paxos_ballot", Rule { says: "at most one got to accept the value", holds });

    let says =
        "Only one acceptor had accepted A, so A was not chosen. Its Promise was not among the first two";
    check_explanation("paxos_crash", Rule { says, holds: the_only_vote_was_missed });
}

#[test]
fn a_proposer_need_not_propose_a_value_that_it_hears_of() {
    assert_refuted("paxos_crash", &["drop n3>n0#2", "drop n3>n1#2"], |run| {
        all(proposals(run).iter().filter_map(|Event { message: proposal, .. }| {
            let heard =
                promises(run, proposal.ballot, usize::MAX).iter().filter_map(|it| it.message).max()?;
            Some(proposal.value == heard.value)
        }))
    });
}

/// Returns the first Accept of each broadcast.
fn proposals(run: &Run) -> Vec<Event<Vote>> {
    let mut proposals = Vec::new();
    for event in run.sent() {
        if let Accept(vote) = event.message {
            proposals.push(event.with(vote));
        }
    }
    proposals.dedup_by_key(|event| event.message);
    proposals
}

/// Returns the Promises that have arrived before a place in the run, without duplicates.
fn promises(run: &Run, ballot: Ballot, before: usize) -> Vec<Event<Option<Vote>>> {
    let mut senders = BTreeSet::new();
    let mut promises = Vec::new();
    for event in run.received() {
        let Promise(promised, vote) = event.message else { continue };
        if promised == ballot && event.place < before && senders.insert(event.address.from) {
            promises.push(event.with(vote));
        }
    }
    promises
}

fn voters(run: &Run) -> BTreeMap<Vote, BTreeSet<NodeId>> {
    let mut proposed = BTreeMap::new();
    let mut voters = BTreeMap::<_, BTreeSet<_>>::new();
    for Event { address, message, .. } in run.sent() {
        match message {
            Accept(vote) => _ = proposed.insert(vote.ballot, vote),
            Accepted(ballot) => _ = voters.entry(proposed[&ballot]).or_default().insert(address.from),
            _ => {}
        }
    }
    voters
}

/// Returns the chosen votes, lowest ballot first.
fn chosen(run: &Run) -> impl Iterator<Item = Vote> {
    voters(run).into_iter().filter(|(_, voters)| voters.len() >= MAJORITY).map(|(vote, _)| vote)
}

fn ballots_are_unique(run: &Run) -> Option<bool> {
    let mut used = BTreeSet::new();
    all(run.sent().iter().filter_map(|event| match event.message {
        Prepare(ballot) => Some(used.insert((ballot, event.address.to))),
        _ => None,
    }))
}

fn promises_report_the_last_vote(run: &Run) -> Option<bool> {
    let mut proposed = BTreeMap::new();
    let mut last = BTreeMap::new();
    let mut verdicts = Vec::new();
    for Event { address, message, .. } in run.sent() {
        match message {
            Accept(vote) => _ = proposed.insert(vote.ballot, vote),
            Accepted(ballot) => _ = last.insert(address.from, proposed[&ballot]),
            Promise(_, vote) => verdicts.push(vote.as_ref() == last.get(&address.from)),
            _ => {}
        }
    }
    all(verdicts)
}

fn the_first_majority_decides(run: &Run) -> Option<bool> {
    all(proposals(run).iter().map(|&Event { place, message: Vote { ballot, value }, .. }| {
        let promises = promises(run, ballot, place);
        let highest = promises.iter().filter_map(|promise| promise.message).max();
        promises.len() == MAJORITY && value == highest.map_or(ballot.proposer, |vote| vote.value)
    }))
}

fn higher_ballots_keep_the_choice(run: &Run) -> Option<bool> {
    let first = chosen(run).next()?;
    let higher = proposals(run).into_iter().filter(|it| it.message.ballot > first.ballot);
    all(higher.map(|it| it.message.value == first.value))
}

fn promises_are_kept(run: &Run) -> Option<bool> {
    let mut promised = BTreeMap::new();
    let mut verdicts = Vec::new();
    for Event { address, message, .. } in run.sent::<Message>() {
        let (Promise(ballot, _) | Accepted(ballot) | Rejected(ballot, _)) = message else { continue };
        if promised.get(&address.from) > Some(&ballot) {
            verdicts.push(matches!(message, Rejected(..)));
        } else if let Promise(..) = message {
            promised.insert(address.from, ballot);
        }
    }
    all(verdicts)
}

fn all_agree(run: &Run) -> Option<bool> {
    let mut values = chosen(run).map(|vote| vote.value);
    let first = values.next();
    let learned = run.world().each().filter_map(Proposer::decided);
    all(values.chain(learned).map(|value| Some(value) == first))
}

fn the_only_vote_was_missed(run: &Run) -> Option<bool> {
    let (_, of_a) = voters(run).pop_first()?;
    let promises = promises(run, chosen(run).next()?.ballot, usize::MAX);
    Some(of_a.len() == 1 && promises[..MAJORITY].iter().all(|it| !of_a.contains(&it.address.from)))
}

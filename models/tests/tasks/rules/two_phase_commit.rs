//! The rules of the lesson on two-phase commit.

use super::{Event, Rule, Run, all, assert_refuted, check, check_explanation};
use netsplit::fault::Fault;
use netsplit::simulation::NodeId;
use netsplit::simulation::time::{Duration, milliseconds};
use netsplit_models::two_phase_commit::Decision::{self, Abort, Commit};
use netsplit_models::two_phase_commit::Message::{self, Decided, Inquire, Prepare, Prepared};
use netsplit_models::two_phase_commit::{TransactionId, ledger};
use std::collections::BTreeMap;

const VOTE_TIMEOUT: Duration = milliseconds(100);

fn coordinator() -> NodeId {
    NodeId::new(0)
}

fn participants() -> [NodeId; 2] {
    [NodeId::new(1), NodeId::new(2)]
}

fn t1() -> TransactionId {
    TransactionId { client: NodeId::new(3), operation: 1 }
}

#[test]
fn the_rules_hold() {
    let rules = [
        Rule {
            says: "a transaction never commits at one participant and aborts at the other",
            holds: all_agree,
        },
        Rule {
            says: "one vote that does not come in time, would have meant abort",
            holds: a_commit_has_all_votes,
        },
        Rule { says: "A decision never changes", holds: all_agree },
        Rule {
            says: "Without a vote of every participant, the coordinator times out",
            holds: a_missing_vote_aborts,
        },
        Rule { says: "A participant in doubt never decides alone", holds: nobody_decides_alone },
        Rule { says: "A machine that knows the decision answers with it", holds: the_informed_answer },
        Rule {
            says: "A participant that has not voted yet aborts when it is asked, and answers with that",
            holds: an_inquiry_before_the_vote_aborts,
        },
        Rule {
            says: "A participant stays in doubt only if it can reach neither the coordinator nor a participant that is \
                   free of doubt",
            holds: only_the_blocked_stay_in_doubt,
        },
        Rule {
            says: "Nobody is in doubt before the coordinator has sent Prepare",
            holds: doubt_follows_prepare,
        },
        Rule {
            says: "A participant's doubt ends when a decision arrives, not when it is sent",
            holds: an_arrival_ends_the_doubt,
        },
    ];
    let scenarios = ["two_phase_commit_transaction", "two_phase_commit_crash", "two_phase_commit_window"];
    check("two_phase_commit", &scenarios.map(|name| (name, &[][..])), &rules);
}

#[test]
fn the_explanations_fit_all_solutions() {
    let says = "A vote was still missing when the coordinator's timeout of 100 ms ran out";
    check_explanation("two_phase_commit_transaction", Rule { says, holds: a_missing_vote_aborts });

    let says = "The coordinator crashed after it had sent Prepare, and before it had sent a decision. Both \
                participants voted yes";
    let holds = |run: &Run| {
        Some(!run.world().is_up(coordinator()) && votes(run).len() == 2 && first_decision(run).is_none())
    };
    check_explanation("two_phase_commit_window", Rule { says, holds });
}

/// Cutting the coordinator off loses both Decided with one change.
#[test]
fn a_crash_can_block_after_the_decision_is_on_its_way() {
    let lines = ["crash n0 at 0.0801s", "partition {n0} | {n1 n2 n3} at 0.0801s"];
    assert_refuted("two_phase_commit_window", &lines, |run| {
        let crash = run.case.faults.iter().find(|interval| interval.fault == Fault::Crash(coordinator()))?;
        Some(
            crash.at < first_decision(run)?.at
                || participants().iter().all(|node| !is_in_doubt(run, *node, t1())),
        )
    });
}

#[test]
fn doubt_can_end_before_the_coordinator_is_back_or_anybody_knows_a_decision() {
    let assert_false = |rule| assert_refuted("two_phase_commit_crash", &["drop n0>n1#1"], rule);
    assert_false(|run| Some(first_decision(run)?.at >= run.case.faults[0].until?));
    assert_false(|run| Some(first_decision(run)?.address.from == coordinator()));
}

/// Returns each yes.
fn votes(run: &Run) -> Vec<Event<TransactionId>> {
    let vote = |event: &Event<Message>| match event.message {
        Prepared(id) => Some(event.with(id)),
        _ => None,
    };
    run.sent().iter().filter_map(vote).collect()
}

fn first_decision(run: &Run) -> Option<Event<Message>> {
    run.sent().into_iter().find(|event| matches!(event.message, Decided(..)))
}

fn decision_in(event: &Event<Message>, id: TransactionId) -> Option<Decision> {
    match event.message {
        Decided(other, decision) if other == id => Some(decision),
        _ => None,
    }
}

fn is_in_doubt(run: &Run, node: NodeId, id: TransactionId) -> bool {
    ledger(run.world(), node).is_in_doubt(id)
}

fn all_agree(run: &Run) -> Option<bool> {
    let mut decisions = Vec::new();
    for event in run.sent() {
        if let Decided(id, decision) | Message::Reply(id, decision) = event.message {
            decisions.push((id, decision));
        }
    }
    for node in participants() {
        decisions.extend(ledger(run.world(), node).decisions());
    }

    let mut first = BTreeMap::new();
    all(decisions.into_iter().map(|(id, decision)| *first.entry(id).or_insert(decision) == decision))
}

fn a_commit_has_all_votes(run: &Run) -> Option<bool> {
    let received = run.received::<Message>();
    all(run.sent().iter().filter_map(|decision| {
        let Decided(id, Commit) = decision.message else { return None };
        let votes = || received.iter().filter(|it| it.message == Prepared(id) && it.place < decision.place);
        Some(participants().iter().all(|node| votes().any(|vote| vote.address.from == *node)))
    }))
}

fn a_missing_vote_aborts(run: &Run) -> Option<bool> {
    let sent = run.sent();
    let received = run.received::<Message>();
    all(sent.iter().filter_map(|prepare| {
        let Prepare(id) = prepare.message else { return None };
        let due = prepare.at + VOTE_TIMEOUT;
        let has_voted = received
            .iter()
            .any(|it| it.message == Prepared(id) && it.address.from == prepare.address.to && it.at <= due);
        if has_voted || !run.is_running(coordinator(), prepare.at..=due) {
            return None;
        }
        let aborts = sent.iter().any(|it| it.message == Decided(id, Abort) && it.at <= due);
        Some(aborts && sent.iter().all(|it| it.message != Decided(id, Commit)))
    }))
}

fn nobody_decides_alone(run: &Run) -> Option<bool> {
    let received = run.received::<Message>();
    all(votes(run).iter().filter_map(|&Event { address, message: id, .. }| {
        let decision = ledger(run.world(), address.from).decision(id)?;
        Some(received.iter().any(|it| it.address.to == address.from && it.message == Decided(id, decision)))
    }))
}

fn the_informed_answer(run: &Run) -> Option<bool> {
    let sent = run.sent();
    let received = run.received();
    all(received.iter().filter_map(|inquiry| {
        let Inquire(id) = inquiry.message else { return None };
        let node = inquiry.address.to;

        // A participant may forget in a crash what it has only heard.
        let heard =
            received.iter().filter(|it| it.address.to == node && run.is_running(node, it.at..=inquiry.at));
        let made = sent.iter().filter(|it| it.address.from == node && node == coordinator());
        let known =
            heard.chain(made).filter(|it| it.place < inquiry.place).find_map(|it| decision_in(it, id))?;
        Some(sent.iter().any(|it| it.answers(inquiry) && it.message == Decided(id, known)))
    }))
}

fn an_inquiry_before_the_vote_aborts(run: &Run) -> Option<bool> {
    let sent = run.sent::<Message>();
    let received = run.received();
    all(received.iter().filter_map(|inquiry| {
        let Inquire(id) = inquiry.message else { return None };
        let node = inquiry.address.to;
        let has_voted = received
            .iter()
            .any(|it| it.address.to == node && it.message == Prepare(id) && it.place < inquiry.place);
        if node == coordinator() || has_voted {
            return None;
        }
        Some(sent.iter().any(|it| it.answers(inquiry) && it.message == Decided(id, Abort)))
    }))
}

fn only_the_blocked_stay_in_doubt(run: &Run) -> Option<bool> {
    let open = votes(run).into_iter().filter(|vote| is_in_doubt(run, vote.address.from, vote.message));
    all(open.map(|vote| {
        let free = participants().into_iter().filter(|other| !is_in_doubt(run, *other, vote.message));
        free.chain([coordinator()]).all(|other| !run.can_talk(vote.address.from, other))
    }))
}

fn doubt_follows_prepare(run: &Run) -> Option<bool> {
    let sent = run.sent::<Message>();
    all(votes(run)
        .iter()
        .map(|vote| sent.iter().any(|it| it.message == Prepare(vote.message) && it.place < vote.place)))
}

fn an_arrival_ends_the_doubt(run: &Run) -> Option<bool> {
    let received = run.received();
    let running = votes(run).into_iter().filter(|vote| run.world().is_up(vote.address.from));
    all(running.map(|Event { address, message: id, .. }| {
        let node = address.from;
        match received.iter().rfind(|it| it.address.to == node && decision_in(it, id).is_some()) {
            Some(arrival) => !is_in_doubt(run, node, id) || !run.is_running(node, arrival.at..=run.sim.now()),
            None => is_in_doubt(run, node, id),
        }
    }))
}

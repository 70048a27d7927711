//! The rules of the lesson on CAP.

use super::{Event, Rule, Run, all, check, check_explanation};
use netsplit::client::KeyValueResponse::{Read, Written};
use netsplit::client::RequestId;
use netsplit::simulation::NodeId;
use netsplit_models::store::Message::{self, Done, Got, Put, Request, Stored};
use netsplit_models::store::Replica;
use std::collections::BTreeSet;

#[test]
fn the_rules_hold() {
    let rules = [
        Rule { says: "no message crosses from one side to the other", holds: nothing_crosses },
        Rule {
            says: "a running replica answers every request that reaches it",
            holds: quorums_of_one_answer_at_once,
        },
        Rule {
            says: "A replica that has not heard of a write must answer without it, or not answer",
            holds: reads_return_known_values,
        },
        Rule {
            says: "a write waits until W of them have stored it or a newer one",
            holds: answers_have_their_quorums,
        },
        Rule {
            says: "a replica cannot answer a read while it has fewer than R copies",
            holds: answers_have_their_quorums,
        },
        Rule { says: "a read takes the newest of R copies", holds: reads_take_the_newest },
        Rule {
            says: "If R + W is more than N, the replicas of a read and of a completed write overlap, so no read is stale",
            holds: overlap_prevents_stale_reads,
        },
    ];
    let quorums = ["read_quorum=1", "read_quorum=2", "read_quorum=3"];
    check(
        "stores",
        &[
            ("store_write", &[]),
            ("store_stale_read", &[]),
            ("store_no_answer", &[]),
            ("store_quorum", &quorums),
        ],
        &rules,
    );
}

#[test]
fn the_explanation_fits_all_solutions() {
    let holds = |run: &Run| {
        let read = run.sent().into_iter().find(|it| matches!(it.message, Done { response: Read(_), .. }))?;
        all(heard_before(run, &read).map(|it| !matches!(it.message, Put { .. })))
    };
    check_explanation("store_write", Rule { says: "had not received Put when it answered the read", holds });
}

/// Returns N, R and W, unless all replicas are down.
fn quorums(run: &Run) -> Option<[usize; 3]> {
    let replica = run.world().each::<Replica>().next()?;
    Some([replica.replicas().len(), replica.options().read_quorum, replica.options().write_quorum])
}

/// Returns the messages that the sender of an answer had received.
fn heard_before(run: &Run, answer: &Event<Message>) -> impl Iterator<Item = Event<Message>> {
    run.received().into_iter().filter(|it| it.address.to == answer.address.from && it.place < answer.place)
}

fn nothing_crosses(run: &Run) -> Option<bool> {
    let mut verdicts = Vec::new();
    for interval in &run.case.faults {
        let Some(links) = interval.fault.links() else { continue };
        let side = |node: NodeId| links.from.contains(&node);
        for Event { at, address, .. } in &run.log().sent {
            if side(address.from) != side(address.to)
                && interval.at <= *at
                && interval.until.is_none_or(|end| *at < end)
            {
                verdicts.push(run.log().received.iter().all(|it| it.address != *address));
            }
        }
    }
    all(verdicts)
}

fn quorums_of_one_answer_at_once(run: &Run) -> Option<bool> {
    let [_, 1, 1] = quorums(run)? else { return None };
    let sent = run.sent();
    all(run.received().iter().filter_map(|request| {
        let Request { id: asked, .. } = request.message else { return None };
        Some(
            sent.iter().any(|it| matches!(it.message, Done { id, .. } if id == asked) && it.at <= request.at),
        )
    }))
}

fn reads_return_known_values(run: &Run) -> Option<bool> {
    all(run.sent().iter().filter_map(|answer| {
        let Done { response: Read(Some(write)), .. } = answer.message else { return None };
        Some(heard_before(run, answer).any(|it| match it.message {
            Request { id, .. } => id == write,
            Put { value, .. } | Got { stored: Some(value), .. } => value.value == write,
            _ => false,
        }))
    }))
}

fn answers_have_their_quorums(run: &Run) -> Option<bool> {
    let [_, r, w] = quorums(run)?;
    all(run.sent().iter().filter_map(|answer| {
        let Done { id: asked, response } = answer.message else { return None };
        let replies = heard_before(run, answer)
            .filter(|it| matches!(it.message, Got { id, .. } | Stored { id, .. } if id == asked));
        let replicas = BTreeSet::from_iter(replies.map(|it| it.address.from).chain([answer.address.from]));
        Some(replicas.len() >= if response == Written { w } else { r })
    }))
}

fn reads_take_the_newest(run: &Run) -> Option<bool> {
    let sent = run.sent();
    let version = |write: RequestId| {
        sent.iter().rev().find_map(|it| match it.message {
            Put { value, .. } if value.value == write => Some(value),
            _ => None,
        })
    };

    all(sent.iter().filter_map(|answer| {
        let Done { id: asked, response: Read(write) } = answer.message else { return None };
        all(heard_before(run, answer).filter_map(|it| match it.message {
            Got { id, stored } if id == asked => Some(stored <= write.and_then(version)),
            _ => None,
        }))
    }))
}

fn overlap_prevents_stale_reads(run: &Run) -> Option<bool> {
    let [n, r, w] = quorums(run)?;
    if r + w <= n {
        return None;
    }
    all(run.metrics().staleness().reads().iter().map(|read| read.stale.is_none()))
}

//! Tests that wait for a value and call a node.
#![allow(deprecated, reason = "the released function must keep working")]

use netsplit::client::{KeyValueOperation as Operation, KeyValueResponse as Response, RequestId};
use netsplit::prelude::*;
use netsplit::simulation::{Caller, Unanswered};
use netsplit_models::raft::{Message, Mistake, Parameters, Requests, Server, latest_leader};

fn servers(sim: &mut Simulation<Message>, mistake: Mistake) -> Vec<NodeId> {
    let parameters = Parameters { mistake, ..Parameters::default() };
    let servers = sim.add_group("server", 3, |_, all| Server::new(all, &parameters));
    servers.into_iter().map(NodeId::from).collect()
}

fn write(number: u64) -> Operation {
    Operation::Write { key: 7, value: RequestId { client: NodeId::new(0), operation: number } }
}

/// Returns the old leader, which is cut off with the first caller, the two callers, and the other servers.
type CutOff = (NodeId, [netsplit::simulation::Handle<Caller<Requests>>; 2], Vec<NodeId>);

fn cut_off(sim: &mut Simulation<Message>, mistake: Mistake) -> CutOff {
    let servers = servers(sim, mistake);
    let [left, right] = ["left", "right"].map(|name| sim.add_caller(name, Requests));
    let old = sim.run_until_some(latest_leader);
    assert_eq!(
        sim.call(left, &servers, write(1)),
        Ok(Response::Written),
        "a follower redirects to the leader"
    );
    let others: Vec<NodeId> = servers.into_iter().filter(|server| *server != old).collect();
    let rest: Vec<NodeId> = others.iter().copied().chain([right.id()]).collect();
    sim.partition([old, left.id()], &rest);
    (old, [left, right], others)
}

#[test]
fn a_leader_that_is_cut_off_answers_no_read() {
    for (mistake, answer) in [
        (Mistake::None, Err(Unanswered::TimedOut)),
        (Mistake::ReadsAlone, Ok(Response::Read(Some(RequestId { client: NodeId::new(0), operation: 1 })))),
    ] {
        let mut sim = Simulation::new(1);
        let (old, [left, right], others) = cut_off(&mut sim, mistake);
        let new = sim.run_until_some(|world| latest_leader(world).filter(|leader| *leader != old));
        assert!(others.contains(&new));
        assert_eq!(sim.call(right, new, write(2)), Ok(Response::Written));
        assert_eq!(sim.call(left, old, Operation::Read { key: 7 }), answer, "{mistake:?}");
    }
}

//! Elections and stored values in scripts.

use crate::multi_paxos::Replica;
use crate::raft::{Message, Rpc, Server};
use netsplit::check::Script;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::simulation::time::Time;
use netsplit_models_common::key_value::StoredValue;

/// A server whose term or ballot is too low loses its first election, and thereby learns a higher one.
const ATTEMPTS: usize = 4;

/// The elections of Raft and Multi-Paxos.
pub trait ElectionSteps {
    /// Lets a server campaign until it leads. Raft's servers ignore candidates while they hear from a leader, so it then campaigns as after a
    /// transfer of the leadership, with `RequestVoteNow`. The step fails if the server's log is behind, or it reaches no majority.
    #[track_caller]
    fn elect(&mut self, server: &str);
}

impl ElectionSteps for Script<'_> {
    fn elect(&mut self, server: &str) {
        self.name_step(&format!("elect({server:?})"));
        let id = self.node(server);
        let server = &self.world().name(id).to_string();
        assert!(self.world().is_up(id), "{server} is down,");
        assert!(standing(self.world(), id).is_some(), "{server} is no server of Raft or Multi-Paxos,");

        for attempt in 0..ATTEMPTS {
            let world = self.world();
            let before = standing(world, id).expect("it is a server");
            let highest = world.ids().filter_map(|node| standing(world, node)).map(|it| it.round).max();
            if before.leads {
                break;
            }

            // The first replica of Multi-Paxos campaigns as it starts.
            let has_just_begun = attempt == 0 && before.campaigns && self.now() == Time::ZERO;
            if !has_just_begun {
                campaign(self, server);
            }
            self.wait_until(|world| match standing(world, id) {
                Some(now) if now != before && !now.campaigns => Ok(()),
                // The others have voted in this term already, and no answer would end its campaign.
                Some(now) if now.round > before.round && Some(now.round) == highest => Ok(()),
                _ => Err(format!("no majority votes for {server}")),
            });
        }
        assert!(
            standing(self.world(), id).is_some_and(|it| it.leads),
            "{server} loses {ATTEMPTS} elections,"
        );
    }
}

#[derive(Clone, Copy, PartialEq)]
struct Standing {
    /// Its term, or the round of its promise.
    round: u64,
    campaigns: bool,
    leads: bool,
}

fn standing(world: &World, node: NodeId) -> Option<Standing> {
    if let Some(server) = world.get::<Server>(node) {
        return Some(Standing {
            round: server.term(),
            campaigns: server.campaigns(),
            leads: server.leads().is_some(),
        });
    }
    let replica = world.get::<Replica>(node)?;
    let round = replica.promised().map_or(0, |ballot| ballot.round);
    Some(Standing { round, campaigns: replica.campaigns(), leads: replica.leads().is_some() })
}

#[track_caller]
fn campaign(run: &mut Script<'_>, server: &str) {
    let world = run.world();
    match world.get::<Server>(run.node(server)) {
        Some(own) if own.may_be_disruptive() && world.each::<Server>().any(Server::ignores_candidates) => {
            let now: Message = Rpc::TimeoutNow { term: own.term() }.into();
            run.send(server, server, now);

            // It may win an earlier campaign meanwhile, which this message then ends.
            run.deliver(&format!("{server} sends TimeoutNow to {server}"));
        }
        _ => run.fire(server, "Election"),
    }
}

impl StoredValue for Server {
    fn value(&self) -> Option<RequestId> {
        self.state_machine().entries().find(|(key, _)| *key == 0).map(|(_, value)| value)
    }
}

impl StoredValue for Replica {
    fn value(&self) -> Option<RequestId> {
        self.stored(0)
    }
}

//! The three-phase commit model: its parameters, its sites and its properties.

use super::{Decision, Message, Site, State, TransactionId};
use crate::two_phase_commit::clients::{ClientMessage, add_clients, default_options};
use crate::two_phase_commit::{Ledger, Locks, Outcomes, StartAt, agree, nobody_is_in_doubt, validate_locks};
use netsplit::check::Property;
use netsplit::client::ClientOptions;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Map, Set};
use netsplit_scenario::model::{DefaultClient, MainMeasures, Model, Setup, Timer, Tolerance};
use std::time::Duration;

netsplit_scenario::parameters! {
    /// The parameters of [`ThreePhaseCommit`].
    pub struct Parameters {
        /// number of sites beside the coordinator
        participants: usize = 3,
        /// time within which a site answers unless it has crashed
        answer_timeout: Duration = milliseconds(100),
        /// whether a majority must prefer a decision before it is made
        quorum: bool = false,
        /// number of clients
        clients: usize = 2,
        /// options of each client; keys that a table omits are a closed loop of 10ms, a timeout of 200ms and 1 attempt
        client: ClientOptions = default_options(),
        /// keys of each participant; a transaction locks a random one at each
        #[zero = Unlimited("no locks")]
        keys: u64 = 0,
        /// a transaction waits for a lock for half to all of this time, and then aborts, which ends deadlocks
        #[zero = Special("no wait")]
        lock_timeout: Duration = Duration::ZERO,
        /// node that a client asks: participant or coordinator
        start_at: StartAt = StartAt::Participant,
    }
}

impl ClientMessage for Message {
    fn begin(transaction: TransactionId) -> Self {
        Message::Begin(transaction)
    }

    fn answer(&self) -> Option<(TransactionId, Decision)> {
        match *self {
            Message::Reply(transaction, decision) => Some((transaction, decision)),
            _ => None,
        }
    }
}

impl Site {
    /// Creates the site `id` of `sites`. The first one is the coordinator.
    pub fn new(id: NodeId, sites: &[NodeId], parameters: &Parameters) -> Self {
        let rank = sites.iter().take_while(|site| **site != id).count() as u32;
        Site {
            coordinator: sites[0],
            others: sites.iter().copied().filter(|site| *site != id).collect(),
            answer_timeout: parameters.answer_timeout,
            // Longer than two questions of the leader take.
            patience: parameters.answer_timeout * (3 + rank),
            quorum: if parameters.quorum { sites.len() / 2 + 1 } else { 1 },
            locks: Locks::NONE,
            ledger: Ledger::default(),
            states: LargeMap::new(),
            leads: Map::new(),
            asked: Set::new(),
        }
    }

    /// Returns its votes, and the outcomes that it knows.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }
}

/// A transaction that all sites are in doubt about ends only if a quorum of them can still prefer the same decision.
fn can_terminate(world: &World) -> Result<(), String> {
    let sites = || world.each::<Site>();
    let Some(first) = sites().next() else { return Ok(()) };

    for transaction in first.ledger.in_doubt().filter(|it| sites().all(|site| site.ledger.is_in_doubt(*it))) {
        let count = |state| sites().filter(|site| site.states.get(&transaction) == Some(&state)).count();
        let agreeing =
            count(State::Preferred(Decision::Commit)).max(count(State::Preferred(Decision::Abort)));
        if agreeing + count(State::Uncertain) < first.quorum {
            return Err("a transaction is blocked for good: too many sites have restarted or disagree".into());
        }
    }
    Ok(())
}

/// Three-phase commit; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct ThreePhaseCommit;

impl Model for ThreePhaseCommit {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "three-phase-commit";
    const TITLE: &'static str = "three-phase commit";
    const ABOUT: &'static str = "three-phase commit: no crash blocks it, and a partition breaks it";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        crate::validate_count("participants", parameters.participants, crate::MOST_MEMBERS)?;
        crate::validate_count("clients", parameters.clients, crate::MOST_NODES)?;
        parameters.client.validate().map_err(|error| format!("client.{error}"))?;
        crate::validate_span("answer_timeout", parameters.answer_timeout)?;
        validate_locks(
            parameters.keys,
            parameters.lock_timeout,
            ("answer_timeout", parameters.answer_timeout),
        )?;

        let mut sim = setup.simulation(seed);
        let sites: Vec<NodeId> = (0..=parameters.participants).map(NodeId::new).collect();
        sim.add("coordinator", Site::new(sites[0], &sites, parameters));
        sim.add_group("participant", parameters.participants, |id, _| Site {
            locks: Locks::new(parameters.keys, parameters.lock_timeout),
            ..Site::new(id, &sites, parameters)
        });

        let servers = if parameters.start_at == StartAt::Coordinator { &sites[..1] } else { &sites[1..] };
        add_clients(&mut sim, servers.to_vec(), parameters.clients, &parameters.client);
        Ok(sim)
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of(&parameters.client))
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        let syncs = crate::queued_syncs(parameters.clients, parameters.participants);
        vec![
            Timer::new("answer_timeout").messages(2).syncs(syncs),
            Timer::new("client.timeout").messages(8).syncs(syncs.saturating_mul(3)),
            Timer::new("deadline").with("client.timeout"),
        ]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        [&crate::WORDS[..], &[("start_at", "first recipient")]].concat()
    }

    fn tolerance(&self, parameters: &Parameters) -> Option<Tolerance> {
        if parameters.quorum {
            return Some(Tolerance::all());
        }
        Some(
            Tolerance::all()
                .without(
                    nemesis::pauses()
                        .and(nemesis::slow_links())
                        .and(nemesis::slow_disks())
                        .and(nemesis::clock_drifts()),
                    "without quorums, a site that does not answer in time counts as down",
                )
                .without(
                    nemesis::partitions().and(nemesis::losses()),
                    "without quorums, the sides may decide differently",
                ),
        )
    }

    fn main_measures(&self, _: &Self::Parameters) -> MainMeasures {
        MainMeasures::Blocking(crate::two_phase_commit::TIME_IN_DOUBT)
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "no transaction commits at one node and aborts at another",
                Outcomes::default(),
                |outcomes, world| {
                    let sites = world.changed::<Site>(&mut outcomes.seen[0]).map(NodeId::from);
                    agree(outcomes, world, sites)
                },
            ),
            nobody_is_in_doubt(Site::ledger).exercised_if(can_terminate),
            Property::progress("transactions commit"),
        ])
    }
}

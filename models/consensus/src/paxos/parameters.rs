//! The Paxos model: its parameters, its nodes and its properties.

use super::text::shown;
use super::{Acceptor, Backoff, Consensus, Message, Mistake, Proposer, Quorums, Value, Votes};
use netsplit::check::{Promise, Property};
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit::simulation::Checkpoint;
use netsplit_scenario::model::{Ended, Model, Setup, Timer, Tolerance};
use std::time::Duration;

/// Single-decree Paxos; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Paxos;

netsplit_scenario::parameters! {
    /// The parameters of [`Paxos`].
    pub struct Parameters {
        /// number of acceptors
        acceptors: usize = 3,
        /// number of proposers; each proposes a value of its own
        proposers: usize = 2,
        /// shortest wait of a proposer before its next ballot
        backoff_low: Duration = milliseconds(5),
        /// longest wait; equal to backoff_low for a constant wait
        backoff_high: Duration = milliseconds(100),
        /// time after which a proposer gives up a ballot
        timeout: Duration = milliseconds(200),
        /// delay between the starts of two proposers
        stagger: Duration = milliseconds(10),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
        /// number of promises that phase 1 needs
        #[zero = Special("a majority, or the fewest that intersect phase_2_quorum")]
        phase_1_quorum: usize = 0,
        /// number of votes that choose a value
        #[zero = Special("a majority, or the fewest that intersect phase_1_quorum")]
        phase_2_quorum: usize = 0,
    }
}

impl Model for Paxos {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "paxos";
    const TITLE: &'static str = "Paxos";
    const ABOUT: &'static str = "single-decree Paxos: proposers and acceptors choose one value";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        let &Parameters {
            acceptors, proposers, backoff_low, backoff_high, timeout, stagger, mistake, ..
        } = parameters;
        crate::validate_count("acceptors", acceptors, crate::MOST_MEMBERS)?;
        crate::validate_count("proposers", proposers, crate::MOST_MEMBERS)?;
        if backoff_low > backoff_high {
            return Err(format!(
                "backoff_low is {backoff_low:?}: expected at most backoff_high, {backoff_high:?}"
            ));
        }
        crate::validate_span("timeout", timeout)?;
        let backoff = match backoff_low == backoff_high {
            true => Backoff::Equal(backoff_low),
            false => Backoff::Random(backoff_low, backoff_high),
        };
        let quorums = Quorums::new(acceptors, parameters.phase_1_quorum, parameters.phase_2_quorum)?;

        let mut sim = setup.simulation(seed);
        let acceptors =
            sim.add_group("acceptor", acceptors, |_, _| Acceptor { mistake, ..Acceptor::default() });
        let mut begin = Duration::ZERO;
        let proposers = sim.add_group("proposer", proposers, |_, _| {
            let mut proposer = Proposer::new(&acceptors, timeout, backoff.clone());
            proposer.configure(begin, quorums, mistake);
            begin += stagger;
            proposer
        });

        sim.add_quorum(&acceptors, quorums.larger());
        sim.add_quorum(&proposers, 1);
        sim.start_after_script(&proposers);
        Ok(sim)
    }

    fn promises(&self) -> Vec<Promise<'static>> {
        // Proposers invoke the operations, and are not clients.
        vec![Promise::linearizable(Consensus).with_server_calls()]
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        // A duel ends when one proposer has a ballot to itself.
        let rivals = parameters.proposers.clamp(3, netsplit_models_common::MOST_NODES) - 1;
        vec![
            Timer::new("timeout").messages(4).syncs(2),
            // A proposal outlasts the ballots that it loses.
            Timer::new("deadline").messages(10 * rivals).syncs(13).with("timeout"),
            Timer::new("backoff_high").messages(rivals),
            Timer::new("backoff_low").within("backoff_high"),
        ]
    }

    fn warm_up(&self, _: &Parameters) -> Option<Duration> {
        None
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![
            ("backoff_low", "shortest backoff"),
            ("backoff_high", "longest backoff"),
            ("stagger", "delay between proposers"),
        ]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering("at most one value is chosen", Votes::default(), |votes, world| {
                let chosen = votes.chosen(world);
                if chosen.len() <= 1 { Ok(()) } else { Err(votes.describe(&chosen)) }
            }),
            Property::always_remembering(
                "only a proposed value is chosen",
                Votes::default(),
                |votes, world| {
                    let is_proposed =
                        |value: &Value| world.nodes_of::<Proposer>().any(|node| node.id() == *value);
                    votes.chosen(world).keys().all(is_proposed)
                },
            ),
            Property::always_of_all(
                "no two proposers learn different values",
                Proposer::decided,
                |decided| {
                    let learned: Map<Value, NodeId> =
                        decided.iter().map(|(node, value)| (*value, *node)).collect();
                    let each = learned
                        .iter()
                        .map(|(value, proposer)| format!("{proposer} has learned {}", shown(*value)));
                    if learned.len() <= 1 { Ok(()) } else { Err(each.collect::<Vec<_>>().join(", ")) }
                },
            ),
            Property::always_remembering(
                "proposers learn only chosen values",
                (Votes::default(), Checkpoint::default()),
                |(votes, seen), world| {
                    let chosen = votes.chosen(world);
                    let mut changed = world
                        .changed::<Proposer>(seen)
                        .filter_map(|node| world.get::<Proposer>(node)?.decided());
                    match changed.find(|value| !chosen.contains_key(value)) {
                        Some(value) => Err(votes.deny(value, world)),
                        None => Ok(()),
                    }
                },
            ),
            Property::converges("a value is chosen, and every proposer that is up knows it", |world| {
                let known: Set<Option<Value>> = world.each().map(Proposer::decided).collect();
                match known.len() == 1 && !known.contains(&None) {
                    true => Ok(()),
                    false if known.iter().all(Option::is_none) => {
                        Err("no proposer learns a value".to_string())
                    }
                    false => Err("not all proposers learn the same value".to_string()),
                }
            }),
            Property::progress("a proposer that reaches a majority decides"),
        ])
    }

    fn latency(&self, _: &Self::Parameters) -> &'static str {
        "proposal to decision"
    }

    fn label(message: &Message) -> Option<String> {
        super::text::label(message)
    }

    fn outcome(&self, run: &Ended<'_>) -> Vec<String> {
        super::outcome::describe(run)
    }
}

//! The models of elections: their nodes and their properties.

pub use super::parameters::{
    BullyParameters, LeaseMistake, LeaseParameters, Mistake, RingMistake, RingParameters,
};

use super::bully::{self, Bully};
use super::lease::{self, Candidate, Store};
use super::ring::{self, Ring};
use super::{Elector, all_follow, at_most_one, leader};
use netsplit::check::Property;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::process::fingerprint;
use netsplit::simulation::Target;
use netsplit_scenario::model::{Model, Setup, Timer, Tolerance};
use std::time::Duration;

/// The bully algorithm; see [`bully`].
#[derive(Clone, Copy, Debug)]
pub struct BullyElection;

/// Election on a ring; see [`ring`].
#[derive(Clone, Copy, Debug)]
pub struct RingElection;

/// Election by lease; see [`lease`].
#[derive(Clone, Copy, Debug)]
pub struct LeaseElection;

/// Checks the number of nodes, and that each time span is shorter than the next one.
fn validate(nodes: usize, spans: &[(&str, Duration)]) -> Result<(), String> {
    crate::validate_count("nodes", nodes, 1000)?;
    let mut shorter = ("zero", Duration::ZERO);
    for &(name, span) in spans {
        if span <= shorter.1 {
            return Err(format!("{name} is {span:?}: expected more than {}, {:?}", shorter.0, shorter.1));
        }
        shorter = (name, span);
    }
    Ok(())
}

/// The assumptions of an election that detects crashes by timeouts.
fn synchronous() -> Tolerance {
    let delays = nemesis::pauses().and(nemesis::slow_links());
    let cuts = nemesis::partitions().and(nemesis::losses());
    Tolerance::all()
        .without(delays, "a node that does not answer in time counts as down")
        .without(cuts, "each side elects a leader")
}

fn properties<E: Elector>() -> Vec<Property<'static>> {
    let leads = |node: &E| node.leads().then_some(());
    crate::with_optional_liveness([
        Property::always_of_all("at most one node leads", leads, |leaders| {
            at_most_one(leaders.keys().copied())
        }),
        Property::converges("all follow one leader", all_follow::<E>),
    ])
}

impl Model for BullyElection {
    type Message = bully::Message;
    type Parameters = BullyParameters;
    const NAME: &'static str = "bully";
    const TITLE: &'static str = "bully election";
    const ABOUT: &'static str = "the bully algorithm: the highest node that is up leads";

    fn simulation(
        &self,
        parameters: &BullyParameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<bully::Message>, String> {
        let &BullyParameters { nodes, timeout, check_interval, .. } = parameters;
        validate(nodes, &[("timeout", timeout), ("check_interval", check_interval)])?;
        let mut sim = setup.simulation(seed);
        sim.add_group("node", nodes, |id, all| Bully::new(id, all, parameters));
        Ok(sim)
    }

    fn timers(&self, parameters: &BullyParameters) -> Vec<Timer> {
        // A new coordinator halts the others one by one.
        vec![Timer::new("timeout").messages(2), Timer::new("check_interval").messages(parameters.nodes)]
    }

    fn tolerance(&self, _: &BullyParameters) -> Option<Tolerance> {
        Some(synchronous())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        let mut properties = properties::<Bully>();
        let name = "all that work have the same coordinator";
        properties.push(Property::always_of_all(name, Bully::coordinator, |coordinators| {
            let Some((one, first)) = coordinators.iter().next() else { return Ok(()) };
            match coordinators.iter().find(|(_, coordinator)| *coordinator != first) {
                Some((other, second)) => {
                    Err(format!("{one} follows {first:?}, and {other} follows {second:?}"))
                }
                None => Ok(()),
            }
        }));
        properties
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("leader", leader::<Bully>)]
    }
}

impl Model for RingElection {
    type Message = ring::Message;
    type Parameters = RingParameters;
    const NAME: &'static str = "ring";
    const TITLE: &'static str = "ring election";
    const ABOUT: &'static str = "election on a ring: the highest id wins (Chang and Roberts)";

    fn simulation(
        &self,
        parameters: &RingParameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<ring::Message>, String> {
        let &RingParameters { nodes, timeout, announce_interval, .. } = parameters;
        validate(nodes, &[("timeout", timeout), ("announce_interval", announce_interval)])?;
        let mut sim = setup.simulation(seed);
        sim.add_group("node", nodes, |id, all| {
            let mut ring = all.to_vec();
            ring.sort_by_key(|node| fingerprint(&(seed, node)));
            Ring::new(id, &ring, parameters)
        });
        Ok(sim)
    }

    fn timers(&self, parameters: &RingParameters) -> Vec<Timer> {
        vec![
            Timer::new("timeout").messages(2),
            Timer::new("announce_interval").messages(parameters.nodes / 2),
        ]
    }

    fn tolerance(&self, _: &RingParameters) -> Option<Tolerance> {
        Some(synchronous())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        properties::<Ring>()
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("leader", leader::<Ring>)]
    }
}

impl Model for LeaseElection {
    type Message = lease::Message;
    type Parameters = LeaseParameters;
    const NAME: &'static str = "lease";
    const TITLE: &'static str = "election by lease";
    const ABOUT: &'static str = "election by lease: a leader renews its record in a shared store";

    fn simulation(
        &self,
        parameters: &LeaseParameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<lease::Message>, String> {
        let &LeaseParameters { nodes, lease_duration, renew_deadline, retry_period, .. } = parameters;
        let spans = [
            ("retry_period", retry_period),
            ("renew_deadline", renew_deadline),
            ("lease_duration", lease_duration),
        ];
        validate(nodes, &spans)?;
        let mut sim = setup.simulation(seed);
        let store = NodeId::new(nodes);
        let nodes = sim.add_group("node", nodes, |id, _| Candidate::new(id, store, parameters));
        sim.add_quorum(&nodes, 1);
        sim.add("store", Store::default());
        Ok(sim)
    }

    fn timers(&self, _: &LeaseParameters) -> Vec<Timer> {
        vec![
            Timer::new("lease_duration"),
            Timer::new("renew_deadline").messages(5).syncs(3).within("lease_duration"),
            Timer::new("retry_period").within("renew_deadline"),
        ]
    }

    fn tolerance(&self, _: &LeaseParameters) -> Option<Tolerance> {
        Some(Tolerance::all().without(nemesis::pauses(), "a paused leader still believes that it leads"))
    }

    fn properties(&self) -> Vec<Property<'static>> {
        let mut properties = properties::<Candidate>();
        properties.push(Property::progress_of("a leader renews the lease", |world| {
            world.each::<Candidate>().filter(|node| node.leads()).map(|node| node.version).max().unwrap_or(0)
        }));
        crate::with_optional_liveness(properties)
    }

    fn targets(&self) -> Vec<(&'static str, Target)> {
        vec![("leader", leader::<Candidate>)]
    }
}

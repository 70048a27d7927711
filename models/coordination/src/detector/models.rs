//! The models of failure detectors: their nodes and their properties.

pub use super::parameters::{Detector, HeartbeatMistake, HeartbeatParameters, SwimMistake, SwimParameters};

use super::heartbeat::{self, Heartbeat, MOST_PHI, Monitor};
use super::swim::{self, Report, State};
use netsplit::check::Property;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::process::sorted::Set;
use netsplit::simulation::Checkpoint;
use netsplit_scenario::model::{Model, Setup, Timer, Tolerance};

const ACCURACY: &str = "only members that were down are suspected";

/// A monitor with heartbeats; see [`heartbeat`].
#[derive(Clone, Copy, Debug)]
pub struct Heartbeats;

/// SWIM; see [`swim`].
#[derive(Clone, Copy, Debug)]
pub struct Membership;

/// The property remembers who has ever been down.
fn only_the_crashed_are_suspected(
    (crashed, members, monitors): &mut (Set<NodeId>, Checkpoint, Checkpoint),
    world: &World,
) -> Result<(), String> {
    let changed = world.changed::<heartbeat::Member>(members).map(NodeId::from);
    crashed.extend(changed.filter(|node| !world.is_up(*node)));
    for monitor in world.changed::<Monitor>(monitors).filter_map(|node| world.get::<Monitor>(node)) {
        if let Some(member) = monitor.suspects().iter().find(|member| !crashed.contains(*member)) {
            return Err(format!("{member} is suspected, and was never down"));
        }
    }
    Ok(())
}

/// Each suspicion ends. The monitor need not converge: with a low threshold, it errs again and again.
fn suspicions_end() -> Property<'static> {
    // The wait for a first heartbeat counts too, so that a run without suspicions is evidence.
    let awaited = |world: &World| {
        let Some(monitor) = world.each::<Monitor>().next() else { return Vec::new() };
        monitor.members.iter().copied().filter(|member| !monitor.trusts(*member)).collect()
    };
    Property::leads_to("nobody is suspected", awaited, |world, member| {
        world.each::<Monitor>().any(|monitor| monitor.trusts(*member))
    })
}

fn all_know_who_is_up(world: &World) -> Result<(), String> {
    for member in world.each::<swim::Member>() {
        for (other, Report { state, .. }) in &member.others {
            if (*state == State::Alive) != world.is_up(*other) {
                return Err(format!("{} lists {other} as {state:?}", member.id));
            }
        }
    }
    Ok(())
}

impl Model for Heartbeats {
    type Message = Heartbeat;
    type Parameters = HeartbeatParameters;
    const NAME: &'static str = "heartbeat";
    const TITLE: &'static str = "heartbeats";
    const ABOUT: &'static str =
        "a monitor suspects members whose heartbeats are late: fixed timeouts, or φ accrual";

    fn simulation(
        &self,
        parameters: &HeartbeatParameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Heartbeat>, String> {
        let &HeartbeatParameters { members, interval, detector, .. } = parameters;
        crate::validate_count("members", members, crate::MOST_NODES)?;
        if interval < milliseconds(1) {
            return Err(format!("interval is {interval:?}: expected 1ms or more"));
        }
        match detector {
            Detector::Timeout(timeout) if timeout <= interval => {
                return Err(format!(
                    "detector has a timeout of {timeout:?}: expected more than interval, {interval:?}"
                ));
            }
            Detector::Phi(phi) | Detector::PhiExponential(phi) if !(1..=MOST_PHI).contains(&phi) => {
                return Err(format!("detector has a phi of {phi}: expected 1 to {MOST_PHI}"));
            }
            _ => {}
        }
        let mut sim = setup.simulation(seed);
        let monitor = NodeId::new(members);
        let members = sim.add_group("member", members, |_, _| heartbeat::Member { monitor, interval });
        let members: Vec<NodeId> = members.into_iter().map(NodeId::from).collect();
        sim.add("monitor", Monitor::new(&members, parameters));
        Ok(sim)
    }

    fn tolerance(&self, _: &HeartbeatParameters) -> Option<Tolerance> {
        let delays = nemesis::pauses().and(nemesis::slow_links()).and(nemesis::clock_drifts());
        let losses = nemesis::partitions().and(nemesis::losses());
        Some(Tolerance::all().without_for(
            ACCURACY,
            delays.and(losses),
            "a late or lost heartbeat causes a wrong suspicion",
        ))
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(ACCURACY, Default::default(), only_the_crashed_are_suspected),
            suspicions_end(),
        ])
    }
}

impl Model for Membership {
    type Message = swim::Message;
    type Parameters = SwimParameters;
    const NAME: &'static str = "swim";
    const TITLE: &'static str = "SWIM";
    const ABOUT: &'static str = "SWIM: membership by probing and gossip";

    fn simulation(
        &self,
        parameters: &SwimParameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<swim::Message>, String> {
        let &SwimParameters { members, period, ping_timeout, .. } = parameters;
        crate::validate_count("members", members, crate::MOST_MEMBERS)?;
        if ping_timeout.is_zero() || ping_timeout >= period {
            return Err(format!(
                "ping_timeout is {ping_timeout:?}: expected more than 0s and less than period, {period:?}"
            ));
        }
        let mut sim = setup.simulation(seed);
        sim.add_group("member", members, |id, all| swim::Member::new(id, all, parameters));
        Ok(sim)
    }

    fn timers(&self, _: &SwimParameters) -> Vec<Timer> {
        vec![Timer::new("period").messages(2), Timer::new("ping_timeout").messages(2).within("period")]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![("news", "updates per message"), ("in_turn", "round-robin probes")]
    }

    fn tolerance(&self, _: &SwimParameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([Property::converges("all members know who is up", all_know_who_is_up)])
    }
}

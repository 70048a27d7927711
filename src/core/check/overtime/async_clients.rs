//! Runs on until the functions of async clients return, since their last assertions are the test.

use super::IsOver;
use super::patience::{Moment, Patience};
use crate::base::node::NodeId;
use crate::base::time::Duration;
use crate::judging::judge::Judge;
use crate::protocol::process::Unfinished;
use crate::simulation::Engine;

/// The name of the check that fails if an async client is stuck.
pub(crate) const CLIENTS_FINISH: &str = "all clients finish";

/// Reading the tasks of all clients takes longer than an event.
const EVENTS_PER_LOOK: usize = 16;

/// The last of so many seeds waits longer, to tell slow clients from load generators. A low seed would often have to be shrunk.
const SEEDS_PER_LONG_WAIT: u64 = 100;

/// Tells the judge if a client is stuck. Each gets at least `within`.
pub(crate) fn finish_clients(
    sim: &mut Engine,
    within: Duration,
    judge: &mut Judge<'_>,
    is_over: &mut IsOver<'_>,
) {
    let world = sim.world();
    let unfinished =
        Vec::from_iter(world.ids().filter_map(|node| Some((node, world.unfinished_client(node)?))));
    if unfinished.is_empty() {
        return;
    }

    sim.end_random_faults();
    let waits_long = sim.seed() % SEEDS_PER_LONG_WAIT == SEEDS_PER_LONG_WAIT - 1;
    let mut patience = Patience::new(sim, judge.events());
    let mut clients: Vec<(NodeId, Unfinished, Moment)> =
        unfinished.into_iter().map(|(node, state)| (node, state, patience.now)).collect();
    loop {
        if patience.now.events.is_multiple_of(EVENTS_PER_LOOK) || patience.is_at_rest() {
            clients.retain_mut(|(node, known, since)| {
                let Some(state) = sim.world().unfinished_client(*node) else { return false };
                let has_moved = std::mem::replace(known, state) != state;
                if has_moved {
                    *since = patience.now;
                }

                let is_active = has_moved || state.is_sleeping;
                let is_overdue =
                    patience.has_waited(*since) && patience.next.since(patience.start.time) > within;
                if is_overdue && !state.is_sleeping && sim.world().is_whole() {
                    judge.stuck.get_or_insert_with(|| describe(*node, state, sim, &patience, *since));
                }
                !(is_active && patience.is_endless(within, waits_long))
            });
            if clients.iter().any(|(_, state, _)| state.awaits_drain) {
                sim.stop_clients();
            }
        }
        if judge.stuck.is_some() || clients.is_empty() || patience.is_at_rest() || patience.is_spent() {
            return;
        }

        sim.step_before(patience.next);
        patience.advance(sim);
        if is_over(sim, judge) {
            return;
        }
    }
}

fn describe(client: NodeId, state: Unfinished, sim: &Engine, patience: &Patience, since: Moment) -> String {
    let (name, at) = (sim.world().name(client), state.at);
    let waited = match patience.is_at_rest() {
        true => format!("nothing is pending at {}", sim.now()),
        false => format!("waited from {} to {}", since.time, sim.now()),
    };
    format!(
        "{name} is stuck at {}:{}; {waited}; if it is not meant to return, call `.endless()` on its `Async`",
        at.file(),
        at.line()
    )
}

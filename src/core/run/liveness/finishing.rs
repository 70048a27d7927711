//! Decides whether the functions of async clients return. Their last assertions are the test.

use super::clock::{Moment, USUAL_WAIT};
use super::view::{View, Watcher, inconclusive, violated};
use crate::base::node::NodeId;
use crate::faults::nemesis::table;
use crate::nodes::process::Unfinished;
use crate::properties::inconclusive::Lack;
use crate::properties::property::Memory;
use crate::properties::property::liveness::{ClientsFinish, Decision};
use crate::world::World;
use std::ops::ControlFlow::{self, Break, Continue};

const ADVICE: &str = "if it is not meant to return, call `.endless()` on its `Async`";

pub(super) struct Finishing<'p> {
    finish: &'p ClientsFinish,
    start: Moment,
    clients: Vec<Running>,
}

/// A client that has not returned.
struct Running {
    node: NodeId,
    state: Unfinished,
    /// When the state has last changed.
    since: Moment,
}

impl<'p> Finishing<'p> {
    pub(super) fn new(finish: &'p ClientsFinish, world: &World, start: Moment) -> Self {
        let running = |node| Some(Running { node, state: world.unfinished_client(node)?, since: start });
        Finishing { finish, start, clients: world.ids().filter_map(running).collect() }
    }

    /// Breaks with the verdict if a client has ended badly. Otherwise returns whether the run must go on for it.
    fn awaits(&self, client: &Running, view: &View<'_>) -> ControlFlow<Decision, bool> {
        let View { sim, clock, .. } = view;
        let name = sim.world().name(client.node);
        let within = view.within().unwrap_or(USUAL_WAIT);

        // A client gets at least `within`, and is not blamed while a fault is in force.
        let is_late = clock.next.since(self.start.time) > within;
        let violation = |how: String, since| match sim.world().is_whole() {
            true => Break(violated(format!("{how}; {}; {ADVICE}", view.waited(since)))),
            false => Continue(false),
        };

        let has_moved = client.since.events == clock.now.events && clock.now.events > self.start.events;
        if !client.state.is_sleeping && (!has_moved || clock.is_at_rest()) {
            let at = client.state.at;
            return match is_late && view.has_stopped(client.since) {
                true => violation(format!("{name} is stuck at {}:{}", at.file(), at.line()), client.since),
                false => Continue(!clock.is_at_rest()),
            };
        }
        if clock.is_at_rest() {
            return Continue(false);
        }

        if self.finish.needs_answers
            && let Some(wait) = view.clients.wait(client.node)
            && view.is_long(wait)
        {
            let how = || {
                let operation = view.describe(&wait.last);
                format!("{name} is never served: it last tries {operation}{}", view.about_errors())
            };
            return if is_late && wait.counts_from(sim).is_some_and(|since| view.has_stopped(since)) {
                violation(how(), wait.since)
            } else {
                Continue(true)
            };
        }

        // It is served, so the run waits longer only if it is known to end.
        let is_endless = |waits_long| view.is_spent() || clock.is_endless(within, waits_long);
        if !is_endless(table::waits_long_for_clients(sim.seed())) {
            return Continue(true);
        }
        let is_finite = view.reference.is_some_and(|run| self.finish.finite.get_or_init(run).contains(name));
        if is_finite && is_endless(true) {
            let why = format!("{name} returns in a run without faults, but still runs at {}", sim.now());
            return Break(inconclusive(Lack::Time, why));
        }
        Continue(is_finite)
    }

    /// Returns the verdict once the run waits for no client. One that has not returned may do so under another seed.
    fn verdict(&self, view: &View<'_>) -> Decision {
        let world = view.sim.world();
        let may_stay_unserved = |node| {
            !self.finish.needs_answers && view.clients.wait(node).is_some_and(|wait| view.is_long(wait))
        };
        let is_missing =
            |node: &NodeId| world.unfinished_client(*node).is_some() && !may_stay_unserved(*node);
        let Some(client) = world.ids().find(is_missing) else { return Decision::Holds };

        let name = world.name(client);
        let why = format!(
            "{name} does not return, so its later assertions never run; `within` waits longer, and {ADVICE}"
        );
        inconclusive(if world.is_whole() { Lack::Operations } else { Lack::Repair }, why)
    }
}

impl Watcher for Finishing<'_> {
    fn is_due(&mut self, view: &View<'_>) -> bool {
        view.clock.polls()
    }

    fn look(&mut self, view: &View<'_>, _: &mut Memory) -> Option<Decision> {
        self.clients.retain_mut(|client| {
            let Some(state) = view.sim.world().unfinished_client(client.node) else { return false };
            if state != client.state {
                client.state = state;
                client.since = view.clock.now;
            }
            true
        });

        let mut awaited = Vec::new();
        for client in std::mem::take(&mut self.clients) {
            match self.awaits(&client, view) {
                Break(verdict) => return Some(verdict),
                Continue(true) => awaited.push(client),
                Continue(false) => {}
            }
        }
        self.clients = awaited;
        self.clients.is_empty().then(|| self.verdict(view))
    }

    fn stops_clients(&self) -> bool {
        self.clients.iter().any(|client| client.state.awaits_drain)
    }
}

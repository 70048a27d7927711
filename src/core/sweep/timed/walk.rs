//! Takes the steps of a path in the simulation, outside of its schedule. Records which messages the steps send, and how their times
//! depend on each other.

use super::Obstacle;
use super::times::{Constraints, Wait};
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::explorer::{PathEvent, Trail, envelope_fingerprint};
use crate::faults::fault::Fault;
use crate::network::Address;
use crate::nodes::effect::Effect;
use crate::nodes::mail::Letter;
use crate::observe::record::kind_of;
use crate::simulation::Engine;
use crate::world::Event;
use std::cell::OnceCell;

/// A message that was sent on a connected link.
pub(super) struct Sent {
    pub(super) address: Address,
    letter: Letter,
    fingerprint: OnceCell<u128>,
    /// The step that sent it.
    pub(super) sent: usize,
    /// The steps that delivered it.
    pub(super) arrivals: Vec<usize>,
    pub(super) is_lost: bool,
}

/// The step that set a timer or began a sync, and how long it takes.
type Due = (usize, Wait);

/// A timer that is set.
struct Alarm {
    slot: usize,
    /// When it fires, by the clock of its node.
    at: Time,
    due: Due,
}

/// What a walk knows of a node.
#[derive(Default)]
struct Local {
    /// The node's clock. It only moves when a timer fires.
    clock: Time,
    timers: Vec<Alarm>,
    sync: Option<Due>,
}

/// A fault that begins at one step and may end at another.
pub(super) type FaultSpan = (usize, Option<usize>, Fault);

/// A run as a sequence of steps without times.
pub(super) struct Walk {
    sim: Engine,
    pub(super) messages: Vec<Sent>,
    pub(super) times: Constraints,
    nodes: Vec<Local>,
    pub(super) intervals: Vec<FaultSpan>,
}

impl Walk {
    /// Prepares a walk. No node has started yet.
    fn new(sim: Engine) -> Result<Self, Obstacle> {
        if !sim.search_start().in_flight.is_empty() {
            return Err(Obstacle::SentBefore);
        }
        let sim = sim.without_time();
        let nodes = sim.world().ids().map(|_| Local::default()).collect();
        let (messages, times, intervals) = (Vec::new(), Constraints::new(), Vec::new());
        Ok(Walk { sim, messages, times, nodes, intervals })
    }

    /// Takes all steps of a path, if `sim` makes the same random choices.
    pub(super) fn along(trail: &Trail, sim: Engine) -> Result<Self, Obstacle> {
        let mut walk = Walk::new(sim)?;
        for (at, fingerprint) in trail.started.iter().enumerate() {
            let node = NodeId::new(at);
            walk.apply(node, 0, Event::Start(node)).map_err(|_| Obstacle::Choices)?;
            walk.expect(node, *fingerprint)?;
        }
        for step in &trail.steps {
            let node = walk.take(&step.act, step.after.is_some())?.map_err(|_| Obstacle::Choices)?;
            if let (Some(node), Some(after)) = (node, step.after) {
                walk.expect(node, after)?;
            }
        }
        walk.end();
        Ok(walk)
    }

    fn expect(&self, node: NodeId, after: u128) -> Result<(), Obstacle> {
        if after == self.sim.node_fingerprint(node) { Ok(()) } else { Err(Obstacle::Choices) }
    }

    /// Notes what is still due at the end.
    fn end(&mut self) {
        for (index, local) in self.nodes.iter().enumerate() {
            for (from, wait) in local.timers.iter().map(|alarm| alarm.due).chain(local.sync) {
                self.times.pending.push((from, NodeId::new(index), wait));
            }
        }
    }

    /// Takes a step and returns the node whose handler ran. With `handles` unset, no handler runs.
    ///
    /// # Errors
    /// The outer error says that the step is impossible, and nothing has changed. The inner error is the panic of a handler.
    fn take(&mut self, event: &PathEvent, handles: bool) -> Result<Result<Option<NodeId>, String>, Obstacle> {
        match event {
            // A duplicated message is one that arrives twice later on.
            PathEvent::Duplicate => {}
            PathEvent::Lose(fingerprint) => {
                let is_it = |at: &usize| self.fingerprint(*at) == *fingerprint;
                let mut sent = (0..self.messages.len()).rev().filter(is_it);
                if let Some(at) = sent.find(|at| self.messages[*at].arrivals.is_empty()) {
                    self.messages[at].is_lost = true;
                }
            }
            PathEvent::Deliver(fingerprint) => {
                let equal = (0..self.messages.len()).filter(|at| self.fingerprint(*at) == *fingerprint);
                let message = equal.min_by_key(|at| self.messages[*at].arrivals.len());
                let message = message.ok_or(Obstacle::Choices)?;
                if self.messages[message].arrivals.len() == 2 {
                    return Err(Obstacle::Repetition);
                }
                return Ok(self.deliver(message, handles));
            }
            PathEvent::Fire(node, timer) => {
                let slot = self.slot_of(*node, *timer).ok_or(Obstacle::Choices)?;
                return Ok(self.fire(*node, slot, handles));
            }
            PathEvent::Sync(node) => {
                let (begun, wait) = self.nodes[node.index()].sync.take().ok_or(Obstacle::Choices)?;
                let now = self.times.add(Some(*node));
                self.times.exact.push((begun, now, wait));
                return Ok(self.handle(*node, now, Event::Synced(*node), handles));
            }
            PathEvent::Crash(node) => {
                let now = self.times.add(Some(*node));
                self.intervals.push((now, None, Fault::Crash(*node)));
                let local = &mut self.nodes[node.index()];
                let cancelled = local.timers.drain(..).map(|alarm| alarm.due).chain(local.sync.take());
                self.times.cancelled.extend(cancelled.map(|(from, wait)| (from, now, wait)));
                let effects = self.sim.rehearse_crash(*node);
                return Ok(effects.map(|effects| self.record(*node, now, effects)).map(|()| Some(*node)));
            }
            PathEvent::Restart(node) => {
                let now = self.times.add(Some(*node));
                self.end_fault(now, |fault| *fault == Fault::Crash(*node));
                return Ok(self.handle(*node, now, Event::Restart(*node), handles));
            }
            PathEvent::Partition(links) => {
                let now = self.times.add(None);
                self.intervals.push((now, None, Fault::Partition(links.clone())));
                self.change_network(Event::Partition(links.clone()))?;
            }
            PathEvent::Heal => {
                let now = self.times.add(None);
                self.end_fault(now, |fault| matches!(fault, Fault::Partition(_)));
                self.change_network(Event::Heal)?;
            }
        }
        Ok(Ok(None))
    }

    /// Delivers a message, given by its index. It is lost if its receiver is down.
    fn deliver(&mut self, message: usize, handles: bool) -> Result<Option<NodeId>, String> {
        let Address { from, to, .. } = self.messages[message].address;
        let now = self.times.add(Some(to));
        let sent = &mut self.messages[message];
        sent.arrivals.push(now);
        sent.is_lost = false;
        self.times.deliveries.push((sent.sent, now));
        if !self.sim.world().is_up(to) {
            return Ok(None);
        }
        let letter = self.sim.copy_letter(sent.letter);
        self.handle(to, now, Event::Message { from, to, letter }, handles)
    }

    /// Fires a timer that is set, given by its slot.
    fn fire(&mut self, node: NodeId, slot: usize, handles: bool) -> Result<Option<NodeId>, String> {
        let now = self.times.add(Some(node));
        let local = &mut self.nodes[node.index()];
        let place = local.timers.iter().position(|alarm| alarm.slot == slot).expect("the timer is set");
        let Alarm { at, due: (set, wait), .. } = local.timers.swap_remove(place);
        local.clock = local.clock.max(at);
        self.times.exact.push((set, now, wait));
        self.handle(node, now, Event::Fire { node, slot }, handles)
    }

    fn slot_of(&self, node: NodeId, timer: u128) -> Option<usize> {
        let mut slots = self.nodes[node.index()].timers.iter().map(|alarm| alarm.slot);
        slots.find(|slot| self.sim.world().timer(node, *slot).is_some_and(|it| it.fingerprint() == timer))
    }

    /// Returns the fingerprint of a message with its sender and receiver.
    fn fingerprint(&self, message: usize) -> u128 {
        let Sent { address: Address { from, to, .. }, letter, fingerprint, .. } = &self.messages[message];
        let compute = || envelope_fingerprint(from.index(), to.index(), self.sim.message(*letter));
        *fingerprint.get_or_init(compute)
    }

    /// Returns the kind of a message.
    pub(super) fn kind(&self, message: &Sent) -> String {
        kind_of(self.sim.message(message.letter))
    }

    fn end_fault(&mut self, now: usize, ends: impl Fn(&Fault) -> bool) {
        let mut intervals = self.intervals.iter_mut();
        if let Some((_, until, _)) = intervals.find(|(_, until, fault)| until.is_none() && ends(fault)) {
            *until = Some(now);
        }
    }

    fn change_network(&mut self, event: Event) -> Result<(), Obstacle> {
        self.sim.rehearse(NodeId::new(0), event).map(drop).map_err(|_| Obstacle::Choices)
    }

    fn handle(
        &mut self,
        node: NodeId,
        now: usize,
        event: Event,
        handles: bool,
    ) -> Result<Option<NodeId>, String> {
        if handles {
            self.apply(node, now, event)?;
        }
        Ok(handles.then_some(node))
    }

    fn apply(&mut self, node: NodeId, now: usize, event: Event) -> Result<(), String> {
        self.sim.turn_to(self.nodes[node.index()].clock);
        let effects = self.sim.rehearse(node, event)?;
        self.record(node, now, effects);
        Ok(())
    }

    /// Records the effects of a handler.
    fn record(&mut self, node: NodeId, now: usize, effects: Vec<Effect>) {
        for effect in effects {
            let Local { clock, timers, sync } = &mut self.nodes[node.index()];
            match effect {
                Effect::Send { to, letter } => {
                    let address = self.sim.rehearse_send(node, to);
                    if self.sim.world().connected(node, to) {
                        let (fingerprint, arrivals) = (OnceCell::new(), Vec::new());
                        let (sent, is_lost) = (now, false);
                        self.messages.push(Sent { address, letter, fingerprint, sent, arrivals, is_lost });
                    }
                }
                Effect::SetTimer { slot, after, .. } => {
                    let alarm = Alarm { slot, at: *clock + after, due: (now, Wait::Timer(after)) };
                    match timers.iter_mut().find(|other| other.slot == slot) {
                        Some(other) => {
                            let (from, wait) = std::mem::replace(other, alarm).due;
                            self.times.cancelled.push((from, now, wait));
                        }
                        None => timers.push(alarm),
                    }
                }
                Effect::CancelTimer { slot } => {
                    let cancelled = timers.extract_if(.., |alarm| alarm.slot == slot);
                    self.times.cancelled.extend(cancelled.map(|Alarm { due, .. }| (due.0, now, due.1)));
                }
                Effect::Sync { writes } if writes > 0 => {
                    *sync = Some((now, Wait::Sync(self.sim.draw_sync_latency(node))));
                }
                Effect::Sync { .. } | Effect::Other(_) => {}
            }
        }
    }
}

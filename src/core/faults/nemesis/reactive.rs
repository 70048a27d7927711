//! The nemesis of a random walk, which generates its faults right after events. It knows nothing of the protocol.
//!
//! - A **round** cuts off the busiest server in a minority, and releases the last one. It ends after some deliveries, so the next
//!   cut falls between the steps of a takeover.
//! - A **strike** restarts a server at once after a rare step, such as a vote, or when two successive majorities share it.
//! - A **slow disk** gives a server time to act on a write that is not durable. The server restarts just before that sync would end.
//!
//! All keep the limits of the nemesis: its kinds, their nodes, targets and durations, its end, and one fault of each kind at a time.

use super::kind::{FLAPS, Kind, MILLISECOND, SLOWEST_DISK, one_of};
use super::{Action, Group, Nemesis, Style, describe_target, magnitude};
use crate::base::node::NodeId;
use crate::base::random::Stream;
use crate::base::sorted::Set;
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::faults::fault::{DiskFault, Edit, Fault, FaultPlan, LinkFault};
use crate::network::links::Links;
use std::collections::BTreeSet;

/// Returns the node of a target.
type Find<'f> = &'f dyn Fn(&str) -> Option<NodeId>;

/// The handling of one event.
pub(crate) struct Step {
    pub(crate) node: NodeId,
    /// How often a node has handled this kind of event, and sent these kinds of message in reply.
    pub(crate) count: u64,
    /// The server whose message it has handled.
    pub(crate) sender: Option<NodeId>,
    /// The messages that it has sent to other servers.
    pub(crate) sent: u64,
    pub(crate) begins_sync: bool,
}

/// Times are nanoseconds.
#[derive(Default)]
struct Round {
    action: usize,
    faults: Vec<Fault>,
    /// The victim, and the nodes on its side. Their messages to each other are no steps of a takeover.
    minority: Set<NodeId>,
    deliveries_left: u64,
    earliest_end: u64,
    latest_end: u64,
}

pub(crate) struct Reactive<'n> {
    nemesis: &'n Nemesis,
    servers: &'n [NodeId],
    style: Style,
    stream: Stream<'n>,
    /// The indices of the actions of rounds and of strikes.
    of_rounds: Vec<usize>,
    of_strikes: Vec<usize>,
    /// For each action, when its next fault may begin.
    free: Vec<u64>,
    /// For each server, the messages that it has sent in this round.
    sent: Vec<u64>,
    round: Round,
    /// The servers that sync their disks.
    pub(crate) syncing: Vec<NodeId>,
    /// The latest server with a slow disk, and the time that this adds to a sync.
    slow_disk: Option<(NodeId, u64)>,
    /// The minority of the previous round.
    released: Set<NodeId>,
    /// The faults that it has begun, each with its time and the index of its action.
    begun: Vec<(Time, Fault, usize)>,
    /// The faults and repairs that the walk has yet to schedule.
    pub(crate) due: FaultPlan,
}

impl<'n> Reactive<'n> {
    pub(crate) fn new(
        nemesis: &'n Nemesis,
        servers: &'n [NodeId],
        mut style: Style,
        mut stream: Stream<'n>,
    ) -> Self {
        if style.round == 0 {
            style.end = style.end.min(style.length);
        }

        let count = nemesis.actions.len();
        let mut choose = |usual: [Kind; 2]| {
            let find = |kind| nemesis.actions.iter().position(|it| it.kind == kind);
            let mut chosen = Vec::from_iter(usual.into_iter().find_map(find));
            if style.is_mixed || chosen.is_empty() {
                chosen.extend([(); 2].map(|()| stream.below(count as u64) as usize));
            }
            chosen
        };

        let mut of_rounds = choose([Kind::Partitions, Kind::Isolations]);
        let of_strikes = choose([Kind::Crashes, Kind::Kills]);
        let silencing =
            Vec::from_iter((0..count).filter(|index| nemesis.actions[*index].silences_for_long()));
        if !silencing.is_empty() {
            of_rounds = silencing;
        }

        Reactive {
            of_rounds,
            of_strikes,
            nemesis,
            servers,
            style,
            stream,
            free: vec![0; count],
            sent: vec![0; servers.len()],
            round: Round { latest_end: style.end, ..Round::default() },
            syncing: Vec::new(),
            slow_disk: None,
            released: Set::new(),
            begun: Vec::new(),
            due: FaultPlan::default(),
        }
    }

    /// Returns when it must react even without an event.
    pub(crate) fn deadline(&self) -> Time {
        Time::from_nanoseconds(self.round.latest_end)
    }

    pub(crate) fn is_last_round(&self) -> bool {
        self.round.latest_end == self.style.end
    }

    /// Generates the faults that follow a step, or the deadline.
    pub(crate) fn react(&mut self, now: Time, step: Option<Step>, find: Find<'_>) {
        // The next whole microsecond, so that a case replays the step first.
        let at = ((now.as_nanoseconds() / 1_000 + 1) * 1_000).min(self.round.latest_end);
        if at >= self.style.end {
            return;
        }

        if self.style.has_slow_disks {
            self.slow_a_disk(at, find);
        }
        if let Some(Step { node, count, sender, sent, begins_sync }) = step {
            let Round { minority, deliveries_left, .. } = &mut self.round;
            if sender.is_some_and(|sender| !minority.contains(&sender) || !minority.contains(&node)) {
                *deliveries_left = deliveries_left.saturating_sub(1);
            }
            if let Ok(server) = self.servers.binary_search(&node) {
                self.sent[server] += sent;
            }

            // A vote gets as many strikes as all heartbeats.
            let timeouts = self.style.timeouts_until(at);
            // A target may be another node by the end of a sync.
            let may_wait = self.of_strikes.iter().all(|index| self.nemesis.actions[*index].target.is_none());
            if let Some((slow, delay)) = self.slow_disk
                && begins_sync
                && slow == node
                && may_wait
            {
                if self.stream.below(count) <= timeouts {
                    let later = self.stream.between(delay / 2, delay - 1_000) / 1_000 * 1_000;
                    self.strike(at + later, node, find);
                }
            } else if self.stream.chance(self.style.strikes) && self.stream.below(2 * count) <= timeouts {
                self.strike(at, node, find);
            }
        }

        let Round { deliveries_left, earliest_end, latest_end, .. } = self.round;
        if self.style.round > 0 && (deliveries_left == 0 && at >= earliest_end || at == latest_end) {
            if at >= self.style.length {
                self.style.end = at;
                self.round.latest_end = at;
                return;
            }
            // With few servers, the next cut would only prolong this one.
            let mut is_idle = self.servers.len() < 3 && !self.round.faults.is_empty();
            // Before a long fault, the system starts or recovers.
            if self.style.is_long {
                is_idle = !self.round.faults.is_empty() || self.round.earliest_end == 0;
            }
            let busiest = self.end_round(at);
            self.begin_round(at, busiest, is_idle, find);
            if self.style.strikes_overlap {
                self.strike_overlap(at, find);
            }
        }
    }

    /// Returns whether it may begin a fault of one of these kinds.
    pub(crate) fn may_use(&self, kinds: &BTreeSet<String>) -> bool {
        let is_used = |index: usize, action: &Action| {
            self.style.round > 0 && self.of_rounds.contains(&index)
                || self.of_strikes.contains(&index)
                || self.style.is_leaky && action.kind == Kind::Losses
                || self.style.has_slow_disks && action.kind == Kind::SlowDisks
        };
        let mut actions = self.nemesis.actions.iter().enumerate();
        actions.any(|(index, action)| is_used(index, action) && kinds.contains(&action.to_string()))
    }

    /// Returns the kinds and the targets of the faults that have had an effect, or that one of the `edits` stands for.
    pub(crate) fn effective(
        &self,
        has_touched: &dyn Fn(Time, &Fault) -> bool,
        edits: &[Edit],
    ) -> Vec<String> {
        let whole = nanoseconds_of(self.nemesis.until);
        let touched = Vec::from_iter(self.begun.iter().filter(|(at, fault, _)| has_touched(*at, fault)));

        let mut effective = Vec::new();
        for (index, action) in self.nemesis.actions.iter().enumerate() {
            let has_begun = |(_, fault, own): &&(Time, Fault, usize)| match fault {
                // A leaky round has this fault in place of its partition.
                Fault::Link { fault: LinkFault::TOTAL_LOSS, .. } => action.kind == Kind::Losses,
                _ => *own == index,
            };
            let has_edited = |Edit { address, change, .. }: &Edit| {
                action.permits_edit(address.from, address.to, change, whole, self.servers)
            };
            if touched.iter().any(has_begun) || action.target.is_none() && edits.iter().any(has_edited) {
                effective.push(action.to_string());
                effective.extend(action.target.as_deref().map(describe_target));
            }
        }
        effective
    }

    /// Repairs the faults of the round. Returns the server that has taken over in it.
    pub(crate) fn end_round(&mut self, at: u64) -> Option<NodeId> {
        let Round { action, faults, minority, .. } = std::mem::take(&mut self.round);
        self.repair(action, &faults, at);
        self.released = minority;

        let counts = self.servers.iter().zip(self.sent.iter_mut().map(std::mem::take));
        let ranked =
            counts.map(|(node, sent)| (!self.released.contains(node), sent, self.stream.next(), *node));
        Some(ranked.max()?.3)
    }

    fn begin_round(&mut self, at: u64, busiest: Option<NodeId>, is_idle: bool, find: Find<'_>) {
        let Style { timeout, end, round, is_mixed, is_long, .. } = self.style;
        let action = one_of(&self.of_rounds, &mut self.stream);
        let victim = if is_idle || is_mixed && self.stream.chance(50) { None } else { busiest };
        let faults = if is_idle { Vec::new() } else { self.begin(action, at, victim, find) };

        let minority = match faults.first().and_then(Fault::links) {
            Some(links) if self.cuts_off_minority(&self.nemesis.actions[action]) => {
                Set::from_iter(links.from.iter().copied())
            }
            _ => Set::from_iter(victim),
        };

        let (shortest, longest) = if faults.is_empty() { (0, u64::MAX) } else { self.durations(action) };
        let duration = if is_long && !faults.is_empty() {
            magnitude(&mut self.stream, shortest, longest)
        } else {
            self.stream.between(3 * timeout / 2, 9 * timeout / 2).clamp(shortest, longest)
        };
        let servers = self.servers.len().max(1) as u64;
        self.round = Round {
            action,
            faults,
            minority,
            deliveries_left: magnitude(&mut self.stream, servers, servers * round),
            earliest_end: at.saturating_add(if is_long { duration } else { shortest }),
            latest_end: at.saturating_add(duration).min(end),
        };
    }

    /// Returns the bounds on the duration of an action's faults. Of flapping, a walk has single cuts.
    fn durations(&self, index: usize) -> (u64, u64) {
        let action = &self.nemesis.actions[index];
        let (shortest, longest) = action.spans(nanoseconds_of(self.nemesis.until));
        let cuts = if action.kind == Kind::Flapping { FLAPS } else { 1 };
        (shortest.div_ceil(cuts), longest.div_ceil(cuts))
    }

    /// Slows the disk of some server for a few timeouts, unless one is slow already.
    fn slow_a_disk(&mut self, at: u64, find: Find<'_>) {
        let Some(index) = self.nemesis.actions.iter().position(|it| it.kind == Kind::SlowDisks) else {
            return;
        };
        if at < self.free[index] || self.syncing.is_empty() {
            return;
        }

        let victim = one_of(&self.syncing, &mut self.stream);
        let timeout = self.style.timeout;
        let delay =
            magnitude(&mut self.stream, timeout / 4 + 1, 2 * timeout).clamp(MILLISECOND, SLOWEST_DISK);
        let mut faults = self.choose(index, at, Some(victim), find);
        let [Fault::Disk { node, fault }] = &mut faults[..] else { return };
        *fault = DiskFault::Slow(Duration::from_nanos(delay));
        self.slow_disk = Some((*node, delay));

        let (shortest, longest) = self.durations(index);
        self.add(index, at, &faults);
        self.repair(index, &faults, at.saturating_add((2 * timeout).clamp(shortest, longest)));
    }

    /// Strikes a server that is in the majority of this round and of the previous one. The released servers depend on its memory.
    fn strike_overlap(&mut self, at: u64, find: Find<'_>) {
        let is_in_both =
            |node: &&NodeId| !self.released.contains(node) && !self.round.minority.contains(node);
        if let Some(node) = self.servers.iter().find(is_in_both) {
            self.strike(at, *node, find);
        }
    }

    fn strike(&mut self, at: u64, node: NodeId, find: Find<'_>) {
        let index = one_of(&self.of_strikes, &mut self.stream);
        let action = &self.nemesis.actions[index];
        if !self.style.is_mixed && !action.nodes(self.servers).contains(&node) {
            return;
        }

        let is_restart = matches!(action.kind, Kind::Crashes | Kind::Kills);
        let is_instant = is_restart && self.stream.chance(if self.style.is_mixed { 50 } else { 90 });
        let duration = if is_instant { 0 } else { self.stream.below(2 * self.style.timeout) };
        let (shortest, longest) = self.durations(index);

        let faults = self.begin(index, at, Some(node), find);
        self.repair(index, &faults, at.saturating_add(duration.clamp(shortest, longest)));
    }

    /// Begins the faults of an action, at `victim` if the action allows that. Returns none if it is not free.
    fn begin(&mut self, index: usize, at: u64, victim: Option<NodeId>, find: Find<'_>) -> Vec<Fault> {
        let faults = self.choose(index, at, victim, find);
        self.add(index, at, &faults);
        faults
    }

    fn choose(&mut self, index: usize, at: u64, victim: Option<NodeId>, find: Find<'_>) -> Vec<Fault> {
        let action = &self.nemesis.actions[index];
        let nodes = action.nodes(self.servers);
        let victim = action.target.as_deref().map_or(victim.filter(|it| nodes.contains(it)), find);
        let fits = at.saturating_add(self.durations(index).0) <= self.style.end;
        if at < self.free[index] || !fits || nodes.is_empty() || action.target.is_some() && victim.is_none() {
            return Vec::new();
        }

        self.draw(action, victim)
    }

    fn add(&mut self, index: usize, at: u64, faults: &[Fault]) {
        for fault in faults {
            self.due.add(Time::from_nanoseconds(at), fault.normalized());
            self.begun.push((Time::from_nanoseconds(at), fault.normalized(), index));
            self.free[index] = u64::MAX;
        }
    }

    fn draw(&mut self, action: &Action, victim: Option<NodeId>) -> Vec<Fault> {
        let nodes = action.nodes(self.servers);
        let is_crash_of_all = action.kind == Kind::Crashes && action.group == Group::All;
        if is_crash_of_all && self.nemesis.may_cut_power && action.target.is_none() && self.stream.chance(8) {
            return nodes.iter().copied().map(Fault::Crash).collect();
        }

        let faults = action.faults(&mut self.stream, self.servers);
        let (Some(first), Some(victim)) = (faults.first(), victim) else { return faults };
        if self.cuts_off_minority(action)
            && let Some(cut) = self.cut_off(victim, nodes)
        {
            return vec![cut];
        }
        faults.iter().map(|fault| fault.swapped(first.nodes()[0], victim)).collect()
    }

    fn cuts_off_minority(&self, action: &Action) -> bool {
        action.kind == Kind::Partitions && !self.style.is_mixed
    }

    /// Puts `victim` into a minority of the servers among `nodes`, with half of the clients. Returns `None` if no node is left.
    fn cut_off(&mut self, victim: NodeId, nodes: &[NodeId]) -> Option<Fault> {
        let is_client = |node: &NodeId| self.servers.binary_search(node).is_err();
        let mut servers =
            Vec::from_iter(Set::from_iter(nodes.iter().copied().filter(|node| !is_client(node))));

        // Mostly the largest minority: one server that errs then gives it a quorum.
        let size = if self.stream.chance(75) { servers.len().saturating_sub(1) / 2 } else { 1 };

        // The released servers stay together, so successive majorities overlap as little as possible.
        servers.retain(|node| !self.released.contains(node));
        let mut minority = Set::from_iter([victim]);
        while minority.len() < size.min(servers.len()) {
            minority.insert(one_of(&servers, &mut self.stream));
        }

        let (from, to): (_, Vec<_>) = nodes
            .iter()
            .partition(|node| minority.contains(*node) || is_client(node) && self.stream.chance(50));
        if to.is_empty() {
            return None;
        }

        let links = Links::between(from, to);
        let loss = Fault::Link { links: links.clone(), fault: LinkFault::TOTAL_LOSS };
        let permits =
            |it: &Action| it.target.is_none() && it.lasting.is_none() && it.permits(&loss, self.servers);
        let is_leaky = self.style.is_leaky && self.nemesis.actions.iter().any(permits);
        Some(if is_leaky { loss } else { Fault::Partition(links) })
    }

    fn repair(&mut self, index: usize, faults: &[Fault], at: u64) {
        let at = at.min(self.style.end);
        for fault in faults {
            if let Some(repair) = fault.normalized().repair() {
                self.due.add(Time::from_nanoseconds(at), repair);
            }
            self.free[index] = at + self.nemesis.actions[index].min_pause(nanoseconds_of(self.nemesis.until));
        }
    }
}

//! The search for a smaller case.
//!
//! Candidates are tried in a fixed order. Several run in parallel, and the first in order that fails is kept,
//! so the result does not depend on the number of threads. Only an interrupt depends on time.

use super::candidates::{
    in_whole_seconds, median_delay, merged, round, shifted, smaller_links, subset_count, subsets, with_items,
    without, without_node, without_operations, without_operations_and_messages,
};
use super::retime::retimed;
use super::{Mode, Options, Ran, Shrunk, Size, Subject};
use crate::base::node::NodeId;
use crate::base::sorted::{LargeSet, Map, Set};
use crate::base::time::{Time, nanoseconds_of};
use crate::faults::fault::{Change, Edit};
use crate::network::Address;
use crate::properties::property::Phase;
use crate::run::case::{Base, Case, Failure, FaultInterval};
use crate::run::heard::Heard;
use std::ops::Range;
use std::panic::resume_unwind;
use std::thread;
use std::time::Duration;

/// The search goes on from a case with no more faults and edits than this, and tries no other start.
const GOOD_ENOUGH: usize = 2;
/// Do not list every delay as an edit if there is already a case this small.
const FEW_ITEMS: usize = 5;
/// The number of attempts, from different starts or in different orders. The smallest result counts.
const MAX_STARTS: usize = 6;
/// Cases with more faults than this are not merged.
const MAX_MERGED: usize = 8;
/// The number of subsets to try, the smallest first.
const MAX_SUBSETS: usize = 5_000;
/// Subsets of all original items are tried only if more items than this are left.
const MAX_SIMPLE: usize = 3;
/// The maximum number of rounds of removing, merging and simplifying.
const MAX_ROUNDS: usize = 5;
/// Cases with at most this many edits are remembered, so as not to be tried twice.
const MAX_REMEMBERED: usize = 50;

struct Minimizer<'a> {
    subject: &'a Subject<'a>,
    target: &'a Failure,
    options: Options,
    interrupted: &'a (dyn Fn() -> bool + Sync),
    runs: u64,
    stopped: bool,
    order: RemovalOrder,
    /// How candidates are run.
    mode: Mode,
    best: Case,
    /// The [last times](Case::last_times) of the original run. With later ones, a correct system may have no time to recover.
    latest: Option<[Option<Time>; 2]>,
    /// Cases that do not fail in the same way.
    rejected: LargeSet<String>,
}

/// Which end of a list is removed first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RemovalOrder {
    Back,
    Front,
}

/// Shrinks `case`. Returns `None` if it does not fail.
pub(crate) fn shrink(
    subject: &Subject<'_>,
    case: &Case,
    options: Options,
    interrupted: &(dyn Fn() -> bool + Sync),
) -> Option<Shrunk> {
    let Ran { failure, heard, .. } = subject.spend(case, Mode::Listening);
    let target = failure?;
    let mut search = Minimizer {
        subject,
        target: &target,
        options,
        interrupted,
        runs: 1,
        stopped: false,
        order: RemovalOrder::Back,
        mode: Mode::Full,
        best: case.clone(),
        latest: None,
        rejected: LargeSet::new(),
    };

    let explicit = search.explicit_case(&heard);
    if subject.needs_recovery {
        let [last_fault, last_heard] = explicit.last_times();
        let [_, last_listed] = case.last_times();
        search.latest = Some([last_fault, last_heard.max(last_listed)]);
    }

    let (starts, with_delays) = starts(case, &explicit, &heard, subject.phase);
    let found = search.smallest_of(&starts, &with_delays, &heard);
    let (found, is_minimal) = found.unwrap_or_else(|| (case.clone(), false));

    let last_run = subject.spend(&found, Mode::Listening);
    let faults = found.faults.len() + search.count_needed_absent(&found, &last_run.heard);
    let after = Size { faults, edits: found.edits.len(), ..size(&last_run.heard, &found) };
    let edits = case.edits.len() + new_edits(case, &heard.unusual).len();
    let before = Size { faults: explicit.faults.len(), edits, ..size(&heard, case) };
    let failure = last_run.failure.unwrap_or_else(|| target.clone());
    Some(Shrunk { case: found, failure, before, after, runs: search.runs, is_minimal })
}

/// Returns the cases to start from, the simplest first and the original last, and one that lists every delay.
fn starts(case: &Case, explicit: &Case, heard: &Heard, phase: Option<Phase>) -> (Vec<Case>, Case) {
    let edits = [case.edits.clone(), new_edits(case, &heard.unusual)].concat();
    let over = |base| Case { base, edits: edits.clone(), ..explicit.clone() };
    let over_constant = |delay| over(Base::Constant(Duration::from_nanos(delay)));
    let usual = median_delay(&heard.delays);

    let mut starts = Vec::new();
    if case.base == Base::Drawn {
        let mut delays = round(usual);
        delays.extend([usual, 1_000_000, 5_000_000, 10_000_000, 20_000_000]);
        // A slower network can stall a correct system, too.
        delays.retain(|delay| phase.is_none() || *delay <= usual);
        starts.extend(delays.into_iter().map(over_constant));
    } else {
        starts.push(explicit.clone());
    }
    starts.extend([over(Base::Lossless), explicit.clone(), case.clone()]);

    let mut with_delays = over_constant(usual);
    with_delays.edits.extend(new_edits(case, &heard.delays));
    (starts, with_delays)
}

/// Returns those `edits` whose messages have none in the case.
fn new_edits(case: &Case, edits: &[Edit]) -> Vec<Edit> {
    let known: Set<Address> = case.edits.iter().map(|edit| edit.address).collect();
    edits.iter().filter(|edit| !known.contains(&edit.address)).cloned().collect()
}

fn size(heard: &Heard, case: &Case) -> Size {
    let present = |nodes: &[NodeId]| nodes.iter().filter(|node| !case.absent.contains(node)).count();
    Size {
        operations: heard.operations.values().map(Vec::len).sum(),
        clients: present(&heard.clients),
        nodes: present(&heard.nodes),
        ..Size::default()
    }
}

impl Minimizer<'_> {
    /// Returns the best case with its operations listed, and without the faults that follow its violation.
    fn explicit_case(&mut self, heard: &Heard) -> Case {
        let operations = match self.subject.phase {
            None | Some(Phase::Drain) => self.operations(heard),
            // Clients must go on after the end of the run, which a list would prevent.
            Some(_) => self.best.operations.clone(),
        };

        let mut explicit = self.best.clone();
        explicit.faults.retain(|interval| interval.at <= self.target.time || self.subject.is_eventual);
        // A client that the case has silenced is not heard, and must stay silent.
        explicit.operations.retain(|_, list| list.is_empty());
        explicit.operations.extend(operations);
        explicit
    }

    /// Counts the absent nodes, other than clients, on whose absence the failure depends.
    fn count_needed_absent(&mut self, case: &Case, heard: &Heard) -> usize {
        let mut count = 0;
        for node in case.absent.iter().filter(|node| !heard.clients.contains(node)) {
            let absent = case.absent.iter().copied().filter(|other| other != node).collect();
            count += usize::from(!self.fails(&Case { absent, ..case.clone() }, Mode::Full));
        }
        count
    }

    /// Minimizes several starts and returns the smallest result, and whether it is minimal. The first items
    /// that are removed decide what can be removed later, so each start can lead to another result. The start
    /// with an edit for every delay comes last, since it has the most items.
    fn smallest_of(&mut self, starts: &[Case], with_delays: &Case, heard: &Heard) -> Option<(Case, bool)> {
        let mut found: Vec<(Case, bool)> = Vec::new();
        let size = |case: &Case| {
            let operations: usize = case.operations.values().map(Vec::len).sum();
            (case.items(), !matches!(case.base, Base::Constant(_)), operations)
        };
        'all: for order in [RemovalOrder::Back, RemovalOrder::Front] {
            self.order = order;
            for start in starts.iter().chain([with_delays]) {
                let smallest = found.iter().map(|(case, _)| case.items()).min().unwrap_or(usize::MAX);
                if smallest <= GOOD_ENOUGH || found.len() == MAX_STARTS || self.stopped {
                    break 'all;
                }
                let is_last_resort = start == with_delays || start.base == Base::Drawn;
                if is_last_resort && smallest <= FEW_ITEMS {
                    continue;
                }
                if self.try_start(start) {
                    if found.is_empty() {
                        self.confirmed(&|search| search.retime(starts[0].base));
                    }
                    self.minimize(starts, heard);
                    found.push((self.best.clone(), !self.stopped));
                }
            }
        }
        let (smallest, mut is_minimal) = found.into_iter().min_by_key(|(case, _)| size(case))?;
        self.best = smallest;
        loop {
            let before = self.best.clone();
            self.confirmed(&|search| search.try_subsets(starts));
            if self.best == before {
                return Some((before, is_minimal));
            }
            self.minimize(starts, heard);
            is_minimal = !self.stopped;
        }
    }

    /// Goes on from `start` if it fails. If its quick run also fails, so will most candidates that fail.
    fn try_start(&mut self, start: &Case) -> bool {
        let mode = std::mem::replace(&mut self.mode, Mode::Full);
        if self.try_batch(&[start]).is_none() {
            self.mode = mode;
            return false;
        }
        if self.subject.waits && !self.is_stopped() && self.fails(start, Mode::Quick) {
            self.mode = Mode::Quick;
        }
        true
    }

    /// Takes a step, and confirms its result in a full run. If quick runs have misled it, retries with full
    /// ones.
    fn confirmed(&mut self, step: &dyn Fn(&mut Self)) {
        let before = self.best.clone();
        step(self);
        if self.mode == Mode::Quick && self.best != before && !self.fails(&self.best.clone(), Mode::Full) {
            self.best = before;
            self.mode = Mode::Full;
            self.rejected = LargeSet::new();
            step(self);
        }
    }

    fn fails(&mut self, case: &Case, mode: Mode) -> bool {
        self.runs += 1;
        self.subject.spend(case, mode).failure.is_some_and(|failure| failure.is_like(self.target))
    }

    fn listen(&mut self, case: &Case) -> Heard {
        self.runs += 1;
        self.subject.spend(case, Mode::Listening).heard
    }

    fn is_stopped(&mut self) -> bool {
        self.stopped |= self.runs >= self.options.runs || (self.interrupted)();
        self.stopped
    }

    /// Tries small subsets of the faults and edits. Where a failure is close to random, such as a duel of
    /// proposers, removing items one by one gets stuck, while a few other items may suffice. The subsets come
    /// from the best case, and from the two simplest starts with random delays.
    fn try_subsets(&mut self, starts: &[Case]) {
        let best = self.best.clone();
        let mut sources = vec![&best];
        if best.items() > MAX_SIMPLE {
            let drawn = starts.iter().filter(|start| !matches!(start.base, Base::Constant(_)));
            sources.extend(drawn.take(2));
        }
        for from in sources {
            let mut left = MAX_SUBSETS;
            let mut few = Vec::new();
            for size in 1..best.items() {
                let Some(rest) = left.checked_sub(subset_count(from.items(), size)) else { break };
                left = rest;
                few.extend(subsets(from.items(), size));
            }
            for chunk in few.chunks(self.options.threads.max(1)) {
                let candidates: Vec<Case> = chunk.iter().map(|places| with_items(from, places)).collect();
                if self.try_any(&candidates) || self.stopped {
                    return;
                }
            }
        }
    }

    /// Returns the operations of clients that obey the list of operations in a case.
    fn operations(&mut self, heard: &Heard) -> Map<NodeId, Vec<(u64, Time)>> {
        let mut none = heard.operations.clone();
        none.values_mut().for_each(Vec::clear);
        let idle = self.listen(&Case { operations: none, ..self.best.clone() });
        let mut operations = heard.operations.clone();
        for client in idle.operations.keys() {
            operations.remove(client);
        }
        // A server that makes calls for its clients is idle with them, and obeys no list.
        let mut clients = operations.clone();
        clients.retain(|node, _| heard.clients.contains(node));
        if !clients.is_empty() && clients.len() < operations.len() {
            clients.values_mut().for_each(Vec::clear);
            let busy = self.listen(&Case { operations: clients, ..self.best.clone() });
            operations.retain(|node, _| heard.clients.contains(node) || busy.operations.contains_key(node));
        }
        operations
    }

    /// Tries cases in order and keeps the first that fails in the same way.
    fn try_any(&mut self, candidates: &[Case]) -> bool {
        let fresh: Vec<&Case> = candidates.iter().filter(|case| !self.is_rejected(case)).collect();
        fresh.chunks(self.options.threads.max(1)).any(|batch| self.try_batch(batch).is_some())
    }

    fn shortens_recovery(&self, case: &Case) -> bool {
        self.latest.is_some_and(|latest| case.last_times().iter().zip(&latest).any(|(new, old)| new > old))
    }

    fn is_rejected(&self, case: &Case) -> bool {
        case.edits.len() <= MAX_REMEMBERED && self.rejected.contains(&case.to_string())
    }

    /// Runs a few cases in parallel. Keeps the first that fails in the same way and returns its index.
    fn try_batch(&mut self, batch: &[&Case]) -> Option<usize> {
        if self.is_stopped() || batch.is_empty() {
            return None;
        }
        let run = |case: &Case| match self.shortens_recovery(case) {
            true => Ran::default(),
            false => (self.subject.run)(case, self.mode).only_if(|found| found.is_like(self.target)),
        };
        let results: Vec<Ran> = thread::scope(|scope| {
            let others = Vec::from_iter(batch[1..].iter().map(|case| scope.spawn(|| run(case))));
            let joined =
                others.into_iter().map(|run| run.join().unwrap_or_else(|panic| resume_unwind(panic)));
            std::iter::once(run(batch[0])).chain(joined).collect()
        });

        // Only the cases that a single thread would have run count.
        for (place, (case, ran)) in batch.iter().zip(results).enumerate() {
            if place > 0 && self.is_stopped() {
                break;
            }
            self.runs += 1;
            self.subject.budget.spend(ran.events);
            if let Some(failure) = ran.failure {
                self.best = (*case).clone();
                self.subject.budget.reward(case);
                self.subject.expect(&failure);
                return Some(place);
            }
            if case.edits.len() <= MAX_REMEMBERED {
                self.rejected.insert(case.to_string());
            }
        }
        None
    }

    /// Removes as much as possible from a list: first large pieces, then single items.
    fn reduce(
        &mut self,
        order: RemovalOrder,
        count: fn(&Case) -> usize,
        without: fn(&Case, Range<usize>) -> Case,
    ) {
        let mut length = count(&self.best);
        while length > 0 {
            let mut left = 0..count(&self.best);
            while !left.is_empty() && !self.stopped {
                let mut pieces = Vec::new();
                let mut rest = left.clone();
                while !rest.is_empty() && pieces.len() < self.options.threads.max(1) {
                    let piece = match order {
                        RemovalOrder::Back => rest.end.saturating_sub(length).max(rest.start)..rest.end,
                        RemovalOrder::Front => rest.start..(rest.start + length).min(rest.end),
                    };
                    rest = match order {
                        RemovalOrder::Back => rest.start..piece.start,
                        RemovalOrder::Front => piece.end..rest.end,
                    };
                    let case = without(&self.best, piece.clone());
                    if !self.is_rejected(&case) {
                        pieces.push((piece, case));
                    }
                }
                let cases: Vec<&Case> = pieces.iter().map(|(_, case)| case).collect();
                left = match (self.try_batch(&cases).map(|place| pieces[place].0.clone()), order) {
                    (None, _) => rest,
                    (Some(piece), RemovalOrder::Back) => left.start..piece.start,
                    // The items after the piece have moved to its place.
                    (Some(piece), RemovalOrder::Front) => piece.start..left.end - piece.len(),
                };
            }
            length /= 2;
        }
    }

    /// Removes and simplifies until nothing changes.
    fn minimize(&mut self, starts: &[Case], heard: &Heard) {
        // Shifting all times can make round ones uneven, so this might not end without a limit.
        for _ in 0..MAX_ROUNDS {
            let before = self.best.clone();
            self.confirmed(&Self::remove_items_repeatedly);
            self.confirmed(&|search| {
                search.merge(heard);
                search.simplify_network(starts);
                search.simplify();
            });
            if self.best == before || self.stopped {
                break;
            }
        }
        self.confirmed(&Self::remove_items_repeatedly);
        self.remove_nodes(heard);
        // Further candidates may come from the original case again.
        self.subject.expect(self.target);
    }

    fn remove_items_repeatedly(&mut self) {
        loop {
            let before = self.best.clone();
            self.remove_items();
            if self.best == before || self.stopped {
                return;
            }
        }
    }

    /// Tries a few operations with the faults moved to them, over the `simplest` network and over the current one.
    fn retime(&mut self, simplest: Base) {
        self.remove_faults();
        let mut bases = vec![simplest, self.best.base];
        bases.dedup();
        let candidates = retimed(&self.best.clone(), &bases, &mut |case| {
            if self.is_stopped() { Heard::default() } else { self.listen(case) }
        });
        self.try_any(&candidates);
    }

    fn remove_faults(&mut self) {
        // The last faults are the likeliest causes, so beginning with the others saves runs.
        let order = match self.order {
            RemovalOrder::Back if self.subject.is_costly() => RemovalOrder::Front,
            RemovalOrder::Front if self.subject.is_costly() => RemovalOrder::Back,
            order => order,
        };
        let fewer = |case: &Case, range| Case { faults: without(&case.faults, range), ..case.clone() };
        self.reduce(order, |case| case.faults.len(), fewer);
    }

    fn remove_items(&mut self) {
        self.remove_faults();
        let fewer = |case: &Case, range| Case { edits: without(&case.edits, range), ..case.clone() };
        self.reduce(self.order, |case| case.edits.len(), fewer);
        let count = |case: &Case| case.operations.values().map(Vec::len).sum();
        self.reduce(self.order, count, without_operations);
        // Fewer operations send fewer messages, which changes the numbers of later messages and thus of their edits.
        if !self.best.edits.is_empty() {
            self.reduce(self.order, count, without_operations_and_messages);
        }
    }

    /// Removes nodes. This comes last, so that the other items do not depend on a missing node. Eventual
    /// properties are skipped: without some of its nodes, any system may fail to make progress.
    fn remove_nodes(&mut self, heard: &Heard) {
        if self.subject.is_eventual {
            return;
        }

        // The program that violates the property must stay. The run that names it comes from the memo, if there is one.
        let mut culprit = None;
        if self.subject.is_costly() && !self.is_stopped() {
            self.runs += 1;
            let ran = self.subject.spend(&self.best, Mode::Listening);
            culprit = ran.failure.and_then(|failure| failure.origin.culprit);
        }

        for &node in heard.clients.iter().chain(&heard.nodes) {
            if !self.best.absent.contains(&node) && culprit != Some(node) {
                let candidate = without_node(&self.best, node);
                self.try_any(&[candidate]);
            }
        }
    }

    /// Replaces two faults by one, as long as possible. Removing single faults cannot find this.
    fn merge(&mut self, heard: &Heard) {
        let stays = !self.subject.is_eventual;
        'again: while self.best.faults.len() <= MAX_MERGED && !self.stopped {
            let best = self.best.clone();
            for one in 0..best.faults.len() {
                for other in one + 1..best.faults.len() {
                    if self.try_any(&merged(&best, one, other, &heard.nodes, stays, self.subject.permits)) {
                        continue 'again;
                    }
                }
            }
            return;
        }
    }

    /// Tries the networks of the starts that are simpler than its own. A smaller case often needs less of the original delays.
    fn simplify_network(&mut self, starts: &[Case]) {
        if matches!(self.best.base, Base::Constant(_)) {
            return;
        }
        let simpler = starts.iter().map(|start| start.base).take_while(|base| *base != self.best.base);
        let candidates = Vec::from_iter(simpler.map(|base| Case { base, ..self.best.clone() }));
        self.try_any(&candidates);
    }

    /// Moves everything to earlier times, for programs also to whole seconds, and renumbers operations from one.
    fn shift_earlier(&mut self) {
        // Fractions of a second mostly hit programs while they start, or are rounded away again.
        let starts: &[u64] =
            if self.subject.is_costly() { &[0, 1_000, 2_000] } else { &[0, 100, 200, 500, 1_000, 2_000] };

        // If this succeeds, it saves a run for each time.
        if self.subject.is_costly()
            && let Some(rounded) = in_whole_seconds(&self.best)
        {
            self.try_any(&[shifted(&rounded, starts), vec![rounded]].concat());
        }
        self.try_any(&shifted(&self.best, starts));

        for client in self.best.operations.keys().copied().collect::<Vec<_>>() {
            let mut case = self.best.clone();
            case.operations.entry(client).and_modify(|list| {
                list.iter_mut().zip(1..).for_each(|((number, _), place)| *number = place);
            });
            if case != self.best {
                self.try_any(&[case]);
            }
        }
    }

    /// Tries smaller partitions, faults without repair, and round times and delays.
    fn simplify(&mut self) {
        let in_order = self.best.clone().in_order();
        if in_order != self.best {
            self.try_any(&[in_order]);
        }
        self.shift_earlier();
        for place in 0..self.best.faults.len() {
            if !self.subject.is_eventual && self.best.faults[place].until.is_some() {
                let mut case = self.best.clone();
                case.faults[place].until = None;
                self.try_any(&[case]);
            }
            while let Some(links) = self.best.faults[place].fault.links() {
                let mut candidates = Vec::new();
                for links in smaller_links(links) {
                    let mut case = self.best.clone();
                    *case.faults[place].fault.links_mut().expect("the fault has links") = links;
                    candidates.push(case);
                }
                if !self.try_any(&candidates) {
                    break;
                }
            }
            let FaultInterval { at, until, .. } = self.best.faults[place];
            let end = until.map_or(u64::MAX, Time::as_nanoseconds);
            self.round_value(at.as_nanoseconds(), 0..end, &|case, at| {
                case.faults[place].at = Time::from_nanoseconds(at);
            });
            if until.is_some() {
                let begin = self.best.faults[place].at.as_nanoseconds();
                self.round_value(end, begin + 1..u64::MAX, &|case, until| {
                    case.faults[place].until = Some(Time::from_nanoseconds(until));
                });
            }
        }
        for place in 0..self.best.edits.len() {
            if let Change::Delay(span) | Change::Duplicate(span) = self.best.edits[place].change {
                self.round_value(nanoseconds_of(span), 0..u64::MAX, &|case, span| {
                    if let Change::Delay(old) | Change::Duplicate(old) = &mut case.edits[place].change {
                        *old = Duration::from_nanos(span);
                    }
                });
            }
        }
        for (client, list) in self.best.operations.clone() {
            for (place, (_, at)) in list.iter().enumerate() {
                self.round_value(at.as_nanoseconds(), 0..u64::MAX, &|case, at| {
                    let at = Time::from_nanoseconds(at);
                    case.operations.entry(client).and_modify(|list| list[place].1 = at);
                });
            }
        }
    }

    /// Tries rounder values for `number` within a range, the roundest first.
    fn round_value(&mut self, number: u64, within: Range<u64>, change: &dyn Fn(&mut Case, u64)) {
        let mut candidates = Vec::new();
        for rounder in round(number) {
            if within.contains(&rounder) {
                let mut case = self.best.clone();
                change(&mut case, rounder);
                candidates.push(case);
            }
        }
        self.try_any(&candidates);
    }
}

//! Breadth-first search on several threads.
//!
//! The states of one depth are expanded in batches, and each thread expands a share of the batch. A state whose steps
//! are not in the catalogue yet is set aside: the main thread adds them, and the state is expanded in the next round.
//! Of equal new states the one with the first origin is kept, so the result does not depend on the number of threads.

use super::catalogue::Missing;
use super::checker::{Checker, NewStates, StateViolation};
use super::choices::FEW_OUTCOMES;
use super::level::{DepthLevel, States, StepOrigin, path_to};
use super::outcome::{PathEnd, Violated};
use super::path::counterexample;
use super::pool::ThreadPool;
use super::reduction::{self, NodeSet};
use super::successors::{Initial, StateSpace, StepKind, Successor};
use super::symmetry::Orbits;
use super::table::{SHARDS, Table};
use super::worker::{Worker, insert_all, shards_per_thread};
use super::{Bound, Budgets, Counterexample, Exploration, Explored, Progress, Rules, Verdict};
use crate::base::caught::Limit;
use crate::properties::property::When;
use crate::simulation::SearchStart;
use std::ops::Range;
use std::sync::Arc;

/// The number of states that are expanded before new states are merged. Tests use small batches to have several per
/// level.
const BATCH: usize = if cfg!(test) { 1 << 9 } else { 1 << 13 };
/// Batches shrink in proportion if states have more steps than this, as they do if a client chooses among a thousand keys. Bounds are
/// checked only between batches.
const USUAL_STEPS: usize = 64;
/// Smaller levels are expanded sequentially.
const SMALL: usize = if cfg!(test) { 1 << 6 } else { 1 << 11 };

pub(super) struct StateSearch<'s> {
    pub(super) options: &'s Exploration<'s>,
    pub(super) space: Arc<StateSpace<'s>>,
    pub(super) table: Table,
    /// The origin of each state. The first number is that of the predecessor, or `u32::MAX` for an initial state.
    pub(super) parents: Vec<StepOrigin>,
    pub(super) generated: usize,
    reached: Vec<bool>,
    /// One for each thread.
    pub(super) workers: Vec<Worker<'s>>,
    /// The most memory that was in use.
    pub(super) bytes: usize,
    /// The known receivers of each node's messages, if the search uses partial-order reduction.
    receivers: Option<Vec<NodeSet>>,
}

/// The result of expanding some states of a level.
#[derive(Default)]
struct Batch {
    new: Vec<NewStates>,
    generated: usize,
    violation: Option<StateViolation>,
}

/// Why a search ends early.
enum EarlyEnd {
    Violation(StateViolation),
    Bound(Bound),
    /// A node sent to a new receiver, so the reduction may have left out too much.
    Restart,
}

impl<'s> StateSearch<'s> {
    #[track_caller]
    pub(super) fn new(options: &'s Exploration<'s>) -> Self {
        let SearchStart { world, mail, .. } = options.start.search_start();
        let worker = |_| {
            let orbits = options.symmetry.as_ref().and_then(|symmetry| Orbits::new(symmetry, world));
            Worker::new(Checker::new(world, &options.properties), orbits)
        };
        let (histories, properties) = (&options.history_properties, &options.properties);
        let rules = Rules { most_outcomes: options.max_states.max(FEW_OUTCOMES), ..options.rules.clone() };
        let mut space = StateSpace::new(world, mail, rules, histories, properties);
        space.label = options.start.detail.label;
        StateSearch {
            options,
            space: Arc::new(space),
            table: Table::new(),
            parents: Vec::new(),
            generated: 0,
            reached: vec![false; options.properties.len()],
            workers: (0..options.threads.max(1)).map(worker).collect(),
            bytes: 0,
            receivers: None,
        }
    }

    /// Returns the initial states. The error is the panic of a handler.
    #[track_caller]
    pub(super) fn initial(&mut self) -> Result<Vec<Initial>, Box<Violated>> {
        let SearchStart { in_flight, has_started, .. } = self.options.start.search_start();
        self.space_mut().initial(in_flight, has_started)
    }

    #[track_caller]
    pub(super) fn run(mut self) -> Explored {
        let mut initial = match self.initial() {
            Ok(initial) => initial,
            Err(panic) => return self.explored(0, Verdict::Violated(Counterexample::new(*panic)), None),
        };
        for state in &mut initial {
            self.workers[0].checker.remember_start(&self.space, state);
        }
        std::thread::scope(|scope| self.breadth_first(&initial, &mut ThreadPool::new(scope)))
    }

    fn breadth_first<'scope>(mut self, initial: &[Initial], pool: &mut ThreadPool<'scope, '_>) -> Explored
    where
        's: 'scope,
    {
        self.check_symmetry(initial);
        let reduces = self.options.reduces && reduction::applies(&self.space.rules, self.space.nodes);
        self.receivers = reduces.then(|| self.space.catalogue.receivers.clone());
        self.generated = initial.len();
        let mut states = States::default();
        for (index, (state, fingerprint)) in initial.iter().enumerate() {
            let orbits = &mut self.workers[0].orbits;
            let key = orbits.as_mut().map_or(*fingerprint, |orbits| orbits.key(&self.space, state));
            if self.table.insert(key) {
                states.words.extend(state);
                states.finish(*fingerprint);
                self.parents.push((u32::MAX, index as u32));
                if let Some(violated) = self.check(state) {
                    let path = counterexample(&self.space, &initial[index], [], None, violated);
                    return self.explored(1, Verdict::Violated(path), None);
                }
            }
        }
        if self.parents.len() > self.options.max_states {
            return self.explored(1, Verdict::Unknown, Some(Bound::States));
        }
        let (mut level, mut depth) = (DepthLevel::default(), 0);
        level.append(states, self.parents.len());
        let mut steps_per_state = USUAL_STEPS;
        while level.len() > 0 {
            depth += 1;
            let base = self.parents.len() - level.len();
            let (current, mut next) = (Arc::new(level), DepthLevel::default());
            let mut from = 0;
            while from < current.len() {
                // Use smaller batches near the bound on states, to compute few successors in vain.
                let room = self.options.max_states - self.parents.len();
                let size = ((room / 16).clamp(1 << 6, BATCH) * USUAL_STEPS).div_ceil(steps_per_state);
                let (places, before) = (from..current.len().min(from + size), self.generated);
                from = places.end;
                match self.batch(&current, places.clone(), base, &mut next, depth, pool) {
                    Ok(()) => steps_per_state = USUAL_STEPS.max((self.generated - before) / places.len()),
                    Err(EarlyEnd::Bound(bound)) => {
                        let deeper = usize::from(next.len() > 0);
                        return self.explored(depth + deeper, Verdict::Unknown, Some(bound));
                    }
                    Err(EarlyEnd::Violation(violation)) => {
                        let StateViolation { origin: (place, step), panicked, violated } = violation;
                        let (start, mut steps) = path_to(&self.parents, base as u32 + place);
                        if panicked.is_none() {
                            steps.push(step);
                            depth += 1;
                        }
                        let path = counterexample(&self.space, &initial[start], steps, panicked, violated);
                        return self.explored(depth, Verdict::Violated(path), None);
                    }
                    Err(EarlyEnd::Restart) => {
                        self.table = Table::new();
                        self.parents.clear();
                        self.workers.iter_mut().for_each(|worker| worker.recent.clear());
                        return self.breadth_first(initial, pool);
                    }
                }
            }
            level = next;
        }

        // Eventual properties are checked after every state has been seen.
        match self.never(initial) {
            Ok(verdict) => self.explored(depth, verdict, None),
            Err(bound) => self.explored(depth, Verdict::Unknown, Some(bound)),
        }
    }

    #[track_caller]
    fn check_symmetry(&mut self, initial: &[Initial]) {
        let Some(orbits) = &mut self.workers[0].orbits else { return };
        let Rules { partitions, keeps_history, .. } = self.space.rules;
        assert!(
            partitions == 0 && !keeps_history && self.space.memories.is_empty(),
            "symmetric: cannot be combined with partitions, histories or properties that remember"
        );
        assert!(
            orbits.are_symmetric(&self.space, initial),
            "symmetric: the nodes differ in their initial states"
        );
    }

    /// Replaces `into` by all steps from a state. The error is the panic of a handler.
    pub(super) fn steps(
        &mut self,
        state: &[u32],
        fingerprint: u128,
        into: &mut Vec<Successor>,
    ) -> Result<(), (StepKind, Box<Violated>)> {
        loop {
            into.clear();
            let mut missing = Vec::new();
            let result = self.space.successors(state, fingerprint, into, &mut missing);
            if missing.is_empty() {
                self.workers[0].checker.remember(&self.space, state, into);
                return result;
            }
            self.compute(missing);
        }
    }

    fn space_mut(&mut self) -> &mut StateSpace<'s> {
        Arc::get_mut(&mut self.space).expect("no job is running")
    }

    fn compute(&mut self, missing: Vec<Missing>) {
        let catalogue = &mut self.space_mut().catalogue;
        missing.into_iter().for_each(|entry| catalogue.compute(entry));
    }

    /// Returns the first property that a state violates, and records the reachable properties that hold.
    fn check(&mut self, state: &[u32]) -> Option<Violated> {
        let violated = self.workers[0].checker.check(&self.space, state, &self.reached);
        self.record_reached();
        violated
    }

    fn record_reached(&mut self) {
        for Worker { checker, .. } in &self.workers {
            self.reached.iter_mut().zip(&checker.reached).for_each(|(all, one)| *all |= one);
        }
    }

    /// Reports progress if `is_due`, and returns the bound that ends the search, if one is reached.
    pub(super) fn bound(&mut self, progress: Progress, is_due: bool) -> Option<Bound> {
        self.bytes = self.bytes.max(progress.bytes);
        let progress = Progress { bytes: self.bytes, ..progress };
        if self.bytes > self.options.max_memory {
            return Some(Bound::Memory);
        }
        let watch = self.options.watch.as_ref().filter(|_| is_due)?;
        (!watch(&progress)).then_some(Bound::Interrupted)
    }

    /// Expands some states of a level, and appends the new states to the next one. The level begins with state number
    /// `base`.
    fn batch<'scope>(
        &mut self,
        level: &Arc<DepthLevel>,
        places: Range<usize>,
        base: usize,
        next: &mut DepthLevel,
        depth: usize,
        pool: &mut ThreadPool<'scope, '_>,
    ) -> Result<(), EarlyEnd>
    where
        's: 'scope,
    {
        let places = places.start as u32..places.end as u32;
        let goes_deeper = depth < self.options.max_depth;
        let Batch { new, generated, violation } = match level.len() < SMALL && self.receivers.is_none() {
            true => self.expand_in_order(level, places, goes_deeper),
            false => self.expand_in_parallel(level, places.collect(), goes_deeper, pool),
        };
        if self.receivers.as_ref().is_some_and(|receivers| *receivers != self.space.catalogue.receivers) {
            return Err(EarlyEnd::Restart);
        }
        self.generated += generated;
        if !goes_deeper {
            let is_cut = new.iter().any(|new| new.states.len() > 0);
            return if is_cut { Err(EarlyEnd::Bound(Bound::Depth)) } else { Ok(()) };
        }
        let (mut is_full, next_bytes) = (false, next.bytes());
        for NewStates { states, mut origins, .. } in new {
            let room = self.options.max_states - self.parents.len();
            is_full |= origins.len() > room;
            origins.truncate(room);
            next.append(states, origins.len());
            self.parents.extend(origins.iter().map(|(place, step)| (base as u32 + place, *step)));
        }
        if let Some(violation) = violation {
            return Err(EarlyEnd::Violation(violation));
        }
        // The steps of this batch, and room for the states of another one like it.
        let steps = generated * (size_of::<Successor>() + size_of::<u128>() + size_of::<u32>());
        let levels = level.bytes() + 2 * next.bytes() - next_bytes + steps;
        let known = self.table.bytes() + size_of::<StepOrigin>() * self.parents.len();
        let bytes = known + levels + self.space.catalogue.bytes() + self.space.memories.bytes();
        let (distinct, frontier) = (self.parents.len(), next.len());
        let progress = Progress { distinct, generated: self.generated, depth, frontier, bytes };
        let bound = self.bound(progress, true);
        is_full |= distinct > u32::MAX as usize / 2;
        if is_full { Some(Bound::States) } else { bound }.map_or(Ok(()), |bound| Err(EarlyEnd::Bound(bound)))
    }

    fn expand_in_order(&mut self, level: &DepthLevel, places: Range<u32>, goes_deeper: bool) -> Batch {
        let (mut new, mut steps) = (NewStates::default(), Vec::new());
        let (mut generated, mut violation) = (0, None);
        for place in places {
            let (state, fingerprint) = level.get(place as usize);
            let result = self.steps(state, fingerprint, &mut steps);
            generated += steps.len();
            if let Err((action, panic)) = result {
                let (origin, violated) = ((place, steps.len() as u32), *panic);
                violation = violation.or(Some(StateViolation { origin, panicked: Some(action), violated }));
            }
            for (index, step) in steps.iter().enumerate() {
                let orbits = &mut self.workers[0].orbits;
                let key =
                    orbits.as_mut().map_or(step.fingerprint, |orbits| orbits.after(&self.space, state, step));
                if self.table.insert(key) {
                    new.push(&self.space, state, step, (place, index as u32));
                }
            }
        }
        if goes_deeper {
            let violated = self.workers[0].checker.check_all(&self.space, &new, &self.reached);
            violation = first(violation, violated);
            self.record_reached();
        }
        Batch { new: vec![new], generated, violation }
    }

    /// Expands states in rounds, each with the states that lacked catalogue entries in the previous one.
    ///
    /// In a round the threads find the steps from their shares, then each inserts the resulting states into its
    /// shards of the table, and then each writes and checks the new states of its own share. Jobs own what they
    /// change, and return it.
    fn expand_in_parallel<'scope>(
        &mut self,
        level: &Arc<DepthLevel>,
        mut places: Vec<u32>,
        goes_deeper: bool,
        pool: &mut ThreadPool<'scope, '_>,
    ) -> Batch
    where
        's: 'scope,
    {
        let mut batch = Batch::default();
        while !places.is_empty() {
            // For few states, synchronization costs more than a second thread gains.
            let threads = if places.len() < SMALL { 1 } else { self.options.threads.max(1) };
            let shares = places.chunks(places.len().div_ceil(threads).max(64));
            let count = shares.len();
            let table = Arc::new(std::mem::take(&mut self.table));
            let jobs = shares.zip(self.workers.drain(..count)).map(|(share, mut worker)| {
                let (space, level, share) = (self.space.clone(), level.clone(), share.to_vec());
                let (table, receivers) = (table.clone(), self.receivers.clone());
                move || {
                    worker.expand(&space, &level, &share, (&table, threads), receivers.as_deref());
                    worker
                }
            });
            let workers = Arc::new(pool.run(jobs));

            let owned = shards_per_thread(threads);
            let mut shards = reclaim(table).0;
            let jobs = (0..SHARDS).step_by(owned).enumerate().map(|(owner, first)| {
                let mut shards: Vec<_> = shards.drain(..owned.min(shards.len())).collect();
                let workers = workers.clone();
                move || {
                    let candidates = workers.iter().map(|worker| &worker.candidates[owner]);
                    let new = insert_all((first, &mut shards), candidates);
                    (shards, new)
                }
            });
            let (shards, new): (Vec<_>, Vec<_>) = pool.run(jobs).into_iter().unzip();
            self.table.0 = shards.into_iter().flatten().collect();

            let new = Arc::new(new);
            let jobs = reclaim(workers).into_iter().enumerate().map(|(number, mut worker)| {
                let (space, level, new) = (self.space.clone(), level.clone(), new.clone());
                let reached = self.reached.clone();
                move || {
                    worker.write(&space, &level, new.iter().map(|of_owner| &of_owner[number]));
                    if goes_deeper {
                        let violated = worker.checker.check_all(&space, &worker.new, &reached);
                        worker.violation = first(worker.violation.take(), violated);
                    }
                    worker
                }
            });
            let mut workers = pool.run(jobs);

            places.clear();
            for worker in &mut workers {
                batch.generated += worker.generated;
                batch.violation = first(batch.violation, worker.violation.take());
                batch.new.push(std::mem::take(&mut worker.new));
                places.append(&mut worker.incomplete);
                self.compute(std::mem::take(&mut worker.missing));
            }
            // Keep the order of workers, so that each thread gets its own again, which is in its cache.
            self.workers.splice(0..0, workers);
        }
        self.record_reached();
        batch
    }

    fn explored(&self, depth: usize, verdict: Verdict, stopped: Option<Bound>) -> Explored {
        let (verdict, stopped) = match verdict {
            Verdict::Violated(path) if path.cause == PathEnd::Limit(Limit::Outcomes) => {
                (Verdict::Unknown, Some(Bound::States))
            }
            verdict => (verdict, stopped),
        };
        let properties = self.options.properties.iter().zip(&self.reached);
        let unreached =
            properties.filter(|(property, reached)| property.when == When::Reachable && !**reached);
        Explored {
            distinct: self.parents.len(),
            generated: self.generated,
            depth,
            verdict,
            budgets: Budgets::of(&self.options.rules),
            stopped,
            unreached: unreached.map(|(property, _)| property.name.clone()).collect(),
            bytes: self.bytes,
        }
    }
}

/// Returns the violation with the first origin.
fn first(one: Option<StateViolation>, other: Option<StateViolation>) -> Option<StateViolation> {
    one.into_iter().chain(other).min_by_key(|violation| violation.origin)
}

/// Returns a value that was shared with jobs, which have ended.
fn reclaim<T>(shared: Arc<T>) -> T {
    Arc::into_inner(shared).expect("the jobs have ended")
}
